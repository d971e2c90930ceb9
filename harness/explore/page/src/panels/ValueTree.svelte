<!-- A state as a tree: the arrow keys go through it, and left and right close and open. -->
<script lang="ts">
  import { SvelteMap } from "svelte/reactivity";
  import type { Value } from "../api";
  import { rowsOf, type Row } from "../rows";
  import Icon from "../ui/Icon.svelte";
  import Inline from "../ui/Inline.svelte";
  import More from "../ui/More.svelte";
  import { sizeInWords } from "../value";

  let {
    value,
    before,
    changesOnly,
    label,
    most = 90,
  }: {
    value: Value;
    before: Value | undefined;
    changesOnly: boolean;
    label: string;
    /** Number of the characters of a closed row that has not changed. */
    most?: number;
  } = $props();
  const CHUNK = 60;
  const SIGNS = { added: "+", removed: "−", changed: "~" } as const;

  const opened = new SvelteMap<string, boolean>();
  let room = $state(CHUNK);
  let focused = $state("");
  let tree: HTMLElement;

  const rows = $derived(rowsOf(value, before, { opened, changesOnly }));
  const shown = $derived(rows.slice(0, room));
  const entry = $derived(rows.some((r) => r.path === focused) ? focused : rows[0]?.path);

  function sizeOf({ now, before }: Row): string {
    const value = now ?? before;
    return value === undefined ? "" : sizeInWords(value);
  }

  function focus(row: Row | undefined) {
    if (!row) return;
    focused = row.path;
    tree.querySelectorAll<HTMLElement>('[role="treeitem"]')[rows.indexOf(row)]?.focus();
  }

  function press(event: KeyboardEvent, row: Row) {
    const at = rows.indexOf(row);
    const parent = rows.slice(0, at).findLast((r) => r.level < row.level);
    switch (event.key) {
      case "ArrowDown":
        focus(shown[at + 1]);
        break;
      case "ArrowUp":
        focus(rows[at - 1]);
        break;
      case "Home":
        focus(rows[0]);
        break;
      case "End":
        focus(shown.at(-1));
        break;
      case "ArrowRight":
        if (row.opens && !row.open) opened.set(row.path, true);
        else if (row.open) focus(rows[at + 1]);
        break;
      case "ArrowLeft":
        if (row.open) opened.set(row.path, false);
        else focus(parent);
        break;
      case "Enter":
      case " ":
        if (row.opens) opened.set(row.path, !row.open);
        break;
      default:
        return;
    }
    event.preventDefault();
    event.stopPropagation();
  }
</script>

<div class="tree" role="tree" aria-label={label} bind:this={tree}>
  {#each shown as row (row.path)}
    <div
      class="item {row.mark ?? ''}"
      role="treeitem"
      tabindex={row.path === entry ? 0 : -1}
      aria-level={row.level}
      aria-posinset={row.position}
      aria-setsize={row.siblings}
      aria-expanded={row.opens ? row.open : undefined}
      aria-selected="false"
      style:--level={row.level - 1}
      onkeydown={(event) => press(event, row)}
      onfocus={() => (focused = row.path)}
      onclick={() => row.opens && opened.set(row.path, !row.open)}
    >
      <span class="sign" aria-hidden="true">{row.mark ? SIGNS[row.mark] : ""}</span>
      {#if row.mark}<span class="unseen">{row.mark}:</span>{/if}
      <span class={["arrow", { open: row.open }]}>
        {#if row.opens}<Icon name="right" />{/if}
      </span>
      <span class="held">
        {#if row.label !== null}<span class="label">{row.label}</span>{/if}
        {#if row.open}
          <span class="soft small">{sizeOf(row)}</span>
        {:else if row.opens}
          <Inline now={row.now} before={row.before ?? null} most={row.mark === "changed" ? 400 : most} />
          <span class="soft small">{sizeOf(row)}</span>
        {:else}
          <Inline now={row.now} before={row.before ?? null} most={4000} />
        {/if}
      </span>
    </div>
  {:else}
    <p class="note soft">{changesOnly ? "no changes" : "empty"}</p>
  {/each}
</div>
<More left={rows.length - room} onmore={() => (room += CHUNK)} />

<style>
  .tree {
    padding-block: var(--s1);
  }
  .item {
    display: flex;
    align-items: flex-start;
    padding-inline: 0 var(--s3);
    padding-inline-start: calc(var(--level) * 0.9rem);
    line-height: 1.6;
  }
  .item[aria-expanded] {
    cursor: pointer;
  }
  .item:hover {
    background: var(--tint);
  }
  .item:focus-visible {
    outline-offset: -2px;
  }
  .sign {
    flex: none;
    width: 1.25rem;
    font-family: var(--mono);
    font-weight: 700;
    text-align: center;
  }
  .added > .sign {
    color: var(--good);
  }
  .removed > .sign {
    color: var(--bad);
  }
  .changed > .sign {
    color: var(--open);
  }
  .changed > .held > .label {
    color: var(--open);
  }
  .arrow {
    display: inline-flex;
    flex: none;
    width: 0.9rem;
    padding-block-start: 0.3rem;
    color: var(--soft);
  }
  .arrow :global(svg) {
    width: 0.7rem;
    height: 0.7rem;
  }
  .open :global(svg) {
    transform: rotate(90deg);
  }
  .held {
    min-width: 0;
  }
  .label {
    margin-inline-end: 0.5em;
    font-family: var(--mono);
    font-size: 0.92em;
    font-weight: 600;
  }
</style>
