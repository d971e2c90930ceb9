/** No red and no green: those mean violated and holds, and a role may be called `aborted`. */
const COLOURS = [
  "light-dark(#8f2f6e, #eea0d2)",
  "var(--accent)",
  "var(--open)",
  "var(--void)",
  "light-dark(#0b6470, #6fcbd6)",
];

export type Palette = (name: string | undefined) => string | undefined;

/** Returns a function that gives each class a colour. It depends only on the name, unless another class has taken it. */
export function palette(): Palette {
  const known = new Map<string, string | undefined>();
  return (name) => {
    if (name === undefined) return undefined;
    if (!known.has(name)) {
      const hash = [...name].reduce((sum, letter) => sum + letter.charCodeAt(0), 0);
      const choices = COLOURS.map((_, offset) => COLOURS[(hash + offset) % COLOURS.length]);
      const taken = new Set(known.values());
      known.set(name, choices.find((colour) => !taken.has(colour)) ?? choices[0]);
    }
    return known.get(name);
  };
}
