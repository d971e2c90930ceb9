//! The sequential behaviour of a program's calls: by the user's specification, or by running them on one thread.

use crate::execution::{Outcome, Pass, Program, Record};
use crate::failure::{Failure, Kind};
use crate::isolate::explore;
use crate::protocol::Skip;
use crate::scenario::Mode;
use crate::test::{Operation, Transitions};
use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, HashSet};
use std::ops::Range;
use std::sync::Arc;

pub(crate) struct Specification {
    pub program: Arc<Program>,
    /// The user's specifications. Without any, the object is its own.
    explicit: Vec<RefCell<Transitions<'static>>>,
    /// The outcome of the last call of each sequence that has run on one thread; `None` if that call was skipped.
    replays: RefCell<BTreeMap<Vec<usize>, Option<Outcome>>>,
    /// The first failure on one thread with its history, or a contradiction. All later answers are meaningless.
    pub failure: OnceCell<(Failure, Vec<Record>)>,
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct State {
    /// Number of the state of each of the user's specifications.
    numbers: Vec<usize>,
    /// Without one, the calls so far, since the object can be neither copied nor compared.
    calls: Vec<usize>,
}

/// The effect of a call that runs alone.
pub(crate) enum Effect {
    Moves(State),
    Waits,
    Skipped,
}

impl Specification {
    pub(crate) fn new(program: Arc<Program>) -> Self {
        Self::with_merging(program, true)
    }

    /// Returns the user's specifications in a form that never takes one state for an equal one.
    pub(crate) fn without_merging(&self) -> Option<Self> {
        (!self.explicit.is_empty()).then(|| Self::with_merging(Arc::clone(&self.program), false))
    }

    fn with_merging(program: Arc<Program>, merges: bool) -> Self {
        let explicit =
            program.test.specifications.iter().map(|explicit| RefCell::new(explicit.start(merges))).collect();
        Self { program, explicit, replays: RefCell::default(), failure: OnceCell::new() }
    }

    pub(crate) fn initial(&self) -> State {
        State { numbers: vec![0; self.explicit.len()], calls: Vec::new() }
    }

    /// Returns the state after a call with this outcome, if that is allowed.
    pub(crate) fn allows(&self, state: &State, call: usize, outcome: &Outcome) -> Option<State> {
        if self.explicit.is_empty() {
            return (self.replay(state, call)? == *outcome).then(|| state.followed_by(call));
        }
        match outcome {
            Outcome::Returned(response) => {
                let next = self.ask(state, call, Some(response))?;
                self.check_consistency(state, call, response, &next);
                Some(next)
            }
            _ => self.ask(state, call, None).is_none().then(|| state.clone()),
        }
    }

    pub(crate) fn effect(&self, state: &State, call: usize) -> Effect {
        let can_wait = self.program.can_wait(call);
        if self.explicit.is_empty() {
            return match self.replay(state, call) {
                None => Effect::Skipped,
                Some(Outcome::NotReady) if can_wait => Effect::Waits,
                Some(_) => Effect::Moves(state.followed_by(call)),
            };
        }
        let operation = self.program.operation(call);
        match self.ask(state, call, None) {
            Some(next) => Effect::Moves(next),
            None if can_wait => Effect::Waits,
            None if operation.condition.is_some() && !operation.can_wait() => Effect::Skipped,
            None => Effect::Moves(state.clone()),
        }
    }

    fn ask(&self, state: &State, call: usize, response: Option<&String>) -> Option<State> {
        let mut next = State::default();
        for (explicit, &number) in self.explicit.iter().zip(&state.numbers) {
            next.numbers.push(explicit.borrow_mut()(number, &self.program.calls[call], response)?);
        }
        Some(next)
    }

    /// Sets `failure` if the user's specification has accepted the response of a call that it does not let return.
    fn check_consistency(&self, state: &State, call: usize, response: &String, next: &State) {
        // A total operation is then taken to have no effect, which can only hide that it enables another.
        let operation = self.program.operation(call);
        let is_harmless =
            operation.is_total() && (next == state || self.program.test.operations.iter().all(Operation::is_total));
        if is_harmless || operation.failures.contains(response) || self.ask(state, call, None).is_some() {
            return;
        }

        let label = self.program.label(call);
        let text = format!(
            "the specification contradicts itself: it accepts `{label} → {response}` in a state in which it says that \
             the call cannot return.\nWithout a response, `after` must return the next state unless the call has to \
             wait. Use `response.is_none_or(…)`, not `response?`.\nIf this result means that the call has given up \
             waiting, add `.may_fail({response})` after its operation."
        );
        let _ = self.failure.set((Failure::new(Kind::Unusable, text), Vec::new()));
    }

    /// Returns the outcome of a call on one thread, if the object is its own specification.
    pub(crate) fn replay(&self, state: &State, call: usize) -> Option<Outcome> {
        let asked = state.followed_by(call).calls;
        let mut replays = self.replays.borrow_mut();
        if self.explicit.is_empty() && !replays.contains_key(&asked) {
            // The other final calls will be asked for next, unless this one waits and must not be cancelled.
            let mut calls = asked.clone();
            if self.program.after.contains(&call) && !self.program.operation(call).lacks_attempt() {
                calls.extend(call + 1..self.program.after.end);
            }

            let history = self.run_alone(&calls)?;
            let mut made = Vec::new();
            for call in calls {
                let outcome = outcome_of(&history, call);
                made.push(call);
                replays.entry(made.clone()).or_insert_with(|| outcome.clone());
                if outcome.is_none() {
                    made.pop();
                }
            }
        }
        replays.get(&asked)?.clone()
    }

