/**
 * Guesses which variables decide a violated property, and tabulates the steps that changed them.
 *
 * A property is an opaque function, so the page cannot know what it reads. Each guess therefore comes with its reason.
 * The module needs only the steps and states of a run: no server, no session and no DOM.
 */

import type { Value } from "../api";
import { equal } from "../value";
import { NETWORK, plain } from "./derive";
import { stepsChanging, variablesIn, type Variable } from "./variables";

export interface FailedRun {
  /** The name of the violated property. */
  property: string;
  /** Its false clauses, if the model declares any. */
  clauses?: readonly string[];
  /** The states up to the violation. Those of a plain model are the fields of their `Debug` text. */
  states: readonly Value[];
  /** The steps in words. There is one less than there are states. */
  actions: readonly string[];
  /** The number of steps before the first state, if that is not the initial one. */
  skipped?: number;
  /** Whether the run violates the property by going on for ever, so that no single step is at fault. */
  isEndless?: boolean;
}

/** The reasons to suspect a variable, the strongest first. A `peer` is the same variable at another index or key. */
const REASONS = ["step", "clause", "name", "peer"] as const;
export type Reason = (typeof REASONS)[number];

export interface Column {
  path: string;
  /** Null for a variable that is shown only because the run changed it. */
  reason: Reason | null;
  /** The value in the last state. */
  last: Value | undefined;
}

export interface StepRow {
  step: number;
  action: string;
  /** For each column, the change by this step, or null. */
  changes: ({ before: Value | undefined; after: Value | undefined } | null)[];
}

export interface Guess {
  /** The suspected variables, and others that the run changed. The best guess is among the first. */
  columns: Column[];
  /** The values before the first row, and the number of steps that led to them. */
  start: { step: number; values: (Value | undefined)[] };
  /** The latest steps that changed a column, and the last step. */
  rows: StepRow[];
  /** The number of suspected or changed variables that have no column. */
  omitted: number;
}

export interface Room {
  /** The width of the table, with its actions, in characters. */
  letters: number;
  rows: number;
}

/** A longer value wraps, and is then cut. */
export const COLUMN_LETTERS = 24;
const COLUMN_GAP = 2;
/** Actions give way to suspected variables until they are this narrow, and to others until they are twice as wide. */
const ACTION_LETTERS = 24;
const FILLERS = new Set(
  "all and any are can for has have its never not one only state that the than what with".split(" "),
);

interface Candidate {
  variable: Variable;
  steps: number[];
  reason: Reason | null;
  score: number;
}

/** Returns the guess, or null if no variable is suspected or changed. */
export function guessDeciding(run: FailedRun, room: Room = { letters: 100, rows: 12 }): Guess | null {
  const candidates = candidatesOf(run);
  const shown = fitting(candidates, run.actions, room.letters);
  if (shown.length === 0) return null;

  const skipped = run.skipped ?? 0;
  const last = run.actions.length;
  const steps = [...run.states.keys()].filter((step) => step > 0);
  const changing = steps.filter((step) => step === last || shown.some(({ steps }) => steps.includes(step)));
  // A short run is shown whole, since a step that changes other variables may still explain the next one.
  const kept = last <= room.rows ? steps : changing.slice(-room.rows);
  const first = kept.length < changing.length ? (kept[0] ?? 1) - 1 : 0;

  return {
    columns: shown.map(({ variable, reason }) => ({ path: variable.path, reason, last: variable.values[last] })),
    start: { step: skipped + first, values: shown.map(({ variable }) => variable.values[first]) },
    rows: kept.map((step) => ({
      step: skipped + step,
      action: run.actions[step - 1] ?? "",
      changes: shown.map(({ variable: { values }, steps }) =>
        steps.includes(step) ? { before: values[step - 1], after: values[step] } : null,
      ),
    })),
    omitted: candidates.length - shown.length,
  };
}

/** Returns the reasons for a guess, as in `step 3 changed leads[1]`. */
export function reasonsOf({ columns, rows }: Guess): string[] {
  const phrases: Record<Reason, (paths: string) => string> = {
    step: (paths) => `step ${rows.at(-1)?.step} changed ${paths}`,
    clause: (paths) => `a false clause suggests ${paths}`,
    name: (paths) => `the property's name suggests ${paths}`,
    peer: (paths) => `the property may also read ${paths}`,
  };
  return REASONS.flatMap((reason) => {
    const paths = columns.filter((column) => column.reason === reason).map(({ path }) => path);
    return paths.length > 0 ? [phrases[reason](paths.join(", "))] : [];
  });
}

