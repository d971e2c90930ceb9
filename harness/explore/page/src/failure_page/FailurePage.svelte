<!-- The page of a failed test: the broken rule, the steps on the left, and the selected step's values on the right. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { copy } from "../copy";
  import Words from "../ui/Words.svelte";
  import type { Run } from "./data";
  import Evidence from "./Evidence.svelte";
  import Steps from "./Steps.svelte";

  let { run }: { run: Run } = $props();
  let at = $state(untrack(() => run.failing));
  let status = $state("");

  const count = $derived(Math.max(0, run.steps.length - 1));
  const savedUrl = $derived(
    run.saved.text === null ? null : URL.createObjectURL(new Blob([run.saved.text], { type: "application/json" })),
  );

  function press(event: KeyboardEvent) {
    if (event.defaultPrevented || event.ctrlKey || event.altKey || event.metaKey) return;
    if ((event.target as Element).closest("aside")) return;
    const targets: Record<string, number> = { ArrowUp: at - 1, ArrowDown: at + 1, Home: 0, End: count };
    const target = targets[event.key];
    if (target === undefined) return;
    event.preventDefault();
    at = Math.min(Math.max(target, 0), count);
  }
</script>

<svelte:window onkeydown={press} />

<div class="page">
  <header>
    <div class="grow">
      <h1><Words text={run.rule} /></h1>
      <p class="soft small">
        <code>{run.tool}</code> · {run.title} · {count.toLocaleString("en")}
        {count === 1 ? "step" : "steps"} · <kbd>↑</kbd> <kbd>↓</kbd> select a step
      </p>
    </div>
    <span class="soft small" role="status">{status}</span>
    <button class="button" type="button" onclick={async () => (status = await copy(run.command, "the command"))}>
      Copy the command
    </button>
    {#if savedUrl !== null}<a class="button" href={savedUrl} download={run.saved.name}>Download the failure</a>{/if}
  </header>
  <main class={{ wide: run.steps.some(({ scene }) => scene.received.length > 0) }}>
    <Steps {run} {at} onselect={(step) => (at = step)} />
    <Evidence {run} {at} onselect={(step) => (at = step)} />
  </main>
</div>

<style>
  .page {
    display: flex;
    flex-direction: column;
    height: 100dvh;
  }
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--s2);
    padding: 6px var(--s3);
    border-bottom: 1px solid var(--line);
    border-left: 4px solid var(--bad);
    background: var(--card);
  }
  header > div {
    min-width: 18rem;
  }
  h1 {
    max-height: 4.5em;
    overflow: auto;
    color: var(--bad);
    font-size: 1.0625rem;
    line-height: 1.4;
  }
  main {
    display: grid;
    flex: 1;
    grid-template-columns: minmax(0, 3fr) minmax(0, 2fr);
    grid-template-rows: minmax(0, 1fr);
    gap: 1px;
    min-height: 0;
    background: var(--line);
  }
  /* A solid line would hide a digit, and an underline would hide an underscore. */
  .page main :global(.value del) {
    text-decoration-color: color-mix(in srgb, currentcolor 45%, transparent);
  }
  .page main :global(.value ins) {
    font-weight: 600;
    text-decoration: none;
  }
  .wide {
    grid-template-columns: minmax(0, 2fr) minmax(0, 1fr);
  }
  @media (max-width: 899px) {
    .page {
      height: auto;
    }
    main,
    .wide {
      flex: none;
      grid-template-columns: minmax(0, 1fr);
      grid-template-rows: fit-content(70dvh) auto;
    }
  }
</style>
