/** Derives a picture from the state of any model, by the shapes of its values and a few customary names. */

import type { Step, Value } from "../api";
import { entriesOf, fits, shapeOf, tokensOf } from "../value";
import { ownersOf, type Owner } from "./owners";
import type { Cell, Picture, Process, Table } from "./picture";

/** Names of the field that holds a process's role, the best first. */
const ROLES = [/(^|[._])role$/, /(^|[._])(state|status|phase)$/];
const LOG = /(^|[._])(log|entries|wal|journal)$/;
export const NETWORK = /^(network|msgs|messages|last_delivered)$/;
const TERM = /\b(?:term|ballot|epoch|view):? (\d+)/;
/** Longer values are shortened. The tree of the state has them whole. */
const MAX_LETTERS = 160;
/** Longer collections of records leave the box of their process, and become tables. */
const BOX_LETTERS = 60;
/** The largest prime with four hexadecimal digits. */
const HASH_MODULUS = 65_521;

/** The name of the value that holds the outermost name in a `Debug` text. */
export const TAG = "(tag)";

type Named = [name: string, value: Value];

/** The decisions that hold for all states of a model, so that a variable keeps its place from step to step. */
export interface Schema {
  processes: readonly string[];
  owners: ReadonlyMap<string, Owner>;
  /** The length of each list in the initial state. */
  lengths: ReadonlyMap<string, number>;
  /** Whether the steps report their messages. Then arrows replace the variable that holds them. */
  hasMessages: boolean;
}

export function schemaOf(processes: readonly string[], initial: Value, steps: readonly Step[]): Schema {
  const variables = variablesOf(initial);
  return {
    processes,
    owners: ownersOf(processes, variables, steps),
    lengths: new Map(variables.flatMap(([name, value]) => (Array.isArray(value) ? [[name, value.length]] : []))),
    hasMessages: steps.some(({ scene }) => scene.sent.length + scene.received.length > 0),
  };
}

/** Returns the picture of a state. The crashed processes are known from the steps to it. */
export function derive(schema: Schema, state: Value, down: number[] = []): Picture {
  const owned = schema.processes.map((): Named[] => []);
  const shared: Named[] = [];
  for (const [name, value] of variablesOf(state)) {
    if (schema.hasMessages && NETWORK.test(name)) continue;
    const { of, named } = schema.owners.get(name) ?? {};
    const prefix = named ? "" : name;
    if (typeof of === "number") {
      owned[of]?.push([prefix, value]);
    } else if (of !== undefined && Array.isArray(value) && value.length <= of.length) {
      value.forEach((item, index) => owned[of[index] ?? -1]?.push([prefix, item]));
    } else {
      shared.push([name, value]);
    }
  }

  const picture: Picture = { processes: [], arrows: [], rows: [], values: [], tables: [], rings: [], notes: [] };
  for (const [index, name] of schema.processes.entries()) {
    addProcess(picture, name, { role: null, down: down.includes(index), values: [] }, owned[index] ?? []);
  }
  for (const variable of addParallelLists(picture, schema, shared)) addShared(picture, variable);
  return picture;
}

function addProcess(picture: Picture, owner: string, process: Process, variables: readonly Named[]): void {
  const fields = variables.flatMap(flatten);
  const words = fields.filter(([, value]) => typeof value === "string" || shapeOf(value).kind === "variant");
  // Without such a field, the role is the process's whole state if that is a word, or else the tag of a variant.
  const tagged = variables.find(([, value]) => isStructVariant(value))?.[0];
  const [byName] = ROLES.flatMap((pattern) => words.filter(([name]) => pattern.test(name)));
  const role = byName ?? words.find(([name]) => name === "" || name === tagged);
  const commitIndex = fields.find(([name]) => /(^|\.)commit_index$/.test(name))?.[1];

  for (const field of fields) {
    const [name, value] = field;
    if (field === role) {
      process.role = plain(value);
    } else if (LOG.test(name) && Array.isArray(value)) {
      picture.rows.push({
        name: `${name} of ${owner}`,
        cells: value.map((entry) => cellOf(entry, commitIndex)),
      });
    } else {
      const label = name || "state";
      const table = fits(value, BOX_LETTERS) ? null : tableOf([`${label} of ${owner}`, value]);
      if (table) picture.tables.push(table);
      else process.values.push({ name: label, text: plain(value) });
    }
  }
  picture.processes.push(process);
}

/** Adds a table for each group of lists that have the same fixed length, and returns the other variables. */
function addParallelLists(picture: Picture, { lengths }: Schema, variables: readonly Named[]): Named[] {
  const byLength = new Map<number, [string, Value[]][]>();
  for (const [name, value] of variables) {
    if (!Array.isArray(value) || value.length < 2 || value.length !== lengths.get(name)) continue;
    if (!tableOf([name, value])) byLength.set(value.length, [...(byLength.get(value.length) ?? []), [name, value]]);
  }

  const taken: string[] = [];
  for (const [length, lists] of byLength) {
    if (lists.length < 2) continue;
    const columns = lists.map(([name]) => name);
    const rows = Array.from({ length }, (_, index) => ({
      name: `${index}`,
      cells: lists.map(([, items]) => ({ text: plain(items[index] ?? "") })),
    }));
    picture.tables.push({ name: `lists of ${length}`, columns, rows });
    taken.push(...columns);
  }
  return variables.filter(([name]) => !taken.includes(name));
}

