<!-- The real check of what is open: started, followed and stopped from here. -->
<script lang="ts">
  import { useCheck } from "../check.svelte";
  import { changedSettings, isForStepping, settingsInWords } from "../constants";
  import { useSession } from "../session.svelte";
  import { useUi } from "../ui.svelte";
  import { bytesInWords, timeInWords, whole } from "../words";
  import Icon from "../ui/Icon.svelte";
  import Sheet from "../ui/Sheet.svelte";
  import Verdict from "../ui/Verdict.svelte";
  import Words from "../ui/Words.svelte";
  import CheckBound from "./CheckBound.svelte";

  const session = useSession();
  const check = useCheck();
  const ui = useUi();

  let seconds = $state<number | null>(null);
  const model = $derived(session.model);
  const changed = $derived(settingsInWords(changedSettings(ui.models, model)));
  const stepping = $derived(model !== null && isForStepping(ui.models, model, session.stories.stepping));
  const status = $derived(check.status);
  const progress = $derived(status?.progress);
  const goes = $derived(check.gone ? "gone" : (status?.state ?? "none"));
  /** Whether all of the bound was looked at: only then an action that was not seen never happens. */
  const decided = $derived(goes === "done" && status?.verdict !== "incomplete");
  const most = $derived(Math.max(1, ...(status?.actions.map((a) => a.generated) ?? [])));

  function start(event: SubmitEvent) {
    event.preventDefault();
    void check.start(seconds ? { seconds } : {});
  }
  async function openIt(id: string) {
    ui.show(null);
    await session.openCounterexample(() => session.server.counterexample(id), id);
  }
</script>

<Sheet title="check" wide onclose={() => ui.show(null)}>
  {#if model && changed && !decided && goes !== "running" && goes !== "paused"}<CheckBound {model} {stepping} />{/if}
  <form class="row wrap head" onsubmit={start}>
    {#if goes === "running"}
      <button class="button" type="button" onclick={() => check.steer("pause")}><Icon name="pause" />pause</button>
      <button class="button" type="button" onclick={() => check.steer("stop")}><Icon name="stop" />stop</button>
    {:else if goes === "paused"}
      <button class="button main" type="button" onclick={() => check.steer("resume")}>
        <Icon name="play" />resume
      </button>
      <button class="button" type="button" onclick={() => check.steer("stop")}><Icon name="stop" />stop</button>
    {:else if goes !== "gone"}
      <!-- Enter starts the check. Once it is done, Enter closes the dialog and the verdict stays. -->
      <!-- svelte-ignore a11y_autofocus -->
      <button class={["button", { main: !stepping }]} autofocus={goes !== "done"}>
        <Icon name="play" />{goes !== "none" ? "check again" : stepping ? "check these constants" : "check"}
      </button>
      <label class="row soft">
        time limit <input class="field" type="number" min="1" bind:value={seconds} placeholder="none" /> seconds
      </label>
    {/if}
    <p class="grow">
      {model?.model} at {model?.bound}{changed && ` with ${changed}`}{model?.mutant ? `, mutant ${model.mutant}` : ""}
    </p>
  </form>

  <p class="words" role="status">
    {#if goes === "gone"}
      <span class="bad">the server does not answer; retrying. If it was stopped, the check was too.</span>
    {:else if status?.words}
      <strong class={status.verdict === "ok" ? "good" : status.verdict === "violated" ? "bad" : "open"}>
        <Words text={status.words} />
      </strong>
    {:else if goes === "running" || goes === "paused"}
      no verdict yet: {goes}{progress ? `, ${progress.phase}` : ""}
    {:else if status?.error}
      <span class="bad">no verdict: <Words text={status.error} /></span>
    {:else}
      <span class="soft">not yet checked: a verdict needs all states of this bound</span>
    {/if}
  </p>
  {#if check.problem}<p class="bad" role="alert">{check.problem}</p>{/if}

  {#if progress}
    {#if goes === "gone"}<p class="soft">last status:</p>{/if}
    <dl class={{ soft: goes === "gone" }}>
      <div>
        <dt>distinct states</dt>
        <dd>{whole(progress.distinct)}</dd>
      </div>
      <div>
        <dt>generated states</dt>
        <dd>{whole(progress.generated)}</dd>
      </div>
      {#if progress.queue !== null}<div>
          <dt>states in the queue</dt>
          <dd>{whole(progress.queue)}</dd>
        </div>{/if}
      <div>
        <dt>depth</dt>
        <dd>{progress.depth}</dd>
      </div>
      <div>
        <dt>states per second</dt>
        <dd>{whole(progress.rate)}</dd>
      </div>
      <div>
        <dt>memory</dt>
        <dd>{bytesInWords(progress.memory)}</dd>
      </div>
      <div>
        <dt>time</dt>
        <dd>{timeInWords(progress.seconds)}</dd>
      </div>
    </dl>
  {/if}

  <h3>properties</h3>
  <ul class="list">
    {#each status?.properties ?? [] as property (property.name)}
      <li class="row wrap">
        <span class="grow">{property.name} <span class="tag">{property.kind}</span></span>
        <Verdict verdict={property.verdict} expected={property.expected} />
        {#if property.counterexample}
          {const id = $derived(property.counterexample)}
          <button class="button small" onclick={() => openIt(id)}>open the counterexample</button>
        {/if}
      </li>
    {/each}
  </ul>

  {#if status && status.actions.length > 0}
    <h3>actions</h3>
    <table>
      <thead>
        <tr><th scope="col">action</th><th scope="col">steps</th><th scope="col">distinct states</th><td></td></tr>
      </thead>
      <tbody>
        {#each status.actions as { name, generated, distinct } (name)}
          <tr class={{ never: generated === 0 && decided }}>
            <th scope="row">{name}</th>
            <td>{generated > 0 ? whole(generated) : decided ? "never" : "–"}</td>
            <td>{distinct === null ? "" : distinct > 0 || decided ? whole(distinct) : "–"}</td>
            <td class="bar"><span style:width={`${(100 * generated) / most}%`}></span></td>
          </tr>
        {/each}
      </tbody>
    </table>
  {/if}
</Sheet>

<style>
  label .field {
    width: 6.5rem;
  }
  .words {
    margin-block: var(--s3);
  }
  dl {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(8rem, 1fr));
    gap: var(--s2) var(--s4);
    margin-block-end: var(--s4);
  }
  dt {
    color: var(--soft);
    font-size: var(--small);
  }
  dd {
    font-size: var(--large);
  }
  h3 {
    margin-block: var(--s3) var(--s1);
  }
  .list li {
    padding-block: var(--s1);
    border-bottom: 1px solid var(--line);
  }
  table {
    width: 100%;
    border-collapse: collapse;
  }
  th,
  td {
    padding: 0.15rem var(--s3) 0.15rem 0;
    border-bottom: 1px solid var(--line);
    font-weight: 400;
    text-align: end;
  }
  th:first-child {
    text-align: start;
  }
  thead th {
    color: var(--soft);
    font-size: var(--small);
  }
  .never {
    color: var(--open);
  }
  .bar {
    width: 35%;
    padding: 0;
  }
  .bar span {
    display: block;
    height: 0.5rem;
    border-radius: 1px;
    background: var(--accent);
  }
</style>
