/** The amount of detail in the list of steps. The page takes the most with which all steps fit the screen. */

import type { Step } from "./data";

export interface Density {
  /** Number of the changes that a step lists, and of the characters of each. */
  changes: number;
  characters: number;
  /** The way to tell of sent messages. The arrows and the steps that receive them always do. */
  sent: "whole" | "names" | "none";
  /** Whether the text is small, and omits what the lanes show. */
  isTight: boolean;
}

/** Number of the characters of an action that the list shows. */
export const MAX_ACTION = 400;

export const DENSITIES: readonly [Density, ...Density[]] = [
  { changes: 20, characters: 1000, sent: "whole", isTight: false },
  { changes: 10, characters: 240, sent: "whole", isTight: false },
  { changes: 8, characters: 160, sent: "names", isTight: false },
  { changes: 8, characters: 120, sent: "none", isTight: true },
  { changes: 4, characters: 80, sent: "none", isTight: true },
];

/** Returns a step's action. A tight one omits the sender, and the wrappers that only repeat a message's name. */
export function actionWords({ action, scene }: Step, lanes: readonly string[], { isTight }: Density): string {
  const [received] = scene.received;
  if (!isTight || received === undefined) return action;

  const sender = ` from ${lanes[received.from]}`;
  const words = action.endsWith(sender) ? action.slice(0, -sender.length) : action;
  return words.replace(received.text, () => shortMessage(received.text));
}

/** Returns the name of a message, such as `Vote` for `Vote(VoteArgs { term: 1 })`. */
export function messageName(text: string): string {
  return /^\w+/.exec(shortMessage(text))?.[0] ?? text;
}

function shortMessage(text: string): string {
  // Stateright's registers wrap each message of the protocol in `Internal`.
  const inner = text.replace(/^Internal\((.*)\)$/s, "$1");
  return inner.replace(/^(\w+)\(\1\w* (\{.*\})\)$/s, "$1 $2");
}
