import { expect, offered, open, picture, standsAt, take, test } from "./page";

test("a message that no step loses can be withheld from the actions and from random walks", async ({ page }) => {
  await open(page, "model=two-phase-commit&bound=ci");
  await take(page, "participant 0 votes yes");
  const delivery = offered(page).filter({ hasText: "yes of participant 0" });
  await expect(delivery).toHaveCount(1);

  await picture(page)
    .getByRole("button", { name: /participant 0 → coordinator/ })
    .click();
  await expect(page.getByRole("dialog")).toContainText("No step loses this message here");
  await page.getByRole("button", { name: "withhold" }).click();
  await expect(delivery).toHaveCount(0);

  const walk = { states: [], changed: null };
  const received = [{ from: 1, to: 0, text: "Prepared" }];
  // The first walk delivers the message at once, so the page must ask for another.
  await page.route(
    /walk\?progress/,
    (route) => route.fulfill({ json: { ...walk, steps: [{ action: "delivery", scene: { received } }] } }),
    { times: 1 },
  );
  await page.keyboard.press("r");
  await standsAt(page, /^(?!1\/)(\d+)\/\1$/);
  await page.getByRole("tab", { name: "steps" }).click();
  await expect(page.getByRole("tabpanel")).not.toContainText(/delivery|yes of participant 0/);

  await page.getByRole("button", { name: "undo" }).click();
  await standsAt(page, /^1\//);
  await page.getByRole("group", { name: "withheld messages" }).getByRole("button", { name: "release" }).click();
  await expect(delivery).toHaveCount(1);
});
