<!-- Draws a picture, and frames what differs from the one before. -->
<script lang="ts">
  import type { Message } from "../api";
  import Icon from "../ui/Icon.svelte";
  import Arrows from "./Arrows.svelte";
  import { compareFields, mostTelling } from "./compare";
  import Fields from "./Fields.svelte";
  import { namedIn } from "./owners";
  import { palette } from "./palette";
  import type { Picture } from "./picture";
  import Rows from "./Rows.svelte";
  import Table from "./Table.svelte";

  interface Props {
    picture: Picture;
    before: Picture;
    initial: Picture;
    /** The false clauses of the property that fails in this state. */
    broken: readonly string[];
    /** Whether to show everything, however much room it takes. */
    whole: boolean;
    /** Called for a click on a process or a message. */
    onpick: (what: number | Message, button: HTMLElement) => void;
  }
  let { picture, before, initial, broken, whole, onpick }: Props = $props();

  const MIN_PROCESS_WIDTH = 112;
  /** The number of a process's values, of messages, of cells and of a table's rows that are shown at first. */
  const FEW = 6;
  const colourOf = palette();

  let width = $state(0);
  const limit = $derived(whole ? Infinity : FEW);
  const names = $derived(picture.processes.map(({ name }) => name));
  const involved = $derived(broken.flatMap((clause) => namedIn(clause, names)));
  const columns = $derived(Math.min(names.length, Math.floor(width / MIN_PROCESS_WIDTH) || Infinity));
  const values = $derived(compareFields(picture.values, before.values, initial.values));
  // Beside the state of processes, variables that have their initial values are clutter.
  const brief = $derived(!whole && picture.processes.some(({ role, values }) => role !== null || values.length > 0));
  const shared = $derived(brief ? values.filter(({ untouched }) => !untouched) : values);
  const shownValues = $derived(mostTelling(shared, 3 * limit));
</script>

<div class="picture small" bind:clientWidth={width}>
  {#if names.length > 0}
    <ul class="processes" aria-label="processes" style:--columns={columns}>
      {#each picture.processes as { name, role, down, values }, index}
        {@const old = before.processes[index]}
        {@const first = initial.processes[index]}
        {@const fields = compareFields(values, old?.values ?? [], first?.values ?? [])}
        {@const colour =
          role === null || role === first?.role || down ? undefined : colourOf(role.replace(/[,(].*/, ""))}
        <li class:down class:coloured={colour} class:involved={involved.includes(index)} style:--colour={colour}>
          <button aria-haspopup="dialog" onclick={(event) => onpick(index, event.currentTarget)}>
            <strong>{name}</strong><Icon name="down" />
          </button>
          <p class="roles">
            {#if old?.role && old.role !== role}<del class="soft">{old.role}</del>{/if}
            {#if role !== null && !(down && /^(down|crashed)$/i.test(role))}<span class="role">{role}</span>{/if}
            {#if down}<span class="role open"><Icon name="crash" /> down</span>{/if}
          </p>
          <Fields fields={mostTelling(fields, limit)} />
          {#if fields.length > limit}<p class="soft">and {fields.length - limit} more</p>{/if}
          {#if involved.includes(index)}<p class="bad">✕ in the violation</p>{/if}
        </li>
      {/each}
    </ul>
  {/if}
  {#if picture.arrows.length > 0}
    <Arrows
      arrows={picture.arrows}
      before={before.arrows}
      processes={names}
      sideBySide={names.length > 0 && columns === names.length}
      {limit}
      {onpick}
    />
  {/if}
  {#if picture.rows.length > 0}<Rows rows={picture.rows} before={before.rows} {limit} />{/if}
  {#if shownValues.length > 0}<Fields fields={shownValues} inline broken={involved.length > 0 ? [] : broken} />{/if}
  {#if shared.length > shownValues.length}<p class="soft">and {shared.length - shownValues.length} more</p>{/if}
  {#if picture.tables.length > 0}
    <div class="tables">
      {#each picture.tables as table}
        <Table {table} before={before.tables.find(({ name }) => name === table.name)} {limit} />
      {/each}
    </div>
  {/if}
</div>

<style>
  .picture {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--s2);
  }
  .picture :global(ins) {
    padding: 0 0.2em;
    border: 1px solid var(--open);
    border-radius: 3px;
    background: var(--open-wash);
    box-decoration-break: clone;
    text-decoration: none;
  }
  .processes {
    display: grid;
    grid-template-columns: repeat(var(--columns), minmax(0, 1fr));
    gap: var(--s2);
  }
  li {
    position: relative;
    padding: var(--s1) 0.4rem;
    border: 2px solid var(--colour, var(--line));
    border-radius: var(--radius);
    background: var(--card);
  }
  li:hover {
    background: var(--tint);
  }
  .down {
    border: 2px dashed var(--edge);
    background: none;
  }
  .involved {
    border-color: var(--bad);
  }
  button {
    display: flex;
    align-items: center;
    justify-content: space-between;
    width: 100%;
    padding: 0;
    border: 0;
    background: none;
    text-align: start;
  }
  /* The whole box takes the click. */
  button::after {
    content: "";
    position: absolute;
    inset: 0;
  }
  .roles {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 2px var(--s1);
    margin-block: 2px;
  }
  .role {
    display: inline-flex;
    align-items: center;
    padding: 0 0.4rem;
    border-radius: var(--radius);
    background: var(--hover);
    font-size: var(--text);
  }
  .coloured .role {
    background: var(--colour);
    color: var(--card);
    font-weight: 600;
  }
  .tables {
    display: flex;
    flex-wrap: wrap;
    align-items: flex-start;
    gap: var(--s2) var(--s4);
  }
</style>
