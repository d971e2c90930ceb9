<!-- The lanes of the clients, on a canvas that draws only what is visible. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { MediaQuery } from "svelte/reactivity";
  import { AXIS, GUTTER, Painter, ROW, type Colours } from "./draw";
  import { partitionPoint, type Bar, type Layout } from "./layout";

  interface Props {
    layout: Layout;
    /** The operations of the violation. */
    marked: number[];
    selected: number[];
  }
  let { layout, marked, selected = $bindable() }: Props = $props();

  let scroller: HTMLElement;
  let canvas: HTMLCanvasElement;
  const view = $state({ from: 0, to: 1, top: 0, width: 0, height: 0 });
  const dark = new MediaQuery("prefers-color-scheme: dark");
  let drag: { x: number; moved: number } | null = null;

  $effect(() => {
    const bars = barsOf(marked);
    untrack(() => fit(bars));
  });

  $effect(() => {
    void dark.current;
    const pen = canvas.getContext("2d");
    if (!pen || view.width <= GUTTER) return;
    canvas.width = view.width * devicePixelRatio;
    canvas.height = view.height * devicePixelRatio;
    pen.scale(devicePixelRatio, devicePixelRatio);
    const colours = { paper: "", plain: "", muted: "", lane: "", ok: "", fail: "", info: "", fault: "", involved: "" };
    for (const name of Object.keys(colours) as (keyof Colours)[]) {
      canvas.classList.add(name);
      colours[name] = getComputedStyle(canvas).color;
      canvas.classList.remove(name);
    }
    new Painter(pen, { ...view }, colours).draw(layout, new Set(marked), new Set(selected));
  });

  function barsOf(ids: number[]): Bar[] {
    const { bars } = layout;
    return ids.flatMap((id) => bars.get(id) ?? []);
  }

  /** Zooms to some bars, or to the whole history if there are none. */
  function fit(bars: Bar[]): void {
    const from = bars.reduce((least, bar) => Math.min(least, bar.from), bars[0]?.from ?? 0);
    const to = bars.reduce((most, bar) => Math.max(most, bar.to), bars[0]?.to ?? layout.moments.length);
    const margin = Math.max(0.5, (to - from) / 25);
    [view.from, view.to] = [from - margin, to + 3 * margin];
    if (bars[0]) scrollTo(bars[0]);
  }

  /** Brings operations into view, and keeps the zoom if they fit. */
  export function reveal(ids: number[]): void {
    const bars = barsOf(ids);
    if (bars[0]) scrollTo(bars[0]);
    if (bars.every(({ from, to }) => view.from <= from && to <= view.to)) return;
    if (bars.length > 1) fit(bars);
    else if (bars[0]) pan((bars[0].from - view.from) / (view.to - view.from) - 0.3);
  }

  function scrollTo({ row }: Bar): void {
    scroller.scrollTop = Math.min(
      row * ROW,
      Math.max(scroller.scrollTop, AXIS + (row + 1) * ROW - scroller.clientHeight),
    );
  }

  /** Moves by a fraction of the width. */
  function pan(fraction: number): void {
    const span = view.to - view.from;
    view.from = Math.min(Math.max(view.from + fraction * span, -0.9 * span), layout.moments.length - 0.1 * span);
    view.to = view.from + span;
  }

  function zoom(factor: number, fixed = 0.5): void {
    const old = view.to - view.from;
    const span = Math.min(Math.max(old * factor, 1), 2 * layout.moments.length + 4);
    view.from += (old - span) * fixed;
    view.to = view.from + span;
  }

  const fractionAt = ({ offsetX }: MouseEvent) => (offsetX - GUTTER) / (view.width - GUTTER);

  /** Returns the last bar of a row that begins before a point, or else its first. */
  function barAt(row: number, at: number): Bar | undefined {
    const bars = layout.rows[row]?.bars ?? [];
    return bars[Math.max(0, partitionPoint(bars, ({ from }) => from <= at) - 1)];
  }

  function onwheel(event: WheelEvent): void {
    if (event.ctrlKey || event.metaKey) zoom(Math.exp(Math.sign(event.deltaY) * 0.2), fractionAt(event));
    else if (event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY)) {
      pan((event.deltaX || event.deltaY) / view.width);
    } else return;
    event.preventDefault();
  }

  function onpointerdown({ clientX, pointerId }: PointerEvent): void {
    drag = { x: clientX, moved: 0 };
    canvas.setPointerCapture(pointerId);
  }

  function onpointermove({ clientX }: PointerEvent): void {
    if (!drag) return;
    pan((drag.x - clientX) / (view.width - GUTTER));
    drag = { x: clientX, moved: drag.moved + Math.abs(drag.x - clientX) };
  }

  function onpointerup(event: PointerEvent): void {
    if (drag && drag.moved < 4) {
      const at = view.from + (fractionAt(event) + 0.003) * (view.to - view.from);
      const bar = barAt(Math.floor((event.offsetY - AXIS + view.top) / ROW), at);
      selected = bar ? [bar.operation.id] : [];
    }
    drag = null;
  }

  /** Selects a neighbour of the selected operation. */
  function move(along: number, across: number): void {
    const [current] = barsOf(selected);
    const bars = layout.rows[current?.row ?? 0]?.bars ?? [];
    let next = barsOf(marked)[0] ?? barAt(0, view.from);
    if (current) next = across ? barAt(current.row + across, current.from) : bars[bars.indexOf(current) + along];
    if (next) reveal((selected = [next.operation.id]));
  }

  function onkeydown(event: KeyboardEvent): void {
    const actions: Record<string, () => void> = {
      ArrowLeft: () => (event.shiftKey ? pan(-0.25) : move(-1, 0)),
      ArrowRight: () => (event.shiftKey ? pan(0.25) : move(1, 0)),
      ArrowUp: () => move(0, -1),
      ArrowDown: () => move(0, 1),
      "+": () => zoom(0.5),
      "-": () => zoom(2),
      "0": () => fit([]),
      v: () => fit(barsOf(marked)),
    };
    const action = actions[event.key];
    if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    action();
  }
