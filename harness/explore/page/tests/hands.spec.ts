import { wrong } from "./accessibility";
import { counterexampleOf, expect, open, standsAt, test, type Page } from "./page";

const tabs = { D: "diagram", S: "steps", G: "graph", B: "branches", C: "code" };
const sheets = { o: "open", s: "stories", f: "find", c: "check", x: "counterexamples", m: "compare", "?": "help" };

async function everywhere(page: Page): Promise<string[]> {
  const found: string[] = [];
  for (const [key, name] of Object.entries(tabs)) {
    await page.keyboard.press(`Shift+${key}`);
    await expect(page.getByRole("tab", { name, selected: true })).toBeVisible();
    if (name === "graph") await expect(page.getByRole("listbox", { name: /states around/ })).toBeVisible();
    if (name === "code") {
      await page.getByRole("combobox", { name: "mutant" }).selectOption("commit-on-majority");
      await page.getByRole("button", { name: "run" }).click();
      await expect(page.getByText(/code and model diverge/)).toBeVisible();
    }
    found.push(...(await wrong(page, name)));
  }
  for (const [key, name] of Object.entries(sheets)) {
    await page.keyboard.press(key);
    await expect(page.getByRole("dialog")).toBeVisible();
    if (name === "counterexamples") await expect(page.getByRole("dialog").locator("code").first()).toBeVisible();
    found.push(...(await wrong(page, `sheet ${name}`)));
    await page.keyboard.press("Escape");
    await expect(page.getByRole("dialog")).toHaveCount(0);
  }
  return found;
}

for (const [colorScheme, width] of [
  ["light", 1280],
  ["dark", 1280],
  ["light", 360],
  ["dark", 360],
] as const) {
  test.describe(`${colorScheme}, ${width} px wide`, () => {
    test.use({ colorScheme, viewport: { width, height: 800 } });
    test.setTimeout(60_000);

    test("no tab and no sheet is wrong for a screen reader", async ({ page, request }) => {
      const asked = { model: "naive-lock", bound: "ci" };
      const id = await counterexampleOf(request, asked, "mutual exclusion at the server");
      await page.goto(`./#model=naive-lock&bound=ci&counterexample=${id}`);
      await expect(page).toHaveTitle(/naive-lock/);
      await page.keyboard.press("x");
      await page
        .getByRole("dialog")
        .getByRole("button", { name: new RegExp(id) })
        .click();
      await expect(page.getByRole("dialog")).toHaveCount(0);
      await standsAt(page, "5/5");
      await page.keyboard.press("d");
      await page.keyboard.press("p");
      const found = await everywhere(page);
      if (width < 600) {
        for (const panel of ["actions", "state", "trace", "properties", "more"]) {
          await page.getByRole("navigation", { name: "panels" }).getByRole("button", { name: panel }).click();
          found.push(...(await wrong(page, `panel ${panel}`)));
          const wide = await page.evaluate(() => document.documentElement.scrollWidth);
          if (wide > width) found.push(`panel ${panel} is ${wide} px wide`);
        }
      } else {
        await page.getByRole("banner").locator("summary").click();
        found.push(...(await wrong(page, "menu")));
      }
      expect(found).toEqual([]);
    });
  });
}

