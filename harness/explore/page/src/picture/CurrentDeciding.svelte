<!-- Loads the states before the session's violation, and shows the variables that may decide it. -->
<script lang="ts">
  import { untrack } from "svelte";
  import type { State } from "../api";
  import type { Failure } from "../failure";
  import { useSession } from "../session.svelte";
  import { actorsOf } from "./actors";
  import type { FailedRun } from "./deciding";
  import Deciding from "./Deciding.svelte";

  let { failure }: { failure: Failure } = $props();
  const session = useSession();

  /** Each state takes a request, so a long walk is only followed this far back. */
  const MAX_STEPS = 48;

  // Loading a state replaces the session's failure by an equal one, which must not load the states again.
  const at = $derived(failure.at);
  const property = $derived(failure.property);
  const isEndless = $derived(failure.loop !== null);
  const skipped = $derived(Math.max(0, at - MAX_STEPS));

  let run = $state.raw<FailedRun | null>(null);
  $effect(() => {
    const nodes = session.trail.slice(skipped, at + 1);
    const rest = { property, actions: nodes.slice(1).map(({ step }) => step?.action ?? "") };
    let isCurrent = true;
    const show = (states: State[]) => {
      if (!isCurrent) return;
      run = { ...rest, skipped, isEndless, states: states.map(variablesOf), clauses: falseClauses(states.at(-1)) };
    };

    // Without its states, the rest of the picture still stands.
    untrack(() => Promise.all(nodes.map(({ state }) => session.load(state)))).then(show, () => undefined);
    return () => (isCurrent = false);
  });

  function variablesOf({ fields, value }: State) {
    return actorsOf(fields)?.variables ?? fields ?? value;
  }

  function falseClauses(state: State | undefined): string[] {
    const truths = state?.truths.filter(({ claim, holds }) => claim === property && !holds) ?? [];
    return truths.flatMap(({ clauses }) => clauses.filter(({ holds }) => !holds).map(({ name }) => name));
  }
</script>

{#if run}<Deciding {run} />{/if}
