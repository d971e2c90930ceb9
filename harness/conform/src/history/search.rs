//! The search for an order of some operations of a history.

use super::visited::{Flags, Visit, Visited};
use super::{History, Obstacle, OperationId, Sequential, Stuck};
use std::collections::BTreeSet;

/// An operation as the search takes it: that of the history, or one of which less is asked.
#[derive(Clone, Copy, Debug)]
pub(super) struct SearchOp {
    /// Its index in the history.
    pub(super) operation: usize,
    pub(super) invoked: usize,
    /// When it was answered; `None` makes it pending.
    pub(super) answered: Option<usize>,
    /// Whether it may as well never have happened.
    pub(super) optional: bool,
}

impl SearchOp {
    /// An operation of a history as it was.
    pub(super) fn of<O, R>(history: &History<O, R>, operation: usize) -> Self {
        let entry = &history.operations[operation];
        let answered = entry.answer.as_ref().map(|answer| answer.at);
        Self { operation, invoked: entry.invoked, answered, optional: false }
    }

    /// Whether it must be in an order that explains everything.
    fn is_required(&self) -> bool {
        self.answered.is_some() && !self.optional
    }
}

/// A depth-first search with its own stack, so that a long history overflows none. It can be stopped and taken up
/// again.
///
/// A read that the object allows is taken at once and for good: whatever else can be ordered can be ordered behind it
/// just as well.
///
/// Pending operations are tried only where no answered one leads on, since most never took effect. There they are
/// tried one alone before two together, so that of two ways to the same state the one with fewer of them comes first:
/// the other then counts as visited.
pub(super) struct Search<'a, S: Sequential> {
    spec: &'a S,
    history: &'a History<S::Operation, S::Response>,
    ops: Vec<SearchOp>,
    /// By piece: whether it reads, and nothing else.
    reads: Vec<bool>,
    plan: Plan,
    remaining: Remaining,
    linearized: Linearized,
    state: S::State,
    visited: Visited<S::State>,
    order: Vec<Step<S::State>>,
    /// The answered piece to try next; none where pending ones are to be tried.
    candidate: Option<Choice>,
    /// Where pending pieces are tried, the last one being where the search is.
    pending_searches: Vec<PendingSearch>,
    /// The order with the most answered operations that was met, and how many these are.
    longest: (usize, Vec<usize>),
}

/// What is tried next: a piece, or that it never happened.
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

/// A choice that was made, and what it changed.
struct Step<T> {
    choice: Choice,
    why: Reason,
    /// The state before, if it is another one.
    before: Option<T>,
    explained: usize,
    flags: Flags,
}

/// Why a choice was made.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reason {
    /// To see where it leads. Others are tried after it.
    Tried,
    /// It is a read, and nothing else needs to be tried in its place.
    Read,
    /// It is pending, and no answered one leads on.
    Pending,
}

/// Where no answered piece leads on, with the orders of pending ones that lead to different states from there.
struct PendingSearch {
    /// The length of the order there.
    base: usize,
    /// Shorter ones before longer ones.
    orders: Vec<Vec<usize>>,
    /// The one behind which others are tried, and the last that was.
    at: usize,
    tried: Option<usize>,
}

/// Where the search is after a further step.
#[derive(Clone, Copy, PartialEq, Eq)]
enum StepResult {
    /// Where every answer is explained.
    Explained,
    /// In a new configuration.
    New,
    /// Where it was, or where it was before that.
    Known,
    /// Where it was: a new configuration is next, but the budget is used up.
    OutOfBudget,
    /// Nowhere: all was tried.
    Exhausted,
}

impl<'a, S: Sequential> Search<'a, S> {
    pub(super) fn new(spec: &'a S, history: &'a History<S::Operation, S::Response>, mut ops: Vec<SearchOp>) -> Self {
        let only_reads = |op: &SearchOp| {
            let entry = &history.operations[op.operation];
            spec.only_reads(&entry.input, entry.response().filter(|_| op.answered.is_some()))
        };
        // What reads and need not happen makes no difference.
        ops.retain(|op| op.is_required() || !only_reads(op));
        sort_by_invocation(&mut ops);
        let reads = ops.iter().map(only_reads).collect();
        let plan = Plan::of(&ops);
        let mut search = Self {
            spec,
            history,
            reads,
            remaining: Remaining::of(&ops),
            linearized: Linearized { explained: 0, flags: Flags::none(plan.slots), pending: Vec::new(), answered: 0 },
            ops,
            plan,
            state: spec.initial(),
            visited: Visited::default(),
            order: Vec::new(),
            candidate: None,
            pending_searches: Vec::new(),
            longest: (0, Vec::new()),
        };
        search.read();
        search.candidate = search.first_of(ANSWERED).map(Choice::takes);
        search
    }

