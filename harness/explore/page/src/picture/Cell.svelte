<!-- A cell of a row or a table. A text or mark that the step has changed is framed. -->
<script lang="ts">
  import type { Palette } from "./palette";
  import type { Cell } from "./picture";

  let { cell, was, colourOf }: { cell: Cell; was: Cell | undefined; colourOf: Palette } = $props();
  const { text, index, colour, mark, highlighted } = $derived(cell);
</script>

<td class={["cell", { highlighted, signed: highlighted }]} style:--colour={colourOf(colour)}>
  {#if index !== undefined}<strong class="index">{index}</strong>{/if}
  {#if was?.text === text || text === ""}{text}{:else}<ins>{text}</ins>{/if}
  {#if mark !== undefined}
    <strong class="mark">
      {#if was?.mark === mark}{mark}{:else}<ins>{mark}</ins>{/if}
    </strong>
  {/if}
</td>

<style>
  td {
    padding: 1px var(--s2);
    border: 1px solid var(--colour, var(--line));
    border-radius: 3px;
    background: color-mix(in srgb, var(--colour, var(--card)) 24%, var(--card));
  }
  .index {
    margin-inline-end: 0.2em;
    padding-inline-end: 0.5em;
    border-inline-end: 1px solid var(--colour, var(--edge));
  }
  .mark {
    padding-inline: 0.4em;
    border-radius: 0.5rem;
    background: var(--card);
    white-space: nowrap;
  }
  .mark:has(ins) {
    padding: 0;
  }
  .highlighted {
    outline: 2px solid var(--highlight);
    outline-offset: -2px;
  }
</style>
