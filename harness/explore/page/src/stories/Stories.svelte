<!-- The stories of the open model: cards for the first scripts, and a list for each kind of the others. -->
<script lang="ts">
  import { tick } from "svelte";
  import type { Story } from "../api";
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import Words from "../ui/Words.svelte";
  import { firstSentence } from "../words";

  const session = useSession();
  const ui = useUi();

  const GROUPS = [
    { kind: "script", name: "more stories", hint: "with captions" },
    { kind: "failure", name: "expected failures", hint: "what the design does not guarantee" },
    { kind: "mutant", name: "planted bugs", hint: "what goes wrong without a rule" },
    { kind: "can", name: "things that can happen", hint: "a shortest path to each" },
  ] as const;
  /** A model with more stories starts with its lists closed. */
  const FEW = 8;
  const MAX_CARDS = 6;

  const all = $derived(session.stories.stories);
  const cards = $derived(all.filter(({ kind }) => kind === "script").slice(0, MAX_CARDS));

  async function play({ id }: Story) {
    if (!session.model) return;
    ui.show(null);
    ui.panel = "trace";
    if (!(await session.openStory(session.model.model, id))) return;

    session.playing = true;
    await tick();
    document.getElementById("play")?.focus();
  }
</script>

{#if cards.length > 0}
  <ul class="cards">
    {#each cards as story}
      <li>
        <button onclick={() => play(story)}>
          <strong><Icon name="play" />{story.title}</strong>
          <span class="soft small"><Words text={firstSentence(story.about)} /></span>
        </button>
      </li>
    {/each}
  </ul>
{/if}
{#each GROUPS as { kind, name, hint } (kind)}
  {const stories = $derived(all.filter((story) => story.kind === kind && !cards.includes(story)))}
  {#if stories.length > 0}
    <details open={all.length <= FEW}>
      <summary>{name} <span class="soft">({stories.length}): {hint}</span></summary>
      <ul>
        {#each stories as story}
          <li>
            <button onclick={() => play(story)}>
              <strong><Icon name="play" />{story.title}</strong>
              <span class="soft small"><Words text={story.about} /></span>
            </button>
          </li>
        {/each}
      </ul>
    </details>
  {/if}
{/each}
{#if all.length === 0}<p class="soft">
    This model has no scripts, mutants or <code>can</code> properties to play.
  </p>{/if}

<style>
  button {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 var(--s2);
    width: 100%;
    padding: var(--s1) var(--s2);
    border: 0;
    border-radius: var(--radius);
    background: none;
    text-align: start;
  }
  button:hover {
    background: var(--hover);
  }
  strong {
    display: flex;
    align-items: center;
    gap: var(--s1);
    color: var(--accent);
    font-weight: 600;
  }
  .cards {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(18rem, 100%), 1fr));
    gap: var(--s2);
    margin-bottom: var(--s2);
  }
  .cards button {
    flex-flow: column;
    align-items: start;
    height: 100%;
    padding: var(--s2);
    border: 1px solid var(--line);
  }
  summary {
    padding-block: var(--s1);
    cursor: pointer;
  }
</style>
