//! Snapshots of a state machine that clones cheaply. They are encoded and decoded in the background, and are in memory
//! only while they are needed.
//!
//! The log is compacted with an empty placeholder, and the server keeps a clone of the state machine for it. A leader
//! sends the placeholder as an empty first part. When a follower answers that, the clone is encoded, and the log holds
//! the bytes until no follower needs them.
//!
//! A follower withholds the last part from its log until the snapshot is decoded. So its state machine never lags
//! behind its log. For the same reason, a follower with a long log to apply withholds most of the leader's commit
//! index, and gives it to its log in steps. A leader cannot do that, so all servers store their commit index from time
//! to time, and apply their logs up to it during recovery.

use super::{Config, ProposalOf, Server};
use crate::replicated::snapshot::encode_snapshot;
use crate::replicated::{Bytes, Commit, ReplicatedLog, SnapshotStorage, StateMachine, Status, Task, discard};
use proofmark_core::{Core, Effects, Input, NodeId, Time};
use std::any::Any;
use std::collections::BTreeMap;
use std::time::Duration;

/// The result of a task, for [`Service::finish`](crate::replicated::Service::finish). `M` is the type of messages.
pub struct Prepared<M> {
    index: u64,
    contents: Contents<M>,
}

enum Contents<M> {
    Encoded(Bytes),
    Decoded {
        machine: Box<dyn Any + Send + Sync>,
        from: NodeId,
        last_part: M,
    },
    /// The task has only made the driver call `maintain` again.
    Nothing,
    /// The results of the servers inside another service.
    #[cfg(feature = "kv")]
    Nested(Box<dyn Any + Send + Sync>),
}

#[cfg(feature = "kv")]
impl<M> Prepared<M> {
    /// Wraps the results of the servers inside another service, whose messages have other types.
    pub(crate) fn nested(results: impl Any + Send + Sync) -> Self {
        Self { index: 0, contents: Contents::Nested(Box::new(results)) }
    }

    /// Returns the value that [`Self::nested`] has wrapped.
    pub(crate) fn into_nested<T: Any>(self) -> T {
        let results = if let Contents::Nested(results) = self.contents { results.downcast().ok() } else { None };
        *results.expect("the task is of this service")
    }
}

/// The state of a server's work on snapshots.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Snapshots<S> {
    /// The state machine at the index of each snapshot that the log holds.
    ///
    /// Invariant: there are at most two, for the current and the deferred snapshot, and their entries are applied.
    clones: BTreeMap<u64, S>,
    /// The followers that catch up by a snapshot.
    receivers: BTreeMap<NodeId, Receiver>,
    /// Whether the log is not compacted, because they need its entries next.
    keeps_log: bool,
    is_encoding: bool,
    /// The index of the snapshot that the log holds for them.
    encoded: Option<u64>,
    /// The size of the last such snapshot.
    encoded_bytes: u64,
    incoming: Incoming<S>,
    /// The index up to which entries are known to be committed. The log may not have been told yet.
    withheld_commit: Commit,
    /// The last index of the recovered log, if that was long enough to be compacted. Otherwise it is 0.
    backlog: u64,
    /// The commit index at the last call of `maintain`.
    last_commit: u64,
    /// A commit index that needs no further record.
    stored_commit: u64,
    /// Whether a task that does nothing is under way.
    is_waking: bool,
}

/// The progress of a follower that catches up by a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Receiver {
    /// The time at which it last asked for a part or acknowledged more entries.
    active: Time,
    matched: u64,
}

/// The progress of a snapshot whose last part has arrived.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
enum Incoming<S> {
    #[default]
    None,
    Decoding,
    /// The next step takes the last part of the snapshot with this index.
    Decoded(u64, S),
    /// The last step has continued from the snapshot.
    Installed,
}

type Storage<'a, L> = dyn SnapshotStorage<<L as Core>::Message, <L as Core>::Record> + 'a;

