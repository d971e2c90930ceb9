<!-- One claim: a line, and all of it when it is opened. -->
<script lang="ts">
  import { labelOf } from "../labels";
  import type { AskedFind, CheckStatus, Claim } from "../api";
  import { useSession } from "../session.svelte";
  import { wordsOf } from "../server";
  import Truth from "../ui/Truth.svelte";
  import Verdict from "../ui/Verdict.svelte";
  import { count, isStrict } from "../words";

  let { claim, found }: { claim: Claim; found: CheckStatus["properties"][number] | undefined } = $props();
  const session = useSession();

  let looking = $state(false);
  let answer = $state<string | null>(null);
  const truths = $derived(session.here?.truths.filter((t) => t.claim === claim.name) ?? []);
  const violated = $derived(session.trail[session.at]?.step?.violates.find((v) => v.claim === claim.name));
  const strict = $derived(isStrict(claim.kind));
  /** The false ones come first. */
  const clauses = $derived(truths.flatMap((t) => t.clauses).sort((a, b) => Number(a.holds) - Number(b.holds)));
  const failing = $derived(violated !== undefined || (strict && truths.some((t) => !t.holds)));
  const watched = $derived(session.watched === claim.name);

  $effect(() => {
    void session.cursor;
    answer = null;
  });

  const wordsFor = (predicate: string, holds: boolean) =>
    `${predicate === "state" ? "" : `${predicate}: `}${holds ? "true here" : "false here"}`;

  async function find(goal: AskedFind["goal"], none: string) {
    looking = true;
    answer = null;
    try {
      const { path, looked_at, exhaustive } = await session.find(goal);
      if (path)
        session.notice = {
          kind: "good",
          text: `${labelOf(claim.name)}: found after ${count(path.steps.length, "step")}`,
        };
      else
        answer = exhaustive
          ? `${none}: searched all states reachable from here`
          : `not found: searched ${count(looked_at, "state")}, and there are more`;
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
        {:else}
          {#each truths as { predicate, holds } (predicate)}
            <Truth {holds} quiet mild={!strict} words={wordsFor(predicate, holds)} />
          {:else}<span class="soft none" title="a property of steps or behaviours, not of single states">·</span>{/each}
        {/if}
      </span>
      <span class="grow name" class:soft={!claim.checked}>{labelOf(claim.name)}</span>
      <span class="tag">{claim.kind}</span>
      {#if !session.server.recorded}
        <span class="small row">
          <Verdict
            verdict={found?.verdict ?? "not-yet"}
            expected={found?.expected ?? claim.expected_to_fail}
            checked={claim.checked}
          />
        </span>
      {/if}
    </summary>
    <div class="more small">
      {#if violated}<p class="bad">violated by this step{violated.why ? `: ${violated.why}` : ""}</p>{/if}
      <p class="row wrap">
        {#each truths as { predicate, holds } (predicate)}
          <Truth {holds} mild={!strict} words={wordsFor(predicate, holds)} />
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
              >next change{predicate === "state" ? "" : ` of ${predicate}`}</button
            >
          {/each}
          {#if truths.some((t) => t.predicate === "state")}
            {@const holds = claim.kind === "can"}
            <button
              class="button small"
              disabled={looking}
              onclick={() =>
                find({ kind: "claim", claim: claim.name, holds }, holds ? "it is never true" : "it is never false")}
              >find where {holds ? "true" : "false"}</button
            >
          {:else if truths.length === 0}
            <button
              class="button small"
              disabled={looking}
              onclick={() => find({ kind: "violation", claim: claim.name }, "no step violates it")}
              >find a violation</button
            >
          {/if}
        {/if}
        {#if truths.length > 0}
          <button
            class="button small"
            aria-pressed={watched}
            onclick={() => (session.watched = watched ? null : claim.name)}
            title="show its truth at each step, in the steps tab">at each step</button
          >
        {/if}
        {#if found?.counterexample}
          {@const id = found.counterexample}
          <button
            class="button small"
            onclick={() => session.openCounterexample(() => session.server.counterexample(id), id)}
            >open its counterexample</button
          >
        {/if}
        {#if claim.stated}<code class="soft stated">{claim.stated}</code>{/if}
      </p>
      {#if looking}<p class="soft">searching</p>{/if}
      {#if answer}<p class="open" role="status">{answer}</p>{/if}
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
