import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { read, type Data, type Entry, type Outcome } from "../src/history/data";
import { run } from "./program";
import { expect, test, type Page } from "./page";

const template = readFileSync(new URL("../../../history/dist/page.html", import.meta.url), "utf8");

function entry(id: number, process: number, outcome: Outcome, text: string, start: number, end: number): Entry {
  const name = outcome === "fault" ? "nemesis" : `${process}`;
  return [id, `line ${start + 1}`, name, outcome, text, [`${id % 10}`], [start, start + 1, null], [end, end + 1, null]];
}

function violated(entries: Entry[], violation: Partial<Data["violations"][number]>): Data {
  const violations = [{ name: "Not linearizable", operations: [], sentences: [], cycle: [], ...violation }];
  const total = entries.filter((entry) => entry[3] !== "fault").length;
  return { title: "history.edn", verdict: "violated", summary: "", total, entries, violations };
}

async function show(page: Page, { entries, ...head }: Data): Promise<void> {
  const path = test.info().outputPath("history.html");
  mkdirSync(test.info().outputDir, { recursive: true });
  const json = JSON.stringify([head, entries]).replaceAll("<", "\\u003c");
  writeFileSync(path, template.split("@DATA@").join(json));
  await page.goto(pathToFileURL(path).href);
}

const selection = (page: Page) => page.getByRole("region", { name: "Selection" });

const staleRead = [
  entry(0, 0, "ok", "write 1", 0, 2),
  entry(1, 1, "info", "write 3", 1, 4),
  entry(2, 0, "ok", "write 2", 3, 6),
  entry(3, 0, "fault", "partition", 5, 11),
  entry(4, 3, "ok", "read 1", 7, 9),
  entry(5, 0, "fail", "cas [1 4]", 8, 10),
];

test("a process that follows an unanswered operation keeps the lane", () => {
  expect(read(violated(staleRead, {})).operations.map(({ lane }) => lane)).toEqual([0, 1, 0, -1, 1, 0]);
});

test("a violation leads to its operations, by mouse and by keyboard", async ({ page }) => {
  const sentences = [{ text: "The read returns 1, which was overwritten before it began.", operations: [4, 2] }];
  await show(page, violated(staleRead, { operations: [0, 2, 4], sentences }));
  await expect(page.getByRole("status")).toHaveText("3 of 5 operations");
  await page.getByRole("button", { name: "line 8" }).click();
  await expect(selection(page)).toContainText("Start: line 8. End: line 10.");
  await page.getByLabel("All operations").check();
  await page.locator("canvas").press("ArrowLeft");
  await expect(selection(page)).toContainText(/write 3.*unknown/);
  await page.locator("canvas").click({ position: { x: 150, y: 88 } });
  await expect(selection(page)).toContainText("write 1");
});

test("dates and backticks are shown as they are, and failed operations can be hidden", async ({ page }) => {
  const dated: Entry = [6, "line 13", "0", "ok", "read", [], [12, 13, "2026-01-31 12:00:00.125 UTC"], null];
  const sentences = [{ text: 'It has "`a`" after `write "b`"`.', operations: [6] }];
  await show(page, violated([...staleRead, dated], { operations: [5, 6], sentences }));
  await expect(page.getByText("It has")).toContainText('It has "`a`" after write "b`".');
  await page.getByRole("button", { name: "line 13" }).click();
  await expect(selection(page)).toContainText("Start: line 13, at 2026-01-31 12:00:00.125 UTC.");
  await page.getByLabel("Failed operations").uncheck();
  await expect(page.getByRole("status")).toHaveText("1 of 6 operations");
});

test("a cycle has the reason for each edge", async ({ page }) => {
  const entries = [entry(0, 0, "ok", "[:r 1 nil] [:w 2 1]", 0, 2), entry(1, 1, "ok", "[:r 2 nil] [:w 1 1]", 1, 3)];
  const cycle = [0, 1].map((from) => ({
    from,
    to: 1 - from,
    kind: "rw",
    reason: `It misses key ${from + 1}.`,
    steps: [],
  }));
  await show(page, violated(entries, { name: "G2-item", operations: [0, 1], cycle }));
  const edges = page.getByRole("list", { name: "Cycle" }).getByRole("listitem");
  await expect(edges).toHaveText([/line 1.*rw\s+It misses key 1/, /line 2.*rw\s+It misses key 2/]);
  await edges.first().getByRole("button", { name: "rw" }).click();
  await expect(selection(page).locator("pre")).toHaveCount(2);
});

test("the reads and writes that form a cycle are marked", async ({ page }) => {
  const transactions = ["[[:r 3] [:r 1 nil] [:w 2 7]]", "[[:w 1 8] [:w 4 9] [:r 2 nil]]"];
  const lines = ["invoke", "ok"].flatMap((type) => transactions.map((steps, at) => `${at} :${type} :txn ${steps}\n`));
  writeFileSync(test.info().outputPath("skew.log"), lines.join(""));
  await page.goto(run("history rw-register skew.log --page skew.html", "skew.html"));

  const edges = page.getByRole("list", { name: "Cycle" }).getByRole("listitem");
  const first = edges.filter({ hasText: "[r 3 nil]" });
  await expect(first.locator("mark")).toHaveText(["[r 1 nil] rw to T2", "rw from T2 [w 2 7]"]);
  await expect(first).toContainText("[r 1 nil] → [w 1 8]");
  await expect(edges.locator("mark")).toHaveCount(4);
});

test("100,000 operations can be shown, filtered and selected", async ({ page }) => {
  const entries = Array.from({ length: 100_000 }, (_, id) => entry(id, id % 8, "ok", `w ${id}`, 2 * id, 2 * id + 9));
  await show(page, violated(entries, { operations: [70_000, 70_009] }));
  await page.getByLabel("All operations").check();
  await page.getByRole("button", { name: "Fit all" }).click();
  await expect(page.getByRole("status")).toHaveText("100,000 of 100,000 operations");
  await page.getByLabel("Key").fill("0");
  await expect(page.getByRole("status")).toHaveText("10,000 of 100,000 operations");
  await page.locator("canvas").press("ArrowRight");
  await expect(selection(page)).toContainText("w 70000");
});

test("markup in a history stays text", async ({ page }) => {
  const text = "</script><!--<img src=x onerror=alert(1)>";
  const cycle = [{ from: 0, to: 0, kind: text, reason: text, steps: [{ text, enters: true, leaves: true }] }];
  const violation = { name: text, operations: [0], sentences: [{ text, operations: [0] }], cycle };
  await show(page, { ...violated([entry(0, 0, "ok", text, 0, 1)], violation), title: text });
  await page.getByRole("button", { name: "line 1", exact: true }).click();
  await expect(selection(page).locator("pre")).toHaveText(text);
  await expect(page).toHaveTitle(`violated: ${text}`);
  await expect(page.locator("img")).toHaveCount(0);
});
