//! A small file beside the log, in which the driver keeps what it knows of its peers. Programs without it ignore it.

use std::sync::{Arc, Weak};

use super::directory::Directory;
use super::format::{FILE_HEADER_BYTES, FileHeader, Name, Position};
use super::{Damage, Error, Wal};

/// The writer of the file. It can run on any thread, and keeps the directory locked only while it writes.
pub(crate) struct PeersFile(Weak<Directory>);

impl Wal {
    /// Returns the writer of the file, and the file's data if it exists.
    pub(crate) fn open_peers(&self) -> Result<(PeersFile, Option<Vec<u8>>), Error> {
        let file = PeersFile(Arc::downgrade(&self.directory));
        if !self.directory.list()?.contains(&Name::Peers) {
            return Ok((file, None));
        }
        let (header, mut data) = self.directory.read(Name::Peers)?;
        data.drain(..FILE_HEADER_BYTES);
        if crc32fast::hash(&data) != header.data_checksum {
            return Err(self.directory.corrupt(Name::Peers, FILE_HEADER_BYTES, Damage::Checksum));
        }
        Ok((file, Some(data)))
    }

    /// Deletes the file durably, if it exists.
    pub(crate) fn remove_peers(&self) -> Result<(), Error> {
        if !self.directory.list()?.contains(&Name::Peers) {
            return Ok(());
        }
        self.directory.remove(|name| name == Name::Peers)?;
        self.directory.sync()
    }

    /// Returns a random number from the file system, so that a simulation can choose it.
    pub(crate) fn random(&self) -> u64 {
        self.directory.file_system.random()
    }
}

impl PeersFile {
    /// Replaces the file atomically and durably. Returns `None` if the log is closed. Errors other than
    /// [`Error::Full`] poison the log.
    pub(crate) fn write(&self, data: &[u8]) -> Option<Result<(), Error>> {
        let header = FileHeader {
            data_checksum: crc32fast::hash(data),
            file_bytes: FILE_HEADER_BYTES + data.len(),
            start: Position { segment: 0, salt: 0, offset: 0 },
        };
        Some(self.0.upgrade()?.create(Name::Peers, &header, &|out| out.write_all(data)).map(drop))
    }
}
