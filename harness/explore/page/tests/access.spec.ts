import { expect, open, standsAt, stateTree, test, token } from "./page";

test.use({ storageState: { cookies: [], origins: [] } });

const REFUSAL = /missing or wrong token: open the address that the server printed/;

test("the printed address opens the page, and then other links open in any tab", async ({ page, context }) => {
  await open(page, `token=${token}`);
  await expect(page).toHaveURL(/model=single-decree-paxos/);
  expect(page.url()).not.toContain(token);

  const other = await context.newPage();
  await open(other, "model=voting&bound=ci");
  await expect(other).toHaveTitle(/voting at ci/);
});

test("a browser without the token is refused, and keeps its link", async ({ page, context }) => {
  await page.goto("./#model=voting&bound=ci");
  await expect(page.getByText(REFUSAL)).toBeVisible();
  await expect(stateTree(page)).toBeHidden();

  await open(await context.newPage(), `token=${token}`);
  await page.reload();
  await expect(page).toHaveTitle(/voting at ci/);
});

test("the printed address also opens in a tab that has the token of an earlier server", async ({ page }) => {
  await page.goto("./#token=earlier");
  await expect(page.getByText(REFUSAL)).toBeVisible();

  await page.evaluate((hash) => (location.hash = hash), `token=${token}&model=voting&bound=ci`);
  await expect(page).toHaveTitle(/voting at ci/);
  await standsAt(page, "0/0");
  expect(page.url()).not.toContain(token);
});
