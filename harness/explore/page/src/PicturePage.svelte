<!-- An exported page with the hash `#picture`: only the step that breaks the property, for a frame in a report. -->
<script lang="ts">
  import CurrentPicture from "./picture/CurrentPicture.svelte";
  import ModelDrawing from "./picture/ModelDrawing.svelte";
  import { recordedServer, type Recorded } from "./recorded";
  import { provideSession, Session } from "./session.svelte";
  import { showRecorded } from "./start";

  let { recorded }: { recorded: Recorded } = $props();

  // svelte-ignore state_referenced_locally
  const session = provideSession(new Session(recordedServer(recorded)));
  const { model, here, start, failure, at } = $derived(session);

  async function open() {
    await showRecorded(session, recorded);
    await session.needTruths(recorded.path.states);
    await session.along((session.failure?.at ?? Infinity) - session.at);
  }

  /** Lets the report fit its frame. A report that is opened from a file has no origin to name. */
  function tellHeight(pictureHeight: number) {
    parent.postMessage({ pictureHeight }, "*");
  }

  void open();
</script>

<main aria-label="picture" bind:offsetHeight={null, tellHeight}>
  {#if session.notice}<p class={session.notice.kind}>{session.notice.text}</p>{/if}
  {#if model && here && start}
    <h1>
      {at === 0 ? "Initial state" : `After step ${at}: ${session.steps[at - 1]?.action}`}
      {#if failure}<span class="bad">✕ violated: {failure.property}</span>{/if}
    </h1>
    <CurrentPicture {model} {here} {start} whole={false} />
    {#if !start.picture}<ModelDrawing {model} />{/if}
  {/if}
</main>

<style>
  main {
    padding: var(--s3);
  }
  h1 {
    display: flex;
    flex-wrap: wrap;
    gap: 0 var(--s4);
    margin-bottom: var(--s2);
  }
</style>
