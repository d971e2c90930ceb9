//! Replaces `tokio::fs`. Each host has its own files, and starts with an empty root as its working directory.
//!
//! turmoil keeps the contents of files, but its own module `fs` does not know their names. A sync takes effect at the end
//! of its latency, so a crash can interrupt it. A new, renamed or removed file is durable only after its directory has been synced, with
//! `File::open(directory).await?.sync_all().await?`.

#![expect(clippy::missing_errors_doc, reason = "the errors are those of tokio")]
#![expect(clippy::unused_async, reason = "tokio's functions are async")]

use crate::FaultKind;
use crate::directories::{Directories, Inode};
use crate::event::EventKind;
use crate::world::{self, Injection};
use std::ffi::OsString;
use std::io::{self, ErrorKind, SeekFrom};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncSeek, AsyncWrite, AsyncWriteExt, ReadBuf};
use turmoil::fs::shim::tokio::fs as simulated;

pub use simulated::Metadata;

/// Replaces `tokio::fs::File`.
#[derive(Debug)]
pub struct File {
    /// `None` for a directory, which turmoil cannot open.
    file: Option<simulated::File>,
    inode: Inode,
    /// The path with which it was opened, for events.
    path: Arc<Path>,
}

/// Replaces `tokio::fs::OpenOptions`.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "these are tokio's options")]
pub struct OpenOptions {
    read: bool,
    write: bool,
    append: bool,
    truncate: bool,
    create: bool,
    create_new: bool,
}

/// Replaces `tokio::fs::ReadDir`.
#[derive(Debug)]
pub struct ReadDir(Vec<PathBuf>);

/// Replaces `tokio::fs::DirEntry`.
#[derive(Debug)]
pub struct DirEntry(PathBuf);

/// Returns the contents of a file.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path).await?.read_to_end(&mut bytes).await?;
    Ok(bytes)
}

/// Returns the text of a file.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Replaces the contents of a file, and does not sync it.
pub async fn write(path: impl AsRef<Path>, contents: impl AsRef<[u8]>) -> io::Result<()> {
    File::create(path).await?.write_all(contents.as_ref()).await
}

/// Lists a directory, in an order that the seed decides.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let path = path.as_ref();
    with_directories(|all| Ok(ReadDir(all.list(all.find(path)?.expect(true)?).map(|name| path.join(name)).collect())))
}

/// Returns the length, the type and the times of a file or a directory.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    simulated::metadata(with_directories(|all| all.find(path.as_ref()))?.location()).await
}

/// Returns whether there is such a file or directory.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match with_directories(|all| all.find(path.as_ref())) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        found => found.map(|_| true),
    }
}

/// Creates a directory.
pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    change("creates", path.as_ref(), |all, path| all.create(path, true).map(drop))
}

/// Creates a directory and those above it, unless they exist.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    let ancestors: Vec<_> = path.as_ref().ancestors().collect();
    for directory in ancestors.into_iter().rev() {
        if !with_directories(|all| all.find(directory).is_ok_and(|inode| inode.is_directory)) {
            create_dir(directory).await?;
        }
    }
    Ok(())
}

/// Removes the name of a file. Those who have it open can still use it.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    change("removes", path.as_ref(), |all, path| all.remove(path, false))
}

/// Removes an empty directory.
pub async fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    with_directories(|all| all.expect_empty(all.find(path.as_ref())?))?;
    remove_dir_all(path).await
}

/// Removes a directory with all that it contains.
pub async fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    change("removes", path.as_ref(), |all, path| all.remove(path, true))
}

/// Renames a file or a directory, and replaces what has the new name.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    change("renames a file to", to.as_ref(), |all, to| all.rename(from.as_ref(), to))
}

