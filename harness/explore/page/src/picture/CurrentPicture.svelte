<!-- The picture of the current state: the model's own, or else one that is derived from the state's variables. -->
<script lang="ts">
  import type { Case, Message, State } from "../api";
  import { flightsAt, layout, type Outage } from "../diagram/layout";
  import { useSession } from "../session.svelte";
  import { isStrict } from "../words";
  import { actorsOf } from "./actors";
  import { countMessages, messageKey, messagesTaken } from "./compare";
  import CurrentDeciding from "./CurrentDeciding.svelte";
  import { derive, schemaOf } from "./derive";
  import Picture from "./Picture.svelte";

  interface Props {
    model: Case;
    here: State;
    start: State;
    whole: boolean;
    onpick?: (what: number | Message, button: HTMLElement) => void;
  }
  let { model, here, start, whole, onpick }: Props = $props();
  const session = useSession();

  const actors = $derived(actorsOf(start.fields));
  const names = $derived(actors?.names ?? model.processes);
  const schema = $derived(
    schemaOf(names, actors?.variables ?? start.fields ?? start.value, [
      ...start.steps,
      ...session.sample,
      ...session.steps,
    ]),
  );
  const plan = $derived(layout(model.processes, session.steps, session.initialMessages));
  /** If the step violates a property of steps and the model has no note on that, the picture points to the step. */
  const picture = $derived.by(() => {
    const { failure, at, steps } = session;
    const plain = pictureOf(here, at);
    const step = steps[at - 1];
    const violation = step?.violates.find(({ claim }) => failure?.at !== at || claim === failure.property);
    if (!step || !violation || plain.notes.length > 0) return plain;

    const processes = names.map((_, index) => ({
      ...(plain.processes[index] ?? { role: null, down: false, values: [] }),
      highlighted: index === step.scene.process,
    }));
    return { ...plain, processes, notes: [`This step violates “${violation.claim}”: ${step.action}.`] };
  });
  const before = $derived(session.before ? pictureOf(session.before, session.at - 1) : picture);
  const initial = $derived(pictureOf(start, 0));
  const messages = $derived(messagesIn(here, session.at));
  const messagesBefore = $derived(session.before ? messagesIn(session.before, session.at - 1) : messages);

  const violated = $derived.by(() => {
    const { failure, at, steps } = session;
    if (failure && (failure.loop ?? failure.at) <= at && at <= failure.at) return true;

    const failing = [
      ...here.truths.filter(({ kind, holds }) => isStrict(kind) && !holds),
      ...(steps[at - 1]?.violates ?? []),
    ];
    return (
      here.deadlock || model.claims.some(({ name, checked }) => checked && failing.some(({ claim }) => claim === name))
    );
  });
  /** The false clauses, which point to the violation if the model has no note on it. */
  const broken = $derived.by(() => {
    const { failure, at } = session;
    if (failure?.at !== at || picture.notes.length > 0) return [];
    const truths = here.truths.filter(({ claim, holds }) => claim === failure.property && !holds);
    return truths.flatMap(({ clauses }) => clauses.filter(({ holds }) => !holds).map(({ name }) => name));
  });

  function pictureOf(state: State, at: number) {
    if (state.picture) return state.picture;
    const actors = actorsOf(state.fields);
    if (actors) return derive(schema, actors.variables, actors.crashed);

    // In some models a process is back at once after a crash, without a step that restarts it.
    const canRestart = (line: number) =>
      state.steps.some(({ scene }) => scene.process === line && scene.fault === "restart");
    const goesOn = ({ line, since }: Outage) =>
      !canRestart(line) &&
      [...session.steps.slice(since, at), ...state.steps].some(({ scene }) => scene.process === line && !scene.fault);
    const outages = plan.outages.filter((outage) => outage.since <= at && at < outage.until && !goesOn(outage));
    const down = outages.map(({ line }) => line);
    return derive(schema, state.fields ?? state.value, down);
  }

  function messagesIn(state: State, at: number): Message[] {
    const flying = flightsAt(plan.flights, at).map(({ message }) => message);
    // A message that one process has received may still be there for others, or to be delivered again.
    const usable = countMessages(state.steps.filter(({ to }) => to !== state.id).flatMap(messagesTaken));
    for (const message of flying) usable.delete(messageKey(message));
    return [...[...usable.values()].map(({ message }) => message), ...flying];
  }
</script>

{#if !here.picture && session.failure?.at === session.at}<CurrentDeciding failure={session.failure} />{/if}
<Picture
  {names}
  {picture}
  {before}
  {initial}
  {messages}
  {messagesBefore}
  isDerived={!here.picture}
  {violated}
  {broken}
  {whole}
  onpick={actors ? undefined : onpick}
/>
