<!-- A cycle of transactions from top to bottom, with the steps and the reason of each edge. -->
<script lang="ts">
  import { type History, type Violation } from "./data";
  import Sentence from "./Sentence.svelte";

  interface Props {
    history: History;
    cycle: Violation["cycle"];
    select: (ids: number[]) => void;
  }
  const { history, cycle, select }: Props = $props();

  const nameOf = (id: number) => history.byId.get(id)?.name ?? `operation ${id}`;
</script>

<ol aria-label="Cycle">
  {#each cycle as { from, to, kind, reason, steps }, index}
    {const previous = $derived(cycle.at(index - 1))}
    {const source = $derived(steps.find(({ leaves }) => leaves))}
    {const target = $derived(cycle[(index + 1) % cycle.length]?.steps.find(({ enters }) => enters))}
    <li>
      <button class="node" onclick={() => select([from])}>
        <b>{nameOf(from)}</b>
        {#each steps as { text, enters, leaves }}
          {#if enters || leaves}
            <mark>
              {#if enters && previous}<small>{previous.kind} from {nameOf(previous.from)}</small>{/if}
              <code>{text}</code>
              {#if leaves}<small>{kind} to {nameOf(to)}</small>{/if}
            </mark>
          {:else}
            <code class="soft">{text}</code>
          {/if}{" "}
        {:else}
          <code>{history.byId.get(from)?.text}</code>
        {/each}
      </button>
      <p>
        <button class="button" onclick={() => select([from, to])}>{kind}</button>
        {#if source && target}<code class="ends">{source.text} → {target.text}</code>{/if}
        <Sentence text={reason} />
      </p>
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
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: var(--s1) var(--s2);
    min-width: 6rem;
    padding: var(--s1) var(--s2);
    border: 1px solid var(--edge);
    border-radius: var(--radius);
    background: var(--card);
    text-align: left;
  }
  mark {
    padding: 0 var(--s1);
    border: 2px solid var(--bad);
    border-radius: var(--radius);
    background: var(--bad-wash);
    color: var(--ink);
  }
  small {
    color: var(--bad);
    font-size: var(--small);
  }
  mark code,
  .ends {
    font-weight: 700;
  }
  .ends {
    margin-inline: var(--s1);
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
