/** Places operations in rows, on an axis that has one unit for each shown event. So short operations stay visible. */

import type { Moment, Operation } from "./data";

export interface Bar {
  operation: Operation;
  from: number;
  to: number;
  row: number;
}

export interface Layout {
  /** The bars of a row are in order, and do not overlap. */
  rows: { label: string; bars: Bar[] }[];
  bars: Map<number, Bar>;
  /** The event at each unit of the axis. */
  moments: Moment[];
}

/** Returns the number of leading items that pass a test. */
export function partitionPoint<T>(items: T[], test: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (test(items[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Lays out operations that are in the order of their invocation. */
export function layOut(operations: Operation[]): Layout {
  const moments = operations
    .flatMap(({ outcome, start, end }) => (outcome === "fault" ? [] : end ? [start, end] : [start]))
    .sort((a, b) => a[0] - b[0])
    .filter((moment, index, all) => moment[0] !== all[index - 1]?.[0]);
  const rank = ([position]: Moment) => partitionPoint(moments, (moment) => moment[0] < position);
  const lanes = new Map<number, Bar[][]>();
  const bars = new Map<number, Bar>();
  for (const operation of operations) {
    const { start, end, lane, outcome } = operation;
    let [from, to] = [rank(start), rank(end ?? start)];
    if (outcome === "fault") {
      [from, to] = [from - 0.6, (end ? to : moments.length) - 0.4];
      // Only one of the faults between two events could be seen.
      if (to - from < 1 && lanes.get(lane)?.some((row) => row.at(-1)?.from === from)) continue;
    }
    const rows = lanes.get(lane) ?? [];
    lanes.set(lane, rows);
    const bar = { operation, from, to, row: 0 };
    const free = rows.slice(0, REUSED_ROWS).find((row) => (row.at(-1)?.to ?? 0) <= from + 0.25);
    if (free) free.push(bar);
    else rows.push([bar]);
    bars.set(operation.id, bar);
  }
  const rows = [...lanes].sort(([a], [b]) => a - b).flatMap(([, rows]) => rows);
  rows.forEach((row, index) => row.forEach((bar) => (bar.row = index)));
  return { rows: rows.map((bars) => ({ label: labelOf(bars), bars })), bars, moments };
}

function labelOf(bars: Bar[]): string {
  const names = [...new Set(bars.map(({ operation }) => operation.process))];
  return names.length > 2 ? `${names[0]}, …` : names.join(", ");
}

/** Bounds the time to find a free row if very many operations of one client overlap. */
const REUSED_ROWS = 256;
