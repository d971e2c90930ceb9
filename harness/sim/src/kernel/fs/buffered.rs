//! Writes that happen in the background, like those of tokio's files.

use super::blocking;
use crate::kernel::world;
use proofmark_base::lock;
use std::io::{self, Write as _};
use std::sync::{Mutex, MutexGuard};

/// A file with its latest write.
pub(crate) struct Buffered {
    pub(crate) file: blocking::File,
    write: Mutex<Write>,
}

pub(crate) enum Write {
    Pending(Vec<u8>),
    /// It has happened, and nobody has waited for it.
    Done(io::Result<()>),
    Reported,
}

impl Buffered {
    pub(crate) fn new(file: blocking::File) -> Self {
        Self { file, write: Mutex::new(Write::Reported) }
    }

    /// Makes the pending write, and returns the file.
    pub(crate) fn complete(&self) -> &blocking::File {
        let mut write = self.write();
        if let Write::Pending(bytes) = &*write {
            *write = Write::Done((&self.file).write_all(bytes));
        }
        &self.file
    }

    pub(crate) fn write(&self) -> MutexGuard<'_, Write> {
        lock(&self.write)
    }
}

/// Makes the writes of the current host for which nobody has waited.
pub(crate) fn complete_writes(host: usize) {
    for file in world::with(|world| std::mem::take(&mut world.hosts[host].writes)) {
        file.complete();
    }
}
