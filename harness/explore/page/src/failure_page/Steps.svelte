<!-- The steps with their changes, beside the lanes of the explorer's diagram. A long run shows a part at a time. -->
<script lang="ts">
  import { onMount, tick, untrack } from "svelte";
  import Drawing from "../diagram/Drawing.svelte";
  import { dotY, lineX, type Geometry } from "../diagram/geometry";
  import { layout } from "../diagram/layout";
  import Names from "../diagram/Names.svelte";
  import { isOfModel, type Run } from "./data";
  import { DENSITIES } from "./density";
  import StepWords from "./StepWords.svelte";

  let { run, at, onselect }: { run: Run; at: number; onselect: (at: number) => void } = $props();

  /** Number of steps that are in the page on each side of the selected one, at first. */
  const REACH = 60;
  const GUTTER = 44;
  const LEGEND = [
    { kind: "in-flight", text: "○ a message that is never received" },
    { kind: "lost", text: "× a message that is lost" },
    { kind: "again", text: "⇢ a message that is received again" },
  ];

  let scroller: HTMLElement;
  let width = $state(0);
  let hovered = $state<number | null>(null);
  let density = $state.raw(DENSITIES[0]);
  let shown = $state.raw(untrack(() => around(at)));
  const heights = $state<Record<number, number>>({});

  const hasLanes = $derived(run.lanes.length > 0);
  const rows = $derived(Array.from({ length: shown.last - shown.first + 1 }, (_, index) => shown.first + index));
  const plan = $derived.by(() => {
    const steps = run.steps.map(({ action, scene }) => ({
      action,
      scene,
      kind: null,
      to: null,
      changes: [],
      violates: [],
    }));
    return layout(run.lanes, steps.slice(1), steps[0]?.scene.sent, run.failing);
  });
  const g: Geometry = $derived.by(() => {
    const spacing = hasLanes ? Math.max(16, Math.min(64, ((density.isTight ? 0.23 : 0.3) * width) / plan.lines)) : 18;
    const words = GUTTER + spacing * plan.lines + 6;
    const tops = [0];
    for (const row of plan.rows.keys()) {
      tops.push((tops[row] ?? 0) + (row >= shown.first && row <= shown.last ? (heights[row] ?? 0) : 0));
    }
    const dot = density.isTight ? 8 : 11;
    const first = GUTTER + spacing / 2;
    return { narrow: false, spacing, first, words, wordsWidth: width - words, width: words, tops, dot };
  });
  /** The first step that repeats. The loop returns to the state before it. */
  const repeated = $derived(run.loop === null ? null : Math.min(run.loop + 1, run.steps.length - 1));
  const legend = $derived(LEGEND.filter(({ kind }) => plan.arrows.some((arrow) => arrow.kind === kind)));
  /** The bars from the invocation of each operation to its return. */
  const bars = $derived(
    run.steps.flatMap(({ invokedAt, scene }, row) => {
      if (invokedAt === null || scene.process === null || row < shown.first || invokedAt > shown.last) return [];
      return [`M${lineX(g, scene.process)} ${dotY(g, invokedAt)}V${dotY(g, row)}`];
    }),
  );

  onMount(async () => {
    for (const next of DENSITIES) {
      density = next;
      await tick();
      if (scroller.scrollHeight <= scroller.clientHeight) break;
    }
    // The rows report their heights after the next layout.
    await new Promise(requestAnimationFrame);
    await reveal(at, "center");
  });
  $effect(() => {
    const row = at;
    untrack(() => void reveal(row, "nearest"));
  });

  function around(row: number) {
    return { first: Math.max(0, row - REACH), last: Math.min(run.steps.length - 1, row + REACH) };
  }

  async function reveal(row: number, block: ScrollLogicalPosition) {
    if (row < shown.first || row > shown.last) shown = around(row);
    await tick();
    scroller.querySelector(`#step-${row}`)?.scrollIntoView({ block });
  }

  function rowOf(event: Event): number | null {
    const row = (event.target as Element).closest<HTMLElement>("[data-row]")?.dataset["row"];
    return row === undefined ? null : Number(row);
  }
