import { expect, test } from "@playwright/test";
import { wrap } from "./wrap";

test("wrapping loses no text, and splits only words that are wider than a line", () => {
  const lines = (text: string) => wrap(text, 8, (word) => word.length);
  expect(lines("a yes of term 2")).toEqual(["a yes of", "term 2"]);
  expect(lines("a RequestVote: no")).toEqual(["a", "RequestV", "ote: no"]);
  expect(lines("")).toEqual([""]);
});
