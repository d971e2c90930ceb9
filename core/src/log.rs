//! The write-ahead log, as a core's driver sees it.

use std::io;

/// An append-only log of records that survives a crash.
pub trait Log<R> {
    /// Adds records behind all others. They may be lost, or torn, until [`Self::sync`] has returned.
    ///
    /// # Errors
    /// If the medium fails or is full.
    fn append(&mut self, records: &[R]) -> io::Result<()>;

    /// Adds records like [`Self::append`], and may take them out of the vector. [`Effects`](crate::Effects) calls this,
    /// so a log that keeps records in memory can implement it to move them instead of cloning them.
    ///
    /// # Errors
    /// As for [`Self::append`].
    fn append_owned(&mut self, records: &mut Vec<R>) -> io::Result<()> {
        self.append(records)
    }

    /// Makes everything that was appended durable.
    ///
    /// # Errors
    /// If the medium fails. It is then unknown which of the appended records are on it.
    fn sync(&mut self) -> io::Result<()>;
}

/// A log in memory, for tests and models: it never fails, and remembers what was synced.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MemoryLog<R> {
    records: Vec<R>,
    synced: usize,
}

impl<R> MemoryLog<R> {
    /// Returns an empty log.
    pub const fn new() -> Self {
        Self { records: Vec::new(), synced: 0 }
    }

    /// Returns the records that survive a crash.
    pub fn durable(&self) -> &[R] {
        &self.records[..self.synced]
    }

    /// Loses what was not synced.
    pub fn crash(&mut self) {
        self.records.truncate(self.synced);
    }
}

impl<R> Default for MemoryLog<R> {
    fn default() -> Self {
        Self::new()
    }
}

impl<R: Clone> Log<R> for MemoryLog<R> {
    fn append(&mut self, records: &[R]) -> io::Result<()> {
        self.records.extend_from_slice(records);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        self.synced = self.records.len();
        Ok(())
    }
}
