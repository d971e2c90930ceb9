//! Searches for a linearization of some operations of a history.

use super::visited::{Flags, Visit, Visited};
use super::{History, Obstacle, OperationId, Sequential, Stuck};
use std::collections::BTreeSet;
use std::sync::Arc;

/// An operation as the search sees it. Minimisation may relax its times or make it optional.
#[derive(Clone, Copy, Debug)]
pub(super) struct SearchOp {
    /// Its index in the history.
    pub(super) operation: usize,
    pub(super) invoked: usize,
    /// Time of the response; `None` makes the operation pending.
    pub(super) answered: Option<usize>,
    /// Whether an order may omit it, even if it has a response.
    pub(super) optional: bool,
}

impl SearchOp {
    /// Returns an operation with its recorded times.
    pub(super) fn of<O, R>(history: &History<O, R>, operation: usize) -> Self {
        let entry = &history.operations[operation];
        let answered = entry.answer.as_ref().map(|answer| answer.at);
        Self { operation, invoked: entry.invoked, answered, optional: false }
    }

    /// Returns whether every linearization must contain it.
    fn is_required(&self) -> bool {
        self.answered.is_some() && !self.optional
    }
}

/// A resumable depth-first search. It has its own stack, so a long history cannot overflow the thread's.
///
/// An allowed read is taken at once and without alternatives, since any order of the other operations is also valid
/// after it.
///
/// Pending operations are tried only if no completed one leads further, since most never took effect. Shorter sequences
/// of them are tried first. So a state is first reached with the fewest pending operations, and counts as visited for
/// more.
pub(super) struct Search<'a, S: Sequential> {
    spec: &'a S,
    history: &'a History<S::Operation, S::Response>,
    ops: Vec<SearchOp>,
    /// Whether each operation is read-only.
    reads: Vec<bool>,
    plan: Plan,
    remaining: Remaining,
    linearized: Linearized,
    state: S::State,
    visited: Visited<S::State>,
    order: Vec<Step<S::State>>,
    /// The completed operation to try next; `None` if pending ones are being tried.
    candidate: Option<Choice>,
    /// Stack of the searches among pending operations. The last one is current.
    pending_searches: Vec<PendingSearch>,
    /// The order with the most completed operations so far.
    longest: Vec<usize>,
    /// Number of completed operations in `longest`.
    most_answered: usize,
    /// Length of a common prefix of `order` and `longest`.
    common: usize,
}

/// A branch of the search: an operation takes effect, or is skipped.
#[derive(Clone, Copy)]
struct Choice {
    op: usize,
    skips: bool,
}

impl Choice {
    fn takes(op: usize) -> Self {
        Self { op, skips: false }
    }
}

/// A choice, with the data to undo it.
struct Step<T> {
    choice: Choice,
    why: Reason,
    /// The previous state, if it was replaced.
    before: Option<T>,
    explained: usize,
    flags: Flags,
}

/// The reason for a choice.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reason {
    /// One of several alternatives. The others are tried on backtracking.
    Tried,
    /// An allowed read, which needs no alternative.
    Read,
    /// A pending operation, tried because no completed one leads further.
    Pending,
}

/// A breadth-first search among pending operations, from a configuration in which no completed one leads further.
struct PendingSearch {
    /// The length of the order in that configuration.
    base: usize,
    /// The queue of sequences of pending operations that can follow it, shortest first.
    orders: Vec<Vec<usize>>,
    /// Index of the order that is being extended, and the last operation that was tried after it.
    at: usize,
    tried: Option<usize>,
}

/// Result of one step of the search.
#[derive(Clone, Copy, PartialEq, Eq)]
enum StepResult {
    /// Every response is explained.
    Explained,
    /// A new configuration was reached.
    New,
    /// The search stayed in its configuration, or backtracked.
    Known,
    /// The next configuration is new, but the budget is spent. The search did not move.
    OutOfBudget,
    /// All alternatives were tried.
    Exhausted,
}

