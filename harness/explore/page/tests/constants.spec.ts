import { expect, linkOf, open, picture, standsAt, take, test } from "./page";

test.use({ viewport: { width: 1440, height: 900 } });

test("a model opens for stepping, and its check offers a bound that ends", async ({ page }) => {
  await open(page, "");
  await linkOf(page, /set=ballots/);
  await page.keyboard.press("o");
  const sheet = page.getByRole("dialog");
  await sheet.getByRole("button", { name: /^two-phase-commit / }).click();
  await sheet.getByRole("button", { name: "open two-phase-commit" }).click();
  await take(page, "participant 2 votes yes");
  await linkOf(page, /at=1/);

  await page.keyboard.press("c");
  await expect(sheet.getByRole("button", { name: "check the bound" })).toBeFocused();
  await page.keyboard.press("Enter");
  await expect(sheet.getByRole("status")).toContainText("348 states");
  await linkOf(page, /bound=ci$/);
  await page.goBack();
  await standsAt(page, "1/1");
});

test("the constant that rules an action out is named, and changing it keeps the steps", async ({ page }) => {
  await open(page, "model=raft");
  await take(page, "server 0 times out");
  await standsAt(page, "1/1");
  await page.getByRole("searchbox").fill("why can't server 0 crash?");
  await expect(page.getByRole("region", { name: "actions" })).toContainText("because crashes is 0");

  await picture(page).getByRole("button", { name: "server 0", exact: true }).click();
  await page.getByRole("dialog").getByRole("button", { name: "set crashes=1" }).click();
  await expect(page.getByRole("banner").getByRole("button", { name: "raft" })).toHaveText("raft ci crashes=1");
  await take(page, "server 0 crashes");
  await standsAt(page, "2/2");
});
