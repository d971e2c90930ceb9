/** The state of Stateright's `ActorModel`, if that is registered as a plain model and so names no processes. */

import type { Value } from "../api";
import { inline, shapeOf } from "../value";

export interface Actors {
  names: string[];
  /** The variables as `Registry::actors` names them, without those that are empty. */
  variables: Value;
  crashed: number[];
}

/** The lists with an item for each actor: the field, its new name, and the text of an empty item. */
const LISTS = [
  ["timers_set", "timers", /^Timers\(\{\}\)$/],
  ["random_choices", "choices", /map: \{\}/],
  ["storages", "storage", /^"None"$/],
] as const;

/** Returns null for the state of any other model. */
export function actorsOf(state: Value | undefined): Actors | null {
  const outer = shapeOf(state ?? "");
  if (outer.kind !== "variant" || outer.tag !== "ActorModelState") return null;
  const inner = shapeOf(outer.value);
  if (inner.kind !== "record") return null;
  const { actor_states: actors, crashed, ...variables }: Record<string, Value> = inner.fields;
  if (!Array.isArray(actors)) return null;

  for (const [id, actor] of actors.entries()) variables[`actor${id}`] = actor;
  for (const [field, name, empty] of LISTS) {
    const items = variables[field];
    delete variables[field];
    if (Array.isArray(items) && !items.every((item) => empty.test(inline(item)))) variables[name] = items;
  }

  const ids = [...actors.keys()];
  return {
    names: ids.map((id) => `actor ${id}`),
    variables,
    crashed: ids.filter((id) => Array.isArray(crashed) && crashed[id] === true),
  };
}
