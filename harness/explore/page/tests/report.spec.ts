import { expect, test } from "./page";
import { run } from "./program";

const report = (command: string) => run(`${command} --report report`, "report/index.html");

test("the index leads to a counterexample with its picture, in light and dark", async ({ page }) => {
  await page.goto(report("check consensus naive-lock"));
  const list = page.getByRole("region", { name: "Counterexamples" });
  await list.getByRole("link", { name: "mutual exclusion at the server" }).press("Enter");
  await expect(page.locator(":target object")).toBeInViewport();

  // The pictures of folded counterexamples are not loaded.
  const pictures = () => page.frames().filter((frame) => frame.url().endsWith("#picture"));
  await expect.poll(() => pictures().length).toBe(1);
  expect(await page.locator("object").count()).toBeGreaterThan(1);

  const body = pictures()[0]!.locator("body");
  await expect(body).toContainText("client");
  await expect(page.locator(":target object")).toHaveAttribute("style", /height: [1-9]/);
  await expect.poll(() => body.evaluate(() => document.documentElement.scrollHeight - innerHeight)).toBe(0);

  const light = await body.evaluate((element) => getComputedStyle(element).color);
  await page.emulateMedia({ colorScheme: "dark" });
  await expect(body).not.toHaveCSS("color", light);

  const summary = page.locator("details:has(> :target) > summary");
  await summary.click();
  await expect(page.locator(":target object")).toBeHidden();
  await summary.click();
  await expect.poll(async () => (await page.locator(":target object").boundingBox())?.height).toBeGreaterThan(100);
});

test.describe("without scripts", () => {
  test.use({ javaScriptEnabled: false });

  test("a page starts with a summary, and links unfold their targets", async ({ page }) => {
    await page.goto(new URL("../../../src/report/samples/sound.html", import.meta.url).href);
    await expect(page.getByRole("heading", { level: 2 }).first()).toHaveText("Summary");
    await expect(page.locator("section.check:visible")).toHaveCount(0);

    await page.getByRole("region", { name: "Counterexamples" }).getByRole("link").first().press("Enter");
    await expect(page.locator(":target").getByText("Initial state")).toBeVisible();
    await expect(page.locator("section.check:visible")).toHaveCount(1);

    await page.getByRole("heading", { name: "Mutants of models" }).click();
    const mutants = page.getByRole("table", { name: "Result for each mutant" });
    await expect(mutants).toBeHidden();
    await page.getByRole("navigation").getByRole("link", { name: "Mutants" }).press("Enter");
    await expect(mutants).toBeVisible();
  });
});
