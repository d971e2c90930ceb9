<!-- Counterexamples: stored ones by their ID, and files. -->
<script lang="ts">
  import type { AskedRun, Kept, Run } from "../api";
  import { dataUrl } from "../code/upload";
  import { useSession } from "../session.svelte";
  import { wordsOf } from "../server";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import Sheet from "../ui/Sheet.svelte";

  const session = useSession();
  const ui = useUi();

  let kept = $state.raw<Kept["counterexamples"] | null>(null);
  let problem = $state<string | null>(null);
  /** The steps of a file whose model this program lacks. */
  let unchecked = $state.raw<Run | null>(null);
  let id = $state("");
  let over = $state(false);

  const mine = $derived([...(kept ?? [])].sort((a, b) => rank(a.model) - rank(b.model)));
  const rank = (model: string) => (model === session.model?.model ? 0 : 1);

  $effect(() => {
    session.server.kept().then(
      (answer) => (kept = answer.counterexamples),
      (error) => (problem = wordsOf(error)),
    );
  });

  async function open(name: string) {
    if (await session.openCounterexample(() => session.server.counterexample(name), name)) ui.show(null);
    else await showUnchecked({ kind: "counterexample", id: name });
  }
  async function read(files: FileList | null | undefined) {
    const file = files?.[0];
    if (!file) return;
    const ask = () => session.server.readCounterexample(file);
    if (await session.openCounterexample(ask, null)) ui.show(null);
    else await showUnchecked({ kind: "trace", text: await dataUrl(file) });
  }

  /** Shows the recorded steps of a file that did not open, or else the reason why it did not. */
  async function showUnchecked(asked: AskedRun) {
    const refusal = session.notice?.text ?? null;
    const run = await session.server.run(asked).catch(() => null);
    unchecked = run?.verdict === "unchecked" ? run : null;
    problem = unchecked ? null : refusal;
    if (unchecked) session.notice = null;
  }
</script>

<Sheet title="counterexamples" wide onclose={() => ui.show(null)}>
  <form
    class="row wrap"
    onsubmit={(event) => {
      event.preventDefault();
      void open(id.trim());
    }}
  >
    <input class="field grow" bind:value={id} required placeholder="ID" aria-label="ID of the counterexample" />
    <button class="button">open</button>
  </form>
  <label
    class={["drop", { over }]}
    ondragover={(event) => {
      event.preventDefault();
      over = true;
    }}
    ondragleave={() => (over = false)}
    ondrop={(event) => {
      event.preventDefault();
      over = false;
      void read(event.dataTransfer?.files);
    }}
  >
    <Icon name="folder" />
    <span>drop a counterexample or a script here, or choose a file</span>
    <input type="file" class="unseen" onchange={(event) => read(event.currentTarget.files)} />
  </label>
  {#if problem}<p class={["bad", { excerpt: problem.includes("\n") }]} role="alert">{problem}</p>{/if}
  {#if unchecked}
    <section class="unchecked" aria-label="the file's steps">
      {#await import("../code/Beside.svelte") then { default: Beside }}
        {#key unchecked}<Beside recorded={unchecked} />{/key}
      {/await}
    </section>
  {/if}

  <h3>stored</h3>
  <ul>
    {#each mine as row (row.id)}
      <li>
        <button class="open-it" onclick={() => open(row.id)}>
          <span class="grow"><strong>{row.property}</strong> <span class="tag">{row.kind}</span></span>
          <span class="soft">
            {row.model} at {row.bound}{row.mutant ? `, mutant ${row.mutant}` : ""}; {row.steps} steps
          </span>
          <code class="soft">{row.id}</code>
        </button>
      </li>
    {:else}
      <li class="soft">
        {kept ? "none: a check stores a counterexample of each violated property" : problem ? "" : "loading"}
      </li>
    {/each}
  </ul>
</Sheet>

<style>
  .drop {
    display: flex;
    gap: var(--s2);
    align-items: center;
    justify-content: center;
    margin-block: var(--s3);
    padding: var(--s4);
    border: 1px dashed var(--edge);
    border-radius: var(--radius);
    color: var(--soft);
    cursor: pointer;
  }
  .drop:focus-within,
  .over {
    border-color: var(--accent);
    background: var(--accent-wash);
    color: var(--accent);
  }
  .unchecked {
    height: min(30rem, 60dvh);
    margin-bottom: var(--s3);
    border: 1px solid var(--line);
  }
  .open-it {
    display: flex;
    flex-wrap: wrap;
    gap: 0 var(--s3);
    align-items: baseline;
    width: 100%;
    padding: var(--s2) var(--s1);
    border: 0;
    border-bottom: 1px solid var(--line);
    background: none;
    text-align: start;
  }
  .open-it:hover {
    background: var(--hover);
  }
</style>