impl<L: ReplicatedLog<ProposalOf<S>>, S: StateMachine + Default> Server<L, S> {
    /// Returns whether the state machine and the configuration allow placeholders. A server that takes snapshots by
    /// itself writes them as records, so its log must hold none.
    pub(super) fn keeps_clones(config: &Config<L::Config>) -> bool {
        S::CLONES_CHEAPLY && config.snapshot_every == u64::MAX
    }

    /// Replaces the snapshot in a checkpoint by a placeholder, if that is allowed. Returns its index and its state.
    pub(super) fn take_snapshot(config: &Config<L::Config>, checkpoint: &mut [L::Record]) -> Option<(u64, S)> {
        let (mut log, _) = Self::keeps_clones(config).then(|| L::recover(&config.log, checkpoint))?;
        let storage = log.snapshot_storage()?;
        let (index, snapshot) = Some(storage.current()).filter(|(index, _)| *index > 0)?;
        storage.fill()(checkpoint, &Bytes::new());
        Some((index, super::decode(snapshot)))
    }

    /// Sets the state machine from which the server continues if the log restores a snapshot with this index.
    pub(super) fn set_decoded(&mut self, decoded: Option<(u64, S)>) {
        if let Some(snapshots) = &mut self.snapshots {
            snapshots.incoming = decoded.map_or(Incoming::None, |(index, machine)| Incoming::Decoded(index, machine));
        }
    }

    /// Notes the commit index of the log that was just recovered, and whether that log is long.
    pub(super) fn inspect_recovered(&mut self) {
        let Status { last_index, commit_index, .. } = self.log.status();
        let Some((snapshots, storage)) = self.snapshots() else { return };
        snapshots.stored_commit = commit_index;
        if memory::<L>(storage, storage.current().0, last_index) >= tuned!(TrimBytes, TRIM_BYTES) {
            snapshots.backlog = last_index;
        }
    }

    /// Compacts the recovered log while it is applied, so that only its end remains after the step. A single compaction
    /// would keep all entries and the old state, or else none of the entries that a follower may still lack.
    pub(super) fn trim_backlog(&mut self, effects: &mut Effects<Self>) {
        let (saved, applied) = (self.saved, self.applied);
        let Some((snapshots, storage)) = self.snapshots() else { return };
        if !snapshots.keeps_log && memory::<L>(storage, saved, applied) >= tuned!(TrimBytes, TRIM_BYTES) {
            // A compaction does not read the clock.
            self.trim(Time::default(), effects);
        }
    }

    /// Stores the commit index if it has grown enough. Otherwise a restart would leave the whole log to be applied in
    /// the step that commits it again, and to be held in memory until then.
    pub(super) fn store_commit(&mut self, effects: &mut Effects<Self>) {
        let applied = self.applied;
        let Some((snapshots, storage)) = self.snapshots() else { return };
        if let Some(record) = storage.due_commit_record(snapshots.stored_commit) {
            snapshots.stored_commit = applied;
            effects.push_record(record);
        }
    }

    /// Returns a task that returns the records of a checkpoint as of now, unless snapshots are taken in the foreground.
    pub(super) fn checkpoint_task(&mut self, now: Time, effects: &mut Effects<Self>) -> Option<Task<Vec<L::Record>>> {
        let (snapshots, storage) = self.snapshots()?;
        let fill = storage.fill();
        if !snapshots.keeps_log {
            self.trim(now, effects);
        }
        let mut records = self.log.checkpoint(self.applied, Bytes::new());
        let machine = self.machine.clone();
        let is_first = self.snapshot_bytes.is_none();
        self.snapshot_bytes.get_or_insert(0);
        Some(Box::new(move || {
            let snapshot = encode_snapshot(&machine);
            drop(machine);
            if is_first {
                super::read_back::<S>(&snapshot);
            }
            fill(&mut records, &snapshot);
            records
        }))
    }

