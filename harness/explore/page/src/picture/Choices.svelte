<!-- The actions of a process or a message, below the button that was clicked. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import type { Step } from "../api";
  import { useOffer } from "../offer.svelte";
  import ActionRow from "../panels/ActionRow.svelte";
  import RuledOut from "../panels/RuledOut.svelte";

  interface Props {
    title: string;
    steps: Step[];
    /** Null in the menu of a message. */
    process: number | null;
    button: HTMLElement;
    onclose: () => void;
    children?: Snippet;
  }
  let { title, steps, process, button, onclose, children }: Props = $props();
  const offer = useOffer();

  const MARGIN = 8;
  const faultsLast = $derived([
    ...steps.filter(({ scene }) => !scene.fault),
    ...steps.filter(({ scene }) => scene.fault),
  ]);
  const ruledOut = $derived(offer.allRuledOut?.filter((action) => action.process === process) ?? []);

  function show(popover: HTMLElement) {
    popover.showPopover();
    place(popover);
    (popover.querySelector<HTMLElement>("button:enabled") ?? popover).focus();

    // It grows when the server has tried other constants.
    const observer = new ResizeObserver(() => place(popover));
    observer.observe(popover);
    return () => observer.disconnect();
  }

  function place(popover: HTMLElement) {
    const { left, bottom } = button.getBoundingClientRect();
    popover.style.left = `${Math.max(MARGIN, Math.min(left, innerWidth - popover.offsetWidth - MARGIN))}px`;
    popover.style.top = `${Math.max(MARGIN, Math.min(bottom, innerHeight - popover.offsetHeight - MARGIN))}px`;
  }

  function press(event: KeyboardEvent & { currentTarget: HTMLElement }) {
    // The page's keys would take other actions than these.
    event.stopPropagation();
    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    event.preventDefault();
    const buttons = [...event.currentTarget.querySelectorAll<HTMLElement>("button.take:enabled")];
    const at = buttons.findIndex((one) => one === document.activeElement);
    buttons.at((at + (event.key === "ArrowDown" ? 1 : -1)) % buttons.length)?.focus();
  }
</script>

<div
  popover="auto"
  role="dialog"
  aria-label={title}
  tabindex="-1"
  {@attach show}
  onkeydown={press}
  ontoggle={(event) => event.newState === "closed" && onclose()}
>
  <h3 class="group">{title}</h3>
  <ul>
    {#each faultsLast as step}
      <ActionRow {step} kind={false} number={null} />
    {:else}
      <li class="note soft">no action is enabled</li>
    {/each}
  </ul>
  {#if process !== null}<RuledOut actions={ruledOut} />{/if}
  {@render children?.()}
</div>

<style>
  div {
    inset: auto;
    width: min(24rem, 100vw - 1rem);
    max-height: 50dvh;
    margin: 0;
    padding: 0 0 var(--s1);
    border: 1px solid var(--edge);
    border-radius: var(--radius);
    background: var(--card);
    color: var(--ink);
    box-shadow: var(--shadow);
  }
  /* Its place depends on its height, so rows cannot wait to be laid out. */
  ul > :global(li:nth-child(-n + 20)) {
    content-visibility: visible;
  }
</style>
