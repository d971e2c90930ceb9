<!-- A control that opens a short list of others. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import Icon from "./Icon.svelte";
  import type { IconName } from "./icons";

  let { icon, label, children }: { icon: IconName; label: string; children: Snippet } = $props();
  let menu: HTMLDetailsElement;

  /** It closes when one was chosen, by escape, and when the focus leaves it. */
  function close(event: Event) {
    if (!menu.open) return;
    if (event instanceof KeyboardEvent) {
      if (event.key !== "Escape") return;
      event.preventDefault();
      menu.querySelector("summary")?.focus();
    } else if (event instanceof FocusEvent) {
      const to = event.relatedTarget;
      if (!(to instanceof Node) || menu.contains(to)) return;
    } else if (!(event.target instanceof Element) || !event.target.closest("[data-choice]")) return;
    menu.open = false;
  }
  function outside(event: MouseEvent) {
    if (menu.open && event.target instanceof Node && !menu.contains(event.target)) menu.open = false;
  }
</script>

<svelte:window onclick={outside} />
<!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
<details bind:this={menu} onclick={close} onkeydown={close} onfocusout={close}>
  <summary class="button quiet sign" title={label}><Icon name={icon} {label} /></summary>
  <div class="list">{@render children()}</div>
</details>

<style>
  details {
    position: relative;
  }
  summary {
    cursor: pointer;
    list-style: none;
  }
  summary::-webkit-details-marker {
    display: none;
  }
  .list {
    position: absolute;
    z-index: 5;
    inset-inline-end: 0;
    inset-block-start: calc(100% + 0.25rem);
    display: grid;
    min-width: 13rem;
    padding: var(--s1);
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--card);
    box-shadow: var(--shadow);
  }
  .list :global(.button) {
    justify-content: flex-start;
    border-color: transparent;
    background: none;
  }
</style>
