/** The constants of a case, compared with those of its bound. */

import type { BoundRow, Case, Models, Value } from "./api";
import { writeJson } from "./json";
import { equal } from "./value";

/** Constants as `--set` takes them. */
export type Settings = { [name: string]: string };

export function settingOf(value: Value): string {
  return typeof value === "string" ? value : writeJson(value);
}

/** Returns the constants of a case, without those that are as in `bound`. */
export function settings({ constants }: Case, bound?: BoundRow): Settings {
  const changed = Object.entries(constants).filter(([name, value]) => !equal(value, bound?.constants[name]));
  return Object.fromEntries(changed.map(([name, value]) => [name, settingOf(value)]));
}

/** Returns the constants that differ from the case's bound; none while that is not listed. */
export function changedSettings(models: Models | null, model: Case | null): Settings {
  const bound = model && boundOf(models, model);
  return bound ? settings(model, bound) : {};
}

function boundOf(models: Models | null, { model, bound }: Case): BoundRow | undefined {
  return models?.models.find(({ name }) => name === model)?.bounds.find(({ name }) => name === bound);
}

/** Whether a case is the first bound with the constants for stepping. The user may have changed fewer than half of them. */
export function isForStepping(models: Models | null, model: Case, stepping: Settings): boolean {
  const first = models?.models.find(({ name }) => name === model.model)?.bounds[0];
  const set = settings(model);
  const names = Object.keys(stepping);
  const kept = names.filter((name) => set[name] === stepping[name]);
  return first?.name === model.bound && 2 * kept.length > names.length;
}

export function settingsInWords(set: Settings): string {
  return Object.entries(set)
    .map(([name, value]) => `${name}=${value}`)
    .join(" ");
}
