<!-- Draws a picture, and frames what differs from the one before. -->
<script lang="ts">
  import type { Message } from "../api";
  import Icon from "../ui/Icon.svelte";
  import Words from "../ui/Words.svelte";
  import { compareFields, mostTelling } from "./compare";
  import { TAG } from "./derive";
  import Fields from "./Fields.svelte";
  import Messages from "./Messages.svelte";
  import { namedIn } from "./owners";
  import { palette } from "./palette";
  import type { Arrow, Picture, Process } from "./picture";
  import Relations from "./Relations.svelte";
  import Ring from "./Ring.svelte";
  import Rows from "./Rows.svelte";
  import Table from "./Table.svelte";

  interface Props {
    names: string[];
    picture: Picture;
    before: Picture;
    initial: Picture;
    /** The messages in flight, now and before the step. */
    messages: Message[];
    messagesBefore: Message[];
    /** Whether the picture is derived from the state. A model's own is never shortened. */
    isDerived: boolean;
    /** Whether a property fails here, so that notes and highlights show a violation. */
    violated: boolean;
    /** The false clauses of the property that fails in this state. */
    broken: readonly string[];
    /** Whether to show everything, however much room it takes. */
    whole: boolean;
    /** Called for a click on a process or a message. */
    onpick?: (what: number | Message, button: HTMLElement) => void;
  }
  let { names, picture, before, initial, messages, messagesBefore, isDerived, violated, broken, whole, onpick }: Props =
    $props();

  const MIN_PROCESS_WIDTH = 112;
  /** The number of a process's values, of messages, of cells and of a table's rows that are shown at first. */
  const FEW = 6;
  /** A role that only says that the process is down. */
  const DOWN = /^(down|crashed)$/i;
  const roleColour = palette();
  const colourOf = palette();

  let width = $state(0);
  const limit = $derived(whole || !isDerived ? Infinity : FEW);
  const involved = $derived(broken.flatMap((clause) => namedIn(clause, names)));
  /** The number of lines that the boxes of the processes need. They fill those evenly. */
  const lines = $derived(Math.ceil(names.length / (Math.floor(width / MIN_PROCESS_WIDTH) || names.length)));
  const columns = $derived(Math.ceil(names.length / lines));
  const sideBySide = $derived(names.length > 0 && columns === names.length);
  const values = $derived(compareFields(picture.values, before.values, initial.values));
  // Beside the state of processes, variables that have their initial values are clutter. So is the name of a struct.
  const brief = $derived(
    isDerived && !whole && picture.processes.some(({ role, values }) => role !== null || values.length > 0),
  );
  const shared = $derived(values.filter(({ name, untouched }) => !untouched || !(brief || name === TAG)));
  const shownValues = $derived(mostTelling(shared, 3 * limit));
  const addressed = $derived(messages.filter(isArrow));

  // Messages come and go with most steps. Room for one remains, so that the parts below keep their places.
  const MAX_KEPT_HEIGHT = 48;
  let arrowsHeight = $state(0);
  function keepRoom(height: number) {
    arrowsHeight = Math.min(height, MAX_KEPT_HEIGHT);
  }

  function isArrow({ from, to }: Message): boolean {
    return sideBySide && to !== null && to !== from;
  }

  function placeOf({ from, to }: Arrow) {
    if (!sideBySide || from === to || Math.max(from, to) >= names.length) return "list";
    return from < to ? "above" : "below";
  }
</script>

