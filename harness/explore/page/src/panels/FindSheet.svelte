<!-- The shortest path to whatever is asked for. -->
<script lang="ts">
  import { labelOf } from "../labels";
  import type { AskedFind } from "../api";
  import { examplesOf } from "../examples";
  import { useSession } from "../session.svelte";
  import { wordsOf } from "../server";
  import { count, timeInWords } from "../words";
  import { useUi } from "../ui.svelte";
  import Sheet from "../ui/Sheet.svelte";

  const session = useSession();
  const ui = useUi();

  let kind = $state<"predicate" | "claim" | "violation" | "deadlock">("predicate");
  let claim = $state("");
  let holds = $state(false);
  let most = $state<number | null>(null);
  let looking = $state<AbortController | null>(null);
  let problem = $state<string | null>(null);
  let answer = $state<string | null>(null);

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
    problem = null;
    answer = null;
  });

  async function find(event: SubmitEvent) {
    event.preventDefault();
    if (!goal) return;
    looking = new AbortController();
    problem = null;
    answer = null;
    try {
      const { path, looked_at, exhaustive, seconds, failed, why } = await session.find(
        goal,
        most ?? undefined,
        looking.signal,
      );
      const looked = `searched ${count(looked_at, "state")} in ${timeInWords(seconds)}`;
      answer = path
        ? `found after ${count(path.steps.length, "step")}; ${looked}`
        : exhaustive
          ? `there is none: ${looked}, all that are reachable from here`
          : `none found yet: ${looked}, and there are more`;
      if (failed > 0) {
        answer += `; the predicate could not be evaluated ${failed === 1 ? "once" : `${failed.toLocaleString("en")} times`}, and counted as false then${why ? `: ${why}` : ""}`;
      }
      if (!path) return;
      session.notice = { kind: "good", text: answer };
      ui.show(null);
    } catch (error) {
      problem = looking.signal.aborted ? "stopped" : wordsOf(error);
    } finally {
      looking = null;
    }
  }
</script>

<Sheet title="find" onclose={() => ui.show(null)}>
  <form onsubmit={find}>
    <p class="soft">find the shortest path from this state to one where</p>
    <div class="row wrap" role="radiogroup" aria-label="what to find">
      <label class="row"><input type="radio" bind:group={kind} value="predicate" /> a predicate is true</label>
      <label class="row"><input type="radio" bind:group={kind} value="claim" /> a property is true or false</label>
      <label class="row"><input type="radio" bind:group={kind} value="violation" /> a step violates a property</label>
      <label class="row"
        ><input type="radio" bind:group={kind} value="deadlock" /> no action is enabled: a deadlock</label
      >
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
              <button type="button" class="button small" onclick={() => (ui.predicate = example.text)}
                ><code>{example.text}</code></button
              >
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
            <option value={`${claim}\n${predicate}`}
              >{labelOf(claim)}{predicate === "state" ? "" : `, ${predicate}`} ({kind})</option
            >
          {/each}
        </select>
        <label class="row"><input type="radio" bind:group={holds} value={true} /> is true</label>
        <label class="row"><input type="radio" bind:group={holds} value={false} /> is false</label>
      </div>
    {:else if kind === "violation"}
      <select class="field" bind:value={claim} aria-label="property" required>
        <option value="">choose a property</option>
        {#each steps as { name, kind } (name)}
          <option value={name}>{labelOf(name)} ({kind})</option>
        {/each}
      </select>
    {/if}

    {#if problem && kind !== "predicate"}<p class="bad" role="alert">{problem}</p>{/if}
    <div class="row wrap">
      <button class="button main" disabled={!goal || looking !== null}>{looking ? "searching" : "find"}</button>
      {#if looking}<button type="button" class="button" onclick={() => looking?.abort()}>stop</button>{/if}
      <label class="row soft"
        >search at most <input class="field most" type="number" min="1" bind:value={most} placeholder="the default" /> states</label
      >
      {#if answer}<p class="grow" role="status">{answer}</p>{/if}
    </div>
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
  .most {
    width: 7rem;
  }
</style>
