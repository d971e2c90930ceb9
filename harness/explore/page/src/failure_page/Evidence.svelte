<!-- The reason for the failure, and the values at the selected step. The most telling parts come first. -->
<script lang="ts">
  import ValueTree from "../panels/ValueTree.svelte";
  import Inline from "../ui/Inline.svelte";
  import Words from "../ui/Words.svelte";
  import { withOpaqueParts } from "./change";
  import Comparison from "./Comparison.svelte";
  import { isOfModel, type Run } from "./data";
  import { MAX_ACTION } from "./density";
  import { namedAt } from "./variables";

  let { run, at, onselect }: { run: Run; at: number; onselect: (at: number) => void } = $props();

  const MAX_COMPARISONS = 50;
  /** A run of more steps may not fit the screen, so its latest marks and faults are listed. */
  const FEW_STEPS = 18;
  const MAX_KEY_STEPS = 12;

  const step = $derived(run.steps[at]);
  const after = (index: number) => (index === 0 ? "at the start" : `after step ${index}`);
  const when = $derived(after(at));
  /** The latest step up to the selected one whose state is known. */
  const known = $derived(run.steps.findLastIndex(({ patch }, index) => index <= at && patch !== null));
  const compared = $derived([...(step?.compared ?? [])].sort((a, b) => b.expected.length - a.expected.length));
  // The source of a driver's panic is the code's, whose names say nothing about the model.
  const named = $derived(run.tool === "check!" ? namedAt(run, at) : []);
  const keySteps = $derived.by(() => {
    if (run.steps.length <= FEW_STEPS) return [];
    const found = run.steps.flatMap(({ action, mark, scene }, index) => {
      if (mark === null) return scene.fault === null ? [] : [{ index, text: action }];
      return [{ index, text: `${run.lanes[scene.process ?? -1] ?? action}: ${mark}` }];
    });
    return found.slice(-MAX_KEY_STEPS);
  });
</script>

{#snippet lines(title: string, text: string, isShort = false)}
  <section aria-label={title}>
    <h2><Words text={title} /></h2>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <pre class={{ short: isShort }} tabindex="0">{text}</pre>
  </section>
{/snippet}

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<aside class="panel" aria-label="Details" tabindex="0">
  {#if run.explanation !== ""}
    <section aria-label="Explanation">
      <h2>Why the test fails</h2>
      <p class={["lines", { mono: run.explanation.includes("\n ") }]}><Words text={run.explanation} /></p>
    </section>
  {/if}
  {#if compared.length > 0}
    <section aria-label="Comparisons">
      <h2>The code beside the model, {when}</h2>
      {#each compared.slice(0, MAX_COMPARISONS) as one, index (index)}<Comparison compared={one} />{/each}
      {#if compared.length > MAX_COMPARISONS}<p class="soft">and {compared.length - MAX_COMPARISONS} more</p>{/if}
    </section>
  {/if}
  {#if run.source !== null}
    {@render lines(run.stated ?? "Source", run.source, true)}
  {:else if run.stated !== null}
    <section><h2>Stated in {run.stated}</h2></section>
  {/if}
  {#if named.length > 0}
    <section aria-label="Variables of the property">
      <h2>Variables that the property names, {when}</h2>
      {#each named as { path, now, changedAt } (path)}
        <p>
          <code class="name">{path}</code>
          <Inline {now} most={600} />
          {#if changedAt > 0}
            <button class="tag" type="button" onclick={() => onselect(changedAt)}>since step {changedAt}</button>
          {/if}
        </p>
      {/each}
    </section>
  {/if}
  {#each run.sections as { title, text }, index (index)}{@render lines(title, text)}{/each}
  {#if keySteps.length > 0}
    <section aria-label="Key steps">
      <h2>Key steps</h2>
      {#each keySteps as { index, text } (index)}
        <p class="cut">
          <button class="tag" type="button" onclick={() => onselect(index)}>step {index}</button>
          {text}
        </p>
      {/each}
    </section>
  {/if}
  {#if step !== undefined && step.action.length > MAX_ACTION}{@render lines(`Step ${at} in full`, step.action)}{/if}
  {#if step?.state !== undefined}
    <section class="state" aria-label="State">
      <h2>The {isOfModel(run) ? "model's " : ""}{known === at ? "state" : "last known state,"} {after(known)}</h2>
      <ValueTree
        value={step.state}
        before={withOpaqueParts(step.state, step.before)}
        changesOnly={false}
        label="state"
        most={400}
      />
    </section>
  {/if}
  {#if run.notes.length > 0}
    <section aria-label="Notes">
      <h2>Notes</h2>
      {#each run.notes as note, index (index)}<p class="lines"><Words text={note} /></p>{/each}
    </section>
  {/if}
  {#if run.output !== ""}{@render lines("Output of the run", run.output)}{/if}
  {@render lines("To repeat this failure", run.command)}
</aside>

<style>
  aside {
    position: relative;
    display: block;
    overflow: auto;
    outline-offset: -2px;
  }
  section {
    padding: 6px var(--s3);
    border-bottom: 1px solid var(--line);
  }
  h2 {
    color: var(--soft);
    font-size: var(--small);
  }
  .lines {
    white-space: pre-wrap;
  }
  pre {
    max-height: 26rem;
    overflow: auto;
    line-height: 1.35;
    tab-size: 4;
  }
  .short {
    max-height: 22rem;
    font-size: 11px;
  }
  .name {
    font-weight: 600;
  }
  button {
    border: 0;
    color: var(--accent);
  }
  .state :global(.tree) {
    margin-inline: calc(-1 * var(--s3));
  }
  .state :global(.item) {
    line-height: 1.4;
  }
</style>
