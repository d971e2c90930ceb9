/** Which arrows a window of rows shows, gathered into few paths, so that ten thousand of them stay few elements. */

import { arrowPath, dotY, flightEnd, GUTTER, lineX, rowAt, passingPath, type Geometry } from "./geometry";
import type { Arrow, Layout } from "./layout";

export interface Drawn {
  /** How it looks: the arrow's kind, `pending` where it is under way in the selected state, and `later` after that. */
  look: string;
  d: string;
}

/** Keeps each arrow's path as long as the geometry stands. */
export class Arrows {
  private readonly paths: string[] = [];

  constructor(
    private readonly layout: Layout,
    private readonly g: Geometry,
  ) {}

  /** All arrows that touch the rows from `first` to `last`. Those that would cover each other are drawn once. */
  within(first: number, last: number, at: number): Drawn[] {
    const looks = new Map<string, Map<string, string>>();
    this.layout.arrows.forEach((arrow, index) => {
      if (arrow.toRow < first || arrow.fromRow > last) return;
      const look = lookOf(arrow, at);
      let paths = looks.get(look);
      if (paths === undefined) looks.set(look, (paths = new Map<string, string>()));
      if (arrow.fromRow < first && arrow.toRow > last && arrow.toLine !== null) {
        const passing = passingPath(this.g, arrow, first, last);
        paths.set(passing, passing);
        return;
      }
      const key = `${arrow.fromRow} ${arrow.fromLine} ${arrow.toRow} ${arrow.toLine}`;
      if (!paths.has(key)) paths.set(key, this.path(index, arrow));
    });
    return [...looks]
      .map(([look, paths]) => ({ look, d: [...paths.values()].join("") }))
      .sort((a, b) => b.look.length - a.look.length);
  }

  private path(index: number, arrow: Arrow): string {
    return (this.paths[index] ??= arrowPath(this.g, arrow));
  }
}

export function lookOf(arrow: Arrow, at: number): string {
  if (arrow.fromRow > at) return `${arrow.kind} later`;
  if (arrow.toRow > at) return `${arrow.kind} pending`;
  return arrow.kind;
}

/** How many arrows of a row are drawn with their texts; the row's own words tell of the others. */
export const WITH_TEXT = 4;

export interface Label {
  x: number;
  y: number;
  text: string;
  anchor: "start" | "middle" | "end";
}

function ownArrows(layout: Layout, row: number): Arrow[] {
  return layout.arrows.filter((arrow) => arrow.fromRow === row || arrow.toRow === row);
}

/** Returns the arrows that start or end on a row, as one path. */
export function pathOfRow(layout: Layout, g: Geometry, row: number): string {
  return ownArrows(layout, row)
    .map((arrow) => arrowPath(g, arrow))
    .join("");
}

/** Returns the texts of a row's arrows that fit whole, each once, clear of dots, of each other and of `taken`. */
export function labelsOfRow(layout: Layout, g: Geometry, row: number, taken: readonly Label[]): Label[] {
  const placed: Label[] = [];
  for (const arrow of ownArrows(layout, row)) {
    if (placed.length === WITH_TEXT) break;
    if (arrow.text.length > labelRoom(g) || placed.some(({ text }) => text === arrow.text)) continue;

    const wanted = labelOf(g, arrow, row);
    const x = Math.max(GUTTER, Math.min(leftOf(wanted), g.words - 4 - widthOf(wanted)));
    const y = Math.min(wanted.y, (g.tops.at(-1) ?? 0) - 3);
    const label: Label = { ...wanted, x, y, anchor: "start" };
    // Move towards the middle of the drawing, so that the label stays inside.
    const shift = label.y > (g.tops.at(-1) ?? 0) / 2 ? -4 : 4;
    while (coversDot(layout, g, label) || [...taken, ...placed].some((other) => overlap(label, other)))
      label.y += shift;
    placed.push(label);
  }
  return placed;
}

/** The number of letters that a label has room for. In a narrow diagram, the rows' text takes all the room. */
export function labelRoom(g: Geometry): number {
  return g.narrow ? 0 : Math.min(34, Math.floor((g.words - GUTTER - 4) / LETTER));
}

