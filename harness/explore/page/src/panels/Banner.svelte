<!-- What must be known before the rest is read: a link that no longer fits, an error, a counterexample. -->
<script lang="ts">
  import type { Truth as StateTruth } from "../api";
  import { labelOf } from "../labels";
  import { useSession } from "../session.svelte";
  import Icon from "../ui/Icon.svelte";
  import Truth from "../ui/Truth.svelte";
  import Words from "../ui/Words.svelte";
  import { count } from "../words";

  const session = useSession();
  const shown = $derived(session.counterexample);
  const clausesOf = (truths: readonly StateTruth[] = []) =>
    truths.filter((t) => t.claim === shown?.property).flatMap((t) => t.clauses);
  /** The clauses that are false where the property fails, with their truth in this state. */
  const clauses = $derived.by(() => {
    const failing = session.trail[session.failure?.at ?? -1];
    const broken = clausesOf(session.truths.get(failing?.state ?? "")).filter(({ holds }) => !holds);
    const here = clausesOf(session.here?.truths);
    return broken.length === 0 ? here : here.filter(({ name }) => broken.some((clause) => clause.name === name));
  });
  const looks: { [verdict: string]: string } = { reproduced: "void", allowed: "good" };

  function ending(loop: number | null, last: number): string {
    if (loop === null) return "";
    return loop === last ? `, which stays in state ${last} for ever` : `, which loops back to state ${loop}`;
  }
</script>

<div aria-live="polite">
  {#if session.notice}
    <div class="banner {session.notice.kind}">
      <Icon name={session.notice.kind === "good" ? "check" : "warning"} />
      <p class="grow" class:excerpt={session.notice.text.includes("\n")}><Words text={session.notice.text} /></p>
      <button class="button quiet sign" aria-label="dismiss" onclick={() => (session.notice = null)}
        ><Icon name="close" /></button
      >
    </div>
  {/if}
</div>
{#if shown}
  <div class="banner {looks[shown.verdict] ?? 'open'}">
    <Icon name={shown.verdict === "allowed" ? "check" : "warning"} />
    <div class="grow">
      <p>
        {#if shown.property === ""}
          script of {count(shown.nodes.length - 1, "step")}
        {:else}
          <strong>{labelOf(shown.property)}</strong>: counterexample of {count(shown.nodes.length - 1, "step")}
        {/if}{ending(shown.loop, shown.nodes.length - 1)}
        {#if shown.id}<code class="soft">{shown.id}</code>{/if}
      </p>
      {#if shown.explanation}<p class="small"><Words text={shown.explanation} /></p>{/if}
      <p class="small"><span class="tag">{shown.verdict}</span> <Words text={shown.words} /></p>
      {#if clauses.length > 0}
        <p class="small clauses">
          {#each clauses as clause, i (i)}<span class="clause"
              ><Truth holds={clause.holds} words={clause.holds ? "true here:" : "false here:"} />{clause.name}</span
            >{/each}
        </p>
      {/if}
    </div>
    <button
      class="button quiet sign"
      aria-label={shown.property === "" ? "close the script" : "close the counterexample"}
      onclick={() => (session.counterexample = null)}><Icon name="close" /></button
    >
  </div>
{/if}

<style>
  .banner {
    display: flex;
    flex: none;
    gap: var(--s2);
    align-items: flex-start;
    max-height: 12rem;
    padding: var(--s2) var(--s3);
    border-bottom: 1px solid var(--line);
    color: var(--ink);
    overflow: auto;
  }
  .banner > :global(svg) {
    margin-block-start: 0.15rem;
  }
  .bad {
    background: var(--bad-wash);
  }
  .bad > :global(svg) {
    color: var(--bad);
  }
  .good {
    background: var(--good-wash);
  }
  .good > :global(svg) {
    color: var(--good);
  }
  .open {
    background: var(--open-wash);
  }
  .open > :global(svg) {
    color: var(--open);
  }
  .void {
    background: var(--void-wash);
  }
  .void > :global(svg) {
    color: var(--void);
  }
  .clauses {
    display: flex;
    flex-wrap: wrap;
    gap: 0 var(--s3);
  }
  .clause {
    display: inline-flex;
    gap: 0.25em;
  }
</style>