function addShared(picture: Picture, [name, value]: Named): void {
  if (Array.isArray(value) && (LOG.test(name) || indexOf(value[0]) !== undefined)) {
    picture.rows.push({ name, cells: value.map((entry) => cellOf(entry)) });
    return;
  }

  const table = tableOf([name, value]);
  const fields = shapeOf(value).kind === "record" ? fieldsOf(value) : null;
  if (table) picture.tables.push(table);
  else if (fields) for (const [field, inner] of fields) addShared(picture, [`${name}.${field}`, inner]);
  else picture.values.push({ name, text: plain(value) });
}

/** Returns a collection as a table, if it holds only records and they have a field in common. */
function tableOf([name, value]: Named): Table | null {
  const records: { name: string; fields: Map<string, Value> }[] = [];
  for (const { label, now } of entriesOf(value, value) ?? []) {
    if (now === undefined || fieldsOf(now) === null) return null;
    records.push({ name: label ?? "", fields: new Map(flatten(["", now])) });
  }

  const tags = new Set(records.map(({ fields }) => plain(fields.get("") ?? "")));
  const [tag] = tags.size === 1 ? tags : [];
  if (tag) for (const { fields } of records) fields.delete("");

  const columns = [...new Set(records.flatMap(({ fields }) => [...fields.keys()]))];
  if (!columns.some((column) => column !== "" && records.every(({ fields }) => fields.has(column)))) return null;
  const rows = records.map(({ name, fields }) => ({
    name,
    cells: columns.map((column) => ({ text: plain(fields.get(column) ?? "") })),
  }));
  return { name, tag, columns: columns.map((column) => column || "tag"), rows };
}

function cellOf(entry: Value, commitIndex?: Value): Cell {
  const index = indexOf(entry);
  let text = plain(entry);
  if (index !== undefined && shapeOf(entry).kind === "record") {
    const rest = fieldsOf(entry)?.filter(([name]) => name !== "index") ?? [];
    const only = rest.length === 1 ? rest[0]?.[1] : undefined;
    text = typeof only === "string" ? plain(only) : rest.map(([name, value]) => `${name}: ${plain(value)}`).join(", ");
  }

  // Without an index in the entry, it is not known whether the model counts from 0 or from 1.
  const committed = index !== undefined && typeof commitIndex === "number" && index <= commitIndex;
  return { text, index, colour: TERM.exec(text)?.[1] ?? text, mark: committed ? "committed" : undefined };
}

function isStructVariant(value: Value): boolean {
  const shape = shapeOf(value);
  return shape.kind === "variant" && shapeOf(shape.value).kind === "record";
}

function indexOf(entry: Value | undefined): number | undefined {
  const index = fieldsOf(entry ?? "")?.find(([name]) => name === "index")?.[1];
  return typeof index === "number" ? index : undefined;
}

function variablesOf(value: Value): Named[] {
  const fields = fieldsOf(value);
  if (fields === null) return [["state", value]];
  // The outermost name in a `Debug` text may be that of a variant or only of the type, which cannot be told apart.
  const tags = tagsOf(value);
  return tags.length > 0 ? [[TAG, tags.join(" ")], ...fields] : fields;
}

/** Returns the tags of nested variants, the outermost first. */
function tagsOf(value: Value): string[] {
  const shape = shapeOf(value);
  return shape.kind === "variant" ? [shape.tag, ...tagsOf(shape.value)] : [];
}

/** Returns the fields of a record or a variant. A record whose keys are numbers is a map, and has none. */
function fieldsOf(value: Value): Named[] | null {
  const shape = shapeOf(value);
  if (shape.kind === "variant") return fieldsOf(shape.value);
  if (shape.kind !== "record") return null;
  const fields = Object.entries(shape.fields);
  return fields.every(([name]) => /^\d/.test(name)) ? null : fields;
}

/** Replaces records by their fields, with dotted names. The tag of a variant keeps the name of the whole. */
function flatten([name, value]: Named): Named[] {
  const fields = fieldsOf(value);
  if (fields === null) return [[name, value]];
  const tags = tagsOf(value);
  const inner = fields.flatMap(([field, held]) => flatten([name === "" ? field : `${name}.${field}`, held]));
  return tags.length > 0 ? [[name, tags.join(" ")], ...inner] : inner;
}

/** Returns a value in one line, without quotes around texts. A shortened one ends with a hash, so that a change shows. */
export function plain(value: Value): string {
  const tokens = tokensOf(value, value, MAX_LETTERS);
  const line = tokens.map(({ text, kind }) => (kind === "text" ? text.replace(/^"|"$/g, "") : text)).join("");
  if (fits(value, MAX_LETTERS)) return line;

  let hash = 0;
  for (const letter of JSON.stringify(value)) hash = (hash * 31 + letter.charCodeAt(0)) % HASH_MODULUS;
  return `${line} #${hash.toString(16)}`;
}
