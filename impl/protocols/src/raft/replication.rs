//! Log replication and commitment (thesis, section 3.5).

use super::log::{EntryId, clone_into};
use super::{Batch, Bug, Entry, Message, Outbox, Payload, ProgressState, Raft, Record, Reply, Role, Stamp, Timer};
use proofmark_core::{NodeId, Part};

/// The condition under which a leader sends `AppendEntries` to a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SendIf {
    /// If the follower is not paused and lacks entries.
    LacksEntries,
    /// If the follower is not paused.
    NotPaused,
    /// Always: a heartbeat.
    Always,
}

impl<C: Part> Raft<C> {
    pub(super) fn propose(&mut self, commands: Batch<C>, out: &mut Outbox<C>) {
        if !matches!(self.role, Role::Leader(_)) {
            return out.reply(Reply::NotLeader { commands, leader: self.leader });
        }
        let mut is_transferring = self.transferee.is_some();
        mutate!(self.config, AppendsInTransfer => is_transferring = false);
        if is_transferring {
            return out.reply(Reply::NotLeader { commands, leader: self.transferee });
        }
        if commands.is_empty() {
            return;
        }
        let limits = &self.config.limits;
        let last = self.log.last();
        if last.saturating_sub(self.commit) >= limits.uncommitted_entries
            || self.log.bytes(self.commit, last) >= limits.uncommitted_bytes
        {
            return out.reply(Reply::Busy(commands));
        }
        let term = self.term;
        let entry = move |command| Entry { term, payload: Payload::Command(command) };
        // A vector's iterator is faster than a batch's, since its length is trusted.
        let entries = if commands.spilled() {
            collect_batch(commands.into_vec().into_iter().map(entry))
        } else {
            collect_batch(commands.into_iter().map(entry))
        };
        self.append_entries(entries, out);
        self.broadcast_append(SendIf::LacksEntries, out);
        mutate!(self.config, AloneCommitsEarly => self.commit_if_alone(out));
    }

    /// Appends entries to the leader's own log.
    pub(super) fn append_entries(&mut self, entries: Batch<Entry<C>>, out: &mut Outbox<C>) {
        self.truncate_and_append(self.log.last(), entries, out);
        self.notify_when_durable(out);
    }

    /// Replaces all entries after `previous`, in memory and on disk.
    #[inline]
    pub(super) fn truncate_and_append(&mut self, previous: u64, entries: Batch<Entry<C>>, out: &mut Outbox<C>) {
        if self.config.planted.is_none() {
            assert!(previous >= self.commit, "committed entries would be replaced");
            assert!(previous <= self.log.last(), "the log would have a gap");
        }
        self.log.replace(previous, &entries);
        out.write(Record::Entries { previous, entries });
    }

    /// Sends each other member the entries that it lacks.
    pub(super) fn broadcast_append(&mut self, send_if: SendIf, out: &mut Outbox<C>) {
        for position in 0..self.role.progress().len() {
            let member = self.role.progress()[position].id;
            if member != self.config.id {
                self.send_append(member, send_if, out);
            }
        }
    }

    /// A heartbeat sends every follower an `AppendEntries`, even without entries and if the follower is paused.
    pub(super) fn broadcast_heartbeat(&mut self, out: &mut Outbox<C>) {
        if !matches!(self.role, Role::Leader(_)) {
            return;
        }
        self.rearm_heartbeat(out);
        // After a change of members, those that have answered may be a quorum, and no others may be left to answer.
        self.confirm_round(self.config.id, self.reads.round(), out);
        self.begin_round(out);
        self.broadcast_append(SendIf::Always, out);
        self.maybe_send_timeout_now(out);
    }

    fn rearm_heartbeat(&self, out: &mut Outbox<C>) {
        mutate!(self.config, HeartbeatsEnd => return);
        out.arm(Timer::Heartbeat, self.config.heartbeat);
    }