impl File {
    /// Opens a file or a directory for reading.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        OpenOptions::new().read(true).open(path).await
    }

    /// Opens a file for writing, and creates or empties it.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<Self> {
        OpenOptions::new().write(true).create(true).truncate(true).open(path).await
    }

    /// Returns options with which nothing is allowed yet.
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Makes the contents of a file durable, or the entries of a directory.
    pub async fn sync_all(&self) -> io::Result<()> {
        let latency_ms = world::with_host(|world, host| {
            let mut rng = world.rng(host);
            let slowness_ms = world.server_fault(FaultKind::SlowDisk, host).map(Injection::fire);
            1 + rng.below(LONGEST_SYNC_MS) + slowness_ms.map_or(0, |longest_ms| 1 + rng.below(longest_ms))
        });
        tokio::time::sleep(Duration::from_millis(latency_ms)).await;
        self.fail_sometimes("cannot sync")?;
        match &self.file {
            Some(file) => file.sync_all().await?,
            None => with_directories(|all| all.sync(self.inode)),
        }
        world::with_host(|world, host| world.hosts[host].unsynced.retain(|(inode, _)| *inode != self.inode));
        self.record("syncs");
        Ok(())
    }

    /// Does the same as [`sync_all`](Self::sync_all).
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Truncates the file, or extends it with zeros.
    pub async fn set_len(&self, length: u64) -> io::Result<()> {
        self.fail_sometimes("cannot resize")?;
        self.file.as_ref().ok_or(ErrorKind::IsADirectory)?.set_len(length).await?;
        self.record("resizes");
        Ok(())
    }

    /// Returns the length, the type and the times.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        simulated::metadata(self.inode.location()).await
    }

    fn contents(&mut self) -> io::Result<Pin<&mut simulated::File>> {
        Ok(Pin::new(self.file.as_mut().ok_or(ErrorKind::IsADirectory)?))
    }

    fn record(&self, action: &'static str) {
        record(action, Arc::clone(&self.path));
    }

    fn fail(&self, action: &'static str, error: io::Error) -> io::Error {
        world::with_host(|world, host| world.hosts[host].has_disk_error = true);
        self.record(action);
        error
    }

    fn fail_sometimes(&self, action: &'static str) -> io::Result<()> {
        let fails = world::with_host(|world, host| {
            let is_unlucky = world.rng(host).one_in(2);
            is_unlucky && world.server_fault(FaultKind::FailingDisk, host).map(Injection::fire).is_some()
        });
        if fails { Err(self.fail(action, io::Error::other("input/output error"))) } else { Ok(()) }
    }

    /// Returns the number of bytes for which the disk has space.
    fn accepted_length(&self, offered: usize) -> io::Result<usize> {
        let accepted = world::with_host(|world, host| {
            world.server_fault(FaultKind::FullDisk, host).filter(|_| offered > 0)?.fire();
            Some(world.rng(host).below(offered as u64) as usize)
        });
        match accepted {
            Some(0) => Err(self.fail("has no space for", ErrorKind::StorageFull.into())),
            _ => Ok(accepted.unwrap_or(offered)),
        }
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.fail_sometimes("cannot read")?;
        self.contents()?.poll_read(context, buffer)
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.fail_sometimes("cannot write to")?;
        let length = self.accepted_length(bytes.len())?;
        let written = self.contents()?.poll_write(context, &bytes[..length])?;
        world::with_host(|world, host| {
            let unsynced = &mut world.hosts[host].unsynced;
            if unsynced.iter().all(|(inode, _)| *inode != self.inode) {
                unsynced.push((self.inode, Arc::clone(&self.path)));
            }
        });
        self.record("writes to");
        written.map(Ok)
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, position: SeekFrom) -> io::Result<()> {
        self.contents()?.start_seek(position)
    }

    fn poll_complete(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<u64>> {
        self.contents()?.poll_complete(context)
    }
}

/// Defines methods that set an option of the same name.
macro_rules! options {
    ($($name:ident: $doc:literal,)*) => {$(
        #[doc = $doc]
        pub fn $name(&mut self, $name: bool) -> &mut Self {
            self.$name = $name;
            self
        }
    )*};
}

impl OpenOptions {
    /// Returns options with which nothing is allowed yet.
    pub fn new() -> Self {
        Self::default()
    }

    options! {
        read: "Allows reading.",
        write: "Allows writing.",
        append: "Allows writing at the end.",
        truncate: "Empties the file.",
        create: "Creates the file if it does not exist.",
        create_new: "Creates the file, which must not exist.",
    }

    /// Opens a file, or a directory to sync it.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        let path = path.as_ref();
        let writes = self.write || self.append;
        if !writes && (!self.read || self.create || self.create_new) || self.truncate && (!self.write || self.append) {
            return Err(ErrorKind::InvalidInput.into());
        }
        let inode = if self.create_new || self.create && !try_exists(path).await? {
            let inode = change("creates", path, |all, path| all.create(path, false))?;
            // A crash must lose the name, but never the inode.
            simulated::OpenOptions::new().write(true).create(true).open(inode.location()).await?;
            simulated::sync_dir("/").await?;
            inode
        } else {
            with_directories(|all| all.find(path))?
        };
        if inode.is_directory && !writes {
            return Ok(File { file: None, inode, path: path.into() });
        }
        let mut options = simulated::OpenOptions::new();
        options.read(self.read).write(self.write).append(self.append).truncate(self.truncate);
        Ok(File { file: Some(options.open(inode.expect(false)?.location()).await?), inode, path: path.into() })
    }
}

impl ReadDir {
    /// Returns the next entry, or `None` after the last.
    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        let index = world::with_host(|world, host| world.rng(host).below(self.0.len() as u64)) as usize;
        Ok((!self.0.is_empty()).then(|| DirEntry(self.0.swap_remove(index))))
    }
}

impl DirEntry {
    /// Returns the path of the directory, joined with the name.
    pub fn path(&self) -> PathBuf {
        self.0.clone()
    }

    /// Returns the name within the directory.
    pub fn file_name(&self) -> OsString {
        self.0.file_name().unwrap_or_default().to_owned()
    }

    /// Returns the length, the type and the times.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        metadata(&self.0).await
    }
}

fn with_directories<R>(function: impl FnOnce(&mut Directories) -> R) -> R {
    world::with_host(|world, host| function(&mut world.hosts[host].directories))
}

/// Changes a directory, and records that.
fn change<R>(
    action: &'static str,
    path: &Path,
    function: impl FnOnce(&mut Directories, &Path) -> io::Result<R>,
) -> io::Result<R> {
    with_directories(|all| function(all, path)).inspect(|_| record(action, path.into()))
}

fn record(action: &'static str, path: Arc<Path>) {
    world::with_host(|world, host| world.record(host, EventKind::Disk { action, path }));
}

const LONGEST_SYNC_MS: u64 = 3;
