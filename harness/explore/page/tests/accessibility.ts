/** Checks a page with axe. */

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Page } from "./page";

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

interface Axe {
  run(
    within: string,
    options: object,
  ): Promise<{ violations: { id: string; nodes: { html: string; failureSummary: string }[] }[] }>;
}

/** What is wrong for those who do not see the page, or see it otherwise. */
export async function wrong(page: Page, where: string, within = "html"): Promise<string[]> {
  // What is told by the protocol of the browser is no script of the page, so its policy stays as it is.
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe);
  return page.evaluate(
    async ({ where, within }) => {
      const { violations } = await (window as unknown as { axe: Axe }).axe.run(within, {
        resultTypes: ["violations"],
        rules: { "label-content-name-mismatch": { enabled: true } },
      });
      return violations.flatMap(({ id, nodes }) =>
        nodes.slice(0, 3).map(({ html, failureSummary }) => `${where}: ${id}: ${html.slice(0, 200)} ${failureSummary}`),
      );
    },
    { where, within },
  );
}
