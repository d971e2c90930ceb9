<!-- Finds a path to a state or a step. -->
<script lang="ts">
  import type { AskedFind, Found } from "../api";
  import { examplesOf } from "../examples";
  import { answerWords } from "../found";
  import { useSession } from "../session.svelte";
  import { wordsOf } from "../server";
  import { useUi } from "../ui.svelte";
  import Sheet from "../ui/Sheet.svelte";
  import Words from "../ui/Words.svelte";

  const session = useSession();
  const ui = useUi();

  let kind = $state<"predicate" | "claim" | "violation" | "deadlock">("predicate");
  let claim = $state("");
  let holds = $state(false);
  let most = $state<number | null>(null);
  let looking = $state<AbortController | null>(null);
  let problem = $state<string | null>(null);
  let found = $state.raw<Found | null>(null);

  const truths = $derived(session.here?.truths ?? []);
  const examples = $derived(session.model ? examplesOf(session.here, session.model) : []);
  const steps = $derived(session.model?.claims.filter((c) => !truths.some((t) => t.claim === c.name)) ?? []);
  const goal = $derived.by((): AskedFind["goal"] | null => {
    const [name, predicate] = claim.split("\n");
    switch (kind) {
      case "predicate":
        return ui.predicate.trim() ? { kind, text: ui.predicate } : null;
      case "claim":
        return name ? { kind, claim: name, ...(predicate ? { predicate } : {}), holds } : null;
      case "violation":
        return steps.some((c) => c.name === claim) ? { kind, claim } : null;
      case "deadlock":
        return { kind };
    }
  });

  $effect(() => () => looking?.abort());
  $effect(() => {
    void kind;
    claim = "";
  });
  // An answer belongs to its goal.
  $effect(() => {
    void goal;
    problem = null;
    found = null;
  });

  async function find(resume: boolean) {
    if (!goal || looking) return;
    looking = new AbortController();
    problem = null;
    found = null;
    try {
      const asked = { goal, ...(most === null ? {} : { states: most }) };
      found = await session.find(asked, { quick: !ui.shortest, resume }, looking.signal);
      if (!found.path) return;

      const text = [`${answerWords(found)}${found.remarks.length > 0 ? "." : ""}`, ...found.remarks].join(" ");
      session.notice = { kind: found.remarks.length > 0 ? "open" : "good", text };
      ui.show(null);
    } catch (error) {
      problem = looking.signal.aborted ? "stopped" : wordsOf(error);
    } finally {
      looking = null;
    }
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    void find(false);
  }
</script>

<Sheet title="find" onclose={() => ui.show(null)}>
  <form onsubmit={submit}>
    <p class="soft">find a path from this state to one where</p>
    <div class="row wrap" role="radiogroup" aria-label="what to find">
      <label class="row"><input type="radio" bind:group={kind} value="predicate" /> a predicate is true</label>
      <label class="row"><input type="radio" bind:group={kind} value="claim" /> a property is true or false</label>
      <label class="row"><input type="radio" bind:group={kind} value="violation" /> a step violates a property</label>
      <label class="row">
        <input type="radio" bind:group={kind} value="deadlock" /> no action is enabled: a deadlock
      </label>
    </div>

    {#if kind === "predicate"}
      <label for="predicate" class="unseen">predicate</label>
      <!-- svelte-ignore a11y_autofocus -->
      <textarea
        id="predicate"
        class="field mono"
        rows="2"
        autofocus
        spellcheck="false"
        bind:value={ui.predicate}
        aria-describedby="predicate-help"
        aria-invalid={problem !== null}
        placeholder={examples[0]?.text}
        onkeydown={(event) => {
          if (event.key === "Enter" && !event.shiftKey) {
            event.preventDefault();
            event.currentTarget.form?.requestSubmit();
          }
        }}></textarea>
      {#if problem}<p class="bad" role="alert">{problem}</p>{/if}
      <div id="predicate-help" class="small">
        <p class="soft">
          in CEL, with the state's fields, <code>action</code> and <code>kind</code> of the last step, and
          <code>properties["…"]</code>:
          <code>==</code> <code>!=</code> <code>&lt;</code> <code>&amp;&amp;</code> <code>||</code> <code>!</code>
          <code>in</code> <code>size(x)</code> <code>x.all(e, …)</code> <code>x.exists(e, …)</code>. Examples:
        </p>
        <ul>
          {#each examples as example (example.text)}
            <li>
              <button type="button" class="button small" onclick={() => (ui.predicate = example.text)}>
                <code>{example.text}</code>
              </button>
              <span class="soft">{example.about}</span>
            </li>
          {/each}
        </ul>
      </div>
    {:else if kind === "claim"}
      <div class="row wrap">
        <select class="field grow" bind:value={claim} aria-label="property" required>
          <option value="">choose a property</option>
          {#each truths as { claim, predicate, kind } (`${claim} ${predicate}`)}
            <option value={`${claim}\n${predicate}`}>
              {claim}{predicate === "state" ? "" : `, ${predicate}`} ({kind})
            </option>
          {/each}
        </select>
        <label class="row"><input type="radio" bind:group={holds} value={true} /> is true</label>
        <label class="row"><input type="radio" bind:group={holds} value={false} /> is false</label>
      </div>
    {:else if kind === "violation"}
      <select class="field" bind:value={claim} aria-label="property" required>
        <option value="">choose a property</option>
        {#each steps as { name, kind } (name)}
          <option value={name}>{name} ({kind})</option>
        {/each}
      </select>
    {/if}

    {#if problem && kind !== "predicate"}<p class="bad" role="alert">{problem}</p>{/if}
    <div class="row wrap">
      <button class="button main" disabled={!goal || looking !== null}>{looking ? "searching" : "find"}</button>
      {#if looking}<button type="button" class="button" onclick={() => looking?.abort()}>stop</button>{/if}
      <label class="row soft">
        search at most <input class="field most" type="number" min="1" bind:value={most} placeholder="the default" /> states
      </label>
      <label class="row soft" title="Otherwise the search ends at the first path, which random walks may find.">
        <input type="checkbox" bind:checked={ui.shortest} /> keep looking for a shortest path
      </label>
    </div>
    {#if found}
      <div class="answer" {@attach (answer) => answer.scrollIntoView({ block: "nearest" })}>
        <div role="status">
          {#each found.remarks as remark}<p class="remark"><Words text={remark} /></p>{/each}
          <p>{answerWords(found)}</p>
        </div>
        {#if found.resumable}
          <button type="button" class="button" onclick={() => find(true)}>continue the search</button>
        {/if}
      </div>
    {/if}
  </form>
</Sheet>

<style>
  form {
    display: grid;
    gap: var(--s3);
  }
  label.row {
    gap: var(--s1);
  }
  ul {
    display: grid;
    gap: var(--s1);
    margin-block-start: var(--s1);
  }
  .button code {
    white-space: normal;
    text-align: start;
  }
  .answer {
    display: grid;
    justify-items: start;
    gap: var(--s2);
    scroll-margin: var(--s4);
  }
  .remark {
    margin-bottom: var(--s2);
    padding: var(--s2);
    border-radius: var(--radius);
    background: var(--open-wash);
  }
  .most {
    width: 7rem;
  }
</style>