const LETTER = 7.3;
const LINE = 15;
/** The radius of a step's dot. */
const DOT = 5;

function widthOf({ text }: Label): number {
  return text.length * LETTER;
}

function leftOf(label: Label): number {
  return label.x - widthOf(label) * { start: 0, middle: 0.5, end: 1 }[label.anchor];
}

function coversDot(layout: Layout, g: Geometry, label: Label): boolean {
  const middle = label.y - 4;
  const row = rowAt(g, middle);
  const line = layout.rows[row]?.line ?? null;
  if (line === null || Math.abs(middle - dotY(g, row)) >= DOT + LINE / 2) return false;

  const x = lineX(g, line);
  return leftOf(label) < x + DOT && x - DOT < leftOf(label) + widthOf(label);
}

function overlap(a: Label, b: Label): boolean {
  return Math.abs(a.y - b.y) < LINE && leftOf(a) < leftOf(b) + widthOf(b) && leftOf(b) < leftOf(a) + widthOf(a);
}

function labelOf(g: Geometry, arrow: Arrow, row: number): Label {
  const x0 = lineX(g, arrow.fromLine);
  const y0 = dotY(g, arrow.fromRow);
  if (arrow.kind === "in-flight") {
    const { x, y } = flightEnd(g, x0, y0, arrow.toLine);
    return x < x0
      ? { x: x - 7, y: y + 4, text: arrow.text, anchor: "end" }
      : { x: x + 7, y: y + 4, text: arrow.text, anchor: "start" };
  }
  const x1 = arrow.toLine === null ? x0 + g.spacing * 0.7 : lineX(g, arrow.toLine);
  const y1 = dotY(g, arrow.toRow);
  if (x0 === x1)
    return { x: x0 + Math.min(26, g.spacing * 0.45), y: (y0 + y1) / 2 + 4, text: arrow.text, anchor: "start" };
  // A long arrow has its text near the row that is asked for, where it is in view.
  const [dx, dy] = [x1 - x0, y1 - y0];
  const share = Math.min(0.5, dy === 0 ? 0.5 : 60 / Math.abs(dy));
  const along = arrow.fromRow === row ? share : 1 - share;
  return { x: x0 + dx * along, y: y0 + dy * along + 4, text: arrow.text, anchor: "middle" };
}

/** The marks of further receipts and of several messages in flight, for the rows from `first` to `last`. */
export function counts(layout: Layout, g: Geometry, first: number, last: number): Label[] {
  const again = new Map<string, Arrow>();
  const flights = new Map<string, { arrow: Arrow; count: number }>();
  for (const arrow of layout.arrows) {
    if (arrow.toRow < first || arrow.toRow > last) continue;
    if (arrow.kind === "again") again.set(`${arrow.toRow} ${arrow.toLine}`, arrow);
    if (arrow.kind !== "in-flight") continue;
    const key = `${arrow.fromRow} ${arrow.fromLine} ${side(arrow)}`;
    const found = flights.get(key);
    if (found === undefined) flights.set(key, { arrow, count: 1 });
    else found.count += 1;
  }
  const labels: Label[] = [];
  for (const arrow of again.values()) {
    const to = arrow.toLine ?? arrow.fromLine;
    const left = to >= arrow.fromLine;
    const x = lineX(g, to) + (left ? 8 : -8);
    labels.push({ x, y: dotY(g, arrow.toRow) - 5, text: `×${arrow.times}`, anchor: left ? "start" : "end" });
  }
  for (const { arrow, count } of flights.values()) {
    if (count < 2) continue;
    const { x, y } = flightEnd(g, lineX(g, arrow.fromLine), dotY(g, arrow.fromRow), arrow.toLine);
    const left = side(arrow) < 0;
    labels.push({ x: x + (left ? -6 : 6), y: y + 4, text: String(count), anchor: left ? "end" : "start" });
  }
  return labels;
}

function side(arrow: Arrow): number {
  return arrow.toLine === null ? 0 : Math.sign(arrow.toLine - arrow.fromLine);
}
