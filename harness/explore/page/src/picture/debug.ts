/** The state of a plain Stateright model, which arrives as its `Debug` text. */

import type { Value } from "../api";

const TOKEN = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])'|[()[\]{},]|:(?=\s)|(?:[^\s()[\]{},:]|:(?!\s))+/g;
const CLOSING = new Map([
  ["(", ")"],
  ["[", "]"],
  ["{", "}"],
]);

/** Reads what `#[derive(Debug)]` writes. Returns any other text as it is. */
export function readDebug(text: string): Value {
  const tokens = [...(text.match(TOKEN) ?? [])].reverse();
  try {
    const value = readValue(tokens);
    return tokens.length === 0 ? value : text;
  } catch {
    return text;
  }
}

/** Takes one value from `tokens`, which are in reverse order. */
function readValue(tokens: string[]): Value {
  const name = CLOSING.has(tokens.at(-1) ?? "") ? null : tokens.pop();
  if (name === undefined) throw new SyntaxError("the text ends within a value");
  const closing = CLOSING.get(tokens.at(-1) ?? "");
  if (name !== null && closing === undefined) return /^-?\d{1,15}$/.test(name) ? Number(name) : name;
  tokens.pop();

  const items: Value[] = [];
  const pairs: [Value, Value][] = [];
  while (!skip(tokens, closing)) {
    const item = readValue(tokens);
    if (skip(tokens, ":")) pairs.push([item, readValue(tokens)]);
    else items.push(item);
    if (!skip(tokens, ",") && tokens.at(-1) !== closing) throw new SyntaxError("a comma is missing");
  }

  if (name !== null && pairs.length > 0) return { tag: name, value: Object.fromEntries(pairs) };
  if (name !== null) return { tag: name, value: items.length === 1 ? items[0]! : items };
  if (pairs.length > 0) return { "#map": pairs };
  return closing === "}" ? { "#set": items } : items;
}

function skip(tokens: string[], token: string | undefined): boolean {
  if (tokens.at(-1) !== token) return false;
  tokens.pop();
  return true;
}
