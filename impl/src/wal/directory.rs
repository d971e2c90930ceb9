//! The locked directory of a log: atomic creation, reading and deletion of files, and poisoning.

use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;

use super::format::{FILE_HEADER_BYTES, FileHeader, HeaderError, Name, Position, Progress, SideFile};
use super::mark::Marking;
use super::pool::Pool;
use super::{Bug, CopyEvidence, Damage, Error, File, FileId, FileSystem, Lock, Options};
use crate::Planted;

/// State that the log shares with preallocation and the snapshot writer. The lock is held until all three are done.
#[derive(Debug)]
pub(super) struct Directory {
    pub file_system: Arc<dyn FileSystem>,
    pub segment_bytes: usize,
    pub planted: Planted<Bug>,
    pub has_snapshot_writer: AtomicBool,
    /// Whether an append waits for the next segment.
    pub is_segment_awaited: AtomicBool,
    pub pool: Pool,
    pub marking: Mutex<Marking>,
    /// End of the durable frames.
    pub synced: Arc<AtomicU64>,
    pub path: PathBuf,
    poison: OnceLock<Error>,
    /// Serializes directory syncs, so that one thread cannot unknowingly retry the failed sync of another.
    syncing: Mutex<()>,
    _lock: Lock,
}

/// A function that writes the contents of a file after its header.
pub(crate) type Body<'a> = dyn Fn(&mut dyn Write) -> io::Result<()> + 'a;

impl Directory {
    /// Locks a directory. It changes nothing, unless it must create the directory.
    pub(super) fn open(path: &Path, options: Options) -> Result<Self, Error> {
        let Options { file_system, segment_bytes, planted } = options;
        let failed =
            |operation, cause| Error::Io { operation, path: path.into(), offset: None, cause: Arc::new(cause) };
        let mut lock = file_system.lock(path);
        if lock.as_ref().is_err_and(|cause| cause.kind() == ErrorKind::NotFound) {
            file_system.create_directory(path).map_err(|cause| failed("create", cause))?;
            lock = file_system.lock(path);
        }
        let lock = lock.map_err(|cause| match cause.kind() {
            ErrorKind::WouldBlock => Error::Locked { path: path.into() },
            _ => failed("lock", cause),
        })?;
        Ok(Self {
            file_system,
            segment_bytes: segment_bytes.clamp(MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES) as usize,
            planted,
            has_snapshot_writer: AtomicBool::new(false),
            is_segment_awaited: AtomicBool::new(false),
            pool: Pool::default(),
            marking: Mutex::default(),
            synced: Arc::default(),
            path: path.into(),
            poison: OnceLock::new(),
            syncing: Mutex::new(()),
            _lock: lock,
        })
    }

    /// Makes the directory's own name durable, which an earlier process may have failed to do.
    pub(super) fn make_durable(&self) -> Result<(), Error> {
        self.file_system.create_directory(&self.path).map_err(|cause| self.poison("create", &self.path, None, cause))
    }

    pub(super) fn path(&self, name: Name) -> PathBuf {
        self.path.join(name.to_string())
    }

    pub(super) fn synced(&self) -> Progress {
        self.synced.load(Ordering::Acquire)
    }

    pub(super) fn set_synced(&self, end: Position) {
        self.synced.store(end.progress(), Ordering::Release);
    }

    /// Returns the identity of a file, or without a name that of the directory.
    pub(super) fn identify(&self, name: Option<Name>) -> Result<Option<FileId>, Error> {
        let path = name.map_or_else(|| self.path.clone(), |name| self.path(name));
        self.file_system.identify(&path).map_err(|cause| self.poison("identify", &path, None, cause))
    }

    pub(super) fn has_identity(&self) -> Result<bool, Error> {
        Ok(self.identify(None)?.is_some_and(|identity| identity != FileId::default()))
    }

    /// Lists the log's own files.
    pub(super) fn list(&self) -> Result<Vec<Name>, Error> {
        let names = self.file_system.list(&self.path).map_err(|cause| self.poison("list", &self.path, None, cause))?;
        Ok(names.iter().filter_map(|name| Name::parse(name.to_str()?)).collect())
    }

