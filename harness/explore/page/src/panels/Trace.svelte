<!-- The trail through the model, in several views. -->
<script lang="ts">
  import SpaceTime from "../diagram/SpaceTime.svelte";
  import ModelDrawing from "../picture/ModelDrawing.svelte";
  import { useSession, type Tab } from "../session.svelte";
  import Stories from "../stories/Stories.svelte";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import Words from "../ui/Words.svelte";
  import Banner from "./Banner.svelte";
  import Branches from "./Branches.svelte";
  import CodeView from "./CodeView.svelte";
  import GraphView from "./GraphView.svelte";
  import PictureView from "./PictureView.svelte";
  import Play from "./Play.svelte";
  import Steps from "./Steps.svelte";

  const session = useSession();
  const ui = useUi();

  const names: Tab[] = EXPORTED ? ["diagram", "steps", "branches"] : ["diagram", "steps", "graph", "branches", "code"];
  const words = $derived(session.trail[session.at]?.step?.action ?? "initial state");
  /** Whether this is the first screen, which introduces the model. */
  const isFresh = $derived(session.tab === "diagram" && session.steps.length === 0 && !session.counterexample);
  // A run of the code stays while other views are looked at.
  let codeOpened = $state(false);
  $effect(() => {
    if (session.tab === "code" && ui.hasAllModels) codeOpened = true;
  });

  function select(at: number) {
    const node = session.trail[at];
    if (node) void session.next(() => session.go(node.key));
  }

  /** What can befall a process is listed beside. */
  function showFaults(process: number) {
    ui.faults = true;
    ui.filter = session.model?.processes[process] ?? "";
    ui.panel = "actions";
  }

  function press(event: KeyboardEvent) {
    const by = event.key === "ArrowRight" ? 1 : event.key === "ArrowLeft" ? -1 : 0;
    if (by === 0) return;
    event.preventDefault();
    event.stopPropagation();
    const to = names[(names.indexOf(session.tab) + by + names.length) % names.length];
    if (!to) return;
    session.tab = to;
    document.getElementById(`tab-${to}`)?.focus();
  }
</script>

<section class="panel" aria-labelledby="trace-title">
  <header>
    <h2 id="trace-title" class="unseen">trace</h2>
    <div class="row">
      <div class="tabs row" role="tablist" aria-label="views of the trace">
        {#each names as name (name)}
          <button
            id="tab-{name}"
            role="tab"
            aria-selected={session.tab === name}
            aria-controls="view"
            tabindex={session.tab === name ? 0 : -1}
            onclick={() => (session.tab = name)}
            onkeydown={press}
          >
            {name}
          </button>
        {/each}
      </div>
      <span class="grow"></span>
      <Play />
      <button class="button quiet sign far" title="to the start (home)" onclick={() => session.along(-Infinity)}>
        <Icon name="start" label="to the start" />
      </button>
      <button
        class="button quiet sign"
        title="previous step (←)"
        disabled={session.at <= 0}
        onclick={() => session.along(-1)}
      >
        <Icon name="back" label="previous step" />
      </button>
      <span class="stand soft">{session.at}/{session.steps.length}</span>
      <button
        class="button quiet sign"
        title="next step (→)"
        disabled={session.at >= session.steps.length}
        onclick={() => session.along(1)}
      >
        <Icon name="forward" label="next step" />
      </button>
      <button class="button quiet sign far" title="to the end (end)" onclick={() => session.along(Infinity)}>
        <Icon name="end" label="to the end" />
      </button>
    </div>
  </header>
  <Banner />
  {#if isFresh && session.model?.about}<p class="about"><Words text={session.model.about} /></p>{/if}
  {#if session.model && session.here && session.start && session.tab === "diagram"}
    {#key session.start}<PictureView model={session.model} here={session.here} start={session.start} />{/key}
  {/if}
  {#if session.tab === "graph"}<p class="now"><span class="soft">{session.at}</span> {words}</p>{/if}
  <div class="views">
    <div id="view" class="view" role="tabpanel" aria-labelledby="tab-{session.tab}">
      {#if session.model && session.here}
        {#if !EXPORTED && isFresh && session.stories.stories.length > 0}
          <div class="note" role="group" aria-labelledby="stories-title">
            <h3 id="stories-title">Play a story</h3>
            <Stories />
          </div>
        {:else if session.tab === "diagram"}
          <SpaceTime
            processes={session.model.processes}
            steps={session.steps}
            initial={session.initialMessages}
            at={session.at}
            loop={session.loop}
            hovered={ui.hovered}
            marks={session.marks}
            failure={session.failure}
            onselect={select}
            onhover={(at) => (ui.hovered = at)}
            onfault={showFaults}
          />
        {:else if session.tab === "steps"}
          <Steps />
        {:else if session.tab === "branches"}
          <Branches />
        {:else if session.tab === "graph"}
          <GraphView />
        {/if}
      {/if}
      {#if codeOpened}<div class="kept" hidden={session.tab !== "code"}><CodeView /></div>{/if}
    </div>
    {#if session.model && session.start && !session.start.picture && session.tab === "diagram"}
      {#key session.start}<div class="drawing"><ModelDrawing model={session.model} /></div>{/key}
    {/if}
  </div>
</section>

<style>
  header {
    padding-block: 0;
  }
  .tabs {
    flex: 0 1 auto;
    gap: 0;
    overflow-x: auto;
    scrollbar-width: none;
  }
  [role="tab"] {
    min-height: calc(var(--control) + 0.75rem);
    padding: 0 var(--s2);
    border: 0;
    border-bottom: 2px solid transparent;
    background: none;
    color: var(--soft);
    white-space: nowrap;
  }
  [role="tab"]:hover {
    color: var(--ink);
  }
  [role="tab"][aria-selected="true"] {
    border-color: var(--accent);
    color: var(--ink);
    font-weight: 600;
  }
  [role="tab"]:focus-visible {
    outline-offset: -2px;
  }
  header .row {
    gap: 0;
  }
  .stand {
    min-width: 3.5rem;
    text-align: center;
  }
  .about {
    padding: var(--s3);
    border-bottom: 1px solid var(--line);
    font-size: var(--large);
  }
  h3 {
    margin-bottom: var(--s2);
    font-size: var(--large);
  }
  .kept {
    display: flex;
    flex: 1;
    flex-direction: column;
    min-height: 0;
  }
  .kept[hidden] {
    display: none;
  }
  @media (max-width: 699px) {
    .far,
    .stand {
      display: none;
    }
  }
  .now {
    flex: none;
    padding: var(--s1) var(--s3);
    border-bottom: 1px solid var(--line);
    background: var(--paper);
  }
  .now .soft {
    display: inline-block;
    min-width: 1.5rem;
  }
  .views {
    display: grid;
    flex: 1;
    grid-template: minmax(0, 1fr) fit-content(75%) / minmax(0, 1fr);
    min-height: 24%;
  }
  .drawing {
    min-height: 0;
  }
  .view {
    position: relative;
    display: flex;
    flex-direction: column;
    overflow: auto;
  }
</style>
