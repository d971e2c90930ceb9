//! A small file beside the log, in which the driver describes the types of its records. Programs without it ignore it.

use super::format::Name;
use super::{Error, Wal};

impl Wal {
    /// Returns the file's data, if it exists.
    pub(crate) fn read_schema(&self) -> Result<Option<Vec<u8>>, Error> {
        if !self.directory.list()?.contains(&Name::Schema) {
            return Ok(None);
        }
        self.directory.read_small(Name::Schema).map(Some)
    }

    /// Replaces the file atomically and durably. Errors other than [`Error::Full`] poison the log.
    pub(crate) fn write_schema(&self, data: &[u8]) -> Result<(), Error> {
        self.directory.write_small(Name::Schema, data)
    }
}
