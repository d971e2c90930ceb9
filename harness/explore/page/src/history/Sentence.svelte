<!-- A sentence of a checker, in which backticks enclose an operation or a value. -->
<script lang="ts">
  const { text }: { text: string } = $props();
</script>

{#each text.split(/`([^`]+)`/) as part, index}{#if index % 2}<code>{part}</code>{:else}{part}{/if}{/each}
