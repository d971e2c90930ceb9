/**
 * The picture of one state, as plain JSON. It has no positions, no colours and no markup, and says nothing of other
 * states: the renderer finds what a step changed by comparing two pictures, matching their parts by name.
 * `vocabulary/src/picture.rs` writes it, or else `derive.ts`.
 */

export interface Picture {
  /** In the order of `Case.processes`. The last ones may be missing. */
  processes: Process[];
  /** Relations between processes, such as "waits for". Messages are not part of a picture. */
  arrows: Arrow[];
  /** Sequences such as logs. They are drawn one below the other, so that their cells line up. */
  rows: Row[];
  /** The values that belong to no process. */
  values: Field[];
  tables: Table[];
  /** The cells are equal arcs, clockwise from the top. A mark labels the end of its arc. */
  rings: Row[];
  /** Sentences on what is remarkable in the state. The parts that they concern are `highlighted`. */
  notes: string[];
}

export interface Arrow {
  from: number;
  to: number;
  text: string;
  highlighted?: boolean;
}

export interface Process {
  role: string | null;
  down: boolean;
  values: Field[];
  highlighted?: boolean;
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
  highlighted?: boolean;
}

export interface Table {
  name: string;
  /** The name of the struct or variant that all rows of a derived table have. */
  tag?: string;
  columns: string[];
  /** Each has a cell for each column. The members of a set have empty names. */
  rows: Row[];
}
