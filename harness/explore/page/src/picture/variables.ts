/** Splits the states of a run into variables, each with its value in every state. */

import type { Value } from "../api";
import { entriesOf, equal, shapeOf, type Shape } from "../value";

export interface Variable {
  /** The path in the state, such as `servers[2].role`. */
  path: string;
  /** The path without indices and keys, which the variables of peers share: `servers[].role`. */
  family: string;
  /** The value in each state. An entry of a map may be absent. */
  values: (Value | undefined)[];
}

/** Returns the smallest parts that keep their places in all states. Sets and lists that grow stay whole. */
export function variablesIn(states: readonly Value[]): Variable[] {
  return split({ path: "", family: "", values: [...states] });
}

/** Returns the steps that change a variable. Step 1 leads from the first state to the second. */
export function stepsChanging({ values }: Variable): number[] {
  return [...values.keys()].filter((step) => step > 0 && !equal(values[step - 1], values[step]));
}

function split(variable: Variable): Variable[] {
  const { path, family, values } = variable;
  const shapes = values.map((value) => shapeOf(value ?? ""));
  const whole = [path === "" ? { ...variable, path: "state", family: "state" } : variable];
  const [first] = shapes;
  if (first === undefined || !shapes.every((shape) => isAlike(first, shape))) return whole;

  if (first.kind === "variant") {
    return split({ path, family, values: shapes.map((shape) => (shape.kind === "variant" ? shape.value : undefined)) });
  }

  const parts = values.map((value) => new Map(entriesOf(value, value)?.map(({ label, now }) => [label ?? "", now])));
  const labels = [...new Set(parts.flatMap((part) => [...part.keys()]))];
  if (labels.length === 0) return whole;

  // The `Debug` text of a map is read as a record, but its keys may come and go.
  const isField = (label: string) => /^[a-z_]\w*$/i.test(label) && parts.every((part) => part.has(label));
  const hasFields = first.kind === "record" && labels.every(isField);
  const dot = path === "" ? "" : ".";
  return labels.flatMap((label) =>
    split({
      path: hasFields ? `${path}${dot}${label}` : `${path}[${label}]`,
      family: hasFields ? `${family}${dot}${label}` : `${family}[]`,
      values: parts.map((part) => part.get(label)),
    }),
  );
}

/** Returns whether two values have parts that can be compared place by place. */
function isAlike(one: Shape, other: Shape): boolean {
  if (one.kind === "list" && other.kind === "list") return one.items.length === other.items.length;
  if (one.kind === "variant" && other.kind === "variant") return one.tag === other.tag;
  return isKeyed(one) && isKeyed(other);
}

/** An empty map and an empty set have the same `Debug` text. */
function isKeyed(shape: Shape): boolean {
  return shape.kind === "record" || shape.kind === "map" || (shape.kind === "set" && shape.items.length === 0);
}
