/** The file of a failure goes from the page to `replay` and `pin`, and back. */

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { counterexampleOf, expect, fileOf, open, standsAt, tab, take, taken, test, type Page } from "./page";
import { exitCode, run } from "./program";

const JSON_FILE = "JSON, for replay and pin";
const ITF_FILE = "ITF, for TLA+ tools";
const TWO_VALUES = "model=consensus&bound=ci&mutant=drop-nothing-chosen";
const IMAGE = "<img src=x onerror=alert(1)>";

function propertyOf({ text }: { text: string }): string {
  return (JSON.parse(text) as { property: string }).property;
}

/** Saves the failure of the run that the page shows, and returns the file's path. */
async function savedRun(page: Page): Promise<string> {
  const arrives = page.waitForEvent("download");
  await page.getByRole("button", { name: "save the file for replay" }).click();
  const download = await arrives;
  const path = test.info().outputPath(download.suggestedFilename());
  await download.saveAs(path);
  return path;
}

test("a trace by hand replays with 0, and with 12 once it violates a property", async ({ page }, { outputDir }) => {
  await open(page, TWO_VALUES);
  await take(page, "value 0 is chosen");
  await standsAt(page, "1/1");
  for (const form of [JSON_FILE, ITF_FILE]) {
    const { path } = await taken(page, form, outputDir);
    expect([exitCode("replay", path), exitCode("pin", path)], form).toEqual([0, 2]);
  }

  await take(page, "value 1 is chosen");
  await standsAt(page, "2/2");
  expect(propertyOf(await taken(page, JSON_FILE, outputDir))).toBe("agreement");
  for (const form of [JSON_FILE, ITF_FILE]) {
    const { path } = await taken(page, form, outputDir);
    expect([exitCode("replay", path), exitCode("pin", path)], form).toEqual([12, 0]);
  }
});

test("a story is saved with the property that it violates", async ({ page }, { outputDir }) => {
  await open(page, "model=two-phase-commit&story=mutant:commit-on-majority");
  await standsAt(page, /^0\/[1-9]/);
  expect(propertyOf(await taken(page, JSON_FILE, outputDir))).not.toBe("");
  for (const form of [JSON_FILE, ITF_FILE]) {
    expect(exitCode("replay", (await taken(page, form, outputDir)).path), form).toBe(12);
  }
});

test("a stored lasso keeps its name and its loop, also in an exported page", async ({ page, request }, {
  outputDir,
}) => {
  const id = await counterexampleOf(request, { model: "naive-lock", bound: "ci" }, "a crashed holder's lock is freed");
  await open(page, `model=naive-lock&counterexample=${id}`);
  await standsAt(page, "3/3");
  for (const [form, name] of [
    [JSON_FILE, `${id}.json`],
    [ITF_FILE, `${id}.itf.json`],
  ] as const) {
    const file = await taken(page, form, outputDir);
    expect([file.name, exitCode("replay", file.path)]).toEqual([name, 13]);
  }

  await page.goto(pathToFileURL((await taken(page, "HTML page, needs no server", outputDir)).path).href);
  await standsAt(page, "0/3");
  expect(exitCode("replay", (await taken(page, JSON_FILE, outputDir)).path)).toBe(13);
});

for (const [command, code] of [
  ["check two-phase-commit --mutant commit-on-majority", 12],
  ["conform two-phase-commit --link trace-validation --mutant 2pc-heuristic-decision", 30],
] as const) {
  test(`the report of "${command}" and its page have the same file`, async ({ page }, { outputDir }) => {
    await page.goto(run(`${command} --report report`, "report/index.html"));
    const link = await page.locator("a[href^='counterexamples/']").first().getAttribute("href");
    await page.goto(new URL(link!.replace(/s\/(.+)json$/, "-$1html"), page.url()).href);
    await standsAt(page, /^[1-9]/);

    const file = await taken(page, JSON_FILE, outputDir);
    expect(file.text).toBe(readFileSync(`${outputDir}/report/${link}`, "utf8"));
    expect([exitCode("replay", file.path), exitCode("pin", file.path)]).toEqual([code, 0]);
    expect(readdirSync(`${outputDir}/corpus`)).toEqual([file.name]);
  });
}

test("a violation by hand is saved from an exported page", async ({ page }, { outputDir }) => {
  await page.goto(run("explore consensus --mutant drop-nothing-chosen --export pages", "pages/consensus.html"));
  await take(page, "value 1 is chosen");
  await standsAt(page, "1/1");
  await take(page, "value 0 is chosen");
  await standsAt(page, "2/2");

  const file = await taken(page, JSON_FILE, outputDir);
  expect([propertyOf(file), exitCode("replay", file.path)]).toEqual(["agreement", 12]);
});

test("a stored failure of code is saved beside its run", async ({ page, request }) => {
  const asked = { model: "two-phase-commit.cluster", bound: "ci", mutant: "2pc-heuristic-decision" };
  const id = await counterexampleOf(request, asked, "refines two-phase-commit");
  await open(page);
  await tab(page, "code");
  await page.getByRole("combobox", { name: "stored" }).selectOption(id);
  expect(exitCode("replay", await savedRun(page))).toBe(30);
});

test("a simulated run has a file only if it fails", async ({ page }) => {
  await open(page);
  await tab(page, "code");
  await page.getByRole("combobox", { name: "system" }).selectOption("two-phase-commit");
  await page.getByRole("spinbutton", { name: "seed" }).fill("0");
  await page.getByRole("button", { name: "run", exact: true }).click();
  await expect(page.getByText("the model explains all")).toBeVisible();
  await expect(page.getByRole("button", { name: "save the file for replay" })).toHaveCount(0);

  await page.getByRole("combobox", { name: "mutant" }).selectOption("2pc-heuristic-decision");
  await page.getByRole("button", { name: "run", exact: true }).click();
  expect(exitCode("replay", await savedRun(page))).toBe(30);
});

test("a file whose model is missing shows its steps as text", async ({ page, request }, info) => {
  const id = await counterexampleOf(request, { model: "naive-lock", bound: "ci" }, "a grant is never lost");
  const saved = JSON.parse(await fileOf(request, id)) as { steps: { action: string | null }[] };
  saved.steps.at(-1)!.action = IMAGE;
  const path = info.outputPath("foreign.json");
  writeFileSync(path, JSON.stringify({ ...saved, model: IMAGE }));

  const showsSteps = async () => {
    await expect(page.getByRole("status").filter({ hasText: "not checked again" })).toBeVisible();
    await expect(page.getByText("the file says that `a grant is never lost` is violated")).toBeVisible();
    const steps = page.getByRole("region", { name: "events of the code" });
    await expect(steps.getByRole("option", { selected: true })).toContainText(IMAGE);
    await expect(page.locator("img")).toHaveCount(0);
  };
  await open(page);
  await page.keyboard.press("x");
  await page.locator("dialog input[type=file]").setInputFiles(path);
  await showsSteps();

  await page.goto(run("explore --at foreign.json", ".proofmark/pages/foreign.html"));
  await showsSteps();
  const original = JSON.parse(readFileSync(path, "utf8")) as unknown;
  expect(JSON.parse(readFileSync(await savedRun(page), "utf8"))).toEqual(original);
});
