//! Replaces `tokio::fs`. Each host has its own files, and starts with an empty root as its working directory.
//!
//! A sync covers the changes that were made before its call. It takes effect at the end of its latency, so a crash can
//! interrupt it. A new, renamed or removed file is durable only after its directory has been synced, with
//! `File::open(directory).await?.sync_all().await?`.
//!
//! As in tokio, the error of a write is returned by the next write or `flush`, and not by `sync_all`.

#![expect(clippy::missing_errors_doc, reason = "the errors are those of tokio")]

/// Defines the methods that both types of `OpenOptions` have. `$inner` is the field with the blocking options.
macro_rules! option_setters {
    ($($inner:ident)?) => {
        /// Returns options with which nothing is allowed yet.
        pub fn new() -> Self {
            Self::default()
        }

        option_setters!($($inner)?; read, "Allows reading.");
        option_setters!($($inner)?; write, "Allows writing.");
        option_setters!($($inner)?; append, "Allows writing at the end.");
        option_setters!($($inner)?; truncate, "Empties the file.");
        option_setters!($($inner)?; create, "Creates the file if it does not exist.");
        option_setters!($($inner)?; create_new, "Creates the file, which must not exist.");
    };
    ($($inner:ident)?; $name:ident, $doc:literal) => {
        #[doc = $doc]
        pub fn $name(&mut self, $name: bool) -> &mut Self {
            self$(.$inner)?.$name = $name;
            self
        }
    };
}

pub mod blocking;
pub(crate) mod disk;

use crate::{FaultKind, world};
use std::ffi::OsString;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};
use tokio::task::yield_now;
use tokio::time::sleep;

pub use blocking::Metadata;

/// Replaces `tokio::fs::File`.
pub struct File {
    inner: blocking::File,
    /// The wait for the previous read or write, which the next one begins with.
    busy: Option<Pin<Box<dyn Future<Output = ()> + Send + Sync>>>,
    write_error: Option<io::Error>,
}

/// Replaces `tokio::fs::OpenOptions`.
#[derive(Clone, Debug, Default)]
pub struct OpenOptions {
    inner: blocking::OpenOptions,
}

/// Replaces `tokio::fs::ReadDir`.
#[derive(Debug)]
pub struct ReadDir(blocking::ReadDir);

/// Replaces `tokio::fs::DirEntry`.
#[derive(Debug)]
pub struct DirEntry(blocking::DirEntry);

/// Returns the contents of a file.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    call(|| blocking::read(path)).await
}

/// Returns the text of a file.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    call(|| blocking::read_to_string(path)).await
}

/// Returns the length and the type of a file or a directory.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    call(|| blocking::metadata(path)).await
}

/// Creates a directory.
pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    call(|| blocking::create_dir(path)).await
}

/// Creates a directory and those above it, unless they exist.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    call(|| blocking::create_dir_all(path)).await
}

/// Removes the name of a file. Those who have it open can still use it.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    call(|| blocking::remove_file(path)).await
}

/// Removes an empty directory.
pub async fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    call(|| blocking::remove_dir(path)).await
}

/// Removes a directory with all that it contains.
pub async fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    call(|| blocking::remove_dir_all(path)).await
}

/// Replaces the contents of a file, and does not sync it.
pub async fn write(path: impl AsRef<Path>, contents: impl AsRef<[u8]>) -> io::Result<()> {
    call(|| blocking::write(path, contents)).await
}

/// Lists a directory, in an order that the seed decides.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    call(|| blocking::read_dir(path).map(ReadDir)).await
}

/// Returns whether there is such a file or directory.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    call(|| blocking::exists(path)).await
}

/// Renames a file or a directory, and replaces what has the new name.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    call(|| blocking::rename(from, to)).await
}

impl File {
    fn new(inner: blocking::File) -> Self {
        Self { inner, busy: None, write_error: None }
    }

    /// Opens a file or a directory for reading.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        call(|| blocking::File::open(path).map(Self::new)).await
    }

    /// Opens a file for writing, and creates or empties it.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<Self> {
        call(|| blocking::File::create(path).map(Self::new)).await
    }

    /// Returns options with which nothing is allowed yet.
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Makes the contents of a file durable, or the entries of a directory.
    pub async fn sync_all(&self) -> io::Result<()> {
        let (latency_ms, last) = world::with_host(|world, host| {
            let mut rng = world.rng(host);
            let mut latency_ms = 1 + rng.below(LONGEST_SYNC_MS);
            if let Some(fault) = world.server_fault(FaultKind::SlowDisk, host) {
                latency_ms += 1 + rng.below(fault.fire());
                world.delayed_until_ms = world.delayed_until_ms.max(world.now_ms + latency_ms);
            }
            (latency_ms, world.hosts[host].disk.changes)
        });
        sleep(Duration::from_millis(latency_ms)).await;
        self.inner.sync_until(last)
    }

    /// Does the same as [`sync_all`](Self::sync_all).
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Truncates the file, or extends it with zeros.
    pub async fn set_len(&self, length: u64) -> io::Result<()> {
        call(|| self.inner.set_len(length)).await
    }

    /// Returns the length and the type.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        call(|| self.inner.metadata()).await
    }

    fn poll_idle(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if let Some(busy) = &mut self.busy {
            ready!(busy.as_mut().poll(context));
            self.busy = None;
        }
        Poll::Ready(())
    }
}

impl std::fmt::Debug for File {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.inner.fmt(f)
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.poll_idle(context));
        let result = self.inner.read(buffer.initialize_unfilled());
        self.busy = Some(Box::pin(pause(result.is_err())));
        Poll::Ready(result.map(|length| buffer.advance(length)))
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.as_mut().poll_flush(context))?;
        self.write_error = self.inner.write_all(bytes).err();
        self.busy = Some(Box::pin(pause(self.write_error.is_some())));
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_idle(context));
        Poll::Ready(self.write_error.take().map_or(Ok(()), Err))
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(context)
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, position: SeekFrom) -> io::Result<()> {
        self.inner.seek(position).map(drop)
    }

    fn poll_complete(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<u64>> {
        Poll::Ready(self.inner.stream_position())
    }
}

impl OpenOptions {
    option_setters!(inner);

    /// Opens a file, or a directory to sync it.
    pub async fn open(&self, path: impl AsRef<Path>) -> io::Result<File> {
        call(|| self.inner.open(path).map(File::new)).await
    }
}

impl ReadDir {
    /// Returns the next entry, or `None` after the last.
    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        call(|| Ok(self.0.next().transpose()?.map(DirEntry))).await
    }
}

impl DirEntry {
    /// Returns the path of the directory, joined with the name.
    pub fn path(&self) -> PathBuf {
        self.0.path()
    }

    /// Returns the name within the directory.
    pub fn file_name(&self) -> OsString {
        self.0.file_name()
    }

    /// Returns the length and the type.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        call(|| self.0.metadata()).await
    }
}

/// Makes a blocking call as tokio does: other tasks run before the caller continues.
async fn call<R>(function: impl FnOnce() -> io::Result<R>) -> io::Result<R> {
    let result = function();
    pause(result.is_err()).await;
    result
}

/// Lets other tasks run. A failure takes time, so that a loop of retries does not stop the clock.
async fn pause(has_failed: bool) {
    if has_failed { sleep(Duration::from_millis(1)).await } else { yield_now().await }
}

const LONGEST_SYNC_MS: u64 = 3;
