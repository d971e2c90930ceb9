<!-- A space-time diagram: processes as lines, time downwards, messages as arrows. Only what is in view is in the page. -->
<script module lang="ts">
  /** The size of the one that was shown last, with which the next one begins. */
  let known = { width: 0, height: 0 };
</script>

<script lang="ts">
  import { untrack } from "svelte";
  import type { Message, Step } from "../api";
  import { violationTags, type Failure, type Tag } from "../failure";
  import { measurer, wrap } from "../wrap";
  import { labelRoom, WITH_TEXT } from "./arrows";
  import Drawing from "./Drawing.svelte";
  import Footer from "./Footer.svelte";
  import { geometry, rowAt, rowHeight, rowsIn, withRowHeight } from "./geometry";
  import { layout } from "./layout";
  import Names from "./Names.svelte";
  import { rowWords } from "./words";

  interface Props {
    processes: readonly string[];
    steps: readonly Step[];
    /** The messages in flight before the first step. */
    initial?: readonly Message[] | undefined;
    /** The selected state; step `k` leads from state `k - 1` to state `k`. */
    at: number;
    loop: number | null;
    hovered: number | null;
    marks: { [at: number]: string };
    /** The row whose mark tells of something wrong. */
    alarm?: number | null;
    failure?: Failure | null;
    onselect: (at: number) => void;
    onhover: (at: number | null) => void;
    /** Somebody points at a process, to let something happen to it. */
    onfault?: (process: number) => void;
  }
  let {
    processes,
    steps,
    initial,
    at,
    loop,
    hovered,
    marks,
    alarm = null,
    failure = null,
    onselect,
    onhover,
    onfault,
  }: Props = $props();

  const HEAD = 30;
  const LINE_HEIGHT = 1.5;
  const id = $props.id();
  let scroller = $state<HTMLElement>();
  let width = $state(known.width);
  let height = $state(known.height);
  let top = $state(0);

  // Who moves along a behaviour may give the same steps in a new list: nothing is to be laid out again for that.
  let laid: readonly Step[] = [];
  const same = $derived.by(() => {
    const unchanged = laid.length === steps.length && laid.every((step, index) => step === steps[index]);
    if (!unchanged) laid = steps;
    return laid;
  });
  const failing = $derived(failure?.at ?? null);
  const plan = $derived(layout(processes, same, initial, failing));
  const fontSize = $derived.by(() => {
    // The style sheet chooses the size by the width of the window.
    void width;
    return parseFloat(getComputedStyle(document.body).fontSize);
  });
  const measureWord = $derived(measurer(fontSize));
  const plain = $derived(geometry(plan, width, loop !== null, textHeight));
  /** The height that a row needs to show all its text, as it was last laid out. */
  let needed = $state.raw({ row: -1, height: 0 });
  // The selected row also lists its messages, and the rows below it move down.
  const g = $derived(
    needed.row === at && needed.height > rowHeight(plain, at) ? withRowHeight(plain, at, needed.height) : plain,
  );
  // Numbers of their own, so that scrolling within a row changes nothing.
  const first = $derived(rowsIn(g, top, height).first);
  const last = $derived(rowsIn(g, top, height).last);
  const rows = $derived(Array.from({ length: last - first + 1 }, (_, index) => first + index));
  /** Each row takes the place of one that leaves, which is cheaper than a new one: as many places as rows, and some. */
  const places = $derived(Math.ceil((last - first + 1) / 16) * 16);
  const total = $derived(g.tops.at(-1) ?? 0);
  const hasNames = $derived(processes.length > 0);

  const lit = $derived([
    ...(hovered === null || hovered === at ? [] : [{ row: hovered, look: "hovered" }]),
    { row: at, look: "selected" },
  ]);

  /** Where the scroller is to be, until it is there. */
  let wanted = $state.raw<number | null>(null);

  const visible = $derived(height > 0);

  // Before the rows are made, so that they are those to be seen then, and not those of where it was.
  $effect.pre(() => {
    const row = at;
    // What the reader scrolls to stays there until another row is selected, or the rows change.
    void [g, height];
    untrack(() => reveal(row));
  });
  $effect(() => {
    if (scroller === undefined || wanted === null) return;
    scroller.scrollTop = wanted;
    wanted = null;
    // It may not go as far, above all while it is not shown.
    top = scroller.scrollTop;
  });
  $effect(() => {
    if (visible) known = { width, height };
  });

  function tagsOf(row: number): Tag[] {
    const tags = violationTags(row, same[row - 1], failure);
    const mark = marks[row];
    return mark === undefined ? tags : [...tags, { text: mark, bad: row === alarm }];
  }

  /** Returns the height of a row's action and tags, each of which starts a line. A tag's smaller font makes up for its padding. */
  function textHeight(row: number, room: number): number {
    const texts = [same[row - 1]?.action ?? "", ...tagsOf(row).map(({ text }) => text)];
    const lines = texts.flatMap((text) => wrap(text, room - 2, measureWord));
    return lines.length * fontSize * LINE_HEIGHT;
  }

  /** The place and the height are those last told: to ask for them now would lay the page out a second time. */
  function reveal(row: number) {
    if (!visible) return;
    const [upper, lower] = [g.tops[row] ?? 0, g.tops[row + 1] ?? 0];
    const room = height - (hasNames ? HEAD : 0);
    if (upper < top) top = wanted = upper;
    else if (lower > top + room) top = wanted = Math.min(upper, lower - room);
  }

  /** Observes the height of a row. The browser calls back before it paints, so the row is never seen cut off. */
  function measure(row: number) {
    return (element: HTMLElement) => {
      const observer = new ResizeObserver(() => {
        const height = element.offsetHeight;
        // A diagram that is not shown has no heights.
        if (height > 0 && (needed.row !== row || needed.height !== height)) needed = { row, height };
      });
      observer.observe(element);
      return () => observer.disconnect();
    };
  }

  /** Whether neither the action nor a label in the drawing has the text of some message. */
  function hasUnlabelled(step: Step | undefined): boolean {
    const { sent, received, lost } = step?.scene ?? { sent: [], received: [], lost: [] };
    const texts = [...sent, ...received, ...lost].map(({ text }) => text);
    return texts.length > WITH_TEXT || texts.some((text) => text.length > labelRoom(g) && !step?.action.includes(text));
  }

  function rowOf(event: Event): number | null {
    const row = (event.target as Element).closest<HTMLElement>("[data-row]")?.dataset["row"];
    return row === undefined ? null : Number(row);
  }

  function select(event: MouseEvent) {
    const row = rowOf(event);
    if (row !== null) onselect(row);
  }

  function key(event: KeyboardEvent) {
    if (event.ctrlKey || event.altKey || event.metaKey) return;
    const to = target(event.key);
    if (to === null) return;
    event.preventDefault();
    event.stopPropagation();
    onselect(Math.min(Math.max(to, 0), steps.length));
  }

  function target(name: string): number | null {
    const page = (rowAt(g, top + height) - rowAt(g, top) || 10) - 2;
    if (name === "ArrowDown") return at + 1;
    if (name === "ArrowUp") return at - 1;
    if (name === "PageDown") return at + page;
    if (name === "PageUp") return at - page;
    if (name === "Home") return 0;
    if (name === "End") return steps.length;
    return null;
  }
