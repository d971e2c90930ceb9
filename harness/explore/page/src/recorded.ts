/** A static export: answers out of what was recorded in the page. */

import type {
  Case,
  Counterexample,
  DisabledSteps,
  InitialMessages,
  Models,
  Path,
  Run,
  State,
  StateId,
  Step,
} from "./api";
import { readJson } from "./json";
import type { FailureFile, Server } from "./server";

/** A run of the code beside its model. */
export interface RecordedRun {
  run: Run;
  file?: FailureFile;
}

/** A part of a state graph. */
export interface Recorded {
  models: Models;
  case: Case;
  initial_messages: InitialMessages;
  states: { [id: StateId]: State };
  /** What cannot happen, of some of the states. */
  disabled: { [id: StateId]: DisabledSteps };
  path: Path;
  /** Stateright's `as_svg`, by position in the path. */
  drawings?: { [at: number]: string };
  counterexample: Counterexample | null;
  /** The index of the state to which a lasso returns. */
  loop: number | null;
  /** The failure whose steps are the path. */
  file?: FailureFile | null;
}

/** The data in the page's `<script type="application/json" id="recorded">`, if there is one. */
export function recordedIn(page: Document): Recorded | RecordedRun | null {
  const text = page.getElementById("recorded")?.textContent;
  return text ? readJson<Recorded | RecordedRun>(text) : null;
}

export function recordedServer(recorded: Recorded): Server {
  const refuse = () => Promise.reject(new Error("this page was exported and has no server"));
  const state = async (_model: string, id: StateId) => recorded.states[id] ?? refuse();

  return {
    recorded: true,
    meetAgain: null,
    shows: (id) => Object.hasOwn(recorded.states, id),

    models: async () => recorded.models,
    stories: async () => ({ stepping: {}, stories: [] }),
    story: refuse,
    startPage: refuse,
    open: async () => recorded.case,
    initialMessages: async () => recorded.initial_messages,
    state,
    disabled: async (_model, id) => recorded.disabled[id] ?? refuse(),
    ruledOut: async () => ({ constants: [] }),
    drawing: async (_model, { start, steps }) => {
      const { path, drawings } = recorded;
      const follows = steps.every(
        ({ action, to }, at) => action === path.steps[at]?.action && to === path.states[at + 1],
      );
      return { svg: start === path.states[0] && follows ? (drawings?.[steps.length] ?? null) : null };
    },
    path: async (_model, asked) => {
      const start = asked.start ?? recorded.case.initial[0];
      return start === undefined ? refuse() : follow(recorded, start, asked.steps);
    },
    sample: async () => Object.values(recorded.states).flatMap(({ steps }) => steps),
    walk: refuse,
    find: refuse,
    neighbourhood: refuse,
    clusters: refuse,
    points: refuse,
    check: refuse,
    startCheck: refuse,
    steerCheck: refuse,
    watchCheck: refuse,
    kept: async () => ({ counterexamples: [] }),
    counterexample: async () => recorded.counterexample ?? refuse(),
    file: refuse,
    recordedFile: ({ states, steps }) => {
      const { path, file = null } = recorded;
      const isSame =
        states.join() === path.states.join() && steps.every(({ action }, at) => action === path.steps[at]?.action);
      return isSame ? file : null;
    },
    readCounterexample: refuse,
    compare: refuse,
    run: refuse,
    export: refuse,
  };
}

/** Goes the steps of a link as far as the recording does. */
function follow(
  { states }: Recorded,
  start: StateId,
  asked: { action: string; to?: StateId | null | undefined }[],
): Path {
  const visited = [start];
  const steps: Step[] = [];
  let here = start;
  for (const [at, { action, to }] of asked.entries()) {
    const step = states[here]?.steps.find((s) => s.action === action && s.to !== null && (!to || s.to === to));
    if (!step?.to || !Object.hasOwn(states, step.to)) {
      return { states: visited, steps, changed: { at: at + 1, why: "the exported page does not contain this step" } };
    }
    steps.push(step);
    visited.push(step.to);
    here = step.to;
  }
  return { states: visited, steps, changed: null };
}