    /// Goes on until it is known whether there is an order, or as many further configurations were visited as the
    /// budget allows; what it uses up is taken from the budget.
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
        let result = self.step(choice, Reason::Tried, budget);
        if result == StepResult::Known {
            self.candidate = self.following(choice);
        }
        result
    }

    /// No answered piece leads on. Tries the next pending one, or goes back when there is none.
    fn try_pending(&mut self, budget: &mut u64) -> StepResult {
        self.record_longest();
        if !self.is_in_pending_search() {
            if self.order.last().is_some_and(|step| step.why == Reason::Pending) {
                // It is the end of an order of the last place, whose turn comes when all shorter ones were tried.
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
            let result = self.step(Choice::takes(op), Reason::Pending, budget);
            if result != StepResult::OutOfBudget {
                pending_search.tried = next;
            }
            // Where a read came next there is a place of its own.
            if result == StepResult::New && self.order.last().is_some_and(|step| step.why == Reason::Pending) {
                pending_search.orders.push([&pending_search.orders[pending_search.at][..], &[op]].concat());
            }
            result
        } else {
            self.undo_to(pending_search.base);
            (pending_search.at, pending_search.tried) = (pending_search.at + 1, None);
            let Some(order) = pending_search.orders.get(pending_search.at) else { return self.backtrack() };
            for &op in order {
                self.take_again(op, Reason::Pending);
            }
            StepResult::Known
        };
        self.pending_searches.push(pending_search);
        result
    }

    /// Whether the configuration is the one from which pending pieces are being tried.
    fn is_in_pending_search(&self) -> bool {
        self.pending_searches.last().is_some_and(|pending_search| {
            self.order.len() == pending_search.base + pending_search.orders[pending_search.at].len()
        })
    }

    /// Goes back to where something else can be tried.
    fn backtrack(&mut self) -> StepResult {
        while let Some((choice, why)) = self.undo() {
            match why {
                Reason::Read => {}
                Reason::Pending => return StepResult::Known,
                Reason::Tried => {
                    self.candidate = self.following(choice);
                    return StepResult::Known;
                }
            }
        }
        StepResult::Exhausted
    }

    /// Takes a piece and whatever can be read then, if that is allowed and leads to a new configuration.
    fn step(&mut self, choice: Choice, why: Reason, budget: &mut u64) -> StepResult {
        let Some(next) = self.outcome(choice) else { return StepResult::Known };
        let length = self.order.len();
        self.take(choice, Some(next), why);
        self.read();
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

    /// Why there is no order, once that is known. Pieces may not be optional.
    ///
    /// After a prefix with the most answered operations no answered one is allowed: it would have been visited, now or
    /// before, with one more answered operation. So whatever is allowed there is pending.
    pub(super) fn stuck(mut self) -> Stuck {
        let prefix = std::mem::take(&mut self.longest.1);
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

    /// The state after a piece, if the object allows it now.
    fn after(&self, op: usize) -> Option<S::State> {
        let SearchOp { operation, answered, .. } = self.ops[op];
        let operation = &self.history.operations[operation];
        self.spec.after(&self.state, &operation.input, answered.and_then(|_| operation.response()))
    }

    /// Where a choice leads; `None` where it is not allowed, or is of no use.
    fn outcome(&self, Choice { op, skips }: Choice) -> Option<S::State> {
        // A read that is allowed was taken before.
        if skips || self.reads[op] {
            return skips.then(|| self.state.clone());
        }
        let next = self.after(op)?;
        // What changes nothing and need not happen is left for later.
        (self.ops[op].is_required() || next != self.state).then_some(next)
    }

    /// Takes all reads that are allowed. What was not allowed before is not allowed now, so one look at each is enough,
    /// although further ones come within reach.
    fn read(&mut self) {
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
        let (explained, flags) = (self.linearized.explained, self.linearized.flags.clone());
        self.remaining.unlink(choice.op);
        self.linearized.insert(choice.op, &self.plan);
        self.order.push(Step { choice, why, before, explained, flags });
    }

    /// Takes a piece as it was taken before.
    fn take_again(&mut self, op: usize, why: Reason) {
        let next = self.after(op).expect("the search has taken this step before, and the object is deterministic");
        self.take(Choice::takes(op), Some(next), why);
    }

    /// Takes back the last step.
    fn undo(&mut self) -> Option<(Choice, Reason)> {
        let Step { choice, why, before, explained, flags } = self.order.pop()?;
        if let Some(before) = before {
            self.state = before;
        }
        self.linearized.remove(choice.op, &self.plan);
        (self.linearized.explained, self.linearized.flags) = (explained, flags);
        self.remaining.link(choice.op);
        Some((choice, why))
    }

    fn undo_to(&mut self, length: usize) {
        while self.order.len() > length {
            self.undo();
        }
    }

    /// Orders are compared where they end, not at every step, so that a long one is not copied again and again.
    /// Pending operations at the end explain no response, so they are no part of it.
    fn record_longest(&mut self) {
        if self.linearized.answered > self.longest.0 {
            let answered = |step: &Step<S::State>| self.ops[step.choice.op].answered.is_some();
            let last = self.order.iter().rposition(answered).unwrap_or_default();
            let ops = self.order[..=last].iter().map(|step| step.choice.op);
            self.longest = (self.linearized.answered, ops.collect());
        }
    }

    /// When the first response that is not explained happened. What was invoked after it cannot take effect before it.
    fn deadline(&self) -> Option<usize> {
        self.ops[*self.plan.responders.get(self.linearized.explained)?].answered
    }

    /// The answered piece to try after this one, which is left.
    fn following(&self, Choice { op, skips }: Choice) -> Option<Choice> {
        if self.ops[op].optional && !skips {
            return Some(Choice { op, skips: true });
        }
        self.candidate(self.remaining.next[op]).map(Choice::takes)
    }

    fn first_of(&self, list: usize) -> Option<usize> {
        self.candidate(self.remaining.next[self.ops.len() + list])
    }

    /// The piece, if it can come next by its time. The head of a list is none.
    fn candidate(&self, op: usize) -> Option<usize> {
        let deadline = self.deadline()?;
        (self.ops.get(op)?.invoked < deadline).then_some(op)
    }
}

/// A function without type parameters, so that the sort is compiled once.
fn sort_by_invocation(ops: &mut [SearchOp]) {
    ops.sort_by_key(|op| op.invoked);
}

/// What is known of the pieces before the search.
struct Plan {
    /// The answered pieces in the order of their responses.
    responders: Vec<usize>,
    /// By piece: a number that it shares with none that overlaps with it; `None` of a pending one.
    slot: Vec<Option<usize>>,
    slots: usize,
}

impl Plan {
    /// The pieces are in the order of their invocations.
    fn of(ops: &[SearchOp]) -> Self {
        let mut responders: Vec<usize> = (0..ops.len()).filter(|&op| ops[op].answered.is_some()).collect();
        responders.sort_by_key(|&op| ops[op].answered);
        let (mut slot, mut slots, mut free) = (vec![None; ops.len()], 0, Vec::new());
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

/// The pieces that are in the order.
///
/// Up to the first response that is not explained, all that were answered are in it. So which answered ones are is
/// told by the number of the responses before that one, and by a flag for each that is under way at it.
struct Linearized {
    explained: usize,
    flags: Flags,
    /// Those without an answer, in ascending order.
    pending: Vec<usize>,
    /// How many have an answer.
    answered: usize,
}

impl Linearized {
    fn insert(&mut self, op: usize, plan: &Plan) {
        let Some(slot) = plan.slot[op] else {
            let index = self.pending.partition_point(|&other| other < op);
            return self.pending.insert(index, op);
        };
        self.answered += 1;
        self.flags.raise(slot);
        // A flag is of whoever has its slot while this response is awaited.
        let awaited = |explained: usize| plan.responders.get(explained).and_then(|&next| plan.slot[next]);
        while let Some(slot) = awaited(self.explained)
            && self.flags.lower(slot)
        {
            self.explained += 1;
        }
    }

    /// All but what a step keeps of its own.
    fn remove(&mut self, op: usize, plan: &Plan) {
        if plan.slot[op].is_some() {
            self.answered -= 1;
        } else {
            self.pending.retain(|&other| other != op);
        }
    }
}

/// The pieces that are not in the order yet, each in one of two lists by the time of its invocation.
///
/// The lists are doubly linked over arrays. A piece that is unlinked keeps its own links, so to put pieces back in the
/// reverse order restores everything (Knuth's dancing links).
struct Remaining {
    /// By piece, and after the pieces one head for each list. A list is a ring through its head.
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
