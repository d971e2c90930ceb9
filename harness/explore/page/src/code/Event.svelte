<!-- One event of the code beside the model: what explains it, and where the two differ. -->
<script lang="ts">
  import type { Run } from "../api";
  import ValueTree from "../panels/ValueTree.svelte";
  import Inline from "../ui/Inline.svelte";
  import { fields, modelBefore } from "./fields";

  interface Props {
    run: Run;
    /** The index of the event. */
    index: number;
    /** The instance to show, or null for each that it concerns. */
    instance: number | null;
  }
  let { run, index, instance }: Props = $props();

  /** An event may concern many instances, and each brings a table. */
  const CHUNK = 8;
  const ALLOWED = 50;
  let room = $state(CHUNK);
  let whole = $state(false);
  const event = $derived(run.events[index]);
  const concerned = $derived(event?.instances.filter((one) => instance === null || one.instance === instance) ?? []);
  // What the model would have allowed tells why, and in better order.
  const told = $derived(concerned.some(({ allowed }) => allowed.length > 0));
  /** No level of headings is left out where the instance is not named. */
  const level = $derived(run.instances.length > 1 ? "h5" : "h4");
  const most = $derived(whole ? 8000 : 140);
</script>

{#if event !== undefined}
  <h3>{event.event}</h3>
  {#if index === run.diverges_at && run.why !== null && !told}<p class="why">{run.why}</p>{/if}
  {#each concerned.slice(0, room) as one (one.instance)}
    {const rows = $derived(fields(run, index, one))}
    {const name = $derived(run.instances[one.instance]?.name ?? `instance ${one.instance}`)}
    {const [nearest] = $derived(one.allowed)}
    <section aria-label={name}>
      {#if run.instances.length > 1}<h4>{name}</h4>{/if}
      <p class="explained">
        {#if one.model === null}
          <span class="bad">no action of the model explains this</span>
        {:else if run.verdict === "unchecked"}
          <span class="soft">as the file records it</span>
        {:else if one.explained_by.length === 0}
          <span class="soft">stuttering step</span>
        {:else}
          <span class="soft">the model:</span>
          {#each one.explained_by as action, n (n)}<span class="action">{action}</span>{/each}
        {/if}
      </p>
      {#if rows.length > 0}
        <table>
          <thead>
            <tr><th scope="col">field</th><th scope="col">code</th><th scope="col">model</th></tr>
          </thead>
          <tbody>
            {#each rows as { name, code, codeBefore, model, differs }, n (n)}
              <tr class={{ differs, first: differs && n === 0 }}>
                <th scope="row">
                  {name}
                  {#if differs}<span class="flag">{n === 0 ? "first difference" : "differs"}</span>{/if}
                </th>
                <td>
                  {#if code === undefined}<span class="soft">not recorded</span>
                  {:else}<Inline now={code} before={codeBefore ?? code} {most} />{/if}
                </td>
                <td>
                  {#if model === undefined}<span class="soft">
                      {one.model === null && !nearest ? "unknown" : "agrees"}
                    </span>
                  {:else if model === null}<span class="soft">absent</span>
                  {:else}<Inline now={model} {most} />{/if}
                </td>
              </tr>
            {/each}
          </tbody>
        </table>
      {/if}
      {#if nearest !== undefined}
        <svelte:element this={level} class="sub">
          states that the model allows ({one.allowed.length}), nearest first
        </svelte:element>
        {#each one.allowed.slice(0, ALLOWED) as { actions, value, differs }, n (n)}
          <details open={n === 0}>
            <summary>
              {actions.length === 0 ? "stuttering step" : actions.join(", then ")}
              <span class="soft">{differs.length === 1 ? "1 difference" : `${differs.length} differences`}</span>
            </summary>
            <ul>
              {#each differs as { words }, d (d)}<li>{words}</li>{/each}
            </ul>
            <ValueTree
              {value}
              before={modelBefore(run, index, one.instance)}
              changesOnly={false}
              label="allowed state"
            />
          </details>
        {/each}
        {#if one.allowed.length > ALLOWED}<p class="soft">{ALLOWED} of {one.allowed.length} are shown</p>{/if}
      {/if}
      {#if one.model !== null}
        <svelte:element this={level} class="sub">the model's state</svelte:element>
        <ValueTree
          value={one.model}
          before={modelBefore(run, index, one.instance)}
          changesOnly={false}
          label="the model's state"
        />
      {:else if modelBefore(run, index, one.instance) !== undefined}
        <details>
          <summary>the model's state before</summary>
          <ValueTree
            value={modelBefore(run, index, one.instance) ?? null!}
            before={undefined}
            changesOnly={false}
            label="the model's state before"
          />
        </details>
      {/if}
    </section>
  {:else}
    <p class="soft">
      {run.verdict === "unchecked" ? "the file records no states" : "this event concerns no instance of the model"}
    </p>
  {/each}
  {#if concerned.length > room}
    <button class="button quiet" type="button" onclick={() => (room += CHUNK)}>
      {concerned.length - room} more instances
    </button>
  {/if}
  <label class="small soft"><input type="checkbox" bind:checked={whole} /> long values in full</label>
{:else}
  <p class="soft">before the first event</p>
{/if}

<style>
  h3 {
    font-size: var(--text);
    font-weight: 600;
  }
  h4,
  .sub {
    margin: var(--s2) 0 var(--s1);
    font-size: var(--small);
    font-weight: 600;
  }
  .sub {
    color: var(--soft);
  }
  section {
    margin-block: var(--s2) var(--s4);
  }
  .why {
    margin-block: var(--s1);
    padding: var(--s1) var(--s2);
    border-radius: var(--radius);
    background: var(--bad-wash);
    color: var(--bad);
  }
  .explained {
    display: flex;
    flex-wrap: wrap;
    gap: var(--s1) var(--s2);
    margin-bottom: var(--s2);
  }
  .action + .action::before {
    content: "then ";
    color: var(--soft);
  }
  table {
    width: 100%;
    border-collapse: collapse;
    table-layout: fixed;
  }
  th,
  td {
    padding: 3px var(--s2);
    border-top: 1px solid var(--line);
    text-align: left;
    vertical-align: top;
    font-weight: 400;
  }
  th:first-child {
    width: 26%;
    padding-left: 0;
  }
  tbody th {
    font-family: var(--mono);
    font-size: 0.92em;
    font-weight: 600;
  }
  thead th {
    border: 0;
    font-size: var(--small);
    color: var(--soft);
  }
  .differs > * {
    background: var(--bad-wash);
  }
  .first > :first-child {
    box-shadow: inset 2px 0 var(--bad);
    padding-left: var(--s2);
  }
  .flag {
    display: block;
    font-family: var(--sans);
    font-size: var(--small);
    font-weight: 400;
    color: var(--bad);
  }
  details {
    border-top: 1px solid var(--line);
    padding-block: 3px;
  }
  details ul {
    padding-left: var(--s3);
    color: var(--bad);
  }
  summary {
    cursor: pointer;
  }
</style>
