<!-- The steps of the trail, one a line, and all of the current one. -->
<script lang="ts">
  import { violationTags } from "../failure";
  import { useSession } from "../session.svelte";
  import type { Node } from "../tree";
  import { useUi } from "../ui.svelte";
  import Changes from "../ui/Changes.svelte";
  import Icon from "../ui/Icon.svelte";
  import Inline from "../ui/Inline.svelte";
  import Truth from "../ui/Truth.svelte";
  import Windowed from "../ui/Windowed.svelte";
  import { isStrict } from "../words";

  const session = useSession();
  const ui = useUi();

  let view = $state.raw<[number, number]>([0, 0]);
  const step = $derived(session.trail[session.at]?.step ?? null);
  const process = $derived(step?.scene.process == null ? null : session.model?.processes[step.scene.process]);
  const truths = $derived(session.here?.truths.filter((t) => t.claim === session.watched) ?? []);
  const markOf = (key: number) => session.bookmarks.find((b) => b.node === key)?.name;

  $effect(() => {
    if (session.watched === null) return;
    void session.needTruths(session.trail.slice(...view).map((n) => n.state));
  });
</script>

<div class="steps">
  <Windowed
    items={session.trail}
    at={session.at}
    label="steps of the trace"
    onpick={(index) => session.next(() => session.go(session.trail[index]?.key ?? session.cursor))}
    onhover={(index) => (ui.hovered = index)}
    onview={(first, last) => (view = [first, last])}
  >
    {#snippet row(node: Node, index: number)}
      <span class="index soft">{index}</span>
      {#if session.watched}
        {const known = $derived(session.truths.get(node.state)?.filter((t) => t.claim === session.watched))}
        {#each known as truth (truth.predicate)}
          <Truth
            holds={truth.holds}
            quiet
            mild={!isStrict(truth.kind)}
            words={`${truth.predicate} ${truth.holds ? "true" : "false"}`}
          />
        {:else}<span class="unknown soft">·</span>{/each}
      {/if}
      {#if node.step?.scene.fault}<span class="open">
          <Icon name={node.step.scene.fault} label={node.step.scene.fault} />
        </span>{/if}
      <span class={["words", { ahead: index > session.at }]}>{node.step?.action ?? "initial state"}</span>
      {#each violationTags(index, node.step, session.failure).slice(0, 1) as { text, bad } (text)}
        <span class="row small {bad ? 'bad' : 'soft'}"><Icon name="warning" /><span class="words">{text}</span></span>
      {/each}
      {#if session.loop !== null && index === session.trail.length - 1}
        <span class="tag row">
          <Icon name="loop" />{session.loop === index ? "stays here for ever" : `back to state ${session.loop}`}
        </span>
      {:else if session.loop === index}
        <span class="tag row"><Icon name="loop" />the loop begins</span>
      {/if}
      {#if session.pin === node.key}<Icon name="pin" label="pinned" />{/if}
      {#if markOf(node.key)}<span class="tag row"><Icon name="bookmark" />{markOf(node.key)}</span>{/if}
      <span class="grow cut change soft small">
        {#each node.step?.changes.slice(0, 3) as change, i (i)}{i > 0 ? " · " : ""}{change.path}
          <Inline now={change.after} before={change.before ?? null} most={40} brief />{/each}
      </span>
    {/snippet}
  </Windowed>
  <!-- It scrolls by itself, so that the keyboard must reach it. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="detail" role="region" aria-label="the current step" tabindex="0">
    {#if step}
      <h3>
        {step.action}
        {#if step.kind}<span class="tag">{step.kind}</span>{/if}
        {#if process}<span class="tag">{process}</span>{/if}
      </h3>
      {#each step.violates as { claim, why } (claim)}
        <p class="bad small">violates {claim}{why ? `: ${why}` : ""}</p>
      {/each}
      <Changes changes={step.changes} expanded />
    {:else}
      <h3>initial state</h3>
    {/if}
    {#if truths.length > 0}
      <h3 class="watched">{session.watched}</h3>
      {#each truths as truth (truth.predicate)}
        <p class="small">
          <Truth
            holds={truth.holds}
            mild={!isStrict(truth.kind)}
            words={`${truth.predicate === "state" ? "" : `${truth.predicate}: `}${truth.holds ? "true here" : "false here"}`}
          />
        </p>
        {#each truth.clauses as clause, i (i)}
          <p class="small clause"><Truth holds={clause.holds} quiet mild={!isStrict(truth.kind)} /> {clause.name}</p>
        {/each}
      {/each}
    {/if}
  </div>
</div>

<style>
  .steps {
    /* The height of a row: two lines of text. */
    --control: 2.25rem;
    position: relative;
    display: flex;
    flex: 1;
    flex-direction: column;
    min-height: 0;
  }
  .index {
    flex: none;
    min-width: 1.75rem;
    text-align: end;
  }
  .words {
    display: -webkit-box;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 2;
    line-clamp: 2;
    overflow: hidden;
    line-height: 1.2;
    flex: 0 1 auto;
    min-width: min(9rem, 60%);
  }
  .ahead {
    color: var(--soft);
  }
  .change {
    text-align: end;
  }
  .unknown {
    width: 1rem;
    text-align: center;
  }
  .tag.row {
    gap: 0.25em;
  }
  .tag :global(svg) {
    width: 0.8rem;
    height: 0.8rem;
  }
  .detail {
    flex: none;
    max-height: 40%;
    padding: var(--s2) var(--s3);
    border-top: 1px solid var(--line);
    background: var(--paper);
    overflow: auto;
  }
  .watched {
    margin-block-start: var(--s2);
  }
  .clause {
    display: flex;
    gap: var(--s1);
    padding-inline-start: var(--s3);
  }
</style>
