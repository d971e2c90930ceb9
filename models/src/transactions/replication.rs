//! The coordinator's log, and changes of its leader. The log takes the steps of the specification `replicated-log`, so
//! the model depends on no particular consensus algorithm.
//!
//! A replica takes over by appending `Entry::Lead` after all committed entries. The previous leader then finds the next
//! position of its log taken, and can commit nothing more. So an earlier transaction without a commit record is
//! aborted, and the new leader may presume that.

use super::encoding::ENTRIES;
use super::{Bug, Entry, Guard, MOST, State, Transactions, node_of};
use proofmark_model_parts::mutate;
use proofmark_model_problems::replicated_log::{self, Prefix, ReplicatedLog};
use proofmark_vocabulary::Model;

/// Changes of the leader.
impl Transactions {
    /// A replica learns all committed entries, and appends one that makes it the leader of the next reign.
    ///
    /// `actions` lists this action only if there is no leader.
    pub(super) fn take_over(&self, s: &State, r: usize) -> Result<State, Guard> {
        self.require_up(s, node_of(r))?;

        let reign = self.last_reign(s) + 1;
        let caught_up = self.catch_up(s, r);
        mutate!(self, TakesOverOffTheLog => return Ok(self.start_reign(&caught_up, r, reign)));
        let logged = self.append(&caught_up, r, Entry::Lead(r))?;
        Ok(self.start_reign(&logged, r, reign))
    }

    /// A replica takes over although the leader is running. That leader does not notice, and keeps acting.
    ///
    /// `actions` lists this action only for the other replicas, and at most `suspicions` times.
    pub(super) fn suspect(&self, s: &State, r: usize) -> Result<State, Guard> {
        let next = self.take_over(s, r)?;

        Ok(State { suspicions: s.suspicions.saturating_add(1), ..next })
    }

    /// Makes the replica lead in a new reign. It keeps no volatile state from an earlier one.
    fn start_reign(&self, s: &State, r: usize, reign: u8) -> State {
        State { reign: s.reign.with(r, reign), ..self.end_reign(s, r) }
    }

    /// Ends the replica's reign. It forgets its undecided transactions, and the application loses its connection.
    pub(super) fn end_reign(&self, s: &State, r: usize) -> State {
        let open = s.open.iter().filter(|&t| !s.is_open_at(t, r)).collect();
        State { reign: s.reign.with(r, 0), open, ..self.disconnect(s, r) }
    }

    /// Returns the number of the last reign, or 0 before the first.
    pub(super) fn last_reign(&self, s: &State) -> u8 {
        let mut last = s.logged_reigns();
        mutate!(self, TakesOverOffTheLog => last = s.reign.values(MOST).fold(last, u8::max));
        last
    }

    /// Returns whether the leader of the last reign still leads.
    pub(super) fn has_leader(&self, s: &State) -> bool {
        let last = self.last_reign(s);
        last > 0 && s.reign.values(MOST).any(|reign| reign == last)
    }
}

/// The log.
impl Transactions {
    /// Commits an entry at the end of the replica's log, unless another entry is committed at that position.
    pub(super) fn append(&self, s: &State, r: usize, entry: Entry) -> Result<State, Guard> {
        self.commit_value(s, r, entry.value()).ok_or(Guard::PlaceFree)
    }

    /// Copies the entries that the replica lacks from the longest log.
    fn catch_up(&self, s: &State, r: usize) -> State {
        let longest = s.longest_log();
        let missing = longest.iter().skip(s.log[r].len());
        missing.fold(*s, |s, value| self.commit_value(&s, r, value).unwrap_or(s))
    }

    /// Takes the specification's action `Commit`, if that is enabled.
    fn commit_value(&self, s: &State, r: usize, value: u8) -> Option<State> {
        // Only a planted bug can fill the log.
        if s.log[r].len() >= self.max_log_length() {
            return None;
        }

        let mut logs = replicated_log::State::default();
        logs.committed[..MOST].copy_from_slice(&s.log);
        let spec = ReplicatedLog { bug: self.bug_of_log(), ..self.replicated_log() };
        let next = spec.next_state(&logs, replicated_log::Action::Commit(r, value))?;
        Some(State { log: std::array::from_fn(|r| next.committed[r]), ..*s })
    }

    /// Returns the bug to plant in the log. The guard `PlaceFree` is the specification's guard `SameValue`, so the
    /// mutant that drops the first must drop the second.
    fn bug_of_log(&self) -> Option<replicated_log::Bug> {
        match self.bug {
            Some(Bug::Drop(Guard::PlaceFree)) => Some(replicated_log::Bug::Drop(replicated_log::Guard::SameValue)),
            _ => None,
        }
    }

    pub(super) const fn replicated_log(&self) -> ReplicatedLog {
        ReplicatedLog::of(self.coordinators, ENTRIES, self.max_log_length())
    }

    /// Returns the maximum length of the log: two entries for each transaction, and one for each reign.
    pub(super) const fn max_log_length(&self) -> usize {
        2 * self.transactions + 1 + self.crashes as usize + self.suspicions as usize
    }
}

impl State {
    /// Returns the longest log of any replica, which has all committed entries.
    pub(super) fn longest_log(&self) -> Prefix {
        self.log.into_iter().max_by_key(Prefix::len).unwrap_or_default()
    }

    /// Returns the number of reigns whose start is committed.
    pub(super) fn logged_reigns(&self) -> u8 {
        self.longest_log().iter().filter(|&value| matches!(Entry::of(value), Entry::Lead(_))).count() as u8
    }
}
