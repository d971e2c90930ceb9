<!-- A table of like records. Of many rows, those that changed are shown before the others. -->
<script lang="ts">
  import Cell from "./Cell.svelte";
  import { rowKey } from "./compare";
  import type { Palette } from "./palette";
  import type { Row, Table } from "./picture";

  interface Props {
    table: Table;
    before: Table | undefined;
    limit: number;
    colourOf: Palette;
  }
  let { table, before, limit, colourOf }: Props = $props();

  const old = $derived(new Map(before?.rows.map((row) => [rowKey(row), row])));
  const named = $derived(table.rows.some(({ name }) => name !== ""));
  const keys = $derived(new Set(table.rows.map(rowKey)));
  const removed = $derived([...old.keys()].filter((key) => !keys.has(key)).length);
  const rows = $derived.by(() => {
    const changed = table.rows.filter((row) =>
      row.cells.some(({ text }, column) => text !== (oldCell(row, column)?.text ?? "")),
    );
    const kept = new Set([...new Set([...changed, ...table.rows])].slice(0, limit));
    return table.rows.filter((row) => kept.has(row));
  });

  function oldCell(row: Row, column: number) {
    const oldColumn = before?.columns.indexOf(table.columns[column] ?? "") ?? -1;
    return old.get(rowKey(row))?.cells[oldColumn];
  }
</script>

<table>
  <caption>
    <strong>{table.name}</strong>
    {#if table.tag}<span class="soft">of {table.tag}</span>{/if}
    {#if rows.length < table.rows.length}<span class="soft">({rows.length} of {table.rows.length})</span>{/if}
    {#if removed > 0}<ins>{removed} removed</ins>{/if}
  </caption>
  <thead>
    <tr>
      {#if named}<td></td>{/if}
      {#each table.columns as column}<th scope="col">{column}</th>{/each}
    </tr>
  </thead>
  <tbody>
    {#each rows as row}
      <tr>
        {#if named}<th scope="row">{row.name}</th>{/if}
        {#each row.cells as cell, column}<Cell {cell} was={oldCell(row, column)} {colourOf} />{/each}
      </tr>
    {/each}
  </tbody>
</table>

<style>
  table {
    border-spacing: 1px;
    overflow-wrap: normal;
  }
  caption {
    text-align: start;
  }
  th,
  td {
    padding: 0 var(--s2);
    text-align: start;
  }
  th {
    color: var(--soft);
    font-weight: 400;
  }
</style>