test("everything is done by keyboard", async ({ page }) => {
  await open(page);
  const keys = page.keyboard;
  for (const key of ["1", "3", "u", "Shift+U"]) await keys.press(key);
  await standsAt(page, "2/2");
  // What cannot happen, and the search.
  await keys.press("d");
  await expect(page.getByRole("heading", { name: /^disabled/ })).toBeVisible();
  await keys.press("/");
  await keys.type("why can't acceptor 2 accept?");
  await keys.press("Escape");
  await keys.press("Escape");
  await expect(page.getByRole("searchbox", { name: /search enabled/ })).toHaveValue("");
  // The walk, the pin, the comparison.
  await page.getByRole("spinbutton", { name: "steps of a random walk" }).fill("3");
  await keys.press("Escape");
  await keys.press("r");
  await standsAt(page, "5/5");
  await keys.press("Home");
  await standsAt(page, "0/5");
  await keys.press("p");
  await keys.press("ArrowRight");
  await keys.press("j");
  await standsAt(page, "2/5");
  await keys.press("v");
  await expect(page.getByRole("button", { name: "pinned: 0" })).toHaveAttribute("aria-pressed", "true");
  await keys.press("e");
  await expect(page.getByRole("checkbox", { name: "changes only" })).toBeChecked();
  // The tabs, with the arrow keys within them.
  await keys.press("Shift+S");
  await page.getByRole("tab", { name: "steps" }).focus();
  await keys.press("ArrowRight");
  await expect(page.getByRole("tab", { name: "graph", selected: true })).toBeFocused();
  await expect(page.getByRole("listbox", { name: /states around/ })).toBeVisible();
  await keys.press("Shift+D");
  const diagram = page.getByRole("listbox", { name: "steps", exact: true });
  await diagram.focus();
  await keys.press("ArrowDown");
  await standsAt(page, "3/5");
  await keys.press("End");
  await standsAt(page, "5/5");
  await keys.press("b");
  await keys.type("far");
  await keys.press("Enter");
  await expect(page.getByRole("list", { name: "bookmarks" })).toContainText("far");
  await keys.press("Escape");
  // The sheets: each takes the focus, and gives it back.
  await keys.press("f");
  await expect(page.getByRole("textbox", { name: "predicate" })).toBeFocused();
  await keys.type("size(msgs) == 9999");
  await keys.press("Enter");
  await expect(page.getByRole("dialog").getByRole("status")).toContainText(/none/);
  await keys.press("Escape");
  for (const [key, title] of [
    ["c", "check"],
    ["x", "counterexamples"],
    ["m", "compare with a mutant"],
    ["o", "open a model"],
    ["?", "help"],
  ] as const) {
    await keys.press(key);
    await expect(page.getByRole("dialog", { name: title })).toBeVisible();
    await keys.press("Escape");
    await expect(page.getByRole("dialog")).toHaveCount(0);
  }
});

test("the tab key reaches every part, and the focus is seen", async ({ page }) => {
  await open(page);
  const reached = new Set<string>();
  for (let i = 0; i < 70; i += 1) {
    await page.keyboard.press("Tab");
    const { name, seen, region } = await page.evaluate(() => {
      const at = document.activeElement;
      if (!(at instanceof HTMLElement || at instanceof SVGElement) || at === document.body)
        return { name: "nothing", seen: true, region: "" };
      const around = [at, at.closest("label")].filter((e) => e !== null);
      const seen = around.some((e) => {
        const { outlineStyle, outlineWidth, boxShadow } = getComputedStyle(e);
        return (outlineStyle !== "none" && outlineWidth !== "0px") || boxShadow !== "none";
      });
      const region = at.closest("section")?.getAttribute("aria-labelledby") ?? "bar";
      return { name: at.outerHTML.slice(0, 120), seen, region };
    });
    expect(seen, name).toBe(true);
    if (region !== "") reached.add(region);
  }
  expect([...reached].sort()).toEqual(["actions-title", "bar", "properties-title", "state-title", "trace-title"]);
});

test("who asks for less motion gets none", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await open(page);
  const moving = await page.evaluate(() =>
    [...document.querySelectorAll("*")].some((e) => {
      const { transitionDuration, animationDuration } = getComputedStyle(e);
      return [transitionDuration, animationDuration].some((d) => d.split(",").some((t) => parseFloat(t) > 0.01));
    }),
  );
  expect(moving).toBe(false);
});

test("the first load transfers less than 150 KB, with the answers of the API", async ({ page }) => {
  await open(page, "model=raft");
  await page.waitForLoadState("networkidle");
  const sizes = await page.evaluate(() =>
    performance.getEntries().flatMap((entry) => (entry instanceof PerformanceResourceTiming ? entry.transferSize : [])),
  );
  expect(Math.min(...sizes)).toBeGreaterThan(0);
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(150_000);
});
