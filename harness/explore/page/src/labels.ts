// Display labels of properties. The program writes them into the page; requests and links use the names.

const written = globalThis.document?.getElementById("labels")?.textContent ?? "{}";
const labels = new Map(Object.entries(JSON.parse(written) as Record<string, string>));

/** Returns the label of a property, or its name if it has none. */
export function labelOf(name: string): string {
  return labels.get(name) ?? name;
}
