//! Generates scenarios: all small ones in the order of their size, and random larger ones.

use crate::scenario::{Mode, Scenario, Step};
use crate::test::{Body, Test};
use fastrand::Rng;

/// Returns all scenarios within the bounds, except those that differ only in the names of threads.
pub(crate) fn small(test: &Test) -> Result<Vec<Scenario>, String> {
    let mut generator = Generator { test, scenario: Scenario::default(), found: Vec::new() };
    for calls in 2..=test.options.max_calls {
        for threads in 2..=test.options.max_threads.min(calls) {
            for parallel in threads..=calls {
                generator.add_threads(threads, parallel, calls - parallel)?;
            }
        }
    }
    Ok(generator.found)
}

/// A depth-first enumeration. Each method leaves `scenario` as it found it.
struct Generator<'a> {
    test: &'a Test,
    scenario: Scenario,
    found: Vec<Scenario>,
}

impl Generator<'_> {
    /// Adds `threads` threads with `calls` calls in all, and then `before` calls before them.
    fn add_threads(&mut self, threads: usize, calls: usize, before: usize) -> Result<(), String> {
        let test = self.test;
        if threads == 0 {
            let is_wanted = size(test, &self.scenario) + before <= test.options.max_calls;
            return if is_wanted { self.add_before(before) } else { Ok(()) };
        }

        let shortest = if threads == 1 { calls } else { 1 };
        for (role, handle) in free_handles(test, &self.scenario) {
            for length in shortest..=calls - (threads - 1) {
                for steps in sequences(&Step::all(test, role, handle), length) {
                    let is_sorted = self.scenario.threads.last().is_none_or(|last| key(last) <= key(&steps));
                    self.scenario.threads.push(steps);
                    if is_sorted && is_sensible(test, &self.scenario) {
                        self.add_threads(threads - 1, calls - length, before)?;
                    }
                    self.scenario.threads.pop();
                }
            }
        }
        Ok(())
    }

    fn add_before(&mut self, calls: usize) -> Result<(), String> {
        let test = self.test;
        for before in sequences(&sequential_steps(test, &self.scenario), calls) {
            let scenario = Scenario { before, ..self.scenario.clone() };
            if !is_sensible(test, &scenario) || !uses_equal_threads_in_order(test, &scenario) {
                continue;
            }

            // A final call can hide damage from the next one. So each comes first once after a pair of calls, and they
            // take turns in larger scenarios.
            let round = final_round(test, &scenario);
            let variants = if scenario.steps().count() == 2 { round.len().max(1) } else { 1 };
            for _ in 0..variants {
                self.found.push(Scenario { after: twice(&round, self.found.len()), ..scenario.clone() });
            }
            if scenario.steps().count() < test.options.max_calls.max(3) {
                self.add_endings_that_can_wait(&scenario);
            }
            if self.found.len() > MAX_SCENARIOS {
                return Err(
                    "there are over a million scenarios; lower `max_calls`, and add `random_scenarios`".to_owned()
                );
            }
        }
        Ok(())
    }

    /// Adds copies of a scenario that end with one or two calls that cannot be tried. A copy is skipped if those may
    /// have to wait.
    fn add_endings_that_can_wait(&mut self, scenario: &Scenario) {
        let test = self.test;
        for step in observers(test, scenario, |step| test.operations[step.operation].lacks_attempt()) {
            for calls in 1..=2 {
                self.found.push(Scenario { after: vec![step; calls], ..scenario.clone() });
            }
        }
    }
}

/// Returns the random scenarios.
pub(crate) fn random(test: &Test) -> Vec<Scenario> {
    let mut rng = Rng::with_seed(test.options.seed);
    let scenarios = (0..test.options.random_scenarios).map(|index| {
        let scenario = random_calls(test, &mut rng);
        Scenario { after: twice(&final_round(test, &scenario), index), ..scenario }
    });
    scenarios.filter(|scenario| scenario.threads.len() > 1).collect()
}

fn random_calls(test: &Test, rng: &mut Rng) -> Scenario {
    let calls = test.options.random_calls;
    let mut scenario = Scenario::default();
    for _ in 0..rng.usize(2..=test.options.max_threads).min(calls) {
        if let Some((role, handle)) = rng.choice(free_handles(test, &scenario))
            && let Some(step) = rng.choice(Step::all(test, role, handle))
        {
            scenario.threads.push(vec![step]);
        }
    }

    // Further calls are put in front, so that a drop stays the last call of its handle.
    for _ in scenario.threads.len()..calls {
        let sequential = sequential_steps(test, &scenario);
        let thread = rng.usize(..=scenario.threads.len());
        let (mut choices, steps) = match scenario.threads.get_mut(thread) {
            Some(steps) => (Step::all(test, steps[0].role(test), steps[0].handle), steps),
            None => (sequential, &mut scenario.before),
        };
        choices.retain(|step| !test.operations[step.operation].is_drop());
        if let Some(step) = rng.choice(choices) {
            steps.insert(0, step);
        }
    }
    scenario
}

