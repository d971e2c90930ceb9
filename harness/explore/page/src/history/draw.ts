/** Draws the visible part of a timeline, with the colours and symbols of `timeline.css` in `harness/history`. */

import { tick, type Outcome } from "./data";
import { partitionPoint, type Bar, type Layout } from "./layout";

export const ROW = 40;
export const AXIS = 22;
export const GUTTER = 72;

export interface View {
  /** The ends of the visible part of the axis. */
  from: number;
  to: number;
  /** In pixels. */
  top: number;
  width: number;
  height: number;
}

/** The colours of these classes of the style sheet. */
export type Colours = Record<"paper" | "plain" | "muted" | "lane" | "involved" | Outcome, string>;

export function xOf({ from, to, width }: View, at: number): number {
  return GUTTER + ((at - from) / (to - from)) * (width - GUTTER);
}

export class Painter {
  constructor(
    private readonly pen: CanvasRenderingContext2D,
    private readonly view: View,
    private readonly colours: Colours,
  ) {}

  draw(layout: Layout, marked: Set<number>, selected: Set<number>): void {
    const { pen, view, colours } = this;
    pen.font = `12px ${getComputedStyle(pen.canvas).fontFamily}`;
    this.fill(colours.paper, 0, 0, view.width, view.height);
    pen.globalAlpha = 0.09;
    for (const { bars } of layout.rows) {
      if (bars[0]?.operation.outcome !== "fault") break;
      for (const { from, to } of bars)
        this.fill(colours.fault, this.x(from), 0, this.x(to) - this.x(from), view.height);
    }
    pen.globalAlpha = 1;
    const first = Math.floor(view.top / ROW);
    for (const [offset, { label, bars }] of layout.rows.slice(first, first + view.height / ROW + 2).entries()) {
      const y = AXIS + (first + offset) * ROW - view.top;
      this.row(bars, y, marked, selected);
      this.fill(colours.paper, 0, y, GUTTER, ROW);
      this.text(label, colours.muted, 6, y + 25, GUTTER - 10);
      this.fill(colours.lane, 0, y + ROW - 1, view.width, 1);
    }
    this.axis(layout);
  }

  private row(bars: Bar[], y: number, marked: Set<number>, selected: Set<number>): void {
    const { view, colours } = this;
    const first = partitionPoint(bars, ({ to }) => to < view.from);
    const prominent: Bar[] = [];
    const drawn: Record<string, number> = {};
    for (let index = Math.max(0, first - 1), bar; (bar = bars[index]) && bar.from <= view.to; index++) {
      const { id, outcome } = bar.operation;
      const room = this.x(bars[index + 1]?.from ?? Infinity);
      if (marked.has(id) || selected.has(id)) prominent.push(bar);
      // Bars of one outcome that end in the same pixel are drawn once.
      else if (this.x(bar.to) >= (drawn[outcome] ?? -1) + 1) {
        drawn[outcome] = this.x(bar.to);
        this.bar(bar, y, room, colours[outcome], false);
      }
    }
    // Their labels may cover those of other operations.
    for (const [index, bar] of prominent.entries()) {
      const room = this.x(prominent[index + 1]?.from ?? Infinity);
      const isSelected = selected.has(bar.operation.id);
      this.bar(bar, y, room, isSelected ? colours.plain : colours.involved, true);
      if (isSelected) this.pen.strokeRect(this.x(bar.from) - 3, y + 18, this.x(bar.to) - this.x(bar.from) + 8, 18);
    }
  }

  /** Draws `ok` filled, `fail` hollow with a cross, and `info` dashed with a question mark. */
  private bar({ operation, from, to }: Bar, y: number, room: number, colour: string, isProminent: boolean): void {
    const { pen, view } = this;
    const { outcome } = operation;
    const [left, height] = [this.x(from), isProminent || outcome === "fault" ? 12 : 6];
    const [width, top] = [Math.max(this.x(to) - left, 2), y + 27 - height / 2];
    pen.strokeStyle = colour;
    pen.globalAlpha = outcome === "fault" ? 0.22 : 1;
    if (outcome === "ok" || outcome === "fault") this.fill(colour, left, top, width, height);
    pen.globalAlpha = 1;
    if (outcome !== "ok") {
      pen.setLineDash(outcome === "info" ? [4, 3] : []);
      pen.strokeRect(left, top, width, height);
      // It may take effect at any later time.
      if (outcome === "info" && isProminent) pen.strokeRect(left + width, y + 27, view.width, 0);
      pen.setLineDash([]);
    }
    if (to < view.from) return;
    const start = Math.max(left, GUTTER + 2);
    const sign = outcome === "fail" ? "✕ " : outcome === "info" ? "? " : "";
    const label = sign + (isProminent ? `${operation.name}: ` : "") + operation.text;
    const covered = isProminent ? Math.min(pen.measureText(label).width + 8, room - start) : 0;
    if (covered > 0) this.fill(this.colours.paper, start - 2, y + 2, covered, 16);
    this.text(label, colour, start, y + 15, room - start - 6);
  }

  private axis({ moments }: Layout): void {
    const { view, colours } = this;
    this.fill(colours.paper, 0, 0, view.width, AXIS);
    this.fill(colours.lane, 0, AXIS - 1, view.width, 1);
    this.text("process", colours.muted, 6, 14, GUTTER);
    const step = 2 ** Math.max(0, Math.ceil(Math.log2(((view.to - view.from) * 104) / (view.width - GUTTER))));
    for (let at = Math.max(0, Math.ceil(view.from / step) * step), moment; at <= view.to; at += step) {
      if (!(moment = moments[at])) break;
      this.fill(colours.muted, this.x(at), 4, 1, AXIS - 4);
      this.text(tick(moment), colours.muted, this.x(at) + 4, 14, 98);
    }
  }

  /** Returns a coordinate near the canvas, since very long dashed lines are slow. */
  private x(at: number): number {
    return Math.min(Math.max(xOf(this.view, at), 0), this.view.width + 10);
  }

  private fill(colour: string, x: number, y: number, width: number, height: number): void {
    this.pen.fillStyle = colour;
    this.pen.fillRect(x, y, width, height);
  }

  private text(text: string, colour: string, x: number, y: number, room: number): void {
    if (room < 36) return;
    let shown = text.slice(0, room / 3);
    for (let length = shown.length; length > 0 && this.pen.measureText(shown).width > room;) {
      length = Math.floor(length * 0.9);
      shown = `${text.slice(0, length)}…`;
    }
    this.pen.fillStyle = colour;
    this.pen.fillText(shown, x, y);
  }
}
