<!-- The messages in flight in the selected state, and what the marks of the diagram mean. -->
<script lang="ts">
  import { flightsAt, type Layout } from "./layout";
  import { messageWords } from "./words";

  interface Props {
    processes: readonly string[];
    plan: Layout;
    at: number;
  }
  let { processes, plan, at }: Props = $props();

  const SHOWN = 200;
  let open = $state(false);
  const count = $derived(plan.inFlight[at] ?? 0);
  // Gathered only while somebody looks at them.
  const flights = $derived(open ? flightsAt(plan.flights, at) : []);
</script>

{#if plan.arrows.length > 0}
  <footer>
    <details bind:open>
      <summary>in flight ({count})</summary>
      <ul>
        {#each flights.slice(0, SHOWN) as { message, since } (message)}
          <li>{messageWords(processes, message)} <span>since {since}</span></li>
        {:else}
          <li>none in this state</li>
        {/each}
        {#if flights.length > SHOWN}<li>{SHOWN} of {flights.length} are listed</li>{/if}
      </ul>
    </details>
    <details class="key">
      <summary>key</summary>
      <ul>
        <li><svg aria-hidden="true" viewBox="0 0 40 12"><path d="M2 6H36M31 3L36 6L31 9" /></svg>message received</li>
        <li>
          <svg aria-hidden="true" viewBox="0 0 40 12"><path class="again" d="M2 6H36M31 3L36 6L31 9" /></svg>received
          again
        </li>
        <li><svg aria-hidden="true" viewBox="0 0 40 12"><path d="M2 6H32M28 2L36 10M28 10L36 2" /></svg>lost</li>
        <li>
          <svg aria-hidden="true" viewBox="0 0 40 12"><path d="M2 6H26M26 6a3 3 0 1 0 6 0a3 3 0 1 0-6 0" /></svg>never
          received
        </li>
        <li><svg aria-hidden="true" viewBox="0 0 40 12"><path d="M16 2L24 10M16 10L24 2" /></svg>crash</li>
        <li><svg aria-hidden="true" viewBox="0 0 40 12"><path class="full" d="M16 2H24V10H16Z" /></svg>restart</li>
        <li>
          <svg aria-hidden="true" viewBox="0 0 40 12"><path class="full" d="M20 1L25 6L20 11L15 6Z" /></svg>violates a
          property
        </li>
      </ul>
    </details>
  </footer>
{/if}

<style>
  footer {
    display: flex;
    flex-wrap: wrap;
    gap: 4px 16px;
    padding: 4px 8px;
    border-top: 1px solid var(--line);
    font-size: var(--small);
    color: var(--soft);
    font-variant-numeric: tabular-nums;
  }
  summary {
    cursor: pointer;
  }
  ul {
    max-height: 140px;
    margin: 4px 0;
    padding: 0;
    overflow: auto;
    list-style: none;
    color: var(--ink);
  }
  li span {
    color: var(--soft);
  }
  .key {
    margin-left: auto;
  }
  .key li {
    display: flex;
    align-items: center;
    gap: 8px;
  }
  svg {
    width: 40px;
    height: 12px;
  }
  path {
    fill: none;
    stroke: currentColor;
    stroke-width: 1.4;
  }
  .again {
    stroke-dasharray: 4 3;
  }
  .full {
    fill: currentColor;
  }
</style>
