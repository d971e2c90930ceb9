//! The schedule of checkpoints, which replace the log, and of the tasks that make or read snapshots.

use super::Driver;
use crate::drive::disk::Checkpoint;
use crate::replicated::{Service, Status};

/// The state of the checkpoints.
pub(super) struct Checkpoints {
    pub(super) is_due: bool,
    /// Whether the addresses have changed since the last one.
    pub(super) lacks_addresses: bool,
    pub(super) is_running: bool,
    /// The count of applied entries at the last one.
    index: u64,
}

impl Checkpoints {
    /// Returns the state after a checkpoint or a start with this count of applied entries.
    pub(super) fn after(index: u64) -> Self {
        Self { is_due: false, lacks_addresses: false, is_running: false, index }
    }

    /// Makes a checkpoint due if many entries have been applied since the last one.
    pub(super) fn record_applied(&mut self, applied_entries: u64) {
        self.is_due |= applied_entries >= self.index + CHECKPOINT_ENTRIES;
    }
}

impl<S: Service> Driver<S> {
    /// Looks after snapshots between two writes, and returns a checkpoint for the next one. A checkpoint and a task
    /// never run together, so that only one encoded snapshot is being made or read.
    pub(super) fn maintain(&mut self) -> Option<Checkpoint<S>> {
        if !self.checkpoints.is_running
            && let Some(records) = self.finish_task()
        {
            tracing::info!("caught up by a snapshot from the leader");
            self.addresses = self.node.addresses();
            self.checkpoints = Checkpoints::after(self.node.applied_entries());
            return Some(Checkpoint::Installed(records));
        }
        if std::mem::take(&mut self.needs_maintenance) {
            let task = self.step(S::maintain);
            self.tasks.add(task);
        }
        if self.checkpoints.is_running {
            return None;
        }
        self.tasks.start_next();
        if self.tasks.is_running() || !self.wants_checkpoint() {
            return None;
        }
        self.checkpoints = Checkpoints { is_running: true, ..Checkpoints::after(self.node.applied_entries()) };
        Some(Checkpoint::Background(tracing::debug_span!("checkpoint").in_scope(|| self.step(S::begin_checkpoint))))
    }

    /// Gives the node the result of a task. Returns a checkpoint if it has installed a snapshot.
    fn finish_task(&mut self) -> Option<Vec<S::Record>> {
        let prepared = self.tasks.take_finished()?;
        self.needs_maintenance = true;
        let (from, last_part) = self.node.finish(prepared)?;
        self.receive(from, last_part);
        self.node.take_installed()
    }

    fn wants_checkpoint(&self) -> bool {
        let Checkpoints { is_due, lacks_addresses, .. } = self.checkpoints;
        let can_wait = || self.node.postpones_checkpoint() || self.awaits_commit();
        self.disk.is_some() && (lacks_addresses || is_due && (self.space.is_full || !can_wait()))
    }

    /// Returns whether entries wait for their commit, and none was applied since the start or the last attempt at a
    /// checkpoint. After a restart on Raft, a checkpoint would only copy the whole log.
    fn awaits_commit(&self) -> bool {
        let Status { last_index, commit_index, .. } = self.node.status();
        last_index > commit_index && self.node.applied_entries() == self.checkpoints.index
    }
}

/// The number of entries after which a checkpoint is due. Small ones take far more memory than disk space, and
/// a restart applies them again.
const CHECKPOINT_ENTRIES: u64 = 250_000;