</script>

<section class="panel" aria-label="Steps" bind:this={scroller} bind:clientWidth={width}>
  {#if hasLanes}<Names processes={run.lanes} {g} active={plan.rows[at]?.line ?? null} />{/if}
  {#if !hasLanes && isOfModel(run)}
    <p class="heads soft small" style:padding-left="{g.words}px">
      <span>Step</span><span>The model's state and its changes</span>
    </p>
  {/if}
  {#if shown.first > 0}
    <button class="button quiet" type="button" onclick={() => onselect(shown.first - 1)}>
      Show earlier steps ({shown.first.toLocaleString("en")})
    </button>
  {/if}
  <!-- The window handles the keys. -->
  <!-- svelte-ignore a11y_click_events_have_key_events -->
  <div
    class={["rows", { tight: density.isTight }]}
    role="listbox"
    aria-label="steps"
    tabindex="0"
    aria-activedescendant="step-{at}"
    onclick={(event) => onselect(rowOf(event) ?? at)}
    onpointerover={(event) => (hovered = rowOf(event))}
    onpointerleave={() => (hovered = null)}
  >
    {#each rows as row (row)}
      <div
        id="step-{row}"
        class={["step", { failing: row === run.failing }]}
        role="option"
        aria-selected={row === at}
        data-row={row}
        style:padding-left="{g.words}px"
        bind:offsetHeight={heights[row]}
      >
        <span class="number">{row}</span>
        <StepWords {run} {row} {density} />
      </div>
    {/each}
    <svg class="bars" aria-hidden="true" width={g.width} height={g.tops.at(-1)}><path d={bars.join("")} /></svg>
    <Drawing {plan} {g} first={shown.first} last={shown.last} {at} loop={repeated} {hovered} hasLabels={false} />
  </div>
  {#if shown.last < run.steps.length - 1}
    <button class="button quiet" type="button" onclick={() => onselect(shown.last + 1)}>
      Show later steps ({(run.steps.length - 1 - shown.last).toLocaleString("en")})
    </button>
  {/if}
  {#if legend.length > 0}
    <p class="legend soft small">
      {#each legend as { kind, text } (kind)}<span>{text}</span>{/each}
    </p>
  {/if}
</section>

<style>
  section {
    position: relative;
    display: block;
    overflow: auto;
  }
  .heads,
  .legend {
    position: sticky;
    z-index: 1;
    gap: var(--s3);
    padding: 2px var(--s2);
    background: var(--card);
  }
  .heads {
    top: 0;
    display: grid;
    grid-template-columns: minmax(0, 2fr) minmax(0, 3fr);
    border-bottom: 1px solid var(--line);
    font-weight: 600;
  }
  .legend {
    bottom: 0;
    display: flex;
  }
  .rows > :global(svg) {
    overflow: visible;
  }
  .rows {
    position: relative;
    margin-block-end: var(--s2);
    outline-offset: -2px;
  }
  .step {
    position: relative;
    padding: 2px var(--s2) 2px 0;
    border-bottom: 1px solid var(--tint);
    line-height: 18px;
    scroll-margin-block: 32px;
    cursor: default;
  }
  .tight .step {
    padding-block: 1px;
    font-size: var(--small);
    line-height: 14px;
  }
  .step:hover {
    background: var(--tint);
  }
  .step[aria-selected="true"] {
    background: var(--accent-wash);
  }
  .step.failing {
    background: var(--bad-wash);
  }
  .number {
    position: absolute;
    left: 0;
    width: 40px;
    color: var(--soft);
    font-size: var(--small);
    text-align: right;
    white-space: nowrap;
  }
  .bars {
    position: absolute;
    inset: 0 auto auto 0;
    stroke: var(--accent);
    stroke-linecap: round;
    stroke-width: 12;
    opacity: 0.3;
    pointer-events: none;
  }
</style>
