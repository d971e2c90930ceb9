<!-- The names of the processes, which stay at the top while the rows scroll. -->
<script lang="ts">
  import { lineX, type Geometry } from "./geometry";
  import { nameInLines } from "./words";

  interface Props {
    processes: readonly string[];
    g: Geometry;
    /** The process of the selected step. */
    active: number | null;
    onfault?: ((process: number) => void) | undefined;
  }
  let { processes, g, active, onfault }: Props = $props();
</script>

<div class="names" style:min-width="{g.width}px">
  {#each processes as name, process (process)}
    {const place = $derived(lineX(g, process) - g.spacing / 2)}
    {#if onfault === undefined}
      <span class={{ active: process === active }} title={name} style:left="{place}px" style:width="{g.spacing}px">
        {nameInLines(name, g.spacing)}
      </span>
    {:else}
      <button
        type="button"
        class={{ active: process === active }}
        title="faults of {name}"
        style:left="{place}px"
        style:width="{g.spacing}px"
        onclick={() => onfault(process)}
      >
        {nameInLines(name, g.spacing)}<span class="unseen">: faults of {name}</span>
      </button>
    {/if}
  {/each}
</div>

<style>
  .names {
    position: sticky;
    top: 0;
    z-index: 1;
    height: 30px;
    background: var(--card);
    border-bottom: 1px solid var(--line);
  }
  .names > span,
  button {
    position: absolute;
    top: 2px;
    display: grid;
    place-content: center;
    height: 26px;
    padding: 0;
    font: inherit;
    font-size: 11px;
    line-height: 13px;
    text-align: center;
    white-space: pre;
    color: var(--soft);
    background: none;
    border: 0;
    border-radius: 4px;
  }
  button {
    cursor: pointer;
  }
  button:hover {
    background: var(--hover);
  }
  .active {
    color: var(--ink);
    text-decoration: underline;
  }
</style>