    /// Reads a whole file, and verifies its header and length.
    pub(super) fn read(&self, name: Name) -> Result<(FileHeader, Vec<u8>), Error> {
        let path = self.path(name);
        let bytes = match self.file_system.read(&path) {
            Err(cause) if cause.kind() == ErrorKind::NotFound => return Err(Error::Missing { path }),
            result => result.map_err(|cause| self.poison("read", &path, None, cause))?,
        };
        match FileHeader::decode(name, &bytes) {
            Ok(header) if header.file_bytes == bytes.len() => Ok((header, bytes)),
            Ok(FileHeader { file_bytes, .. }) => {
                Err(self.corrupt(name, file_bytes.min(bytes.len()), Damage::Length(file_bytes as u64)))
            }
            Err(HeaderError::Invalid) => Err(self.corrupt(name, 0, Damage::Header)),
            Err(HeaderError::Version(version)) => Err(Error::UnknownVersion { path, version }),
        }
    }

    /// Returns the verified data of a side file, if that exists.
    pub(super) fn read_side_file(&self, file: SideFile) -> Result<Option<Vec<u8>>, Error> {
        let (header, mut data) = match self.read(Name::Side(file)) {
            Err(Error::Missing { .. }) => return Ok(None),
            result => result?,
        };
        data.drain(..FILE_HEADER_BYTES);
        if crc32fast::hash(&data) != header.data_checksum {
            return Err(self.corrupt(Name::Side(file), FILE_HEADER_BYTES, Damage::Checksum));
        }
        Ok(Some(data))
    }

    /// Creates or replaces a side file, which has data and a checksum, but no position.
    pub(super) fn write_side_file(&self, file: SideFile, data: &[u8]) -> Result<(), Error> {
        let header = FileHeader {
            data_checksum: crc32fast::hash(data),
            file_bytes: FILE_HEADER_BYTES + data.len(),
            start: Position { segment: 0, salt: 0, offset: 0 },
        };
        self.create(Name::Side(file), &header, &|out| out.write_all(data)).map(drop)
    }

    /// Creates an empty file durably.
    pub(super) fn create_empty(&self, name: Name) -> Result<(), Error> {
        let write = || {
            let mut file = self.file_system.create(&self.path(name))?;
            file.sync().map(|()| file)
        };
        self.install(name, name, write).map(drop)
    }

    /// Creates or replaces a file atomically and durably. Lack of space empties the pool; other errors poison the log.
    pub(super) fn create(&self, name: Name, header: &FileHeader, body: &Body) -> Result<Box<dyn File>, Error> {
        let write = || self.write_and_rename(name, header, body);
        self.pool.with_space(self, || self.install(name.temporary(), name, write))
    }

    /// Writes `parts` at their offsets in a free segment, and renames it durably. Deletes it on failure.
    pub(super) fn reuse(&self, free: Name, name: Name, parts: &[(usize, &[u8])]) -> Result<Box<dyn File>, Error> {
        self.install(free, name, || {
            let mut file = self.file_system.open(&self.path(free))?;
            parts.iter().try_for_each(|(offset, bytes)| file.write(*offset as u64, bytes))?;
            file.sync()?;
            self.file_system.rename(&self.path(free), &self.path(name))?;
            Ok(file)
        })
    }

    /// Runs `write`, which completes the file `temporary` and renames it to `name`, and syncs the directory.
    fn install(
        &self,
        temporary: Name,
        name: Name,
        write: impl FnOnce() -> io::Result<Box<dyn File>>,
    ) -> Result<Box<dyn File>, Error> {
        self.check_poison()?;
        let file = write().map_err(|cause| {
            // If this fails too, the next attempt truncates the file, or recovery deletes it.
            let _ = self.file_system.remove(&self.path(temporary));
            self.creation_error(name, cause)
        })?;
        mutate!(self, NoDirectorySync => return Ok(file));
        self.sync()?;
        Ok(file)
    }

    fn write_and_rename(&self, name: Name, header: &FileHeader, body: &Body) -> io::Result<Box<dyn File>> {
        let temporary = self.path(name.temporary());
        let mut file = self.file_system.create(&temporary)?;
        file.write(0, &header.encode(name))?;
        let is_awaited = name.segment().map(|_| &self.is_segment_awaited);
        let mut out =
            BulkWriter { file: file.as_mut(), is_awaited, written: FILE_HEADER_BYTES, synced: 0, error: None };
        let result = body(&mut out);
        out.error.map_or(result, Err)?;
        assert_eq!(out.written, header.file_bytes, "a file would not have the length in its header");
        mutate!(self, SnapshotRenamedBeforeSync if name == Name::Snapshot => return self.rename_now(file, &temporary));
        file.sync()?;
        self.file_system.rename(&temporary, &self.path(name))?;
        Ok(file)
    }

