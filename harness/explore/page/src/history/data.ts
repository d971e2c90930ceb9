/** The data of a history's page, as `harness/history/src/page.rs` writes it. */

export type Outcome = "ok" | "fail" | "info" | "fault";

/**
 * The position of an event in the order of real time, its line, and its time. That is a number of nanoseconds, or the
 * text of a date or of a number in an unknown unit.
 */
export type Moment = [position: number, line: number | null, time: number | string | null];

export type Entry = [
  id: number,
  name: string,
  process: string,
  Outcome,
  text: string,
  keys: string[],
  Moment,
  Moment | null,
];

/** A read or write of a transaction, and whether the cycle enters or leaves the transaction there. */
export interface Step {
  text: string;
  enters?: boolean;
  leaves?: boolean;
}

export interface Violation {
  name: string;
  operations: number[];
  sentences: { text: string; operations: number[] }[];
  /** The edges in order, each with the steps of its transaction `from`. Other operations have no steps. */
  cycle: { from: number; to: number; kind: string; reason: string; steps: Step[] }[];
}

export interface Data {
  title: string;
  verdict: "valid" | "violated" | "undecided";
  summary: string;
  /** Number of operations, including those outside the window. */
  total: number;
  entries: Entry[];
  violations: Violation[];
}

/** An operation, or a fault of the nemesis. */
export interface Operation {
  id: number;
  /** Its name in sentences, such as `line 12`. */
  name: string;
  process: string;
  outcome: Outcome;
  text: string;
  keys: string[];
  start: Moment;
  end: Moment | null;
  lane: number;
}

export interface History extends Data {
  /** In the order of their invocation. */
  operations: Operation[];
  byId: Map<number, Operation>;
}

export function read(data: Data): History {
  const operations = data.entries.map(([id, name, process, outcome, text, keys, start, end]): Operation => {
    return { id, name, process, outcome, text, keys, start, end, lane: -1 };
  });
  operations.sort((a, b) => a.start[0] - b.start[0]);
  assignLanes(operations.filter(({ outcome }) => outcome !== "fault"));
  return { ...data, operations, byId: new Map(operations.map((operation) => [operation.id, operation])) };
}

/**
 * Gives each client a lane. After `info`, Jepsen adds the number of clients to the number of the process. That number
 * is not recorded, so this takes the smallest one with which each process follows one that has ended in `info`.
 */
function assignLanes(operations: Operation[]): void {
  const last = new Map(operations.map((operation) => [operation.process, operation]));
  const first = [...firsts(operations)];
  const fits = (clients: number) => {
    const before = new Map<number, Operation | undefined>();
    return first.every(({ process, start }) => {
      const previous = before.get(Number(process) % clients);
      before.set(Number(process) % clients, last.get(process));
      return !previous || (previous.outcome === "info" && (previous.end ?? previous.start)[0] <= start[0]);
    });
  };
  let clients = first.every(({ process }) => /^\d{1,9}$/.test(process)) ? 1 : Infinity;
  while (clients <= MAX_CLIENTS && !fits(clients)) clients++;
  const names = [...last.keys()].sort(new Intl.Collator("en", { numeric: true }).compare);
  const lanes = new Map(names.map((name, index) => [name, clients <= MAX_CLIENTS ? Number(name) % clients : index]));
  for (const operation of operations) operation.lane = lanes.get(operation.process) ?? 0;
}

function* firsts(operations: Operation[]): Generator<Operation> {
  const seen = new Set<string>();
  for (const operation of operations) if (seen.size < seen.add(operation.process).size) yield operation;
}

export function describe([position, line, time]: Moment): string {
  const place = line === null ? `event ${position}` : `line ${line}`;
  return time === null ? place : `${place}, at ${typeof time === "string" ? time : `${time / 1e9} s`}`;
}

/** Returns a label for the axis. Of a date it has the time of day, and of a long number the last digits. */
export function tick([position, line, time]: Moment): string {
  if (time === null) return line === null ? `${position}` : `line ${line}`;
  if (typeof time === "number") return `${(time / 1e9).toFixed(3)} s`;
  return /\d\d:\d\d:\d\d(\.\d{3})?/.exec(time)?.[0] ?? (time.length > 11 ? `…${time.slice(-10)}` : time);
}

const MAX_CLIENTS = 1000;
