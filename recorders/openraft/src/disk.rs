//! A disk that loses what was not synced.

use proofmark_raft_runs::sim::lock;
use std::sync::{Arc, Mutex};

/// The contents of a disk.
pub trait Files: Clone + Default {
    /// A write to the disk.
    type Write;

    /// Changes the contents.
    fn take(&mut self, write: &Self::Write);
}

/// A hook that changes what is written, to plant bugs. It returns whether the write can be synced at once.
pub type Change<F> = fn(&mut <F as Files>::Write) -> bool;

/// The disk of a node. Its clones are the same disk.
pub struct Disk<F: Files>(Arc<Mutex<Contents<F>>>);

struct Contents<F: Files> {
    now: F,
    synced: F,
    /// Writes since the last sync.
    unsynced: Vec<F::Write>,
    crashes: u64,
    change: Change<F>,
}

impl<F: Files> Clone for Disk<F> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<F: Files> Disk<F> {
    pub(crate) fn new(change: Change<F>) -> Self {
        let (now, synced) = (F::default(), F::default());
        Self(Arc::new(Mutex::new(Contents { now, synced, unsynced: Vec::new(), crashes: 0, change })))
    }

    /// Writes and syncs.
    pub(crate) fn write(&self, write: F::Write) {
        let contents = &mut *lock(&self.0);
        if contents.add(write) {
            contents.sync();
        }
    }

    /// Writes. Returns what syncs later, unless the disk has crashed by then.
    #[cfg(feature = "v0_10")]
    pub(crate) fn write_late(&self, write: F::Write) -> impl FnOnce() + use<F> {
        let contents = &mut *lock(&self.0);
        let (syncs, crashes, disk) = (contents.add(write), contents.crashes, self.clone());
        move || {
            let contents = &mut *lock(&disk.0);
            if syncs && contents.crashes == crashes {
                contents.sync();
            }
        }
    }

    /// Returns how often the disk has crashed.
    #[cfg(feature = "v0_10")]
    pub(crate) fn crashes(&self) -> u64 {
        lock(&self.0).crashes
    }

    pub(crate) fn read<R>(&self, read: impl FnOnce(&F) -> R) -> R {
        read(&lock(&self.0).now)
    }

    /// Loses what was not synced.
    pub(crate) fn crash(&self) {
        let contents = &mut *lock(&self.0);
        contents.unsynced.clear();
        contents.now = contents.synced.clone();
        contents.crashes += 1;
    }
}

impl<F: Files> Contents<F> {
    fn add(&mut self, mut write: F::Write) -> bool {
        let syncs = (self.change)(&mut write);
        self.now.take(&write);
        self.unsynced.push(write);
        syncs
    }

    fn sync(&mut self) {
        self.unsynced.drain(..).for_each(|write| self.synced.take(&write));
    }
}
