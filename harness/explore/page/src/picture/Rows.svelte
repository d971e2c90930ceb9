<!-- Rows of cells, such as logs, whose columns line up. Of long rows, the ends are shown. -->
<script lang="ts">
  import { palette } from "./palette";
  import type { Cell, Row } from "./picture";

  let { rows, before, limit }: { rows: Row[]; before: Row[]; limit: number } = $props();

  const colourOf = palette();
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
      {@const old = before.find((row) => row.name === name)?.cells ?? []}
      {@const gap = startOf(cells) - firstColumn}
      {@const skipped = Math.max(0, -gap)}
      {@const removed = countRemoved(old, cells)}
      <tr>
        <th scope="row" class="soft">{name}</th>
        {#if cells.length === 0}
          <td class="soft">empty</td>
        {:else if firstColumn > 0}
          <td class="soft">{Math.min(skipped, cells.length)} earlier</td>
        {/if}
        {#if gap > 0}<td colspan={gap}></td>{/if}
        {#each cells.slice(skipped) as { text, index, colour, mark }, at}
          {@const was = index === undefined ? old[skipped + at] : old.find((cell) => cell.index === index)}
          <td class="cell" style:--colour={colour === undefined ? null : colourOf(colour)}>
            {#if index !== undefined}<strong>{index}:</strong>{/if}
            {#if was?.text === text}{text}{:else}<ins>{text}</ins>{/if}
            {#if mark !== undefined}<svelte:element this={was?.mark === mark ? "strong" : "ins"}
                >✓ {mark}</svelte:element
              >{/if}
          </td>
        {/each}
        {#if removed > 0}<td><ins>{removed} removed</ins></td>{/if}
      </tr>
    {/each}
  </tbody>
</table>

<style>
  table {
    justify-self: start;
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
  .cell {
    --colour: var(--edge);
    border: 1px solid var(--colour);
    border-radius: 3px;
    background: color-mix(in srgb, var(--colour) 26%, var(--card));
  }
</style>
