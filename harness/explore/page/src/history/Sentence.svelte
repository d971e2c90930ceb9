<!-- A sentence of a checker, in which backticks enclose an operation or a value. In a quoted string they are text. -->
<script lang="ts">
  const { text }: { text: string } = $props();

  const STRING = /"(?:[^"\\…]|\\.)*["…]/.source;
  const PART = new RegExp(`\`((?:${STRING}|[^\`"])+)\`|${STRING}|[^\`"]+|.`, "gs");
</script>

{#each text.matchAll(PART) as [part, code]}{#if code}<code>{code}</code>{:else}{part}{/if}{/each}
