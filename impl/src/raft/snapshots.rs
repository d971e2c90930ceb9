//! How snapshots replace entries, and how a leader sends its snapshot to a follower that lacks some of them (thesis,
//! chapter 5).
//!
//! A snapshot is sent in parts. The follower asks for each next part, so that a transfer continues where a message was
//! lost. Heartbeats go on meanwhile: the follower's answers tell the leader whether it still lacks the snapshot.

use super::node::Effects;
use super::replication::SendIf;
use super::{Bug, IndexedMembership, Message, Progress, ProgressState, Raft, Record, Reply, Role};
use proofmark_core::{NodeId, Part};

/// A snapshot of which a follower does not have all parts yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Incoming {
    pub(super) from: NodeId,
    index: u64,
    parts: Vec<u8>,
}

/// A part of a snapshot.
pub(super) struct SnapshotPart {
    /// The index and the term of the last entry that the snapshot replaces.
    pub(super) last: (u64, u64),
    pub(super) members: Box<IndexedMembership>,
    pub(super) offset: u64,
    pub(super) bytes: Vec<u8>,
    pub(super) is_last: bool,
}

impl<C: Part> Raft<C> {
    /// Replaces the entries up to `index`, which the application has applied, by its snapshot.
    pub(super) fn compact_log(&mut self, index: u64, snapshot: Vec<u8>) -> Effects<C> {
        if self.config.planted.is(Bug::CompactsUncommitted) {
            self.commit = self.commit.max(index.min(self.log.last()));
        }
        // With some planted bugs, the log ends before the last committed entry.
        let last = self.commit.min(self.log.last());
        if index <= self.log.start() || index > last || self.is_needed(index) {
            return Effects::none();
        }
        let (term, members) = (self.log.term(index), self.log.membership_at(index).clone());
        self.log.begin_after(index, term, members.clone());
        self.snapshot.clone_from(&snapshot);
        let effects = if let Role::Leader(progress) = &mut self.role {
            for known in progress.values_mut() {
                known.offset = 0;
            }
            self.when_durable()
        } else {
            Effects::none()
        };
        effects.write(Record::Snapshot { index, term, members: Box::new(members), snapshot })
    }

    /// Whether a follower may need entries up to `index`, and the log is not too long to keep them.
    fn is_needed(&self, index: u64) -> bool {
        let lacks = |known: &Progress| known.matched < index;
        let may_lack = match &self.role {
            Role::Leader(progress) => progress.values().any(lacks),
            _ => true,
        };
        may_lack && self.log.last() - self.log.start() <= self.config.keep
    }

    /// Sends a follower the next part of the snapshot.
    pub(super) fn send_snapshot(&mut self, to: NodeId, effects: Effects<C>) -> Effects<C> {
        let (index, last_term) = (self.log.start(), self.log.term(self.log.start()));
        let members = Box::new(self.log.membership_at(index).clone());
        let Role::Leader(progress) = &mut self.role else { return effects };
        let Some(known) = progress.get_mut(&to) else { return effects };
        *known = Progress { next: index + 1, state: ProgressState::Snapshot, paused: false, ..*known };
        let rest = self.snapshot.get(known.offset as usize..).unwrap_or_default();
        let part = &rest[..rest.len().min(self.config.snapshot_part.max(1))];
        let is_last = part.len() == rest.len();
        let (offset, part) = (known.offset, part.to_vec());
        let term = self.term;
        effects.send_early(to, Message::InstallSnapshot { term, index, last_term, members, offset, part, is_last })
    }

    /// A follower has the snapshot up to `offset`.
    pub(super) fn handle_next_part(&mut self, from: NodeId, index: u64, offset: u64) -> Effects<C> {
        let start = self.log.start();
        let Role::Leader(progress) = &mut self.role else { return Effects::none() };
        let Some(known) = progress.get_mut(&from) else { return Effects::none() };
        // A message that arrives twice must not double all that follow.
        if index != start || offset == known.offset {
            return Effects::none();
        }
        known.offset = offset;
        if known.state != ProgressState::Snapshot {
            return Effects::none();
        }
        *known = Progress { next: known.matched + 1, state: ProgressState::Probe, ..*known };
        self.replicate_to(from, SendIf::NotPaused, Effects::none())
    }

    /// Figure 5.3, receiver implementation. Without all of the snapshot, the follower only asks for the rest.
    pub(super) fn handle_snapshot(&mut self, from: NodeId, term: u64, part: SnapshotPart) -> Effects<C> {
        let ((index, last_term), members) = (part.last, IndexedMembership::clone(&part.members));
        if term < self.term {
            let refusal = Message::Mismatch { term: self.term, index, hint: 0, hint_term: 0, round: 0 };
            return Effects::none().send(from, refusal);
        }
        let has_entry = self.log.term(index) == last_term;
        if index <= self.commit || has_entry {
            self.incoming = None;
            let effects = self.hear(from, term);
            let index = index.max(self.commit);
            return self.commit_up_to(index, effects).send(from, Message::Match { term, index, round: 0 });
        }
        let snapshot = match self.assemble(from, part) {
            Ok(snapshot) => snapshot,
            Err(offset) => return Effects::none().send_early(from, Message::NextPart { index, offset }),
        };
        let effects = self.hear(from, term);
        let keeps_conflict = self.config.planted.is(Bug::SnapshotKeepsConflict) && index <= self.log.last();
        let kept_term = if keeps_conflict { self.log.term(index) } else { last_term };
        let members = self.restored_members(members);
        self.log.begin_after(index, kept_term, members.clone());
        self.commit = index;
        self.snapshot.clone_from(&snapshot);
        let effects = effects
            .write(Record::Snapshot { index, term: last_term, members: Box::new(members), snapshot: snapshot.clone() })
            .reply(Reply::Restored { index, snapshot });
        self.answer_reads(effects).send(from, Message::Match { term, index, round: 0 })
    }

    /// Adds a part to the snapshot. Returns the whole if that was the last one.
    ///
    /// # Errors
    /// The offset of the next part.
    fn assemble(&mut self, from: NodeId, part: SnapshotPart) -> Result<Vec<u8>, u64> {
        let index = part.last.0;
        let is_same = |known: &Incoming| {
            known.from == from && known.index == index || self.config.planted.is(Bug::SnapshotsMixed)
        };
        let mut known =
            self.incoming.take().filter(is_same).unwrap_or_else(|| Incoming { from, index, parts: Vec::new() });
        if part.offset == known.parts.len() as u64 {
            known.parts.extend(part.bytes);
            if part.is_last {
                return Ok(known.parts);
            }
        }
        let next = known.parts.len() as u64;
        self.incoming = Some(known);
        Err(next)
    }
}
