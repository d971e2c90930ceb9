import { expect, test } from "@playwright/test";
import { labelsOfRow } from "./arrows";
import { geometry } from "./geometry";
import { layout } from "./layout";

test("labels are whole, appear once, and do not overlap", () => {
  const sent = ["yes", "yes", "long ".repeat(20), "no"].map((text) => ({ from: 0, to: 1, text }));
  const scene = { process: 0, sent, received: [], lost: [], fault: null };
  const plan = layout(["a", "b"], [{ action: "", kind: null, to: "", changes: [], violates: [], scene }]);
  const g = geometry(plan, 700, false, () => 20);
  const labels = labelsOfRow(plan, g, 1, []);
  expect(labels.map(({ text }) => text)).toEqual(["yes", "no"]);
  expect(Math.abs(labels[0]!.y - labels[1]!.y)).toBeGreaterThanOrEqual(15);
});