impl<'a, S: Sequential> Search<'a, S> {
    pub(super) fn new(spec: &'a S, history: &'a History<S::Operation, S::Response>, mut ops: Vec<SearchOp>) -> Self {
        let only_reads = |op: &SearchOp| {
            let entry = &history.operations[op.operation];
            spec.only_reads(&entry.input, if op.answered.is_some() { entry.response() } else { None })
        };
        // A read that is not required cannot affect the verdict.
        ops.retain(|op| op.is_required() || !only_reads(op));
        sort_by_invocation(&mut ops);
        let reads = ops.iter().map(only_reads).collect();
        let plan = Plan::of(&ops);
        let mut search = Self {
            spec,
            history,
            reads,
            remaining: Remaining::of(&ops),
            linearized: Linearized { explained: 0, flags: Flags::none(plan.slots), pending: [].into(), answered: 0 },
            ops,
            plan,
            state: spec.initial(),
            visited: Visited::default(),
            order: Vec::new(),
            candidate: None,
            pending_searches: Vec::new(),
            longest: Vec::new(),
            most_answered: 0,
            common: 0,
        };
        search.take_reads();
        search.candidate = search.first_of(ANSWERED).map(Choice::takes);
        search
    }

    /// Continues the search, and returns whether there is an order. Subtracts the new configurations from the budget,
    /// and returns `None` if that is spent.
    pub(super) fn run(&mut self, budget: &mut u64) -> Option<bool> {
        if self.deadline().is_none() {
            return Some(true);
        }
        loop {
            let result = match self.candidate {
                Some(choice) => self.try_answered(choice, budget),
                None => self.try_pending(budget),
            };
            match result {
                StepResult::Explained => return Some(true),
                StepResult::New => self.candidate = self.first_of(ANSWERED).map(Choice::takes),
                StepResult::Known => {}
                StepResult::OutOfBudget => return None,
                StepResult::Exhausted => return Some(false),
            }
        }
    }

    fn try_answered(&mut self, choice: Choice, budget: &mut u64) -> StepResult {
        let result = self.try_choice(choice, Reason::Tried, budget);
        if result == StepResult::Known {
            self.candidate = self.next_choice(choice);
        }
        result
    }

    /// Tries the next pending operation, or backtracks if there is none. Called when no completed operation leads
    /// further.
    fn try_pending(&mut self, budget: &mut u64) -> StepResult {
        self.record_longest();
        if !self.is_in_pending_search() {
            if self.order.last().is_some_and(|step| step.why == Reason::Pending) {
                // The current pending search has queued this order, and extends it after all shorter ones.
                self.undo();
            } else if self.first_of(PENDING).is_none() {
                return self.backtrack();
            } else {
                self.pending_searches.push(PendingSearch {
                    base: self.order.len(),
                    orders: vec![Vec::new()],
                    at: 0,
                    tried: None,
                });
            }
        }
        let Some(mut pending_search) = self.pending_searches.pop() else { return StepResult::Exhausted };
        let next = pending_search
            .tried
            .map_or_else(|| self.first_of(PENDING), |tried| self.candidate(self.remaining.next[tried]));
        let result = if let Some(op) = next {
            let result = self.try_choice(Choice::takes(op), Reason::Pending, budget);
            if result != StepResult::OutOfBudget {
                pending_search.tried = next;
            }
            // Queue the longer order, unless the operation enabled a read: then a new pending search starts there.
            if result == StepResult::New && self.order.last().is_some_and(|step| step.why == Reason::Pending) {
                pending_search.orders.push([&pending_search.orders[pending_search.at][..], &[op]].concat());
            }
            result
        } else {
            self.undo_to(pending_search.base);
            pending_search.at += 1;
            pending_search.tried = None;
            let Some(order) = pending_search.orders.get(pending_search.at) else { return self.backtrack() };
            for &op in order {
                self.take_again(op, Reason::Pending);
            }
            StepResult::Known
        };
        self.pending_searches.push(pending_search);
        result
    }