/** Returns the variables that are suspected or changed, in the order of the state. */
function candidatesOf(run: FailedRun): Candidate[] {
  const last = run.actions.length;
  const clauses = run.clauses?.join(" ") ?? "";
  const named = stemsOf(run.property);
  const inClauses = stemsOf(clauses);
  const numbers = new Set(clauses.match(/\d+/g));

  const all = variablesIn(run.states).map((variable): Candidate => {
    const steps = stepsChanging(variable);
    const indices = [...variable.path.matchAll(/\[(\d+)\]/g)].map(([, index = ""]) => index);
    const isNumbered = indices.some((index) => numbers.has(index));
    const isOfOthers = numbers.size > 0 && indices.length > 0 && !isNumbered;
    const evidence: Record<Reason, boolean> = {
      step: !run.isEndless && steps.includes(last),
      clause: !isOfOthers && mentions(inClauses, variable),
      name: !isOfOthers && mentions(named, variable),
      peer: false,
    };

    const reasons = REASONS.filter((reason) => evidence[reason]);
    // Each reason outweighs the rest, which favours a number from a clause, and then a late change.
    const tiebreak = (Number(isNumbered) + (steps.at(-1) ?? 0) / (last + 1)) / 2;
    const score = reasons.length + Number(evidence.step) + tiebreak;
    return { variable, steps, reason: reasons[0] ?? null, score };
  });

  // Most steps change the messages, so those are suspected only if nothing else changed, or the property names them.
  const isMessages = ({ variable }: Candidate) => NETWORK.test(variable.path.replace(/[.[].*/, ""));
  const hasOthers = all.some((candidate) => candidate.reason === "step" && !isMessages(candidate));
  for (const candidate of all.filter(isMessages)) {
    const { variable } = candidate;
    const isNamed = [...stemsOf(variable.family)].some((stem) => named.has(stem) || inClauses.has(stem));
    if (!isNamed && (hasOthers || candidate.reason !== "step")) Object.assign(candidate, { reason: null, score: 0 });
  }

  // Many invariants compare the processes with each other.
  const families = new Set(all.filter(({ reason }) => reason === "step").map(({ variable }) => variable.family));
  for (const candidate of all.filter(({ variable }) => families.has(variable.family))) {
    if (candidate.reason !== "step") candidate.score += candidate.steps.length > 0 ? 1 : 0.5;
    candidate.reason ??= "peer";
  }
  return all.filter(({ reason, steps }) => reason !== null || steps.length > 0);
}

/** Returns the best candidates that fit, with the members of each family side by side. */
function fitting(candidates: readonly Candidate[], actions: readonly string[], letters: number): Candidate[] {
  const longest = Math.max(0, ...actions.map(({ length }) => length));
  const kept = new Set<Candidate>();
  let left = letters;
  for (const candidate of [...candidates].sort((a, b) => b.score - a.score)) {
    const width = widthOf(candidate.variable);
    const reserved = Math.min(longest, candidate.reason === null ? 2 * ACTION_LETTERS : ACTION_LETTERS);
    if (width + reserved > left && kept.size > 0) continue;
    kept.add(candidate);
    left -= width;
  }

  const families = [...new Set([...kept].map(({ variable }) => variable.family))];
  const place = ({ variable }: Candidate) => families.indexOf(variable.family);
  return candidates.filter((candidate) => kept.has(candidate)).sort((a, b) => place(a) - place(b));
}

/** A path can wrap before each dot. */
function widthOf({ path, values }: Variable): number {
  const distinct = values.filter((value, at) => at === 0 || !equal(value, values[at - 1]));
  const texts = [...path.split(/(?=\.)/), ...distinct.map((value) => plain(value ?? ""))];
  return Math.min(COLUMN_LETTERS, Math.max(...texts.map(({ length }) => length))) + COLUMN_GAP;
}

/** Returns whether a word names the variable's last field, or one of its values, such as `Leader`. */
function mentions(stems: ReadonlySet<string>, { family, values }: Variable): boolean {
  const words = values.filter((value) => typeof value === "string" && value.length <= COLUMN_LETTERS);
  return [...stemsOf([family.split(".").at(-1), ...words].join(" "))].some((stem) => stems.has(stem));
}

/** Returns the words of a text or an identifier without their endings, so that `leader` matches `leads`. */
function stemsOf(text: string): Set<string> {
  const spaced = text.replace(/(\p{Ll})(\p{Lu})/gu, "$1 $2").toLowerCase();
  const words = spaced.match(/\p{L}{3,}/gu)?.filter((word) => !FILLERS.has(word)) ?? [];
  return new Set(words.map((word) => word.replace(/(?<=.{3})(ers?|ing|ed|es?|s)$/, "").replace(/(.)\1$/, "$1")));
}
