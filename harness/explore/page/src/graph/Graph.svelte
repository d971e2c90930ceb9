<!-- The graph of states: around one, summarised as clusters, or every state as a point. -->
<script lang="ts">
  import type { Case, StateId } from "../api";
  import type { Server } from "../server";
  import Clusters from "./Clusters.svelte";
  import Neighbourhood from "./Neighbourhood.svelte";
  import Points from "./Points.svelte";
  import { renderer, type Renderer } from "./renderer";

  interface Props {
    /** Absent in an exported page, which holds no graph. */
    server: Server | undefined;
    case: Case;
    at: StateId;
    trail: StateId[];
    onselect: (id: StateId) => void;
    /** The drawing, to export it; points have none. */
    svg?: SVGSVGElement | undefined;
  }
  let { server, case: model, at, trail, onselect, svg = $bindable() }: Props = $props();

  const modes = ["neighbourhood", "clusters", "points"] as const;
  let mode = $state<(typeof modes)[number]>("neighbourhood");
  let drawnBy = $state.raw<Renderer | null>(null);
  let insists = $state(false);
  const fallen = $derived(mode === "points" && drawnBy !== null && !drawnBy.hardware && !insists);

  function choose(wanted: (typeof modes)[number]) {
    mode = wanted;
    svg = undefined;
    if (wanted === "points") drawnBy ??= renderer();
  }
</script>

{#if server === undefined || server.recorded}
  <p class="none soft">An exported page contains no graph.</p>
{:else}
  <div class="graph">
    <div class="modes" role="group" aria-label="kind of graph">
      {#each modes as one (one)}
        <button class="button" type="button" aria-pressed={mode === one} onclick={() => choose(one)}>{one}</button>
      {/each}
    </div>
    {#if mode === "neighbourhood"}
      <Neighbourhood bind:svg {server} {model} {at} {trail} {onselect} />
    {:else if mode === "points" && !fallen && drawnBy !== null}
      <Points {server} {model} {at} {trail} {onselect} renderer={drawnBy} />
    {:else}
      {#if fallen}
        <p class="fallen" role="status">
          {#if drawnBy?.name === null || drawnBy === null}
            This browser has no WebGL 2: the states are shown as clusters.
          {:else}
            No graphics hardware ({drawnBy.name}): the states are shown as clusters.
            <button class="button" type="button" onclick={() => (insists = true)}>show points, up to 2,000</button>
          {/if}
        </p>
      {/if}
      <Clusters bind:svg {server} {model} {onselect} />
    {/if}
  </div>
{/if}

<style>
  .graph {
    display: flex;
    flex-direction: column;
    height: 100%;
    min-height: 0;
  }
  .modes,
  .graph :global(.bar) {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--s1) var(--s2);
    padding: var(--s1) var(--s2);
  }
  .graph :global(.bar) {
    padding-top: 0;
    border-bottom: 1px solid var(--line);
    padding-bottom: var(--s2);
    font-size: var(--small);
  }
  .graph :global(.bar label) {
    display: inline-flex;
    align-items: center;
    gap: var(--s1);
    white-space: nowrap;
  }
  .graph :global(.bar .field) {
    width: auto;
  }
  .graph :global(.bar input.field) {
    flex: 1;
    min-width: 8rem;
    max-width: 24rem;
  }
  .graph :global(.bar .grow) {
    flex: 1 1 14rem;
  }
  .graph :global(details) {
    max-height: 40%;
    overflow: auto;
    padding: var(--s1) var(--s2);
    border-top: 1px solid var(--line);
    font-size: var(--small);
  }
  .graph :global(summary) {
    cursor: pointer;
    color: var(--soft);
  }
  .graph :global(details ul ul) {
    padding-left: var(--s4);
    color: var(--soft);
  }
  .graph :global(.link) {
    padding: 0;
    border: 0;
    background: none;
    color: var(--accent);
    text-align: left;
  }
  .graph :global(.link:hover) {
    text-decoration: underline;
  }
  .fallen {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--s1) var(--s2);
    margin: 0 var(--s2) var(--s2);
    padding: var(--s1) var(--s2);
    border-radius: var(--radius);
    background: var(--open-wash);
    color: var(--open);
    font-size: var(--small);
  }
  .none {
    padding: var(--s3);
  }
</style>
