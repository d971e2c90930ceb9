<!-- What must be known before the rest is read: a link that no longer fits, an error, a counterexample. -->
<script lang="ts">
  import type { Truth as StateTruth } from "../api";
  import { useSession } from "../session.svelte";
  import Searching from "../stories/Searching.svelte";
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
  /** Whether to show the outcome. A story keeps it for the step that fails, or else for its end. */
  const decided = $derived.by(() => {
    if (!shown?.story) return true;
    return session.caption !== null && session.at >= (session.failure?.at ?? shown.nodes.length - 1);
  });
  /** Whether to show the checker's reasons. A caption and the picture's notes say the same more plainly. */
  const detailed = $derived(decided && !(session.caption?.since && session.here?.picture?.notes.length));
  const looks: { [verdict: string]: string } = { reproduced: "void", allowed: "good" };

  function ending(loop: number | null, last: number, subject: string): string {
    if (loop === null) return "";
    return loop === last ? `${subject} stays in state ${last} for ever` : `${subject} loops back to state ${loop}`;
  }
</script>

<div aria-live="polite">
  {#if session.search.running}<Searching story={session.search.running} oncancel={() => session.search.cancel()} />{/if}
  {#if session.notice}
    <div class="banner {session.notice.kind}">
      <Icon name={session.notice.kind === "good" ? "check" : "warning"} />
      <p class={["grow", { excerpt: session.notice.text.includes("\n") }]}><Words text={session.notice.text} /></p>
      <button class="button quiet sign" aria-label="dismiss" onclick={() => (session.notice = null)}>
        <Icon name="close" />
      </button>
    </div>
  {/if}
</div>
{#if shown}
  <!-- It scrolls by itself, so that the keyboard must reach it. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="banner {shown.story ? 'story' : (looks[shown.verdict] ?? 'open')}" tabindex="0">
    {#if !shown.story}<Icon name={shown.verdict === "allowed" ? "check" : "warning"} />{/if}
    <div class="grow">
      {#if shown.story}
        <h3>{shown.story.title}</h3>
        <p class={["caption", { changing: shown.story.kind === "script" && !decided }]} aria-live="polite">
          {#if session.caption && shown.story.kind === "mutant"}Lesson:{/if}
          <Words text={session.caption?.text ?? "You have left the story. Its steps are in the tab “branches”."} />
        </p>
        {#if decided && shown.verdict === "reproduced"}
          <p class="bad">
            {session.model?.mutant ? "With the planted bug, this" : "This"} run violates
            <strong>“{shown.property}”</strong>{ending(shown.loop, shown.nodes.length - 1, ": it")}.
          </p>
        {:else if decided && (shown.verdict !== "allowed" || shown.story.kind === "can")}
          <p><Words text={shown.words} /></p>
        {/if}
      {:else}
        <p>
          {#if shown.property === ""}
            script of {count(shown.nodes.length - 1, "step")}
          {:else}
            <strong>{shown.property}</strong>: counterexample of {count(shown.nodes.length - 1, "step")}
          {/if}{ending(shown.loop, shown.nodes.length - 1, ", which")}
          {#if shown.id}<code class="soft">{shown.id}</code>{/if}
        </p>
        <p class="small"><span class="tag">{shown.verdict}</span> <Words text={shown.words} /></p>
        {#if session.model?.lesson}<p class="small">
            <span class="tag">the planted bug's lesson</span>
            <Words text={session.model.lesson} />
          </p>{/if}
      {/if}
      {#if detailed && shown.explanation}<p class="small"><Words text={shown.explanation} /></p>{/if}
      {#if detailed && clauses.length > 0}
        <p class="small clauses">
          {#each clauses as clause, i (i)}<span class="clause">
              <Truth holds={clause.holds} words={clause.holds ? "true here:" : "false here:"} />{clause.name}
            </span>{/each}
        </p>
      {/if}
    </div>
    <button
      class="button quiet sign"
      aria-label="close the {shown.story ? 'story' : shown.property === '' ? 'script' : 'counterexample'}"
      onclick={() => (session.counterexample = null)}
    >
      <Icon name="close" />
    </button>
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
    outline-offset: -2px;
    overflow: auto;
  }
  .banner > :global(svg) {
    margin-block-start: 0.15rem;
  }
  .story {
    background: var(--accent-wash);
  }
  h3 {
    font-size: var(--large);
  }
  /* Most captions fit, so the picture below keeps its place. */
  .changing {
    min-height: 2lh;
  }
  .banner.bad {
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
  .banner.open {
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
