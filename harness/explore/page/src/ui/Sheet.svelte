<!-- Something that lies over the page until it is closed. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import Icon from "./Icon.svelte";

  let {
    title,
    wide = false,
    reading = false,
    onclose,
    children,
  }: {
    title: string;
    wide?: boolean;
    /** Whether it holds text alone: the keyboard must reach it to scroll. */ reading?: boolean;
    onclose: () => void;
    children: Snippet;
  } = $props();

  const id = $props.id();
  let dialog: HTMLDialogElement;

  $effect(() => {
    const opener = document.activeElement;
    dialog.showModal();
    return () => opener instanceof HTMLElement && opener.focus();
  });

  /** A click beside the sheet closes it. */
  function beside(event: MouseEvent) {
    if (event.target === dialog) onclose();
  }
</script>

<!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions -->
<dialog bind:this={dialog} class={{ wide }} aria-labelledby={id} {onclose} oncancel={onclose} onclick={beside}>
  <header>
    <h2 {id}>{title}</h2>
    <button class="button quiet sign" onclick={onclose} aria-label="close"><Icon name="close" /></button>
  </header>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="body" tabindex={reading ? 0 : undefined}>{@render children()}</div>
</dialog>

<style>
  dialog {
    width: min(44rem, 100vw - 2rem);
    max-height: min(46rem, 100dvh - 4rem);
    margin: 3rem auto auto;
    padding: 0;
    border: 1px solid var(--line);
    border-radius: 0.625rem;
    background: var(--card);
    color: var(--ink);
    box-shadow: var(--shadow);
    overflow: hidden;
  }
  dialog[open] {
    display: flex;
    flex-direction: column;
  }
  .wide {
    width: min(64rem, 100vw - 2rem);
  }
  dialog::backdrop {
    background: #00000059;
  }
  header {
    display: flex;
    align-items: center;
    justify-content: space-between;
    padding: var(--s2) var(--s2) var(--s2) var(--s4);
    border-bottom: 1px solid var(--line);
  }
  h2 {
    font-size: var(--large);
  }
  .body {
    min-height: 0;
    padding: var(--s4);
    overflow: auto;
    overscroll-behavior: contain;
  }
  @media (max-width: 699px) {
    dialog,
    .wide {
      width: 100vw;
      max-width: 100vw;
      height: 100dvh;
      max-height: 100dvh;
      margin: 0;
      border: 0;
      border-radius: 0;
    }
  }
</style>