    /// Stores the commit index of an idle log, compacts one that has grown enough, frees a snapshot that no follower
    /// needs, and returns a task that encodes one that is needed.
    pub(super) fn maintain_snapshots(
        &mut self,
        now: Time,
        effects: &mut Effects<Self>,
    ) -> Option<Task<Prepared<L::Message>>> {
        if self.is_replaying() {
            return self.replay(now, effects);
        }
        let status = self.log.status();
        let (saved, applied) = (self.saved, self.applied);
        let (snapshots, storage) = self.snapshots()?;
        if snapshots.has_become_idle(applied)
            && let Some(record) = storage.idle_commit_record()
        {
            snapshots.stored_commit = applied;
            effects.push_record(record);
        }
        snapshots.update_receivers::<L>(now, &status, storage);
        let has_grown = memory::<L>(storage, saved, applied) >= tuned!(TrimBytes, TRIM_BYTES)
            || applied - saved >= tuned!(TrimEntries, TRIM_ENTRIES);
        if !snapshots.keeps_log && has_grown {
            self.trim(now, effects);
        }

        let (snapshots, storage) = self.snapshots()?;
        let (index, snapshot) = storage.current();
        let lacks = |id| status.match_index.get(id).is_some_and(|&matched| matched < index);
        let is_needed = snapshots.receivers.keys().any(lacks);
        let machine = snapshots.clones.get(&index)?;
        if is_needed && snapshots.encoded == Some(index) {
            return None;
        }
        // Bytes from a disk or another node are not sent. A transfer may resume after the next encoding, which could
        // differ from them.
        if !snapshot.is_empty() {
            discard(storage.replace(Bytes::new()));
        }
        snapshots.encoded = None;
        if !is_needed || std::mem::replace(&mut snapshots.is_encoding, true) {
            return None;
        }
        let machine = machine.clone();
        Some(Box::new(move || Prepared { index, contents: Contents::Encoded(encode_snapshot(&machine)) }))
    }

    /// Returns whether committed entries are being applied in steps. A checkpoint would copy all of them. That stops
    /// without another leader, and a server that leads may have to send a snapshot before it can commit anything.
    pub(crate) fn is_replaying(&self) -> bool {
        self.withheld_entries() > 0 && !self.log.leads() && self.log.status().leader.is_some()
    }

    /// Returns the number of entries that it knows to be committed, and has not applied.
    pub(crate) fn withheld_entries(&self) -> u64 {
        let Some(snapshots) = &self.snapshots else { return 0 };
        let Commit { term, index } = snapshots.withheld_commit;
        // A follower commits only what the leader of its term has told it.
        if index > self.applied && term >= self.log.status().term { index - self.applied } else { 0 }
    }

    /// Applies the next entries whose commit was withheld, and returns a task whose end leads to the next call.
    fn replay(&mut self, now: Time, effects: &mut Effects<Self>) -> Option<Task<Prepared<L::Message>>> {
        let (snapshots, storage) = self.snapshots()?;
        let (from, message) = storage.heartbeat(snapshots.withheld_commit.index)?;
        self.step_log(now, Input::Receive { from, message }, effects);
        self.snapshots.as_mut()?.wake()
    }

    /// Notes a request for a part of the snapshot. Withholds a last part, and returns a task that decodes its snapshot.
    /// Withholds the commit of too many entries.
    pub(super) fn screen_message(
        &mut self,
        now: Time,
        from: NodeId,
        message: &mut L::Message,
    ) -> Option<Task<Prepared<L::Message>>> {
        let (snapshots, storage) = self.snapshots()?;
        if let Some(commit) = storage.limit_commit(message) {
            snapshots.withheld_commit = snapshots.withheld_commit.max(commit);
            return snapshots.wake();
        }
        if storage.is_request(message) {
            snapshots.receivers.entry(from).or_default().active = now;
        }
        let (index, snapshot) = storage.preview(message)?;
        let last_part = message.clone();
        storage.withhold()(message);
        if !matches!(snapshots.incoming, Incoming::None) {
            return None;
        }
        snapshots.incoming = Incoming::Decoding;
        Some(Box::new(move || {
            let machine = Box::new(super::decode::<S>(&snapshot));
            Prepared { index, contents: Contents::Decoded { machine, from, last_part } }
        }))
    }

