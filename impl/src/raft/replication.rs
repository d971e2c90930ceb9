//! How a leader replicates its log and commits entries.

use super::{Batch, Bug, Entry, Message, Outbox, Payload, ProgressState, Raft, Record, Reply, Role, Stamp, Timer};
use proofmark_core::{NodeId, Part};

/// When a leader sends a message to a follower.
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
        if self.transferee.is_some() && !self.config.planted.is(Bug::AppendsInTransfer) {
            return out.reply(Reply::NotLeader { commands, leader: self.transferee });
        }
        if commands.is_empty() {
            return;
        }
        let (limits, last) = (&self.config.limits, self.log.last());
        if last.saturating_sub(self.commit) >= limits.uncommitted_entries
            || self.log.bytes(self.commit, last) >= limits.uncommitted_bytes
        {
            return out.reply(Reply::Busy(commands));
        }
        let entry = |command| Entry { term: self.term, payload: Payload::Command(command) };
        self.append(batch(commands.into_iter().map(entry)), out);
        self.replicate(SendIf::LacksEntries, out);
        if self.config.planted.is(Bug::AloneCommitsEarly) && self.is_quorum(|server| server == self.config.id) {
            self.commit_up_to(self.log.last(), out);
        }
    }

    /// Appends entries to the leader's own log.
    pub(super) fn append(&mut self, entries: Batch<Entry<C>>, out: &mut Outbox<C>) {
        self.replace(self.log.last(), entries, out);
        self.when_durable(out);
    }

    /// Replaces all entries after `previous`, in memory and on disk.
    #[inline]
    pub(super) fn replace(&mut self, previous: u64, entries: Batch<Entry<C>>, out: &mut Outbox<C>) {
        self.log.replace(previous, &entries);
        out.write(Record::Entries { previous, entries });
    }

    /// Sends each other member the entries that it lacks.
    pub(super) fn replicate(&mut self, send_if: SendIf, out: &mut Outbox<C>) {
        for position in 0..self.role.progress().len() {
            let member = self.role.progress()[position].id;
            if member != self.config.id {
                self.replicate_to(member, send_if, out);
            }
        }
    }

    /// A heartbeat sends every follower an `AppendEntries`, even without entries and if the follower is paused.
    pub(super) fn heartbeat(&mut self, out: &mut Outbox<C>) {
        if !matches!(self.role, Role::Leader(_)) {
            return;
        }
        if !self.config.planted.is(Bug::HeartbeatsEnd) {
            out.arm(Timer::Heartbeat, self.config.heartbeat);
        }
        // After a change of members, those that have answered may be a quorum, and no others may be left to answer.
        self.confirm_round(self.config.id, self.reads.round(), out);
        self.begin_round(out);
        self.replicate(SendIf::Always, out);
        self.hand_over(out);
    }

    /// Sends entries until the window is full. They may leave before the leader's own disk has them, since no message
    /// says that it has.
    pub(super) fn replicate_to(&mut self, other: NodeId, send_if: SendIf, out: &mut Outbox<C>) {
        let retires = self.config.planted.is(Bug::RetiresEarly) && !self.members().is_voter(self.config.id);
        let Some(known) = self.role.progress_mut(other).filter(|_| !retires) else { return };
        if known.is_paused() && send_if != SendIf::Always {
            return;
        }
        if known.state == ProgressState::Snapshot {
            // A heartbeat asks whether the follower has the snapshot.
            known.state = ProgressState::Probe;
        }
        if known.next <= self.log.start() && !self.config.planted.is(Bug::SendsReplaced) {
            return self.send_snapshot(other, out);
        }
        let mut count = known.sendable(&self.log, &self.config);
        if count == 0 && send_if == SendIf::LacksEntries {
            return;
        }
        let (term, commit) = (self.term, self.commit);
        let stamp = Stamp { round: self.reads.round(), sent: self.config.lease.map(|_| out.now) };
        loop {
            let (previous, previous_term) = (known.next - 1, self.log.term(known.next - 1));
            let entries = batch(self.log.after(previous)[..count as usize].iter().cloned());
            out.send_early(other, Message::AppendEntries { term, previous, previous_term, entries, commit, stamp });
            known.sent(count, &self.log, &self.config);
            if count == 0 || known.paused || known.next > self.log.last() {
                return;
            }
            count = known.sendable(&self.log, &self.config);
        }
    }

    /// Tells the leader of an earlier term the current one.
    pub(super) fn refuse_old_leader(&self, leader: NodeId, index: u64, out: &mut Outbox<C>) {
        out.send(leader, Message::Mismatch { term: self.term, index, hint: 0, hint_term: 0, stamp: Stamp::default() });
    }

    /// Figure 2, *`AppendEntries` RPC*, receiver implementation, from step 2 on.
    pub(super) fn handle_append(
        &mut self,
        from: NodeId,
        (previous, previous_term): (u64, u64),
        entries: Batch<Entry<C>>,
        commit: u64,
        stamp: Stamp,
        out: &mut Outbox<C>,
    ) {
        let (term, stamp) = (self.term, self.promise(stamp));
        if previous < self.log.start() && !self.config.planted.is(Bug::ReplacedIsConflict) {
            // What a snapshot has replaced is committed, so the leader has it too.
            return out.send(from, Message::Match { term, index: self.commit, stamp });
        }
        let matches = previous <= self.log.last() && self.log.term(previous) == previous_term;
        if !matches && !self.config.planted.is(Bug::AppendsWithoutMatch) {
            let hint = self.log.last_up_to_term(previous, previous_term);
            let hint_term = self.log.term(hint);
            return out.send(from, Message::Mismatch { term, index: previous, hint, hint_term, stamp });
        }
        let previous = previous.min(self.log.last());
        let index = previous + entries.len() as u64;
        let is_ignored = entries.is_empty() && self.config.planted.is(Bug::HeartbeatCommitIgnored);
        self.replace_conflicts(previous, entries, out);
        self.commit_up_to(if is_ignored { 0 } else { commit.min(index) }, out);
        out.send(from, Message::Match { term, index, stamp });
    }

    /// Replaces entries from the first conflict on. Without a conflict, entries after the new ones stay: the message
    /// may be an old one.
    fn replace_conflicts(&mut self, previous: u64, mut entries: Batch<Entry<C>>, out: &mut Outbox<C>) {
        let (planted, existing) = (self.config.planted, self.log.after(previous));
        let same = existing.iter().zip(&entries).take_while(|(old, new)| old == new).count();
        let truncates = planted.is(Bug::ReplacesAll) || planted.is(Bug::HeartbeatTruncates) && entries.is_empty();
        if same == entries.len() && !(truncates && same < existing.len()) {
            return;
        }
        if planted.is(Bug::WrongOffset) {
            entries.truncate(entries.len() - same);
        } else if same > 0 {
            entries.drain(..same);
        }
        self.replace(previous + same as u64, entries, out);
    }

    pub(super) fn handle_match(&mut self, from: NodeId, term: u64, index: u64, stamp: Stamp, out: &mut Outbox<C>) {
        self.note_answer(from, term, stamp, out);
        let Some(known) = self.role.progress_mut(from).filter(|_| term == self.term) else { return };
        let is_new = known.acknowledge(index, &self.log, &self.config);
        let next = known.next;
        if is_new && index > self.commit {
            self.advance_commit(out);
        }
        self.confirm_round(from, stamp.round, out);
        self.begin_waiting(out);
        if next <= self.log.last() {
            self.replicate_to(from, SendIf::LacksEntries, out);
        }
        if is_new && self.transferee == Some(from) {
            self.hand_over(out);
        }
    }

    /// The next probe is where both logs may match. A follower that has lost entries in flight is probed again.
    pub(super) fn handle_mismatch(
        &mut self,
        from: NodeId,
        term: u64,
        index: u64,
        (hint, hint_term): (u64, u64),
        stamp: Stamp,
        out: &mut Outbox<C>,
    ) {
        if term > self.term && self.config.planted.is(Bug::RefusalIsContact) {
            return self.note_answer(from, self.term, stamp, out);
        }
        self.note_answer(from, term, stamp, out);
        let Some(known) = self.role.progress_mut(from).filter(|_| term == self.term) else { return };
        let refused = known.next;
        if known.state == ProgressState::Replicate && index > known.matched {
            known.enter(ProgressState::Probe, known.matched + 1);
        } else if known.state == ProgressState::Probe && index == known.next - 1 {
            known.enter(ProgressState::Probe, self.log.last_up_to_term(hint, hint_term).max(known.matched) + 1);
            if self.config.planted.is(Bug::HintIsMatch) {
                known.matched = hint;
            }
        }
        // A follower that has lost its disk refuses the same probe again and again.
        let goes_back = known.next < refused;
        self.confirm_round(from, stamp.round, out);
        self.begin_waiting(out);
        if goes_back {
            self.replicate_to(from, SendIf::LacksEntries, out);
        }
    }

    /// Follows the later term of an answer. An answer in the leader's own term counts for check-quorum and the lease.
    fn note_answer(&mut self, from: NodeId, term: u64, stamp: Stamp, out: &mut Outbox<C>) {
        if term > self.term {
            self.follow(term, out);
        } else if let Some(known) = self.role.progress_mut(from).filter(|_| term == self.term) {
            let from_answer = self.config.planted.is(Bug::LeaseFromAnswer);
            known.is_alive = self.target.is_some() && !self.log.membership().1.is_voter(from);
            known.active |= self.config.check_quorum;
            known.promised = known.promised.max(stamp.sent.map(|sent| if from_answer { out.now } else { sent }));
        }
    }

    /// Commits the latest entry that a majority has, if it is of the leader's own term (section 3.6.2).
    pub(super) fn advance_commit(&mut self, out: &mut Outbox<C>) {
        let unsynced = self.config.planted.is(Bug::UnsyncedCounted);
        let has = |server: NodeId, index: u64| {
            self.progress(server).is_some_and(|known| known.matched >= index) || unsynced && server == self.config.id
        };
        let mut index = self.commit;
        for known in self.role.progress() {
            if known.matched > index && self.is_quorum(|server| has(server, known.matched)) {
                index = known.matched;
            }
        }
        if index > self.commit && (self.log.term(index) == self.term || self.config.planted.is(Bug::CommitsOldTerm)) {
            self.commit_up_to(index, out);
        }
    }

    /// Learns that entries are committed, and reports them to the application.
    pub(super) fn commit_up_to(&mut self, index: u64, out: &mut Outbox<C>) {
        if index <= self.commit {
            return;
        }
        let previous = std::mem::replace(&mut self.commit, index);
        let entries = &self.log.after(previous)[..(index - previous) as usize];
        let commands = batch(entries.iter().map(|entry| entry.command().cloned()));
        out.reply(Reply::Committed { first: previous + 1, commands });
        self.answer_reads(out);
    }
}

/// Collects items. This is faster than `collect`, both for one item and for many.
#[inline]
fn batch<T>(mut items: impl ExactSizeIterator<Item = T>) -> Batch<T> {
    if items.len() == 1
        && let Some(item) = items.next()
    {
        return Batch::from_buf([item]);
    }
    Batch::from_vec(items.collect())
}
