// Translates the names of properties in stored links, with the table that the program uses for stored files.

import table from "../../../check/src/results/renamed_properties.tsv?raw";

const RENAMED = new Map(table.split(/\r?\n/).map((line) => line.split("\t") as [string, string]));

/** Returns the property that a link names, or its renamed successor. */
export function linkedProperty<T extends { name: string }>(properties: T[], name: string | null): T | undefined {
  const named = (wanted: string | null | undefined) => properties.find((property) => property.name === wanted);
  return named(name) ?? named(RENAMED.get(name ?? ""));
}

/** Returns the story that a link names. The ID of an example or an expected failure ends with a property. */
export function linkedStory<T extends { id: string }>(stories: T[], id: string): T | undefined {
  const [, prefix = "", property = ""] = /^(can:|failure:[^:]*:)(.*)$/.exec(id) ?? [];
  const renamed = prefix + (RENAMED.get(property) ?? property);
  return stories.find((story) => story.id === id) ?? stories.find((story) => story.id === renamed);
}
