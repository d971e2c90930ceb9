<!-- The picture of the current state, in which processes and messages offer their actions. -->
<script lang="ts">
  import { untrack } from "svelte";
  import type { Case, Message, State, Step } from "../api";
  import { flightsAt, layout, type Outage } from "../diagram/layout";
  import { messageWords, processName } from "../diagram/words";
  import Choices from "../picture/Choices.svelte";
  import { countMessages, messageKey } from "../picture/compare";
  import { derive, schemaOf } from "../picture/derive";
  import Picture from "../picture/Picture.svelte";
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import Words from "../ui/Words.svelte";

  let { model, here, start }: { model: Case; here: State; start: State } = $props();
  const session = useSession();
  const ui = useUi();

  let region: HTMLElement;
  let whole = $state(false);
  let picked = $state.raw<{ title: string; steps: Step[]; button: HTMLElement } | null>(null);

  const schema = $derived(
    schemaOf(model.processes, start.value, [...start.steps, ...session.sample, ...session.steps]),
  );
  const plan = $derived(layout(model.processes, session.steps, session.initialMessages));
  const picture = $derived(pictureOf(here, session.at));
  const before = $derived(session.before ? pictureOf(session.before, session.at - 1) : picture);
  const initial = $derived(derive(schema, start.value));
  const broken = $derived.by(() => {
    const { failure, at } = session;
    if (failure?.at !== at) return [];
    const truths = here.truths.filter(({ claim, holds }) => claim === failure.property && !holds);
    return truths.flatMap(({ clauses }) => clauses.filter(({ holds }) => !holds).map(({ name }) => name));
  });

  // Steps only add to the height, so that the rows below do not jump up and down.
  let tallest = $state(0);
  function grow(height: number) {
    if (!whole) tallest = Math.max(tallest, height);
  }

  $effect(() => {
    // The sample moves variables into their processes, which takes less room.
    void session.sample;
    tallest = 0;
  });
  $effect(() => {
    void session.cursor;
    untrack(close);
  });

  function pictureOf(state: State, at: number) {
    const flying = flightsAt(plan.flights, at).map(({ message }) => message);
    // A message that one process has received may still be there for others, or to be delivered again.
    const usable = countMessages(state.steps.filter(({ to }) => to !== state.id).flatMap(messagesOf));
    for (const message of flying) usable.delete(messageKey(message));
    const arrows = [...[...usable.values()].map(({ message }) => message), ...flying];

    // In some models a process is back at once after a crash, without a step that restarts it.
    const goesOn = ({ line, since }: Outage) =>
      [...session.steps.slice(since, at), ...state.steps].some(({ scene }) => scene.process === line && !scene.fault);
    const outages = plan.outages.filter((outage) => outage.since <= at && at < outage.until && !goesOn(outage));
    const down = outages.map(({ line }) => line);
    return derive(schema, state.value, arrows, down);
  }

  /** Returns the messages that a step takes from the network, without those that it hands over within itself. */
  function messagesOf({ scene }: Step): Message[] {
    const own = scene.sent.map(messageKey);
    return [...scene.received, ...scene.lost].filter((message) => !own.includes(messageKey(message)));
  }

  function pick(what: number | Message, button: HTMLElement) {
    session.playing = false;
    if (typeof what === "number") {
      const steps = here.steps.filter(({ scene }) => scene.process === what);
      picked = { title: processName(model.processes, what), steps, button };
      return;
    }

    const steps = here.steps.filter(({ scene }) => {
      const copied = scene.fault === "duplicate" ? scene.sent : [];
      return [...scene.received, ...scene.lost, ...copied].map(messageKey).includes(messageKey(what));
    });
    picked = { title: messageWords(model.processes, what), steps, button };
  }

  function close() {
    if (picked === null) return;
    // The button of a delivered message is gone.
    if (document.activeElement?.closest("[popover]")) (picked.button.isConnected ? picked.button : region).focus();
    picked = null;
  }
</script>

<svelte:window onresize={() => (tallest = 0)} />

<!-- It scrolls by itself, so that the keyboard must reach it. -->
<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="frame" role="region" aria-label="picture" tabindex="0" bind:this={region}>
  <div class="row small">
    <button class="button quiet" aria-expanded={ui.picture} onclick={() => (ui.picture = !ui.picture)}>
      <Icon name={ui.picture ? "down" : "right"} />picture
    </button>
    {#if ui.picture}
      <span class="grow soft">
        {#if session.at > 0}after step {session.at}, with its changes framed
        {:else if model.processes.length > 0}click a process or a message to take a step{/if}
      </span>
      <label class="row"><input type="checkbox" bind:checked={whole} />all values</label>
    {/if}
  </div>
  {#if ui.picture}
    <div style:min-height="{tallest}px">
      <div bind:clientHeight={null, grow}>
        <Picture {picture} {before} {initial} {broken} {whole} onpick={pick} />
        {#if session.steps.length === 0 && model.about}<p class="about"><Words text={model.about} /></p>{/if}
      </div>
    </div>
  {/if}
  {#key picked}{#if picked}<Choices {...picked} onclose={close} />{/if}{/key}
</div>

<style>
  .frame {
    position: relative;
    flex: 0 1 auto;
    max-height: 58%;
    padding: 0 var(--s3) var(--s2);
    border-bottom: 1px solid var(--line);
    background: var(--paper);
    outline-offset: -2px;
    overflow: auto;
  }
  .button {
    padding-inline-start: 0;
    font-weight: 600;
  }
  label {
    gap: var(--s1);
  }
  .about {
    padding-top: var(--s2);
  }
</style>
