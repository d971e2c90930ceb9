import { expect, test } from "@playwright/test";
import { readdirSync, readFileSync } from "node:fs";
import { decode } from "./link";

const stored = new URL("../../../../tests/data/links/", import.meta.url);

test("stored links are read as they were", async () => {
  const versions = readdirSync(stored);
  expect(versions.length).toBeGreaterThan(0);
  for (const name of versions) {
    const text = readFileSync(new URL(`${name}/links.json`, stored), "utf8");
    const links = JSON.parse(text) as { [about: string]: { fragment: string; link: Record<string, unknown> } };
    for (const [about, { fragment, link }] of Object.entries(links)) {
      // A field that was added since may be there as well.
      expect(await decode(`#${fragment}`), `${name}, ${about}`).toMatchObject(link);
    }
  }
});
