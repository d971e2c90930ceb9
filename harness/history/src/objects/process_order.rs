//! Searches for a linearization that also keeps the order within each process, where positions lack a part of it.
//!
//! The other algorithms need an interval order, so this search runs after they have found no violation. For a register
//! with unique values, it never backtracks beyond the last write. Otherwise it may take exponential time, so it has a
//! budget.

use super::decide::Finite;
use super::lookahead::{Lookahead, set_member};
use super::prefix::Prefix;
use super::spec::{Action, Spec};
use super::{Step, Verdict, check_each_key, explain, returned, with_steps};
use crate::{CheckResult, Gap, Limits, RecordedHistory, Sequential, Validity, Value};
use foldhash::fast::FixedState;
use std::collections::{BTreeSet, HashMap, HashSet, VecDeque};
use std::hash::BuildHasher;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Checks the keys of a valid history again, with the order within each process.
pub(super) fn check<S: Sequential<Response = ()> + Sync>(
    mut result: CheckResult,
    history: &RecordedHistory,
    spec: &S,
    action: &(dyn Fn(usize) -> Option<S::Operation> + Sync),
    guide: &GuideOf<S::Operation, S::State>,
    limits: &Limits,
) -> CheckResult {
    if history.rounds() < 2 || result.validity() != Validity::Valid {
        return result;
    }
    let whole = &Prefix::whole(history);
    let unfinished = AtomicUsize::new(0);
    let ordered = check_each_key(history, limits, &|indices| {
        with_steps(indices, action, |steps| {
            if !has_tie(whole, steps) {
                return Ok(None);
            }
            Search::new(whole, spec, steps, guide(whole, steps)).run(limits).unwrap_or_else(|| {
                unfinished.fetch_add(1, Ordering::Relaxed);
                Ok(None)
            })
        })
    });
    if ordered.validity() != Validity::Valid {
        return ordered;
    }
    if unfinished.into_inner() > 0 {
        let note = "So many processes return and are called at equal times that their own order was checked in part.";
        result.add_gap(Gap::UncheckedOrder, note);
    }
    result
}

/// Describes the steps of a key.
type GuideOf<'a, A, T> = dyn Fn(&Prefix, &[Step<A>]) -> Guide<T> + Sync + 'a;

/// The knowledge about a key that shortens its search.
pub(super) struct Guide<T> {
    pub(super) register: Option<Register>,
    pub(super) lookahead: Option<Box<dyn Lookahead<T>>>,
}

/// The values that the steps of a register need and write. They are numbered from 0, which is the initial one.
pub(super) struct Register {
    /// The value that each step must find.
    expected: Vec<Option<usize>>,
    /// The same, but only for the steps that every linearization has.
    needed: Vec<Option<usize>>,
    written: Vec<Option<usize>>,
    /// For each value, the number of remaining steps that need it.
    readers: Vec<usize>,
    /// For each value, the number of remaining steps that write it.
    writers: Vec<usize>,
    /// Whether no value is written twice.
    is_unique: bool,
}

impl Register {
    /// Returns `None` unless each step is a read, a write or a `cas`.
    pub(super) fn of(history: &Prefix, initial: &Value, steps: &[Step<Action>]) -> Option<Self> {
        if !steps.iter().all(|step| matches!(step.action, Action::Read(_) | Action::Write(_) | Action::Cas(..))) {
            return None;
        }
        let mut numbers: HashMap<Value, usize, FixedState> = [(initial.clone(), 0)].into_iter().collect();
        let mut number = |value: &Value| {
            let next = numbers.len();
            *numbers.entry(value.clone()).or_insert(next)
        };
        let expected: Vec<_> = steps.iter().map(|step| Spec::needed(step.action).map(&mut number)).collect();
        let written: Vec<_> = steps.iter().map(|step| Spec::written(step.action).map(&mut number)).collect();

        let mut writers = vec![0; numbers.len()];
        let mut writer = vec![None; numbers.len()];
        for (step, &value) in written.iter().enumerate() {
            if let Some(value) = value {
                writers[value] += 1;
                writer[value] = Some(step);
            }
        }
        let is_unique = writers[0] == 0 && writers.iter().all(|&count| count <= 1);

        // An unanswered step took effect if it is the only source of a value that is needed.
        let mut readers = vec![0; numbers.len()];
        let mut needed = vec![None; steps.len()];
        for answered in (0..steps.len()).filter(|&step| returned(history, steps[step].index).is_some()) {
            let mut next = Some(answered);
            while let Some(step) = next.filter(|&step| needed[step].is_none())
                && let Some(value) = expected[step]
            {
                needed[step] = Some(value);
                readers[value] += 1;
                next = writer[value].filter(|_| is_unique);
            }
        }
        Some(Self { expected, needed, written, readers, writers, is_unique })
    }

