<!-- The page of a checked history: the verdict, its explanation, and the timeline. -->
<script lang="ts">
  import { tick } from "svelte";
  import Cycle from "./Cycle.svelte";
  import { describe, type History, type Operation } from "./data";
  import { layOut } from "./layout";
  import Sentence from "./Sentence.svelte";
  import Timeline from "./Timeline.svelte";

  const { history }: { history: History } = $props();

  const OUTCOMES = {
    ok: "ok",
    fail: "failed, without effect",
    info: "unknown: it may take effect at any later time, or never",
    fault: "a fault",
  };
  const COLOURS = { valid: "good", violated: "bad", undecided: "open" };
  /** The greatest number of operations in the links of a sentence, and in the details. */
  const LISTED = 20;

  let timeline: Timeline;
  let index = $state(0);
  let showsAll = $state(false);
  let showsFailed = $state(true);
  let search = $state("");
  let key = $state("");
  let selected: number[] = $state.raw([]);

  const violation = $derived(history.violations[index]);
  const marked = $derived(violation?.operations ?? []);
  const shown = $derived.by(() => {
    const only = showsAll || !marked.length ? null : new Set(marked);
    const [text, wanted] = [search.trim().toLowerCase(), key.trim()];
    const matches = (operation: Operation) =>
      (!only || only.has(operation.id)) &&
      (showsFailed || operation.outcome !== "fail") &&
      (!wanted || operation.keys.includes(wanted)) &&
      (!text || `${operation.name}: ${operation.text}`.toLowerCase().includes(text));
    return history.operations.filter((operation) => operation.outcome === "fault" || matches(operation));
  });
  const layout = $derived(layOut(shown));
  const count = (operations: Operation[]) => operations.filter(({ outcome }) => outcome !== "fault").length;
  const listed = (ids: number[]) => [...new Set(ids)].slice(0, LISTED).flatMap((id) => history.byId.get(id) ?? []);

  async function select(ids: number[]): Promise<void> {
    selected = ids;
    if (ids.some((id) => !layout.bars.has(id))) [search, key, showsFailed] = ["", "", true];
    if (ids.some((id) => !layout.bars.has(id))) showsAll = true;
    await tick();
    timeline.reveal(ids);
  }
</script>

<main>
  <h1><span class={COLOURS[history.verdict]}>{history.verdict}:</span> {history.title}</h1>
  <p><Sentence text={history.summary} /></p>
  {#if history.total > count(history.operations)}
    <p class="open">
      This page has only {count(history.operations).toLocaleString("en")} of {history.total.toLocaleString("en")} operations:
      {marked.length ? "those of the violations, and those around the first one" : "the first ones"}.
    </p>
  {/if}
  {#if history.violations.length > 1}
    <div class="row wrap" role="group" aria-label="Violations">
      {#each history.violations as { name }, at}
        <button class="button" aria-pressed={at === index} onclick={() => ([index, selected] = [at, []])}>
          {name}
        </button>
      {/each}
    </div>
  {/if}
  {#if violation}
    <h2>{violation.name}</h2>
    {#each violation.sentences as { text, operations }}
      <p>
        <Sentence {text} />
        {#each listed(operations) as operation}
          <button class="button" onclick={() => select([operation.id])}>{operation.name}</button>{" "}
        {/each}
      </p>
    {/each}
    {#if violation.cycle.length}<Cycle {history} cycle={violation.cycle} {select} />{/if}
  {/if}

  <div class="row wrap">
    <h2>Timeline</h2>
    {#if marked.length}<label><input type="checkbox" bind:checked={showsAll} /> All operations</label>{/if}
    {#if history.operations.some(({ outcome }) => outcome === "fail")}
      <label><input type="checkbox" bind:checked={showsFailed} /> Failed operations</label>
    {/if}
    <input class="field" type="search" aria-label="Search" placeholder="Search" bind:value={search} />
    {#if history.operations.some(({ keys }) => keys.length)}
      <input class="field" type="search" aria-label="Key" placeholder="Key" bind:value={key} />
    {/if}
    <span class="soft" role="status">
      {count(shown).toLocaleString("en")} of {count(history.operations).toLocaleString("en")} operations
    </span>
  </div>
  <Timeline bind:this={timeline} bind:selected {layout} {marked} />

  <section aria-label="Selection" aria-live="polite">
    {#each listed(selected) as { process, outcome, text, start, end }}
      <div class="details">
        <pre>{text}</pre>
        <p>Process {process}. Outcome: {OUTCOMES[outcome]}.</p>
        <p>Start: {describe(start)}. End: {end ? describe(end) : "not recorded"}.</p>
      </div>
    {/each}
  </section>
</main>

<style>
  main,
  section {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--s2);
  }
  main {
    padding: var(--s4);
  }
  h1 {
    font-size: 1.25rem;
  }
  h2 {
    font-size: var(--large);
  }
  .field {
    width: 10rem;
  }
  .details {
    padding: var(--s2) var(--s3);
    border-left: 3px solid var(--accent);
    background: var(--card);
  }
</style>