</script>

<div class="row wrap">
  <button class="button" onclick={() => zoom(0.5)}>Zoom in</button>
  <button class="button" onclick={() => zoom(2)}>Zoom out</button>
  <button class="button" onclick={() => fit([])}>Fit all</button>
  {#if marked.length}<button class="button" onclick={() => fit(barsOf(marked))}>Fit the violation</button>{/if}
  <span class="soft small">Filled: ok. Hollow, ✕: failed. Dashed, ?: may take effect at any later time.</span>
</div>
<div
  class="scroller timeline"
  bind:this={scroller}
  bind:clientWidth={view.width}
  bind:clientHeight={view.height}
  onscroll={() => (view.top = scroller.scrollTop)}
>
  <div style:height="{AXIS + Math.max(1, layout.rows.length) * ROW}px">
    <canvas
      bind:this={canvas}
      tabindex="0"
      aria-label="Timeline"
      style:height="{view.height}px"
      onpointercancel={() => (drag = null)}
      {onwheel}
      {onpointerdown}
      {onpointermove}
      {onpointerup}
      {onkeydown}
    ></canvas>
  </div>
</div>
<p class="soft small">
  The axis has one step for each shown event. Drag to pan, and zoom with Ctrl and the wheel. In the timeline, arrow keys
  select, with Shift they pan, <kbd>+</kbd> and <kbd>-</kbd> zoom, <kbd>0</kbd> fits all and <kbd>v</kbd> the violation.
</p>

<style>
  .scroller {
    max-height: 60vh;
    overflow: hidden auto;
    border: 1px solid var(--line);
  }
  canvas {
    position: sticky;
    top: 0;
    display: block;
    width: 100%;
    outline-offset: -2px;
    cursor: grab;
    touch-action: pan-y;
  }
</style>
