import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath, pathToFileURL } from "node:url";
import { counterexampleOf, expect, offered, open, standsAt, stateTree, tab, taken, test } from "./page";

const program = process.env["PROOFMARK"] ?? "proofmark";

test("the trail is taken away in every form", async ({ page }, { outputDir }) => {
  await open(page);
  for (const key of ["1", "3", "3"]) await page.keyboard.press(key);
  await standsAt(page, "3/3");

  const markdown = await taken(page, "Markdown", outputDir);
  expect(markdown.name).toBe("single-decree-paxos-ci-3-steps.md");
  expect(markdown.text).toContain("1. ballot 0 begins: its proposer asks for promises");
  expect(markdown.text).toContain("explore single-decree-paxos --bound ci");

  const json = await taken(page, "JSON, for replay and pin", outputDir);
  expect(json.name).toBe("single-decree-paxos-ci-3-steps.json");
  expect((JSON.parse(json.text) as { steps: unknown[] }).steps).toHaveLength(4);

  const itf = await taken(page, "ITF, for TLA+ tools", outputDir);
  expect(itf.name).toBe("single-decree-paxos-ci-3-steps.itf.json");
  const trace = JSON.parse(itf.text) as { vars: string[]; states: unknown[] };
  expect(trace.vars).toContain("msgs");
  expect(trace.states).toHaveLength(4);

  const svg = await taken(page, "diagram as SVG", outputDir);
  expect(svg.text).toMatch(/^<svg[\s\S]+ballot 0 begins/);
  const png = readFileSync((await taken(page, "diagram as PNG", outputDir)).path);
  expect(png.subarray(1, 4).toString()).toBe("PNG");
  expect(png.length).toBeGreaterThan(5000);
});

test("the graph is taken away as SVG and PNG", async ({ page }, { outputDir }) => {
  await open(page, "model=voting&bound=ci");
  await tab(page, "graph");
  await expect(
    page
      .getByRole("listbox", { name: /states around/ })
      .getByRole("option")
      .first(),
  ).toBeVisible();
  expect((await taken(page, "SVG", outputDir)).text).toMatch(/^<svg/);
  expect(
    readFileSync((await taken(page, "PNG", outputDir)).path)
      .subarray(1, 4)
      .toString(),
  ).toBe("PNG");
});

test("a page that needs no server is stepped in from its file", async ({ page, stranger, request }, { outputDir }) => {
  const id = await counterexampleOf(request, { model: "naive-lock", bound: "ci" }, "mutual exclusion at the server");
  await open(page);
  await page.keyboard.press("x");
  await page
    .getByRole("dialog")
    .getByRole("button", { name: new RegExp(id) })
    .click();
  await standsAt(page, "5/5");
  await expect(page.getByRole("dialog")).toHaveCount(0);
  const { path, name } = await taken(page, "HTML page, needs no server", outputDir);
  expect(name).toBe("naive-lock-ci-5-steps.html");
  await stranger.goto(pathToFileURL(path).href);
  await expect(stateTree(stranger)).toBeVisible();
  await expect(stranger.getByText("exported: no server")).toBeVisible();
  await stranger.keyboard.press("ArrowRight");
  await standsAt(stranger, "1/5");
  await stranger.keyboard.press("End");
  await standsAt(stranger, "5/5");
  await expect(stranger.getByRole("region", { name: "picture" }).getByText("holding")).toHaveCount(2);
  await stranger.keyboard.press("Home");
  await offered(stranger).and(stranger.locator(":enabled")).first().click();
  await standsAt(stranger, /^1\//);
  await stranger.getByRole("tab", { name: "steps" }).click();
  await expect(stranger.getByRole("listbox", { name: "steps of the trace" })).toBeVisible();
});

test("a trace is shown beside its model in a page that needs no server", async ({ stranger }, info) => {
  const trace = fileURLToPath(new URL("../../../../tests/cli/trace.in/named.jsonl", import.meta.url));
  const path = info.outputPath("trace.html");
  expect(spawnSync(program, ["trace", "two-phase-commit", trace, "--page", path]).status).toBe(30);
  await stranger.goto(pathToFileURL(path).href);
  await expect(stranger.getByText("code and model diverge at event 6 of 6")).toBeVisible();
  await expect(stranger.getByRole("button", { name: "run", exact: true })).toHaveCount(0);
  const beside = stranger.getByRole("region", { name: "code and model after the event" });
  await expect(beside.getByRole("row").filter({ hasText: "first difference" })).toContainText("rm_state[0]");
  const code = stranger.getByRole("region", { name: "events of the code" });
  await code.getByRole("listbox").focus();
  await stranger.keyboard.press("ArrowUp");
  await expect(beside.getByText("the coordinator decides to commit and tells all")).toBeVisible();
});

test("the page of a long trace begins at the event that diverges", async ({ stranger }, info) => {
  const [trace, path] = [info.outputPath("long.jsonl"), info.outputPath("long.html")];
  const start = { node: "a", action: "Start", state: { voters: ["a", "b", "c"] } };
  const waits = Array.from({ length: 80 }, () => ({ node: "a", state: { role: "follower" } }));
  const leads = { node: "a", state: { role: "leader" } };
  writeFileSync(trace, [start, ...waits, leads].map((event) => `${JSON.stringify(event)}\n`).join(""));
  expect(spawnSync(program, ["trace", "raft", trace, "--page", path]).status).toBe(30);
  await stranger.goto(pathToFileURL(path).href);
  const event = stranger.getByRole("region", { name: "events of the code" }).getByRole("option", { selected: true });
  await expect(event).toContainText("role = leader");
  await expect(event).toBeInViewport();
});

test("the link and the commands are copied", async ({ page, context }) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await open(page, "model=two-phase-commit&bound=ci&mutant=drop-up");
  await page.getByRole("banner").locator("summary").click();
  await page.getByRole("button", { name: "copy the command that checks it" }).click();
  await expect
    .poll(() => page.evaluate(() => navigator.clipboard.readText()))
    .toMatch(/check two-phase-commit --bound \S+ --mutant drop-up$|check two-phase-commit .*drop-up/);
  await page.getByRole("banner").locator("summary").click();
  await page.getByRole("button", { name: "copy the link to this view" }).click();
  await expect.poll(() => page.evaluate(() => navigator.clipboard.readText())).toContain("model=two-phase-commit");
});
