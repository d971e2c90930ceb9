<!-- Nodes and edges that can be moved, scaled, and gone through by the arrow keys. What a node looks like is the caller's. -->
<script lang="ts" generics="N extends ChartNode">
  import { untrack, type Snippet } from "svelte";
  import { SvelteMap } from "svelte/reactivity";
  import { neighbourTowards, type ChartEdge, type ChartNode } from "./chart";
  import { View } from "./view.svelte";

  interface Props {
    label: string;
    nodes: N[];
    edges: ChartEdge[];
    width: number;
    height: number;
    /** The node that is the reader's place, if it is here. */
    current: number | null;
    /** Nodes must be readable: a large drawing is then not shown whole at first. */
    readable: boolean;
    onselect: (node: N) => void;
    node: Snippet<[N, boolean]>;
    svg?: SVGSVGElement | undefined;
  }
  let {
    label,
    nodes,
    edges,
    width,
    height,
    current,
    readable,
    onselect,
    node: draw,
    svg = $bindable(),
  }: Props = $props();

  /** How many edges of a node are listed while it is pointed at; the list below the drawing has them all. */
  const WITH_WORDS = 5;
  const id = $props.id();
  const view = new View();
  let focused = $state<number | null>(null);
  let hovered = $state<number | null>(null);
  const pointers = new SvelteMap<number, { x: number; y: number }>();
  let moved = false;

  const asked = $derived(hovered ?? focused);
  const lit = $derived(asked === null ? [] : edges.filter(({ from, to }) => from === asked || to === asked));
  const leaving = $derived(lit.filter(({ from }) => from === asked));
  const outside = $derived(nodes.filter(({ x, y }) => !view.shows(x, y)).length);

  // A new drawing is shown as a whole or around the reader's place; later moves are the reader's own.
  let fitted: N[] | null = null;
  $effect(() => {
    if (view.width === 0 || fitted === nodes) return;
    fitted = nodes;
    untrack(() => {
      focused = null;
      hovered = null;
      show();
    });
  });

  function show() {
    view.fit(width, height, readable ? 0.75 : 0);
    const place = current === null ? undefined : nodes[current];
    if (place !== undefined) view.centre(place.x, place.y, width, height);
    else view.centre(0, height / 2, width, height);
  }

  function key(event: KeyboardEvent) {
    if (event.ctrlKey || event.altKey || event.metaKey) return;
    if (!pressed(event.key)) return;
    event.preventDefault();
    event.stopPropagation();
  }

  function pressed(name: string): boolean {
    if (name.startsWith("Arrow")) {
      const from = focused ?? current ?? 0;
      focused = focused === null ? from : neighbourTowards(nodes, from, name);
      const place = nodes[focused];
      if (place !== undefined) view.reveal(place.x, place.y);
      return true;
    }
    const node = focused === null ? undefined : nodes[focused];
    if (name === "Enter" || name === " ") {
      if (node !== undefined) onselect(node);
    } else if (name === "+" || name === "=") view.zoom(1.25);
    else if (name === "-") view.zoom(0.8);
    else if (name === "0") view.fit(width, height);
    else return false;
    return true;
  }

  function wheel(event: WheelEvent) {
    event.preventDefault();
    if (event.ctrlKey) view.zoom(Math.exp(-event.deltaY / 100), event.offsetX, event.offsetY);
    else {
      view.x -= event.shiftKey ? event.deltaY : event.deltaX;
      view.y -= event.shiftKey ? 0 : event.deltaY;
    }
  }

  function down(event: PointerEvent) {
    if (pointers.size === 0) moved = false;
    pointers.set(event.pointerId, { x: event.clientX, y: event.clientY });
  }

  /** One pointer moves the drawing, two scale it. */
  function move(event: PointerEvent) {
    const before = pointers.get(event.pointerId);
    if (before === undefined) return;
    const [dx, dy] = [event.clientX - before.x, event.clientY - before.y];
    if (!moved && Math.hypot(dx, dy) < 4) return;
    moved = true;
    // Captured from here on, since to capture at once would take the click from the node.
    (event.currentTarget as Element).setPointerCapture(event.pointerId);
    pointers.set(event.pointerId, { x: event.clientX, y: event.clientY });
    const other = [...pointers].find(([key]) => key !== event.pointerId)?.[1];
    if (other === undefined) {
      view.x += dx;
      view.y += dy;
      return;
    }
    const far = Math.hypot(before.x - other.x, before.y - other.y);
    const now = Math.hypot(event.clientX - other.x, event.clientY - other.y);
    const edge = (event.currentTarget as Element).getBoundingClientRect();
    if (far > 0) view.zoom(now / far, other.x - edge.left, other.y - edge.top);
  }

  function up(event: PointerEvent) {
    pointers.delete(event.pointerId);
  }

  function indexOf(event: Event): number | null {
    const index = (event.target as Element).closest<SVGElement>("[data-node]")?.dataset["node"];
    return index === undefined ? null : Number(index);
  }

  function click(event: MouseEvent) {
    const index = moved ? null : indexOf(event);
    const node = index === null ? undefined : nodes[index];
    if (node !== undefined) onselect(node);
  }

  /** The wheel must not scroll the page, and only a listener that is not passive can prevent it. */
  function wheels(element: SVGSVGElement) {
    element.addEventListener("wheel", wheel, { passive: false });
    return () => element.removeEventListener("wheel", wheel);
  }
