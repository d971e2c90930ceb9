/** What can be taken away from the page as a file. */

import type { Case, Path } from "../api";
import type { Server } from "../server";
import type { About } from "./trace";

export { diagramSvg, type Diagram } from "./diagram";
export { download } from "./download";
export { graphSvg } from "./graph";
export { png } from "./png";
export { savedFile, upToViolation } from "./saved";
export { markdown, type About, type Known } from "./trace";

/** The behaviour as the server writes it: in ITF, or as a page that needs no server. */
export function written(
  server: Server,
  model: Case,
  format: "itf" | "html",
  { states, steps }: Path,
  { loop = null, property = null }: About = {},
): Promise<string> {
  const path = { start: states[0] ?? null, steps: steps.map(({ action, to }) => ({ action, to })) };
  return server.export(model.case, format, { path, loop, property });
}

/** A name for a file, such as `single-decree-paxos-ci-12-steps.svg`. */
export function fileName(model: Case, what: string, extension: string): string {
  const parts = [model.model, model.bound, model.mutant ?? "", what];
  const plain = parts.map((part) =>
    part
      .toLowerCase()
      .replace(/[^a-z0-9.]+/g, "-")
      .replace(/^-+|-+$/g, ""),
  );
  return `${plain.filter((part) => part !== "").join("-")}.${extension}`;
}