    /// Returns whether a step would replace a value that another step needs, and that none writes again.
    fn would_lose(&self, value: usize, step: usize) -> bool {
        let own = usize::from(self.needed[step] == Some(value));
        self.written[step].is_some() && self.readers[value] > own && self.writers[value] == 0
    }
}

/// A depth-first search. A *step* is an index among the operations of the key.
struct Search<'a, S: Sequential> {
    history: &'a Prefix<'a>,
    spec: &'a S,
    steps: &'a [Step<'a, S::Operation>],
    register: Option<Register>,
    lookahead: Option<Box<dyn Lookahead<S::State>>>,
    /// The remaining answered steps, in the order of their calls.
    answered: BTreeSet<usize>,
    /// The positions of their returns.
    returns: BTreeSet<usize>,
    /// The process, the turn and the index of each remaining answered step that has a turn.
    turns: BTreeSet<(usize, u32, usize)>,
    /// The remaining unanswered steps.
    pending: BTreeSet<usize>,
    /// A fingerprint of the steps that were taken.
    taken: u128,
}

/// A configuration on the path of the search.
struct Frame<T> {
    /// The step that led here, unless the search cannot go back.
    step: Option<usize>,
    state: T,
    /// The number of a register's value.
    value: usize,
    /// Number of the next steps that were tried.
    tried: usize,
}

impl<'a, S: Sequential<Response = ()>> Search<'a, S> {
    fn new(history: &'a Prefix, spec: &'a S, steps: &'a [Step<S::Operation>], guide: Guide<S::State>) -> Self {
        let Guide { register, lookahead } = guide;
        let mut search = Self {
            history,
            spec,
            steps,
            register: None,
            lookahead,
            answered: BTreeSet::new(),
            returns: BTreeSet::new(),
            turns: BTreeSet::new(),
            pending: BTreeSet::new(),
            taken: 0,
        };
        for step in 0..steps.len() {
            let is_unread = |it: &Register| it.is_unique && it.written[step].is_some_and(|at| it.readers[at] == 0);
            if search.returned(step).is_some() || !register.as_ref().is_some_and(is_unread) {
                search.set_remaining(step, true);
            }
        }
        Self { register, ..search }
    }

