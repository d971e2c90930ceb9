import { expect, test } from "@playwright/test";
import { entriesOf, markOf } from "./value";

test("messages in a network are compared by content, and other lists by position", () => {
  const [a, b, c] = ["a", "b", "c"].map((msg) => ({ tag: "Envelope", value: { dst: 1, msg, src: 0 } }));
  expect(entriesOf([b!, b!, c!], [a!, b!, c!])?.map(markOf)).toEqual([null, "added", null, "removed"]);
  expect(entriesOf([2, 3], [1, 2])?.map(markOf)).toEqual(["changed", "changed"]);
});
