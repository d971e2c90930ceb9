<!-- Which run to look at: of the simulator, of threads, of a recorded trace, or a divergence that was kept. -->
<script lang="ts">
  import type { AskedRun, Kept, SystemRow, Whole } from "../api";
  import { readJson } from "../json";
  import type { Server } from "../server";
  import { dataUrl } from "./upload";

  interface Props {
    server: Server;
    systems: readonly SystemRow[];
    busy: boolean;
    onask: (asked: AskedRun) => void;
    oncancel: () => void;
  }
  let { server, systems, busy, onask, oncancel }: Props = $props();

  /** Most runs are told before somebody could want to cancel them. */
  const PATIENCE = 400;
  const EXPLORERS = {
    loom: "interleavings: loom",
    shuttle: "interleavings: shuttle",
  };

  // svelte-ignore state_referenced_locally
  let system = $state(systems[0]?.name ?? "");
  /** As it is written: a number would round a large one. */
  let seed = $state("1");
  /** The name of a case, or nothing for the simulator. */
  let chosen = $state("");
  let history = $state<number | null>(null);
  let mutant = $state("");
  let kept = $state.raw<Kept["counterexamples"]>([]);

  let long = $state(false);

  const mutants = $derived(systems.find(({ name }) => name === system)?.mutants ?? []);
  const cases = $derived(systems.find(({ name }) => name === system)?.cases ?? []);
  const groups = $derived(
    Object.entries(EXPLORERS)
      .map(([explorer, words]) => ({ words, cases: cases.filter((one) => one.explorer === explorer) }))
      .filter((group) => group.cases.length > 0),
  );

  $effect(() => {
    // Nothing kept is nothing to choose from, and so is a server that cannot tell.
    server.kept().then(
      (all) => (kept = all.counterexamples.filter(({ code }) => code)),
      () => (kept = []),
    );
  });

  $effect(() => {
    if (!busy) return;
    const timer = setTimeout(() => (long = true), PATIENCE);
    return () => {
      clearTimeout(timer);
      long = false;
    };
  });

  function forget() {
    mutant = "";
    chosen = "";
    history = null;
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    const planted = mutant || null;
    if (chosen === "") onask({ kind: "seed", system, seed: seedIn(seed), mutant: planted });
    // A field that was emptied holds undefined.
    else onask({ kind: "case", system, case: chosen, mutant: planted, history: history ?? null });
  }

  function seedIn(text: string): Whole {
    return readJson(text.replace(/^0+(?=\d)/, ""));
  }

  async function pick(event: Event & { currentTarget: HTMLInputElement }) {
    const input = event.currentTarget;
    const file = input.files?.[0];
    if (file !== undefined) onask({ kind: "trace", text: await dataUrl(file) });
    // So that the same file can be picked again after it was written anew.
    input.value = "";
  }

  function choose(event: Event & { currentTarget: HTMLSelectElement }) {
    const id = event.currentTarget.value;
    if (id !== "") onask({ kind: "counterexample", id });
  }
</script>

<form onsubmit={submit}>
  <label>
    system
    <select class="field" bind:value={system} onchange={forget}>
      {#each systems as { name, about } (name)}<option value={name} title={about}>{name}</option>{/each}
    </select>
  </label>
  {#if cases.length > 0}
    <label>
      case
      <select
        class="field case"
        title={cases.find(({ name }) => name === chosen)?.about}
        bind:value={chosen}
        onchange={() => (history = null)}
      >
        <option value="">simulator: trace validation</option>
        {#each groups as { words, cases } (words)}
          <optgroup label={words}>
            {#each cases as { name, about } (name)}<option value={name} title={about}>{name}</option>{/each}
          </optgroup>
        {/each}
      </select>
    </label>
  {/if}
  {#if chosen === ""}
    <label>
      seed
      <input
        class="field seed"
        type="number"
        min="0"
        step="1"
        required
        value={seed}
        oninput={(event) => (seed = event.currentTarget.value)}
      />
    </label>
  {:else}
    <label title="number of the distinct history, in the order of exploration">
      history
      <input class="field history" type="number" min="1" step="1" placeholder="the failing one" bind:value={history} />
    </label>
  {/if}
  <label>
    mutant
    <select class="field mutant" bind:value={mutant}>
      <option value="">none</option>
      {#each mutants as { name, lesson } (name)}<option value={name} title={lesson}>{name}</option>{/each}
    </select>
  </label>
  <button class="button main" type="submit" disabled={busy || system === ""}>run</button>
  {#if long}<button class="button" type="button" onclick={oncancel}>cancel</button>{/if}
  <label class="button file">
    trace file
    <input class="unseen" type="file" onchange={pick} />
  </label>
  {#if kept.length > 0}
    <label>
      stored
      <select class="field" value="" onchange={choose}>
        <option value="">choose a divergence</option>
        {#each kept as { id, model, mutant, property } (id)}
          <option value={id}>{id}: {model}{mutant === null ? "" : ` with ${mutant}`}, {property}</option>
        {/each}
      </select>
    </label>
  {/if}
</form>

<style>
  form {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--s1) var(--s3);
    padding: var(--s2);
    border-bottom: 1px solid var(--line);
    font-size: var(--small);
  }
  label {
    display: inline-flex;
    align-items: center;
    gap: var(--s1);
    min-width: 0;
  }
  .field {
    width: auto;
    min-width: 0;
    max-width: 14rem;
  }
  .case {
    max-width: 10rem;
  }
  input.field {
    width: 9rem;
  }
  input.seed {
    width: 6rem;
  }
  input.history {
    width: 10.75rem;
  }
  .file {
    position: relative;
    cursor: pointer;
  }
  .file:focus-within {
    outline: 2px solid var(--accent);
    outline-offset: 1px;
  }
</style>
