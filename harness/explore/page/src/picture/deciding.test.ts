import { expect, test } from "@playwright/test";
import type { Value } from "../api";
import { guessDeciding, reasonsOf, type FailedRun } from "./deciding";
import { variablesIn } from "./variables";

function runOf(property: string, states: Value[], rest: Partial<FailedRun> = {}): FailedRun {
  return { property, states, actions: states.slice(1).map((_, at) => `action ${at + 1}`), ...rest };
}

function reasons(run: FailedRun) {
  return Object.fromEntries(guessDeciding(run)?.columns.map(({ path, reason }) => [path, reason]) ?? []);
}

const some = (value: Value) => ({ tag: "Some", value });
const election = [
  { leads: [false, false], row: "None", size: 2 },
  { leads: [true, false], row: some(0), size: 2 },
  { leads: [true, false], row: "None", size: 2 },
  { leads: [true, true], row: some(1), size: 2 },
].map((value) => ({ tag: "State", value }));

test("the table has the suspected variables, and the steps that changed them", () => {
  const guess = guessDeciding(runOf("one leader", election))!;
  expect(guess.columns.map(({ path, last }) => [path, last])).toEqual([
    ["leads[0]", true],
    ["leads[1]", true],
    ["row", some(1)],
  ]);
  expect(guess.start).toEqual({ step: 0, values: [false, false, "None"] });
  expect(guess.rows[1]).toEqual({
    step: 2,
    action: "action 2",
    changes: [null, null, { before: some(0), after: "None" }],
  });
  expect(reasonsOf(guess)).toEqual(["step 3 changed leads[1], row", "the property's name suggests leads[0]"]);
});

test("the peers of a changed variable are suspected, but messages and other changes are not", () => {
  const states = [
    { msgs: { "#set": [] }, phase: ["Working", "Working", "Working"], tm: "Init" },
    { msgs: { "#set": [1] }, phase: ["Done", "Working", "Working"], tm: "Over" },
    { msgs: { "#set": [1, 2] }, phase: ["Done", "Failed", "Working"], tm: "Over" },
  ];
  expect(reasons(runOf("consistent", states))).toEqual({
    "phase[0]": "peer",
    "phase[1]": "step",
    "phase[2]": "peer",
    tm: null,
    msgs: null,
  });
});

test("a clause points to a variable of the process that it names, even if that never changed", () => {
  const states = [0, 1].map((clock) => ({ clock, votes: [false, false] }));
  const run = runOf("validity", states, { clauses: ["participant 1 has voted"] });
  expect(reasons(run)).toEqual({ clock: "step", "votes[1]": "clause" });
});

test("no step is blamed for an endless run", () => {
  expect(reasons(runOf("progress", election, { isEndless: true }))).toEqual({
    "leads[0]": null,
    "leads[1]": null,
    row: null,
  });
});

test("a long run of a wide model keeps the latest changes of the best variables", () => {
  const states = Array.from({ length: 41 }, (_, step) => ({
    balance: 9 - Math.floor(step / 4),
    noise: Array.from({ length: 30 }, () => Math.min(step, 1)),
  }));
  const guess = guessDeciding(runOf("no debt", states, { skipped: 100 }), { letters: 20, rows: 3 })!;
  expect(guess.columns).toEqual([{ path: "balance", reason: "step", last: -1 }]);
  expect(guess.rows.map(({ step }) => step)).toEqual([132, 136, 140]);
  expect(guess.start).toEqual({ step: 131, values: [2] });
  expect(guess.omitted).toBe(30);
});

test("a violation in the initial state has only the property's name to go by", () => {
  expect(reasons(runOf("the queue is sorted", [{ queue: { "#set": [2] }, size: 1 }]))).toEqual({ queue: "name" });
  expect(guessDeciding(runOf("safe", [{ size: 1 }]))).toBeNull();
});

test("maps are split by key, while growing lists and changing variants stay whole", () => {
  const states: Value[] = [
    { locks: { "#set": [] }, log: [], role: { tag: "Voter", value: { term: 1 } } },
    { locks: { a: 1 }, log: [7], role: { tag: "Leader", value: { term: 1 } } },
  ];
  const variables = variablesIn(states);
  expect(variables.map(({ path }) => path)).toEqual(["locks[a]", "log", "role"]);
  expect(variables[0]?.values).toEqual([undefined, 1]);
  expect(variablesIn([3, 4])).toEqual([{ path: "state", family: "state", values: [3, 4] }]);
});