    pub(super) fn rename(&self, from: Name, to: Name) -> Result<(), Error> {
        self.file_system.rename(&self.path(from), &self.path(to)).map_err(|cause| self.creation_error(to, cause))
    }

    /// Poisons the log, unless the cause is lack of space.
    fn creation_error(&self, name: Name, cause: io::Error) -> Error {
        match cause.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Error::Full { path: self.path(name) },
            _ => self.poison("create", &self.path(name), None, cause),
        }
    }

    /// Deletes the log's files that are `obsolete`. No sync follows: if a crash brings one back, recovery deletes it.
    pub(super) fn remove(&self, obsolete: impl Fn(Name) -> bool) -> Result<(), Error> {
        self.list()?.into_iter().filter(|name| obsolete(*name)).try_for_each(|name| {
            let path = self.path(name);
            self.file_system.remove(&path).map_err(|cause| self.poison("delete", &path, None, cause))
        })
    }

    pub(super) fn remove_segments_before(&self, first: u64) -> Result<(), Error> {
        self.remove(|name| name.segment().is_some_and(|number| number < first))
    }

    pub(super) fn sync(&self) -> Result<(), Error> {
        let _turn = self.syncing.lock();
        self.check_poison()?;
        self.file_system.sync_directory(&self.path).map_err(|cause| self.poison("sync", &self.path, None, cause))
    }

    /// Records an I/O error, and returns the first one that was recorded.
    pub(super) fn poison(&self, operation: &'static str, path: &Path, offset: Option<u64>, cause: io::Error) -> Error {
        self.poison.get_or_init(|| Error::Io { operation, path: path.into(), offset, cause: Arc::new(cause) }).clone()
    }

    pub(super) fn check_poison(&self) -> Result<(), Error> {
        self.poison.get().map_or(Ok(()), |error| Err(error.clone()))
    }

    pub(super) fn copied(&self, evidence: CopyEvidence) -> Error {
        Error::Copied { path: self.path.clone(), evidence }
    }

    pub(super) fn corrupt(&self, name: Name, offset: usize, damage: Damage) -> Error {
        Error::Corrupt { path: self.path(name), offset: offset as u64, damage }
    }
}

/// Appends to a new file, with a sync after every [`BULK_SYNC_BYTES`].
struct BulkWriter<'a> {
    file: &'a mut dyn File,
    /// Whether an append waits for this file. Its syncs would then only lengthen that wait, so they are left out.
    is_awaited: Option<&'a AtomicBool>,
    written: usize,
    synced: usize,
    /// The first error. The file is not touched after it, and an encoder cannot hide its cause.
    error: Option<io::Error>,
}

impl BulkWriter<'_> {
    fn append(&mut self, chunk: &[u8]) -> io::Result<()> {
        let is_awaited = self.is_awaited.is_some_and(|is_awaited| is_awaited.load(Ordering::Relaxed));
        if self.written - self.synced >= BULK_SYNC_BYTES && !is_awaited {
            self.file.sync()?;
            self.synced = self.written;
        }
        self.file.write(self.written as u64, chunk)?;
        self.written += chunk.len();
        Ok(())
    }
}

impl Write for BulkWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let chunk = &bytes[..bytes.len().min(BULK_SYNC_BYTES)];
        if self.error.is_none() {
            self.error = self.append(chunk).err();
        }
        if self.error.is_some() { Err(ErrorKind::Other.into()) } else { Ok(chunk.len()) }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Code that only planted bugs call.
impl Directory {
    /// Gives a snapshot its final name, and only then syncs it.
    fn rename_now(&self, mut file: Box<dyn File>, temporary: &Path) -> io::Result<Box<dyn File>> {
        self.file_system.rename(temporary, &self.path(Name::Snapshot))?;
        file.sync().map(|()| file)
    }
}

/// Bytes of a new file between two syncs. This bounds the I/O that a group commit can queue behind.
pub(super) const BULK_SYNC_BYTES: usize = 256 << 10;
const MIN_SEGMENT_BYTES: u64 = 256;
pub(crate) const MAX_SEGMENT_BYTES: u64 = 1 << 30;
