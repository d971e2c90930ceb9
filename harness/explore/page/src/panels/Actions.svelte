<!-- The enabled actions, and the disabled ones with their guards. -->
<script lang="ts">
  import OpenModel from "./OpenModel.svelte";
  import { useOffer } from "../offer.svelte";
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import More from "../ui/More.svelte";
  import ActionRow from "./ActionRow.svelte";
  import { whole } from "../words";
  import Cannot from "./Cannot.svelte";
  import RuledOut from "./RuledOut.svelte";
  import Walk from "./Walk.svelte";
  import Withheld from "./Withheld.svelte";

  const session = useSession();
  const ui = useUi();
  const offer = useOffer();
  /** So many rows at first, and so many more each time: a thousand at once would be slow. */
  const CHUNK = 40;

  /** So many words are suggested at the most. */
  const WORDS = 12;

  let room = $state(CHUNK);
  const count = $derived(session.here?.steps.length ?? 0);
  const starts = $derived(session.model?.initial ?? []);
  const asked = $derived(ui.filter.trim() !== "");
  const groups = $derived.by(() => {
    let before = 0;
    return offer.enabled.flatMap((group) => {
      const first = before;
      before += group.items.length;
      const items = group.items.slice(0, Math.max(0, room - first));
      return items.length > 0 ? [{ ...group, items, first, all: group.items.length }] : [];
    });
  });
  let list: HTMLElement;
  /** As it was last told: to move a list that stands at its top already would lay the page out for nothing. */
  let scrolled = false;

  // Before the rows are made, so that no more of them are made than stay.
  $effect.pre(() => {
    void session.here;
    void ui.filter;
    room = CHUNK;
  });
  $effect(() => {
    void session.here;
    void ui.filter;
    if (scrolled) list.scrollTop = 0;
  });
  $effect(() => {
    void session.here;
    if (offer.wanted) void offer.ask();
  });
</script>

<section class="panel" aria-labelledby="actions-title">
  <header>
    <div class="row">
      <h2 id="actions-title" class="grow">actions <span class="soft">{whole(count)} enabled</span><OpenModel /></h2>
      <Walk />
    </div>
    <div class="ask">
      <Icon name="search" />
      <input
        id="filter"
        class="field"
        type="search"
        bind:value={ui.filter}
        placeholder="search actions"
        aria-label="search enabled and disabled actions"
        autocomplete="off"
        spellcheck="false"
      />
      <kbd aria-hidden="true">/</kbd>
    </div>
    <div class="row wrap">
      <button
        class="button small"
        aria-pressed={ui.disabled}
        onclick={() => (ui.disabled = !ui.disabled)}
        title="list the disabled actions too, each with the guard that is false (d)"
      >
        show disabled
      </button>
      <button class="button small" aria-pressed={ui.faults} onclick={() => (ui.faults = !ui.faults)}>
        <Icon name="crash" /> faults only <span class="soft">{offer.faults}</span>
      </button>
    </div>
  </header>

  <div class="list" bind:this={list} onscroll={() => (scrolled = list.scrollTop > 0)}>
    <Withheld />
    {#if starts.length > 1 && session.tree[session.cursor]?.parent === null}
      <label class="note row">
        initial state
        <select class="field" value={session.here?.id} onchange={(event) => session.begin(event.currentTarget.value)}>
          {#each starts as id, i (id)}<option value={id}>{i + 1} of {starts.length}: {id.slice(0, 8)}</option>{/each}
        </select>
      </label>
    {/if}
    {#if offer.missed.length > 0}
      <p class="note small soft">
        no action contains {offer.missed.map((w) => `“${w}”`).join(" or ")}{offer.listed.length +
          offer.cannot +
          offer.ruledOut.length >
        0
          ? "; closest matches:"
          : ""}
      </p>
      {#if offer.spoken.length > 0}
        <p class="note small soft said">
          the actions of this model contain
          {#each offer.spoken.slice(0, WORDS) as word (word)}
            <button class="button small" onclick={() => (ui.filter = word)}>{word}</button>
          {/each}
        </p>
      {/if}
    {/if}
    {#if asked && offer.listed.length > 0}<h3 class="part">enabled <span>{offer.listed.length}</span></h3>{/if}
    {#each groups as { name, faults, items, first, all } (name)}
      {#if name}
        <h3 class="group">
          {#if faults}<Icon name="crash" />{/if}
          {name} <span class="soft">({all})</span>
        </h3>
      {/if}
      <ul>
        {#each items as step, i (`${step.action}\n${step.to}\n${i}`)}
          <ActionRow {step} kind={name !== step.kind} number={first + i < 9 ? first + i + 1 : null} />
        {/each}
      </ul>
    {:else}
      {#if count === 0 && session.here}
        <p class="note">
          no action is enabled: {session.here.deadlock ? "a deadlock" : "the model may end here"}
        </p>
      {:else if (asked && !offer.unheard) || (ui.faults && !asked)}
        <p class="note soft">{asked ? "no enabled action matches" : "no fault is enabled"}</p>
      {/if}
    {/each}
    <More left={offer.listed.length - room} onmore={() => (room += CHUNK)} />
    {#if session.start && (offer.wanted || ui.faults || count === 0)}<RuledOut actions={offer.ruledOut} />{/if}
    {#if offer.wanted && !offer.unheard}<Cannot />{/if}
  </div>
</section>

<style>
  header {
    display: grid;
    gap: var(--s2);
  }
  .ask {
    position: relative;
    display: flex;
    align-items: center;
  }
  .ask :global(svg) {
    position: absolute;
    inset-inline-start: 0.5rem;
    color: var(--soft);
  }
  .ask .field {
    padding-inline: 1.9rem 2rem;
  }
  .ask kbd {
    position: absolute;
    inset-inline-end: 0.4rem;
    pointer-events: none;
  }
  .ask:focus-within kbd {
    display: none;
  }
  .said {
    display: flex;
    flex-wrap: wrap;
    gap: var(--s1);
    align-items: center;
  }
  .list {
    flex: 1;
    min-height: 0;
    padding-bottom: var(--s3);
    overflow: auto;
  }
</style>
