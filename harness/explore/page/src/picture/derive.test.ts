import { expect, test } from "@playwright/test";
import type { Step, Value } from "../api";
import { actorsOf } from "./actors";
import { compareFields, mostTelling } from "./compare";
import { derive, schemaOf } from "./derive";
import { namedIn } from "./owners";

const nodes = ["node 0", "node 1"];

function pictureOf(processes: string[], state: Value, steps: Step[] = []) {
  return derive(schemaOf(processes, state, steps), state);
}

function write(process: number, ...paths: string[]): Step {
  const scene = { process, sent: [], received: [], lost: [], fault: null };
  return { action: "", kind: null, to: "", changes: paths.map((path) => ({ path })), violates: [], scene };
}

test("a list that is named after processes gives their roles, values and logs", () => {
  const log = [
    { index: 1, term: 1 },
    { index: 2, term: 3 },
  ];
  const { processes, rows } = pictureOf(nodes, { nodes: [{ role: "leader", commit_index: 1, log }, "idle"] });
  expect(processes.map(({ role }) => role)).toEqual(["leader", "idle"]);
  expect(processes[0]?.values).toEqual([{ name: "commit_index", text: "1" }]);
  expect(rows[0]?.cells).toEqual([
    { index: 1, text: "term: 1", colour: "1", mark: "committed" },
    { index: 2, text: "term: 3", colour: "3" },
  ]);
});

test("another list belongs to processes only if each changes its own item", () => {
  const steps = [write(0, "promised[0]", "slots[0]", "rare[0]"), write(1, "promised[1]", "slots[1]", "slots[0]")];
  const { processes, tables } = pictureOf(nodes, { promised: [4, 5], slots: [0, 0], rare: [0, 0] }, steps);
  expect(processes[1]?.values).toEqual([{ name: "promised", text: "5" }]);
  expect(tables.map(({ columns }) => columns)).toEqual([["slots", "rare"]]);
});

test("a variable belongs to its only writer, unless that has peers", () => {
  const steps = [write(0, "chosen"), write(2, "tm_state")];
  const { processes, values } = pictureOf([...nodes, "manager"], { chosen: 1, tm_state: "init" }, steps);
  expect(processes[2]?.role).toBe("init");
  expect(values).toEqual([{ name: "chosen", text: "1" }]);
});

test("actors become processes, with their timers", () => {
  const state = { actor0: { tag: "Server", value: { n: 2 } }, actor1: 7, timers: [["Ping"], []] };
  const [server, client] = pictureOf(["actor 0", "actor 1"], state).processes;
  expect(server).toMatchObject({ role: "Server", values: [{ name: "n", text: "2" }, { text: "[Ping]" }] });
  expect(client).toMatchObject({ role: null, values: [{ text: "7" }, { text: "[]" }] });
});

test("an ActorModel that is registered as a plain model has actors too, without its empty lists", () => {
  const timers = { tag: "Timers", value: { "#set": [] } };
  const value = { actor_states: [4, 5], crashed: [false, true], storages: ["None", 1], timers_set: [timers, timers] };
  expect(actorsOf({ tag: "ActorModelState", value })).toEqual({
    names: ["actor 0", "actor 1"],
    variables: { actor0: 4, actor1: 5, storage: ["None", 1] },
    crashed: [1],
  });
});

test("the fields of a plain model give values and tables", () => {
  const account = (owner: Value) => ({ tag: "Account", value: { owner } });
  const accounts = { 7: account({ tag: "Some", value: 1 }), 9: account("None") };
  const { values, tables } = pictureOf([], { tag: "Bank", value: { open: { "#set": [1, 2] }, accounts } });
  expect(values.map(({ text }) => text)).toEqual(["Bank", "{1, 2}"]);
  expect(tables[0]).toMatchObject({ tag: "Account", columns: ["owner"] });
  expect(tables[0]?.rows.map(({ name, cells }) => `${name} ${cells.at(-1)?.text}`)).toEqual(["7 Some(1)", "9 None"]);
});

test("changed values are the last to be left out", () => {
  const fields = (texts: string) => [...texts].map((text, index) => ({ name: `${index}`, text }));
  const compared = compareFields(fields("011"), fields("010"), fields("000"));
  expect(mostTelling(compared, 1)).toMatchObject([{ name: "2", was: "0" }]);
  expect(mostTelling(compared, 2)).toMatchObject([{ name: "1" }, { name: "2" }]);
});

test("a clause names processes by their kind and number", () => {
  expect(namedIn("nodes 0 and 1 agree", nodes)).toEqual([0, 1]);
  expect(namedIn("node 10 leads term 1", nodes)).toEqual([]);
});

test("states that differ only in a tag, or late in a long value, have different pictures", () => {
  const long = "x".repeat(500);
  const variant = (tag: string) => ({ tag, value: { term: 1 } });
  const nested = (tag: string) => ({ node: { tag: "Some", value: variant(tag) } });
  for (const state of [variant, nested, (tag: string) => ({ text: long + tag })]) {
    expect(pictureOf([], state("Leader"))).not.toEqual(pictureOf([], state("Voter")));
  }
});

test("a process whose name ends in an s is found in a clause", () => {
  expect(namedIn("process 1 holds the lock", ["process 0", "process 1"])).toEqual([1]);
});
