//! Reads a file on a thread of its own, so that a pipe that blocks does not keep the limits from applying.

use super::{POLL_INTERVAL, is_stdin};
use proofmark_input::Chunks;
use proofmark_input::excerpt::FileError;
use std::io::{self, Cursor, ErrorKind, Read};
use std::path::Path;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};

/// The decompressed bytes of a file. A read that has waited for a while fails with [`ErrorKind::Interrupted`].
pub(super) struct Reader {
    /// `None` marks the end of the file, so that a thread that panics cannot be mistaken for it.
    chunks: Receiver<Option<Result<Vec<u8>, FileError>>>,
    chunk: Cursor<Vec<u8>>,
    has_ended: bool,
    /// The reason why a read has failed.
    pub(super) error: Option<FileError>,
}

impl Reader {
    /// Starts the thread. It ends with the file, or at the next chunk after the reader is dropped.
    pub(super) fn start(file: &Path, name: &str) -> Self {
        let (sender, chunks) = mpsc::sync_channel(CHUNKS_AHEAD);
        let (file, name) = (file.to_owned(), name.to_owned());
        std::thread::spawn(move || {
            match if is_stdin(&file) { Chunks::new(&name, io::stdin()) } else { Chunks::open(&file) } {
                Ok(chunks) => chunks.into_bytes().map(Some).chain([None]).try_for_each(|chunk| sender.send(chunk)),
                Err(error) => sender.send(Some(Err(error))),
            }
        });
        Self { chunks, chunk: Cursor::default(), has_ended: false, error: None }
    }
}

impl Read for Reader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while !self.has_ended && self.chunk.position() == self.chunk.get_ref().len() as u64 {
            match self.chunks.recv_timeout(POLL_INTERVAL) {
                Ok(Some(Ok(chunk))) => self.chunk = Cursor::new(chunk),
                Ok(Some(Err(error))) => return Err(io::Error::other(self.error.insert(error).to_string())),
                Ok(None) => self.has_ended = true,
                Err(RecvTimeoutError::Timeout) => return Err(ErrorKind::Interrupted.into()),
                Err(RecvTimeoutError::Disconnected) => return Err(io::Error::other("the reading thread has failed")),
            }
        }
        self.chunk.read(buffer)
    }
}

const CHUNKS_AHEAD: usize = 8;
