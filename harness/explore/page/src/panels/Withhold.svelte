<!-- In the menu of a message: withholds it, which stands in for its loss where the model has no such step. -->
<script lang="ts">
  import type { Message, Step } from "../api";
  import { messageKey } from "../picture/compare";
  import { useSession } from "../session.svelte";

  let { message, steps, onclose }: { message: Message; steps: Step[]; onclose: () => void } = $props();
  const session = useSession();

  const isWithheld = $derived(session.withheld.some((one) => messageKey(one) === messageKey(message)));
  const canBeLost = $derived(steps.some(({ scene }) => scene.lost.length > 0));

  function toggle() {
    session.withhold(message, !isWithheld);
    onclose();
  }
</script>

<div class="note row">
  <p class="grow small soft">
    {#if isWithheld}
      This message is withheld.
    {:else if canBeLost}
      To delay this message, withhold it.
    {:else}
      No step loses this message here. A message that is never received has the same effect, so withhold it.
    {/if}
  </p>
  <button class="button" onclick={toggle}>{isWithheld ? "release" : "withhold"}</button>
</div>

<style>
  div {
    border-top: 1px solid var(--line);
  }
</style>