</script>

<div class="diagram">
  <div
    class="scroller"
    bind:this={scroller}
    bind:clientWidth={width}
    bind:clientHeight={height}
    onscroll={() => (top = scroller?.scrollTop ?? 0)}
  >
    {#if hasNames}
      <Names {processes} {g} active={plan.rows[at]?.line ?? null} {onfault} />
    {/if}
    <div
      class={["rows", { narrow: g.narrow }]}
      role="listbox"
      aria-label="steps"
      tabindex="0"
      aria-activedescendant={at >= first && at <= last ? `${id}-${at}` : undefined}
      onkeydown={key}
      onclick={select}
      onpointerover={(event) => onhover(rowOf(event))}
      onpointerleave={() => onhover(null)}
      style:height="{total}px"
      style:min-width="{g.width}px"
    >
      {#each lit as { row, look } (look)}
        <div class="light {look}" style:top="{g.tops[row] ?? 0}px" style:height="{rowHeight(g, row)}px"></div>
      {/each}
      <Drawing {plan} {g} {first} {last} {at} {loop} {hovered} />
      {#each rows as row (row % places)}
        {const step = $derived(steps[row - 1])}
        <div
          id="{id}-{row}"
          class={["step", { later: row > at, thin: plan.rows[row]?.line === null, violated: plan.rows[row]?.violated }]}
          role="option"
          aria-selected={row === at}
          aria-setsize={steps.length + 1}
          aria-posinset={row + 1}
          data-row={row}
          style:top="{g.tops[row]}px"
          style:height={row === at ? "auto" : `${rowHeight(g, row)}px`}
          style:min-height={row === at ? `${rowHeight(plain, row)}px` : null}
          style:padding-left="{g.words}px"
          {@attach row === at ? measure(row) : null}
        >
          <span class="number">{row}</span>
          <span class="words">{step?.action ?? "initial state"}</span>
          {#each tagsOf(row) as { text, bad }, index (index)}<span class={["tag", { bad }]}>{text}</span>{/each}
          <span class={row === at && hasUnlabelled(step) ? "messages" : "unseen"}>{rowWords(processes, step)}</span>
        </div>
      {/each}
    </div>
  </div>
  <Footer {processes} {plan} {at} />
</div>

<style>
  .diagram {
    display: flex;
    flex-direction: column;
    height: 100%;
    min-height: 0;
  }
  .scroller {
    flex: 1;
    min-height: 0;
    overflow: auto;
    overscroll-behavior: contain;
  }
  .rows {
    position: relative;
    outline-offset: -2px;
  }
  .step {
    position: absolute;
    left: 0;
    right: 0;
    display: flex;
    flex-direction: column;
    align-items: flex-start;
    padding: 5px 8px 3px 0;
    cursor: default;
  }
  .light {
    position: absolute;
    left: 0;
    right: 0;
  }
  .narrow .step {
    padding-top: 22px;
  }
  /* The words stand on the lines there, and must be read all the same. */
  .narrow .words {
    background: color-mix(in srgb, var(--card) 78%, transparent);
    border-radius: 4px;
  }
  .number {
    position: absolute;
    left: 0;
    min-width: 26px;
    white-space: nowrap;
    text-align: right;
    color: var(--soft);
    font-variant-numeric: tabular-nums;
    font-size: var(--small);
  }
  .narrow .number {
    top: 6px;
  }
  .thin .words {
    color: var(--soft);
  }
  .later .words {
    color: var(--soft);
  }
  .hovered {
    background: var(--hover);
  }
  .selected {
    background: var(--accent-wash);
  }
  .violated .words {
    color: var(--bad);
  }
  .tag {
    white-space: normal;
  }
  .messages {
    color: var(--soft);
    font-size: var(--small);
    white-space: normal;
  }
  .tag.bad {
    background: var(--bad);
    color: var(--card);
  }
</style>
