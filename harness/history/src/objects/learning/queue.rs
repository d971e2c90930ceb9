//! The waits of a queue with unique values.
//!
//! Unanswered dequeues are never taken. They precede nothing, so each can remove a *leftover*, which is a value that no
//! answered dequeue returned, at the last moment. It is enough that as many of them can come next as there are
//! leftovers in the way.

use super::{Frontier, Object, Order, Pair, Timing, Wait};
use crate::objects::prefix::Prefix;
use crate::objects::spec::Action;
use crate::objects::{Step, returned};
use foldhash::fast::FixedState;
use std::collections::{HashMap, VecDeque};

pub(in crate::objects) struct Queue<'a> {
    history: &'a Prefix<'a>,
    roles: Vec<Role>,
    /// The unanswered dequeues, in the order of their calls.
    unanswered: Vec<Timing>,
    /// The remaining enqueues, each with the timing of its dequeue, and the remaining dequeues that found no value.
    exits: Frontier,
    /// The values in the queue, apart from leftovers.
    values: VecDeque<Queued>,
    /// The enqueues of leftovers that were taken, in order.
    leftovers: Vec<usize>,
    /// For each enqueue that was taken, the number of earlier leftovers.
    leftovers_ahead: Vec<usize>,
}

#[derive(Clone, Copy)]
struct Queued {
    enqueue: usize,
    dequeue: usize,
}

#[derive(Clone, Copy)]
enum Role {
    Enqueue(Queued),
    Dequeue(Queued),
    /// An answered dequeue that found no value.
    Empty,
    /// The enqueue of a leftover. If it is unanswered, no step waits for it.
    Leftover,
    UnansweredDequeue,
}

impl<'a> Queue<'a> {
    /// Returns `None` unless each value is enqueued once, and dequeued at most once.
    pub(in crate::objects) fn of(history: &'a Prefix<'a>, steps: &[Step<Action>]) -> Option<Self> {
        let mut roles = vec![Role::Leftover; steps.len()];
        let mut enqueues: HashMap<_, _, FixedState> = HashMap::default();
        for (enqueue, step) in steps.iter().enumerate() {
            if let Action::Enqueue(value) = step.action
                && enqueues.insert(value, enqueue).is_some()
            {
                return None;
            }
        }

        let mut unanswered = Vec::new();
        let mut exits = Frontier::default();
        for (dequeue, &Step { index, action }) in steps.iter().enumerate() {
            let Action::Dequeue(value) = action else { continue };
            let timing = Timing::of(history, index);
            if returned(history, index).is_none() {
                roles[dequeue] = Role::UnansweredDequeue;
                unanswered.push(timing);
            } else if value.is_nil() {
                roles[dequeue] = Role::Empty;
                exits.set(dequeue, timing, true);
            } else {
                let queued = Queued { enqueue: enqueues.remove(value)?, dequeue };
                roles[queued.enqueue] = Role::Enqueue(queued);
                roles[dequeue] = Role::Dequeue(queued);
                exits.set(queued.enqueue, timing, true);
            }
        }
        let leftovers_ahead = vec![0; steps.len()];
        Some(Self {
            history,
            roles,
            unanswered,
            exits,
            values: VecDeque::new(),
            leftovers: Vec::new(),
            leftovers_ahead,
        })
    }

    /// Returns a wait if too few unanswered dequeues can remove the `count` leftovers that precede the step `later`.
    fn wait_for_removal(&self, count: usize, later: usize, order: &Order) -> Option<Wait> {
        let &(deadline, urgent) = order.remaining.returns.first()?;
        // A dequeue that was called at an earlier instant cannot wait for its own process either.
        let now = self.history.instant(deadline);
        let mut available = self.unanswered.partition_point(|it| self.history.instant(it.invoked) < now);
        let mut steps = Vec::new();
        for &timing in &self.unanswered[available..] {
            if available >= count {
                break;
            }
            order.spend(1);
            if deadline < timing.invoked {
                steps.push(urgent);
                break;
            }
            match order.remaining.before(timing) {
                Some(earlier) => steps.push(earlier),
                None => available += 1,
            }
        }
        (available < count).then(|| Wait { steps, given: self.leftovers_before(available + 1, later, order) })
    }

    fn leftovers_before(&self, count: usize, later: usize, order: &Order) -> Vec<Pair> {
        if order.explains { self.leftovers[..count].iter().map(|&it| [it, later]).collect() } else { Vec::new() }
    }
}

impl Object for Queue<'_> {
    fn wait(&self, step: usize, order: &Order) -> Option<Wait> {
        match self.roles[step] {
            // Values enter the queue in the order in which they leave it, and none stays across an empty result.
            Role::Enqueue(Queued { dequeue, .. }) => self.exits.before(order.timings[dequeue]).map(Wait::always),
            Role::Leftover => {
                let count = self.leftovers.len();
                let removed = self.unanswered.get(count).map_or(usize::MAX, |timing| timing.invoked);
                let earlier = self.exits.returning_before(removed)?;
                Some(Wait { steps: vec![earlier], given: self.leftovers_before(count, step, order) })
            }
            Role::Dequeue(Queued { enqueue, .. }) if !order.is_taken(enqueue) => Some(Wait::always(enqueue)),
            Role::Dequeue(Queued { enqueue, .. }) => match self.values.front() {
                Some(first) if first.dequeue != step => Some(Wait::given([first.enqueue, enqueue], first.dequeue)),
                _ => self.wait_for_removal(self.leftovers_ahead[enqueue], enqueue, order),
            },
            Role::Empty => match self.values.front() {
                Some(first) => Some(Wait::given([first.enqueue, step], first.dequeue)),
                None => self.wait_for_removal(self.leftovers.len(), step, order),
            },
            Role::UnansweredDequeue => None,
        }
    }

    fn set_taken(&mut self, step: usize, is_taken: bool, order: &Order) {
        match self.roles[step] {
            Role::Enqueue(queued) => {
                self.exits.set(step, order.timings[queued.dequeue], !is_taken);
                if is_taken {
                    self.leftovers_ahead[step] = self.leftovers.len();
                    self.values.push_back(queued);
                } else {
                    self.values.pop_back();
                }
            }
            Role::Dequeue(_) if is_taken => _ = self.values.pop_front(),
            Role::Dequeue(queued) => self.values.push_front(queued),
            Role::Empty => self.exits.set(step, order.timings[step], !is_taken),
            Role::Leftover if is_taken => self.leftovers.push(step),
            Role::Leftover => _ = self.leftovers.pop(),
            Role::UnansweredDequeue => {}
        }
    }
}
