<!-- A state that is a text: what differs is marked by line. -->
<script lang="ts">
  import { linesOf } from "../rows";

  let { text, before, changesOnly }: { text: string; before: string | null; changesOnly: boolean } = $props();
  const lines = $derived(linesOf(text, before ?? text).filter((l) => !changesOnly || l.mark !== null));
</script>

<pre>{#each lines as { text, mark }, i (i)}{#if mark === "added"}<ins><span>+ </span>{text}</ins
      >{:else if mark === "removed"}<del><span>− </span>{text}</del>{:else}<span class="line">{"  "}{text}</span
      >{/if}{/each}</pre>

<style>
  pre {
    padding: var(--s2) var(--s3);
    line-height: 1.5;
  }
  ins,
  del,
  .line {
    display: block;
    text-decoration: none;
  }
  ins {
    background: var(--good-wash);
    color: var(--good);
  }
  del {
    background: var(--bad-wash);
    color: var(--bad);
  }
</style>
