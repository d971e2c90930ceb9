<!-- A value in one line; beside a value before it, with what was added and removed. -->
<script lang="ts">
  import type { Value } from "../api";
  import { tokensOf } from "../value";

  let {
    now,
    before = now,
    most = 120,
    brief = false,
  }: {
    now: Value | undefined;
    /** Absent where there is nothing to compare with; null where nothing stood there. */
    before?: Value | null | undefined;
    most?: number;
    /** Leaves out what is the same in both. */
    brief?: boolean;
  } = $props();
  const tokens = $derived(tokensOf(now, before ?? undefined, most, brief));
</script>

<span class="value">
  {#each tokens as { text, kind, mark }, i (i)}
    {#if mark === "added"}
      <ins class={kind}>{text}</ins>
    {:else if mark === "removed"}
      <del class={kind}>{text}</del>
    {:else}
      <span class={kind}>{text}</span>
    {/if}
  {/each}
</span>

<style>
  .value {
    font-family: var(--mono);
    font-size: 0.92em;
  }
  .text {
    color: var(--good);
  }
  .number {
    color: var(--accent);
  }
  .word {
    color: var(--void);
  }
  .name {
    color: var(--soft);
  }
  .sign {
    color: var(--soft);
  }
  .value ins {
    border-radius: 2px;
    background: var(--good-wash);
    color: var(--good);
    text-decoration: underline;
    text-decoration-thickness: 1px;
    text-underline-offset: 0.2em;
  }
  .value del {
    border-radius: 2px;
    background: var(--bad-wash);
    color: var(--bad);
  }
</style>