    fn run_alone(&self, calls: &[usize]) -> Option<Vec<Record>> {
        if self.failure.get().is_some() {
            return None;
        }
        let exploration = explore(&self.program, &Pass::Alone(calls.to_vec()), None);
        if let Some((mut failure, history)) = exploration.failure {
            failure.text += "\nThis happens even if one thread makes all calls.";
            if matches!(failure.kind, Kind::Deadlock | Kind::Hang) {
                failure.text += " If an operation is meant to wait, add it with `blocking`.";
            }
            let _ = self.failure.set((failure, history));
            return None;
        }
        exploration.histories.into_iter().min_by_key(|(_, execution)| *execution).map(|(history, _)| history)
    }

    /// Repeats the runs on one thread, and sets `failure` if a result differs.
    pub(crate) fn check_determinism(&self) {
        for (calls, outcome) in &*self.replays.borrow() {
            if let Some(&call) = calls.last()
                && let Some(history) = self.run_alone(calls)
                && outcome_of(&history, call) != *outcome
            {
                let label = self.program.label(call);
                let text = format!(
                    "the result of `{label}` differs between equal runs on one thread. Return only its deterministic \
                     part, or add a `specification`."
                );
                let _ = self.failure.set((Failure::new(Kind::Unusable, text), history));
            }
        }
    }

    /// Returns whether all these calls may be left waiting in a state.
    pub(crate) fn may_wait(&self, state: &State, calls: &[usize]) -> bool {
        let must_wait = |call: &usize| matches!(self.effect(state, *call), Effect::Waits);
        let may_queue = |call: usize| self.program.can_wait(call) && self.program.operation(call).may_queue;
        calls.iter().any(must_wait) && calls.iter().all(|call| must_wait(call) || may_queue(*call))
    }

    /// Returns the reason not to run the program, if any. With `prunes`, it is also skipped if a call can never be made,
    /// since a smaller scenario then does the same.
    pub(crate) fn reason_to_skip(&self, prunes: bool) -> Option<Skip> {
        let program = &self.program;
        let mut state = self.initial();
        for call in program.before.clone() {
            let is_cancelled = program.steps[call].mode == Mode::Cancel;
            if prunes && is_cancelled && self.allows(&state, call, &Outcome::NotReady).is_none() {
                return Some(Skip::Redundant);
            }
            match self.effect(&state, call) {
                Effect::Moves(next) => state = next,
                Effect::Skipped if !prunes => {}
                Effect::Skipped | Effect::Waits => return Some(Skip::Redundant),
            }
        }

        let parallel = program.before.end..program.after.start;
        let can_block = parallel.clone().any(|call| program.operation(call).is_blocking());
        // Only a pin may end with a future that stays pending.
        let mut endings = program.after.clone().map(|call| program.operation(call));
        let checks_ending = endings.any(|operation| operation.lacks_attempt() && (prunes || operation.is_blocking()));
        // A generated scenario with such an ending is a copy, and only the original counts as left out.
        let blocks = if checks_ending && prunes { Skip::Redundant } else { Skip::Blocks };

        let mut unmade: HashSet<_> = if prunes { parallel.collect() } else { HashSet::new() };
        let mut visited = HashSet::new();
        let mut stack = vec![(state, program.threads.clone())];
        while let Some((state, threads)) = stack.pop()
            && (can_block || checks_ending || !unmade.is_empty())
        {
            if !visited.insert((state.clone(), threads.clone())) {
                continue;
            }
            // The orders of a large scenario are too many to try. It runs instead, and is left out if it does block.
            if visited.len() * program.after.start > MAX_TRIED_CALLS {
                return None;
            }
            let next: Vec<_> = threads.iter().filter_map(|calls| calls.clone().next()).collect();
            if can_block && self.may_wait(&state, &next) {
                return Some(blocks);
            }
            if checks_ending && next.is_empty() && self.ending_waits(state.clone()) {
                return Some(blocks);
            }

            for call in next {
                let advance = |calls: &Range<usize>| calls.start + usize::from(calls.contains(&call))..calls.end;
                let rest: Vec<_> = threads.iter().map(advance).collect();
                let effect = self.effect(&state, call);
                let is_skipped = matches!(effect, Effect::Skipped);
                if !is_skipped {
                    unmade.remove(&call);
                }
                if is_skipped
                    || program.steps[call].mode == Mode::Cancel
                    || !program.operation(call).failures.is_empty()
                {
                    stack.push((state.clone(), rest.clone()));
                }
                if let Effect::Moves(next) = effect {
                    stack.push((next, rest));
                }
            }
        }
        if unmade.is_empty() { None } else { Some(Skip::Redundant) }
    }

    /// Returns whether a final call that cannot be tried has to wait, if the threads end in this state.
    fn ending_waits(&self, mut state: State) -> bool {
        for call in self.program.after.clone() {
            match self.effect(&state, call) {
                Effect::Moves(next) => state = next,
                Effect::Waits if self.program.operation(call).lacks_attempt() => return true,
                Effect::Waits | Effect::Skipped => {}
            }
        }
        false
    }
}

impl State {
    fn followed_by(&self, call: usize) -> Self {
        Self { numbers: Vec::new(), calls: [&self.calls, &[call][..]].concat() }
    }
}

fn outcome_of(history: &[Record], call: usize) -> Option<Outcome> {
    Some(history.iter().find(|record| record.call == call)?.outcome.clone())
}

/// The most calls on one thread that may go into deciding whether to skip a scenario.
const MAX_TRIED_CALLS: usize = 100_000;
