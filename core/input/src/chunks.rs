//! Reads an input of any size once, whatever the length of its lines.

use crate::excerpt::FileError;
use crate::read::{cannot_read, open};
use crate::source::Source;
use std::io::Read;
use std::path::Path;

/// The text of a file or a pipe, in pieces. Compression, encodings and line endings are those of
/// [`read`](crate::read()).
pub struct Chunks {
    name: String,
    /// `None` after the last chunk or an error.
    source: Option<Source<'static>>,
}

impl Chunks {
    /// Opens a file, a named pipe or a device.
    ///
    /// # Errors
    /// If it cannot be read, or has an unsupported compression.
    pub fn open(path: &Path) -> Result<Self, FileError> {
        let name = path.display().to_string();
        Self::new(&name, open(path).map_err(|why| cannot_read(&name, &why))?.0)
    }

    /// Starts to read a stream. `name` is for messages.
    ///
    /// # Errors
    /// If it cannot be read, or has an unsupported compression.
    pub fn new(name: &str, reader: impl Read + 'static) -> Result<Self, FileError> {
        let source = Source::new(reader).map_err(|why| cannot_read(name, &why))?;
        Ok(Self { name: name.to_owned(), source: Some(source) })
    }

    /// Returns the pieces decompressed but not decoded, for a format in which some lines may have any bytes.
    pub fn into_bytes(mut self) -> impl Iterator<Item = Result<Vec<u8>, FileError>> {
        std::iter::from_fn(move || self.next_with(Source::fill_bytes))
    }

    fn next_with<T: Default>(
        &mut self,
        fill: fn(&mut Source<'static>, &mut T) -> Result<bool, String>,
    ) -> Option<Result<T, FileError>> {
        let mut chunk = T::default();
        let has_more = fill(self.source.as_mut()?, &mut chunk);
        if has_more != Ok(true) {
            self.source = None;
        }
        Some(has_more.map(|_| chunk).map_err(|why| cannot_read(&self.name, &why)))
    }
}

impl Iterator for Chunks {
    type Item = Result<String, FileError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_with(Source::fill)
    }
}
