<!-- A value of the code above those that the model allows, with the part that differs marked. -->
<script lang="ts">
  import type { Value } from "../api";
  import { inline } from "../value";
  import type { Compared } from "./data";

  let { compared }: { compared: Compared } = $props();

  /** Characters that are shown of what two values share on each side, and of what differs. */
  const CONTEXT = 120;
  const MAX_DIFFERENCE = 1000;

  const textOf = (value: Value) => (typeof value === "string" && value !== "" ? value : inline(value));
  const code = $derived(textOf(compared.code));
  const expected = $derived(compared.expected.map(textOf));

  /** Splits a text at the words where it starts and ends to differ from another. */
  function split(text: string, other: string) {
    const wordsOf = (whole: string) => whole.match(/\w+|\W/gu) ?? [];
    const words = wordsOf(text);
    const others = wordsOf(other);
    const most = Math.min(words.length, others.length);
    let head = 0;
    while (head < most && words[head] === others[head]) head += 1;
    let tail = 0;
    while (tail < most - head && words.at(-1 - tail) === others.at(-1 - tail)) tail += 1;

    const start = words.slice(0, head).join("");
    return {
      start: start.length > CONTEXT ? `…${start.slice(-CONTEXT)}` : start,
      middle: cut(words.slice(head, words.length - tail).join(""), MAX_DIFFERENCE),
      end: cut(words.slice(words.length - tail).join(""), CONTEXT),
    };
  }

  function cut(text: string, most: number): string {
    return text.length > most ? `${text.slice(0, most)}…` : text;
  }
</script>

{#snippet line(label: string, text: string, other: string, look: string)}
  {const { start, middle, end } = $derived(split(text, other))}
  <dt class="soft">{label}</dt>
  <dd class="mono">{start}<mark class={look}>{middle}</mark>{end}</dd>
{/snippet}

{#if expected.length === 0}
  <p>
    <code class="name">{compared.name}</code> <code>{cut(code, 2 * CONTEXT)}</code> <span class="good">agrees</span>
  </p>
{:else}
  <p><code class="name bad">{compared.name}</code></p>
  <dl>
    {@render line("code", code, expected[0] ?? "", "bad")}
    {#each expected as text, index (index)}{@render line(index === 0 ? "model" : "or", text, code, "good")}{/each}
  </dl>
{/if}

<style>
  .name {
    font-weight: 600;
  }
  dl {
    display: grid;
    grid-template-columns: 3.5rem minmax(0, 1fr);
    align-items: baseline;
    padding-inline-start: var(--s3);
  }
  mark {
    font-weight: 700;
  }
  mark.bad {
    background: var(--bad-wash);
  }
  mark.good {
    background: var(--good-wash);
  }
</style>
