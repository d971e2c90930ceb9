//! Finds the points of an execution at which a switch of threads may matter.

use super::steps::{Access, Change, Point, Step, ThreadSet};
use std::collections::{HashMap, HashSet};

/// The facts about a step that follow from the other steps of its execution.
#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct Needs {
    /// Whether a departure at this step may change the result.
    pub switch: bool,
    /// Whether the thread next waits for a futex. std's code before such a wait is not instrumented, and may be what
    /// a notification races with.
    pub precedes_wait: bool,
    /// Whether the thread blocks here in a wait for a futex that has a timeout.
    pub is_timed_wait: bool,
    /// Whether the thread seems to hold a lock. Other threads then mostly block, and show nothing new.
    pub is_in_lock: bool,
}

/// The threads that access an address.
#[derive(Clone, Copy, Default)]
struct Users {
    all: ThreadSet,
    writers: ThreadSet,
}

impl Needs {
    pub(super) fn of(steps: &[Step], unseen_writes: &HashSet<usize>) -> Vec<Self> {
        let mut needs = vec![Self::default(); steps.len()];
        mark_conflicts(steps, unseen_writes, &mut needs);
        mark_locks(steps, &mut needs);
        for (pair, needs) in steps.windows(2).zip(needs.iter_mut().skip(1)) {
            needs.is_timed_wait = matches!(pair[0].point, Point::Wait(_)) && pair[1].timed.contains(pair[1].thread);
        }
        needs
    }
}

/// Marks the accesses that conflict with a later one of another thread. An unseen write may be that of any thread, at
/// any time.
fn mark_conflicts(steps: &[Step], unseen_writes: &HashSet<usize>, needs: &mut [Needs]) {
    let mut later: HashMap<usize, Users> = HashMap::new();
    let mut about_to_wait = ThreadSet::default();
    for (step, needs) in steps.iter().zip(needs).rev() {
        let conflicts = |access: Access| {
            let users = later.get(&access.address).copied().unwrap_or_default();
            let rivals = if access.is_write { users.all } else { users.writers };
            !rivals.without(step.thread).is_empty() || unseen_writes.contains(&access.address)
        };
        needs.precedes_wait = about_to_wait.contains(step.thread);
        needs.switch = match step.point {
            Point::Before { access, .. } => conflicts(access),
            Point::After { access, .. } => needs.precedes_wait || conflicts(access),
            Point::Call | Point::WeakExchange | Point::Wait(_) | Point::Block | Point::Silent => true,
        };

        about_to_wait = about_to_wait.without(step.thread);
        let access = match step.point {
            Point::After { access, .. } => access,
            Point::Wait(address) => {
                about_to_wait = about_to_wait.with(step.thread);
                Access { address, is_write: true }
            }
            _ => continue,
        };
        let users = later.entry(access.address).or_default();
        users.all = users.all.with(step.thread);
        if access.is_write {
            users.writers = users.writers.with(step.thread);
        }
    }
}

/// Marks the steps between a thread's change of an atomic from 0, and its change back to 0 in the same call. This is a
/// guess, so it affects only the order of the search.
fn mark_locks(steps: &[Step], needs: &mut [Needs]) {
    struct Held {
        thread: usize,
        address: usize,
        since: usize,
    }

    let mut held: Vec<Held> = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        match step.point {
            Point::Call => held.retain(|lock| lock.thread != step.thread),
            Point::After { access, change: Change::FromZero } if held.len() < MAX_HELD => {
                held.push(Held { thread: step.thread, address: access.address, since: index });
            }
            Point::After { access, change: Change::ToZero } => {
                let is_released = |lock: &Held| lock.thread == step.thread && lock.address == access.address;
                let Some(position) = held.iter().position(is_released) else { continue };
                for inside in held.swap_remove(position).since..index {
                    needs[inside].is_in_lock |= steps[inside].thread == step.thread;
                }
            }
            _ => {}
        }
    }
}

const MAX_HELD: usize = 64;
