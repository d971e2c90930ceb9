//! Searches for a linearization that also keeps the order within each process, where positions lack a part of it.
//!
//! For a register with unique values, the search never backtracks beyond the last write, and a string whose results
//! show their pieces is such a register. Queues and multi-registers with unique values get the search of
//! [`learning`], and all other objects a depth-first search with restarts. Both may take exponential time, so they have
//! a budget.
//!
//! The other algorithms need an interval order, so they ignore this part of the order. That leaves them many more
//! choices, so this search runs first. They run only if it finds no order, since they refute and explain better.

use super::budget::Budget;
use super::decide::Finite;
use super::learning::{self, Queue, Registers};
use super::lookahead::{self, Lookahead, set_member};
use super::prefix::Prefix;
use super::spec::{Action, Spec};
use super::{Model, Options, Step, Verdict, check_each_key, explain, returned, strings, with_steps};
use crate::{CheckResult, Gap, Limits, RecordedHistory, Sequential, Validity, Value};
use foldhash::fast::FixedState;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::hash::BuildHasher;
use std::sync::atomic::{AtomicBool, Ordering};

/// Checks each key. `by_positions` checks one without the order that positions lack, and `search` with it.
pub(super) fn check<A>(
    history: &RecordedHistory,
    action: &(dyn Fn(usize) -> Option<A> + Sync),
    by_positions: &(dyn Fn(&[usize]) -> Verdict + Sync),
    search: &SearchKey<A>,
    limits: &Limits,
) -> CheckResult {
    if history.rounds() < 2 {
        return check_each_key(history, limits, by_positions);
    }
    let whole = &Prefix::whole(history);
    let has_given_up = AtomicBool::new(false);
    let mut result = check_each_key(history, limits, &|indices| {
        with_steps(indices, action, |steps| {
            if !has_tie(whole, steps) {
                return by_positions(indices);
            }
            let first = search(whole, steps, Budget::of(steps.len()).impatient());
            if first == Some(Ok(None)) {
                return Ok(None);
            }
            if let Some(refutation) = by_positions(indices)? {
                return Ok(Some(refutation));
            }
            first.or_else(|| search(whole, steps, Budget::of(steps.len()))).unwrap_or_else(|| {
                has_given_up.store(true, Ordering::Relaxed);
                Ok(None)
            })
        })
    });
    if has_given_up.into_inner() && result.validity() == Validity::Valid {
        let note = "So many processes return and are called at equal times that their own order was checked in part.";
        result.add_gap(Gap::UncheckedOrder, note);
    }
    result
}

/// Searches the steps of a key. Returns `None` if it gives up.
type SearchKey<'a, A> = dyn Fn(&Prefix, &[Step<A>], Budget) -> Option<Verdict> + Sync + 'a;

/// Searches the steps of a built-in model, with the best algorithm that applies.
pub(super) fn search_built_in(
    history: &Prefix,
    model: Model,
    options: &Options,
    steps: &[Step<Action>],
    budget: Budget,
    limits: &Limits,
) -> Option<Verdict> {
    match model {
        Model::Queue if let Some(queue) = Queue::of(history, steps) => {
            learning::check(history, steps, queue, explain::against_process_order, budget, limits)
        }
        Model::MultiRegister if let Some(registers) = Registers::of(&options.initial, steps, limits) => {
            learning::check(history, steps, registers, explain::against_process_order, budget, limits)
        }
        Model::Kv if let Some(actions) = strings::as_register(history, steps, limits) => {
            let steps: Vec<_> = actions.iter().map(|(index, action)| Step { index: *index, action }).collect();
            search_built_in(history, Model::CasRegister, &Options::default(), &steps, budget, limits)
        }
        _ => {
            let spec = Spec::of(model, options);
            let register = Register::of(history, &spec.initial, steps);
            Search::new(history, &spec, steps, register, lookahead::of(history, model, steps)).run(budget, limits)
        }
    }
}

/// Searches the steps of any model.
pub(super) fn search<S: Sequential<Response = ()>>(
    history: &Prefix,
    spec: &S,
    steps: &[Step<S::Operation>],
    budget: Budget,
    limits: &Limits,
) -> Option<Verdict> {
    Search::new(history, spec, steps, None, None).run(budget, limits)
}

