<!--
  Relations that run in one direction between the boxes of processes. Those to the right arch above the boxes and those
  to the left below them, so a cycle closes around its processes.
-->
<script lang="ts">
  import { processName } from "../diagram/words";
  import { messageKey } from "./compare";
  import type { Arrow } from "./picture";

  interface Props {
    arrows: Arrow[];
    before: Arrow[];
    names: string[];
    /** A list serves where the boxes are not side by side. */
    place: "above" | "below" | "list";
  }
  let { arrows, before, names, place }: Props = $props();

  const old = $derived(new Set(before.map(messageKey)));
  /** The arrows, each in the first lane that has room. Lane 0 is next to the boxes. */
  const arches = $derived.by(() => {
    const all = arrows.map((arrow) => ({
      arrow,
      left: Math.min(arrow.from, arrow.to),
      right: Math.max(arrow.from, arrow.to),
      lane: 0,
    }));
    all.sort((a, b) => a.right - a.left - (b.right - b.left));
    for (const [index, arch] of all.entries()) {
      const overlapping = all.slice(0, index).filter(({ left, right }) => left < arch.right && arch.left < right);
      while (overlapping.some(({ lane }) => lane === arch.lane)) arch.lane += 1;
    }
    return all;
  });
  const lanes = $derived(Math.max(...arches.map(({ lane }) => lane)) + 1);
</script>

{#if arrows.length > 0}
  <!-- A box spans two columns, so that a grid line runs through its middle. -->
  <div class={place} style:--columns={2 * names.length} style:--lanes={lanes}>
    {#each arches as { arrow, left, right, lane }}
      {const { from, to, text, highlighted } = $derived(arrow)}
      {const columns = $derived(`${2 * left + 2} / ${2 * right + 2}`)}
      {const row = $derived(place === "above" ? lanes - lane : lane + 2)}
      <p class="relation" style:grid-column={columns} style:grid-row={row}>
        <span class={["label", { signed: highlighted }]}>
          <strong class={{ unseen: place !== "list" }}>{processName(names, from)} → {processName(names, to)}:</strong>
          {#if old.has(messageKey(arrow))}{text}{:else}<ins>{text}</ins>{/if}
        </span>
      </p>
      {#if place !== "list"}
        <span
          class={["arch", { highlighted }]}
          style:grid-column={columns}
          style:grid-row={place === "above" ? `${row + 1} / -1` : `1 / ${row}`}
          style:margin-inline="{Math.min(3, lanes - lane) * 0.75}rem"
        ></span>
      {/if}
    {/each}
  </div>
{/if}

<style>
  .above,
  .below {
    display: grid;
    grid-template-columns: repeat(var(--columns), minmax(0, 1fr));
    text-align: center;
  }
  .above {
    grid-template-rows: repeat(var(--lanes), auto) 1.25rem;
  }
  .below {
    grid-template-rows: 1.25rem repeat(var(--lanes), auto);
  }
  p {
    z-index: 1;
    padding: 3px var(--s2);
  }
  .above p {
    align-self: end;
  }
  .label {
    background: var(--paper);
  }
  .arch {
    position: relative;
    margin-bottom: 6px;
    border: 2px solid;
    border-bottom: 0;
    border-radius: 0.75rem 0.75rem 0 0;
    color: var(--soft);
  }
  .arch::after {
    content: "";
    position: absolute;
    right: -7px;
    bottom: -6px;
    width: 12px;
    height: 10px;
    background: currentColor;
    clip-path: polygon(0 0, 100% 0, 50% 100%);
    forced-color-adjust: none;
  }
  .below .arch {
    margin-block: 6px 0;
    rotate: 180deg;
  }
  .highlighted {
    color: var(--highlight);
  }
</style>
