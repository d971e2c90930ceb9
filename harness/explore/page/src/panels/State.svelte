<!-- The state where the reader stands, and what differs from another. -->
<script lang="ts">
  import OpenModel from "./OpenModel.svelte";
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import { copy } from "../copy";
  import { writeJson } from "../json";
  import Text from "./Text.svelte";
  import ValueTree from "./ValueTree.svelte";

  const session = useSession();
  const ui = useUi();

  const other = $derived(ui.against === "pinned" ? session.pinned : session.before);
  const here = $derived(session.here);
  const text = $derived(typeof here?.value === "string" ? here.value : null);
  const pinnedAt = $derived(session.trail.findIndex((n) => n.key === session.pin));
  const isPinned = $derived(session.pin === session.cursor);
</script>

<section class="panel" aria-labelledby="state-title">
  <header>
    <div class="row">
      <h2 id="state-title" class="grow cut">
        state <span class="soft">{session.at}</span>
        {#if here}<code class="soft" title="its fingerprint: the same on every run">{here.id.slice(0, 8)}</code>{/if}
        {#if here?.deadlock}<span class="bad">deadlock</span>{/if}<OpenModel />
      </h2>
      <button
        class="button quiet sign"
        aria-pressed={isPinned}
        onclick={() => session.setPin(isPinned ? null : session.cursor)}
        title="pin this state, to compare others with it (p)"
      >
        <Icon name="pin" label="pin this state" />
      </button>
      <button
        class="button quiet sign"
        onclick={async () => here && session.say(await copy(writeJson(here.value, 2), "the state as JSON"))}
        title="copy as JSON"
      >
        <Icon name="copy" label="copy the state as JSON" />
      </button>
    </div>
    <div class="row wrap small" role="group" aria-label="compare the state">
      <span class="soft">compared with</span>
      <button class="button small" aria-pressed={ui.against === "before"} onclick={() => (ui.against = "before")}>
        previous
      </button>
      <button
        class="button small"
        aria-pressed={ui.against === "pinned"}
        disabled={session.pin === null}
        onclick={() => (ui.against = "pinned")}
      >
        pinned{pinnedAt >= 0 ? `: ${pinnedAt}` : ""}
      </button>
      <label class="row"><input type="checkbox" bind:checked={ui.changesOnly} /> changes only</label>
    </div>
  </header>
  <div class="body">
    {#if here && text !== null}
      <Text
        {text}
        before={typeof other?.value === "string" ? other.value : null}
        changesOnly={ui.changesOnly && other !== null}
      />
    {:else if here}
      <ValueTree
        value={here.value}
        before={other?.value}
        changesOnly={ui.changesOnly && other !== null}
        label="the state's fields"
      />
    {/if}
  </div>
</section>

<style>
  header {
    display: grid;
    gap: var(--s1);
  }
  .body {
    flex: 1;
    min-height: 0;
    overflow: auto;
  }
  label {
    gap: var(--s1);
  }
  header .button.small {
    min-height: 1.5rem;
  }
</style>
