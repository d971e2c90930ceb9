<!-- A recorded run of the code in lock-step with the model. -->
<script lang="ts">
  import { onDestroy, tick, untrack } from "svelte";
  import type { Asked, AskedRun, Run, SystemRow } from "../api";
  import { copy } from "../copy";
  import SpaceTime from "../diagram/SpaceTime.svelte";
  import { download } from "../export/download";
  import { wordsOf, type FailureFile, type Server } from "../server";
  import Icon from "../ui/Icon.svelte";
  import Ask from "./Ask.svelte";
  import Event from "./Event.svelte";
  import { asSteps, explanations, shownEvents } from "./fields";
  import { dataUrl } from "./upload";

  interface Props {
    /** Whom to ask for runs. An exported page has no server, and shows `recorded` only. */
    server?: Server;
    systems?: readonly SystemRow[];
    recorded?: Run;
    /** The file of the failure that `recorded` shows. */
    file?: FailureFile | undefined;
    /** The ID of a driver's failure that the page has opened. Its run is shown at once. */
    failure?: string | null;
    /** The reader wants to see the model of the run by itself. */
    onopen?: (asked: Asked) => void;
  }
  let { server, systems = [], recorded, file, failure = null, onopen }: Props = $props();

  // svelte-ignore state_referenced_locally
  let run = $state.raw<Run | null>(recorded ?? null);
  /** What the run that is shown answers. */
  let answers = $state.raw<AskedRun | null>(null);
  let failed = $state<string | null>(null);
  let busy = $state(false);
  let instance = $state<number | null>(null);
  // svelte-ignore state_referenced_locally
  let at = $state(recorded === undefined ? 0 : begin(recorded));
  let hovered = $state<number | null>(null);
  let copied = $state<string | null>(null);
  let dragged = $state(false);
  let body = $state<HTMLElement>();
  let asking: AbortController | null = null;

  const shown = $derived(run === null ? [] : shownEvents(run, instance));
  const steps = $derived(asSteps(shown));
  const marks = $derived(run === null ? {} : explanations(run, shown, instance));
  const divergence = $derived(shown.findIndex(({ index }) => index === run?.diverges_at) + 1);
  const hasFile = $derived.by(() => {
    if (answers?.kind === "seed") return run?.verdict === "diverges" || run?.verdict === "wrong";
    return file !== undefined || answers?.kind === "counterexample";
  });
  const isOpen = $derived(run?.verdict === "undecided" || run?.verdict === "unchecked");
  const verdict = $derived(run === null ? "" : words(run));

  $effect(() => {
    const id = failure;
    if (id !== null) untrack(() => void show({ kind: "counterexample", id }));
  });

  /** Tells whether it was answered. What was asked before and is not yet answered is not run on. */
  async function ask(asked: AskedRun): Promise<boolean> {
    if (server === undefined) return false;
    asking?.abort();
    const mine = (asking = new AbortController());
    busy = true;
    failed = null;
    try {
      const told = await server.run(asked, mine.signal);
      if (mine !== asking) return false;
      run = told;
      answers = asked;
      instance = null;
      copied = null;
      at = begin(told);
      return true;
    } catch (error) {
      if (mine === asking) failed = wordsOf(error);
      return false;
    } finally {
      if (mine === asking) busy = false;
    }
  }

  /** Also goes to its events, so that the keys go along them. */
  async function show(asked: AskedRun) {
    if (!(await ask(asked))) return;
    await tick();
    body?.querySelector<HTMLElement>('[role="listbox"]')?.focus({ preventScroll: true });
  }

  function cancel() {
    asking?.abort();
    asking = null;
    busy = false;
  }

  /** The focus stays, so that one after the other can be looked at. */
  function turnTo(history: number) {
    if (!busy && history > 0 && answers?.kind === "case") void ask({ ...answers, history });
  }

  /** To the divergence, to the end where the whole is wrong, or else to where the model first has something to say. */
  function begin({ diverges_at, verdict, events }: Run): number {
    if (diverges_at !== null) return diverges_at + 1;
    if (verdict === "wrong" || verdict === "diverges" || verdict === "unchecked") return events.length;
    return events.findIndex(({ instances }) => instances.length > 0) + 1;
  }

  function words({ verdict, diverges_at, events }: Run): string {
    if (verdict === "explained") return `the model explains all ${events.length.toLocaleString("en")} events`;
    if (verdict === "unchecked") return "not checked again";
    if (verdict === "ordered") return "linearizable; not compared with a model";
    const where = diverges_at === null ? "" : ` at event ${diverges_at + 1} of ${events.length.toLocaleString("en")}`;
    if (verdict === "wrong") return "violated";
    return verdict === "diverges" ? `code and model diverge${where}` : `undecided${where}`;
  }

  /** Stays at the same event, or at the last one before it, when others come or go. */
  function filter(wanted: number | null) {
    const index = shown[at - 1]?.index ?? -1;
    instance = wanted;
    at = run === null ? 0 : shownEvents(run, wanted).filter((one) => one.index <= index).length;
  }

  onDestroy(() => asking?.abort());

  async function copyCommand(command: string) {
    copied = await copy(command, "the command");
  }

  async function saveFailure() {
    try {
      const saved = answers === null ? file : await server?.file(answers, "json");
      if (saved) download(saved.name, saved.text);
    } catch (error) {
      failed = `cannot save the file: ${wordsOf(error)}`;
    }
  }

  async function drop(event: DragEvent) {
    event.preventDefault();
    dragged = false;
    const file = event.dataTransfer?.files[0];
    if (file !== undefined) await show({ kind: "trace", text: await dataUrl(file) });
  }
