<!-- A step that can be taken, and what it would change. -->
<script lang="ts">
  import type { Step } from "../api";
  import { useSession } from "../session.svelte";
  import Changes from "../ui/Changes.svelte";
  import Icon from "../ui/Icon.svelte";

  let { step, number, kind }: { step: Step; number: number | null; kind: boolean } = $props();
  const session = useSession();
  const MOST = 3;

  let expanded = $state(false);
  const open = $derived(step.to !== null && session.server.shows(step.to));
  const taken = $derived(
    session.tree[session.cursor]?.children.some((c) => {
      const child = session.tree[c];
      return child?.state === step.to && child?.step?.action === step.action;
    }),
  );
</script>

<li>
  <button class="take" disabled={!open} onclick={() => session.next(() => session.take(step))}>
    <span class="number" aria-hidden="true">{number ?? ""}</span>
    <span>
      <span class="words">
        {#if step.scene.fault}<span class="fault"><Icon name={step.scene.fault} label={step.scene.fault} /></span>{/if}
        {step.action}
        {#if taken}<span class="seen" title="taken before"><Icon name="dot" label="taken before" /></span>{/if}
      </span>
      {#if kind && step.kind}<span class="tag">{step.kind}</span>{/if}
    </span>
    <span class="preview">
      {#if step.note}<span class="soft mark">{step.note}</span>{/if}
      {#each step.violates as { claim, why } (claim)}
        <span class="bad mark"><Icon name="warning" /> violates {claim}{why ? `: ${why}` : ""}</span>
      {/each}
      {#if step.to === null}
        <span class="open mark"><Icon name="beyond" /> leads outside the boundary of the model</span>
      {:else if !open}
        <span class="open mark"><Icon name="beyond" /> not in this exported page</span>
      {/if}
      <Changes changes={step.changes} most={MOST} {expanded} />
    </span>
  </button>
  {#if step.changes.length > MOST || expanded}
    <button class="all button quiet small" aria-expanded={expanded} onclick={() => (expanded = !expanded)}>
      {expanded ? "fewer changes" : `all ${step.changes.length} changes`}
    </button>
  {/if}
</li>

<style>
  li {
    position: relative;
    contain-intrinsic-size: auto 3rem;
    content-visibility: auto;
  }
  .take {
    display: grid;
    grid-template-columns: 1rem 1fr;
    gap: 0 var(--s2);
    width: 100%;
    padding: 0.3rem var(--s3);
    border: 0;
    background: none;
    text-align: start;
  }
  .take:hover:not(:disabled) {
    background: var(--hover);
  }
  .take:disabled {
    color: var(--soft);
    opacity: 1;
  }
  .take:focus-visible {
    outline-offset: -2px;
  }
  .number {
    color: var(--soft);
    font-size: var(--small);
    line-height: 1.6;
    text-align: end;
  }
  .tag {
    float: inline-end;
  }
  .preview {
    grid-column: 2 / -1;
  }
  .mark {
    display: flex;
    align-items: center;
    gap: var(--s1);
    font-size: var(--small);
  }
  .fault {
    color: var(--open);
  }
  .fault :global(svg),
  .seen :global(svg) {
    vertical-align: -0.2em;
  }
  .seen {
    color: var(--accent);
  }
  .all {
    min-height: 0;
    margin-inline-start: 2.3rem;
    color: var(--accent);
  }
  @media (max-width: 699px) {
    .take {
      padding-block: 0.5rem;
    }
  }
</style>