/// Returns the size of the threads. A third one multiplies the interleavings, and so counts as a call. It is free if
/// two threads can wait, since then it is needed to wake them.
fn size(test: &Test, scenario: &Scenario) -> usize {
    let can_wait = |steps: &&Vec<Step>| steps.iter().any(|step| test.operations[step.operation].can_wait());
    let extra = if scenario.threads.iter().filter(can_wait).count() > 1 { 0 } else { scenario.threads.len() - 2 };
    scenario.steps().count() + extra
}

/// Returns each role that can have another thread, with the index of that thread's handle.
fn free_handles(test: &Test, scenario: &Scenario) -> Vec<(usize, usize)> {
    let threads = |role| scenario.threads.iter().filter(|steps| steps[0].role(test) == role).count();
    let next = (0..test.roles.len()).map(|role| (role, threads(role)));
    next.filter(|&(role, handle)| handle < test.roles[role].max_threads).collect()
}

/// Returns the steps that can come before or after the threads.
fn sequential_steps(test: &Test, scenario: &Scenario) -> Vec<Step> {
    let mut steps = Vec::new();
    for role in 0..test.roles.len() {
        let handles = if test.has_roles() { scenario.handles(test, role) } else { 1 };
        steps.extend((0..handles).flat_map(|handle| Step::all(test, role, handle)));
    }
    steps.retain(|step| step.mode != Mode::Repoll);
    steps
}

/// Returns the calls that observe the final state: every operation that can be tried without waiting.
fn final_round(test: &Test, scenario: &Scenario) -> Vec<Step> {
    observers(test, scenario, |step| match &test.operations[step.operation].body {
        Body::Plain(_) => true,
        Body::Blocking { attempt, .. } => attempt.is_some(),
        Body::Future { .. } => step.mode == Mode::Cancel,
        Body::Drop => false,
    })
}

/// Returns the wanted steps that can follow the threads. Only an operation with a condition is there for each handle.
fn observers(test: &Test, scenario: &Scenario, is_wanted: impl Fn(Step) -> bool) -> Vec<Step> {
    let mut round: Vec<Step> = Vec::new();
    for step in sequential_steps(test, scenario) {
        let operation = &test.operations[step.operation];
        let is_dropped = scenario.steps().any(|&earlier| drops_handle_of(test, earlier, step));
        let is_repeated = operation.condition.is_none() && round.iter().any(|other| other.operation == step.operation);
        if is_wanted(step) && !is_dropped && !is_repeated {
            round.push(step);
        }
    }
    round
}

fn twice(round: &[Step], first: usize) -> Vec<Step> {
    (0..2 * round.len()).map(|index| round[(first + index) % round.len()]).collect()
}

/// Returns whether no handle is used after its drop, and at most one future is cancelled or polled again.
fn is_sensible(test: &Test, scenario: &Scenario) -> bool {
    let is_late = |(index, &step): (usize, &Step)| {
        scenario.steps().take(index).any(|&earlier| drops_handle_of(test, earlier, step))
    };
    scenario.steps().filter(|step| step.mode != Mode::Complete).count() <= 1
        && !scenario.steps().enumerate().any(is_late)
}

fn drops_handle_of(test: &Test, step: Step, other: Step) -> bool {
    test.operations[step.operation].is_drop() && step.owner(test) == other.owner(test)
}

/// Returns whether the handles of threads with equal calls are first used in their order. Other orders only rename them.
fn uses_equal_threads_in_order(test: &Test, scenario: &Scenario) -> bool {
    let first_use = |steps: &[Step]| {
        scenario.before.iter().position(|step| step.owner(test) == steps[0].owner(test)).unwrap_or(usize::MAX)
    };
    scenario.threads.windows(2).all(|pair| key(&pair[0]) != key(&pair[1]) || first_use(&pair[0]) <= first_use(&pair[1]))
}

/// Returns the calls of a thread without its handle.
fn key(steps: &[Step]) -> Vec<(usize, u8)> {
    steps.iter().map(|step| (step.operation, step.mode as u8)).collect()
}

fn sequences(choices: &[Step], length: usize) -> Vec<Vec<Step>> {
    let mut sequences = vec![Vec::new()];
    for _ in 0..length {
        sequences =
            sequences.iter().flat_map(|start| choices.iter().map(|&step| [start, &[step][..]].concat())).collect();
    }
    sequences
}

const MAX_SCENARIOS: usize = 1_000_000;
