//! An execution as rows in the order of time. A report shows it as a table, and a page in lanes.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt::Write as _;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Timeline {
    /// Number of the scenario's threads. Those of the object follow them.
    pub threads: usize,
    pub rows: Vec<Row>,
    /// The places in the code to which the rows refer, by numbers from 1.
    pub places: Vec<Site>,
    /// Doubts about the explorer's result.
    pub warnings: Vec<String>,
}

/// A place in the code at which a thread has paused.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Site {
    /// The call and its callers, in words.
    pub text: String,
    /// The file and the line of that call, if the program has debug information.
    pub line: Option<(String, usize)>,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Row {
    pub time: usize,
    /// `None` before and after the threads.
    pub thread: Option<usize>,
    pub text: String,
    pub content: Content,
}

/// The meaning of a row. A number is the index of a call.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) enum Content {
    /// The start of a call that ends in a later row.
    Start(usize),
    End(usize),
    Unfinished(usize),
    /// A call that may or may not have been made.
    Planned,
    /// An access or a switch inside a call.
    Detail,
}

impl Timeline {
    /// Returns the threads that get a column.
    pub(crate) fn lanes(&self) -> Vec<Option<usize>> {
        let used = self.rows.iter().map(|row| row.thread);
        used.chain((0..self.threads).map(Some)).collect::<BTreeSet<_>>().into_iter().collect()
    }

    pub(crate) fn title(&self, thread: Option<usize>) -> String {
        match thread {
            None => "main thread".to_owned(),
            Some(thread) if thread < self.threads => format!("thread {}", thread + 1),
            Some(thread) => format!("thread {}, of the object", thread + 1),
        }
    }

    /// Returns a table with a column for each thread and time running down, followed by the places and warnings.
    pub(crate) fn table(&self) -> String {
        let mut lines = vec![String::new(); self.rows.len() + 1];
        for thread in self.lanes() {
            let cell = |row: &Row| match row.content {
                _ if row.thread != thread => String::new(),
                Content::Detail => format!("  {}", row.text),
                _ => row.text.clone(),
            };
            let cells: Vec<_> = std::iter::once(self.title(thread)).chain(self.rows.iter().map(cell)).collect();
            let width = cells.iter().map(|cell| cell.chars().count()).max().unwrap_or(0).min(MAX_WIDTH);
            for (line, cell) in lines.iter_mut().zip(cells) {
                let _ = write!(line, "| {cell:width$.width$} ");
            }
        }

        let table = format!("  {}|\n", lines.join("|\n  "));
        let places = (1..).zip(&self.places).map(|(number, place)| format!("  [{number}] {}", place.text));
        let notes: Vec<_> = places.chain(self.warnings.iter().cloned()).collect();
        if notes.is_empty() { table } else { format!("{table}\n{}\n", notes.join("\n")) }
    }
}

const MAX_WIDTH: usize = 80;
