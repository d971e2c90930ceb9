//! Shrinks a failed run, and repeats it to detect flaky code.

use super::conditions::SHORT_WAIT;
use super::context::Context;
use super::divergence::Divergence;
use super::generator::{self, Origin, Shrinking};
use super::graph::StateId;
use super::job::{Job, Mode};
use super::plan::{Plan, is_same};
use super::record::{Cause, FatalKind, Pace, Record};
use super::starts::Starts;
use super::transcript::RUNTIME_ADVICE;
use super::workers::{self, Control};
use crate::runs::isolation::{align_output, marked};
use fastrand::Rng;
use proofmark_check::shrink::{Attempt, Schedule, delete_chunks};
use proofmark_check::text::plural;
use proofmark_check::{AnyAction, Watch};
use std::backtrace::Backtrace;
use std::collections::HashMap;
use std::mem::discriminant;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Returns the shortest run that it finds with the same kind of cause.
pub(super) fn explain(context: &Arc<Context>, record: Record, starts: &Starts, watch: &dyn Watch) -> Divergence {
    if matches!(&record.cause, Some(Cause::Panic(panic)) if panic.is_in_thread) {
        context.conditions().wait_for_threads = SHORT_WAIT;
    }

    let found_steps = record.requests.len();
    let mut shrinker = Shrinker {
        context,
        watch,
        start: Instant::now(),
        rng: Rng::with_seed(context.options.seed),
        best: record,
        step_timeout: context.options.step_timeout,
        tries: 1,
        hangs: 0,
        steps: 0,
        max_steps: MAX_STEPS.max(MIN_RUNS * found_steps),
    };
    let is_repeatable = match &shrinker.best.cause {
        Some(Cause::TooManyStates) => false,
        // Each repetition would leave its memory behind, unless it ends before the fatal call.
        Some(Cause::Fatal(fatal)) => fatal.kind != FatalKind::OutOfMemory || context.fatal_call.get().is_some(),
        _ => true,
    };
    let repetition = match shrinker.best.cause {
        _ if !is_repeatable => None,
        Some(Cause::Hang(_)) => shrinker.explain_hang(),
        _ => shrinker.explain_failure(),
    };

    let mut divergence = Divergence::new(&context.graph, &context.code, &shrinker.best);
    if shrinker.best.requests.len() < found_steps {
        divergence.remarks.push(format!("The run was shrunk from {}.", plural(found_steps, "step", "steps")));
    }
    if shrinker.is_exhausted() {
        divergence.remarks.push(CUT_SHORT.to_owned());
    }
    if !watch.interrupted() {
        match repetition.or_else(|| shrinker.explain_pace()) {
            Some(Doubt::Flaky(evidence)) => divergence.note_flakiness(&evidence),
            Some(Doubt::Other(remark)) => divergence.remarks.push(remark.to_owned()),
            None if starts.has_passed(&shrinker.best) => {
                divergence.remarks.push(format!("An earlier run passed these steps, but now they fail. {SHARING}"));
            }
            None => {}
        }
    }
    if matches!(shrinker.best.cause, Some(Cause::Hang(_))) && is_within_tokio() {
        divergence.remarks.push(format!("`assert_ok` blocks the test's own tasks and timers. {RUNTIME_ADVICE}"));
    }
    if is_repeatable && context.options.marks_output {
        shrinker.show_output(divergence.flakiness.is_some());
    }
    divergence
}

/// Returns whether a runtime of tokio has called the test. Only its frames show that, since we do not depend on it.
fn is_within_tokio() -> bool {
    Backtrace::force_capture().to_string().contains("runtime::scheduler::current_thread")
}

/// Performs a single run. Returns `None` if it is interrupted.
pub(super) fn run_alone(context: &Arc<Context>, job: Job, step_timeout: Duration, watch: &dyn Watch) -> Option<Record> {
    if watch.interrupted() {
        return None;
    }
    let mut control = |_| if watch.interrupted() { Control::Interrupt } else { Control::Continue };
    let run = workers::perform(context, Arc::new([job]), 1, step_timeout, &mut control).pop()?;
    if watch.interrupted() { None } else { Some(run.record) }
}

