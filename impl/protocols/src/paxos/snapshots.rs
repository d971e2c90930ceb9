//! Trimming, and catch-up by a snapshot in parts.

use super::progress::Flow;
use super::{Bug, Bytes, Limits, Log, Message, Outbox, Paxos, Progress, Record, Reply, Role, Snapshot};
use crate::replicated::{Assembly, Deferred, Parts, SnapshotStorage};
use proofmark_core::{NodeId, Part};
use std::ops::Range;

/// The first bytes of a snapshot from the current leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Incoming {
    slot: u64,
    parts: Assembly,
}

impl<C: Part> Paxos<C> {
    /// Trims slots that the application has applied. One record holds its snapshot and removes them.
    ///
    /// Under load, some member always lacks the latest slots. So a snapshot that comes too early waits for the next.
    pub(super) fn take_snapshot(&mut self, slot: u64, bytes: Bytes, out: &mut Outbox<C>) {
        if slot <= self.log.start() || slot > self.log.chosen() {
            return;
        }
        if !self.is_needed_by_follower(slot) {
            return self.trim(self.log.snapshot_at(slot, bytes), out);
        }
        if let Some(earlier) = self.deferred.clone()
            && !self.is_needed_by_follower(earlier.index)
        {
            self.trim(self.log.snapshot_at(earlier.index, earlier.snapshot), out);
        }
        self.deferred.get_or_insert(Deferred { index: slot, snapshot: bytes });
    }

    /// Whether a member that is not too far behind lacks a slot. Only a leader can rule that out. A member that has
    /// acknowledged nothing yet may have all slots before the next one that it is sent.
    fn is_needed_by_follower(&self, slot: u64) -> bool {
        let limits = &self.config.limits;
        let last = self.log.accepted();
        let needs = |has: u64| {
            has < slot && last - has <= limits.keep_entries && self.log.bytes(has, last) <= limits.keep_bytes
        };
        let has = |peer: &Progress| if peer.accepted == 0 { peer.sent.min(slot - 1) } else { peer.accepted };
        match &self.role {
            Role::Leader(leader) => leader.progress.iter().any(|peer| needs(has(peer).max(self.log.start()))),
            _ => needs(slot - 1),
        }
    }

    fn trim(&mut self, snapshot: Snapshot, out: &mut Outbox<C>) {
        self.deferred.take_if(|deferred| deferred.index <= snapshot.slot);
        out.write(Record::Snapshot(Box::new(snapshot.clone())));
        self.log.trim(snapshot);
        mutate!(self.config, SnapshotDropsVotes => self.log.drop_later_votes());
        self.restart_transfers();
    }

    fn restart_transfers(&mut self) {
        if let Role::Leader(leader) = &mut self.role {
            for peer in &mut leader.progress {
                peer.parts = Parts::default();
            }
        }
    }

    /// Sends parts until the window is full. If it is full at a heartbeat, a probe finds out whether parts were lost.
    pub(super) fn send_parts(peer: &mut Progress, log: &Log<C>, limits: &Limits, out: &mut Outbox<C>) {
        let ballot = log.promised();
        let snapshot = log.snapshot();
        let length = snapshot.bytes.len() as u64;
        let probes = std::mem::replace(&mut peer.flow, Flow::Paused) != Flow::Paused;
        let mut next = peer.parts.take(length, limits).or_else(|| probes.then(|| peer.parts.probe()));
        while let Some(Range { start: offset, end }) = next {
            let part = Snapshot { bytes: snapshot.bytes.slice(offset as usize..end as usize), ..snapshot.clone() };
            out.send_early(peer.id, Message::Snapshot { ballot, part: Box::new(part), offset, is_last: end == length });
            next = peer.parts.take(length, limits);
        }
    }

    pub(super) fn handle_next_part(&mut self, from: NodeId, offset: u64, gap: bool, out: &mut Outbox<C>) {
        if let Role::Leader(leader) = &mut self.role
            && let Some(peer) = leader.progress.iter_mut().find(|peer| peer.id == from)
            && peer.sent < self.log.start()
            && offset <= self.log.snapshot().bytes.len() as u64
        {
            peer.is_active = self.config.pre_vote;
            peer.parts.acknowledge(offset, gap);
            Self::send_parts(peer, &self.log, &self.config.limits, out);
        }
    }

    /// Collects a part. A server that has the slots already only learns that they are chosen.
    pub(super) fn handle_part(
        &mut self,
        from: NodeId,
        part: Snapshot,
        offset: u64,
        is_last: bool,
        out: &mut Outbox<C>,
    ) {
        let slot = part.slot;
        if slot <= self.log.accepted() {
            self.incoming.take_if(|incoming| incoming.slot <= slot);
            self.learn(slot, out);
            return self.acknowledge(from, out);
        }
        if self.incoming.as_ref().is_some_and(|old| old.slot > slot) {
            return;
        }
        let mut parts = self.incoming.take().filter(|old| old.slot == slot).map_or_default(|old| old.parts);
        let had = parts.received();
        if offset == had && is_last {
            let bytes = parts.complete(&part.bytes);
            self.trim(Snapshot { bytes: bytes.clone(), ..part }, out);
            out.reply(Reply::Restored { index: slot, snapshot: bytes });
            return self.acknowledge(from, out);
        }
        if offset == had {
            parts.push(&part.bytes, &self.config.limits);
        }
        let ballot = self.log.promised();
        out.send_early(from, Message::NextPart { ballot, slot, offset: parts.received(), gap: offset > had });
        self.incoming = Some(Incoming { slot, parts });
    }
}

impl<C: Part> SnapshotStorage<Message<C>, Record<C>> for Paxos<C> {
    fn current(&self) -> (u64, &Bytes) {
        (self.log.start(), &self.log.snapshot().bytes)
    }

    fn deferred(&self) -> Option<u64> {
        self.deferred.as_ref().map(|deferred| deferred.index)
    }

    fn bytes_after(&self, slot: u64) -> u64 {
        self.log.bytes(slot, self.log.accepted())
    }

    fn free_compacted(&mut self) {
        self.log.free_trimmed();
    }

    fn replace(&mut self, snapshot: Bytes) -> Bytes {
        self.restart_transfers();
        self.log.replace_snapshot(snapshot)
    }

    fn is_request(&self, message: &Message<C>) -> bool {
        matches!(message, Message::NextPart { slot, .. } if *slot == self.log.start())
    }

    fn preview(&mut self, message: &Message<C>) -> Option<(u64, Bytes)> {
        let &Message::Snapshot { ballot, ref part, offset, is_last: true } = message else { return None };
        let is_needed = ballot == self.log.promised() && part.slot > self.log.accepted();
        let incoming = self.incoming.as_mut().filter(|_| is_needed)?;
        let is_next = (incoming.slot, incoming.parts.received()) == (part.slot, offset);
        is_next.then(|| (part.slot, incoming.parts.complete(&part.bytes)))
    }

    fn withhold(&self) -> fn(&mut Message<C>) {
        |message| {
            if let Message::Snapshot { part, is_last: is_last @ true, .. } = message {
                (part.bytes, *is_last) = (Bytes::new(), false);
            }
        }
    }

    fn fill(&self) -> fn(&mut [Record<C>], &Bytes) {
        |records, bytes| {
            for record in records {
                if let Record::Snapshot(snapshot) = record {
                    snapshot.bytes.clone_from(bytes);
                }
            }
        }
    }

    /// A new ballot voids the votes that are not known to be chosen, so a leader that has trimmed their slots would
    /// have to send its snapshot.
    fn idle_commit_record(&self) -> Option<Record<C>> {
        Some(self.log.promise_record())
    }
}
