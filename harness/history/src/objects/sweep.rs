//! Sweeps over the events of a history with the set of all configurations that are possible so far.
//!
//! Unlike the depth-first search, the sweep can *relax* an operation: let it take effect any number of times while it
//! is in progress. That only adds orders, so a relaxed history without an order refutes the real one. Configurations
//! do not record how often such an operation was used, which keeps them few. The model must have finitely many states.

use crate::{Event, History, Limits, Sequential};
use foldhash::fast::FixedState;
use std::collections::HashMap;

/// How often an operation takes effect between its invocation and its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// Exactly once. The operation must have a response.
    Required,
    /// Any number of times.
    Relaxed,
    /// At most once. The operation is pending, and interchangeable with those of the same class that were invoked.
    Counted(usize),
}

/// The result of a sweep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Swept {
    Possible,
    /// The index of the first response that no configuration explains, among the events.
    Refuted(usize),
    /// A limit was reached, or more than 64 required operations overlap.
    Unknown,
}

/// Sweeps over `events`, and subtracts the work from `budget`.
pub(super) fn sweep<S: Sequential<Response = ()>>(
    spec: &S,
    history: &History<S::Operation, ()>,
    events: &[Event],
    role: impl Fn(usize) -> Role,
    budget: &mut u64,
    limits: &Limits,
) -> Swept {
    let (active, supply, slots) = (Vec::new(), Vec::new(), 0);
    let mut sweep = Sweep { spec, active, supply, slots, frontier: Frontier::default(), budget, limits };
    sweep.frontier.add(Configuration { state: spec.initial(), done: 0, used: Vec::new() });
    for (position, &event) in events.iter().enumerate() {
        match event {
            Event::Invoked(id) => {
                let operation = history.operation(id).expect("the events are those of the history");
                if sweep.invoke(id.index(), operation, history.response(id), role(id.index())).is_none() {
                    return Swept::Unknown;
                }
            }
            Event::Answered(id) => sweep.respond(id.index()),
        }
        if sweep.frontier.entries.is_empty() {
            return Swept::Refuted(position);
        }
    }
    Swept::Possible
}

/// Between events, the frontier has or subsumes everything that the active operations lead to.
struct Sweep<'a, S: Sequential> {
    spec: &'a S,
    active: Vec<Active<'a, S::Operation>>,
    /// Number of invoked operations of each class.
    supply: Vec<u32>,
    /// The bits of the active operations.
    slots: u64,
    frontier: Frontier<S::State>,
    budget: &'a mut u64,
    limits: &'a Limits,
}

/// An operation in progress, or the first of a class.
struct Active<'a, O> {
    index: usize,
    operation: &'a O,
    response: Option<&'a ()>,
    role: Role,
    /// Its bit in [`Configuration::done`], or 0 if it is not required.
    bit: u64,
    only_reads: bool,
}

struct Configuration<T> {
    state: T,
    /// The required operations in progress that took effect.
    done: u64,
    /// Number of operations of each class that took effect. Trailing zeros are left out.
    used: Vec<u32>,
}

impl<'a, S: Sequential<Response = ()>> Sweep<'a, S> {
    /// Adds the configurations that an operation makes possible. Returns `None` at a limit.
    fn invoke(
        &mut self,
        index: usize,
        operation: &'a S::Operation,
        response: Option<&'a ()>,
        role: Role,
    ) -> Option<()> {
        let only_reads = self.spec.only_reads(operation, response);
        let bit = match role {
            Role::Required => 1_u64.checked_shl(self.slots.trailing_ones())?,
            _ if only_reads => return Some(()),
            Role::Relaxed => 0,
            Role::Counted(class) => {
                self.supply.resize(self.supply.len().max(class + 1), 0);
                self.supply[class] += 1;
                0
            }
        };
        self.slots |= bit;
        let same_class = self.active.iter().position(|other| matches!(role, Role::Counted(_)) && other.role == role);
        let new = same_class.unwrap_or_else(|| {
            self.active.push(Active { index, operation, response, role, bit, only_reads });
            self.active.len() - 1
        });
        let mut old = self.frontier.entries.len();
        let mut at = 0;
        if only_reads {
            // The configurations that allow the read count as new, since the other operations may also follow it.
            let allows = |it: &Configuration<_>| self.spec.after(&it.state, operation, response).is_some();
            let (changed, unchanged): (Vec<_>, Vec<_>) = self.frontier.take().partition(allows);
            for configuration in unchanged {
                self.frontier.add(configuration);
            }
            self.spend(old as u64)?;
            old = self.frontier.entries.len();
            at = old;
            for configuration in changed {
                self.add(configuration);
            }
        }
        while at < self.frontier.entries.len() {
            let tried = if at < old { new..new + 1 } else { 0..self.active.len() };
            self.spend(tried.len() as u64)?;
            for active in tried {
                if let Some(next) = self.successor(at, &self.active[active]) {
                    self.add(next);
                }
            }
            at += 1;
        }
        Some(())
    }