/// A finding of the repetitions that a report must mention.
enum Doubt {
    /// The failure does not always repeat, as this text shows.
    Flaky(String),
    Other(&'static str),
}

struct Shrinker<'a> {
    context: &'a Arc<Context>,
    watch: &'a dyn Watch,
    start: Instant,
    rng: Rng,
    /// The shortest failed run so far.
    best: Record,
    step_timeout: Duration,
    /// Number of times that a shorter run is tried.
    tries: usize,
    /// Number of runs that hung, and of steps, so far.
    hangs: usize,
    steps: usize,
    max_steps: usize,
}

impl Shrinker<'_> {
    /// Shrinks and repeats a failure, and returns a doubt unless it always repeats.
    fn explain_failure(&mut self) -> Option<Doubt> {
        let Some(passes) = (0..REPETITIONS).position(|_| self.repeat()) else {
            return Some(Doubt::Flaky(format!("these steps failed in none of {REPETITIONS} repetitions. {SHARING}")));
        };
        if passes > 0 || !self.repeat() {
            self.tries = REPETITIONS;
        }

        self.shrink();
        let failures = (0..REPETITIONS).filter(|_| self.repeat()).count();
        if failures < REPETITIONS {
            return Some(Doubt::Flaky(format!("these steps failed in {failures} of {REPETITIONS} repetitions.")));
        }
        if self.tries > 1 {
            return Some(Doubt::Flaky("the run that was found did not fail in every repetition.".to_owned()));
        }
        None
    }

    /// Like `explain_failure`, but with few runs that hang, since each takes long and leaves a thread behind.
    fn explain_hang(&mut self) -> Option<Doubt> {
        let found = self.best.clone();
        if let Some((_, before)) = found.requests.split_last() {
            let control = self.run(found.initial, Plan::Actions(before.to_vec()), Mode::Search)?;
            // A hang in `drop` comes after any number of steps.
            if control.cause.is_some() && control.visits.len() <= before.len() {
                return Some(Doubt::Other(NOT_SHRUNK));
            }
        }

        let full_timeout = self.step_timeout;
        self.step_timeout = workers::short_timeout(full_timeout);
        self.shrink();
        self.step_timeout = full_timeout;
        if self.repeat() {
            return None;
        }

        // The shorter run may only have been slow.
        let is_shorter = self.best.requests.len() < found.requests.len();
        self.best = found;
        if is_shorter && self.repeat() {
            return None;
        }
        Some(Doubt::Flaky(format!("these steps did not hang again. {SHARING}")))
    }

    /// Repeats the shrunk run between lines that mark its output. Flaky code gets several tries, and only the line
    /// after each can tell whether it has failed.
    fn show_output(&mut self, is_flaky: bool) {
        let mut tries = REPETITIONS;
        if matches!(self.best.cause, Some(Cause::Hang(_))) {
            self.step_timeout = workers::short_timeout(self.step_timeout);
            tries = 1;
        }
        if !is_flaky {
            if !marked(|| self.repeat()) {
                println!("That repetition did not fail.");
            }
            return;
        }

        for number in 1..=tries {
            align_output();
            println!("\n---- repetition {number} of the flaky run ----");
            let has_failed = self.repeat();
            align_output();
            if has_failed {
                println!("==== repetition {number} has failed; any output above it is from other runs ====");
                return;
            }
        }
        println!("==== no repetition has failed ====");
    }

    /// Returns a doubt if the code differs from the model at only one pace.
    fn explain_pace(&self) -> Option<Doubt> {
        if !self.context.can_hurry() || !matches!(self.best.cause, Some(Cause::Differs(_) | Cause::Error(_))) {
            return None;
        }
        let (pace, remark) = match self.best.pace {
            Pace::Yielding => (Pace::Hurried, ONLY_YIELDING),
            Pace::Hurried => (Pace::Yielding, ONLY_HURRIED),
        };
        let plan = Plan::Actions(self.best.requests.clone());
        let job = Job { initial: self.best.initial, plan, seed: 0, mode: Mode::Search, pace };
        let other = run_alone(self.context, job, self.step_timeout, self.watch)?;
        if other.cause.is_none() { Some(Doubt::Other(remark)) } else { None }
    }

    fn shrink(&mut self) {
        let mut rounds_of_arguments = 0;
        loop {
            let before = self.len();
            self.take_shortcut();
            delete_chunks(self.len(), Schedule::FromHalves, &mut |chunk| {
                if self.is_exhausted() {
                    Attempt::Stop
                } else if self.delete(&[chunk]) {
                    Attempt::Fails(self.len())
                } else {
                    Attempt::Passes
                }
            });
            self.delete_loops();
            self.delete_pairs();
            let is_simpler = rounds_of_arguments < MAX_ROUNDS_OF_ARGUMENTS && self.simplify_arguments();
            rounds_of_arguments = if self.len() < before { 0 } else { rounds_of_arguments + 1 };
            if self.len() == before && !is_simpler && !self.delete_and_vary() {
                return;
            }
        }
    }

    /// Tries the earlier initial states of a run with generated actions, and simplifies each action as its strategy
    /// does. Returns whether anything has changed.
    fn simplify_arguments(&mut self) -> bool {
        if !self.best.is_generated {
            return false;
        }
        let before = self.best.requests.clone();
        let is_earlier = (0..self.best.initial).take(MAX_INITIAL_STATES).any(|initial| self.attempt(initial, &before));

        let mut index = 0;
        while index < self.len() && !self.is_exhausted() {
            self.simplify_action(index);
            index += 1;
        }
        let is_unchanged = self.len() == before.len()
            && self.best.requests.iter().zip(&before).all(|(one, other)| is_same(one, other));
        !self.is_exhausted() && (is_earlier || !is_unchanged)
    }

    /// Shrinks an action from its first form again. A tree never returns to values that have passed once, but they may
    /// fail now that other steps have changed.
    fn simplify_action(&mut self, index: usize) -> Option<()> {
        let graph = &self.context.graph;
        let generator = graph.roles.generator.as_deref()?;
        let state = self.best.state_after(&graph.model, graph.state(self.best.initial), index);
        let origin = generator::origin(&self.best.requests[index])?;
        // If several states explain the run, the action may come from another one.
        if !is_same(&Shrinking::resume(generator, &state, origin)?.current(), &self.best.requests[index]) {
            return None;
        }

        let mut shrinking = Shrinking::resume(generator, &state, &Origin::of_seed(origin.seed))?;
        let length = self.len();
        let mut fails = true;
        while self.len() == length && !self.is_exhausted() && shrinking.advance(fails) {
            let action = shrinking.current();
            if generator::covers(&action, &self.best.requests[index]) {
                // It is no simpler than the best one, so it needs no run. It still counts, in case the tree never ends.
                self.steps += 1;
                fails = true;
                continue;
            }
            let mut actions = self.best.requests.clone();
            actions[index] = action;
            fails = self.attempt(self.best.initial, &actions);
        }
        Some(())
    }

    /// Replaces the start of the run by the model's shortest path to the same state, which deleting steps may not find.
    fn take_shortcut(&mut self) {
        if !self.context.graph.allows_tour() || self.best.is_generated {
            return;
        }
        let mut kept = 1;
        while kept < self.len() {
            let cut = self.len() - kept;
            let (initial, mut actions) = self.context.graph.path_to(self.best.visits[cut].state);
            actions.extend_from_slice(&self.best.requests[cut..]);
            if actions.len() < self.len() && self.attempt(initial, &actions) {
                return;
            }
            kept += kept.div_ceil(4);
        }
    }

    /// Deletes the steps between two visits of one position.
    fn delete_loops(&mut self) {
        let mut ends = self.loop_ends();
        let mut start = 0;
        while start < self.len() && !self.is_exhausted() {
            let end = ends.get(start).copied().flatten();
            if end.is_some_and(|end| self.delete(std::slice::from_ref(&(start..end)))) {
                ends = self.loop_ends();
            } else {
                start += 1;
            }
        }
    }

    /// Returns for each visit the first one of the same position that is at least two steps later.
    fn loop_ends(&self) -> Vec<Option<usize>> {
        let visits = &self.best.visits;
        let mut later = HashMap::new();
        let mut ends = vec![None; visits.len()];
        for start in (0..visits.len().saturating_sub(2)).rev() {
            later.insert(visits[start + 2].key, start + 2);
            ends[start] = later.get(&visits[start].key).copied();
        }
        ends
    }

    /// Deletes two steps that need each other, such as a push and its pop.
    fn delete_pairs(&mut self) {
        let mut first = 0;
        while first < self.len() && !self.is_exhausted() {
            let mut seconds = first + 1..self.len().min(first + MAX_PAIR_DISTANCE);
            if !seconds.any(|second| self.delete(&[first..first + 1, second..second + 1])) {
                first += 1;
            }
        }
    }

    /// Deletes steps at random, and adapts the arguments of the others. A later step may name a slot or a number that
    /// depends on the deleted ones. Returns whether the run is now shorter.
    fn delete_and_vary(&mut self) -> bool {
        for _ in 0..(self.len().saturating_sub(1) * VARIATIONS_FOR_STEP).min(MAX_VARIATIONS) {
            if self.is_exhausted() {
                break;
            }
            let mut actions = self.best.requests.clone();
            // The last step is the one that fails.
            for _ in 0..self.rng.usize(1..=2).min(actions.len() - 1) {
                actions.remove(self.rng.usize(..actions.len() - 1));
            }
            if self.keep_if_failing(self.best.initial, Plan::Similar(actions), Mode::Search) {
                return true;
            }
        }
        false
    }

    fn len(&self) -> usize {
        self.best.requests.len()
    }

    fn delete(&mut self, ranges: &[Range<usize>]) -> bool {
        let kept = (0..self.len()).filter(|index| !ranges.iter().any(|range| range.contains(index)));
        let actions: Vec<_> = kept.map(|index| self.best.requests[index].clone()).collect();
        self.attempt(self.best.initial, &actions)
    }

    /// Tries fewer actions, and keeps them if they fail.
    fn attempt(&mut self, initial: StateId, actions: &[AnyAction]) -> bool {
        (0..self.tries).any(|_| {
            !self.is_exhausted() && self.keep_if_failing(initial, Plan::Actions(actions.to_vec()), Mode::Search)
        })
    }

    fn repeat(&mut self) -> bool {
        self.keep_if_failing(self.best.initial, Plan::Actions(self.best.requests.clone()), Mode::Detailed)
    }

    fn keep_if_failing(&mut self, initial: StateId, plan: Plan, mode: Mode) -> bool {
        let Some(record) = self.run(initial, plan, mode) else { return false };
        let has_same_cause = record.cause.as_ref().map(discriminant) == self.best.cause.as_ref().map(discriminant);
        if has_same_cause {
            self.best = record;
        }
        has_same_cause
    }

    fn run(&mut self, initial: StateId, plan: Plan, mode: Mode) -> Option<Record> {
        let job = Job { initial, plan, seed: self.rng.u64(..), mode, pace: self.best.pace };
        let record = run_alone(self.context, job, self.step_timeout, self.watch)?;
        // A run that skips most of its plan has still had to read it.
        self.steps += record.visits.len().max(self.len() / SKIPS_FOR_STEP) + 1;
        self.hangs += usize::from(record.has_hung);
        Some(record)
    }

    fn is_exhausted(&self) -> bool {
        self.steps > self.max_steps
            || self.hangs > MAX_HANGS
            || self.start.elapsed() > MAX_TIME
            || self.watch.interrupted()
    }
}

