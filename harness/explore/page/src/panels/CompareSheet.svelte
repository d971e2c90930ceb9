<!-- A mutant beside the model: the first step where what can happen differs. -->
<script lang="ts">
  import type { Compared, Step } from "../api";
  import { useSession } from "../session.svelte";
  import { wordsOf } from "../server";
  import { useUi } from "../ui.svelte";
  import Changes from "../ui/Changes.svelte";
  import Sheet from "../ui/Sheet.svelte";
  import { count, whole } from "../words";

  const session = useSession();
  const ui = useUi();

  let mutant = $state("");
  let answer = $state.raw<Compared | null>(null);
  let problem = $state<string | null>(null);
  let looking = $state(false);

  const model = $derived(session.model);
  const mutants = $derived(
    (ui.models?.models.find((m) => m.name === model?.model)?.mutants ?? []).filter((m) => m.name !== model?.mutant),
  );

  async function compare(event: SubmitEvent) {
    event.preventDefault();
    if (!model) return;
    looking = true;
    problem = null;
    answer = null;
    try {
      answer = await session.server.compare(model.case, { mutant: mutant === "none" ? null : mutant });
    } catch (error) {
      problem = wordsOf(error);
    } finally {
      looking = false;
    }
  }

  async function go(open: boolean) {
    const path = answer?.path;
    const start = path?.states[0];
    if (!path || !answer || start === undefined) return;
    const { other } = answer;
    if (open) {
      const set = session.asked.set ?? {};
      if (!(await session.open({ model: other.model, bound: other.bound, set, mutant: other.mutant }))) return;
      const there = await session.server.path(other.case, { steps: path.steps.map(({ action }) => ({ action })) });
      await session.append(there);
    } else {
      await session.begin(start);
      await session.append(path);
      session.opened += 1;
    }
    ui.show(null);
  }
</script>

{#snippet list(title: string, steps: readonly Step[])}
  {#if steps.length > 0}
    <section>
      <h3>{title} <span class="soft">{steps.length}</span></h3>
      <ul>
        {#each steps as step, i (i)}
          <li>{step.action} <Changes changes={step.changes} /></li>
        {/each}
      </ul>
    </section>
  {/if}
{/snippet}

<Sheet title="compare with a mutant" wide onclose={() => ui.show(null)}>
  <form class="row wrap" onsubmit={compare}>
    <select class="field grow" bind:value={mutant} required aria-label="mutant">
      <option value="">choose a mutant</option>
      {#if model?.mutant}<option value="none">none: the model without a mutant</option>{/if}
      {#each mutants as { name, bound, lesson } (name)}
        <option value={name}>{name}: {lesson}{bound === model?.bound ? "" : ` (shown at ${bound})`}</option>
      {/each}
    </select>
    <button class="button main" disabled={looking || mutant === ""}>{looking ? "searching" : "compare"}</button>
  </form>
  {#if problem}<p class="bad" role="alert">{problem}</p>{/if}
  {#if answer}
    {const { path, other, only_here, only_there, differ, looked_at, exhaustive } = $derived(answer)}
    {#if other.lesson}<p class="soft lesson">{other.lesson}</p>{/if}
    {#if path}
      <p role="status">
        they differ after {count(path.steps.length, "step")}; searched {count(looked_at, "state")}
      </p>
      <ol>
        {#each path.steps as { action }, i (i)}<li><span class="soft">{i + 1}</span> {action}</li>{/each}
      </ol>
      <div class="sides">
        {@render list(`enabled only in ${model?.mutant ?? "the model"}`, only_here)}
        {@render list(`enabled only in ${other.mutant ?? "the model"}`, only_there)}
      </div>
      {#each differ as { here, there }, i (i)}
        <section>
          <h3>{here.action}</h3>
          <div class="sides">
            <div>
              <span class="soft">{model?.mutant ?? "the model"}</span>
              <Changes changes={here.changes} expanded />
            </div>
            <div>
              <span class="soft">{other.mutant ?? "the model"}</span>
              <Changes changes={there.changes} expanded />
            </div>
          </div>
        </section>
      {/each}
      <div class="row wrap">
        <button class="button main" onclick={() => go(false)}>go to this state</button>
        <button class="button" onclick={() => go(true)}>open {other.mutant ?? "the model"} in this state</button>
      </div>
    {:else}
      <p role="status">
        {exhaustive
          ? `they do not differ in any of the ${whole(looked_at)} states that both reach`
          : `no difference in the first ${count(looked_at, "state")}; there are more`}
      </p>
    {/if}
  {/if}
</Sheet>

<style>
  .lesson,
  [role="status"] {
    margin-block: var(--s2);
  }
  ol {
    max-height: 12rem;
    margin-block: var(--s2);
    overflow: auto;
  }
  ol .soft {
    display: inline-block;
    min-width: 2rem;
    padding-inline-end: var(--s2);
    text-align: end;
  }
  .sides {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(16rem, 1fr));
    gap: var(--s3);
  }
  section {
    margin-block: var(--s2);
    padding: var(--s2) var(--s3);
    border: 1px solid var(--line);
    border-radius: var(--radius);
  }
  section li {
    padding-block: var(--s1);
  }
</style>
