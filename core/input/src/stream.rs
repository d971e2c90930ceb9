//! Reads inputs of any size line by line, as often as needed.
//!
//! Compression, encodings and line endings are those of [`read`](crate::read()).

use crate::excerpt::FileError;
use crate::read::{LARGEST, cannot_read, open, whole};
use crate::source::Source;
use crate::text::check_parsed_size;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::sync::{Mutex, PoisonError};

/// A file, a pipe or a text in memory. Any number of readers can read it at the same time, each from the start.
///
/// A file is read up to the length that it had when it was opened, so all readers see the same lines while a program
/// appends to it. A pipe is copied to a temporary file as it is read.
pub struct Input<'a> {
    name: String,
    content: Content<'a>,
}

enum Content<'a> {
    Text(&'a str),
    File(Mutex<SharedFile>),
}

struct SharedFile {
    file: File,
    length: u64,
    /// The pipe that `file` is a copy of, until it has ended.
    pipe: Option<Box<dyn Read + Send>>,
}

/// The lines of an [`Input`].
pub struct Lines<'a> {
    name: &'a str,
    source: Source<'a>,
    has_more: bool,
    text: String,
    /// Offset of the next line in `text`.
    start: usize,
    /// Number of lines that were returned.
    number: usize,
}

impl<'a> Input<'a> {
    /// Opens a file, a named pipe or a device.
    ///
    /// # Errors
    /// If it cannot be opened or is a directory.
    pub fn open(path: &Path) -> Result<Self, FileError> {
        let name = path.display().to_string();
        let (file, metadata) = open(path).map_err(|why| cannot_read(&name, &why))?;
        if !metadata.is_file() {
            return Self::pipe(&name, file);
        }
        let file = SharedFile { file, length: metadata.len(), pipe: None };
        Ok(Self { name, content: Content::File(Mutex::new(file)) })
    }

    /// Returns an input for bytes that can be read only once, such as standard input.
    ///
    /// # Errors
    /// If no temporary file can be created.
    pub fn pipe(name: &str, pipe: impl Read + Send + 'static) -> Result<Self, FileError> {
        let file = tempfile::tempfile().map_err(|cause| cannot_read(name, &cannot_copy(&cause).to_string()))?;
        let file = SharedFile { file, length: 0, pipe: Some(Box::new(pipe)) };
        Ok(Self { name: name.to_owned(), content: Content::File(Mutex::new(file)) })
    }

    /// Returns an input for a text in memory.
    pub fn text(name: &str, text: &'a str) -> Self {
        Self { name: name.to_owned(), content: Content::Text(text) }
    }

    /// Returns the name that messages use.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns a new reader at the first line.
    ///
    /// # Errors
    /// If the input cannot be read, or has an unsupported compression.
    pub fn lines(&self) -> Result<Lines<'_>, FileError> {
        let source = self.source().map_err(|why| cannot_read(&self.name, &why))?;
        let (name, text) = (&self.name, String::new());
        Ok(Lines { name, source, has_more: true, text, start: 0, number: 0 })
    }

    /// Returns the whole text.
    ///
    /// # Errors
    /// If it cannot be read, is not text, or has more than [`LARGEST`] bytes and is not in memory already.
    pub fn read(&self) -> Result<String, FileError> {
        match self.content {
            Content::Text(text) => Ok(text.to_owned()),
            Content::File(_) => self.source().and_then(whole).map_err(|why| cannot_read(&self.name, &why)),
        }
    }

    fn source(&self) -> Result<Source<'_>, String> {
        match &self.content {
            Content::Text(text) => Source::new(text.as_bytes()),
            Content::File(file) => Source::new(FileReader { file, offset: 0 }),
        }
    }
}

impl Lines<'_> {
    /// Returns the next line without its line ending, and its number, from 1.
    ///
    /// # Errors
    /// If the input cannot be read or is not text, or the line has more than [`LARGEST`] bytes or more values than fit
    /// into memory.
    pub fn next_line(&mut self) -> Result<Option<(usize, &str)>, FileError> {
        let mut searched = self.start;
        let end = loop {
            if let Some(at) = memchr::memchr(b'\n', &self.text.as_bytes()[searched..]) {
                break searched + at;
            }
            self.text.drain(..self.start);
            (self.start, searched) = (0, self.text.len());
            if searched as u64 > LARGEST {
                let why = format!("line {} is longer than the limit of {} MiB", self.number + 1, LARGEST >> 20);
                return Err(cannot_read(self.name, &why));
            }
            if self.has_more {
                self.has_more = self.source.fill(&mut self.text).map_err(|why| cannot_read(self.name, &why))?;
            } else if self.text.is_empty() {
                return Ok(None);
            } else {
                self.text.push('\n');
            }
        };
        let start = std::mem::replace(&mut self.start, end + 1);
        self.number += 1;
        let line = &self.text[start..end];
        check_parsed_size(line).map_err(|why| cannot_read(self.name, &format!("line {} {why}", self.number)))?;
        Ok(Some((self.number, line)))
    }
}

/// A reader with its own offset in a shared file.
struct FileReader<'a> {
    file: &'a Mutex<SharedFile>,
    offset: u64,
}

impl Read for FileReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        // Each read seeks first, so a panic cannot leave the file in a state that matters.
        let read = self.file.lock().unwrap_or_else(PoisonError::into_inner).read_at(self.offset, buffer)?;
        self.offset += read as u64;
        Ok(read)
    }
}

impl SharedFile {
    fn read_at(&mut self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        self.file.seek(SeekFrom::Start(offset))?;
        if offset < self.length {
            return (&self.file).take(self.length - offset).read(buffer);
        }
        let Some(pipe) = self.pipe.as_mut().filter(|_| !buffer.is_empty()) else { return Ok(0) };
        if self.length > LARGEST_PIPE {
            let limit = LARGEST_PIPE >> 30;
            return Err(io::Error::other(format!("a pipe may have up to {limit} GiB; compress it, or name a file")));
        }
        let read = pipe.read(buffer)?;
        self.file.write_all(&buffer[..read]).map_err(|cause| cannot_copy(&cause))?;
        self.length += read as u64;
        if read == 0 {
            self.pipe = None;
        }
        Ok(read)
    }
}

fn cannot_copy(cause: &io::Error) -> io::Error {
    let directory = std::env::temp_dir();
    io::Error::other(format!("it cannot be copied to a temporary file in {}: {cause}", directory.display()))
}

/// Largest number of bytes of a pipe. One that never ends must not fill the disk.
const LARGEST_PIPE: u64 = 16 << 30;

#[cfg(test)]
mod tests;