    /// Returns `None` if the budget is spent, or the search would have to go back too far.
    fn run(mut self, limits: &Limits) -> Option<Verdict> {
        let mut path = VecDeque::from([Frame { step: None, state: self.spec.initial(), value: 0, tried: 0 }]);
        let mut is_truncated = false;
        let mut visited: HashSet<_, FixedState> = HashSet::default();
        let mut budget = LEAST_BUDGET + BUDGET_PER_OPERATION * self.steps.len();
        // The fewest answered steps that remained so far, and the open ones among them.
        let mut furthest = (usize::MAX, Vec::new());
        while let Some(frame) = path.back_mut() {
            let Some(&deadline) = self.returns.first() else { return Some(Ok(None)) };
            if let Err(reason) = limits.advance(1) {
                return Some(Err(reason));
            }
            let (mut steps, is_forced) = self.answered_candidates(deadline, frame);
            let mut first_new = |steps: &[usize]| {
                steps.iter().enumerate().skip(frame.tried).find_map(|(at, &step)| {
                    let is_allowed = |state: &S::State| self.lookahead.as_ref().is_none_or(|it| it.allows(step, state));
                    let state = self.after(&frame.state, step).filter(is_allowed)?;
                    visited.insert((self.taken ^ fingerprint(step), fingerprint(&state))).then_some((at, step, state))
                })
            };
            let mut next = first_new(&steps);
            let mut work = (1 + steps.len()) * (1 + self.lookahead.as_ref().map_or(0, |it| it.cost(&frame.state)));
            // Most unanswered steps never took effect, so they come last.
            if next.is_none() && !is_forced {
                let pending = self.pending_candidates(deadline, frame, &mut work);
                steps.extend(pending);
                next = first_new(&steps);
            }
            if !self.register.as_ref().is_some_and(|register| register.is_unique) {
                budget = budget.checked_sub(work)?;
            }

            let Some((at, step, state)) = next else {
                if self.answered.len() < furthest.0 {
                    furthest = (self.answered.len(), self.open(deadline).collect());
                }
                if let Some(step) = path.pop_back().and_then(|frame| frame.step) {
                    self.set_remaining(step, true);
                }
                continue;
            };
            frame.tried = at + 1;
            let value = self.register.as_ref().and_then(|register| register.written[step]).unwrap_or(frame.value);
            self.set_remaining(step, false);
            // No remaining step needs a value that was written so far, so if there is any order, one begins like this.
            let is_settled = self.register.as_ref().is_some_and(|it| it.is_unique && it.readers[value] == 0);
            if is_settled {
                path.clear();
                visited.clear();
                furthest.0 = usize::MAX;
            }
            path.push_back(Frame { step: (!is_settled).then_some(step), state, value, tried: 0 });
            // The states of queues and strings are too large to keep them all.
            if self.lookahead.is_some() && path.len() > LONGEST_PATH {
                path.pop_front();
                is_truncated = true;
            }
        }
        if is_truncated {
            return None;
        }

        let (_, mut open) = furthest;
        open.sort_by_key(|&step| self.returned(step));
        let shown: Vec<_> = open.iter().take(SHOWN).map(|&step| self.steps[step].index).collect();
        Some(Ok(Some(explain::against_process_order(self.history, &shown, shown[0]))))
    }

    /// Returns the answered steps that may come next, the most urgent first, and whether that is a single read. An
    /// allowed read needs no alternative.
    fn answered_candidates(&self, deadline: usize, frame: &Frame<S::State>) -> (Vec<usize>, bool) {
        let mut steps: Vec<_> = self.open(deadline).filter(|&step| self.may_take(step, frame)).collect();
        let is_read = |step: usize| self.spec.only_reads(self.steps[step].action, Some(&()));
        if let Some(&read) = steps.iter().find(|&&step| is_read(step) && self.after(&frame.state, step).is_some()) {
            return (vec![read], true);
        }
        steps.sort_by_key(|&step| self.returned(step));
        (steps, false)
    }

    /// Returns the unanswered steps that may come next, and adds the number of those that it considers to `work`.
    fn pending_candidates(&self, deadline: usize, frame: &Frame<S::State>, work: &mut usize) -> Vec<usize> {
        let mut steps: Vec<_> = self.pending.iter().copied().take_while(|&it| self.invoked(it) < deadline).collect();
        *work += steps.len();
        let Some(register) = &self.register else {
            steps.retain(|&step| self.has_turn(step));
            return steps;
        };

        // Such a step helps only if the next one expects its value. Of equal ones, any will do.
        let following = self.open(deadline).chain(steps.iter().copied());
        let expected: BTreeSet<_> = following.filter_map(|step| register.expected[step]).collect();
        let mut kinds = BTreeSet::new();
        steps.retain(|&step| {
            let helps = register.written[step].is_some_and(|value| value != frame.value && expected.contains(&value));
            helps && self.may_take(step, frame) && kinds.insert((register.expected[step], register.written[step]))
        });
        steps
    }

