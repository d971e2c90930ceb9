<!-- One claim: a line, and all of it when it is opened. -->
<script lang="ts">
  import type { AskedFind, CheckStatus, Claim } from "../api";
  import { loopWords } from "../failure";
  import { effortWords, pathWords } from "../found";
  import { useSession } from "../session.svelte";
  import { wordsOf } from "../server";
  import Truth from "../ui/Truth.svelte";
  import Verdict from "../ui/Verdict.svelte";
  import { isStrict } from "../words";

  let { claim, found }: { claim: Claim; found: CheckStatus["properties"][number] | undefined } = $props();
  const session = useSession();

  let looking = $state(false);
  let answer = $state<string | null>(null);
  let continueSearch = $state<(() => void) | null>(null);
  const truths = $derived(session.here?.truths.filter((t) => t.claim === claim.name) ?? []);
  const violated = $derived(session.trail[session.at]?.step?.violates.find((v) => v.claim === claim.name));
  /** The violation by the trail, from its step on or, for a lasso, from the start of its loop. */
  const failure = $derived.by(() => {
    const { failure, at } = session;
    return failure?.property === claim.name && (failure.loop ?? failure.at) <= at ? failure : null;
  });
  /** A run that violates the property is a verdict too, even before a check. */
  const verdict = $derived(failure ? "violated" : (found?.verdict ?? "not-yet"));
  const strict = $derived(isStrict(claim.kind));
  /** Whether the violation is one of the whole behaviour, which the truths of this state do not show. */
  const isViolatedByRun = $derived(failure !== null && !strict && (truths.length > 0 || failure.loop !== null));
  /** The false ones come first. */
  const clauses = $derived(truths.flatMap((t) => t.clauses).sort((a, b) => Number(a.holds) - Number(b.holds)));
  const failing = $derived(violated !== undefined || isViolatedByRun || (strict && truths.some((t) => !t.holds)));
  const watched = $derived(session.watched === claim.name);

  $effect(() => {
    void session.cursor;
    answer = null;
    continueSearch = null;
  });

  const wordsFor = (predicate: string, holds: boolean) =>
    `${predicate === "state" ? "" : `${predicate}: `}${holds ? "true here" : "false here"}`;

  async function find(goal: AskedFind["goal"], none: string, resume = false) {
    looking = true;
    answer = null;
    continueSearch = null;
    try {
      const result = await session.find({ goal }, { quick: true, resume });
      if (result.path) {
        session.notice = { kind: "good", text: `${claim.name}: ${pathWords(result)}` };
      } else if (result.exhaustive) {
        answer = `${none}: searched all states reachable from here`;
      } else {
        answer = `not found: ${effortWords(result)}, and there are more`;
        if (result.resumable) continueSearch = () => void find(goal, none, true);
      }
    } catch (error) {
      answer = wordsOf(error);
    } finally {
      looking = false;
    }
  }
</script>

<li>
  <details open={failing || watched}>
    <summary>
      <span class="truths">
        {#if violated}
          <Truth holds={false} quiet words="violated by this step" />
        {:else if isViolatedByRun}
          <Truth holds={false} quiet words="violated by this run" />
        {:else}
          {#each truths as { predicate, holds } (predicate)}
            <Truth {holds} quiet mild={!strict} words={wordsFor(predicate, holds)} />
          {:else}<span class="soft none" title="a property of steps or behaviours, not of single states">·</span>{/each}
        {/if}
      </span>
      <span class={["grow name", { soft: !claim.checked }]}>{claim.name}</span>
      <span class="tag">{claim.kind}</span>
      {#if !session.server.recorded}
        <span class="small row">
          <Verdict {verdict} expected={found?.expected ?? claim.expected_to_fail} checked={claim.checked} />
        </span>
      {/if}
    </summary>
    <div class="more small">
      {#if violated}<p class="bad">violated by this step{violated.why ? `: ${violated.why}` : ""}</p>{/if}
      {#if failure && isViolatedByRun}<p class="bad">{loopWords(failure) || "this run "}violates it</p>{/if}
      <p class="row wrap">
        {#each truths as { predicate, holds } (predicate)}
          {#if isViolatedByRun}<span class="soft">{wordsFor(predicate, holds)}</span>
          {:else}<Truth {holds} mild={!strict} words={wordsFor(predicate, holds)} />{/if}
        {:else}
          <span class="soft">a property of steps or behaviours, not of single states</span>
        {/each}
      </p>
      {#each clauses as clause, i (i)}
        <p class="clause"><Truth holds={clause.holds} quiet mild={!strict} /> {clause.name}</p>
      {/each}
      <p class="row wrap tools">
        {#if !session.server.recorded}
          {#each truths as { predicate } (predicate)}
            <button
              class="button small"
              disabled={looking}
              onclick={() => find({ kind: "change", claim: claim.name, predicate }, "its truth does not change")}
            >
              next change{predicate === "state" ? "" : ` of ${predicate}`}
            </button>
          {/each}
          {#if truths.some((t) => t.predicate === "state")}
            {const holds = $derived(claim.kind === "can")}
            <button
              class="button small"
              disabled={looking}
              onclick={() =>
                find({ kind: "claim", claim: claim.name, holds }, holds ? "it is never true" : "it is never false")}
            >
              find where {holds ? "true" : "false"}
            </button>
          {:else if truths.length === 0}
            <button
              class="button small"
              disabled={looking}
              onclick={() => find({ kind: "violation", claim: claim.name }, "no step violates it")}
            >
              find a violation
            </button>
          {/if}
        {/if}
        {#if truths.length > 0}
          <button
            class="button small"
            aria-pressed={watched}
            onclick={() => (session.watched = watched ? null : claim.name)}
            title="show whether it holds at each step, in the steps tab"
          >
            at each step
          </button>
        {/if}
        {#if found?.counterexample}
          {const id = $derived(found.counterexample)}
          <button
            class="button small"
            onclick={() => session.openCounterexample(() => session.server.counterexample(id), id)}
          >
            open its counterexample
          </button>
        {/if}
        {#if claim.stated}<code class="soft stated">{claim.stated}</code>{/if}
      </p>
      {#if looking}<p class="soft">searching</p>{/if}
      {#if answer}<p class="open" role="status">{answer}</p>{/if}
      {#if continueSearch}<p><button class="button small" onclick={continueSearch}>continue the search</button></p>{/if}
    </div>
  </details>
</li>

<style>
  li {
    border-bottom: 1px solid var(--line);
  }
  summary {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: flex-end;
    gap: 0 var(--s2);
    min-height: var(--control);
    padding: 0.15rem var(--s3);
    cursor: pointer;
    list-style: none;
  }
  summary::-webkit-details-marker {
    display: none;
  }
  summary:hover {
    background: var(--tint);
  }
  summary:focus-visible {
    outline-offset: -2px;
  }
  .name {
    min-width: 6.5rem;
  }
  .truths {
    display: inline-flex;
    flex: none;
    gap: 0.1rem;
    min-width: 1rem;
    justify-content: center;
  }
  .more {
    display: grid;
    gap: var(--s1);
    padding: 0 var(--s3) var(--s2) calc(var(--s3) + 1rem + var(--s2));
  }
  .clause {
    display: flex;
    gap: var(--s1);
  }
  .clause :global(svg) {
    width: 0.8rem;
  }
  .tools .button {
    min-height: 1.5rem;
  }
  .stated {
    margin-inline-start: auto;
  }
</style>
