import type { State } from "../src/api";
import { expect, open, openTwoLeaders, standsAt, test, type Page } from "./page";

test.use({ viewport: { width: 1440, height: 900 } });

function picture(page: Page) {
  return page.getByRole("region", { name: "picture" });
}

test("two leaders are in view at once, and the last change is marked", async ({ page, request }) => {
  await openTwoLeaders(page, request);
  const roles = picture(page).locator(".role");
  await expect(roles).toHaveText(["leader", "follower", "leader"]);
  for (const role of await roles.all()) await expect(role).toBeInViewport();
  await expect(picture(page).locator(".roles del")).toHaveText("candidate");
  await expect(picture(page).locator(".involved")).toContainText("leaders");
});

test("processes and messages offer their actions, by keyboard and by click", async ({ page }) => {
  await open(page, "model=two-phase-commit&bound=ci");
  const participant = picture(page).getByRole("button", { name: "participant 0", exact: true });
  const choices = page.getByRole("dialog").locator("button.take");
  await participant.press("Enter");
  await expect(choices).toHaveText([/votes yes/, /refuses/, /crashes/]);
  await page.keyboard.press("Escape");
  await expect(page.locator("[popover]")).toHaveCount(0);
  await page.keyboard.press("Enter");
  await page.keyboard.press("Enter");
  await standsAt(page, "1/1");
  await expect(participant).toBeFocused();

  const message = picture(page).getByRole("button", { name: /participant 0 → coordinator/ });
  await message.click();
  await choices.filter({ hasText: "counts the yes" }).click();
  await expect(message).toHaveCount(0);

  await participant.click();
  await page.keyboard.press("ArrowUp");
  await page.keyboard.press("Enter");
  await expect(picture(page).locator(".role")).toHaveText(["init", "prepared", "down", "working"]);
});

test("markup in a state stays text", async ({ page }) => {
  const markup = "<i>a</i>";
  await page.route(/\/states\/\w+$/, async (route) => {
    const state = (await (await route.fetch()).json()) as State;
    const value = { coordinator: { role: markup, log: [markup], [markup]: markup }, rows: [{ [markup]: markup }] };
    await route.fulfill({ json: { ...state, value } });
  });
  await open(page, "model=two-phase-commit&bound=ci");
  await expect(picture(page).getByText(markup)).toHaveCount(6);
  await expect(page.locator("i")).toHaveCount(0);
});
