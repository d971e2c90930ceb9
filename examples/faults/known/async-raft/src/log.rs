//! Raft's log and hard state, in memory and in a file that survives a kill.
//!
//! The file has one [`Record`] on each line, as JSON, and only grows. It is never synced, since a kill loses no write.

use crate::protocol::Operation;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io::{self, Read, Write};
use std::ops::{Bound, RangeBounds};
use std::path::Path;
use std::sync::{Mutex, MutexGuard};

/// The persistent state of a node. `E` is the library's type of entries.
pub struct Log<E>(Mutex<Contents<E>>);

impl<E: Entry> Log<E> {
    /// Opens or creates the file. A last line that a kill has cut short was never acknowledged, and is removed.
    pub fn open(path: &Path) -> io::Result<Self> {
        let mut file = File::options().create(true).read(true).append(true).open(path)?;
        let mut text = String::new();
        file.read_to_string(&mut text)?;
        text.truncate(text.rfind('\n').map_or(0, |end| end + 1));
        file.set_len(text.len() as u64)?;

        let mut contents = Contents { file, hard_state: HardState::default(), entries: Vec::new() };
        for line in text.lines() {
            contents.apply(serde_json::from_str(line)?);
        }
        Ok(Self(Mutex::new(contents)))
    }

    pub fn hard_state(&self) -> HardState {
        self.contents().hard_state
    }

    /// Returns the term and index of the last entry, or zeros.
    pub fn last(&self) -> (u64, u64) {
        self.contents().entries.last().map_or((0, 0), |entry| (entry.term(), entry.index()))
    }

    pub fn entry(&self, index: u64) -> Option<E> {
        self.entries(&(index..=index)).pop()
    }

    /// Returns those entries of a range that exist.
    pub fn entries(&self, indices: &impl RangeBounds<u64>) -> Vec<E> {
        let contents = self.contents();
        let rest = contents.entries.iter().skip(first_index(indices) as usize - 1);
        rest.take_while(|entry| indices.contains(&entry.index())).cloned().collect()
    }

    /// Returns the value that a register has after the entry with this index.
    pub fn value(&self, key: u64, index: u64) -> Option<i64> {
        let contents = self.contents();
        contents.entries[..index as usize].iter().rev().find_map(|entry| match entry.operation()? {
            Operation::Write { key: written, value } if written == key => Some(value),
            _ => None,
        })
    }

    /// Makes a change, which is in the file when this returns.
    pub fn record(&self, record: Record<E>) -> io::Result<()> {
        let line = serde_json::to_string(&record)? + "\n";
        let mut contents = self.contents();
        contents.file.write_all(line.as_bytes())?;
        contents.apply(record);
        Ok(())
    }

    fn contents(&self) -> MutexGuard<'_, Contents<E>> {
        self.0.lock().expect("no change of the log has panicked")
    }
}

/// A change of the persistent state.
#[derive(Serialize, Deserialize)]
pub enum Record<E> {
    HardState(HardState),
    /// Consecutive entries. They replace the part of the log that begins at the index of the first.
    Append(Vec<E>),
    /// The index of the first entry to delete. All later ones are deleted too.
    DeleteFrom(u64),
}

#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub struct HardState {
    pub current_term: u64,
    pub voted_for: Option<u64>,
}

/// An entry of the log, as one of the libraries represents it.
pub trait Entry: Clone + Send + Serialize + DeserializeOwned {
    fn term(&self) -> u64;
    fn index(&self) -> u64;
    /// Returns the client's operation, or `None` for an entry of the library's own.
    fn operation(&self) -> Option<Operation>;
}

/// Returns the least index of a range that an entry can have.
pub fn first_index(indices: &impl RangeBounds<u64>) -> u64 {
    match indices.start_bound() {
        Bound::Included(&index) => index.max(1),
        Bound::Excluded(&index) => index + 1,
        Bound::Unbounded => 1,
    }
}

struct Contents<E> {
    file: File,
    hard_state: HardState,
    /// The entries with the indices 1, 2 and so on.
    entries: Vec<E>,
}

impl<E: Entry> Contents<E> {
    fn apply(&mut self, record: Record<E>) {
        match record {
            Record::HardState(hard_state) => self.hard_state = hard_state,
            Record::DeleteFrom(index) => self.entries.truncate(index as usize - 1),
            Record::Append(entries) => {
                for entry in entries {
                    self.entries.truncate(entry.index() as usize - 1);
                    assert_eq!(entry.index(), self.entries.len() as u64 + 1, "the log must have no gap");
                    self.entries.push(entry);
                }
            }
        }
    }
}
