/** Ways to show a change for which marks inside the value would mislead. */

import type { Value } from "../api";
import { entriesOf, equal, fits, inline, shapeOf, tokensOf } from "../value";

/** A value up to this length is shown whole. */
export const SHORT = 36;

/** Returns whether a short value loses or moves elements, or differs in several places. */
export function isReplaced(now: Value | undefined, before: Value | undefined): boolean {
  if (now === undefined || before === undefined || !fits(now, SHORT) || !fits(before, SHORT)) return false;
  const tokens = tokensOf(now, before);
  const marked = tokens.filter(({ mark }, index) => mark !== undefined && mark !== tokens[index - 1]?.mark);
  const isOneChange = marked.length === 2 && tokens.some(({ text }) => text === " → ");
  return !isOneChange && marked.some(({ mark }) => mark === "removed");
}

/** Returns the earlier value with an opaque name for each replaced part, which is then shown as `old → new`. */
export function withOpaqueParts(now: Value | undefined, before: Value | undefined): Value | undefined {
  return before === undefined ? undefined : opaque(now, before);
}

function opaque(now: Value | undefined, before: Value): Value {
  if (now === undefined || equal(now, before)) return before;
  const shape = shapeOf(now);
  const old = shapeOf(before);
  if (shape.kind === "record" && old.kind === "record") {
    const fields = new Map(Object.entries(shape.fields));
    return Object.fromEntries(Object.entries(old.fields).map(([name, part]) => [name, opaque(fields.get(name), part)]));
  }
  if (shape.kind === "variant" && old.kind === "variant" && shape.tag === old.tag) {
    return { tag: old.tag, value: opaque(shape.value, old.value) };
  }
  if (isReplaced(now, before)) return { tag: inline(before), value: {} };
  if (Array.isArray(now) && Array.isArray(before) && now.length === before.length) {
    return before.map((part, index) => opaque(now[index], part));
  }
  return before;
}

/** Elements that a long list or set only gains or only loses. */
export interface Edit {
  words: string;
  gained: Value | undefined;
  lost: Value | undefined;
}

/** Returns the removal from a long set or list, or the insertion that moves the later elements of a long list. */
export function editOf(now: Value | undefined, before: Value | undefined): Edit | null {
  if (now === undefined || before === undefined || isReplaced(now, before)) return null;
  if (shapeOf(now).kind === "set") {
    const changed = entriesOf(now, before)?.filter((entry) => !equal(entry.now, entry.before)) ?? [];
    if (changed.length === 0 || changed.some((entry) => entry.now !== undefined)) return null;
    return { words: "loses", gained: undefined, lost: { "#set": changed.map((entry) => entry.before!) } };
  }
  if (!Array.isArray(now) || !Array.isArray(before) || now.length === before.length) return null;

  const grows = now.length > before.length;
  const longer = grows ? now : before;
  const shorter = grows ? before : now;
  const count = longer.length - shorter.length;
  let start = 0;
  while (start < shorter.length && equal(shorter[start], longer[start])) start += 1;
  if (!equal(shorter.slice(start), longer.slice(start + count))) return null;

  const elements = longer.slice(start, start + count);
  if (!grows) return { words: `at index ${start} loses`, gained: undefined, lost: elements };
  return start === shorter.length ? null : { words: `at index ${start} gains`, gained: elements, lost: undefined };
}
