/** Compares the parts of pictures, to mark what a step changed and to choose what to show in little room. */

import type { Message, Step } from "../api";
import type { Field, Row } from "./picture";

export interface Compared extends Field {
  changed: boolean;
  /** The text before the step, if there was another. */
  was: string | undefined;
  /** Whether it is as in the initial state, and was so before the step. */
  untouched: boolean;
}

/** Compares each field with the one of its name before the step, and in the initial state. */
export function compareFields(now: Field[], before: Field[], initial: Field[]): Compared[] {
  const old = new Map(before.map(({ name, text }) => [name, text]));
  const first = new Map(initial.map(({ name, text }) => [name, text]));
  // Fields that come and go are last, so that the others line up between processes.
  const ordered = [...now].sort((a, b) => Number(first.has(b.name)) - Number(first.has(a.name)));
  return ordered.map(({ name, text }) => {
    const changed = old.get(name) !== text;
    return {
      name,
      text,
      changed,
      was: changed ? old.get(name) : undefined,
      untouched: !changed && first.get(name) === text,
    };
  });
}

/** Returns at most `limit` fields in their order, preferring those that this step or an earlier one changed, then short names. */
export function mostTelling(fields: Compared[], limit: number): Compared[] {
  const rank = ({ changed, untouched }: Compared) => Number(untouched) - Number(changed);
  const kept = new Set([...fields].sort((a, b) => rank(a) - rank(b) || a.name.length - b.name.length).slice(0, limit));
  return fields.filter((field) => kept.has(field));
}

/** Identifies a row of a table: by its name or, in a set, by its cells. */
export function rowKey({ name, cells }: Row): string {
  return name || JSON.stringify(cells.map(({ text }) => text));
}

export function messageKey({ from, to, text }: Message): string {
  return `${from} ${to} ${text}`;
}

/** Returns the messages that a step takes from the network, without those that it hands over within itself. */
export function messagesTaken({ scene }: Step): Message[] {
  const own = scene.sent.map(messageKey);
  return [...scene.received, ...scene.lost].filter((message) => !own.includes(messageKey(message)));
}

/** Returns the distinct messages by their keys, with the number of copies. */
export function countMessages(messages: readonly Message[]): Map<string, { message: Message; copies: number }> {
  const counts = new Map<string, { message: Message; copies: number }>();
  for (const message of messages) {
    const key = messageKey(message);
    counts.set(key, { message, copies: (counts.get(key)?.copies ?? 0) + 1 });
  }
  return counts;
}
