//! How snapshots replace entries, and how a leader sends its snapshot to a follower that lacks some of them (thesis,
//! chapter 5).
//!
//! A snapshot is sent in parts. The follower acknowledges each part, so that a transfer continues where a message was
//! lost. Heartbeats go on meanwhile: the follower's answers tell the leader whether it still lacks the snapshot.

use super::replication::SendIf;
use super::{Bug, Bytes, IndexedMembership, Message, Outbox, ProgressState, Raft, Record, Reply, Role, Stamp};
use crate::replicated::Parts;
use proofmark_core::{NodeId, Part};
use std::ops::Range;

/// A snapshot of which a follower does not have all parts yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Incoming {
    /// The term of its sender. The snapshots of two leaders may differ, although they have the same index.
    term: u64,
    index: u64,
    parts: Vec<u8>,
}

/// A part of a snapshot, with the fields of [`Message::InstallSnapshot`].
pub(super) struct SnapshotPart {
    pub(super) term: u64,
    pub(super) index: u64,
    pub(super) last_term: u64,
    pub(super) offset: u64,
    pub(super) bytes: Bytes,
    pub(super) is_last: bool,
}

impl<C: Part> Raft<C> {
    /// Takes the application's snapshot of the entries up to `index`.
    ///
    /// Under load, some follower always lacks the latest entries. So a snapshot that comes too early is deferred, and
    /// replaces its entries when a later one arrives.
    pub(super) fn take_snapshot(&mut self, index: u64, snapshot: Bytes, out: &mut Outbox<C>) {
        if self.config.planted.is(Bug::CompactsUncommitted) {
            self.commit = self.commit.max(index.min(self.log.last()));
        }
        // With some planted bugs, the log ends before the last committed entry.
        if index <= self.log.start() || index > self.commit.min(self.log.last()) {
            return;
        }
        if !self.is_needed(index) {
            return self.compact_log(index, snapshot, out);
        }
        if let Some((index, snapshot)) = self.deferred.clone().filter(|(index, _)| !self.is_needed(*index)) {
            self.compact_log(index, snapshot, out);
        }
        self.deferred.get_or_insert((index, snapshot));
    }

    /// Whether a follower that is not too far behind needs the entry at `index`. One that gets the current snapshot
    /// needs all entries after it. A server that does not lead may soon, and must assume that there is such a follower.
    fn is_needed(&self, index: u64) -> bool {
        let (limits, last) = (&self.config.limits, self.log.last());
        let needs = |has: u64| {
            has < index
                && last.saturating_sub(has) <= limits.keep_entries
                && self.log.bytes(has, last) <= limits.keep_bytes
        };
        match &self.role {
            Role::Leader(progress) => progress.iter().any(|known| needs(known.matched.max(self.log.start()))),
            _ => needs(index - 1),
        }
    }

    fn compact_log(&mut self, index: u64, snapshot: Bytes, out: &mut Outbox<C>) {
        let (term, members) = (self.log.term(index), self.log.membership_at(index).clone());
        self.begin_after(index, term, &members, &snapshot);
        out.write(Record::Snapshot { index, term, members: Box::new(members), snapshot });
        if let Role::Leader(progress) = &mut self.role {
            for known in progress {
                known.parts = Parts::default();
            }
            self.when_durable(out);
        }
    }

    /// Replaces the entries up to `index` in memory.
    fn begin_after(&mut self, index: u64, term: u64, members: &IndexedMembership, snapshot: &Bytes) {
        self.log.begin_after(index, term, members.clone());
        self.snapshot = snapshot.clone();
        self.deferred.take_if(|(deferred, _)| *deferred <= index);
    }

