<!-- Stateright's `as_svg` of the path to the current state, if the model has one. -->
<script lang="ts">
  import type { AskedPath, Case } from "../api";
  import { wordsOf } from "../server";
  import { useSession } from "../session.svelte";
  import { imageOf } from "./svg";

  let { model }: { model: Case } = $props();
  const session = useSession();

  /** Whether the model draws; null while that is unknown. */
  let draws = $state<boolean | null>(null);
  let open = $state(true);
  let image = $state<string | null>(null);
  let problem = $state<string | null>(null);
  let frame = $state<HTMLElement>();
  let height = Infinity;
  const wanted = $derived(open && draws !== false);

  $effect(() => {
    if (!wanted) return;
    const request = new AbortController();
    void draw(session.path, request.signal);
    return () => request.abort();
  });

  async function draw(path: AskedPath, signal: AbortSignal) {
    try {
      const { svg } = await session.server.drawing(model.case, path, signal);
      if (signal.aborted) return;
      image = svg === null ? null : imageOf(svg);
      problem = null;
      if (draws !== null) return;

      if (svg !== null) {
        draws = true;
      } else if (path.steps.length > 0 && !session.server.recorded) {
        // A model may have nothing to draw before its first step, so only a later answer counts.
        draws = false;
      }
    } catch (error) {
      if (!signal.aborted) problem = wordsOf(error);
    }
  }

  /** Follows a drawing that grows with each step, as a sequence diagram does. */
  function showNewest() {
    if (!frame) return;
    if (frame.scrollHeight > height) frame.scrollTop = frame.scrollHeight;
    height = frame.scrollHeight;
  }
</script>

{#if draws}
  <details class="small" bind:open bind:this={frame}>
    <summary>the model's drawing</summary>
    {#if problem}
      <p class="bad">{problem}</p>
    {:else if image}
      <img
        src={image}
        onload={showNewest}
        alt="the model's drawing up to step {session.at}"
        onerror={() => (problem = "as_svg returned no valid SVG")}
      />
    {:else}
      <p class="soft">none for this step</p>
    {/if}
  </details>
{/if}

<style>
  details {
    max-height: 100%;
    padding-inline: var(--s2);
    border-top: 1px solid var(--line);
    overflow: auto;
  }
  summary {
    padding-block: var(--s1);
    cursor: pointer;
  }
  /* The default ink of SVG is black, in a dark page too. */
  img {
    max-width: 100%;
    border-radius: var(--radius);
    background: white;
    color-scheme: light;
  }
</style>
