<!-- Rows of cells, such as logs, whose columns line up. Of long rows, the ends are shown. -->
<script lang="ts">
  import { count } from "../words";
  import CellView from "./Cell.svelte";
  import type { Palette } from "./palette";
  import type { Cell, Row } from "./picture";

  let { rows, before, limit, colourOf }: { rows: Row[]; before: Row[]; limit: number; colourOf: Palette } = $props();

  const firstIndex = $derived(Math.min(...rows.map(({ cells }) => cells[0]?.index ?? Infinity)));
  const length = $derived(Math.max(...rows.map(({ cells }) => startOf(cells) + cells.length)));
  const firstColumn = $derived(Math.max(0, length - limit));

  /** Returns the column of a row's first cell. A compacted log starts later than the others. */
  function startOf(cells: Cell[]): number {
    const index = cells[0]?.index;
    return index === undefined ? 0 : index - firstIndex;
  }

  function countRemoved(old: Cell[], cells: Cell[]): number {
    const kept = new Set(cells.map(({ index }, position) => index ?? position));
    return old.filter(({ index }, position) => !kept.has(index ?? position)).length;
  }
</script>

<table>
  <tbody>
    {#each rows as { name, cells }}
      {const old = $derived(before.find((row) => row.name === name)?.cells ?? [])}
      {const gap = $derived(startOf(cells) - firstColumn)}
      {const skipped = $derived(Math.max(0, -gap))}
      {const removed = $derived(countRemoved(old, cells))}
      <tr>
        <th scope="row" class="soft">{name}</th>
        {#if cells.length === 0}
          <td class="soft">empty</td>
        {:else if firstColumn > 0}
          <td class="soft">{Math.min(skipped, cells.length)} earlier</td>
        {/if}
        {#if gap > 0}<td colspan={gap}></td>{/if}
        {#each cells.slice(skipped) as cell, at}
          {const was = $derived(
            cell.index === undefined ? old[skipped + at] : old.find(({ index }) => index === cell.index),
          )}
          <CellView {cell} {was} {colourOf} />
        {/each}
        {#if removed > 0}<td><ins>{count(removed, "entry", "entries")} removed</ins></td>{/if}
      </tr>
    {/each}
  </tbody>
</table>

<style>
  table {
    border-spacing: 2px;
    overflow-wrap: normal;
  }
  th {
    padding: 1px var(--s2) 1px 0;
    font-weight: 400;
    text-align: start;
    white-space: nowrap;
  }
  td {
    padding: 0 var(--s2);
  }
</style>
