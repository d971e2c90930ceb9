<!-- Which model to open: at which bound, with which constants, and with which bug planted. -->
<script lang="ts">
  import { isForStepping, settingsInWords, type Settings } from "../constants";
  import { wordsOf } from "../server";
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";
  import Sheet from "../ui/Sheet.svelte";
  import { inline } from "../value";

  const session = useSession();
  const ui = useUi();

  /** The choice of the first bound with the constants for stepping. */
  const STEPPING = "";
  const wasStepping = session.model !== null && isForStepping(ui.models, session.model, session.stories.stepping);

  let stepping = $state.raw(session.stories.stepping);
  /** Resolves when the chosen model's constants for stepping are known. */
  let loaded = Promise.resolve();
  let filter = $state("");
  let name = $state(session.model?.model ?? ui.models?.start.model ?? "");
  let bound = $state(wasStepping ? STEPPING : (session.model?.bound ?? STEPPING));
  let mutant = $state(session.model?.mutant ?? "");
  let set = $state<Settings>({ ...session.asked.set });
  let problem = $state<string | null>(null);

  const models = $derived(
    (ui.models?.models ?? []).filter((m) => `${m.name} ${m.about}`.toLowerCase().includes(filter.trim().toLowerCase())),
  );
  const chosen = $derived(ui.models?.models.find((m) => m.name === name));
  const at = $derived(chosen?.bounds.find((b) => b.name === bound) ?? chosen?.bounds[0]);
  const preset = $derived(bound === STEPPING ? stepping : {});

  /** A mutant comes with the smallest bound that shows it. */
  function plant() {
    const planted = chosen?.mutants.find((m) => m.name === mutant);
    if (planted) bound = planted.bound;
    set = {};
  }
  function choose(model: string) {
    name = model;
    mutant = "";
    set = {};
    bound = STEPPING;
    stepping = {};
    loaded = loadStepping(model);
  }
  async function loadStepping(model: string) {
    try {
      const answer = await session.server.stories(model);
      if (name !== model) return;
      stepping = answer.stepping;
      if (Object.keys(stepping).length === 0) bound = at?.name ?? bound;
    } catch (error) {
      problem = wordsOf(error);
    }
  }
  async function open(event: SubmitEvent) {
    event.preventDefault();
    await loaded;
    const changed = Object.entries({ ...preset, ...set }).filter(
      ([key, value]) => value !== "" && value !== writtenOf(key),
    );
    const asked = { model: name, bound: at?.name ?? null, set: Object.fromEntries(changed), mutant: mutant || null };
    if (await session.open(asked)) ui.show(null);
    else problem = session.notice?.text ?? null;
  }
  function writtenOf(constant: string): string {
    const value = at?.constants[constant];
    return value === undefined ? "" : typeof value === "string" ? value : inline(value);
  }
</script>

<Sheet title="open a model" wide onclose={() => ui.show(null)}>
  <div class="columns">
    <div class="models">
      <input class="field" type="search" bind:value={filter} placeholder="find a model" aria-label="find a model" />
      <ul>
        {#each models as model (model.name)}
          <li>
            <button class="model" aria-pressed={model.name === name} onclick={() => choose(model.name)}>
              <strong>{model.name}</strong>
              {#if model.cluster}<span class="tag">production code</span>{/if}
              <span class="soft small">{model.about}</span>
            </button>
          </li>
        {/each}
      </ul>
    </div>
    {#if chosen}
      <form onsubmit={open}>
        <label>
          bound
          <select class="field" bind:value={bound} onchange={() => (set = {})}>
            {#if bound === STEPPING || Object.keys(stepping).length > 0}<option value={STEPPING}>
                for stepping
              </option>{/if}
            {#each chosen.bounds as { name, distinct } (name)}
              <option value={name}>{name}{distinct === null ? "" : `: ${distinct.toLocaleString("en")} states`}</option>
            {/each}
          </select>
        </label>
        {#if at && bound === STEPPING}<p class="soft small">{at.name} with <code>{settingsInWords(stepping)}</code></p>
        {:else if at}<p class="soft small">
            {at.about}{at.profile === "deep" ? "; the check takes long" : ""}
          </p>{/if}
        {#if chosen.mutants.length > 0}
          <label>
            mutant
            <select class="field" bind:value={mutant} onchange={plant}>
              <option value="">none</option>
              {#each chosen.mutants as { name, lesson } (name)}<option value={name}>{name}: {lesson}</option>{/each}
            </select>
          </label>
        {/if}
        {#if problem}<p class="bad" role="alert">{problem}</p>{/if}
        <button class="button main">open {chosen.name}</button>
        {#if chosen.constants.length > 0}<h3>constants</h3>{/if}
        {#each chosen.constants as { name, about, domain } (name)}
          <label>
            <span><code>{name}</code> <span class="soft small">{about}: {domain}</span></span>
            <input
              class="field mono"
              value={set[name] ?? preset[name] ?? writtenOf(name)}
              oninput={(event) => (set[name] = event.currentTarget.value)}
            />
          </label>
        {/each}
      </form>
    {/if}
  </div>
</Sheet>

<style>
  .columns {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(18rem, 100%), 1fr));
    gap: var(--s5);
  }
  .models ul {
    margin-block-start: var(--s2);
  }
  .model {
    display: block;
    width: 100%;
    padding: var(--s2);
    border: 0;
    border-radius: var(--radius);
    background: none;
    text-align: start;
  }
  .model:hover {
    background: var(--hover);
  }
  .model[aria-pressed="true"] {
    background: var(--accent-wash);
    box-shadow: inset 2px 0 var(--accent);
  }
  .model .small {
    display: block;
  }
  form {
    display: grid;
    gap: var(--s3);
    align-content: start;
  }
  form label {
    display: grid;
    gap: var(--s1);
  }
  @media (min-width: 700px) {
    /* Each column scrolls by itself, so that the form starts in view for the last model too. */
    .models,
    form {
      max-height: min(40rem, 100dvh - 10rem);
      padding: var(--s1);
      overflow: auto;
    }
  }
</style>
