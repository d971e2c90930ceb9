<!-- The picture of the current state, in which processes and messages offer their actions. -->
<script lang="ts">
  import { tick, untrack } from "svelte";
  import type { Case, Message, State, Step } from "../api";
  import { messageWords, processName } from "../diagram/words";
  import Choices from "../picture/Choices.svelte";
  import { messageKey } from "../picture/compare";
  import CurrentPicture from "../picture/CurrentPicture.svelte";
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import Withhold from "./Withhold.svelte";

  let { model, here, start }: { model: Case; here: State; start: State } = $props();
  const session = useSession();
  const ui = useUi();

  /** The room below a revealed part, in pixels. */
  const MARGIN = 4;

  let region: HTMLElement;
  let whole = $state(false);
  let picked = $state.raw<{ title: string; steps: Step[]; process: number | null; button: HTMLElement } | null>(null);
  let pickedMessage = $state.raw<Message | null>(null);

  // Steps only add to the height, so that the rows below do not jump up and down.
  let tallest = $state(0);
  function grow(height: number) {
    if (!whole) tallest = Math.max(tallest, height);
    void tick().then(reveal);
  }

  const isFailing = $derived(session.failure?.at === session.at);
  let isRevealing = false;

  /** Scrolls to the last highlighted part or to the deciding values, and back once the violation is left. */
  function reveal() {
    if (!region) return;
    const last = [...region.querySelectorAll(here.picture ? ".violated .highlighted" : "tfoot")].at(-1);
    if (last) {
      const hidden = last.getBoundingClientRect().bottom - region.getBoundingClientRect().bottom;
      region.scrollTop += hidden + MARGIN;
    } else if (isRevealing) {
      region.scrollTop = 0;
    }
    isRevealing = last !== undefined;
  }

  $effect(() => {
    // The sample moves variables into their processes, which takes less room.
    void session.sample;
    tallest = 0;
  });
  $effect(() => {
    void session.cursor;
    untrack(close);
    untrack(reveal);
  });

  function pick(what: number | Message, button: HTMLElement) {
    session.playing = false;
    pickedMessage = typeof what === "number" ? null : what;
    if (typeof what === "number") {
      const steps = here.steps.filter((step) => step.scene.process === what && !session.isWithheld(step));
      picked = { title: processName(model.processes, what), steps, process: what, button };
      return;
    }

    const steps = here.steps.filter(({ scene }) => {
      const copied = scene.fault === "duplicate" ? scene.sent : [];
      return [...scene.received, ...scene.lost, ...copied].map(messageKey).includes(messageKey(what));
    });
    picked = { title: messageWords(model.processes, what), steps, process: null, button };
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
<div class={["frame", { failing: isFailing }]} role="region" aria-label="picture" tabindex="0" bind:this={region}>
  <div class="row small">
    <button class="button quiet" aria-expanded={ui.picture} onclick={() => (ui.picture = !ui.picture)}>
      <Icon name={ui.picture ? "down" : "right"} />picture
    </button>
    {#if ui.picture}
      <span class="grow soft">
        {#if session.at > 0}after step {session.at}, with its changes framed
        {:else if model.processes.length > 0}click a process or a message to take a step{/if}
      </span>
      <label class="row">
        <input type="checkbox" bind:checked={whole} />all {here.picture ? "messages" : "values"}
      </label>
    {/if}
  </div>
  {#if ui.picture}
    <div style:min-height="{tallest}px">
      <div bind:clientHeight={null, grow}>
        <CurrentPicture {model} {here} {start} {whole} onpick={pick} />
      </div>
    </div>
  {/if}
  {#key picked}
    {#if picked}
      <Choices {...picked} onclose={close}>
        {#if pickedMessage}<Withhold message={pickedMessage} steps={picked.steps} onclose={close} />{/if}
      </Choices>
    {/if}
  {/key}
</div>

<style>
  .frame {
    position: relative;
    flex: 0 1 auto;
    max-height: 62%;
    padding: 0 var(--s3) var(--s2);
    border-bottom: 1px solid var(--line);
    background: var(--paper);
    outline-offset: -2px;
    overflow: auto;
  }
  /* At a violation, the picture matters more than the diagram below it, which keeps room for one step. */
  .failing {
    --deciding-height: max(9rem, 100dvh - 26rem);
    max-height: 74%;
  }
  .frame.failing ~ :global(.views) {
    min-height: 6.5rem;
  }
  .button {
    padding-inline-start: 0;
    font-weight: 600;
  }
  label {
    gap: var(--s1);
  }
</style>