</script>

<!-- svelte-ignore a11y_no_static_element_interactions -->
<div
  class={["beside", { dragged }]}
  bind:this={body}
  ondragover={(event) => {
    event.preventDefault();
    dragged = server !== undefined;
  }}
  ondragleave={() => (dragged = false)}
  ondrop={drop}
>
  {#if server !== undefined}<Ask {server} {systems} {busy} onask={show} oncancel={cancel} />{/if}
  {#if failed !== null}<p class={["note bad", { excerpt: failed.includes("\n") }]} role="alert">{failed}</p>{/if}
  {#if run === null}
    <p class="note soft" role="status">
      {busy
        ? "running"
        : "Trace validation: run the simulator, or drop a recorded trace here. Interleavings: choose a case of concurrent code. Each event of the code is shown beside the action of the model that explains it."}
    </p>
  {:else}
    {const { model, instances, title, command, history } = $derived(run)}
    <div class="head">
      <strong class="cut">{title}</strong>
      <span class="tag {run.verdict}" role="status">{busy ? "running" : verdict}</span>
      {#if history !== null && answers?.kind === "case"}
        {const { number, met } = $derived(history)}
        {const before = $derived(number === null ? met : number - 1)}
        <span class="histories">
          <button
            class="button quiet sign"
            type="button"
            title="previous history"
            aria-disabled={busy || before < 1}
            onclick={() => turnTo(before)}
          >
            <Icon name="back" label="previous history" />
          </button>
          <span class="soft">
            {number === null
              ? `after ${met.toLocaleString("en")} ${met === 1 ? "history" : "histories"}`
              : `history ${number.toLocaleString("en")}${met > number ? ` of ${met.toLocaleString("en")} explored` : ""}`}
          </span>
          <button
            class="button quiet sign"
            type="button"
            title="next history"
            aria-disabled={busy || number === null}
            onclick={() => number !== null && turnTo(number + 1)}
          >
            <Icon name="forward" label="next history" />
          </button>
        </span>
      {/if}
      {#if instances.length > 1}
        <label>
          instance
          <select
            class="field"
            value={instance === null ? "" : String(instance)}
            onchange={(event) => filter(event.currentTarget.value === "" ? null : Number(event.currentTarget.value))}
          >
            <option value="">all {instances.length}</option>
            {#each instances as { name }, index (index)}<option value={String(index)}>{name}</option>{/each}
          </select>
        </label>
      {/if}
      {#if divergence > 0}
        <button class="button" type="button" disabled={at === divergence} onclick={() => (at = divergence)}>
          to the divergence
        </button>
      {/if}
      {#if command !== null}
        <button class="button quiet" type="button" title={command} onclick={() => copyCommand(command)}>
          {copied ?? "copy the command"}
        </button>
      {/if}
      {#if hasFile}
        <button class="button quiet" type="button" onclick={saveFailure}>save the file for replay</button>
      {/if}
      {#if onopen !== undefined && run.verdict !== "unchecked"}
        <button class="button quiet" type="button" onclick={() => onopen({ model })}>open the model</button>
      {/if}
      <span class="soft count">
        {at}/{shown.length}{shown.length < run.events.length ? `, of ${run.events.length} events` : ""}
      </span>
    </div>
    {#if run.why !== null && run.diverges_at === null}<p class={["why", { bad: !isOpen }]}>
        {run.why}
      </p>{/if}
    <div class="columns">
      <div class="code" role="region" aria-label="events of the code">
        <SpaceTime
          processes={run.nodes}
          {steps}
          {at}
          loop={null}
          {hovered}
          {marks}
          alarm={divergence > 0 ? divergence : null}
          onselect={(row) => (at = row)}
          onhover={(row) => (hovered = row)}
        />
      </div>
      <!-- It scrolls by itself, so that the keyboard must reach it. -->
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <div class="model" role="region" aria-label="code and model after the event" tabindex="0">
        <Event {run} index={shown[at - 1]?.index ?? -1} {instance} />
      </div>
    </div>
  {/if}
</div>

<style>
  .beside {
    display: flex;
    flex-direction: column;
    height: 100%;
    min-height: 0;
    overflow: auto;
    container-type: inline-size;
  }
  .dragged {
    outline: 2px dashed var(--accent);
    outline-offset: -4px;
  }
  .note {
    padding: var(--s3);
  }
  .head {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--s1) var(--s3);
    padding: var(--s1) var(--s2);
    border-bottom: 1px solid var(--line);
  }
  .head label {
    display: inline-flex;
    align-items: center;
    gap: var(--s1);
    font-size: var(--small);
  }
  .head .field {
    width: auto;
  }
  .tag.explained,
  .tag.ordered {
    background: var(--good-wash);
    color: var(--good);
  }
  .tag.diverges,
  .tag.wrong {
    background: var(--bad-wash);
    color: var(--bad);
  }
  .tag.undecided,
  .tag.unchecked {
    background: var(--open-wash);
    color: var(--open);
  }
  .histories {
    display: inline-flex;
    align-items: center;
    font-size: var(--small);
  }
  .why {
    flex: none;
    max-height: 30%;
    padding: var(--s2) var(--s3);
    border-bottom: 1px solid var(--line);
    background: var(--open-wash);
    color: var(--open);
    white-space: pre-line;
    overflow: auto;
  }
  .why.bad {
    background: var(--bad-wash);
    color: var(--bad);
  }
  .count {
    margin-left: auto;
    font-size: var(--small);
  }
  .columns {
    display: grid;
    flex: 1;
    grid-template-columns: minmax(0, 1.1fr) minmax(0, 1fr);
    min-height: 0;
  }
  .code,
  .model {
    min-height: 0;
    overflow: hidden;
  }
  .model {
    padding: var(--s2) var(--s3);
    overflow: auto;
    border-left: 1px solid var(--line);
  }
  @container (max-width: 720px) {
    .columns {
      display: block;
      flex: none;
    }
    .code {
      height: 24rem;
    }
    .model {
      border-top: 1px solid var(--line);
      border-left: 0;
    }
  }
</style>
