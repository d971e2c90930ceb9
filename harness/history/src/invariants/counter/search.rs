//! Searches for an order of a counter's adds that fits some reads.
//!
//! A state waits at the first completion whose operation has not taken effect. These rules lose no order:
//!
//! - A read takes effect as soon as the counter has its value.
//! - Of the adds with one amount, the one that completes first takes effect first. Unanswered ones come last, and are
//!   only counted.
//! - Unanswered adds take effect only just before a read.
//!
//! The search is best-first. It prefers states that have come far, and counts each use of unanswered adds against
//! them, since a later read may need these adds.

use super::covers::{Cover, Stock, covers};
use crate::Limits;
use foldhash::fast::FixedState;
use std::collections::{BTreeMap, BinaryHeap, HashSet};
use std::rc::Rc;

/// An operation that is `ok`.
#[derive(Clone, Copy)]
pub(super) struct Answered {
    /// Its index in the history.
    pub(super) index: usize,
    pub(super) invoked: usize,
    pub(super) completed: usize,
    /// The amount of an add, or the result of a read.
    pub(super) number: i64,
}

/// The adds that may change a counter.
pub(super) struct Adds {
    answered: Vec<Answered>,
    /// The *classes* of unanswered adds: each amount with the ascending positions of its invocations.
    unanswered: Vec<(i64, Vec<usize>)>,
    /// Whether no amount is negative.
    only_grow: bool,
}

/// The bounds of one search.
#[derive(Clone, Copy)]
pub(super) struct Effort {
    /// Number of searches that gave up before this one.
    round: u32,
    /// Whether each read may use the unanswered adds again. That only adds orders, and leaves far fewer states.
    is_relaxed: bool,
    /// Whether later reads rule out states. That is faster, but the search may then end long before a conflict.
    looks_ahead: bool,
}

/// The result of a search. A position is that of the latest completion that it reached.
pub(super) enum Searched {
    Fits,
    Refuted(usize),
    GaveUp(usize),
}

/// Counts the steps of a search since it last came further.
pub(super) struct Work<'a> {
    limits: &'a Limits,
    steps: u64,
    gives_up_at: u64,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct State {
    /// The index of the next event.
    next: usize,
    value: i128,
    /// The invoked operations that have not taken effect, as ascending indices in [`Search::operations`].
    open: Vec<u32>,
    /// The sum of the unanswered adds that have taken effect.
    spent: i128,
    /// Their number in each class. A relaxed search leaves all at 0.
    used: Rc<[u32]>,
}

/// The successors of a state that are generated together. Most states never need the later kinds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Moves {
    /// The add whose completion is next takes effect.
    Due,
    /// Another acknowledged add takes effect.
    Early,
    /// Unanswered adds lead to the value of a read.
    Unanswered,
}

/// An entry of the queue. The greatest comes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Task {
    /// The index of the state's next event, less the penalties.
    priority: i64,
    /// The index of the state.
    state: usize,
    moves: Moves,
}

/// The greatest [`State::value`] and [`State::spent`] that later reads allow, if the counter only grows.
#[derive(Clone, Copy)]
struct Ceiling {
    value: i128,
    spent: i128,
}

struct Search<'a> {
    adds: &'a Adds,
    effort: Effort,
    /// The reads and the adds of their time, in the order of their completions. Each says whether it is a read.
    operations: Vec<(Answered, bool)>,
    /// The position and the operation of each invocation and completion, in order.
    events: Vec<(usize, u32)>,
    /// The ceiling at each event, or none if the search does not look ahead.
    ceilings: Vec<Ceiling>,
    states: Vec<Rc<State>>,
    visited: HashSet<Rc<State>, FixedState>,
    queue: BinaryHeap<Task>,
    /// The greatest index of a state's next event.
    furthest: usize,
    /// Whether some covers were left out, so that an empty queue refutes nothing.
    is_partial: bool,
    work: Work<'a>,
}

impl Adds {
    /// Takes the unanswered adds as the ascending positions of their invocations, with their amounts.
    pub(super) fn new(mut answered: Vec<Answered>, unanswered: &[(usize, i64)]) -> Self {
        answered.retain(|add| add.number != 0);
        let mut classes = BTreeMap::<_, Vec<_>>::new();
        for &(invoked, amount) in unanswered.iter().filter(|&&(_, amount)| amount != 0) {
            classes.entry(amount).or_default().push(invoked);
        }
        let only_grow = answered.iter().all(|add| add.number > 0) && classes.keys().all(|&amount| amount > 0);
        Self { answered, unanswered: classes.into_iter().collect(), only_grow }
    }

