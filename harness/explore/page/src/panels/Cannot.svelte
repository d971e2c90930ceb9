<!-- The actions that are disabled here and enabled in other states, each with the guard that is false. -->
<script lang="ts">
  import { useOffer } from "../offer.svelte";
  import { useSession } from "../session.svelte";
  import Icon from "../ui/Icon.svelte";
  import Words from "../ui/Words.svelte";
  import More from "../ui/More.svelte";

  const session = useSession();
  const offer = useOffer();
  const CHUNK = 60;

  let room = $state(CHUNK);
  const groups = $derived.by(() => {
    let before = 0;
    return offer.disabled.flatMap((group) => {
      const items = group.items.slice(0, Math.max(0, room - before));
      before += group.items.length;
      return items.length > 0 ? [{ ...group, items, all: group.items.length }] : [];
    });
  });
  $effect(() => {
    void offer.known;
    room = CHUNK;
  });
</script>

<h3 class="part">
  disabled {#if offer.known}<span>{offer.cannot}</span>{/if}
</h3>
{#if offer.problem && session.server.recorded}
  <p class="note soft">not in this exported page</p>
{:else if offer.problem}
  <p class="note bad">{offer.problem}</p>
{:else if offer.known}
  {#each groups as { name, faults, items, all } (name)}
    {#if name}
      <h4 class="group">
        {#if faults}<Icon name="crash" />{/if}
        {name} <span class="soft">({all})</span>
      </h4>
    {/if}
    <ul>
      {#each items as { action, kind, fault, guard, guard_says }, i (`${action}\n${i}`)}
        <li>
          <span class="words">
            {#if fault}<Icon name={fault} label={fault} />{/if}
            {action}
          </span>
          {#if kind && kind !== name}<span class="tag">{kind}</span>{/if}
          <span class="why">
            {#if guard}because <em>{guard.replaceAll("-", " ")}</em> is false{:else}the model names no guard{/if}
            {#if guard_says}<span class="says soft">It requires: <Words text={guard_says} /></span>{/if}
          </span>
        </li>
      {/each}
    </ul>
  {:else}
    <p class="note soft">no disabled action matches</p>
  {/each}
  <More left={offer.cannot - room} onmore={() => (room += CHUNK)} />
  <p class="note small soft">
    {#if offer.known.exhaustive}
      covers every action that is enabled in any of the {offer.known.looked_at.toLocaleString("en")} states
    {:else}
      covers the actions that are enabled in the first {offer.known.looked_at.toLocaleString("en")} states; there may be more
    {/if}
  </p>
{:else}
  <p class="note soft">loading</p>
{/if}

<style>
  h4 {
    margin: 0;
  }
  li {
    padding: 0.3rem var(--s3) 0.3rem 2.25rem;
    content-visibility: auto;
    contain-intrinsic-size: auto 2.5rem;
  }
  .words {
    color: var(--soft);
  }
  .words :global(svg) {
    vertical-align: -0.2em;
  }
  .tag {
    float: inline-end;
  }
  .says {
    display: block;
  }

  .why {
    display: block;
    clear: both;
    font-size: var(--small);
  }
  em {
    font-style: normal;
    font-weight: 600;
    color: var(--open);
  }
</style>
