/** The variables of a run's states: those that a step changes, and those that the broken rule names. */

import type { Value } from "../api";
import { entriesOf, equal, fits, shapeOf, type Entry } from "../value";
import { isReplaced, SHORT } from "./change";
import type { Run, Step } from "./data";

export interface Variable {
  /** Such as `servers[0].term`; empty for the whole state. */
  path: string;
  now: Value | undefined;
  before: Value | undefined;
}

/** A variable that the rule names. */
export interface Named extends Variable {
  /** The latest step that has changed it, or 0. */
  changedAt: number;
}

/** The page lists no more variables than this for one step or one rule. */
const MAX_VARIABLES = 200;
/** The fields of an actor model's state that only repeat its messages: its network, and a tester's record of calls. */
const OF_MESSAGES = new Set(["network", "last_delivered", "history.history_by_thread", "history.in_flight_by_thread"]);

/** Returns the changes of a step. Those of variables that the rule names come first. */
export function changesOf(run: Run, { before, state }: Step): Variable[] {
  if (before === undefined || state === undefined) return [];
  const found: Variable[] = [];
  const visit = (variable: Variable) => {
    if (found.length === MAX_VARIABLES || equal(variable.now, variable.before)) return;
    if (run.lanes.length > 0 && OF_MESSAGES.has(variable.path)) return;
    const parts = isShownWhole(variable) ? null : partsOf(variable);
    if (parts === null) found.push(variable);
    else parts.forEach(visit);
  };
  visit({ path: "", now: state, before });

  const names = namesIn(run.source);
  const isNamed = ({ path }: Variable) => Number(path.split(/\W+/).some((name) => names.has(name)));
  return found.sort((a, b) => isNamed(b) - isNamed(a));
}

function isShownWhole({ path, now, before }: Variable): boolean {
  if (now === undefined || before === undefined) return true;
  if (Array.isArray(now) && Array.isArray(before)) {
    return now.length !== before.length || (path !== "" && isReplaced(now, before));
  }
  const shape = shapeOf(now);
  const hasFields = shapeOf(shape.kind === "variant" ? shape.value : now).kind === "record";
  return !hasFields && path !== "" && fits(now, SHORT) && fits(before, SHORT);
}

/** Returns the fields or elements of a variable, or null if they have no places, as in a set. */
function partsOf({ path, now, before }: Variable): (Variable & { name: string })[] | null {
  const entries = entriesOf(now, before);
  if (entries === null || entries.some(({ label }) => label === null)) return null;
  return entries.map(({ key, now, before }: Entry) => ({ name: key, path: joined(path, key), now, before }));
}

function joined(path: string, key: string): string {
  if (path === "" && /^[A-Za-z_]/.test(key)) return key;
  return /^[A-Za-z_]\w*$/.test(key) ? `${path}.${key}` : `${path}[${key}]`;
}

/** Returns the names of fields that source code may read. */
function namesIn(source: string | null): Set<string> {
  const code = (source ?? "").replace(/"(?:[^"\\]|\\.)*"|\/\/.*/g, "");
  return new Set(code.match(/[a-z_]\w*/g));
}

/** Returns the innermost variables whose names occur in the rule's source, with their values after a step. */
export function namedAt(run: Run, at: number): Named[] {
  const step = run.steps[at];
  const names = namesIn(run.source);
  if (step?.state === undefined || names.size === 0) return [];

  const found: Named[] = [];
  const visit = (variable: Variable, keys: string[]) => {
    for (const part of partsOf(variable) ?? []) {
      if (found.length === MAX_VARIABLES) return;
      const count = found.length;
      const inner = [...keys, part.name];
      // A short value is clearer as a whole than in parts.
      const isNamed = names.has(part.name) && part.now !== undefined;
      if (!isNamed || !fits(part.now ?? "", 2 * SHORT)) visit(part, inner);
      if (isNamed && found.length === count) found.push({ ...part, changedAt: lastChange(run, at, inner) });
    }
  };
  visit({ path: "", now: step.state, before: step.state }, []);
  // Those that have never changed seldom explain anything.
  return found.sort((a, b) => Number(b.changedAt > 0) - Number(a.changedAt > 0));
}

function lastChange(run: Run, at: number, keys: readonly string[]): number {
  const valueAt = (index: number) => keys.reduce(partOf, run.steps[index]?.state);
  const value = valueAt(at);
  let since = at;
  while (since > 0 && equal(valueAt(since - 1), value)) since -= 1;
  return since;
}

function partOf(value: Value | undefined, key: string): Value | undefined {
  const shape = value === undefined ? null : shapeOf(value);
  if (shape?.kind === "variant") return partOf(shape.value, key);
  if (shape?.kind === "list") return shape.items[Number(key)];
  return shape?.kind === "record" && Object.hasOwn(shape.fields, key) ? shape.fields[key] : undefined;
}
