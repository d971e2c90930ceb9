/** Opens the pages that really failing tests have left. `harness/engine/src/report/page.rs` tells how. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Data, StepData } from "../src/failure_page/data";
import { wrong } from "./accessibility";
import { expect, test, type Page } from "./page";

const MARKUP = "</script><img src=x onerror=alert(1)><!--";
const COMMAND = "cargo test --workspace --test all --test crash_points for_the_browser";
const SCENE = { process: null, sent: [], received: [], lost: [], fault: null };
const target = process.env["CARGO_TARGET_DIR"] ?? fileURLToPath(new URL("../../../../target", import.meta.url));

test.use({ viewport: { width: 1366, height: 650 } });

async function open(page: Page, kind: string): Promise<void> {
  const file = join(target, "tmp", "failure-pages", `${kind}.html`);
  const missing = `not tested: ${file} is missing; run \`${COMMAND}\``;
  if (process.env["CI"]) expect(existsSync(file), missing).toBe(true);
  if (!existsSync(file)) console.log(missing);
  test.skip(!existsSync(file), missing);
  await page.goto(pathToFileURL(file).href);
}

/** Opens the page of a run whose steps have these actions and patches. */
async function show(page: Page, steps: Partial<StepData>[], rest: Partial<Data> = {}): Promise<void> {
  const plain = { action: "", patch: null, scene: SCENE, invokedAt: null, mark: null, compared: [] };
  const texts = { tool: "check!", title: "Log", rule: "too long", explanation: "", output: "", command: "" };
  const absent = { stated: null, source: null, failing: null, loop: null, lanes: [], sections: [], notes: [] };
  const saved = { name: "log.json", text: null };
  const data: Data = { ...texts, ...absent, steps: steps.map((step) => ({ ...plain, ...step })), saved, ...rest };

  const template = readFileSync(new URL("../../../engine/dist/page.html", import.meta.url), "utf8");
  const file = test.info().outputPath("run.html");
  mkdirSync(test.info().outputDir, { recursive: true });
  writeFileSync(file, template.split("@DATA@").join(JSON.stringify(data)));
  await page.goto(pathToFileURL(file).href);
}

const selected = (page: Page) => page.getByRole("option", { selected: true });
const region = (page: Page, name: string) => page.getByRole("region", { name, exact: true });

for (const kind of ["check", "drive", "crash-points", "nodes", "threads"]) {
  test(`the page of a failed test of ${kind} opens at the failure, and keeps markup as text`, async ({ page }) => {
    await open(page, kind);
    await expect(page.getByRole("heading", { level: 1 })).toBeInViewport();
    await expect(selected(page)).toBeInViewport();
    await expect(selected(page)).toContainText(/fails here|for ever/);
    await expect(region(page, "To repeat this failure")).toContainText(/PROOFMARK_PIN=.* cargo test/);

    await expect(page.locator(".page")).toContainText(MARKUP);
    await expect(page.locator("img")).toHaveCount(0);
    expect(await wrong(page, kind)).toEqual([]);
  });
}

test("a counterexample shows its actors, its property and the variables that decide it", async ({ page }) => {
  await open(page, "check");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Mailbox violates one letter");
  await expect(page.getByTitle("actor 1")).toBeInViewport();
  await expect(page.locator("path.arrow.own")).toHaveAttribute("d", /^M/);
  await expect(page.getByText('"one letter", |_, state|')).toBeInViewport();

  const variables = region(page, "Variables of the property");
  await expect(variables).toBeInViewport({ ratio: 1 });
  await expect(variables).toContainText("actor1.letters 2 since step 2");
  await page.keyboard.press("ArrowUp");
  await expect(variables).toContainText("actor1.letters 1 since step 1");
});

test("a driver's page has the code beside the model, and offers the saved failure", async ({ page }) => {
  await open(page, "drive");
  const comparisons = region(page, "Comparisons");
  await expect(comparisons).toBeInViewport({ ratio: 1 });
  await expect(comparisons.getByText("records.durable")).toBeVisible();
  await expect(comparisons.locator("mark")).toHaveText(["1", "2"]);

  const download = page.waitForEvent("download");
  await page.getByRole("link", { name: "Download the failure" }).click();
  expect(JSON.parse(readFileSync(await (await download).path(), "utf8"))).toMatchObject({ kind: "driver" });
});

test("insertions and removals are told apart from changed elements", async ({ page }) => {
  const long = Array.from({ length: 20 }, (_, index) => index);
  const steps: Partial<StepData>[] = [
    { patch: [{ list: [1], set: { "#set": [1, 2] }, long, many: { "#set": long } }] },
    { action: "Insert", patch: { list: [0, 0, [7]], long: [0, 0, [99]] } },
    { action: "Remove", patch: { set: { "#set": [0, 2, []] }, long: [1, 1, []], many: { "#set": [3, 1, []] } } },
    { action: "Reopen" },
  ];
  await show(page, steps, { tool: "drive!", failing: 2 });
  await expect(page.getByText("The model's state and its changes")).toBeVisible();
  await expect(page.locator("#step-1 .effect")).toHaveText(["list [1] → [7, 1]", "long at index 0 gains [99]"]);
  const removals = ["set {1, 2} → {}", "long at index 1 loses [0]", "many loses {3}"];
  await expect(page.locator("#step-2 .effect")).toHaveText(removals);
  await expect(region(page, "State")).toContainText("{1, 2} → {}");

  await page.keyboard.press("End");
  await expect(region(page, "State")).toContainText("The model's last known state, after step 2");
});

test("a lasso names the steps that repeat, and a message that is never received has a legend", async ({ page }) => {
  const scene = { ...SCENE, process: 0, sent: [{ from: 0, to: 1, text: "Ping" }] };
  const steps = [{}, { action: "Send", scene }, { action: "Tick" }, { action: "Tock" }];
  await show(page, steps, { lanes: ["a", "b"], loop: 1 });
  await expect(selected(page)).toContainText("steps 2 to 3 repeat for ever");
  await expect(page.getByText("a message that is never received")).toBeInViewport();

  const top = async (selector: string) => (await page.locator(selector).boundingBox())!.y;
  await expect.poll(async () => (await top("path.loop")) - (await top("#step-2"))).toBeGreaterThan(-4);
});

test("a run of thousands of steps with large states has only some of them in the page", async ({ page }) => {
  const steps = Array.from({ length: 5001 }, (_, index): Partial<StepData> => {
    return { action: `Append(${index})`, patch: index === 0 ? [{ log: [] }] : { log: [index - 1, 0, [index]] } };
  });
  await show(page, steps);

  await expect(selected(page)).toContainText("Append(5000)");
  await expect(selected(page).locator("ins")).toHaveText("5000");
  await expect(selected(page)).toBeInViewport();
  expect(await page.getByRole("option").count()).toBeLessThan(200);

  await page.getByRole("button", { name: "Show earlier steps" }).click();
  await expect(selected(page)).toContainText("Append(4939)");
  await page.keyboard.press("Home");
  await expect(selected(page)).toContainText("Append(0)");
  await expect(selected(page)).toBeInViewport();
});
