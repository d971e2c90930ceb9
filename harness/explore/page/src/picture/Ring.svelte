<!-- A ring of equal arcs, clockwise from the top. The text of an arc is beside its middle, and its mark at its end. -->
<script lang="ts">
  import type { Palette } from "./palette";
  import type { Row } from "./picture";

  let { ring, before, colourOf }: { ring: Row; before: Row | undefined; colourOf: Palette } = $props();

  // Sizes in pixels.
  const LETTER = 7;
  const LINE = 18;
  const BAND = 18;
  const MIN_RADIUS = 48;

  const arcs = $derived(ring.cells.length);
  /** With more arcs, the ring grows to keep their labels apart. */
  const outer = $derived(Math.max(MIN_RADIUS, (arcs * LINE) / 2));
  const letters = $derived(Math.max(0, ...ring.cells.flatMap(({ text, mark = "" }) => [text.length, mark.length])));
  const halfWidth = $derived(outer + LINE + letters * LETTER);
  const halfHeight = $derived(outer + 1.5 * LINE);

  /** Returns the point at a distance from the centre, after so many arcs. */
  function point(position: number, distance: number): [number, number] {
    const angle = (2 * Math.PI * position) / arcs;
    return [distance * Math.sin(angle), -distance * Math.cos(angle)];
  }

  /** Returns the translation that puts a label outside the ring, with its nearer end at a position. */
  function beside(position: number): string {
    const [x, y] = point(position, outer + 0.75 * LINE).map(Math.round) as [number, number];
    return `calc(${x}px + ${50 * Math.sign(x) - 50}%) calc(${y}px - 50%)`;
  }

  /** Returns the outline of an arc. Each edge has two halves, since SVG cannot draw a full circle as one. */
  function outline(at: number): string {
    const inner = outer - BAND;
    const out = [0.5, 1].map((part) => `A${outer} ${outer} 0 0 1 ${point(at + part, outer)}`);
    const back = [0.5, 0].map((part) => `A${inner} ${inner} 0 0 0 ${point(at + part, inner)}`);
    return `M${point(at, outer)}${out.join("")}L${point(at + 1, inner)}${back.join("")}Z`;
  }
</script>

<figure>
  <figcaption><strong>{ring.name}</strong></figcaption>
  <div style:width="{2 * halfWidth}px" style:height="{2 * halfHeight}px">
    <svg viewBox="{-halfWidth} {-halfHeight} {2 * halfWidth} {2 * halfHeight}" aria-hidden="true">
      {#each ring.cells as { colour }, at}<path d={outline(at)} style:--colour={colourOf(colour)} />{/each}
      {#each ring.cells as { mark, highlighted }, at}
        {const [cx, cy] = $derived(point(at + 1, outer))}
        {#if highlighted}<path class="highlighted" d={outline(at)} />{/if}
        {#if mark !== undefined}<circle {cx} {cy} r="4" />{/if}
      {/each}
    </svg>
    <ol>
      {#each ring.cells as { text, mark, highlighted }, at}
        {const was = $derived(before?.cells[at])}
        <li>
          <span class={{ signed: highlighted }} style:translate={beside(at + 0.5)}>
            {#if was?.text === text || text === ""}{text}{:else}<ins>{text}</ins>{/if}
          </span>
          {#if mark !== undefined}
            <strong style:translate={beside(at + 1)}>
              {#if was?.mark === mark}{mark}{:else}<ins>{mark}</ins>{/if}
            </strong>
          {/if}
        </li>
      {/each}
    </ol>
  </div>
</figure>

<style>
  figcaption {
    text-align: center;
  }
  div {
    position: relative;
  }
  svg {
    display: block;
  }
  path {
    fill: color-mix(in srgb, var(--colour, var(--card)) 45%, var(--card));
    stroke: var(--edge);
  }
  .highlighted {
    fill: none;
    stroke: var(--highlight);
    stroke-width: 3;
  }
  circle {
    fill: var(--ink);
  }
  li > * {
    position: absolute;
    top: 50%;
    left: 50%;
    white-space: nowrap;
  }
</style>
