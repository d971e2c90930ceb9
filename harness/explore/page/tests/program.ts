/** Runs the program for tests of the files that it writes. */

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "./page";

const named = process.env["PROOFMARK"] ?? "proofmark";
const program = named.includes("/") ? resolve(named) : named;

/** Runs a command in the test's own directory, and returns the URL of a file that it must write. */
export function run(command: string, file: string): string {
  const path = test.info().outputPath(file);
  const options = { cwd: test.info().outputDir, encoding: "utf8", timeout: test.info().timeout } as const;
  const { error, stderr } = spawnSync(program, command.split(" "), options);
  expect(existsSync(path), `${command}: ${error ?? stderr}`).toBe(true);
  return pathToFileURL(path).href;
}

/** Runs a command in the test's own directory, and returns its exit code. */
export function exitCode(...words: string[]): number | null {
  return spawnSync(program, words, { cwd: test.info().outputDir, timeout: test.info().timeout }).status;
}
