/** No red and no green: those mean violated and holds, and a role may be called `aborted`. */
const COLOURS = [
  "var(--accent)",
  "light-dark(#8f2f6e, #eea0d2)",
  "light-dark(#0b6470, #6fcbd6)",
  "var(--void)",
  // This one comes last, since it also frames changes.
  "var(--open)",
];

export type Palette = (name: string | undefined) => string | undefined;

/** Returns a function that gives each class a colour when it first appears, and the same from then on. */
export function palette(): Palette {
  const known = new Map<string, string | undefined>();
  return (name) => {
    if (name === undefined) return undefined;
    if (!known.has(name)) known.set(name, COLOURS[known.size % COLOURS.length]);
    return known.get(name);
  };
}
