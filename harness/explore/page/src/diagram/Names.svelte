<!-- The names of the processes, which stay at the top while the rows scroll. -->
<script lang="ts">
  import { lineX, type Geometry } from "./geometry";
  import { shortName } from "./words";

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
    {@const place = lineX(g, process) - g.spacing / 2}
    {#if onfault === undefined}
      <span class:active={process === active} title={name} style:left="{place}px" style:width="{g.spacing}px">
        {shortName(name, g.spacing - 8)}
      </span>
    {:else}
      <button
        type="button"
        class:active={process === active}
        title="faults of {name}"
        style:left="{place}px"
        style:width="{g.spacing}px"
        onclick={() => onfault(process)}
      >
        {shortName(name, g.spacing - 8)}<span class="unseen">: faults of {name}</span>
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
  span,
  button {
    position: absolute;
    top: 4px;
    height: 22px;
    padding: 0 2px;
    overflow: hidden;
    font: inherit;
    font-size: var(--small);
    line-height: 22px;
    text-align: center;
    text-overflow: ellipsis;
    white-space: nowrap;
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
    font-weight: 600;
  }
</style>
