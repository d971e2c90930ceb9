<!-- One step in words: its action, the messages that it sends, and its changes. -->
<script lang="ts">
  import { processName } from "../diagram/words";
  import Inline from "../ui/Inline.svelte";
  import { fits } from "../value";
  import { editOf, SHORT, withOpaqueParts } from "./change";
  import type { Run } from "./data";
  import { actionWords, MAX_ACTION, messageName, type Density } from "./density";
  import { changesOf } from "./variables";

  let { run, row, density }: { run: Run; row: number; density: Density } = $props();

  const MAX_MESSAGES = 4;

  const step = $derived(run.steps[row]!);
  const changes = $derived(changesOf(run, step));
  /** Each message with all its receivers. */
  const sent = $derived.by(() => {
    const receivers = new Map<string, string[]>();
    for (const { text, to } of density.sent === "none" ? [] : step.scene.sent) {
      const words = density.sent === "names" ? messageName(text) : text;
      receivers.set(words, [...(receivers.get(words) ?? []), to === null ? "all" : processName(run.lanes, to)]);
    }
    return [...receivers];
  });
  const omitted = $derived(Math.max(0, changes.length - density.changes) + Math.max(0, sent.length - MAX_MESSAGES));

  /** Omits the actor that takes the step from the path of one of its variables. */
  function shortPath(path: string): string {
    const own = `actor${step.scene.process}.`;
    return path.startsWith(own) ? path.slice(own.length) : path;
  }

  const cut = (text: string, most: number) => (text.length > most ? `${text.slice(0, most)}…` : text);

  function loopWords(start: number): string {
    if (start === row) return "stays here for ever";
    return start + 1 === row ? "this step repeats for ever" : `steps ${start + 1} to ${row} repeat for ever`;
  }
</script>

<div class={["words", { columns: run.lanes.length === 0 && step.patch !== null, minor: step.action.startsWith("  ") }]}>
  <span>
    <span class="action">{cut(actionWords(step, run.lanes, density), MAX_ACTION) || "initially"}</span>
    {#if step.mark !== null}<span class="tag mark">{step.mark}</span>{/if}
    {#if run.loop !== null && row === run.steps.length - 1}
      <span class="tag fails">{loopWords(run.loop)}</span>
    {:else if row === run.failing}
      <span class="tag fails">fails here</span>
    {/if}
  </span>
  <span class="effects">
    {#if row === 0 && step.state !== undefined && run.lanes.length === 0}<Inline
        now={step.state}
        most={Math.max(200, density.characters)}
      />{/if}
    {#each changes.slice(0, density.changes) as { path, now, before } (path)}
      {const edit = $derived(editOf(now, before))}
      <span class="effect">
        <span class="mono soft">{shortPath(path)}</span>
        {#if edit === null}
          {const brief = $derived(now === undefined || !fits(now, SHORT))}
          <Inline {now} before={withOpaqueParts(now, before) ?? null} most={density.characters} {brief} />
        {:else}
          {edit.words} <Inline now={edit.gained} before={edit.lost ?? null} most={density.characters} />
        {/if}
      </span>
    {/each}
    {#each sent.slice(0, MAX_MESSAGES) as [text, receivers] (text)}
      <span class="effect soft">sends <code>{cut(text, density.characters)}</code> to {receivers.join(", ")}</span>
    {/each}
    {#if omitted > 0}
      <span class="effect soft">and {omitted} more</span>
    {:else if row > 0 && step.patch !== null && changes.length + step.scene.sent.length === 0 && run.lanes.length === 0}
      <span class="effect soft">{run.tool === "check!" ? "changes nothing" : "leaves the model as it is"}</span>
    {/if}
  </span>
</div>

<style>
  .columns {
    display: grid;
    grid-template-columns: minmax(0, 2fr) minmax(0, 3fr);
    gap: var(--s3);
  }
  .minor {
    padding-inline-start: var(--s4);
  }
  .action {
    margin-inline-end: var(--s2);
    font-weight: 500;
  }
  .effect :global(:is(.mono, .value, code)) {
    line-height: 1;
  }
  .effects {
    font-size: var(--small);
  }
  .effect {
    display: inline-block;
    margin-inline-end: var(--s3);
  }
  .tag {
    margin-inline-end: var(--s2);
  }
  .mark {
    background: var(--open-wash);
    color: var(--open);
    white-space: normal;
  }
  .fails {
    background: var(--bad);
    color: var(--card);
  }
</style>
