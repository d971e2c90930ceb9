/** Line breaking for drawings, which must know the height of a text before the browser lays it out. */

export type Measure = (text: string) => number;

/** Breaks a text at spaces into lines of at most `width`, and within a word only if that is wider than a line. */
export function wrap(text: string, width: number, measure: Measure): string[] {
  const lines: string[] = [];
  let line = "";
  let used = 0;
  for (const word of text.trim().split(/\s+/)) {
    const needed = measure(" ") + measure(word);
    if (line !== "" && used + needed <= width) {
      line += ` ${word}`;
      used += needed;
      continue;
    }

    if (line !== "") lines.push(line);
    line = "";
    used = 0;
    for (const piece of measure(word) > width ? [...word] : [word]) {
      if (line !== "" && used + measure(piece) > width) {
        lines.push(line);
        line = "";
        used = 0;
      }
      line += piece;
      used += measure(piece);
    }
  }
  return [...lines, line];
}

/** Returns a function that measures words in the page's font, at a size in pixels. */
export function measurer(size: number): Measure {
  const context = document.createElement("canvas").getContext("2d");
  if (context === null) return (text) => text.length * size * 0.65;
  context.font = `${size}px ${getComputedStyle(document.body).fontFamily}`;

  const widths = new Map<string, number>();
  return (text) => {
    // The page's digits all have the same width.
    const width = widths.get(text) ?? context.measureText(text.replace(/\d/g, "0")).width;
    widths.set(text, width);
    return width;
  };
}
