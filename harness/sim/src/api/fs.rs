//! Replaces `tokio::fs`, where the [hooks](crate#hooks) are not available. Each host has its own files, and starts with
//! an empty root as its working directory.
//!
//! A sync covers the changes that were made before its call. It takes effect at the end of its latency, so a crash can
//! interrupt it. A new, renamed or removed file is durable only after its directory has been synced, with
//! `File::open(directory).await?.sync_all().await?`.
//!
//! As in tokio, a write takes at most 2 MiB, and happens in the background: at the next call for the same handle, or
//! else in the next millisecond. Its error is returned by the next write or `flush`, and not by `sync_all`.

#![expect(clippy::missing_errors_doc, reason = "the errors are those of tokio")]

use crate::kernel::fs::call::SyncScope;
use crate::kernel::fs::{Buffered, Write, begin_sync, option_setters};
use crate::kernel::world;
use std::ffi::OsString;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};
use tokio::task::yield_now;
use tokio::time::sleep;

pub use crate::kernel::fs::blocking::{self, Metadata};

/// Replaces `tokio::fs::File`.
pub struct File {
    inner: Arc<Buffered>,
    /// The wait for the previous read or write, which the next one begins with.
    busy: Option<Pin<Box<dyn Future<Output = ()> + Send + Sync>>>,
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

/// Copies a file without syncing it, and returns its length.
pub async fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<u64> {
    call(|| blocking::copy(from, to)).await
}

/// Gives a file a further name.
pub async fn hard_link(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    call(|| blocking::hard_link(from, to)).await
}

impl File {
    fn new(file: blocking::File) -> Self {
        Self { inner: Arc::new(Buffered::new(file)), busy: None }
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
        self.sync(SyncScope::File).await
    }

    /// Like [`sync_all`](Self::sync_all), but syncs only the metadata that a read needs.
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync(SyncScope::Data).await
    }

    /// Truncates the file, or extends it with zeros.
    pub async fn set_len(&self, length: u64) -> io::Result<()> {
        call(|| self.inner.complete().set_len(length)).await
    }

    /// Returns the length and the type.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        call(|| self.inner.complete().metadata()).await
    }

    /// Returns another handle, which shares the position.
    pub async fn try_clone(&self) -> io::Result<Self> {
        call(|| self.inner.complete().try_clone().map(Self::new)).await
    }

    async fn sync(&self, scope: SyncScope) -> io::Result<()> {
        let file = self.inner.complete();
        let (latency, last) = begin_sync();
        sleep(latency).await;
        file.sync_until(&scope, last)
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
        self.inner.file.fmt(f)
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.poll_idle(context));
        let result = self.inner.complete().read(buffer.initialize_unfilled());
        self.busy = Some(Box::pin(pause(result.is_err())));
        Poll::Ready(result.map(|length| buffer.advance(length)))
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.as_mut().poll_flush(context))?;
        let length = bytes.len().min(LONGEST_WRITE);
        *self.inner.write() = Write::Pending(bytes[..length].to_vec());
        world::with_host(|world, host| world.hosts[host].writes.push(Arc::clone(&self.inner)));
        self.busy = Some(Box::pin(pause(false)));
        Poll::Ready(Ok(length))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let is_pending = matches!(*self.inner.write(), Write::Pending(_));
        self.inner.complete();
        if is_pending && matches!(*self.inner.write(), Write::Done(Err(_))) {
            self.busy = Some(Box::pin(pause(true)));
        }
        ready!(self.poll_idle(context));
        let write = std::mem::replace(&mut *self.inner.write(), Write::Reported);
        Poll::Ready(if let Write::Done(result) = write { result } else { Ok(()) })
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(context)
    }
}

impl AsyncSeek for File {
    fn start_seek(self: Pin<&mut Self>, position: SeekFrom) -> io::Result<()> {
        self.inner.complete().seek(position).map(drop)
    }

    fn poll_complete(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<u64>> {
        Poll::Ready(self.inner.complete().stream_position())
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

    /// Returns the type.
    pub async fn file_type(&self) -> io::Result<blocking::FileType> {
        call(|| self.0.file_type()).await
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

/// The size of the buffer of tokio's files.
const LONGEST_WRITE: usize = 2 << 20;
