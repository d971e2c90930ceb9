/** No red and no green: those mean violated and holds, and a role may be called `aborted`. */
const COLOURS = [
  "var(--accent)",
  "var(--open)",
  "var(--void)",
  "light-dark(#0b6470, #6fcbd6)",
  "light-dark(#8f2f6e, #eea0d2)",
];

/** Returns a function that gives each class a colour when it first appears, and the same from then on. */
export function palette(): (name: string) => string | undefined {
  const known = new Map<string, string | undefined>();
  return (name) => {
    if (!known.has(name)) known.set(name, COLOURS[known.size % COLOURS.length]);
    return known.get(name);
  };
}