    /// Sends entries until the window is full. They may leave before the leader's own disk has them, since no message
    /// says that it has.
    pub(super) fn send_append(&mut self, other: NodeId, send_if: SendIf, out: &mut Outbox<C>) {
        mutate!(self.config, RetiresEarly if !self.members().is_voter(self.config.id) => return);
        let Some(peer) = self.role.progress_mut(other) else { return };
        if peer.is_paused() && send_if != SendIf::Always {
            return;
        }
        if peer.state == ProgressState::Snapshot {
            // A heartbeat asks whether the follower has the snapshot.
            peer.state = ProgressState::Probe;
        }
        let mut needs_snapshot = peer.next <= self.log.start();
        mutate!(self.config, SendsReplaced => needs_snapshot = false);
        if needs_snapshot {
            return self.send_snapshot(other, out);
        }
        let mut count = peer.next_batch_size(&self.log, &self.config);
        if count == 0 && send_if == SendIf::LacksEntries {
            return;
        }
        let Self { term, commit, .. } = *self;
        let stamp = Stamp { round: self.reads.round(), sent: self.config.lease.map(|_| out.now) };
        loop {
            let previous = peer.next - 1;
            let previous_term = self.log.term(previous);
            let entries = clone_entries(&self.log.after(previous)[..count as usize]);
            out.send_early(other, Message::AppendEntries { term, previous, previous_term, entries, commit, stamp });
            peer.record_sent(count, &self.log, &self.config);
            if count == 0 || peer.paused || peer.next > self.log.last() {
                return;
            }
            count = peer.next_batch_size(&self.log, &self.config);
        }
    }

    /// Tells the leader of an earlier term the current one.
    pub(super) fn reject_stale_leader(&self, leader: NodeId, index: u64, out: &mut Outbox<C>) {
        out.send(leader, Message::Mismatch { term: self.term, index, hint: 0, hint_term: 0, stamp: Stamp::default() });
    }

    /// Figure 2, *`AppendEntries` RPC*, receiver implementation, from step 2 on.
    pub(super) fn handle_append_entries(
        &mut self,
        from: NodeId,
        EntryId { term: previous_term, index: mut previous }: EntryId,
        entries: Batch<Entry<C>>,
        commit: u64,
        stamp: Stamp,
        out: &mut Outbox<C>,
    ) {
        let term = self.term;
        let stamp = self.stamp_of_answer(stamp);
        let mut is_compacted = previous < self.log.start();
        mutate!(self.config, ReplacedIsConflict => is_compacted = false);
        if is_compacted {
            // The entries in a snapshot are committed, so the leader has them too.
            return out.send(from, Message::Match { term, index: self.commit, stamp });
        }
        let mut matches = previous <= self.log.last() && self.log.term(previous) == previous_term;
        mutate!(self.config, AppendsWithoutMatch => (matches, previous) = (true, previous.min(self.log.last())));
        if !matches {
            let hint = self.log.last_up_to_term(previous, previous_term);
            let hint_term = self.log.term(hint);
            return out.send(from, Message::Mismatch { term, index: previous, hint, hint_term, stamp });
        }
        let index = previous + entries.len() as u64;
        let mut commit = commit.min(index);
        mutate!(self.config, HeartbeatCommitIgnored if entries.is_empty() => commit = 0);
        self.replace_conflicts(previous, entries, out);
        self.commit_to(commit, out);
        out.send(from, Message::Match { term, index, stamp });
    }

    /// Replaces entries from the first conflict on. Without a conflict, entries after the new ones stay: the message
    /// may be an old one.
    fn replace_conflicts(&mut self, previous: u64, mut entries: Batch<Entry<C>>, out: &mut Outbox<C>) {
        let existing = self.log.after(previous);
        let same = existing.iter().zip(&entries).take_while(|(old, new)| old == new).count();
        let mut changes_log = same < entries.len();
        mutate!(self.config, ReplacesAll => changes_log |= same < existing.len());
        mutate!(self.config, HeartbeatTruncates if entries.is_empty() => changes_log = !existing.is_empty());
        if !changes_log {
            return;
        }
        mutate!(self.config, WrongOffset => entries.rotate_right(same));
        if same > 0 {
            entries.drain(..same);
        }
        self.truncate_and_append(previous + same as u64, entries, out);
    }

    pub(super) fn handle_match(&mut self, from: NodeId, term: u64, index: u64, stamp: Stamp, out: &mut Outbox<C>) {
        self.record_response(from, term, stamp, out);
        let Some(peer) = self.role.progress_mut(from).filter(|_| term == self.term) else { return };
        let is_new = peer.maybe_update(index, &self.log, &self.config);
        let next = peer.next;
        if is_new && index > self.commit {
            self.maybe_commit(out);
        }
        self.confirm_round(from, stamp.round, out);
        self.resume_pending(out);
        if next <= self.log.last() {
            self.send_append(from, SendIf::LacksEntries, out);
        }
        if is_new && self.transferee == Some(from) {
            self.maybe_send_timeout_now(out);
        }
    }