/// The values that the steps of a register need and write. They are numbered from 0, which is the initial one.
struct Register {
    /// The value that each step must find.
    expected: Vec<Option<usize>>,
    /// The same, but only for the steps that every linearization has.
    needed: Vec<Option<usize>>,
    written: Vec<Option<usize>>,
    /// For each value, the number of remaining steps that need it.
    readers: Vec<usize>,
    /// Whether no value is written twice.
    is_unique: bool,
    /// If values repeat: each remaining answered step that needs one, after that value and the position of its return.
    demands: BTreeSet<(usize, usize, usize)>,
    /// If values repeat: the position of the call of each remaining step that writes one, after that value.
    supplies: BTreeSet<(usize, usize)>,
}

impl Register {
    /// Returns `None` unless each step is a read, a write or a `cas`.
    fn of(history: &Prefix, initial: &Value, steps: &[Step<Action>]) -> Option<Self> {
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
                next = if is_unique { writer[value] } else { None };
            }
        }
        let demands = BTreeSet::new();
        Some(Self { expected, needed, written, readers, is_unique, demands, supplies: BTreeSet::new() })
    }

    /// Returns the earliest return among the remaining steps that need a repeated value, apart from one step.
    fn first_demand(&self, value: usize, except: usize) -> Option<usize> {
        let mut demands = self.demands.range((value, 0, 0)..(value + 1, 0, 0));
        demands.find(|&&(.., step)| step != except).map(|&(_, returned, _)| returned)
    }

    /// Returns whether a step would replace a value that another step needs, and that none writes again in time.
    fn would_lose(&self, value: usize, step: usize) -> bool {
        if self.written[step].is_none_or(|written| written == value) {
            return false;
        }
        if self.is_unique {
            return self.readers[value] > usize::from(self.needed[step] == Some(value));
        }
        self.first_demand(value, step).is_some_and(|end| self.supplies.range((value, 0)..(value, end)).next().is_none())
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

/// The fingerprints of the taken steps and of the state, for each configuration that was reached.
type Visited = HashSet<(u128, u128), FixedState>;

/// A configuration on the path of the search.
struct Frame<T> {
    /// The step that led here, unless the search cannot go back.
    step: Option<usize>,
    state: T,
    /// The number of a register's value.
    value: usize,
    /// Number of the next steps that were tried.
    tried: usize,
    /// The seed for their order among those that are about equally urgent.
    seed: u64,
}

/// Decides when a search that is stuck goes back, and tries other choices first. Otherwise it would try all orders of
/// the steps after a wrong choice. The search stays complete, since it remembers the dead ends.
#[derive(Default)]
struct Restarts {
    /// The seed of new frames.
    seed: u64,
    /// Number of dead ends since the last progress.
    dead_ends: usize,
    /// The fewest answered steps that remained at a dead end since the last restart.
    fewest: Option<usize>,
}

impl Restarts {
    /// Counts a dead end. If a restart is due, returns the number of answered steps that remain after it.
    fn after_dead_end(&mut self, remaining: usize, is_progress: bool) -> Option<usize> {
        self.dead_ends = if is_progress { 1 } else { self.dead_ends + 1 };
        self.fewest = Some(self.fewest.map_or(remaining, |fewest| fewest.min(remaining)));
        if !self.dead_ends.is_multiple_of(DEAD_ENDS_PER_RESTART) {
            return None;
        }
        self.seed += 1;
        let distance = RESTART_DISTANCES[self.dead_ends / DEAD_ENDS_PER_RESTART % RESTART_DISTANCES.len()];
        Some(self.fewest.take()? + distance)
    }
}

impl<'a, S: Sequential<Response = ()>> Search<'a, S> {
    fn new(
        history: &'a Prefix,
        spec: &'a S,
        steps: &'a [Step<S::Operation>],
        register: Option<Register>,
        lookahead: Option<Box<dyn Lookahead<S::State>>>,
    ) -> Self {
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
        search.register = register;
        for step in 0..steps.len() {
            search.set_offered(step, true);
        }
        search
    }

    /// Returns `None` if the budget is spent, or the search would have to go back too far.
    fn run(mut self, mut budget: Budget, limits: &Limits) -> Option<Verdict> {
        if self.is_unique() {
            budget = budget.without_total();
        }
        let mut path = VecDeque::from([Frame { step: None, state: self.spec.initial(), value: 0, tried: 0, seed: 0 }]);
        let mut restarts = Restarts::default();
        let mut is_truncated = false;
        let mut visited = Visited::default();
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
            budget.spend(work, self.answered.len())?;

            let Some((at, step, state)) = next else {
                let remaining = self.answered.len();
                let restart = restarts.after_dead_end(remaining, remaining < furthest.0);
                if remaining < furthest.0 {
                    furthest = (remaining, self.open(deadline).collect());
                }
                if let Some(step) = path.pop_back().and_then(|frame| frame.step) {
                    self.set_remaining(step, true);
                }
                if let Some(remaining) = restart
                    && !self.is_unique()
                {
                    self.restart(&mut path, &mut visited, remaining, restarts.seed);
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
            path.push_back(Frame { step: (!is_settled).then_some(step), state, value, tried: 0, seed: restarts.seed });
            if self.lookahead.as_ref().is_some_and(|lookahead| path.len() > lookahead.longest_path()) {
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

    /// Goes back until this many answered steps remain. The abandoned configurations may be visited again.
    fn restart(&mut self, path: &mut VecDeque<Frame<S::State>>, visited: &mut Visited, remaining: usize, seed: u64) {
        while path.len() > 1
            && self.answered.len() < remaining
            && let Some(Frame { step: Some(step), state, .. }) = path.pop_back()
        {
            visited.remove(&(self.taken, fingerprint(&state)));
            self.set_remaining(step, true);
        }
        if let Some(frame) = path.back_mut() {
            frame.tried = 0;
            frame.seed = seed;
        }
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
        if !self.is_unique() {
            self.remove_needless(&mut steps, frame.value);
            self.vary_order(&mut steps, frame.seed);
        }
        (steps, false)
    }

    /// Takes steps of a register in the order of their returns, and removes those that need not be tried next.
    fn remove_needless(&self, steps: &mut Vec<usize>, value: usize) {
        let Some(register) = &self.register else { return };
        // Of two equal steps, the one that returns at an earlier instant precedes all that the other does.
        let mut earliest = BTreeMap::new();
        steps.retain(|&step| {
            let (expected, end) = (register.expected[step], self.end(step));
            expected.is_none_or(|expected| expected == value)
                && *earliest.entry((expected, register.written[step])).or_insert(end) == end
        });
    }

    /// Takes steps in the order of their returns, and shuffles those that are about equally urgent. A write
    /// counts as less urgent than a `cas`, which has few opportunities.
    fn vary_order(&self, steps: &mut [usize], seed: u64) {
        let Some(&first) = steps.first() else { return };
        let spread = u64::from(self.end(steps[steps.len() / 2]) - self.end(first));
        steps.sort_by_cached_key(|&step| {
            let is_write = self.register.as_ref().is_some_and(|register| register.expected[step].is_none());
            let random = foldhash::quality::FixedState::with_seed(seed).hash_one((step, self.answered.len()));
            let delay = if seed == 0 { 0 } else { random % (spread + 2) };
            (u64::from(self.end(step)) + delay + if is_write { spread + 1 } else { 0 }, random)
        });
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

    fn is_unique(&self) -> bool {
        self.register.as_ref().is_some_and(|register| register.is_unique)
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

        if let Some(register) = &mut self.register
            && let Some(value) = register.needed[step]
        {
            register.readers[value] = if remains { register.readers[value] + 1 } else { register.readers[value] - 1 };
        }
        self.set_offered(step, remains);
    }

    /// Updates the demands and the supplies of a register with repeated values.
    fn set_offered(&mut self, step: usize, remains: bool) {
        let (invoked, returned) = (self.invoked(step), self.returned(step));
        let Some(register) = self.register.as_mut().filter(|register| !register.is_unique) else { return };
        if let Some((value, returned)) = register.expected[step].zip(returned) {
            set_member(&mut register.demands, (value, returned, step), remains);
        }
        if let Some(value) = register.written[step] {
            set_member(&mut register.supplies, (value, invoked), remains);
        }
    }

    fn invoked(&self, step: usize) -> usize {
        self.history.operations()[self.steps[step].index].invoked()
    }

    fn returned(&self, step: usize) -> Option<usize> {
        returned(self.history, self.steps[step].index)
    }

    /// Returns the instant at which a step returns.
    fn end(&self, step: usize) -> u32 {
        self.returned(step).map_or(u32::MAX, |position| self.history.instant(position))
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

/// Largest number of operations in an explanation.
const SHOWN: usize = 24;
/// Number of dead ends after which a search without progress restarts.
const DEAD_ENDS_PER_RESTART: usize = 8;
/// The numbers of steps that consecutive restarts take back. Each distance gets about the same share of the work.
const RESTART_DISTANCES: [usize; 8] = [64, 8, 16, 8, 32, 8, 16, 8];
