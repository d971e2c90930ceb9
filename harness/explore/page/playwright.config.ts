import { defineConfig } from "@playwright/test";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

// One browser, one server: the tests are about the page, and a machine of two cores has no more to give. The server is
// the program itself, with the page that was built into it; another that already runs is named by `EXPLORER`
// and `EXPLORER_TOKEN`.
const listen = "127.0.0.1:7079";
const named = process.env["PROOFMARK"] ?? "proofmark";
const program = named.includes("/") ? resolve(named) : named;

// The headless shell opens a page much faster than the full browser does.
const shell = "/usr/bin/chromium-headless-shell";
const browser = process.env["CHROMIUM"] ?? (existsSync(shell) ? shell : "/usr/bin/chromium");

/** A check keeps its counterexamples where the server was started: a new place, so that none is kept before. */
function fresh(): string {
  // Each worker reads this file again, and starts no server.
  if (process.env["TEST_WORKER_INDEX"] !== undefined) return tmpdir();
  const place = mkdtempSync(join(tmpdir(), "proofmark-explorer-"));
  process.on("exit", () => rmSync(place, { recursive: true, force: true }));
  return place;
}

export default defineConfig({
  testDir: ".",
  testMatch: ["tests/*.spec.ts", "src/**/*.test.ts"],
  workers: 1,
  forbidOnly: true,
  reporter: "list",
  // These only end a test that hangs, so they leave room for a busy machine.
  timeout: 60_000,
  expect: { timeout: 20_000 },
  use: {
    baseURL: process.env["EXPLORER"] ?? `http://${listen}/`,
    launchOptions: { executablePath: browser },
  },
  ...(process.env["EXPLORER"]
    ? {}
    : {
        webServer: {
          command: `exec "${program}" explore single-decree-paxos --listen ${listen}`,
          cwd: fresh(),
          // Playwright passes the group on to the tests, as the variable `EXPLORER_TOKEN`.
          wait: { stdout: /#token=(?<explorer_token>\w+)\n/ },
          timeout: 30_000,
        },
      }),
});
