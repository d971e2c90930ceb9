//! The places in which the test store keeps its bytes.

use proofmark_raft_rs::synced;
use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::Duration;

/// An append-only sequence of bytes.
pub(crate) trait Journal: Sized {
    /// Whether the journal is opened again after a crash. Otherwise, `lose_unsynced` simulates the crash.
    const IS_REOPENED: bool = false;

    fn append(&mut self, bytes: &[u8]) -> io::Result<()>;
    fn sync(&mut self) -> io::Result<()>;
    fn read(&mut self) -> io::Result<Vec<u8>>;
    fn truncate(&mut self, length: usize) -> io::Result<()>;
    fn lose_unsynced(&mut self) {}
}

/// A journal in memory. A crash keeps none, half or all of the unsynced bytes.
#[derive(Default)]
pub(crate) struct InMemory {
    bytes: Vec<u8>,
    synced: usize,
}

impl Journal for InMemory {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.bytes.write_all(bytes)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.synced = self.bytes.len();
        Ok(())
    }

    fn read(&mut self) -> io::Result<Vec<u8>> {
        Ok(self.bytes.clone())
    }

    fn truncate(&mut self, length: usize) -> io::Result<()> {
        self.bytes.truncate(length);
        self.sync()
    }

    fn lose_unsynced(&mut self) {
        let unsynced = self.bytes.len() - self.synced;
        self.bytes.truncate(self.synced + unsynced * (self.bytes.len() % 3) / 2);
    }
}

type Job<J> = Box<dyn FnOnce(&mut J) + Send>;

/// A journal that belongs to another thread. Each call waits for that thread.
pub(crate) struct Threaded<J> {
    jobs: Sender<Job<J>>,
    sync_time: Duration,
}

impl<J: Send + 'static> Threaded<J> {
    pub(crate) fn new(mut journal: J, sync_time: Duration) -> Self {
        let (jobs, queue) = mpsc::channel::<Job<J>>();
        thread::spawn(move || queue.into_iter().for_each(|job| job(&mut journal)));
        Self { jobs, sync_time }
    }

    fn wait_for<R: Send + 'static>(&self, job: impl FnOnce(&mut J) -> R + Send + 'static) -> R {
        let (done, result) = mpsc::sync_channel(1);
        self.jobs.send(Box::new(move |journal| done.send(job(journal)).unwrap())).unwrap();
        result.recv().unwrap()
    }
}

impl<J: Journal + Send + 'static> Journal for Threaded<J> {
    const IS_REOPENED: bool = J::IS_REOPENED;

    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        let bytes = bytes.to_vec();
        self.wait_for(move |journal| journal.append(&bytes))
    }

    fn sync(&mut self) -> io::Result<()> {
        thread::sleep(self.sync_time);
        self.wait_for(J::sync)
    }

    fn read(&mut self) -> io::Result<Vec<u8>> {
        self.wait_for(J::read)
    }

    fn truncate(&mut self, length: usize) -> io::Result<()> {
        self.wait_for(move |journal| journal.truncate(length))
    }

    fn lose_unsynced(&mut self) {
        self.wait_for(J::lose_unsynced);
    }
}

/// A journal in a real file.
pub(crate) struct InFile {
    file: File,
    path: PathBuf,
    syncs: Syncs,
}

/// The syncs that a journal in a file makes. It needs both.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Syncs {
    pub(crate) file: bool,
    pub(crate) directory: bool,
}

impl InFile {
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        Self::with_syncs(path, Syncs { file: true, directory: true })
    }

    pub(crate) fn with_syncs(path: &Path, syncs: Syncs) -> io::Result<Self> {
        let file = File::options().read(true).append(true).create(true).open(path)?;
        if let Some(directory) = path.parent().filter(|_| syncs.directory) {
            File::open(directory)?.sync_all()?;
            synced(directory)?;
        }
        Ok(Self { file, path: path.to_owned(), syncs })
    }
}

impl Journal for InFile {
    const IS_REOPENED: bool = true;

    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all(bytes)
    }

    fn sync(&mut self) -> io::Result<()> {
        if self.syncs.file {
            self.file.sync_data()?;
            synced(&self.path)?;
        }
        Ok(())
    }

    fn read(&mut self) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.file.read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn truncate(&mut self, length: usize) -> io::Result<()> {
        self.file.set_len(length as u64)
    }
}