    /// Returns whether the current configuration is the one that the last pending search extends.
    fn is_in_pending_search(&self) -> bool {
        self.pending_searches.last().is_some_and(|pending_search| {
            self.order.len() == pending_search.base + pending_search.orders[pending_search.at].len()
        })
    }

    /// Backtracks to the latest choice with an alternative.
    fn backtrack(&mut self) -> StepResult {
        while let Some((choice, why)) = self.undo() {
            match why {
                Reason::Read => {}
                Reason::Pending => return StepResult::Known,
                Reason::Tried => {
                    self.candidate = self.next_choice(choice);
                    return StepResult::Known;
                }
            }
        }
        StepResult::Exhausted
    }

    /// Takes an operation and the reads that it enables, if it is allowed and leads to a new configuration.
    fn try_choice(&mut self, choice: Choice, why: Reason, budget: &mut u64) -> StepResult {
        let Some(next) = self.state_after_choice(choice) else { return StepResult::Known };
        let length = self.order.len();
        self.take(choice, Some(next), why);
        self.take_reads();
        if self.deadline().is_none() {
            return StepResult::Explained;
        }
        let Linearized { explained, flags, pending, .. } = &self.linearized;
        match self.visited.visit(*explained, flags, &self.state, pending, *budget > 0) {
            Visit::First => {
                *budget -= 1;
                return StepResult::New;
            }
            Visit::Another => self.undo_to(length),
            Visit::Refused => {
                self.undo_to(length);
                return StepResult::OutOfBudget;
            }
        }
        StepResult::Known
    }

    /// The order that was found.
    pub(super) fn order(&self) -> Vec<OperationId> {
        self.order.iter().filter(|step| !step.choice.skips).map(|step| self.id(step.choice.op)).collect()
    }

    /// Returns the evidence after the search has found no order. No operation may be optional.
    ///
    /// No completed operation is allowed after a longest prefix, or the search would have found a longer one. So every
    /// allowed operation there is pending.
    pub(super) fn stuck(mut self) -> Stuck {
        let prefix = std::mem::take(&mut self.longest);
        self.undo_to(0);
        for &op in &prefix {
            self.take_again(op, Reason::Tried);
        }
        let overdue = self.plan.responders[self.linearized.explained];
        let answered = std::iter::successors(self.first_of(ANSWERED), |&op| self.candidate(self.remaining.next[op]));
        let pending = std::iter::successors(self.first_of(PENDING), |&op| self.candidate(self.remaining.next[op]));
        let next: BTreeSet<usize> = answered.chain(pending).collect();
        let obstacle = |op: usize| if self.after(op).is_some() { Obstacle::Fruitless } else { Obstacle::Refused };
        Stuck {
            prefix: prefix.iter().map(|&op| self.id(op)).collect(),
            overdue: self.id(overdue),
            next: next.into_iter().map(|op| (self.id(op), obstacle(op))).collect(),
        }
    }

    fn id(&self, op: usize) -> OperationId {
        OperationId(self.ops[op].operation)
    }

    /// Returns the state after an operation, if the specification allows it now.
    fn after(&self, op: usize) -> Option<S::State> {
        let SearchOp { operation, answered, .. } = self.ops[op];
        let operation = &self.history.operations[operation];
        self.spec.after(&self.state, &operation.input, answered.and_then(|_| operation.response()))
    }

    /// Returns the state after a choice, or `None` if the choice is not allowed or is useless.
    fn state_after_choice(&self, Choice { op, skips }: Choice) -> Option<S::State> {
        if skips {
            return Some(self.state.clone());
        }
        // A read that is allowed was taken before.
        if self.reads[op] {
            return None;
        }
        let next = self.after(op)?;
        // An operation that is not required is useless here if it leaves the state unchanged.
        (self.ops[op].is_required() || next != self.state).then_some(next)
    }

