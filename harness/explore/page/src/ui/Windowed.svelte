<!-- A long list of rows of one height, of which those in view are in the page. It is one stop of the tab key. -->
<script module lang="ts">
  /** The sizes of the one that was shown last, with which the next one begins. */
  let known = { height: 400, measured: 0 };
</script>

<script lang="ts" generics="T">
  import { untrack, type Snippet } from "svelte";

  let {
    items,
    at,
    label,
    role = "listbox",
    row,
    levelOf,
    onpick,
    onhover,
    onview,
  }: {
    items: readonly T[];
    /** The index of the current one. */
    at: number;
    label: string;
    role?: "listbox" | "tree";
    row: Snippet<[T, number]>;
    levelOf?: (item: T) => number;
    onpick: (index: number) => void;
    onhover?: (index: number | null) => void;
    onview?: (first: number, last: number) => void;
  } = $props();

  const id = $props.id();
  let scroller: HTMLElement;
  let height = $state(known.height);
  let top = $state(0);
  let measured = $state(known.measured);
  // A page that is not shown has no heights.
  const line = $derived(measured || 28);

  const first = $derived(Math.max(0, Math.floor(top / line) - 8));
  const last = $derived(Math.min(items.length, Math.ceil((top + height) / line) + 8));
  const shown = $derived(items.slice(first, last));
  /** Each row takes the place of one that leaves, which is cheaper than a new one: as many places as rows, and some. */
  const places = $derived(Math.ceil((last - first) / 16) * 16);

  $effect(() => {
    const [from, to] = [first, last];
    untrack(() => onview?.(from, to));
  });
  /** Where the scroller is to be, until it is there. */
  let wanted = $state.raw<number | null>(null);

  const visible = $derived(height > 0);

  // Before the rows are made, so that they are those to be seen then, and not those of where it was.
  $effect.pre(() => {
    void [at, line];
    if (visible) untrack(reveal);
  });
  // What stands below may grow with what is selected, which is to stay in view then.
  let before = 0;
  $effect.pre(() => {
    const now = height;
    untrack(() => {
      if (now < before && (at + 1) * line <= top + before) reveal();
      before = now;
    });
  });
  $effect(() => {
    if (wanted === null) return;
    scroller.scrollTop = wanted;
    wanted = null;
    // It may not go as far, above all while it is not shown.
    top = scroller.scrollTop;
  });
  $effect(() => {
    if (visible && measured > 0) known = { height, measured };
  });

  function reveal() {
    const [upper, lower] = [at * line, (at + 1) * line];
    if (upper < top) top = wanted = upper;
    else if (lower > top + height) top = wanted = lower - height;
  }

  function press(event: KeyboardEvent) {
    const page = Math.max(1, Math.floor(height / line) - 1);
    const moves: { [key: string]: number } = {
      ArrowDown: at + 1,
      ArrowUp: at - 1,
      PageDown: at + page,
      PageUp: at - page,
      Home: 0,
      End: items.length - 1,
    };
    const to = moves[event.key];
    if (to === undefined) return;
    event.preventDefault();
    event.stopPropagation();
    onpick(Math.max(0, Math.min(items.length - 1, to)));
  }
</script>

<span class="measure" aria-hidden="true" bind:clientHeight={measured}></span>
<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div
  class="scroller"
  {role}
  tabindex="0"
  aria-label={label}
  aria-activedescendant={at >= first && at < last ? `${id}-${at}` : undefined}
  bind:this={scroller}
  bind:clientHeight={height}
  onscroll={() => (top = scroller.scrollTop)}
  onkeydown={press}
  onmouseleave={() => onhover?.(null)}
>
  <div class="all" role="presentation" style:height={`${items.length * line}px`}>
    {#each shown as item, i ((first + i) % places)}
      {const index = $derived(first + i)}
      <!-- svelte-ignore a11y_click_events_have_key_events, a11y_interactive_supports_focus, a11y_mouse_events_have_key_events -->
      <div
        class="row-of"
        id="{id}-{index}"
        role={role === "tree" ? "treeitem" : "option"}
        aria-selected={index === at}
        aria-level={levelOf?.(item)}
        aria-setsize={items.length}
        aria-posinset={index + 1}
        style:top={`${index * line}px`}
        onclick={() => onpick(index)}
        onmouseenter={() => onhover?.(index)}
      >
        {@render row(item, index)}
      </div>
    {/each}
  </div>
</div>

<style>
  .measure {
    position: absolute;
    height: var(--control);
    visibility: hidden;
  }
  .scroller {
    position: relative;
    flex: 1;
    min-height: 0;
    overflow: auto;
  }
  .scroller:focus-visible {
    outline-offset: -2px;
  }
  .all {
    position: relative;
  }
  .row-of {
    position: absolute;
    display: flex;
    align-items: center;
    gap: var(--s2);
    width: 100%;
    height: var(--control);
    padding-inline: var(--s3);
    overflow: hidden;
    cursor: pointer;
  }
  .row-of:hover {
    background: var(--hover);
  }
  .row-of[aria-selected="true"] {
    background: var(--accent-wash);
    box-shadow: inset 2px 0 var(--accent);
  }
</style>
