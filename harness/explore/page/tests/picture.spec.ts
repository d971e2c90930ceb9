import type { State } from "../src/api";
import { wrong } from "./accessibility";
import { expect, open, openTwoLeaders, picture, standsAt, take, test, type Page } from "./page";

test.use({ viewport: { width: 1440, height: 900 } });

/** Changes the states that the server sends, to stand for a user's model. */
async function changeStates(page: Page, changes: Partial<State>): Promise<void> {
  await page.route(/\/states\/\w+$/, async (route) => {
    const state = (await (await route.fetch()).json()) as State;
    await route.fulfill({ json: { ...state, ...changes } });
  });
}

test("two leaders are in view at once, and the last change is marked", async ({ page, request }) => {
  await openTwoLeaders(page, request);
  const roles = picture(page).locator(".role");
  await expect(roles).toHaveText(["leader", "follower", "leader"]);
  for (const role of await roles.all()) await expect(role).toBeInViewport();
  await expect(picture(page).locator(".roles del")).toHaveText("candidate");
  await expect(picture(page).locator(".processes .highlighted")).toHaveText([/server 0/, /server 2/]);
  await expect(picture(page).getByRole("list", { name: "violation" })).toContainText("servers 0 and 2");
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
  await expect(picture(page).locator(".role")).toHaveText(["undecided", "in doubt", "down", "working"]);
});

test("a step by hand that breaks an invariant is marked, and its property is listed first", async ({ page }) => {
  await open(page, "model=two-phase-commit&mutant=commit-on-majority");
  const steps = [/0 votes yes/, /1 votes yes/, /yes of participant 0/, /yes of participant 1/, /decides to commit/];
  for (const [at, words] of steps.entries()) {
    await take(page, words);
    await standsAt(page, `${at + 1}/${at + 1}`);
  }
  await expect(page.locator(".step.violated .tag.bad")).toContainText("AC3");
  await expect(page.getByRole("region", { name: "properties" }).getByRole("listitem").first()).toContainText("AC3");
});

test("a step that violates a property of steps marks its process", async ({ page, request }) => {
  await openTwoLeaders(page, request);
  await page.getByRole("option", { name: "server 1 crashes" }).click();
  await expect(picture(page).getByRole("list", { name: "violation" })).toContainText("term never decreases");
  await expect(picture(page).locator(".processes .highlighted")).toHaveText([/server 1/]);
});

test.describe("on a laptop's screen", () => {
  test.use({ viewport: { width: 1366, height: 650 } });

  async function openEnd(page: Page, model: string, story: string): Promise<void> {
    await open(page, `model=${model}&story=${story}`);
    await standsAt(page, /^0\/[1-9]/);
    await page.keyboard.press("End");
    await standsAt(page, /^(\d+)\/\1$/);
  }

  test("Figure 8 has its note and the offending log in view", async ({ page }) => {
    await openEnd(page, "raft", "script:Figure 8: a committed entry is lost");
    const log = picture(page).getByRole("row", { name: /log of server 4/ });
    await expect(log.locator(".highlighted")).toBeInViewport({ ratio: 0.99 });
    await expect(picture(page).getByRole("list", { name: "violation" })).toBeInViewport({ ratio: 0.99 });
  });

  test("Paxos Commit has values on every card, and its crashed process is down", async ({ page }) => {
    await openEnd(page, "paxos-commit", "mutant:drop-up");
    await expect(picture(page).locator(".processes > li:has(dd)")).toHaveCount(6);
    await expect(picture(page).locator(".processes .down")).toHaveText([/resource manager 0/]);
  });

  test("a guessed picture has the deciding values in view, calls them a guess, and has no empty card", async ({
    page,
  }) => {
    await openEnd(page, "ownership", "mutant:drop-nobody-serves");
    const deciding = page.getByRole("region", { name: "deciding variables" });
    await expect(deciding).toContainText("This is a guess: step 1 changed serving[0]");
    await expect(deciding.getByRole("row", { name: /node 1 begins to serve key 0/ })).toContainText("{0, 1}");
    await expect(deciding.getByRole("row", { name: /at the violation/ })).toBeInViewport({ ratio: 0.99 });
    await expect(picture(page).locator(".processes .bare")).toHaveText([/node 0/, /node 1/]);
    expect(await wrong(page, "the guessed picture")).toEqual([]);

    await page.keyboard.press("Home");
    await expect(deciding).toHaveCount(0);
  });

  test("in a guessed picture, a process that can restart is down even if it takes steps", async ({ page }) => {
    await changeStates(page, { picture: undefined });
    await openEnd(page, "paxos-commit", "mutant:drop-up");
    await expect(picture(page).locator(".processes .down")).toHaveText([/resource manager 0/]);
  });
});