    /// Takes all allowed reads. Reads do not change the state, so one pass suffices, even though it may bring later
    /// ones within reach.
    fn take_reads(&mut self) {
        let mut next = self.first_of(ANSWERED);
        while let Some(op) = next {
            let following = self.remaining.next[op];
            if self.reads[op] && self.after(op).is_some_and(|after| after == self.state) {
                self.take(Choice::takes(op), None, Reason::Read);
            }
            next = self.candidate(following);
        }
    }

    fn take(&mut self, choice: Choice, next: Option<S::State>, why: Reason) {
        let before = next.map(|next| std::mem::replace(&mut self.state, next));
        let explained = self.linearized.explained;
        let flags = self.linearized.flags.clone();
        self.remaining.unlink(choice.op);
        self.linearized.insert(choice.op, &self.plan);
        self.order.push(Step { choice, why, before, explained, flags });
    }

    /// Repeats an operation that was allowed here before.
    fn take_again(&mut self, op: usize, why: Reason) {
        let next = self.after(op).expect("the search has taken this step before, and the object is deterministic");
        self.take(Choice::takes(op), Some(next), why);
    }

    /// Takes back the last step.
    fn undo(&mut self) -> Option<(Choice, Reason)> {
        let Step { choice, why, before, explained, flags } = self.order.pop()?;
        self.common = self.common.min(self.order.len());
        if let Some(before) = before {
            self.state = before;
        }
        self.linearized.remove(choice.op, &self.plan);
        self.linearized.explained = explained;
        self.linearized.flags = flags;
        self.remaining.link(choice.op);
        Some((choice, why))
    }

    fn undo_to(&mut self, length: usize) {
        while self.order.len() > length {
            self.undo();
        }
    }

    /// Records the current order if it is the longest so far. This is called only at dead ends, and copies only the
    /// steps that have changed. Trailing pending operations explain no response, and are omitted.
    fn record_longest(&mut self) {
        if self.linearized.answered > self.most_answered {
            let answered = |step: &Step<S::State>| self.ops[step.choice.op].answered.is_some();
            let last = self.order.iter().rposition(answered).unwrap_or_default();
            self.longest.truncate(self.common);
            self.longest.extend(self.order[self.common..=last].iter().map(|step| step.choice.op));
            self.most_answered = self.linearized.answered;
            self.common = last + 1;
        }
    }

    /// Returns the time of the first unexplained response. Operations invoked later cannot take effect before it.
    fn deadline(&self) -> Option<usize> {
        self.ops[*self.plan.responders.get(self.linearized.explained)?].answered
    }

    /// Returns the next choice among the completed operations.
    fn next_choice(&self, Choice { op, skips }: Choice) -> Option<Choice> {
        if self.ops[op].optional && !skips {
            return Some(Choice { op, skips: true });
        }
        self.candidate(self.remaining.next[op]).map(Choice::takes)
    }

    fn first_of(&self, list: usize) -> Option<usize> {
        self.candidate(self.remaining.next[self.ops.len() + list])
    }

    /// Returns the operation if it was invoked early enough to come next. Returns `None` for the head of a list.
    fn candidate(&self, op: usize) -> Option<usize> {
        let deadline = self.deadline()?;
        (self.ops.get(op)?.invoked < deadline).then_some(op)
    }
}

/// Sorts operations by invocation. It has no type parameters, so the sort is compiled once.
fn sort_by_invocation(ops: &mut [SearchOp]) {
    ops.sort_by_key(|op| op.invoked);
}

/// Tables that are computed from the operations before the search.
struct Plan {
    /// The completed operations in the order of their responses.
    responders: Vec<usize>,
    /// Slot of each operation, which no overlapping operation shares; `None` for a pending one.
    slot: Vec<Option<usize>>,
    slots: usize,
}