    /// Keeps the configurations in which the operation took effect, if it had to.
    fn respond(&mut self, index: usize) {
        let Some(at) = self.active.iter().position(|active| active.index == index) else { return };
        let bit = self.active.remove(at).bit;
        if bit != 0 {
            self.slots ^= bit;
            for configuration in self.frontier.take().filter(|configuration| configuration.done & bit != 0) {
                self.frontier.add(Configuration { done: configuration.done ^ bit, ..configuration });
            }
        }
    }

    fn successor(&self, at: usize, active: &Active<S::Operation>) -> Option<Configuration<S::State>> {
        let from = self.frontier.entries[at].0.as_ref().filter(|from| from.done & active.bit == 0)?;
        if active.only_reads {
            return None;
        }
        let state = self.spec.after(&from.state, active.operation, active.response)?;
        if active.bit == 0 && state == from.state {
            return None;
        }
        let mut used = from.used.clone();
        if let Role::Counted(class) = active.role {
            used.resize(used.len().max(class + 1), 0);
            used[class] += 1;
            if used[class] > self.supply[class] {
                return None;
            }
        }
        Some(Configuration { state, done: from.done | active.bit, used })
    }

    /// Adds a configuration after taking all reads that it allows, which can do no harm.
    fn add(&mut self, mut configuration: Configuration<S::State>) {
        for read in self.active.iter().filter(|active| active.only_reads) {
            if self.spec.after(&configuration.state, read.operation, read.response).is_some() {
                configuration.done |= read.bit;
            }
        }
        self.frontier.add(configuration);
    }

    fn spend(&mut self, steps: u64) -> Option<()> {
        let before = *self.budget;
        *self.budget = before.saturating_sub(steps + std::mem::take(&mut self.frontier.comparisons) / 4);
        if before / SLICE != *self.budget / SLICE {
            self.limits.advance(SLICE).ok()?;
        }
        (*self.budget > 0).then_some(())
    }
}

/// A set of configurations. One subsumes another that differs only in having used more pending operations.
struct Frontier<T> {
    /// Each configuration, or `None` if it was subsumed, and the previous entry with the same `state` and `done`.
    entries: Vec<(Option<Configuration<T>>, Option<usize>)>,
    last: HashMap<(T, u64), usize, FixedState>,
    comparisons: u64,
}

impl<T: Clone + Eq + std::hash::Hash> Frontier<T> {
    fn add(&mut self, new: Configuration<T>) {
        let is_within =
            |few: &[u32], many: &[u32]| few.len() <= many.len() && few.iter().zip(many).all(|(a, b)| a <= b);
        let index = self.entries.len();
        let last = self.last.entry((new.state.clone(), new.done)).or_insert(index);
        let previous = Some(*last).filter(|&last| last != index);
        let mut next = previous;
        while let Some(at) = next {
            let (other, before) = &mut self.entries[at];
            self.comparisons += 1;
            if other.as_ref().is_some_and(|other| is_within(&other.used, &new.used)) {
                return;
            }
            other.take_if(|other| is_within(&new.used, &other.used));
            next = *before;
        }
        *last = index;
        self.entries.push((Some(new), previous));
    }

    /// Removes and returns all configurations.
    fn take(&mut self) -> impl Iterator<Item = Configuration<T>> + use<T> {
        self.last.clear();
        let room = Vec::with_capacity(self.entries.len());
        std::mem::replace(&mut self.entries, room).into_iter().filter_map(|entry| entry.0)
    }
}

impl<T> Default for Frontier<T> {
    fn default() -> Self {
        Self { entries: Vec::new(), last: HashMap::default(), comparisons: 0 }
    }
}

/// Number of steps between two looks at the limits.
const SLICE: u64 = 1 << 14;