const markup = "<i>a</i>";

test("markup in the fields of a plain model stays text", async ({ page }) => {
  const fields = { coordinator: { role: markup, log: [markup], [markup]: markup }, rows: [{ [markup]: markup }] };
  await changeStates(page, { picture: undefined, value: markup, fields });
  await page.goto("./#model=two-phase-commit");
  await expect(picture(page).getByText(markup)).toHaveCount(6);
  await expect(page.locator("i")).toHaveCount(0);
});

test("markup in the deciding variables stays text", async ({ page }) => {
  await page.route(/\/states\/\w+$/, async (route) => {
    const state = (await (await route.fetch()).json()) as State;
    await route.fulfill({ json: { ...state, fields: { [markup]: `${markup}${state.initial}` } } });
  });
  await open(page, "model=ownership&story=mutant:drop-nobody-serves");
  await standsAt(page, "0/1");
  await page.keyboard.press("End");
  await expect(page.getByRole("region", { name: "deciding variables" }).getByText(markup)).toHaveCount(5);
  await expect(page.locator("i")).toHaveCount(0);
});

test("markup in a model's picture stays text", async ({ page }) => {
  const values = [{ name: markup, text: markup }];
  const rows = [{ name: markup, cells: [{ text: markup, mark: markup }] }];
  const own = {
    processes: [{ role: markup, down: false, values }],
    values,
    rows,
    rings: rows,
    tables: [{ name: markup, columns: [markup], rows }],
    arrows: [0, 1, 2, 99].map((to) => ({ from: 1, to, text: markup })),
    notes: [markup],
  };
  await changeStates(page, { picture: own });
  await open(page, "model=two-phase-commit");
  const occurrences = (text: string) => text.split(markup).length - 1;
  await expect.poll(async () => occurrences(await picture(page).innerText())).toBe(occurrences(JSON.stringify(own)));
  await expect(page.locator("i")).toHaveCount(0);
});

test("as_svg is an image that keeps its styles and labels, and runs no script", async ({ page }) => {
  // This is HTML, as Stateright's page reads it, and no valid XML.
  const svg = `<svg width=20 height=20 viewbox='0 0 1 1' onload='alert(1)'><script>alert(2)</script>
    <text class='svg-event-label'>Put("${markup}&")</text>
    <rect width='1' height='1' style='fill: blue' /></svg>`;
  await changeStates(page, { picture: undefined });
  await page.route("**/drawing", (route) => route.fulfill({ json: { svg } }));
  await open(page);

  const image = page.getByRole("img", { name: "the model's drawing" });
  const pixel = await image.evaluate(async (element: HTMLImageElement) => {
    await element.decode();
    const canvas = new OffscreenCanvas(20, 20).getContext("2d")!;
    canvas.drawImage(element, 0, 0);
    return [...canvas.getImageData(10, 10, 1, 1).data];
  });
  expect(pixel).toEqual([0, 0, 255, 255]);
  expect(decodeURIComponent((await image.getAttribute("src")) ?? "")).toContain("&lt;i&gt;a&lt;/i&gt;&amp;");
  await expect(page.getByRole("main").locator("script, i, [onload]")).toHaveCount(0);
});

test("a model without as_svg is not asked for it at each step", async ({ page }) => {
  await changeStates(page, { picture: undefined });
  await open(page);
  const answer = page.waitForResponse(
    (one) => one.url().endsWith("/drawing") && one.request().postDataJSON().steps.length > 0,
  );
  await page.keyboard.press("1");
  await (await answer).finished();

  const asked: string[] = [];
  page.on("request", (request) => asked.push(request.url()));
  for (const key of ["3", "3"]) await page.keyboard.press(key);
  await standsAt(page, "3/3");
  expect(asked.filter((url) => url.endsWith("/drawing"))).toEqual([]);
});
