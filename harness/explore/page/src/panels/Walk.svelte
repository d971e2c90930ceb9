<!-- Steps taken at random. -->
<script lang="ts">
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";

  const session = useSession();
  const ui = useUi();
</script>

{#if !session.server.recorded}
  <form
    class="row"
    onsubmit={(event) => {
      event.preventDefault();
      void session.next(() => session.walk(ui.walk));
    }}
  >
    <button class="button small" title="take this many random steps (r)"><Icon name="walk" /> walk</button>
    <input
      class="field"
      type="number"
      min="1"
      max="1000"
      required
      bind:value={ui.walk}
      aria-label="steps of a random walk"
    />
  </form>
{/if}

<style>
  .row {
    gap: var(--s1);
  }
  .field {
    width: 4.25rem;
  }
</style>
