<!-- The lines, dots and arrows of the rows in view. Screen readers have the rows' own words instead. -->
<script lang="ts">
  import { Arrows, counts, labelsOfRow, pathOfRow } from "./arrows";
  import { cross, dotY, lineX, linePaths, loopPath, type Geometry } from "./geometry";
  import type { Layout } from "./layout";

  interface Props {
    plan: Layout;
    g: Geometry;
    first: number;
    last: number;
    at: number;
    loop: number | null;
    hovered: number | null;
    /** Whether the arrows of the selected row have their texts. */
    hasLabels?: boolean;
  }
  let { plan, g, first, last, at, loop, hovered, hasLabels = true }: Props = $props();

  const top = $derived(g.tops[first] ?? 0);
  const bottom = $derived(last === plan.rows.length - 1 ? dotY(g, last) + 10 : (g.tops[last + 1] ?? 0));
  const right = $derived(lineX(g, plan.lines - 1) + g.spacing / 2);
  const lines = $derived(Array.from({ length: plan.lines }, (_, line) => linePaths(g, plan, line, top, bottom)));
  const arrows = $derived(new Arrows(plan, g));
  const drawn = $derived(arrows.within(first, last, at));
  const marks = $derived(counts(plan, g, first, last));
  const dots = $derived(
    plan.rows.slice(first, last + 1).map((row, index) => ({ ...row, at: first + index, y: dotY(g, first + index) })),
  );
  const labels = $derived(hasLabels ? labelsOfRow(plan, g, hovered ?? at, marks) : []);
</script>

<svg aria-hidden="true" width={g.width} height={g.tops.at(-1)}>
  {#each lines as line, index (index)}
    <path class="line" d={line.up} />
    {#if line.down !== ""}<path class="line down" d={line.down} />{/if}
  {/each}
  {#if loop !== null}<path class="loop" d={loopPath(g, loop, plan.rows.length - 1)} />{/if}
  {#each drawn as { look, d } (look)}<path class="arrow {look}" {d} />{/each}
  {#each marks as { x, y, text, anchor }, index (index)}
    <text class="count" {x} {y} text-anchor={anchor}>{text}</text>
  {/each}
  {#each dots as { at: row, line, y, fault, violated } (row)}
    <g class={{ later: row > at }}>
      {#if line === null && row > 0}
        <path class="rule {fault ?? ''}" d="M{g.first - g.spacing / 2 + 4} {y}H{right - 4}" />
      {:else}
        {const x = $derived(line === null ? 0 : lineX(g, line))}
        {#if row === 0}
          {#each lines as _, index (index)}<path class="start" d="M{lineX(g, index) - 4} {y}h8" />{/each}
        {:else if fault === "crash"}
          <path class="fault" d={cross(x, y, 5)} />
        {:else if fault === "restart"}
          <rect class="dot" x={x - 4.5} y={y - 4.5} width="9" height="9" />
        {:else if violated}
          <path class="dot bad" d="M{x} {y - 6.5}L{x + 6.5} {y}L{x} {y + 6.5}L{x - 6.5} {y}Z" />
        {:else}
          <circle class="dot" cx={x} cy={y} r="4" />
        {/if}
      {/if}
      {#if row === at && line !== null && row > 0}<circle class="here" cx={lineX(g, line)} cy={y} r="8" />{/if}
    </g>
  {/each}
  {#each new Set([at, hovered ?? at]) as row (row)}<path class="arrow own" d={pathOfRow(plan, g, row)} />{/each}
  {#each labels as { x, y, text } (text)}<text class="label" {x} {y}>{text}</text>{/each}
</svg>

<style>
  svg {
    position: absolute;
    inset: 0 auto auto 0;
    pointer-events: none;
  }
  path {
    fill: none;
  }
  .line {
    stroke: var(--edge);
    opacity: 0.7;
  }
  .down {
    stroke-dasharray: 1 5;
  }
  .start {
    stroke: var(--soft);
    stroke-width: 2;
  }
  .rule {
    stroke: var(--edge);
    stroke-dasharray: 2 3;
  }
  .rule.partition {
    stroke: var(--open);
    stroke-dasharray: 6 3;
    stroke-width: 2;
  }
  .rule.heal {
    stroke: var(--good);
    stroke-dasharray: none;
    stroke-width: 2;
  }
  .loop {
    stroke: var(--accent);
    stroke-width: 1.5;
  }
  .arrow {
    stroke: var(--soft);
    stroke-width: 1.2;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  .arrow.again {
    stroke-dasharray: 4 3;
  }
  .arrow.lost {
    stroke: var(--open);
  }
  .arrow.pending {
    stroke: var(--accent);
  }
  .arrow.later {
    opacity: 0.4;
  }
  .arrow.own {
    stroke: var(--accent);
    stroke-width: 1.8;
  }
  .dot {
    fill: var(--ink);
  }
  .dot.bad {
    fill: var(--bad);
  }
  .fault {
    stroke: var(--open);
    stroke-width: 2.2;
  }
  .here {
    fill: none;
    stroke: var(--accent);
    stroke-width: 1.5;
  }
  .later {
    opacity: 0.4;
  }
  text {
    font-size: var(--small);
    font-variant-numeric: tabular-nums;
  }
  .count {
    fill: var(--soft);
  }
  .label {
    fill: var(--ink);
    font-family: var(--mono);
    paint-order: stroke;
    stroke: var(--card);
    stroke-width: 4px;
    stroke-linejoin: round;
  }
</style>
