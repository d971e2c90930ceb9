//! The frontier of the coordinator: two levels of pieces, which continue on disk.

use super::files::{Directory, FileRecord, Stored};
use super::messages::encode;
use super::paths::PathPiece;
use serde::{Deserialize, Serialize};

/// The level that is being expanded, and the next one.
pub(super) struct Frontier {
    directory: Option<Directory>,
    level: Queue,
    next: Queue,
    /// The last piece of the next level, which later states may still join.
    open: Option<PathPiece>,
    /// The most bytes of a level that stay in memory if there is a disk.
    limit: u64,
}

/// The frontier as a checkpoint has it.
#[derive(Serialize, Deserialize)]
pub(super) struct SavedFrontier {
    /// The file of each level, and the offset of its first piece that is not expanded.
    levels: [Option<(FileRecord, u64)>; 2],
    open: Option<PathPiece>,
}

/// Pieces, each after its length in four bytes. They begin in the file and continue in the tail.
#[derive(Default)]
struct Queue {
    file: Option<Stored>,
    tail: Vec<u8>,
    /// The number of bytes that were read.
    read: u64,
}

impl Frontier {
    pub(super) fn new(directory: Option<Directory>, limit: u64) -> Self {
        Self { directory, level: Queue::default(), next: Queue::default(), open: None, limit }
    }

    /// Forgets all pieces.
    pub(super) fn clear(&mut self) {
        (self.level, self.next, self.open) = Default::default();
    }

    /// Continues with the pieces of a checkpoint.
    pub(super) fn restore(&mut self, saved: SavedFrontier) -> Result<(), String> {
        for (queue, level) in [&mut self.level, &mut self.next].into_iter().zip(saved.levels) {
            if let Some((directory, (record, read))) = self.directory.as_ref().zip(level) {
                *queue = Queue { file: Some(directory.reopen(&record, |_| ())?), tail: Vec::new(), read };
            }
        }
        self.open = saved.open;
        Ok(())
    }

    /// Returns whether all pieces of the current level were taken.
    pub(super) fn is_level_done(&self) -> bool {
        self.level.is_empty()
    }

    /// Takes up to `count` pieces of the current level.
    pub(super) fn take(&mut self, count: usize) -> Result<Vec<PathPiece>, String> {
        std::iter::from_fn(|| (!self.level.is_empty()).then(|| self.level.pop())).take(count).collect()
    }

    /// Appends a piece to the next level.
    pub(super) fn push(&mut self, piece: PathPiece) -> Result<(), String> {
        let left = match &mut self.open {
            Some(open) => open.join(piece),
            None => Some(piece),
        };
        if let Some(closed) = left.and_then(|left| self.open.replace(left)) {
            self.next.push(&closed);
        }
        match &self.directory {
            Some(directory) if self.next.tail.len() as u64 > self.limit => self.next.flush(directory),
            _ => Ok(()),
        }
    }

    /// Makes the next level the current one, and returns whether it has states.
    pub(super) fn advance(&mut self) -> bool {
        if let Some(open) = self.open.take() {
            self.next.push(&open);
        }
        let done = std::mem::replace(&mut self.level, std::mem::take(&mut self.next));
        if let Some((directory, file)) = self.directory.as_mut().zip(done.file) {
            directory.retire(file);
        }
        !self.level.is_empty()
    }

    /// Makes all pieces durable.
    pub(super) fn save(&mut self) -> Result<SavedFrontier, String> {
        let mut levels = [None, None];
        if let Some(directory) = &self.directory {
            for (queue, saved) in [&mut self.level, &mut self.next].into_iter().zip(&mut levels) {
                queue.flush(directory)?;
                *saved = queue.file.as_mut().map(Stored::save).transpose()?.map(|record| (record, queue.read));
            }
            directory.sync()?;
        }
        Ok(SavedFrontier { levels, open: self.open.clone() })
    }

    /// Deletes the files that the last checkpoint does not name.
    pub(super) fn prune(&mut self) -> Result<(), String> {
        let live = self.level.file.iter().chain(&self.next.file);
        self.directory.as_mut().map_or(Ok(()), |directory| directory.prune(live))
    }
}

impl Queue {
    fn written(&self) -> u64 {
        self.file.as_ref().map_or(0, Stored::len)
    }

    fn is_empty(&self) -> bool {
        self.read == self.written() + self.tail.len() as u64
    }

    fn push(&mut self, piece: &PathPiece) {
        let bytes = encode(piece);
        self.tail.extend_from_slice(&(bytes.len() as u32).to_le_bytes());
        self.tail.extend_from_slice(&bytes);
    }

    fn pop(&mut self) -> Result<PathPiece, String> {
        let mut length = [0; 4];
        self.read(&mut length)?;
        let mut bytes = vec![0; u32::from_le_bytes(length) as usize];
        self.read(&mut bytes)?;
        postcard::from_bytes(&bytes).map_err(|_| "the frontier's file was changed".to_owned())
    }

    /// Reads the next bytes. A piece is all in the file or all in the tail.
    fn read(&mut self, bytes: &mut [u8]) -> Result<(), String> {
        let (offset, written) = (self.read, self.written());
        self.read += bytes.len() as u64;
        match &mut self.file {
            Some(file) if offset < written => file.read(offset, bytes)?,
            _ => bytes.copy_from_slice(&self.tail[(offset - written) as usize..][..bytes.len()]),
        }
        Ok(())
    }

    fn flush(&mut self, directory: &Directory) -> Result<(), String> {
        if self.tail.is_empty() {
            return Ok(());
        }
        let file = match self.file.take() {
            Some(file) => file,
            None => directory.create()?,
        };
        self.file.insert(file).append(&self.tail)?;
        self.tail.clear();
        Ok(())
    }
}
