/** The data of a failed test, as `harness/engine/src/report/page/html.rs` writes it. */

import type { Scene, Value } from "../api";
import { shapeOf } from "../value";

export interface Data {
  tool: string;
  title: string;
  rule: string;
  explanation: string;
  stated: string | null;
  /** The source code at that place. */
  source: string | null;
  lanes: string[];
  steps: StepData[];
  failing: number | null;
  loop: number | null;
  sections: { title: string; text: string }[];
  notes: string[];
  output: string;
  command: string;
  /** The text is null if the file is too large for the page. */
  saved: { name: string; text: string | null };
}

export interface StepData {
  /** Indented if it is a part of the step before it, such as a file operation. */
  action: string;
  /** The difference from the last known state; null if this step's state is unknown. */
  patch: Patch | null;
  scene: Scene;
  invokedAt: number | null;
  mark: string | null;
  compared: Compared[];
}

export interface Compared {
  name: string;
  code: Value;
  /** Empty if the code's value is right. */
  expected: Value[];
}

/** A new value, a splice of a list, or the patches of some fields or elements. */
export type Patch = [Value] | [start: number, count: number, values: Value[]] | { [key: string]: Patch | null };

export interface Step extends StepData {
  /** The last known states before and after the step. They share the parts that it leaves unchanged. */
  before: Value | undefined;
  state: Value | undefined;
}

export interface Run extends Data {
  steps: Step[];
  failing: number;
}

export function read(data: Data): Run {
  let state: Value | undefined;
  const steps = data.steps.map((step) => {
    const before = state;
    if (step.patch !== null) state = patched(state, step.patch);
    return { ...step, before, state };
  });
  const last = Math.max(0, steps.length - 1);
  return { ...data, steps, failing: Math.min(data.failing ?? last, last) };
}

/** Returns whether the states are the model's, and could be mistaken for those of the code. */
export function isOfModel({ tool }: Run): boolean {
  return tool === "drive!" || tool === "crash points";
}

function patched(value: Value | undefined, patch: Patch): Value {
  if (Array.isArray(patch)) {
    if (patch.length === 1) return withUnitVariants(patch[0]);
    const [start, count, values] = patch;
    const list = value as Value[];
    return [...list.slice(0, start), ...values.map(withUnitVariants), ...list.slice(start + count)];
  }
  if (value === undefined || Object.keys(patch).length === 0) return value ?? {};

  // A map, since a user's key may be `__proto__`.
  const parts = new Map(Object.entries(value as { [key: string]: Value }));
  for (const [key, part] of Object.entries(patch)) {
    if (part === null) parts.delete(key);
    else parts.set(key, patched(parts.get(key), part));
  }
  return Array.isArray(value) ? [...parts.values()] : Object.fromEntries(parts);
}

/** Turns texts such as `Leader` or `None` back into variants, which are shown without quotes. */
function withUnitVariants(value: Value): Value {
  if (typeof value === "string") return /^[A-Z]\w*[a-z]\w*$/.test(value) ? { tag: value, value: {} } : value;
  if (typeof value !== "object") return value;
  if (Array.isArray(value)) return value.map(withUnitVariants);

  const shape = shapeOf(value);
  if (shape.kind === "variant") return { tag: shape.tag, value: withUnitVariants(shape.value) };
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, withUnitVariants(part)]));
}