    /// Takes the result of a task. Returns the last part of a snapshot that is now decoded.
    pub(super) fn finish_task(&mut self, prepared: Prepared<L::Message>) -> Option<(NodeId, L::Message)> {
        let Prepared { index, contents } = prepared;
        let (snapshots, storage) = self.snapshots()?;
        match contents {
            Contents::Encoded(snapshot) => {
                snapshots.is_encoding = false;
                if storage.current().0 == index {
                    (snapshots.encoded, snapshots.encoded_bytes) = (Some(index), snapshot.len() as u64);
                    discard(storage.replace(snapshot));
                } else {
                    discard(snapshot);
                }
                None
            }
            Contents::Decoded { machine, from, last_part } => {
                snapshots.incoming = Incoming::Decoded(index, *machine.downcast().expect("the task is of this server"));
                Some((from, last_part))
            }
            Contents::Nothing => {
                snapshots.is_waking = false;
                None
            }
            #[cfg(feature = "kv")]
            Contents::Nested(_) => unreachable!("the task is of this server"),
        }
    }

    /// Returns a checkpoint with the snapshot that the last step has installed, and frees the log's copy.
    pub(super) fn installed_checkpoint(&mut self) -> Option<Vec<L::Record>> {
        let (snapshots, storage) = self.snapshots()?;
        let incoming = std::mem::take(&mut snapshots.incoming);
        if !matches!(incoming, Incoming::Installed) {
            // The log has ignored the last part, for example because the leader has changed.
            discard(incoming);
            return None;
        }
        let (index, _) = storage.current();
        let snapshot = storage.replace(Bytes::new());
        Some(self.log.checkpoint(index, snapshot))
    }

    /// Returns a function that keeps the log from sending a placeholder as a whole snapshot, if it holds one.
    pub(super) fn placeholder_filter(&mut self) -> Option<fn(&mut L::Message)> {
        let (snapshots, storage) = self.snapshots()?;
        let (index, snapshot) = storage.current();
        // The encoding of a state without data is empty too.
        let is_placeholder = index > 0 && snapshot.is_empty() && snapshots.encoded != Some(index);
        (is_placeholder && snapshots.clones.contains_key(&index)).then(|| storage.withhold())
    }

    /// Drops the clones whose snapshots the log no longer holds.
    pub(super) fn drop_old_clones(&mut self) {
        let Some((snapshots, storage)) = self.snapshots() else { return };
        let is_old = |index: &u64, _: &mut S| *index != storage.current().0 && Some(*index) != storage.deferred();
        snapshots.clones.extract_if(.., is_old).for_each(discard);
    }

    /// Compacts the log up to the last applied entry, with a placeholder.
    fn trim(&mut self, now: Time, effects: &mut Effects<Self>) {
        if let Some(snapshots) = &mut self.snapshots {
            snapshots.clones.entry(self.applied).or_insert_with(|| self.machine.clone());
        }
        self.saved = self.applied;
        self.compact_in_memory(now, Bytes::new(), effects);
    }

    #[inline]
    fn snapshots(&mut self) -> Option<(&mut Snapshots<S>, &mut Storage<'_, L>)> {
        Some((self.snapshots.as_deref_mut()?, self.log.snapshot_storage()?))
    }
}

/// Code that only planted bugs call.
#[cfg(feature = "kv")]
impl<L: ReplicatedLog<ProposalOf<S>>, S: StateMachine> Server<L, S> {
    pub(crate) fn checkpoint_of_last_clone(&self) -> Option<Vec<L::Record>> {
        let (_, machine) = self.snapshots.as_ref()?.clones.last_key_value()?;
        Some(self.log.checkpoint(self.applied, encode_snapshot(machine)))
    }
}

