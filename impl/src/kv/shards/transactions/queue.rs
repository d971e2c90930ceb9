//! The requests and prepares that wait for locks at a shard's leader, in the order of their arrival.
//!
//! Only the state machine grants locks. The queue decides when to ask it, so it matters for fairness, not for safety.

use super::locks::Locks;
use super::{Actions, AttemptId, Command, Operation, Prepare, Shard};
use crate::kv::CHECKED_ITEMS;

/// Invariant: there are at most `MOST_WAITERS`. Each is a request or a prepare that may wait, and none waits twice.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Queue(pub(super) Vec<Waiter>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Waiter {
    pub(super) operation: Operation,
    /// Whether the log has the operation again. It keeps its place until it has succeeded.
    pub(super) is_running: bool,
    /// Whether its sender has sent it since the last call of `expire`.
    is_wanted: bool,
}

impl Queue {
    /// Returns whether a new operation would overtake one that waits.
    pub(super) fn blocks(&self, operation: &Operation) -> bool {
        must_follow(&self.0, operation)
    }

    /// Notes that the sender of a waiting operation has repeated it. Returns false if the operation does not wait.
    pub(super) fn renew(&mut self, operation: &Operation) -> bool {
        let Some(position) = self.position(operation) else { return false };
        self.0[position].is_wanted = true;
        true
    }

    /// Drops the operations whose senders have given up or failed, so that they do not fill the queue.
    pub(super) fn expire(&mut self) {
        self.0.retain_mut(|waiter| std::mem::take(&mut waiter.is_wanted) || waiter.is_running);
    }

    /// Lets an operation wait, at its old place if it has one. Returns false if the queue is full.
    pub(super) fn enqueue(&mut self, operation: &Operation) -> bool {
        match self.position(operation) {
            Some(position) => self.0[position].is_running = false,
            None if self.0.len() >= tuned!(Waiters, MOST_WAITERS) => return false,
            None => self.0.push(Waiter { operation: operation.clone(), is_running: false, is_wanted: true }),
        }
        true
    }

    /// Removes an operation. Returns whether it was waiting.
    pub(super) fn remove(&mut self, operation: &Operation) -> bool {
        let Some(position) = self.position(operation) else { return false };
        self.0.remove(position);
        true
    }

    pub(super) fn remove_attempt(&mut self, attempt: AttemptId) {
        self.0.retain(|waiter| attempt_of(&waiter.operation) != Some(attempt));
    }

    /// Gives the log the operations whose turn it is.
    pub(super) fn wake(&mut self, shard: &Shard, actions: &mut Actions) {
        for position in 0..self.0.len() {
            let (earlier, [waiter, ..]) = self.0.split_at_mut(position) else { return };
            let Waiter { operation, is_running, .. } = waiter;
            // A late copy of a prepare must not wait for its own locks.
            let has_locks = attempt_of(operation).is_some_and(|attempt| shard.prepared.contains_key(&attempt));
            if !*is_running && (has_locks || !must_follow(earlier, operation) && !shard.is_locked(&operation.command)) {
                *is_running = true;
                actions.operations.push(operation.clone());
            }
        }
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.0.len() <= MOST_WAITERS, "too many operations wait");
        for (position, Waiter { operation, .. }) in self.0.iter().enumerate().take(CHECKED_ITEMS) {
            let may_wait =
                matches!(operation.command, Command::Execute(_) | Command::Prepare(Prepare { waits: true, .. }));
            assert!(may_wait, "an operation waits that must not");
            assert!(self.position(operation) == Some(position), "an operation waits twice");
        }
    }

    fn position(&self, operation: &Operation) -> Option<usize> {
        let name = |operation: &Operation| (operation.origin, attempt_of(operation));
        self.0.iter().position(|waiter| name(&waiter.operation) == name(operation))
    }
}

/// Returns whether an operation conflicts with an earlier waiter. Requests within the shard keep no locks, so they need
/// not wait for each other.
fn must_follow(earlier: &[Waiter], operation: &Operation) -> bool {
    if earlier.is_empty() {
        return false;
    }
    let needed = Locks::of_command(&operation.command);
    let is_prepare = attempt_of(operation).is_some();
    let mut rivals = earlier.iter().filter(|waiter| is_prepare || attempt_of(&waiter.operation).is_some());
    rivals.any(|waiter| Locks::of_command(&waiter.operation.command).conflict_with(&needed))
}

fn attempt_of(operation: &Operation) -> Option<AttemptId> {
    if let Command::Prepare(prepare) = &operation.command { Some(prepare.attempt) } else { None }
}

/// The number of operations that can wait.
const MOST_WAITERS: usize = 1_024;
