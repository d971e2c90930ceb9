/** What the diagram says of its rows and lines in words. */

import type { Message, Step } from "../api";

/** A message with its ends: `Prepare(1) (proposer 0 to acceptor 2)`. */
export function messageWords(processes: readonly string[], { from, to, text }: Message): string {
  return `${text} (${processName(processes, from)} to ${to === null ? "all" : processName(processes, to)})`;
}

export function processName(processes: readonly string[], process: number): string {
  return processes[process] ?? `process ${process}`;
}

/** What a row shows by lines and arrows, in words. */
export function rowWords(processes: readonly string[], step: Step | undefined): string {
  if (step === undefined) return "";
  const { scene } = step;
  const parts: string[] = [];
  if (scene.process !== null && processes.length > 0) parts.push(`at ${processName(processes, scene.process)}`);
  const verbs = [
    ["sends", scene.sent],
    ["receives", scene.received],
    ["lost", scene.lost],
  ] as const;
  for (const [verb, messages] of verbs) {
    if (messages.length === 0) continue;
    const few = messages.slice(0, 3).map((message) => messageWords(processes, message));
    parts.push(`${verb} ${few.join("; ")}${messages.length > 3 ? ` and ${messages.length - 3} more` : ""}`);
  }
  return parts.join("; ");
}

/** Returns a name in one or two lines of small letters, or else its short form. */
export function nameInLines(name: string, room: number): string {
  const letters = Math.floor((room - 4) / 5.9);
  if (name.length <= letters) return name;

  const space = name.lastIndexOf(" ", letters);
  const half = Math.ceil(name.length / 2);
  const lines =
    space > 0
      ? [name.slice(0, space), name.slice(space + 1).replace(/^of /, "")]
      : [`${name.slice(0, half)}-`, name.slice(half)];
  return lines.every((line) => line.length <= letters) ? lines.join("\n") : shortName(name, room - 8);
}

/** A name that fits: as it is, or its initials with its numbers, such as `p2` of `participant 2`. */
export function shortName(name: string, room: number): string {
  const letter = 6.6;
  if (name.length * letter <= room) return name;
  const parts = name.split(/[\s_-]+/).filter((part) => part !== "");
  const initials = parts.map((part) => (/^\d/.test(part) ? part : (part[0] ?? "") + (/\d+$/.exec(part)?.[0] ?? "")));
  const short = initials.join("");
  return parts.length > 1 || /\d$/.test(name) ? short : `${name.slice(0, Math.max(1, Math.floor(room / letter) - 1))}…`;
}
