<!-- What a step changes: the first few places, and the others when asked. -->
<script lang="ts">
  import type { Change } from "../api";
  import Inline from "./Inline.svelte";

  let {
    changes,
    most = 3,
    expanded = false,
  }: { changes: readonly Change[]; most?: number; expanded?: boolean } = $props();
  const shown = $derived(expanded ? changes : changes.slice(0, most));
</script>

{#each shown as change (change.path)}
  <span class="change">
    <span class="path">{change.path || "the state"}</span>
    <Inline now={change.after} before={change.before ?? null} most={expanded ? 2000 : 72} brief={!expanded} />
  </span>
{:else}
  <span class="change soft">changes nothing</span>
{/each}
{#if shown.length < changes.length}
  <span class="change soft">and {changes.length - shown.length} more</span>
{/if}

<style>
  .change {
    display: block;
    font-size: var(--small);
    line-height: 1.45;
  }
  .path {
    margin-inline-end: 0.4em;
    font-family: var(--mono);
    font-size: 0.92em;
    color: var(--soft);
  }
</style>
