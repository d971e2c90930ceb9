<!-- What is open, what its check says, and the way to everything else. -->
<script lang="ts">
  import { useCheck } from "../check.svelte";
  import { changedSettings, isForStepping, settings, settingsInWords } from "../constants";
  import { useSession } from "../session.svelte";
  import { START_PAGE } from "../start";
  import { useUi } from "../ui.svelte";
  import Icon from "../ui/Icon.svelte";
  import CheckChip from "./CheckChip.svelte";
  import ShareMenu from "./ShareMenu.svelte";
  import ThemeMenu from "./ThemeMenu.svelte";

  const session = useSession();
  const check = useCheck();
  const ui = useUi();

  const model = $derived(session.model);
  /** The header has room for this many constants. */
  const FEW_CONSTANTS = 3;
  const all = $derived(model ? settings(model) : {});
  const changed = $derived(changedSettings(ui.models, model));
  const stepping = $derived(model !== null && isForStepping(ui.models, model, session.stories.stepping));
  const bound = $derived(stepping && Object.keys(changed).length > FEW_CONSTANTS ? "for stepping" : model?.bound);
  /** All constants if they fit, or else those that differ from the bound, or else from the constants for stepping. */
  const constants = $derived.by(() => {
    const fitting = [all, changed].find((set) => Object.keys(set).length <= FEW_CONSTANTS);
    if (fitting || !stepping) return settingsInWords(fitting ?? changed);

    const usual = session.stories.stepping;
    const own = Object.entries(all).filter(([name, value]) =>
      name in usual ? value !== usual[name] : name in changed,
    );
    return settingsInWords(Object.fromEntries(own));
  });
</script>

<header class="bar">
  <h1 class="row" aria-label="proofmark">
    {#if session.server.recorded}
      <span class="logo"><Icon name="logo" /></span>
    {:else}
      <a class="logo" href="#{START_PAGE}" title="start page"><Icon name="logo" label="start page" /></a>
    {/if}
    <span class="wordmark">proofmark</span>
  </h1>
  {#if session.server.recorded}
    <span class="row what" title={settingsInWords(all)}>
      <strong class="cut">{model?.model}</strong><span class="soft cut">{model?.bound} {constants}</span>
    </span>
    <span class="tag">exported: no server</span>
  {:else}
    <button
      class="button what"
      onclick={() => ui.show("open")}
      title={`${model?.bound ?? ""} ${settingsInWords(changed)}\nopen another model, bound or mutant (o)`}
    >
      <strong class="cut name">{model?.model ?? "open a model"}</strong>
      <span class="soft cut bound">{bound} <span class="wide">{constants}</span></span>
      <Icon name="down" />
    </button>
  {/if}
  {#if model?.mutant}
    <span class="tag mutant cut" title={model.lesson ?? undefined}>
      mutant <span class="wide">{model.mutant}</span>
    </span>
  {/if}
  <span class="row tools">
    <button class="button quiet sign" title="undo (u)" disabled={!session.canUndo} onclick={() => session.undo()}>
      <Icon name="undo" label="undo" />
    </button>
    <button
      class="button quiet sign"
      title="redo (shift u)"
      disabled={!session.canRedo}
      onclick={() => session.undo(-1)}
    >
      <Icon name="redo" label="redo" />
    </button>
  </span>
  <span class="grow room"></span>
  {#if !session.server.recorded}
    <span class="check">
      <CheckChip status={check.status} problem={check.problem} gone={check.gone} onopen={() => ui.show("check")} />
    </span>
    <span class="row wide">
      <button class="button quiet" onclick={() => ui.show("stories")} title="stories (s)">
        <Icon name="book" /><span class="label">stories</span>
      </button>
      <button class="button quiet" onclick={() => ui.show("find")} title="find a state (f)">
        <Icon name="search" />find
      </button>
      <button class="button quiet" onclick={() => ui.show("counterexamples")} title="stored counterexamples (x)">
        <Icon name="folder" /><span class="label">counterexamples</span>
      </button>
      <button class="button quiet" onclick={() => ui.show("compare")} title="compare with a mutant (m)">
        <Icon name="compare" /><span class="label">compare</span>
      </button>
    </span>
  {/if}
  <span class="row wide">
    <ShareMenu />
    <ThemeMenu />
    <button class="button quiet sign" title="help (?)" onclick={() => ui.show("help")}>
      <Icon name="help" label="help" />
    </button>
  </span>
</header>

<style>
  .bar {
    display: flex;
    align-items: center;
    gap: var(--s2);
    min-height: 2.75rem;
    padding: 0 var(--s3);
    border-bottom: 1px solid var(--line);
    background: var(--card);
  }
  h1 {
    flex: none;
    white-space: nowrap;
    gap: var(--s1);
    font-size: var(--large);
  }
  .logo {
    display: inline-flex;
    padding: var(--s1);
    color: var(--accent);
  }
  .row {
    gap: var(--s1);
  }
  .what {
    min-width: 0;
    max-width: 30rem;
  }
  @media (min-width: 700px) {
    .name {
      flex: none;
    }
  }
  .tools,
  .row.wide {
    flex: none;
  }
  .mutant {
    min-width: 0;
    background: var(--void-wash);
    color: var(--void);
  }
  .check {
    flex: none;
    max-width: 45vw;
  }
  @media (max-width: 1439px) {
    .label,
    .wordmark {
      display: none;
    }
  }
  @media (max-width: 699px) {
    .bar {
      gap: var(--s1);
      padding-inline: var(--s2);
    }
    .wide,
    .room {
      display: none;
    }
    .logo {
      display: none;
    }
    .what {
      flex: 1;
    }
    button.what {
      display: grid;
      grid-template-columns: minmax(0, 1fr) auto;
      gap: 0 var(--s1);
      padding: 0.1rem var(--s2);
      font-size: var(--small);
      line-height: 1.25;
      text-align: start;
    }
    button.what > :global(svg) {
      grid-area: 1 / 2 / 3 / 3;
    }
    .bound {
      grid-column: 1;
    }
    .check {
      max-width: 34vw;
    }
  }
</style>
