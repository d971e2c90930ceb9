//! Decides a consistency level by trying every order of commits. It uses no graph: the levels are defined by the states
//! that a transaction may read, as in Crooks et al., *Seeing is Believing* (PODC 2017), or by the transactions that it
//! sees, as in Cerone, Bernardi and Gotsman, *A Framework for Transactional Consistency Models* (CONCUR 2015).

use super::database::{Step, Transaction, apply};
use crate::transactions::levels::{Isolation, Timing};
use crate::transactions::table::Status;
use crate::transactions::{Consistency, Workload};
use std::collections::BTreeMap;

type State = BTreeMap<usize, Vec<usize>>;

/// A set of commits, by their positions.
type Commits = u32;

pub(super) fn is_valid(history: &[Transaction], workload: Workload, level: Consistency, has_key_order: bool) -> bool {
    let may_commit = |transaction: &&Transaction| match transaction.outcome {
        Status::Unknown => level != Consistency::ReadUncommitted,
        outcome => outcome == Status::Committed,
    };
    let open: Vec<_> = history.iter().filter(may_commit).collect();
    Judge { history, workload, level, has_key_order, commits: Vec::new(), states: vec![State::new()] }.completes(&open)
}

struct Judge<'a> {
    history: &'a [Transaction],
    workload: Workload,
    level: Consistency,
    has_key_order: bool,
    /// The transactions so far, each with those that it sees at the levels that are defined by that.
    commits: Vec<(&'a Transaction, Commits)>,
    /// The initial state, and the one after each commit.
    states: Vec<State>,
}

