<!-- What the server says: what it puts between backticks is a name. -->
<script lang="ts">
  let { text }: { text: string } = $props();
  const parts = $derived(text.split("`"));
</script>

{#each parts as part, i (i)}{#if i % 2 === 1 && i < parts.length - 1}<code>{part}</code>{:else}{part}{/if}{/each}
