//! How a leader replicates its log and commits entries.

use super::node::Effects;
use super::{Bug, Entry, Message, Payload, Progress, ProgressState, Raft, Record, Reply, Role, Timer};
use proofmark_core::{NodeId, Part, Time};
use std::ops::Bound;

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
    pub(super) fn propose(&mut self, commands: Vec<C>) -> Effects<C> {
        if !matches!(self.role, Role::Leader(_)) {
            return Effects::none().reply(Reply::NotLeader { commands, leader: self.leader });
        }
        if self.transferee.is_some() && !self.config.planted.is(Bug::AppendsInTransfer) {
            return Effects::none().reply(Reply::NotLeader { commands, leader: self.transferee });
        }
        if commands.is_empty() {
            return Effects::none();
        }
        if self.log.last().saturating_sub(self.commit) + commands.len() as u64 > self.config.uncommitted {
            return Effects::none().reply(Reply::Busy(commands));
        }
        let entry = |command| Entry { term: self.term, payload: Payload::Command(command) };
        let entries = commands.into_iter().map(entry).collect();
        let appended = self.append(entries);
        self.replicate(SendIf::LacksEntries, appended)
    }

    /// Appends entries to the leader's own log.
    pub(super) fn append(&mut self, entries: Vec<Entry<C>>) -> Effects<C> {
        let previous = self.log.last();
        self.log.extend(&entries);
        self.when_durable().write(Record::Entries { previous, entries })
    }

    /// Sends each other member the entries that it lacks.
    pub(super) fn replicate(&mut self, send_if: SendIf, mut effects: Effects<C>) -> Effects<C> {
        let mut before = Bound::Unbounded;
        while let Role::Leader(progress) = &self.role
            && let Some((&member, _)) = progress.range((before, Bound::Unbounded)).next()
        {
            if member != self.config.id {
                effects = self.replicate_to(member, send_if, effects);
            }
            before = Bound::Excluded(member);
        }
        effects
    }

    /// A heartbeat sends every follower an `AppendEntries`, even without entries and if the follower is paused.
    pub(super) fn heartbeat(&mut self, now: Time) -> Effects<C> {
        if !matches!(self.role, Role::Leader(_)) {
            return Effects::none();
        }
        let effects = if self.config.planted.is(Bug::HeartbeatsEnd) {
            Effects::none()
        } else {
            Effects::none().arm(Timer::Heartbeat, self.config.heartbeat)
        };
        let effects = self.number_round(effects);
        let replicated = self.replicate(SendIf::Always, effects);
        let effects = self.ask_for_lease(now, replicated);
        self.hand_over(effects)
    }

    /// The message may leave before the leader's own disk has the entries, since it does not say that the leader has
    /// them.
    pub(super) fn replicate_to(&mut self, other: NodeId, send_if: SendIf, effects: Effects<C>) -> Effects<C> {
        let retires = self.config.planted.is(Bug::RetiresEarly) && !self.members().is_voter(self.config.id);
        let Role::Leader(progress) = &mut self.role else { return effects };
        let Some(known) = progress.get_mut(&other).filter(|_| !retires) else { return effects };
        if known.is_paused() && send_if != SendIf::Always {
            return effects;
        }
        if known.state == ProgressState::Snapshot {
            // A heartbeat asks whether the follower has the snapshot.
            known.state = ProgressState::Probe;
        }
        if known.next <= self.log.start() && !self.config.planted.is(Bug::SendsReplaced) {
            return self.send_snapshot(other, effects);
        }
        let previous = known.next - 1;
        let lacking = self.log.after(previous);
        let replicates = known.state == ProgressState::Replicate;
        let most = if replicates { known.room(self.config.window) } else { u64::MAX };
        let count = lacking.len().min(self.config.batch).min(usize::try_from(most).unwrap_or(usize::MAX));
        if count == 0 && send_if == SendIf::LacksEntries {
            return effects;
        }
        let entries = lacking[..count].to_vec();
        if replicates {
            known.next += count as u64;
            known.paused = known.room(self.config.window) == 0;
        } else {
            known.paused = count > 0;
        }
        let (term, previous_term, commit) = (self.term, self.log.term(previous), self.commit);
        let round = self.reads.round();
        effects.send_early(other, Message::AppendEntries { term, previous, previous_term, entries, commit, round })
    }

    /// Figure 2, *`AppendEntries` RPC*, receiver implementation.
    pub(super) fn handle_append(
        &mut self,
        from: NodeId,
        term: u64,
        (previous, previous_term): (u64, u64),
        entries: Vec<Entry<C>>,
        commit: u64,
        round: u64,
    ) -> Effects<C> {
        if term < self.term && !self.config.planted.is(Bug::TermLowered) {
            let refusal = Message::Mismatch { term: self.term, index: previous, hint: 0, hint_term: 0, round: 0 };
            return Effects::none().send(from, refusal);
        }
        let effects = self.hear(from, term);
        if previous < self.log.start() && !self.config.planted.is(Bug::ReplacedIsConflict) {
            // What a snapshot has replaced is committed, so the leader has it too.
            return effects.send(from, Message::Match { term, index: self.commit, round });
        }
        let matches = previous <= self.log.last() && self.log.term(previous) == previous_term;
        if !matches && !self.config.planted.is(Bug::AppendsWithoutMatch) {
            let hint = self.log.last_up_to_term(previous, previous_term);
            let hint_term = self.log.term(hint);
            return effects.send(from, Message::Mismatch { term, index: previous, hint, hint_term, round });
        }
        let effects = if entries.is_empty() { self.ask_again(from, effects) } else { effects };
        let previous = previous.min(self.log.last());
        let index = previous + entries.len() as u64;
        let is_ignored = entries.is_empty() && self.config.planted.is(Bug::HeartbeatCommitIgnored);
        let effects = self.replace_conflicts(previous, entries, effects);
        let known = if is_ignored { 0 } else { commit.min(index) };
        self.commit_up_to(known, effects).send(from, Message::Match { term, index, round })
    }

    /// Replaces entries from the first conflict on. Without a conflict, entries after the new ones stay: the message
    /// may be an old one.
    fn replace_conflicts(&mut self, previous: u64, mut entries: Vec<Entry<C>>, effects: Effects<C>) -> Effects<C> {
        let existing = self.log.after(previous);
        let same = existing.iter().zip(&entries).take_while(|(old, new)| old == new).count();
        let previous = previous + same as u64;
        let truncates = self.config.planted.is(Bug::ReplacesAll) && previous < self.log.last();
        if same == entries.len() && !truncates {
            return effects;
        }
        entries.drain(..same);
        self.log.replace(previous, &entries);
        effects.write(Record::Entries { previous, entries })
    }

    pub(super) fn handle_match(&mut self, from: NodeId, term: u64, index: u64, round: u64) -> Effects<C> {
        if term > self.term {
            return self.follow(term);
        }
        let start = self.log.start();
        let Some(known) = self.progress_of(from, term) else { return Effects::none() };
        let is_new = index > known.matched;
        known.matched = known.matched.max(index);
        known.next = known.next.max(known.matched + 1);
        let replicates = match known.state {
            ProgressState::Probe => index >= known.matched,
            ProgressState::Snapshot => is_new && known.matched >= start,
            ProgressState::Replicate => false,
        };
        if replicates {
            let (next, state) = (known.matched + 1, ProgressState::Replicate);
            *known = Progress { next, state, paused: false, offset: 0, ..*known };
        } else if is_new && known.state == ProgressState::Replicate {
            known.paused = false;
        }
        let committed =
            if is_new && index > self.commit { self.advance_commit(Effects::none()) } else { Effects::none() };
        let confirmed = self.confirm_round(from, round, committed);
        let begun = self.begin_waiting(confirmed);
        let effects = self.replicate_to(from, SendIf::LacksEntries, begun);
        if is_new && self.transferee == Some(from) { self.hand_over(effects) } else { effects }
    }

    /// The next probe is where both logs may match. A follower that has lost entries in flight is probed again.
    pub(super) fn handle_mismatch(
        &mut self,
        from: NodeId,
        term: u64,
        index: u64,
        (hint, hint_term): (u64, u64),
        round: u64,
    ) -> Effects<C> {
        if term > self.term && self.config.planted.is(Bug::RefusalIsContact) {
            self.progress_of(from, self.term);
            return Effects::none();
        }
        if term > self.term {
            return self.follow(term);
        }
        let probe = self.log.last_up_to_term(hint, hint_term) + 1;
        let hint_is_match = self.config.planted.is(Bug::HintIsMatch);
        let Some(known) = self.progress_of(from, term) else { return Effects::none() };
        let mut is_late = false;
        if known.state == ProgressState::Replicate && index > known.matched {
            *known = Progress { next: known.matched + 1, state: ProgressState::Probe, paused: false, ..*known };
        } else if known.state == ProgressState::Probe && index + 1 == known.next {
            known.next = probe.max(known.matched + 1);
            known.paused = false;
            if hint_is_match {
                known.matched = hint;
            }
        } else {
            is_late = true;
        }
        let confirmed = self.confirm_round(from, round, Effects::none());
        let begun = self.begin_waiting(confirmed);
        if is_late { begun } else { self.replicate_to(from, SendIf::LacksEntries, begun) }
    }

    /// What the leader of this term knows about a server that has answered it.
    fn progress_of(&mut self, from: NodeId, term: u64) -> Option<&mut Progress> {
        let is_own_term = term == self.term;
        let check_quorum = self.config.check_quorum;
        match &mut self.role {
            Role::Leader(progress) if is_own_term => {
                let known = progress.get_mut(&from)?;
                known.active |= check_quorum;
                Some(known)
            }
            _ => None,
        }
    }

    /// Commits the latest entry that a majority has, if it is of the leader's own term (section 3.6.2).
    pub(super) fn advance_commit(&mut self, effects: Effects<C>) -> Effects<C> {
        let Role::Leader(progress) = &self.role else { return effects };
        let unsynced = self.config.planted.is(Bug::UnsyncedCounted);
        let has = |server: NodeId, index: u64| {
            progress.get(&server).is_some_and(|known| known.matched >= index) || unsynced && server == self.config.id
        };
        let is_stored = |index: &u64| self.is_quorum(|server| has(server, *index));
        let matched = progress.values().map(|known| known.matched).filter(|&index| index > self.commit);
        let Some(index) = matched.filter(is_stored).max() else { return effects };
        if self.log.term(index) != self.term && !self.config.planted.is(Bug::CommitsOldTerm) {
            return effects;
        }
        self.commit_up_to(index, effects)
    }

    /// Learns that entries are committed, and reports them to the application.
    pub(super) fn commit_up_to(&mut self, index: u64, effects: Effects<C>) -> Effects<C> {
        if index <= self.commit {
            return effects;
        }
        let previous = std::mem::replace(&mut self.commit, index);
        let entries = &self.log.after(previous)[..(index - previous) as usize];
        let commands = entries.iter().map(|entry| entry.command().cloned()).collect();
        self.answer_reads(effects.reply(Reply::Committed { first: previous + 1, commands }))
    }
}

impl Progress {
    /// Of a server of which nothing is known.
    pub(super) fn new(next: u64) -> Self {
        Self { next, matched: 0, state: ProgressState::Probe, paused: false, active: false, offset: 0 }
    }

    /// Whether the leader sends nothing but heartbeats.
    fn is_paused(&self) -> bool {
        self.paused || self.state == ProgressState::Snapshot
    }

    /// The number of entries that can still be sent before the follower acknowledges any.
    fn room(&self, window: u64) -> u64 {
        window.saturating_sub(self.next - self.matched - 1)
    }
}