    /// Sends a follower the next parts of the snapshot.
    pub(super) fn send_snapshot(&mut self, to: NodeId, out: &mut Outbox<C>) {
        let Some(known) = self.role.progress_mut(to) else { return };
        let (term, index, length) = (self.term, self.log.start(), self.snapshot.len() as u64);
        known.enter(ProgressState::Snapshot, index + 1);
        let limits = &self.config.limits;
        let mut next = known.parts.take(length, limits).or_else(|| Some(known.parts.probe()));
        while let Some(Range { start: offset, end }) = next {
            let (part, is_last) = (self.snapshot.slice(offset as usize..end as usize), end == length);
            let (last_term, members) = (self.log.term(index), Box::new(self.log.membership_at(index).clone()));
            out.send_early(to, Message::InstallSnapshot { term, index, last_term, members, offset, part, is_last });
            next = known.parts.take(length, limits);
        }
    }

    /// A follower has the snapshot up to `offset`.
    pub(super) fn handle_next_part(&mut self, from: NodeId, index: u64, offset: u64, gap: bool, out: &mut Outbox<C>) {
        let length = self.snapshot.len() as u64;
        let is_current = index == self.log.start() && offset <= length;
        let Some(known) = self.role.progress_mut(from).filter(|_| is_current) else { return };
        known.parts.acknowledge(offset, gap);
        if known.state == ProgressState::Snapshot && known.parts.peek(length, &self.config.limits).is_some() {
            known.enter(ProgressState::Probe, known.matched + 1);
            self.replicate_to(from, SendIf::NotPaused, out);
        }
    }

    /// Figure 5.3, receiver implementation, from step 2 on. Without all of the snapshot, the follower only asks for the
    /// rest.
    pub(super) fn handle_snapshot(
        &mut self,
        from: NodeId,
        part: &SnapshotPart,
        members: IndexedMembership,
        out: &mut Outbox<C>,
    ) {
        let SnapshotPart { term, index, last_term, .. } = *part;
        if index <= self.commit || self.log.get(index).is_some_and(|entry| entry.term == last_term) {
            self.incoming.take_if(|incoming| incoming.index <= index);
            self.hear(from, term, out);
            self.commit_up_to(index.min(self.log.last()), out);
        } else {
            let snapshot = match self.assemble(part) {
                Ok(snapshot) => snapshot,
                Err(offset) => {
                    return out.send_early(from, Message::NextPart { index, offset, gap: part.offset > offset });
                }
            };
            self.hear(from, term, out);
            self.restore(index, last_term, members, snapshot, out);
        }
        out.send(from, Message::Match { term, index: self.commit, stamp: Stamp::default() });
    }

    /// Continues from the leader's snapshot.
    fn restore(&mut self, index: u64, term: u64, members: IndexedMembership, snapshot: Bytes, out: &mut Outbox<C>) {
        let keeps_conflict = self.config.planted.is(Bug::SnapshotKeepsConflict) && index <= self.log.last();
        let members = self.restored_members(members);
        self.begin_after(index, if keeps_conflict { self.log.term(index) } else { term }, &members, &snapshot);
        self.commit = index;
        if !self.config.planted.is(Bug::SnapshotNotWritten) {
            out.write(Record::Snapshot { index, term, members: Box::new(members), snapshot: snapshot.clone() });
        }
        out.reply(Reply::Restored { index, snapshot });
        self.answer_reads(out);
    }

    /// Adds a part to the snapshot. Returns the whole if that was the last one.
    ///
    /// # Errors
    /// The offset of the next part.
    fn assemble(&mut self, part: &SnapshotPart) -> Result<Bytes, u64> {
        let SnapshotPart { term, index, .. } = *part;
        let is_same = |known: &Incoming| {
            (known.term, known.index) == (term, index) || self.config.planted.is(Bug::SnapshotsMixed)
        };
        let mut known = self.incoming.take().filter(is_same).unwrap_or(Incoming { term, index, parts: Vec::new() });
        if part.offset == known.parts.len() as u64 {
            known.parts.extend_from_slice(&part.bytes);
            if part.is_last {
                return Ok(known.parts.into());
            }
        }
        Err(self.incoming.insert(known).parts.len() as u64)
    }

    /// Frees the parts from the leader of an earlier term, which cannot be completed.
    pub(super) fn drop_old_parts(&mut self) {
        self.incoming.take_if(|incoming| incoming.term < self.term && !self.config.planted.is(Bug::SnapshotsMixed));
    }
}