    /// Searches for an order that fits the reads. The error is the reason why a limit ended the search.
    pub(super) fn search(&self, reads: &[Answered], effort: Effort, limits: &Limits) -> Result<Searched, String> {
        let start = reads.iter().map(|read| read.invoked).min().unwrap_or(0);
        let end = reads.iter().map(|read| read.completed).max().unwrap_or(0);
        let earlier = self.answered.iter().filter(|add| add.completed < start);
        let value = earlier.map(|add| i128::from(add.number)).sum();
        let adds = self.answered.iter().filter(|add| add.completed > start && add.invoked < end);
        let mut operations: Vec<_> = adds.map(|&add| (add, false)).chain(reads.iter().map(|&it| (it, true))).collect();
        operations.sort_by_key(|(operation, _)| operation.completed);
        let events = operations.iter().zip(0..).flat_map(|((it, _), at)| [(it.invoked, at), (it.completed, at)]);
        let mut events: Vec<_> = events.collect();
        events.sort_unstable();
        let looks_ahead = effort.looks_ahead && self.only_grow;
        let ceilings = if looks_ahead { ceilings(&operations, &events, value) } else { Vec::new() };
        let mut search = Search {
            adds: self,
            effort,
            operations,
            events,
            ceilings,
            states: Vec::new(),
            visited: HashSet::default(),
            queue: BinaryHeap::new(),
            furthest: 0,
            is_partial: false,
            work: Work { limits, steps: 0, gives_up_at: effort.patience() },
        };
        search.visit(
            State { next: 0, value, open: Vec::new(), spent: 0, used: vec![0; self.unanswered.len()].into() },
            0,
        );
        let searched = search.run();
        if matches!(searched, Searched::GaveUp(_)) {
            limits.advance(0)?;
        }
        Ok(searched)
    }
}

impl Effort {
    pub(super) const FIRST: Self = Self { round: 0, is_relaxed: false, looks_ahead: false };

    pub(super) fn increased(self) -> Self {
        Self { round: self.round + 1, ..self }
    }

    pub(super) fn relaxed(self) -> Self {
        Self { is_relaxed: true, ..self }
    }

    pub(super) fn looking_ahead(self) -> Self {
        Self { looks_ahead: true, ..self }
    }

    /// Returns the number of steps without progress after which the search gives up.
    fn patience(self) -> u64 {
        50_000_u64.saturating_mul(2_u64.saturating_pow(self.round))
    }

    /// Returns the number of covers that are tried for a read.
    fn breadth(self) -> usize {
        2_usize.saturating_pow(self.round + 2)
    }

    /// Returns the number of events for which the search goes back before it uses an unanswered add. No value suits
    /// all histories, so the rounds take turns.
    fn penalty(self) -> i64 {
        [16, 64, 4, 256][self.round as usize % 4]
    }
}

impl Work<'_> {
    /// Returns `None` if the search must give up.
    pub(super) fn step(&mut self) -> Option<()> {
        self.steps += 1;
        if self.steps.is_multiple_of(SLICE) {
            self.limits.advance(SLICE).ok()?;
        }
        (self.steps < self.gives_up_at).then_some(())
    }
}