impl<S: StateMachine> Snapshots<S> {
    pub(super) fn check_invariants(&self, applied: u64) {
        assert!(self.clones.len() <= 2, "clones of the state machine have outlived their snapshots");
        assert!(self.clones.keys().all(|&index| index <= applied), "a clone is ahead of the state machine");
    }

    pub(super) fn keeps_log(&self) -> bool {
        self.keeps_log
    }

    pub(super) fn backlog(&self) -> u64 {
        self.backlog
    }

    /// Returns whether the commit index is the same as at the last call, and is not stored yet.
    fn has_become_idle(&mut self, commit: u64) -> bool {
        std::mem::replace(&mut self.last_commit, commit) == commit && self.stored_commit < commit
    }

    /// Returns a task that does nothing, unless one is under way.
    fn wake<M>(&mut self) -> Option<Task<Prepared<M>>> {
        if std::mem::replace(&mut self.is_waking, true) {
            return None;
        }
        Some(Box::new(|| Prepared { index: 0, contents: Contents::Nothing }))
    }

    /// Returns the state machine of the snapshot from which the log continues.
    pub(super) fn restore(&mut self, index: u64, snapshot: &[u8]) -> S {
        let machine = match std::mem::replace(&mut self.incoming, Incoming::Installed) {
            Incoming::Decoded(decoded, machine) if decoded == index => machine,
            // The snapshot has only one part, or was not decoded before the recovery.
            other => {
                self.incoming = other;
                super::decode(snapshot)
            }
        };
        discard(std::mem::replace(&mut self.clones, [(index, machine.clone())].into()));
        machine
    }

    /// Forgets the followers that have caught up or are silent, and decides whether to keep the log for the others.
    fn update_receivers<L: Core>(&mut self, now: Time, status: &Status, storage: &Storage<L>) {
        let (start, commit) = (storage.current().0, status.commit_index);
        // A follower is silent while it writes the snapshot.
        let patience = tuned!(FollowerPatience, PATIENCE) + Duration::from_secs(self.encoded_bytes / SLOW_DISK_BYTES);
        self.receivers.retain(|id, receiver| {
            let Some(&matched) = status.match_index.get(id) else { return false };
            if matched > receiver.matched {
                *receiver = Receiver { active: now, matched };
            }
            now - receiver.active < patience
                && (matched < start || memory::<L>(storage, matched, commit) >= tuned!(TrimBytes, TRIM_BYTES))
        });
        // A log that outgrows the snapshot is not worth sending after it.
        let fits = self.is_encoding
            || memory::<L>(storage, start, commit) < self.encoded_bytes + tuned!(LogSlack, SLACK_BYTES);
        self.keeps_log = !self.receivers.is_empty() && fits;
    }
}

/// Estimates the memory of the entries after one index, up to another.
fn memory<L: Core>(storage: &Storage<L>, after: u64, last: u64) -> u64 {
    storage.bytes_after(after).saturating_sub(storage.bytes_after(last)) + last.saturating_sub(after) * ENTRY_MEMORY
}

/// The memory of an entry besides its encoded size.
const ENTRY_MEMORY: u64 = 256;
/// The memory of new entries at which the log is compacted.
const TRIM_BYTES: u64 = 64 << 20;
/// The number of new entries at which it is compacted too.
const TRIM_ENTRIES: u64 = 50_000;
/// The memory by which the log may exceed the snapshot that is being sent. It covers what the log held before.
const SLACK_BYTES: u64 = 512 << 20;
/// The time for which a follower without progress is waited for, besides that of writing the snapshot.
const PATIENCE: Duration = Duration::from_mins(1);
/// The bytes that a slow disk writes in a second.
const SLOW_DISK_BYTES: u64 = 10 << 20;
