<!-- The page: a bar, and four panels that share one session. -->
<script lang="ts">
  import { Check, provideCheck } from "./check.svelte";
  import { press } from "./keys";
  import { Offer, provideOffer } from "./offer.svelte";
  import Actions from "./panels/Actions.svelte";
  import CheckSheet from "./panels/CheckSheet.svelte";
  import CompareSheet from "./panels/CompareSheet.svelte";
  import CounterexamplesSheet from "./panels/CounterexamplesSheet.svelte";
  import FindSheet from "./panels/FindSheet.svelte";
  import HelpSheet from "./panels/HelpSheet.svelte";
  import MorePanel from "./panels/MorePanel.svelte";
  import OpenSheet from "./panels/OpenSheet.svelte";
  import PanelBar from "./panels/PanelBar.svelte";
  import Properties from "./panels/Properties.svelte";
  import State from "./panels/State.svelte";
  import TopBar from "./panels/TopBar.svelte";
  import Trace from "./panels/Trace.svelte";
  import { begin, keepLink, loadAllModels } from "./start";
  import type { Recorded } from "./recorded";
  import type { Server } from "./server";
  import { provideSession, Session } from "./session.svelte";
  import StartPage from "./StartPage.svelte";
  import Stories from "./stories/Stories.svelte";
  import { provideUi, Ui } from "./ui.svelte";
  import Sheet from "./ui/Sheet.svelte";

  let { server, recorded = null }: { server: Server; recorded?: Recorded | null } = $props();

  // svelte-ignore state_referenced_locally
  const session = provideSession(new Session(server));
  // svelte-ignore state_referenced_locally
  const check = provideCheck(new Check(server));
  const ui = provideUi(new Ui());
  const offer = provideOffer(new Offer(session, ui));

  // svelte-ignore state_referenced_locally
  void begin(session, ui, recorded);
  $effect(() => keepLink(session, ui));
  $effect(() => {
    if (session.model) void check.of(session.model.case);
  });
  $effect(() => {
    const { model, tab } = session;
    if (ui.models === null) return;
    const isUnlisted = model !== null && !ui.models.models.some(({ name }) => name === model.model);
    if (isUnlisted || tab === "code" || ui.sheet === "open") void loadAllModels(session, ui);
  });
  // A narrow page shows one panel, and this one has the counterexample and the errors.
  $effect(() => {
    const { counterexample, notice } = session;
    if (counterexample !== null || (notice !== null && notice.kind !== "good")) ui.panel = "trace";
  });
  $effect(() => {
    document.documentElement.dataset["theme"] = ui.theme;
  });
  $effect(() => {
    const { model } = session;
    document.title = model && !ui.startPage ? `${model.model} at ${model.bound} · proofmark` : "proofmark";
  });
</script>

<svelte:window onkeydown={(event) => press(event, { session, ui, offer })} />

{#if !EXPORTED && ui.startPage}
  <StartPage models={ui.startPage} />
{:else}
  <a
    class="skip"
    href="#actions-title"
    onclick={(event) => {
      event.preventDefault();
      ui.panel = "actions";
      document.getElementById("filter")?.focus();
    }}
  >
    to the actions
  </a>
  <div class="page" data-panel={ui.panel}>
    <TopBar />
    <main aria-busy={session.busy}>
      <div class="place actions"><Actions /></div>
      <div class="place trace"><Trace /></div>
      <div class="place state"><State /></div>
      <div class="place properties"><Properties /></div>
      <div class="place more"><MorePanel /></div>
    </main>
    <PanelBar />
  </div>
  <p class="unseen" aria-live="polite">{session.said}</p>
{/if}

{#if ui.sheet === "open" && ui.hasAllModels}
  <OpenSheet />
{:else if ui.sheet === "stories"}
  <Sheet title="stories" wide onclose={() => ui.show(null)}><Stories /></Sheet>
{:else if ui.sheet === "find"}
  <FindSheet />
{:else if ui.sheet === "check"}
  <CheckSheet />
{:else if ui.sheet === "counterexamples"}
  <CounterexamplesSheet />
{:else if ui.sheet === "compare"}
  <CompareSheet />
{:else if ui.sheet === "help"}
  <HelpSheet />
{/if}

<style>
  .skip {
    position: absolute;
    z-index: 10;
    inset-inline-start: -100rem;
    padding: var(--s2) var(--s3);
    background: var(--card);
  }
  .skip:focus {
    inset-inline-start: var(--s2);
    inset-block-start: var(--s2);
  }
  .page {
    display: flex;
    flex-direction: column;
    height: 100dvh;
  }
  main {
    display: grid;
    flex: 1;
    gap: 1px;
    min-height: 0;
    background: var(--line);
    grid-template:
      "actions trace state" 3fr "actions trace properties" 2fr / minmax(18rem, 22fr) minmax(0, 52fr)
      minmax(20rem, 26fr);
  }
  .place {
    display: grid;
    min-width: 0;
    min-height: 0;
  }
  .actions {
    grid-area: actions;
  }
  .trace {
    grid-area: trace;
  }
  .state {
    grid-area: state;
  }
  .properties {
    grid-area: properties;
  }
  .more {
    display: none;
  }
  @media (max-width: 1099px) {
    main {
      grid-template: "actions trace" 1fr "properties state" 1fr / minmax(0, 45fr) minmax(0, 55fr);
    }
  }
  @media (max-width: 699px) {
    main {
      display: block;
    }
    .place {
      display: none;
      height: 100%;
    }
    [data-panel="actions"] .actions,
    [data-panel="state"] .state,
    [data-panel="trace"] .trace,
    [data-panel="properties"] .properties,
    [data-panel="more"] .more {
      display: grid;
    }
  }
</style>
