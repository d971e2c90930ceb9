//! A node's simulated disk, which can be full, fail, or tear a write.

use super::{Fault, FaultCounts, SimRng};
use proofmark_core::Log;
use std::io;

/// The current faults of a disk.
#[derive(Clone, Debug, Default)]
pub(super) struct Disk {
    /// Time until which the disk is full.
    pub(super) full_until: u64,
    /// Time until which syncs fail.
    pub(super) failing_until: u64,
}

/// One write to a disk. `durable` holds the records that reached the disk, even if the write failed.
pub(super) struct Write<'a, R> {
    pub(super) durable: Vec<R>,
    full: bool,
    failing: bool,
    /// Probability, per mille, that the node crashes before its records are synced.
    torn: u16,
    rng: &'a mut SimRng,
    fired: &'a mut FaultCounts,
}

impl Disk {
    /// Ends all faults of the disk.
    pub(super) fn repair(&mut self) {
        *self = Self::default();
    }

    /// Starts a write at the time `now`.
    pub(super) fn write<'a, R>(
        &self,
        now: u64,
        torn: u16,
        rng: &'a mut SimRng,
        fired: &'a mut FaultCounts,
    ) -> Write<'a, R> {
        let (full, failing) = (now < self.full_until, now < self.failing_until);
        Write { durable: Vec::new(), full, failing, torn, rng, fired }
    }
}

impl<R> Write<'_, R> {
    /// Fails the write, and keeps a random prefix of the unsynced records. A prefix suffices, since recovery stops at
    /// the first damaged record.
    fn stop(&mut self, fault: Fault) -> io::Error {
        let kept = self.rng.below(self.durable.len() as u64 + 1);
        self.durable.truncate(kept as usize);
        self.fired.count(fault);
        io::Error::other("the disk has stopped")
    }
}

impl<R: Clone> Log<R> for Write<'_, R> {
    fn append(&mut self, records: &[R]) -> io::Result<()> {
        if self.full {
            self.fired.count(Fault::FullDisk);
            return Err(io::ErrorKind::StorageFull.into());
        }
        self.durable.extend_from_slice(records);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        if self.failing {
            return Err(self.stop(Fault::FailingDisk));
        }
        if self.rng.per_mille(self.torn) {
            return Err(self.stop(Fault::TornWrite));
        }
        Ok(())
    }
}