    fn may_take(&self, step: usize, frame: &Frame<S::State>) -> bool {
        self.has_turn(step) && !self.register.as_ref().is_some_and(|register| register.would_lose(frame.value, step))
    }

    /// Returns the remaining answered steps that were called before a position.
    fn open(&self, deadline: usize) -> impl Iterator<Item = usize> {
        self.answered.iter().copied().take_while(move |&step| self.invoked(step) < deadline)
    }

    /// Returns whether all earlier answered steps of its process were taken.
    fn has_turn(&self, step: usize) -> bool {
        let Some((process, turn, _)) = self.turn(step) else { return true };
        self.turns.range((process, 0, 0)..(process, turn, 0)).next().is_none()
    }

    fn after(&self, state: &S::State, step: usize) -> Option<S::State> {
        self.spec.after(state, self.steps[step].action, self.returned(step).map(|_| &()))
    }

    /// Takes a step, or takes it back.
    fn set_remaining(&mut self, step: usize, remains: bool) {
        let returned = self.returned(step);
        self.taken ^= fingerprint(step);
        if let Some(lookahead) = &mut self.lookahead {
            lookahead.set_remaining(step, remains);
        }
        if let Some(position) = returned {
            set_member(&mut self.answered, step, remains);
            set_member(&mut self.returns, position, remains);
            if let Some(turn) = self.turn(step) {
                set_member(&mut self.turns, turn, remains);
            }
        } else {
            set_member(&mut self.pending, step, remains);
        }

        let Some(register) = &mut self.register else { return };
        let count = |count: &mut usize| *count = if remains { *count + 1 } else { *count - 1 };
        if let Some(value) = register.needed[step] {
            count(&mut register.readers[value]);
        }
        if let Some(value) = register.written[step] {
            count(&mut register.writers[value]);
        }
    }

    fn invoked(&self, step: usize) -> usize {
        self.history.operations()[self.steps[step].index].invoked()
    }

    fn returned(&self, step: usize) -> Option<usize> {
        returned(self.history, self.steps[step].index)
    }

    fn turn(&self, step: usize) -> Option<(usize, u32, usize)> {
        let index = self.steps[step].index;
        Some((self.history.operations()[index].process(), self.history.turn(index)?, step))
    }
}

/// Returns whether a step follows another in its process, although their positions overlap.
fn has_tie<A>(history: &Prefix, steps: &[Step<A>]) -> bool {
    let turn = |index: usize| Some((history.operations()[index].process(), history.turn(index)?, index));
    let mut turns: Vec<_> = steps.iter().filter_map(|step| turn(step.index)).collect();
    turns.sort_unstable();
    turns.chunk_by(|one, other| one.0 == other.0).any(|own| {
        let mut last_return = None;
        own.chunk_by(|one, other| one.1 == other.1).any(|of_turn| {
            let overlaps = of_turn.iter().any(|&(.., index)| Some(history.operations()[index].invoked()) < last_return);
            last_return = of_turn.iter().map(|&(.., index)| returned(history, index)).fold(last_return, Option::max);
            overlaps
        })
    })
}

/// Returns a hash that is long enough to stand for its value.
fn fingerprint(value: impl std::hash::Hash) -> u128 {
    let [high, low] = [1, 2].map(|seed| foldhash::quality::FixedState::with_seed(seed).hash_one(&value));
    u128::from(high) << 64 | u128::from(low)
}

/// Numbers of next steps that the search of a key may consider.
const LEAST_BUDGET: usize = 2_000_000;
const BUDGET_PER_OPERATION: usize = 500;
/// Number of steps that the search of a queue or a string can take back.
const LONGEST_PATH: usize = 4096;
/// Largest number of operations in an explanation.
const SHOWN: usize = 24;
