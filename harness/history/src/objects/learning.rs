//! Searches for a linearization of a queue or a multi-register with unique values. It keeps the order of each process,
//! and needs no copies of the state.
//!
//! Here a wrong choice may show only many steps later, so a depth-first search would try all orders of the steps in
//! between. This search learns from conflicts instead, as a SAT solver does. It takes the step that returns first. If
//! that must *wait* for another step, it takes that one, and so on. If some steps wait only for each other, then the
//! earlier choices that cause these waits cannot all hold. They form a *nogood*. The search goes back to the latest of
//! them, and never makes them all again. An empty nogood shows that there is no order.

mod queue;
mod registers;

pub(super) use queue::Queue;
pub(super) use registers::Registers;

use super::budget::Budget;
use super::lookahead::set_member;
use super::prefix::Prefix;
use super::{Refutation, Step, Verdict, returned};
use crate::Limits;
use foldhash::fast::FixedState;
use std::cell::Cell;
use std::collections::{BTreeSet, HashMap, HashSet};

/// The state of an object. A *step* is an index among the operations of its key.
pub(super) trait Object {
    /// Returns the reason why a step cannot come next, although all that precede it in the history were taken.
    fn wait(&self, step: usize, order: &Order) -> Option<Wait>;

    /// Takes a step, or takes back the last one.
    fn set_taken(&mut self, step: usize, is_taken: bool, order: &Order);
}

/// A fact about a step: in each valid order that has the pairs `given`, it follows at least one of `steps`.
pub(super) struct Wait {
    /// None of them was taken, and every valid order can be assumed to have them.
    steps: Vec<usize>,
    /// The current order has them all. They may be left out unless it [explains](Order::explains).
    given: Vec<Pair>,
}

/// A step, and one that comes later.
type Pair = [usize; 2];

/// The steps that were taken, and those that remain.
pub(super) struct Order {
    timings: Vec<Timing>,
    taken: Vec<usize>,
    /// The index of each step in `taken`, or `usize::MAX`.
    ranks: Vec<usize>,
    remaining: Frontier,
    /// Whether the waits are needed for a nogood.
    explains: bool,
    /// Number of waits and pairs that were examined since the budget was last charged.
    work: Cell<usize>,
}

/// The place of an operation in the order of the history.
#[derive(Clone, Copy)]
pub(super) struct Timing {
    pub(super) invoked: usize,
    pub(super) returned: Option<usize>,
    /// Its process and its turn.
    turn: Option<(usize, u32)>,
}

/// A set of steps with timings, which finds a member that precedes an operation.
#[derive(Default)]
struct Frontier {
    /// Each answered member, after the position of its return.
    returns: BTreeSet<(usize, usize)>,
    /// Each answered member, after its process and its turn.
    turns: BTreeSet<(usize, u32, usize)>,
}

struct Search<T> {
    object: T,
    order: Order,
    nogoods: Vec<Vec<Pair>>,
    /// For a step, the nogoods in which it is the earlier one of a pair.
    watched: HashMap<usize, Vec<usize>, FixedState>,
}

/// Checks the steps of a key. Returns `None` if the budget is spent. `explain` takes the operations of a conflict, and
/// the one that returns first.
pub(super) fn check<A>(
    history: &Prefix,
    steps: &[Step<A>],
    object: impl Object,
    explain: fn(&Prefix, &[usize], usize) -> Refutation,
    mut budget: Budget,
    limits: &Limits,
) -> Option<Verdict> {
    let order = Order::of(history, steps);
    let mut search = Search { object, order, nogoods: Vec::new(), watched: HashMap::default() };
    // The latest return that met a conflict, and the steps of that conflict.
    let mut furthest = (0, Vec::new());
    while let Some(&(deadline, urgent)) = search.order.remaining.returns.first() {
        if let Err(reason) = limits.advance(1) {
            return Some(Err(reason));
        }
        budget.spend(search.order.work.take(), search.order.remaining.returns.len())?;
        let waiting = match search.follow_waits(urgent, &mut Vec::new()) {
            Ok(free) => {
                search.take(free);
                continue;
            }
            Err(waiting) => waiting,
        };

        // The steps that only lead to a cycle of waits are no part of its cause.
        let nogood = search.nogood(waiting[waiting.len() - 1]);
        if deadline >= furthest.0 {
            furthest = (deadline, waiting);
        }
        if nogood.is_empty() {
            let shown: Vec<_> = furthest.1.iter().take(SHOWN).map(|&step| steps[step].index).collect();
            return Some(Ok(Some(explain(history, &shown, shown[0]))));
        }
        search.learn(nogood);
    }
    Some(Ok(None))
}

impl<T: Object> Search<T> {
    /// Follows the waits from `start` to a step that can come next. If there is none, returns all steps that it has
    /// reached, beginning with `start`. Adds the pairs that cause the waits to `given`.
    fn follow_waits(&self, start: usize, given: &mut Vec<Pair>) -> Result<usize, Vec<usize>> {
        let mut waiting = Vec::new();
        let mut seen: HashSet<_, FixedState> = HashSet::default();
        let mut stack = vec![start];
        while let Some(step) = stack.pop() {
            if seen.contains(&step) {
                continue;
            }
            let Some(wait) = self.wait(step) else { return Ok(step) };
            self.order.spend(wait.steps.len() + wait.given.len());
            seen.insert(step);
            waiting.push(step);
            stack.extend(wait.steps);
            given.extend(wait.given);
        }
        Err(waiting)
    }

