import type { StartPage } from "../src/api";
import { wrong } from "./accessibility";
import { expect, linkOf, open, standsAt, stateTree, test, type Page } from "./page";

test.use({ viewport: { width: 1366, height: 650 } });

/** Changes the start page that the server sends. The tests' server was started with a model. */
async function changeStartPage(page: Page, changes: Partial<StartPage>): Promise<void> {
  await page.route("**/start-page", async (route) => {
    await route.fulfill({ json: { ...((await (await route.fetch()).json()) as StartPage), ...changes } });
  });
}

function card(page: Page, name: string) {
  return page.getByRole("listitem").filter({ has: page.getByRole("heading", { name, exact: true }) });
}

test("the start page shows the main models at once, and a click plays a story", async ({ page }) => {
  await changeStartPage(page, { is_default: true });
  await page.goto("./");
  for (const name of ["raft", "single-decree-paxos", "multi-paxos", "two-phase-commit", "lock-table"]) {
    await expect(card(page, name)).toBeInViewport({ ratio: 1 });
  }
  await expect(card(page, "raft")).toContainText("Raft: leaders replicate a log");
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    expect(await wrong(page, colorScheme)).toEqual([]);
  }

  await page.getByRole("link", { name: "Blocked participants" }).click();
  await expect(page.locator(".banner.story").getByRole("heading")).toHaveText("Blocked participants");
  await standsAt(page, /^[1-9]\d*\//);

  await page.goBack();
  await card(page, "raft").getByRole("link", { name: "raft", exact: true }).click();
  await expect(page.getByRole("banner")).toContainText("for stepping");
  await linkOf(page, /model=raft&bound=ci/);
});

test("a link opens its model, although the start page is the default", async ({ page }) => {
  await changeStartPage(page, { is_default: true });
  await open(page, "model=voting");
  await expect(page).toHaveTitle(/voting/);
});

test("a program that was given a model opens it, and its logo leads to the start page", async ({ page }) => {
  await page.goto("./");
  await expect(stateTree(page)).toBeVisible();
  await linkOf(page, /model=single-decree-paxos/);
  await page.getByRole("link", { name: "start page" }).click();
  await expect(card(page, "voting")).toBeVisible();
  await page.goBack();
  await expect(page).toHaveTitle(/single-decree-paxos/);
});

test("markup on the start page stays text", async ({ page }) => {
  const markup = "<img src=x onerror=alert(1)>";
  const story = { id: markup, kind: "script", title: markup, about: markup } as const;
  await changeStartPage(page, { models: [{ name: markup, about: markup, cluster: false, stepping: {}, story }] });
  await page.goto("./#start");
  await expect(page.getByText(markup)).toHaveCount(3);
  await expect(page.locator("img")).toHaveCount(0);
});
