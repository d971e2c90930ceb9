//! Decides a consistency level by trying every order of commits. It uses no graph: the levels are defined by the states
//! that a transaction may read, as in Crooks et al., *Seeing is Believing* (PODC 2017).

use super::database::{Step, Transaction, apply};
use crate::transactions::table::Status;
use crate::transactions::{Consistency, Workload};
use std::collections::BTreeMap;

type State = BTreeMap<usize, Vec<usize>>;

pub(super) fn is_valid(history: &[Transaction], workload: Workload, level: Consistency) -> bool {
    let open: Vec<_> = history.iter().filter(|transaction| transaction.outcome != Status::Failed).collect();
    Judge { workload, level }.completes(&open, &mut vec![State::new()])
}

struct Judge {
    workload: Workload,
    level: Consistency,
}

impl Judge {
    /// Whether the open transactions can commit in some order after these states. Unanswered ones need not commit.
    fn completes(&self, open: &[&Transaction], states: &mut Vec<State>) -> bool {
        let answered = || open.iter().filter(|transaction| transaction.outcome == Status::Committed);
        answered().next().is_none()
            || (0..open.len()).any(|index| {
                let next = open[index];
                let is_early = answered().any(|other| other.completed < next.invoked);
                if self.level == Consistency::StrictSerializable && is_early || !self.may_commit(next, states) {
                    return false;
                }
                states.push(self.after(&next.steps, &states[states.len() - 1]));
                let completes = self.completes(&[&open[..index], &open[index + 1..]].concat(), states);
                states.pop();
                completes
            })
    }

    fn may_commit(&self, transaction: &Transaction, states: &[State]) -> bool {
        let steps = &transaction.steps;
        let latest = &states[states.len() - 1];
        let explains = |state: &State, index: usize| match &steps[index] {
            Step::Read(key, seen) => self.after(&steps[..index], state).get(key).unwrap_or(&Vec::new()) == seen,
            Step::Write(..) => true,
        };
        let is_snapshot = |state: &State| (0..steps.len()).all(|index| explains(state, index));
        match self.level {
            _ if transaction.outcome == Status::Unknown => true,
            // A transaction appends to the latest list, so it sees that one with its own appends.
            Consistency::ReadCommitted => (0..steps.len()).all(|index| {
                let (Step::Read(key, _) | Step::Write(key, _)) = steps[index];
                let has_written = written(&steps[..index]).any(|other| other == key);
                if has_written { explains(latest, index) } else { states.iter().any(|state| explains(state, index)) }
            }),
            Consistency::SnapshotIsolation => (states.iter())
                .any(|state| is_snapshot(state) && written(steps).all(|key| state.get(&key) == latest.get(&key))),
            Consistency::Serializable | Consistency::StrictSerializable => is_snapshot(latest),
        }
    }

    fn after(&self, steps: &[Step], state: &State) -> State {
        let mut state = state.clone();
        for step in steps {
            if let Step::Write(key, value) = *step {
                apply(self.workload, state.entry(key).or_default(), value);
            }
        }
        state
    }
}

fn written(steps: &[Step]) -> impl Iterator<Item = usize> {
    steps.iter().filter_map(|step| if let Step::Write(key, _) = step { Some(*key) } else { None })
}