    fn wait(&self, step: usize) -> Option<Wait> {
        self.order.spend(1);
        if let Some(earlier) = self.order.remaining.before(self.order.timings[step]) {
            return Some(Wait::always(earlier));
        }
        self.object.wait(step, &self.order).or_else(|| {
            self.watched.get(&step)?.iter().find_map(|&nogood| self.order.completing(step, &self.nogoods[nogood]))
        })
    }

    /// Returns the choices because of which a step waits for ever.
    fn nogood(&mut self, step: usize) -> Vec<Pair> {
        let mut pairs = Vec::new();
        self.order.explains = true;
        let _ = self.follow_waits(step, &mut pairs);
        self.order.explains = false;

        pairs.retain(|&[earlier, later]| !self.order.timings[earlier].precedes(self.order.timings[later]));
        pairs.sort_unstable();
        pairs.dedup();
        pairs
    }

    /// Keeps a nogood, and goes back until its latest choice is open again.
    fn learn(&mut self, nogood: Vec<Pair>) {
        self.order.spend(COST_OF_STORED_PAIR * nogood.len());
        let mut latest = 0;
        for pairs in nogood.chunk_by(|one, other| one[0] == other[0]) {
            let earlier = pairs[0][0];
            self.watched.entry(earlier).or_default().push(self.nogoods.len());
            latest = latest.max(self.order.ranks[earlier]);
        }
        self.nogoods.push(nogood);

        for step in self.order.taken.split_off(latest).into_iter().rev() {
            self.order.ranks[step] = usize::MAX;
            self.order.remaining.set(step, self.order.timings[step], true);
            self.object.set_taken(step, false, &self.order);
        }
    }

    fn take(&mut self, step: usize) {
        self.order.ranks[step] = self.order.taken.len();
        self.order.taken.push(step);
        self.order.remaining.set(step, self.order.timings[step], false);
        self.object.set_taken(step, true, &self.order);
    }
}

impl Wait {
    /// Returns a wait that depends on no choice.
    fn always(step: usize) -> Self {
        Self { steps: vec![step], given: Vec::new() }
    }

    fn given(pair: Pair, step: usize) -> Self {
        Self { steps: vec![step], given: vec![pair] }
    }
}

impl Order {
    fn of<A>(history: &Prefix, steps: &[Step<A>]) -> Self {
        let timings: Vec<_> = steps.iter().map(|step| Timing::of(history, step.index)).collect();
        let mut remaining = Frontier::default();
        for (step, &timing) in timings.iter().enumerate() {
            remaining.set(step, timing, true);
        }
        let ranks = vec![usize::MAX; steps.len()];
        Self { timings, taken: Vec::new(), ranks, remaining, explains: false, work: Cell::new(0) }
    }

    fn is_taken(&self, step: usize) -> bool {
        self.ranks[step] != usize::MAX
    }

    /// Returns a wait if the step would make all pairs of a nogood hold.
    fn completing(&self, step: usize, nogood: &[Pair]) -> Option<Wait> {
        let would_hold = |&[earlier, later]: &Pair| {
            self.spend(1);
            if earlier == step { !self.is_taken(later) } else { self.ranks[earlier] < self.ranks[later] }
        };
        if !nogood.iter().all(would_hold) {
            return None;
        }
        let (own, given): (Vec<Pair>, _) = nogood.iter().partition(|pair| pair[0] == step);
        Some(Wait { steps: own.into_iter().map(|[_, later]| later).collect(), given })
    }

    fn spend(&self, work: usize) {
        self.work.update(|spent| spent + work);
    }
}

impl Timing {
    pub(super) fn of(history: &Prefix, index: usize) -> Self {
        let operation = &history.operations()[index];
        let turn = history.turn(index).map(|turn| (operation.process(), turn));
        Self { invoked: operation.invoked(), returned: returned(history, index), turn }
    }

    fn precedes(self, other: Self) -> bool {
        let has_earlier_turn =
            self.turn.zip(other.turn).is_some_and(|(own, other)| own.0 == other.0 && own.1 < other.1);
        self.returned.is_some_and(|returned| returned < other.invoked || has_earlier_turn)
    }
}

impl Frontier {
    fn set(&mut self, step: usize, timing: Timing, is_member: bool) {
        let Some(returned) = timing.returned else { return };
        set_member(&mut self.returns, (returned, step), is_member);
        if let Some((process, turn)) = timing.turn {
            set_member(&mut self.turns, (process, turn, step), is_member);
        }
    }

    /// Returns a member that precedes an operation.
    fn before(&self, timing: Timing) -> Option<usize> {
        self.returning_before(timing.invoked).or_else(|| {
            let (process, turn) = timing.turn?;
            self.turns.range((process, 0, 0)..(process, turn, 0)).next().map(|&(.., step)| step)
        })
    }

    fn returning_before(&self, position: usize) -> Option<usize> {
        let &(returned, step) = self.returns.first()?;
        (returned < position).then_some(step)
    }
}

/// The work for which a pair of a nogood counts, so that the budget also bounds the memory.
const COST_OF_STORED_PAIR: usize = 16;
/// Largest number of operations in an explanation.
const SHOWN: usize = 24;