impl Plan {
    /// Computes the tables for operations that are sorted by invocation.
    fn of(ops: &[SearchOp]) -> Self {
        let mut responders: Vec<usize> = (0..ops.len()).filter(|&op| ops[op].answered.is_some()).collect();
        responders.sort_by_key(|&op| ops[op].answered);
        let mut slot = vec![None; ops.len()];
        let mut slots = 0;
        let mut free = Vec::new();
        let mut ended = responders.iter().peekable();
        for (index, op) in ops.iter().enumerate().filter(|(_, op)| op.answered.is_some()) {
            while let Some(&before) = ended.next_if(|&&other| ops[other].answered < Some(op.invoked)) {
                free.extend(slot[before]);
            }
            slot[index] = free.pop().or_else(|| {
                slots += 1;
                Some(slots - 1)
            });
        }
        Self { responders, slot, slots }
    }
}

/// The set of operations in the current order.
///
/// It contains all operations that returned before the first unexplained response. So the completed ones are encoded by
/// the number of those responses, and by a flag for each operation in progress at that time.
struct Linearized {
    explained: usize,
    flags: Flags,
    /// The pending operations, in ascending order. All configurations that are reached with them share the list.
    pending: Arc<[usize]>,
    /// Number of completed operations.
    answered: usize,
}

impl Linearized {
    fn insert(&mut self, op: usize, plan: &Plan) {
        let Some(slot) = plan.slot[op] else {
            let (before, after) = self.pending.split_at(self.pending.partition_point(|&other| other < op));
            self.pending = before.iter().chain([&op]).chain(after).copied().collect();
            return;
        };
        self.answered += 1;
        self.flags.raise(slot);
        // Pass each response whose operation has taken effect, and clear its flag for the next user of the slot.
        let awaited = |explained: usize| plan.responders.get(explained).and_then(|&next| plan.slot[next]);
        while let Some(slot) = awaited(self.explained)
            && self.flags.lower(slot)
        {
            self.explained += 1;
        }
    }

    /// Removes an operation. The caller restores `explained` and `flags` from its step.
    fn remove(&mut self, op: usize, plan: &Plan) {
        if plan.slot[op].is_some() {
            self.answered -= 1;
        } else {
            let index = self.pending.partition_point(|&other| other < op);
            self.pending = self.pending[..index].iter().chain(&self.pending[index + 1..]).copied().collect();
        }
    }
}

/// The operations that are not yet in the order: a list of completed and a list of pending ones, each sorted by
/// invocation.
///
/// The lists are doubly linked over arrays. An unlinked operation keeps its own links, so relinking in reverse order
/// restores the lists (Knuth's dancing links).
struct Remaining {
    /// Successor of each operation, followed by the head of each list. The lists are circular.
    next: Vec<usize>,
    previous: Vec<usize>,
}

impl Remaining {
    fn of(ops: &[SearchOp]) -> Self {
        let mut previous: Vec<usize> = (0..ops.len() + LISTS).collect();
        let mut next = previous.clone();
        for (index, op) in ops.iter().enumerate() {
            let head = ops.len() + if op.answered.is_some() { ANSWERED } else { PENDING };
            let last = previous[head];
            (next[last], previous[index]) = (index, last);
            (next[index], previous[head]) = (head, index);
        }
        Self { next, previous }
    }

    fn unlink(&mut self, op: usize) {
        let (previous, next) = (self.previous[op], self.next[op]);
        (self.next[previous], self.previous[next]) = (next, previous);
    }

    fn link(&mut self, op: usize) {
        let (previous, next) = (self.previous[op], self.next[op]);
        (self.next[previous], self.previous[next]) = (op, op);
    }
}

/// The lists of [`Remaining`].
const ANSWERED: usize = 0;
const PENDING: usize = 1;
const LISTS: usize = 2;