    /// The next probe is where both logs may match. A follower that has lost entries in flight is probed again.
    pub(super) fn handle_mismatch(
        &mut self,
        from: NodeId,
        term: u64,
        index: u64,
        hint: EntryId,
        stamp: Stamp,
        out: &mut Outbox<C>,
    ) {
        mutate!(self.config, RefusalIsContact if term > self.term => return self.count_as_contact(from, stamp, out));
        self.record_response(from, term, stamp, out);
        let Some(peer) = self.role.progress_mut(from).filter(|_| term == self.term) else { return };
        let refused = peer.next;
        if peer.state == ProgressState::Replicate && index > peer.matched {
            peer.enter(ProgressState::Probe, peer.matched + 1);
        } else if peer.state == ProgressState::Probe && index == peer.next - 1 {
            let may_match = self.log.last_up_to_term(hint.index, hint.term);
            peer.enter(ProgressState::Probe, may_match.max(peer.matched) + 1);
            mutate!(self.config, HintIsMatch => peer.matched = hint.index);
        }
        // A follower that has lost its disk refuses the same probe again and again.
        let goes_back = peer.next < refused;
        self.confirm_round(from, stamp.round, out);
        self.resume_pending(out);
        if goes_back {
            self.send_append(from, SendIf::LacksEntries, out);
        }
    }

    /// Follows the later term of an answer. An answer in the leader's own term counts for check-quorum and the lease.
    pub(super) fn record_response(&mut self, from: NodeId, term: u64, mut stamp: Stamp, out: &mut Outbox<C>) {
        if term > self.term {
            self.become_follower(term, out);
        } else if let Some(peer) = self.role.progress_mut(from).filter(|_| term == self.term) {
            let (_, members) = self.log.membership();
            peer.is_alive = self.target.is_some() && !members.is_voter(from);
            peer.active |= self.config.check_quorum;
            mutate!(self.config, LeaseFromAnswer => stamp.sent = stamp.sent.and(Some(out.now)));
            peer.promised = peer.promised.max(stamp.sent);
        }
    }

    /// Commits the latest entry that a majority has, if it is of the leader's own term (section 3.6.2).
    pub(super) fn maybe_commit(&mut self, out: &mut Outbox<C>) {
        let has_entry = |server: NodeId, index: u64| {
            let mut is_durable = self.progress(server).is_some_and(|peer| peer.matched >= index);
            mutate!(self.config, UnsyncedCounted if server == self.config.id => is_durable = true);
            is_durable
        };
        let mut index = self.commit;
        for peer in self.role.progress() {
            if peer.matched > index && self.is_quorum(|server| has_entry(server, peer.matched)) {
                index = peer.matched;
            }
        }
        let mut commits = index > self.commit && self.log.term(index) == self.term;
        mutate!(self.config, CommitsOldTerm => commits = index > self.commit);
        if commits {
            self.commit_to(index, out);
        }
    }

    /// Learns that entries are committed, and reports them to the application.
    pub(super) fn commit_to(&mut self, index: u64, out: &mut Outbox<C>) {
        if index <= self.commit {
            return;
        }
        let previous = std::mem::replace(&mut self.commit, index);
        let entries = &self.log.after(previous)[..(index - previous) as usize];
        let commands = collect_batch(entries.iter().map(|entry| entry.command().cloned()));
        out.reply(Reply::Committed { first: previous + 1, commands });
        self.answer_reads(out);
    }
}

/// Copies entries for a message.
#[inline]
fn clone_entries<C: Clone>(entries: &[Entry<C>]) -> Batch<Entry<C>> {
    if let [entry] = entries {
        return Batch::from([entry.clone()]);
    }
    let mut copies = Vec::with_capacity(entries.len());
    clone_into(entries, &mut copies);
    Batch::from_vec(copies)
}

/// Collects items. This is faster than `collect`, both for one item and for many.
#[inline]
fn collect_batch<T>(mut items: impl ExactSizeIterator<Item = T>) -> Batch<T> {
    if items.len() == 1
        && let Some(item) = items.next()
    {
        return Batch::from([item]);
    }
    Batch::from_vec(items.collect())
}
