/** Finds the variables that belong to processes, by their names and by the steps that change them. */

import type { Step, Value } from "../api";

export interface Owner {
  /** The process that owns the variable, or the process of each item if the variable is a list by process. */
  of: number | number[];
  /** Whether the variable is named after its owner, like `servers` or `actor0`. */
  named: boolean;
}

/** A change of a variable, or of its item at `index`, by a step of a process. */
interface Write {
  process: number | null;
  index: number | null;
}

/**
 * Returns the owners of the variables of an initial state. The length of a list is not enough to go by: three items may
 * be three terms as well as three servers. A variable that `steps` say too little about has no owner.
 */
export function ownersOf(
  processes: readonly string[],
  variables: readonly [string, Value][],
  steps: readonly Step[],
): Map<string, Owner> {
  const owners = new Map<string, Owner>();
  const kinds = kindsOf(processes);
  const groups = new Set([...kinds.values()]);
  for (const [name, value] of variables) {
    const members = kinds.get(name.replaceAll("_", " ").replace(/s$/, ""));
    const actor = /^actor(\d+)$/.exec(name);
    const process = actor ? Number(actor[1]) : processes.findIndex((process) => letters(process) === letters(name));
    if (Array.isArray(value) && value.length === members?.length) {
      owners.set(name, { of: members, named: true });
      // The model keeps the state of these processes together, so other variables are not theirs.
      groups.delete(members);
    } else if (process in processes) {
      owners.set(name, { of: process, named: true });
    }
  }

  const hasActors = owners.has("actor0");
  const writes = writesOf(steps);
  for (const [name, value] of variables) {
    if (owners.has(name)) continue;
    if (hasActors) {
      if (["timers", "choices", "storage"].includes(name))
        owners.set(name, { of: [...processes.keys()], named: false });
      continue;
    }

    const seen = writes.get(name) ?? [];
    const members = [...groups].find((members) => isListOf(members, value, seen));
    const of = members ?? onlyWriter([...groups], seen);
    if (of !== null) owners.set(name, { of, named: false });
  }
  return owners;
}

/** Returns the processes that a clause names, as in `server 4 has …` or `clients 0 and 1 do not …`. */
export function namedIn(clause: string, processes: readonly string[]): number[] {
  const names = [...clause.matchAll(/(\w+?)s? (\d+(?:(?:, | and )\d+)*)/g)].flatMap(([, kind, numbers = ""]) =>
    numbers.split(/\D+/).flatMap((number) => [`${kind} ${number}`, `${kind}s ${number}`]),
  );
  return names.map((name) => processes.indexOf(name)).filter((process) => process >= 0);
}

/** Groups the processes whose names differ only in a final number. */
function kindsOf(processes: readonly string[]): Map<string, number[]> {
  const kinds = new Map<string, number[]>();
  for (const [process, name] of processes.entries()) {
    const kind = name.replace(/\s*\d+$/, "").toLowerCase();
    kinds.set(kind, [...(kinds.get(kind) ?? []), process]);
  }
  return kinds;
}

function letters(name: string): string {
  return name.toLowerCase().replace(/[\s_-]/g, "");
}

function writesOf(steps: readonly Step[]): Map<string, Write[]> {
  const writes = new Map<string, Write[]>();
  for (const { changes, scene } of steps) {
    for (const { path } of changes) {
      const [, name = "", index] = /^([^.[]*)(?:\[(\d+)\])?/.exec(path) ?? [];
      const known = writes.get(name) ?? [];
      known.push({ process: scene.process, index: index === undefined ? null : Number(index) });
      writes.set(name, known);
    }
  }
  return writes;
}

/** Returns whether several members change a list, each only its own item. */
function isListOf(members: readonly number[], value: Value, writes: readonly Write[]): boolean {
  if (!Array.isArray(value) || value.length === 0 || value.length > members.length) return false;
  const theirs = writes.filter(({ process }) => process !== null && members.includes(process));
  const writers = new Set(theirs.map(({ process }) => process));
  return writers.size > 1 && theirs.every(({ process, index }) => index !== null && members[index] === process);
}

function onlyWriter(groups: readonly number[][], writes: readonly Write[]): number | null {
  const writer = writes[0]?.process ?? null;
  if (writer === null || writes.some(({ process, index }) => process !== writer || index !== null)) return null;
  // A peer might change it too, in steps that are not known.
  return groups.some((members) => members.length === 1 && members[0] === writer) ? writer : null;
}