impl<'a> Judge<'a> {
    /// Whether the open transactions can commit in some order. Unanswered ones need not commit.
    fn completes(&mut self, open: &[&'a Transaction]) -> bool {
        if open.iter().all(|transaction| transaction.outcome != Status::Committed) {
            return (!self.has_key_order || self.keys_follow_real_time())
                && (self.level != Consistency::ReadUncommitted || self.explains_dirty_reads());
        }
        (0..open.len()).any(|index| {
            let next = open[index];
            if open.iter().any(|other| self.must_precede(other, next)) {
                return false;
            }
            let Some(seen) = self.may_commit(next) else { return false };
            self.states.push(self.after(&next.steps, self.latest()));
            self.commits.push((next, seen));
            let completes = self.completes(&[&open[..index], &open[index + 1..]].concat());
            self.commits.pop();
            self.states.pop();
            completes
        })
    }

    fn latest(&self) -> &State {
        &self.states[self.commits.len()]
    }

    fn must_precede(&self, one: &Transaction, other: &Transaction) -> bool {
        one.outcome == Status::Committed
            && one.completed < other.invoked
            && match self.level.timing() {
                Timing::None => false,
                Timing::Process => one.process == other.process,
                Timing::RealTime => true,
            }
    }

    /// Returns the commits that a transaction sees, if it may commit next.
    fn may_commit(&self, transaction: &Transaction) -> Option<Commits> {
        let steps = &transaction.steps;
        let latest = self.latest();
        let explains = |state: &State, index: usize| match &steps[index] {
            Step::Read(key, seen) if transaction.outcome == Status::Committed => {
                self.after(&steps[..index], state).get(key).unwrap_or(&Vec::new()) == seen
            }
            _ => true,
        };
        let is_snapshot = |state: &State| (0..steps.len()).all(|index| explains(state, index));
        // A transaction appends to the latest list, so it sees that one with its own appends.
        let reads_commits = || {
            (0..steps.len()).all(|index| {
                let (Step::Read(key, _) | Step::Write(key, _)) = steps[index];
                let has_written = written(&steps[..index]).any(|(other, _)| other == key);
                if has_written { explains(latest, index) } else { self.states.iter().any(|it| explains(it, index)) }
            })
        };
        let required = self.commits.iter().zip(0..).filter(|((other, _), _)| self.must_precede(other, transaction));
        let required: Commits = required.map(|(_, position)| 1 << position).sum();
        match self.level.isolation() {
            Isolation::Uncommitted => true,
            Isolation::Committed => reads_commits(),
            Isolation::Monotonic => {
                reads_commits() && (transaction.outcome != Status::Committed || self.has_growing_view(steps))
            }
            // The first set that fits is contained in all that do, so it is the best one for the later transactions.
            Isolation::Atomic | Isolation::Causal if reads_commits() => {
                let mut sets = (0..1 << self.commits.len()).filter(|seen| seen & required == required);
                return sets.find(|&seen| self.view(seen).is_some_and(|state| is_snapshot(&state)));
            }
            Isolation::Atomic | Isolation::Causal => false,
            Isolation::Snapshot => self.states.iter().zip(0..).any(|(state, commits)| {
                let has_conflict = written(steps).any(|(key, _)| state.get(&key) != latest.get(&key));
                required >> commits == 0 && is_snapshot(state) && !has_conflict
            }),
            Isolation::Serial => is_snapshot(latest),
        }
        .then_some(0)
    }

    /// Whether each read shows the state after a set of commits that contains the set of the read before it.
    fn has_growing_view(&self, steps: &[Step]) -> bool {
        let mut seen: Commits = 0;
        steps.iter().enumerate().all(|(index, step)| {
            let Step::Read(key, values) = step else { return true };
            let fits = |&set: &Commits| {
                self.after(&steps[..index], &self.view(set).unwrap()).remove(key).unwrap_or_default() == *values
            };
            let Some(least) = (0..1 << self.commits.len()).filter(|set| set & seen == seen).find(fits) else {
                return false;
            };
            seen = least;
            true
        })
    }

    /// Returns the state after some of the commits, unless the level also requires one that they saw.
    fn view(&self, seen: Commits) -> Option<State> {
        let mut commits = self.commits.iter().zip(0..).filter(|(_, position)| seen >> position & 1 == 1);
        commits.try_fold(State::new(), |state, ((transaction, causes), _)| {
            (self.level != Consistency::Causal || causes & !seen == 0).then(|| self.after(&transaction.steps, &state))
        })
    }

    /// Whether each read shows a state between two steps of the commits, apart from writes that did not commit.
    fn explains_dirty_reads(&self) -> bool {
        let uncommitted = self.history.iter().filter(|transaction| transaction.outcome != Status::Committed);
        let dirty: Vec<_> = uncommitted.flat_map(|transaction| written(&transaction.steps)).collect();
        let all: Vec<Step> = self.commits.iter().flat_map(|(transaction, _)| transaction.steps.clone()).collect();
        let value = |key, steps: usize| self.after(&all[..steps], &State::new()).remove(&key).unwrap_or_default();
        let mut start = 0;
        self.commits.iter().all(|(Transaction { steps, .. }, _)| {
            start += steps.len();
            steps.iter().enumerate().all(|(index, step)| {
                let Step::Read(key, seen) = step else { return true };
                let seen: Vec<_> = seen.iter().copied().filter(|&value| !dirty.contains(&(*key, value))).collect();
                if written(&steps[..index]).any(|(other, _)| other == *key) {
                    return value(*key, start - steps.len() + index) == seen;
                }
                let is_own = |&value: &usize| written(steps).any(|write| write == (*key, value));
                !seen.iter().any(is_own) && (0..=all.len()).any(|steps| value(*key, steps) == seen)
            })
        })
    }

    /// Whether no transaction uses an older version than one that completed before it, or reads from the future.
    fn keys_follow_real_time(&self) -> bool {
        let mut uses = Vec::new();
        for (position, (transaction, _)) in self.commits.iter().enumerate() {
            for (index, step) in transaction.steps.iter().enumerate() {
                let (key, writer) = match step {
                    Step::Write(key, _) => (*key, Some(position)),
                    Step::Read(..) if transaction.outcome == Status::Unknown => continue,
                    Step::Read(key, _) if written(&transaction.steps[..index]).any(|it| it.0 == *key) => continue,
                    Step::Read(key, seen) => {
                        let wrote = |value| move |it: &(&Transaction, _)| written(&it.0.steps).any(|it| it.1 == value);
                        (*key, seen.last().and_then(|&value| self.commits.iter().position(wrote(value))))
                    }
                };
                uses.push((transaction, key, writer, matches!(step, Step::Write(..))));
            }
        }
        uses.iter().all(|(earlier, key, first, _)| {
            let later = uses.iter().filter(|it| it.1 == *key && earlier.completed < it.0.invoked);
            earlier.outcome == Status::Unknown
                || later.into_iter().all(|(_, _, second, is_write)| first < second || (first == second && !is_write))
        })
    }

    fn after(&self, steps: &[Step], state: &State) -> State {
        let mut state = state.clone();
        for (key, value) in written(steps) {
            apply(self.workload, state.entry(key).or_default(), value);
        }
        state
    }
}

/// Returns the key and the value of each write.
fn written(steps: &[Step]) -> impl Iterator<Item = (usize, usize)> {
    steps.iter().filter_map(|step| if let Step::Write(key, value) = *step { Some((key, value)) } else { None })
}
