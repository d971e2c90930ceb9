<!-- Actions that a constant rules out, with a button that changes the constant and keeps the steps so far. -->
<script lang="ts">
  import { settingOf } from "../constants";
  import { useOffer, type RuledOutAction } from "../offer.svelte";
  import { wordsOf } from "../server";
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";

  let { actions }: { actions: RuledOutAction[] } = $props();
  const session = useSession();
  const offer = useOffer();
  const ui = useUi();

  const ACTIONS_SHOWN = 3;
  let problem = $state<string | null>(null);
  const constants = $derived(ui.models?.models.find(({ name }) => name === session.model?.model)?.constants ?? []);
  const changes = $derived([...new Map(actions.map((one) => [`${one.constant}=${one.value}`, one])).values()]);

  $effect(() => {
    const request = new AbortController();
    problem = null;
    offer.askRuledOut(request.signal).catch((error) => {
      if (!request.signal.aborted) problem = wordsOf(error);
    });
    return () => request.abort();
  });
</script>

{#if problem}
  <p class="note small bad">{problem}</p>
{:else if offer.allRuledOut === null}
  <p class="note small soft">trying other constants</p>
{:else if actions.length > 0}
  <h3 class="part">ruled out by a constant</h3>
  <ul>
    {#each changes as { constant, value }}
      {const enabled = $derived(actions.filter((one) => one.constant === constant && one.value === value))}
      <li class="note">
        {#each enabled.slice(0, ACTIONS_SHOWN) as { action }}<p class="soft">{action}</p>{/each}
        {#if enabled.length > ACTIONS_SHOWN}<p class="soft small">and {enabled.length - ACTIONS_SHOWN} more</p>{/if}
        <p class="row wrap small">
          <span title={constants.find(({ name }) => name === constant)?.about}>
            disabled because <strong class="open">{constant}</strong> is {settingOf(
              session.model?.constants[constant] ?? "",
            )}
          </span>
          <button class="button" onclick={() => session.next(() => session.setConstant(constant, value))}>
            set {constant}={value}
          </button>
        </p>
      </li>
    {/each}
  </ul>
{/if}

<style>
  .row {
    justify-content: space-between;
    row-gap: 0;
  }
</style>
