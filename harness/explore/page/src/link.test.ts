import { expect, test } from "@playwright/test";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { decode } from "./link";

const released = new URL("../../../../tests/released/", import.meta.url);

test("links that a released version wrote are read as they were", async () => {
  // A release that has not changed the format of links has none.
  const versions = readdirSync(released).filter((name) => existsSync(new URL(`${name}/links.json`, released)));
  expect(versions.length).toBeGreaterThan(0);
  for (const name of versions) {
    const text = readFileSync(new URL(`${name}/links.json`, released), "utf8");
    const links = JSON.parse(text) as { [about: string]: { fragment: string; link: Record<string, unknown> } };
    for (const [about, { fragment, link }] of Object.entries(links)) {
      // A field that was added since may be there as well.
      expect(await decode(`#${fragment}`), `${name}, ${about}`).toMatchObject(link);
    }
  }
});
