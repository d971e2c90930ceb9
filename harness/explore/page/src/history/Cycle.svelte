<!-- A cycle of transactions from top to bottom, with the reason beside each edge. The last edge returns to the top. -->
<script lang="ts">
  import { type History, type Violation } from "./data";
  import Sentence from "./Sentence.svelte";

  interface Props {
    history: History;
    cycle: Violation["cycle"];
    select: (ids: number[]) => void;
  }
  const { history, cycle, select }: Props = $props();
</script>

<ol aria-label="Cycle">
  {#each cycle as { from, to, kind, reason }}
    {@const operation = history.byId.get(from)}
    <li>
      <button class="node" onclick={() => select([from])}>
        {#if operation}<b>{operation.name}</b> <code>{operation.text}</code>{:else}operation {from}{/if}
      </button>
      <p><button class="button" onclick={() => select([from, to])}>{kind}</button> <Sentence text={reason} /></p>
    </li>
  {/each}
</ol>

<style>
  ol {
    position: relative;
    padding-left: 1.5rem;
  }
  ol::before {
    content: "";
    position: absolute;
    inset: 0.9rem auto 0 0;
    width: calc(3rem + 2px);
    border: 2px solid var(--bad);
    border-right: 0;
  }
  .node {
    position: relative;
    min-width: 6rem;
    padding: var(--s1) var(--s2);
    border: 1px solid var(--edge);
    border-radius: var(--radius);
    background: var(--card);
    text-align: left;
  }
  /* The head of the arrow that enters a transaction. */
  .node::before {
    content: "";
    position: absolute;
    top: -10px;
    left: calc(1.5rem - 6px);
    border: 6px solid transparent;
    border-top: 9px solid var(--bad);
  }
  li:first-child .node::before {
    top: calc(0.9rem - 6px);
    left: -10px;
    border: 6px solid transparent;
    border-left: 9px solid var(--bad);
  }
  p {
    margin-left: 1.5rem;
    padding: var(--s3);
    border-left: 2px solid var(--bad);
  }
</style>
