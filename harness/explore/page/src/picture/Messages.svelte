<!-- Messages in flight: arrows between the columns of their processes, or a list. -->
<script lang="ts">
  import type { Message } from "../api";
  import { processName } from "../diagram/words";
  import { countMessages } from "./compare";

  interface Props {
    messages: Message[];
    before: Message[];
    processes: string[];
    asArrows: boolean;
    limit: number;
    onpick?: (message: Message, button: HTMLElement) => void;
  }
  let { messages, before, processes, asArrows, limit, onpick }: Props = $props();

  const all = $derived([...countMessages(messages)]);
  const old = $derived(countMessages(before));
</script>

<ul class={{ listed: !asArrows }} aria-label="messages in flight" style:--columns={processes.length}>
  {#if !asArrows}<li class="soft">messages</li>{/if}
  {#each all.slice(-limit) as [key, { message, copies }] (key)}
    {const { from, to, text } = $derived(message)}
    {const span = $derived(Math.abs((to ?? from) - from) + 1)}
    {const leftmost = $derived(Math.min(from, to ?? from))}
    <li class="message" style:grid-column="{leftmost + 1} / span {span}">
      <button
        class={{ boxed: !asArrows }}
        aria-haspopup="dialog"
        disabled={!onpick}
        onclick={(event) => onpick?.(message, event.currentTarget)}
      >
        <span class={["soft", { unseen: asArrows }]}>{processName(processes, from)}</span>
        <span class={["soft", { unseen: asArrows }]}>→ {to === null ? "all" : processName(processes, to)}:</span>
        {#if copies > (old.get(key)?.copies ?? 0)}<ins>{text}</ins>{:else}{text}{/if}
        {#if copies > 1}×{copies}{/if}
        {#if asArrows}<span class={["shaft", { back: leftmost !== from }]} style:margin-inline="{50 / span}%"
          ></span>{/if}
      </button>
    </li>
  {/each}
  {#if all.length > limit}<li class="soft more">and {all.length - limit} more in flight</li>{/if}
</ul>

<style>
  ul {
    display: grid;
    grid-auto-flow: dense;
    grid-template-columns: repeat(var(--columns), minmax(0, 1fr));
    gap: 0 var(--s2);
  }
  .listed {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
  }
  button {
    position: relative;
    width: 100%;
    min-height: 1.5rem;
    padding: 0;
    border: 0;
    border-radius: var(--radius);
    background: none;
  }
  .boxed {
    margin-bottom: 2px;
    padding-inline: var(--s2);
    border: 1px solid var(--line);
    border-radius: 0.75rem;
  }
  button:disabled {
    opacity: 1;
  }
  button:enabled:hover {
    background: var(--hover);
  }
  .shaft {
    display: block;
    height: 10px;
    background: var(--accent);
    clip-path: polygon(
      0 4px,
      calc(100% - 9px) 4px,
      calc(100% - 9px) 0,
      100% 5px,
      calc(100% - 9px) 10px,
      calc(100% - 9px) 6px,
      0 6px
    );
    forced-color-adjust: none;
  }
  .back {
    scale: -1 1;
  }
  .more {
    grid-column: 1 / -1;
    text-align: center;
  }
</style>
