/**
 * The picture of one state, as plain JSON. It has no positions, no colours and no markup, and says nothing of other
 * states: the renderer finds what a step changed by comparing two pictures, matching their parts by name.
 */

import type { Message } from "../api";

export interface Picture {
  /** In the order of `Case.processes`. */
  processes: Process[];
  /** The messages in flight. */
  arrows: Message[];
  /** Sequences such as logs. They are drawn one below the other, so that their cells line up. */
  rows: Row[];
  /** The values that belong to no process. */
  values: Field[];
  tables: Table[];
}

export interface Process {
  name: string;
  role: string | null;
  down: boolean;
  values: Field[];
}

export interface Field {
  name: string;
  text: string;
}

export interface Row {
  name: string;
  cells: Cell[];
}

export interface Cell {
  text: string;
  /** The position in the row, where the model numbers it. */
  index?: number;
  /** Cells of one class, such as a term, share a colour. The text must tell the class too. */
  colour?: string;
  /** A word such as `committed`. */
  mark?: string;
}

export interface Table {
  name: string;
  columns: string[];
  /** Each has a cell for each column. The members of a set have empty names. */
  rows: Row[];
}