{#snippet relations(place: ReturnType<typeof placeOf>)}
  <Relations
    arrows={picture.arrows.filter((arrow) => placeOf(arrow) === place)}
    before={before.arrows}
    {names}
    {place}
  />
{/snippet}

{#snippet inFlight(messages: Message[], asArrows: boolean)}
  {#if messages.length > 0}
    <Messages {messages} before={messagesBefore} processes={names} {asArrows} limit={whole ? Infinity : FEW} {onpick} />
  {/if}
{/snippet}

<div class={["picture small", { violated }]} bind:clientWidth={width}>
  {#if picture.notes.length > 0}
    <ul class="notes" aria-label={violated ? "violation" : "notes"}>
      {#each picture.notes as note}<li class="signed"><Words text={note} /></li>{/each}
    </ul>
  {/if}
  {#if names.length > 0}
    <div>
      {@render relations("above")}
      <ul class="processes" aria-label="processes" style:--columns={columns}>
        {#each names as name, index}
          {const {
            role = null,
            down,
            values = [],
            highlighted,
          } = $derived<Partial<Process>>(picture.processes[index] ?? {})}
          {const marked = $derived(highlighted || involved.includes(index))}
          {const old = $derived(before.processes[index])}
          {const first = $derived(initial.processes[index])}
          {const fields = $derived(compareFields(values, old?.values ?? [], first?.values ?? []))}
          {const colour = $derived(
            role === null || role === first?.role || down ? undefined : roleColour(role.replace(/[,(].*/, "")),
          )}
          {const bare = $derived(role === null && !old?.role && !down && !old?.down && !marked && fields.length === 0)}
          <li class={{ bare, down, coloured: colour, highlighted: marked }} style:--colour={colour}>
            <button aria-haspopup="dialog" disabled={!onpick} onclick={(event) => onpick?.(index, event.currentTarget)}>
              <strong>{name}</strong>{#if marked}<span class="signed grow"></span>{/if}{#if onpick}<Icon
                  name="down"
                />{/if}
            </button>
            <p class="roles">
              {#if old?.role && old.role !== role}<del class="soft">{old.role}</del>{/if}
              {#if old?.down && !down && !DOWN.test(old.role ?? "")}<del class="soft">down</del>{/if}
              {#if role !== null && !(down && DOWN.test(role))}<span class="role">{role}</span>{/if}
              {#if down}<span class="role open"><Icon name="crash" /> down</span>{/if}
            </p>
            <Fields fields={mostTelling(fields, limit)} />
            {#if fields.length > limit}<p class="soft">and {fields.length - limit} more</p>{/if}
            {#if involved.includes(index)}<p class="bad">in the violation</p>{/if}
          </li>
        {/each}
      </ul>
      {@render relations("below")}
    </div>
  {/if}
  {@render relations("list")}
  {#if addressed.length > 0 || arrowsHeight > 0}
    <div class="arrows" style:min-height="{arrowsHeight}px" bind:clientHeight={null, keepRoom}>
      {@render inFlight(addressed, true)}
    </div>
  {/if}
  {#if picture.rings.length + picture.rows.length + picture.tables.length > 0}
    <div class="parts">
      {#each picture.rings as ring}
        <Ring {ring} before={before.rings.find(({ name }) => name === ring.name)} {colourOf} />
      {/each}
      {#if picture.rows.length > 0}<Rows rows={picture.rows} before={before.rows} {limit} {colourOf} />{/if}
      {#each picture.tables as table}
        <Table {table} before={before.tables.find(({ name }) => name === table.name)} {limit} {colourOf} />
      {/each}
    </div>
  {/if}
  {#if shownValues.length > 0}<Fields fields={shownValues} inline broken={involved.length > 0 ? [] : broken} />{/if}
  {#if shared.length > shownValues.length}<p class="soft">and {shared.length - shownValues.length} more</p>{/if}
  {@render inFlight(
    messages.filter((message) => !isArrow(message)),
    false,
  )}
</div>

<style>
  .picture {
    --highlight: var(--ink);
    --sign: "◆";
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--s2);
  }
  .violated {
    --highlight: var(--bad);
    --sign: "✕";
  }
  /* A note and the parts that it concerns have the same sign. */
  .picture :global(.signed::before) {
    content: var(--sign);
    margin-inline-end: 0.35em;
    color: var(--highlight);
    font-weight: 600;
  }
  .notes {
    padding: var(--s1) var(--s2);
    border-inline-start: 3px solid var(--highlight);
    background: var(--card);
    font-size: var(--text);
  }
  /* The explanation stays in view while the picture scrolls to the highlighted parts. */
  .violated .notes {
    position: sticky;
    z-index: 2;
    top: 0;
    background: var(--bad-wash);
  }
  .violated .notes li:first-child {
    font-weight: 600;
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
  .processes li {
    position: relative;
    padding: var(--s1) 0.4rem;
    border: 2px solid var(--line);
    border-radius: var(--radius);
    background: var(--card);
  }
  /* A process of which nothing is known gets no card. Its name still offers its actions, and anchors its messages. */
  .processes .bare {
    align-self: end;
    padding-block: 0;
    border-color: transparent;
    background: none;
  }
  .bare button {
    justify-content: center;
  }
  .processes li:has(:enabled):hover {
    background: var(--tint);
  }
  .processes .down {
    border: 2px dashed var(--edge);
    background: none;
  }
  .processes .highlighted {
    border-color: var(--highlight);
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
    gap: var(--s1);
  }
  button:disabled {
    opacity: 1;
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
  button .signed {
    min-width: 1em;
  }
  /* Messages must not push the highlighted rows out of view. */
  .violated .arrows {
    order: 1;
  }
  .parts {
    display: flex;
    flex-wrap: wrap;
    align-items: flex-start;
    gap: var(--s2) var(--s4);
  }
</style>
