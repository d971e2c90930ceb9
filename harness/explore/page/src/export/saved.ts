/** A behaviour in the format of a saved failure, which `replay` and `pin` read. */

import type { Case, Path, State } from "../api";
import type { Failure } from "../failure";
import { writeJson } from "../json";

/** The part of a trail that a file holds. */
export interface Behaviour {
  path: Path;
  /** The states of the path. */
  states: readonly State[];
  /** The violated property; null for a harmless trace. */
  property: string | null;
  loop: number | null;
}

/** Cuts a trail after its violation, since a counterexample ends there. `marked` is the one that the page shows. */
export function upToViolation(model: Case, path: Path, states: readonly State[], marked: Failure | null): Behaviour {
  // The rule that a driver breaks is no property of its model.
  const isOfModel = model.claims.some(({ name }) => name === marked?.property);
  const failure = isOfModel ? marked : firstViolation(model, path, states);
  if (failure === null) return { path, states, property: null, loop: null };

  const { at, property, loop } = failure;
  const isClosed = loop !== null && loop <= at && path.states[loop] === path.states[at];
  return {
    path: { states: path.states.slice(0, at + 1), steps: path.steps.slice(0, at), changed: null },
    states: states.slice(0, at + 1),
    property,
    loop: isClosed ? loop : null,
  };
}

function firstViolation({ claims }: Case, { steps }: Path, states: readonly State[]): Failure | null {
  for (const [at, { truths, deadlock }] of states.entries()) {
    const broken = claims.find(({ name, kind, checked }) => {
      if (!checked) return false;
      if (kind === "deadlock") return deadlock;
      if (kind === "always") return truths.some(({ claim, holds }) => claim === name && !holds);
      return steps[at - 1]?.violates.some(({ claim }) => claim === name);
    });
    if (broken) return { at, property: broken.name, loop: null };
  }
  return null;
}

/** Returns the text of the file. `harness/check/src/results/counterexample_file.rs` defines its format. */
export function savedFile(model: Case, { path, states, property, loop }: Behaviour): string {
  const steps = states.map(({ value }, at) => {
    const step = path.steps[at - 1];
    return { action: step?.action ?? null, kind: step?.kind ?? null, state: value };
  });
  const saved = {
    schema: 1,
    model: model.model,
    bound: model.bound,
    constants: model.constants,
    mutant: model.mutant,
    property: property ?? "",
    kind: model.claims.find(({ name }) => name === property)?.kind ?? "",
    symmetry: false,
    steps,
    loop,
    explanation: path.steps.at(-1)?.violates.find(({ claim }) => claim === property)?.why ?? null,
  };
  return `${writeJson(saved, 2)}\n`;
}