pub(super) const CUT_SHORT: &str = "Shrinking was cut short, so fewer steps may fail too.";
const NOT_SHRUNK: &str = "It was not shrunk: the earlier steps now fail too, so the hang may block them.";
const SHARING: &str = "If runs share a file, a port or a global or thread-local variable, give each its own, or reset \
    it in `create` and set `threads(1)`.";
const ONLY_YIELDING: &str = "It fails only if background tasks run between the steps. If their work is an action of \
    the model, select that with `internal` or `internal_or_requested`.";
const ONLY_HURRIED: &str = "It fails only if background tasks do not run between the steps. If a call may return \
    before their work is done, await that in `perform`, or make it an `internal` action.";

pub(super) const REPETITIONS: usize = 10;
const MAX_PAIR_DISTANCE: usize = 12;
const VARIATIONS_FOR_STEP: usize = 30;
const MAX_VARIATIONS: usize = 500;
const MAX_INITIAL_STATES: usize = 64;
/// Number of rounds that simplify the arguments of a run with one length. Two values can hold each other up for ever.
const MAX_ROUNDS_OF_ARGUMENTS: usize = 4;

/// Number of skipped actions that count as one step.
const SKIPS_FOR_STEP: usize = 32;

/// Limits on shrinking. A long run gets the steps for some repetitions, even if that exceeds their limit.
const MAX_STEPS: usize = 200_000;
const MIN_RUNS: usize = 8;
const MAX_HANGS: usize = 8;
pub(super) const MAX_TIME: Duration = Duration::from_secs(60);
