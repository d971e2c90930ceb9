//! The picture of a state, as data. The explorer draws it, and marks what a step has changed.
//!
//! Texts are passed as `&dyn Display`, so that no code of this module is compiled again for each model.

use serde::Serialize;
use std::fmt::Display;

/// The picture of one state, which [`Describe::picture`] returns. The explorer adds the messages in flight.
///
/// Processes are identified by their index in [`Describe::processes`]. Values, rows and tables should keep their names
/// from one state to the next, because the explorer compares them by name.
///
/// ```
/// use proofmark_vocabulary::Picture;
///
/// let mut picture = Picture::default();
/// picture.process(0).role(&"leader").value("term", &2);
/// picture.process(1).role(&"follower").value("term", &1).down(true);
///
/// let log = picture.row(&"log of server 0");
/// log.cell(&"term 1").index(1).colour(&1).mark(&"committed");
/// log.cell(&"term 2").index(2).colour(&2);
/// ```
///
/// [`Describe::picture`]: crate::Describe::picture
/// [`Describe::processes`]: crate::Describe::processes
#[derive(Clone, Debug, Default, Serialize)]
pub struct Picture {
    processes: Vec<Process>,
    values: Vec<Field>,
    rows: Vec<Row>,
    tables: Vec<Table>,
    rings: Vec<Row>,
    arrows: Vec<Arrow>,
    notes: Vec<String>,
}

/// The box of a process.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Process {
    role: Option<String>,
    down: bool,
    values: Vec<Field>,
    highlighted: bool,
}

#[derive(Clone, Debug, Serialize)]
struct Field {
    name: String,
    text: String,
}

/// A sequence of cells, such as a log, a queue or a row of a table.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    name: String,
    cells: Vec<Cell>,
}

/// A cell of a [`Row`].
#[derive(Clone, Debug, Serialize)]
pub struct Cell {
    text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    index: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    colour: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    mark: Option<String>,
    highlighted: bool,
}

/// Rows under named columns.
#[derive(Clone, Debug, Serialize)]
pub struct Table {
    name: String,
    columns: Vec<String>,
    rows: Vec<Row>,
}

/// A relation between two processes, such as "waits for".
#[derive(Clone, Debug, Serialize)]
pub struct Arrow {
    from: usize,
    to: usize,
    text: String,
    highlighted: bool,
}

impl Picture {
    /// Returns the box of a process.
    pub fn process(&mut self, index: usize) -> &mut Process {
        if self.processes.len() <= index {
            self.processes.resize_with(index + 1, Process::default);
        }
        &mut self.processes[index]
    }

    /// Adds a value that belongs to no process.
    pub fn value(&mut self, name: &str, value: &dyn Display) -> &mut Self {
        self.values.push(Field::new(name, value));
        self
    }

    /// Adds a row. Rows are drawn one below the other, so that their cells line up.
    pub fn row(&mut self, name: &dyn Display) -> &mut Row {
        append(&mut self.rows, Row::new(name))
    }

    /// Adds a table.
    pub fn table(&mut self, name: &dyn Display) -> &mut Table {
        append(&mut self.tables, Table { name: name.to_string(), columns: Vec::new(), rows: Vec::new() })
    }

    /// Adds a ring. Its cells are equal arcs, clockwise from the top, and the mark of a cell labels the end of its arc.
    pub fn ring(&mut self, name: &dyn Display) -> &mut Row {
        append(&mut self.rings, Row::new(name))
    }

    /// Adds an arrow between two processes.
    pub fn arrow(&mut self, from: usize, to: usize, text: &dyn Display) -> &mut Arrow {
        append(&mut self.arrows, Arrow { from, to, text: text.to_string(), highlighted: false })
    }

    /// Adds a sentence on what is remarkable in this state, such as "Servers 0 and 2 both lead term 1."
    ///
    /// Where a property fails, the explorer shows the notes and the highlighted parts as the violation. They never
    /// affect a verdict.
    pub fn note(&mut self, sentence: &dyn Display) -> &mut Self {
        self.notes.push(sentence.to_string());
        self
    }
}

impl Process {
    /// Sets the role or phase, such as `leader` or `in doubt`.
    pub fn role(&mut self, role: &dyn Display) -> &mut Self {
        self.role = Some(role.to_string());
        self
    }

    /// Sets whether the process has crashed and not yet restarted.
    pub fn down(&mut self, is_down: bool) -> &mut Self {
        self.down = is_down;
        self
    }

    /// Adds a value.
    pub fn value(&mut self, name: &str, value: &dyn Display) -> &mut Self {
        self.values.push(Field::new(name, value));
        self
    }

    /// Highlights the process as the subject of a [note](Picture::note), if the condition is true.
    pub fn highlight_if(&mut self, condition: bool) -> &mut Self {
        self.highlighted |= condition;
        self
    }
}

impl Field {
    fn new(name: &str, value: &dyn Display) -> Self {
        Self { name: name.to_owned(), text: value.to_string() }
    }
}

impl Row {
    fn new(name: &dyn Display) -> Self {
        Self { name: name.to_string(), cells: Vec::new() }
    }

    /// Appends a cell.
    pub fn cell(&mut self, text: &dyn Display) -> &mut Cell {
        append(
            &mut self.cells,
            Cell { text: text.to_string(), index: None, colour: None, mark: None, highlighted: false },
        )
    }
}

impl Cell {
    /// Sets the number of the cell in its row, such as a log index or a slot.
    pub fn index(&mut self, index: usize) -> &mut Self {
        self.index = Some(index);
        self
    }

    /// Colours the cell by a class, such as a term. The explorer chooses the colour. The cell's text should name the
    /// class too, since not everybody can tell colours apart.
    pub fn colour(&mut self, class: &dyn Display) -> &mut Self {
        self.colour = Some(class.to_string());
        self
    }

    /// Labels the cell with a word, such as `committed`.
    pub fn mark(&mut self, word: &dyn Display) -> &mut Self {
        self.mark = Some(word.to_string());
        self
    }

    /// Highlights the cell as the subject of a [note](Picture::note), if the condition is true.
    pub fn highlight_if(&mut self, condition: bool) -> &mut Self {
        self.highlighted |= condition;
        self
    }
}

impl Table {
    /// Appends a column.
    pub fn column(&mut self, name: &dyn Display) -> &mut Self {
        self.columns.push(name.to_string());
        self
    }

    /// Appends a row, which needs a cell for each column.
    pub fn row(&mut self, name: &dyn Display) -> &mut Row {
        append(&mut self.rows, Row::new(name))
    }
}

impl Arrow {
    /// Highlights the arrow as the subject of a [note](Picture::note), if the condition is true.
    pub fn highlight_if(&mut self, condition: bool) -> &mut Self {
        self.highlighted |= condition;
        self
    }
}

/// Appends an item, and returns it for further changes.
fn append<T>(items: &mut Vec<T>, item: T) -> &mut T {
    let index = items.len();
    items.push(item);
    &mut items[index]
}
