//! Workers lease jobs from a queue. A lease may end while its worker is busy, so a result carries a fencing token.

use stateright::{Model, Property};
use std::collections::{BTreeMap, BTreeSet};

pub struct WorkQueue {
    pub jobs: u32,
    pub workers: u32,
    /// The number of times that a job may be leased.
    pub attempts: u32,
    /// Whether the model has an `eventually`.
    pub has_liveness: bool,
}

/// A job and the number of its lease, which is the token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Lease {
    job: u32,
    attempt: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The next lease of each job that waits.
    ready: BTreeSet<Lease>,
    leased: BTreeSet<Lease>,
    /// The lease that each busy worker believes it has.
    busy: BTreeMap<u32, Lease>,
    /// The results that the queue has accepted, in order.
    done: Vec<Lease>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    Take { worker: u32, lease: Lease },
    Expire(Lease),
    Report { worker: u32 },
}

impl Model for WorkQueue {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { ready: (0..self.jobs).map(|job| Lease { job, attempt: 1 }).collect(), ..State::default() }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for worker in 0..self.workers {
            if state.busy.contains_key(&worker) {
                actions.push(Action::Report { worker });
            } else {
                actions.extend(state.ready.iter().map(|&lease| Action::Take { worker, lease }));
            }
        }
        let renewable = state.leased.iter().filter(|lease| lease.attempt < self.attempts);
        actions.extend(renewable.map(|&lease| Action::Expire(lease)));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Take { worker, lease } => {
                next.ready.remove(&lease);
                next.leased.insert(lease);
                next.busy.insert(worker, lease);
            }
            Action::Expire(lease) => {
                next.leased.remove(&lease);
                next.ready.insert(Lease { attempt: lease.attempt + 1, ..lease });
            }
            Action::Report { worker } => {
                let lease = next.busy.remove(&worker)?;
                if next.leased.remove(&lease) {
                    next.done.push(lease);
                }
            }
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties = vec![Property::always("each job is in one place", |queue: &Self, state: &State| {
            state.ready.len() + state.leased.len() + state.done.len() == queue.jobs as usize
        })];
        if self.has_liveness {
            properties.push(Property::eventually("all jobs are done", |queue: &Self, state: &State| {
                state.done.len() == queue.jobs as usize
            }));
        }
        properties
    }
}