impl Search<'_> {
    fn run(&mut self) -> Searched {
        while self.furthest < self.events.len() {
            let (position, _) = self.events[self.furthest];
            let Some(task) = self.queue.pop() else {
                return if self.is_partial { Searched::GaveUp(position) } else { Searched::Refuted(position) };
            };
            if self.expand(&task).is_none() {
                return Searched::GaveUp(position);
            }
        }
        Searched::Fits
    }

    /// Generates some successors of a state, and queues the task for the next ones.
    fn expand(&mut self, task: &Task) -> Option<()> {
        self.work.step()?;
        let state = Rc::clone(&self.states[task.state]);
        let penalty = signed(state.next) - task.priority;
        let (_, due) = self.events[state.next];
        match task.moves {
            Moves::Due => {
                if self.open(&state, true).next().is_some() {
                    self.queue.push(Task { moves: Moves::Early, ..*task });
                }
                if let (_, false) = self.operations[due as usize] {
                    self.apply(&state, due, penalty);
                }
            }
            Moves::Early => {
                let mut amounts = HashSet::<_, FixedState>::default();
                let firsts = self.open(&state, false).filter(|&(_, amount)| amounts.insert(amount));
                // The latest state comes first among equals, and should have the add that completes first.
                for (add, _) in firsts.filter(|&(add, _)| add != due).collect::<Vec<_>>().into_iter().rev() {
                    self.apply(&state, add, penalty);
                }
                if !self.adds.unanswered.is_empty() {
                    let priority = task.priority - self.effort.penalty();
                    self.queue.push(Task { priority, state: task.state, moves: Moves::Unanswered });
                }
            }
            Moves::Unanswered => self.spend(&state, penalty)?,
        }
        Some(())
    }

    /// Lets an acknowledged add take effect.
    fn apply(&mut self, state: &State, add: u32, penalty: i64) {
        let mut next = state.clone();
        next.value += i128::from(self.operations[add as usize].0.number);
        next.open.retain(|&other| other != add);
        self.visit(next, penalty);
    }

    /// Lets unanswered adds take effect, so that the counter has the value of an open read.
    fn spend(&mut self, state: &State, penalty: i64) -> Option<()> {
        let (stocks, [least, greatest]) = self.stocks(state);
        let mut targets: Vec<_> = self.open(state, true).map(|(_, result)| result).collect();
        targets.sort_unstable();
        targets.dedup();
        if self.adds.only_grow {
            targets.truncate(1);
        }
        for value in targets {
            let spent = state.spent + value - state.value;
            if !(least..=greatest).contains(&spent) {
                continue;
            }
            let most = if self.effort.is_relaxed { 1 } else { self.effort.breadth() };
            let found = covers(&stocks, value - state.value, most, &mut self.work)?;
            self.is_partial |= !self.effort.is_relaxed && found.len() == most;
            let costs = found.iter().map(|cover| self.cost(cover)).collect::<Vec<_>>();
            for (cover, cost) in found.iter().zip(costs).rev() {
                let mut used = Rc::clone(&state.used);
                if !self.effort.is_relaxed {
                    for (stock, count) in cover {
                        Rc::make_mut(&mut used)[stock.class] += count;
                    }
                }
                self.visit(State { value, spent, used, ..state.clone() }, penalty + cost);
            }
        }
        Some(())
    }

    /// Returns the unanswered adds that a state may use, and the least and the greatest sum of all invoked ones.
    fn stocks(&self, state: &State) -> (Vec<Stock>, [i128; 2]) {
        let (position, _) = self.events[state.next];
        let mut stocks = Vec::new();
        let mut bounds = [0, 0];
        for (class, (amount, invocations)) in self.adds.unanswered.iter().enumerate() {
            let amount = i128::from(*amount);
            let invoked = invocations.partition_point(|&invoked| invoked < position) as u32;
            bounds[usize::from(amount > 0)] += amount * i128::from(invoked);
            let count = invoked - state.used[class];
            if count > 0 && self.open(state, false).all(|(_, other)| other != amount) {
                stocks.push(Stock { class, amount, count });
            }
        }
        (stocks, bounds)
    }

    /// Returns the further penalty for a cover that has several adds, or scarce ones.
    fn cost(&self, cover: &Cover) -> i64 {
        let unit = self.effort.penalty();
        let adds: i64 = cover.iter().map(|&(_, count)| i64::from(count)).sum();
        let scarcity = cover.iter().map(|&(stock, count)| unit * i64::from(count) / i64::from(stock.count)).max();
        i64::midpoint(unit * (adds - 1).min(3), scarcity.unwrap_or(0))
    }

    /// Moves a state to the first completion that it must wait at, and queues it if it is new.
    fn visit(&mut self, mut state: State, penalty: i64) {
        let value = state.value;
        let is_satisfied =
            |at: u32| matches!(self.operations[at as usize], (read, true) if value == read.number.into());
        state.open.retain(|&at| !is_satisfied(at));
        while let Some(&(position, at)) = self.events.get(state.next) {
            let is_invocation = self.operations[at as usize].0.invoked == position;
            match state.open.binary_search(&at) {
                Ok(_) => break,
                Err(place) if is_invocation && !is_satisfied(at) => state.open.insert(place, at),
                Err(_) => {}
            }
            state.next += 1;
        }
        if state.next > self.furthest {
            self.furthest = state.next;
            self.work.gives_up_at = self.work.steps.saturating_add(self.effort.patience());
        }
        if self.adds.only_grow && self.open(&state, true).any(|(_, result)| result < value) {
            return;
        }
        if self.ceilings.get(state.next).is_some_and(|ceiling| value > ceiling.value || state.spent > ceiling.spent) {
            return;
        }
        let state = Rc::new(state);
        if self.visited.insert(Rc::clone(&state)) {
            self.queue.push(Task {
                priority: signed(state.next) - penalty,
                state: self.states.len(),
                moves: Moves::Due,
            });
            self.states.push(state);
        }
    }

    /// Returns the open reads or adds of a state with their numbers, in the order of their completions.
    fn open(&self, state: &State, reads: bool) -> impl Iterator<Item = (u32, i128)> {
        let selected = state.open.iter().filter(move |&&at| self.operations[at as usize].1 == reads);
        selected.map(|&at| (at, self.operations[at as usize].0.number.into()))
    }
}

/// Returns for each event the ceiling of the reads that are invoked from there on.
fn ceilings(operations: &[(Answered, bool)], events: &[(usize, u32)], initial: i128) -> Vec<Ceiling> {
    let adds = operations.iter().filter(|(_, is_read)| !is_read);
    // The sum of the adds that have completed before the event.
    let mut certain = initial + adds.map(|(add, _)| i128::from(add.number)).sum::<i128>();
    let mut ceiling = Ceiling { value: i128::MAX, spent: i128::MAX };
    let mut ceilings = vec![ceiling; events.len()];
    for (at, &(position, operation)) in events.iter().enumerate().rev() {
        let (operation, is_read) = operations[operation as usize];
        let number = i128::from(operation.number);
        if is_read && position == operation.invoked {
            ceiling = Ceiling { value: ceiling.value.min(number), spent: ceiling.spent.min(number - certain) };
        } else if !is_read && position == operation.completed {
            certain -= number;
        }
        ceilings[at] = ceiling;
    }
    ceilings
}

fn signed(index: usize) -> i64 {
    i64::try_from(index).unwrap_or(i64::MAX)
}

/// Number of steps between two looks at the limits.
const SLICE: u64 = 1 << 12;
