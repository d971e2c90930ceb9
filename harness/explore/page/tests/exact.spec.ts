import { expect, open, stateTree, tab, test } from "./page";

/** No model here has such numbers, so the server's answers get one. */
const LARGE = "9007199254740993";

test("an integer beyond 2^53 has all its digits in the page, in copies and in links", async ({ page, context }) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.route(/\/api\/v1\/cases\/[^/]+\/states\/[^/]+$/, async (route) => {
    const answer = await route.fetch();
    await route.fulfill({ response: answer, body: (await answer.text()).replace('"value":{', `$&"large":${LARGE},`) });
  });
  await open(page);
  await expect(stateTree(page).getByRole("treeitem").filter({ hasText: "large" })).toContainText(LARGE);
  await page.getByRole("button", { name: "copy the state as JSON" }).click();
  await expect.poll(() => page.evaluate(() => navigator.clipboard.readText())).toContain(`"large": ${LARGE}`);
  await page.keyboard.press("f");
  await page.getByRole("button", { name: `large == ${LARGE}`, exact: true }).click();
  await expect(page.getByRole("textbox", { name: "predicate" })).toHaveValue(`large == ${LARGE}`);
});

test("a seed of 64 bits is asked for as it was typed", async ({ page }) => {
  await open(page, "model=two-phase-commit&bound=ci");
  await tab(page, "code");
  await page.getByRole("combobox", { name: "system" }).selectOption("two-phase-commit");
  await page.getByRole("spinbutton", { name: "seed" }).fill("18446744073709551614");
  const asked = page.waitForRequest(/\/api\/v1\/runs$/);
  await page.getByRole("button", { name: "run", exact: true }).click();
  expect((await asked).postData()).toContain('"seed":18446744073709551614');
  await expect(page.getByText(/seed 18446744073709551614/).first()).toBeVisible();
});