</script>

<div class="chart" bind:clientWidth={view.width} bind:clientHeight={view.height}>
  <svg
    bind:this={svg}
    {@attach wheels}
    role="listbox"
    aria-label={label}
    tabindex="0"
    aria-activedescendant={focused === null ? undefined : `${id}-${focused}`}
    width={view.width}
    height={view.height}
    class={{ held: pointers.size > 0 }}
    onkeydown={key}
    onclick={click}
    onpointerdown={down}
    onpointermove={move}
    onpointerup={up}
    onpointercancel={up}
    onpointerover={(event) => (hovered = indexOf(event))}
    onpointerleave={() => (hovered = null)}
    onblur={() => (focused = null)}
  >
    <g class="all" transform={view.transform}>
      {#each edges as { d, head, look, weight, title }, index (index)}
        <path class="edge {look}" {d} stroke-width={weight}><title>{title}</title></path>
        <path class="head {look}" d={head} />
      {/each}
      {#each lit as { d }, index (index)}<path class="edge lit" {d} />{/each}
      {#each nodes as node, index (node.key)}
        <g
          id="{id}-{index}"
          data-node={index}
          role="option"
          aria-selected={index === current}
          transform="translate({node.x} {node.y})"
        >
          <title>{node.words}</title>
          {@render draw(node, index === current)}
          {#if index === focused}
            <rect
              class="ring"
              x={-node.width / 2 - 4}
              y={-node.height / 2 - 4}
              width={node.width + 8}
              height={node.height + 8}
              rx="7"
            />
          {/if}
        </g>
      {/each}
    </g>
  </svg>
  {#if asked !== null && nodes[asked] !== undefined}
    <div class="asked" aria-hidden="true">
      <p>{nodes[asked].words}</p>
      {#each leaving.slice(0, WITH_WORDS) as { title }, index (index)}<p class="soft">→ {title}</p>{/each}
      {#if leaving.length > WITH_WORDS}<p class="soft">and {leaving.length - WITH_WORDS} more</p>{/if}
    </div>
  {/if}
  <div class="tools">
    {#if outside > 0}<span class="tag">{outside} out of view</span>{/if}
    <button class="button sign" type="button" aria-label="+ zoom in" onclick={() => view.zoom(1.25)}>+</button>
    <button class="button sign" type="button" aria-label="− zoom out" onclick={() => view.zoom(0.8)}>−</button>
    <button class="button" type="button" onclick={() => view.fit(width, height)}>all</button>
    {#if current !== null}<button class="button" type="button" onclick={show}>here</button>{/if}
  </div>
</div>

<style>
  .chart {
    position: relative;
    flex: 1;
    min-height: 12rem;
    overflow: hidden;
  }
  svg {
    position: absolute;
    display: block;
    touch-action: none;
    cursor: grab;
    user-select: none;
  }
  svg:focus-visible {
    outline-offset: -2px;
  }
  .held {
    cursor: grabbing;
  }
  [data-node] {
    cursor: pointer;
  }
  .edge {
    fill: none;
    stroke: var(--edge);
    stroke-opacity: 0.55;
  }
  .edge.back {
    stroke-dasharray: 4 3;
  }
  .edge.trail {
    stroke: var(--accent);
    stroke-opacity: 1;
  }
  .edge.bad {
    stroke: var(--bad);
    stroke-opacity: 1;
  }
  .edge.lit {
    stroke: var(--accent);
    stroke-opacity: 1;
    stroke-width: 2;
    pointer-events: none;
  }
  .ring {
    fill: none;
    stroke: var(--accent);
    stroke-width: 2;
  }
  .head {
    fill: var(--edge);
  }
  .head.trail {
    fill: var(--accent);
  }
  .head.bad {
    fill: var(--bad);
  }
  .asked {
    position: absolute;
    top: var(--s2);
    left: var(--s2);
    max-width: calc(100% - 2 * var(--s2));
    padding: 0 var(--s2);
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--card);
    font-size: var(--small);
    pointer-events: none;
  }
  .tools {
    position: absolute;
    right: var(--s2);
    bottom: var(--s2);
    display: flex;
    align-items: center;
    gap: var(--s1);
  }
</style>
