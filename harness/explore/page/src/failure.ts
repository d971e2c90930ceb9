/** The step that breaks the property of a counterexample, as opposed to steps that violate other properties. */

import type { Claim, Step, Truth } from "./api";

export interface Failure {
  /** Index on the trail of the state that the step leads to. */
  at: number;
  property: string;
  /** Index of the state to which a lasso returns. Then the loop is the violation, and `at` is its end. */
  loop: number | null;
}

export interface Tag {
  text: string;
  bad: boolean;
}

/** Returns the latest step that is known to break a checked invariant. `truths` are those of the trail's loaded states. */
export function brokenInvariant(
  claims: readonly Claim[],
  truths: readonly (readonly Truth[] | undefined)[],
): Failure | null {
  const invariants = new Set(
    claims.filter(({ kind, checked }) => kind === "always" && checked).map(({ name }) => name),
  );
  for (let at = truths.length - 1; at >= 0; at -= 1) {
    const held = (name: string) => at === 0 || truths[at - 1]?.some(({ claim, holds }) => claim === name && holds);
    const broken = truths[at]?.find(({ claim, holds }) => !holds && invariants.has(claim) && held(claim));
    if (broken) return { at, property: broken.claim, loop: null };
  }
  return null;
}

/** Returns the violations to write beside a row. In a counterexample, only that of its own property is `bad`. */
export function violationTags(row: number, step: Step | null | undefined, failure: Failure | null): Tag[] {
  const tags: Tag[] = [];
  let claims = step?.violates.map(({ claim }) => claim) ?? [];
  if (failure?.at === row) {
    tags.push({ text: `${loopWords(failure)}violates ${quoted(failure.property)}`, bad: true });
    claims = claims.filter((claim) => claim !== failure.property);
  }
  if (claims.length > 0) {
    const text = `${failure ? "also violates" : "violates"} ${claims.map(quoted).join(", ")}`;
    tags.push({ text, bad: failure === null });
  }
  return tags;
}

function quoted(property: string): string {
  return `“${property}”`;
}

export function loopWords({ at, loop }: Failure): string {
  if (loop === null) return "";
  return loop === at ? "staying here for ever " : `repeating from step ${loop + 1} for ever `;
}
