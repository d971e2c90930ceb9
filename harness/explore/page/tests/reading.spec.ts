import { expect, open, openTwoLeaders, test } from "./page";

test.use({ viewport: { width: 1440, height: 900 } });

test("only the step that breaks the property is marked, and no step is cut off", async ({ page, request }) => {
  await openTwoLeaders(page, request);
  const diagram = page.getByRole("listbox", { name: "steps", exact: true });
  await expect(diagram.locator(".violated")).toHaveText([/^12 .*becomes leader\s+violates “election safety”/]);
  await expect(diagram.locator('[data-row="8"]')).toContainText("also violates");

  const overflowing = (rows: Element[]) =>
    rows.filter((row) => row.scrollHeight > row.clientHeight || row.scrollWidth > row.clientWidth).length;
  for (const width of [1440, 1100, 360]) {
    await page.setViewportSize({ width, height: 900 });
    await expect(diagram.locator(".violated")).toBeInViewport();
    await expect.poll(() => diagram.getByRole("option").evaluateAll(overflowing)).toBe(0);
  }
});

test("the mutants are in view, however many constants a model has", async ({ page }) => {
  await open(page, "model=raft&bound=ci");
  await page.keyboard.press("o");
  await expect(page.getByRole("combobox", { name: "mutant" })).toBeInViewport();
  await expect(page.getByRole("button", { name: "open raft" })).toBeInViewport();
});
