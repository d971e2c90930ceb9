<!-- The messages that the reader withholds, above the actions. -->
<script lang="ts">
  import { messageWords } from "../diagram/words";
  import { messageKey } from "../picture/compare";
  import { useSession } from "../session.svelte";

  const session = useSession();
</script>

{#if session.withheld.length > 0}
  <div class="note small" role="group" aria-label="withheld messages">
    {#each session.withheld as message (messageKey(message))}
      <p class="row">
        <span class="grow"><strong>withheld:</strong> {messageWords(session.model?.processes ?? [], message)}</span>
        <button class="button" onclick={() => session.withhold(message, false)}>release</button>
      </p>
    {/each}
    <p>This list and random steps leave out the delivery. Searches and checks include it.</p>
  </div>
{/if}

<style>
  div {
    display: grid;
    gap: var(--s1);
    background: var(--open-wash);
  }
</style>
