import type { Stories, StoryPath } from "../src/api";
import { wrong } from "./accessibility";
import { expect, linkOf, open, picture, standsAt, test, type Page } from "./page";

test.use({ viewport: { width: 1440, height: 900 } });

/** Each story's model and title, and a text that the picture of its last step shows. */
const STORIES = [
  ["raft", "An election and a first commit", /committed/],
  ["raft", "Figure 8: a committed entry is lost", /Server 4 leads/],
  ["raft", "The membership bug of 2015", /leads/],
  ["single-decree-paxos", "Duelling proposers", /promised/],
  ["two-phase-commit", "Blocked participants", /in doubt/],
  ["lease-lock", "A paused holder", /has served client 0/],
  ["lock-table", "A deadlock", /deadlock/i],
  ["sharding", "A handoff", /arc 0: node/],
] as const;

function story(page: Page) {
  return page.locator(".banner.story");
}

async function play(page: Page, title: string): Promise<void> {
  await page
    .getByRole("button", { name: title })
    .filter({ has: page.getByText(title, { exact: true }) })
    .press("Enter");
  await expect(story(page).getByRole("heading")).toHaveText(title);
  await expect(page.getByRole("button", { name: "pause", exact: true })).toBeFocused();
}

async function toEnd(page: Page): Promise<void> {
  await page.keyboard.press("End");
  await standsAt(page, /^(\d+)\/\1$/);
}

async function expectAccessible(page: Page): Promise<void> {
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    expect(await wrong(page, colorScheme, ".place.trace")).toEqual([]);
  }
}

test("the first screen says what the model is and offers its stories, in light and dark", async ({ page }) => {
  await open(page, "model=raft");
  await expect(page.locator(".about")).toContainText("Ongaro");
  await expect(page.getByRole("button", { name: "The membership bug" })).toBeInViewport();
  await expectAccessible(page);
});

for (const [model, title, ending] of STORIES) {
  test(`“${title}” plays by keyboard, and its end is in view in light and dark`, async ({ page }) => {
    await open(page, `model=${model}`);
    await play(page, title);
    await toEnd(page);
    await expect(picture(page).getByText(ending).first()).toBeInViewport();
    await expectAccessible(page);
  });
}

test("a story has captions, a link, and an entry in the browser's history", async ({ page, stranger }) => {
  await open(page, "model=two-phase-commit");
  await linkOf(page, /bound=ci/);
  await play(page, "Blocked participants");
  await page.keyboard.press("Home");
  await standsAt(page, /^0\//);
  const caption = story(page).locator(".caption");
  const opening = await caption.innerText();
  await toEnd(page);
  await expect(caption).not.toHaveText(opening);
  const closing = await caption.innerText();

  await stranger.goto(await linkOf(page, /story=.*&at=\d+&tree/));
  await expect(story(stranger)).toContainText(closing);
  await page.goBack();
  await expect(page.getByRole("heading", { name: "Play a story" })).toBeVisible();
  await page.goForward();
  await expect(caption).toHaveText(closing);

  await page.keyboard.press("s");
  await play(page, "Blocked participants");
});

test("the search for a mutant's story can be cancelled, and its failure is shown", async ({ page }) => {
  const mutant = "commit-on-majority";
  await open(page, "model=two-phase-commit");
  await page.getByText("planted bugs").press("Enter");

  await page.route("**/stories/*", () => undefined);
  const asked = page.waitForRequest("**/stories/*");
  await page.getByRole("button", { name: mutant }).press("Enter");
  await asked;
  await expect(page.getByRole("progressbar", { name: "search" })).toBeVisible();
  const aborted = page.waitForEvent("requestfailed");
  await page.keyboard.press("Escape");
  await aborted;
  await expect(page.locator("progress, .banner")).toHaveCount(0);

  await page.route("**/stories/*", (route) => route.fulfill({ status: 404, json: { error: "found nothing" } }));
  await page.keyboard.press("Enter");
  await expect(page.locator(".banner.bad")).toHaveText("found nothing");

  await page.unrouteAll();
  await play(page, mutant);
  await toEnd(page);
  await expect(story(page)).toContainText("violates");
  await expect(picture(page).getByRole("list", { name: "violation" })).toBeInViewport();
});

test("a property that a run violates for ever is marked as violated", async ({ page }) => {
  await open(page, "model=lock-service&story=mutant:failover-forgets-checkpoints");
  await expect(story(page)).toBeVisible({ timeout: 40_000 });
  await toEnd(page);
  const property = page.getByRole("region", { name: "properties" }).locator("summary").first();
  await expect(property).toContainText("violated by this run");
  await expect(property.locator(".verdict")).toHaveText("violated");
  await expect(property.locator(".good")).toHaveCount(0);
});

test("the lesson of drop-held-alive speaks of the suspect that its run probes", async ({ page }) => {
  await open(page, "model=failure-detector&story=mutant:drop-held-alive");
  await expect(story(page)).toContainText("already suspects");
  await toEnd(page);
  await expect(picture(page)).toContainText(/suspect/i);
});

test("a link names a story by its ID", async ({ page }) => {
  await open(page, "model=single-decree-paxos&story=can:a value is chosen");
  await standsAt(page, "0/6");
  await open(page, "model=voting&story=gone");
  await expect(page.locator(".banner.bad")).toContainText("voting has no story gone");
});

test("markup in titles, descriptions and captions stays text", async ({ page }) => {
  const markup = "<img src=x onerror=alert(1)>";
  await page.route("**/stories", async (route) => {
    const { stories } = (await (await route.fetch()).json()) as Stories;
    await route.fulfill({ json: { stepping: {}, stories: [{ ...stories[0], title: markup, about: markup }] } });
  });
  await page.route("**/stories/*", async (route) => {
    const path = (await (await route.fetch()).json()) as StoryPath;
    await route.fulfill({ json: { ...path, captions: { 1: `then ${markup}` } } });
  });

  await open(page, "model=two-phase-commit");
  await expect(page.getByText(markup)).toHaveCount(2);
  await play(page, markup);
  await expect(story(page)).toContainText(`then ${markup}`);
  await expect(page.locator("img")).toHaveCount(0);
});
