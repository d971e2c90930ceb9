//! Shrinks a failed run: first its phases, then its events and the offsets of its clocks, and then the events of
//! its recovery.

use crate::nodes::checker::FailureKind;
use crate::nodes::event::{Event, Numbered};
use crate::nodes::run::{Context, Failed, Job, Source};
use crate::nodes::schedule::Plan;
use crate::nodes::world::Setup;
use fastrand::Rng;
use proofmark_check::shrink::{self, Attempt, Schedule};
use std::sync::Arc;
use std::time::{Duration, Instant};

pub(crate) struct Shrunk {
    pub(crate) failed: Failed,
    /// Whether the same events have led to different runs.
    pub(crate) is_flaky: bool,
    pub(crate) is_cut_short: bool,
}

pub(crate) fn shrink(context: &Arc<Context>, job: &Job, failed: Failed) -> Shrunk {
    // Each hang takes long, and leaves a thread behind.
    if failed.failure.kind == FailureKind::Hang {
        return Shrunk { failed, is_flaky: false, is_cut_short: true };
    }

    let mut shrinker = Shrinker {
        context,
        best: failed,
        recovers: true,
        is_flaky: false,
        steps_left: MAX_STEPS,
        deadline: Instant::now() + MAX_TIME,
    };
    shrinker.describe();
    if shrinker.best.description.is_none() {
        return Shrunk { failed: shrinker.best, is_flaky: !context.is_out_of_memory(), is_cut_short: true };
    }
    let described = shrinker.best.clone();

    shrinker.shrink_run(&job.source);
    let is_cut_short = shrinker.is_exhausted();
    if !shrinker.is_flaky {
        shrinker.try_other_runs();
    }

    shrinker.describe();
    if shrinker.best.description.is_none() {
        return Shrunk { failed: described, is_flaky: !context.is_out_of_memory(), is_cut_short: true };
    }
    Shrunk { failed: shrinker.best, is_flaky: shrinker.is_flaky, is_cut_short }
}

struct Shrinker<'a> {
    context: &'a Arc<Context>,
    best: Failed,
    /// Whether the recovery follows each candidate.
    recovers: bool,
    is_flaky: bool,
    steps_left: u64,
    deadline: Instant,
}

impl Shrinker<'_> {
    /// Repeats the best run to describe it, and notices if it does not repeat exactly.
    fn describe(&mut self) {
        for _ in 0..MAX_REPETITIONS {
            let job = Job::replay(self.best.trace.setup, self.best.events()).told();
            let Some(failed) = self.fails(job) else {
                self.is_flaky |= !self.context.is_out_of_memory();
                if self.is_exhausted() {
                    return;
                }
                continue;
            };
            self.is_flaky |=
                failed.trace.events != self.best.trace.events || failed.counts.inputs != self.best.counts.inputs;
            self.best = failed;
            return;
        }
    }

    fn shrink_run(&mut self, source: &Source) {
        self.recovers = true;
        self.remove_offsets();
        if let Source::Plan(plan) = source {
            self.shrink_plan(plan.clone());
        }
        self.shrink_events();
        if matches!(self.best.failure.kind, FailureKind::Safety | FailureKind::Panic) {
            self.best.early_events = self.best.trace.events.len();
            self.recovers = false;
            self.shrink_events();
        }
    }

    /// Briefly searches the smallest cluster for failures of the same rule, since one may shrink further.
    fn try_other_runs(&mut self) {
        let test = &self.context.test;
        let recovers = self.recovers;
        // The inputs of a recovery that never ends are not shown, so they do not count.
        let length = |failed: &Failed| if recovers { failed.early_events as u64 } else { failed.counts.inputs };
        self.steps_left = self.steps_left.min(test.steps / 10);

        let mut rng = Rng::with_seed(self.best.trace.setup.seed);
        while !self.is_exhausted() && length(&self.best) > SHORT_ENOUGH {
            let setup = Setup::new(test.measured_size(), rng.u64(..)).with_offsets(test);
            let source = Source::Plan(Plan::draw(&mut rng, test));
            self.recovers = true;
            let Some(other) = self.fails(Job { setup, source: source.clone(), recovers: true, is_told: false }) else {
                continue;
            };

            let earlier = std::mem::replace(&mut self.best, other);
            self.shrink_run(&source);
            if self.is_exhausted() || length(&earlier) <= length(&self.best) {
                self.best = earlier;
            }
        }
        self.recovers = recovers;
    }

    /// Lets all clocks start at zero, or else single ones, so that a report blames only the offsets that matter.
    fn remove_offsets(&mut self) {
        let setup = self.best.trace.setup;
        let events = |shrinker: &Self| Source::Trace(shrinker.best.events().to_vec());
        if !setup.has_offsets() || self.improves(Setup::new(setup.servers, setup.seed), events(self)) {
            return;
        }
        for node in (0..setup.clocks.len()).filter(|&node| setup.clocks[node] > 0) {
            let mut simpler = self.best.trace.setup;
            simpler.clocks[node] = 0;
            self.improves(simpler, events(self));
        }
    }

    /// Deletes phases. They react to the nodes, so the others often keep their effect where single events would not.
    fn shrink_plan(&mut self, mut plan: Plan) {
        let mut phases = plan.phases.clone();
        shrink::shrink(&mut phases, Schedule::FromHalves, |phases| {
            plan.phases.clone_from(&phases);
            if self.improves(self.best.trace.setup, Source::Plan(plan.clone())) {
                Attempt::Fails(phases)
            } else {
                Attempt::Passes
            }
        });
    }

    fn shrink_events(&mut self) {
        loop {
            let before = self.best.events().len();
            self.delete_events(Source::Trace);
            self.simplify_events();
            self.delete_events(Source::LooseTrace);
            self.delete_windows();
            self.remove_offsets();
            if self.best.events().len() == before || self.is_exhausted() {
                return;
            }
        }
    }

    fn delete_events(&mut self, source: fn(Vec<Numbered>) -> Source) {
        let mut events = self.best.events().to_vec();
        shrink::shrink(&mut events, Schedule::Backward, |events| {
            if self.is_exhausted() {
                Attempt::Stop
            } else if self.improves(self.best.trace.setup, source(events)) {
                Attempt::Fails(self.best.events().to_vec())
            } else {
                Attempt::Passes
            }
        });
    }

    /// Deletes any consecutive events of a short trace. A needless election, for example, can only go as a whole.
    fn delete_windows(&mut self) {
        if self.best.events().len() > MAX_EVENTS_FOR_WINDOWS || self.recovers {
            return;
        }
        for length in (2..=MAX_WINDOW).rev() {
            let mut start = 0;
            while start + length <= self.best.events().len() {
                let mut events = self.best.events().to_vec();
                events.drain(start..start + length);
                if !self.improves(self.best.trace.setup, Source::LooseTrace(events)) {
                    start += 1;
                }
            }
        }
    }

    fn simplify_events(&mut self) {
        let size = self.best.trace.setup.servers + self.context.test.clients;
        let mut index = 0;
        while index < self.best.events().len() && !self.is_exhausted() {
            for event in simpler(self.best.events()[index].event, size) {
                let mut events = self.best.events().to_vec();
                events[index].event = event;
                if self.improves(self.best.trace.setup, Source::Trace(events)) {
                    break;
                }
            }
            index += 1;
        }
    }

    /// Tries a candidate, and keeps it if it fails alike and is no longer.
    fn improves(&mut self, setup: Setup, source: Source) -> bool {
        if self.is_exhausted() {
            return false;
        }
        let job = Job { setup, source, recovers: self.recovers, is_told: false };
        let Some(mut failed) = self.fails(job) else { return false };
        if failed.early_events > self.best.early_events {
            return false;
        }
        // A flaky failure must not shrink to one that hardly ever happens.
        if self.is_flaky {
            let Some(again) = self.fails(Job::replay(setup, failed.events()).told()) else { return false };
            failed = again;
        }
        self.best = failed;
        true
    }

    fn fails(&mut self, job: Job) -> Option<Failed> {
        let run = self.context.perform_one(Job { recovers: self.recovers, ..job });
        self.steps_left = self.steps_left.saturating_sub(run.counts.inputs);
        let failed = run.failed?;
        if failed.failure.kind == FailureKind::Hang {
            self.steps_left = 0;
        }
        let is_alike = failed.failure.is_like(&self.best.failure) && self.context.known(&failed.failure).is_none();
        if is_alike { Some(failed) } else { None }
    }

    fn is_exhausted(&self) -> bool {
        self.steps_left == 0 || Instant::now() >= self.deadline || self.context.is_out_of_memory()
    }
}

/// Returns events that are easier to follow, and may have the same effect.
fn simpler(event: Event, size: usize) -> Vec<Event> {
    match event {
        Event::Duplicate(id) => vec![Event::Deliver(id)],
        Event::Wait => (0..size).map(Event::Timeout).collect(),
        Event::Tick(node) => vec![Event::Timeout(node)],
        Event::Request { node, specification, random: 1.. } => vec![Event::Request { node, specification, random: 0 }],
        Event::Batch { node, inputs } => (1..inputs).map(|inputs| Event::Batch { node, inputs }).collect(),
        Event::Crash { node, random: 1.. } | Event::Stop(node) => vec![Event::Crash { node, random: 0 }],
        Event::CrashInStep { node, sent, random } => {
            vec![Event::Crash { node, random }, Event::CrashInStep { node, sent, random: 0 }]
        }
        _ => Vec::new(),
    }
}

/// The steps and the time for shrinking. Only slow code reaches the second first, so the result is usually repeatable.
const MAX_STEPS: u64 = 1_500_000;
const MAX_TIME: Duration = Duration::from_secs(60);
/// Number of runs in which flaky code may fail again.
pub(crate) const MAX_REPETITIONS: usize = 100;
/// The length of a failure for which no other run is tried.
const SHORT_ENOUGH: u64 = 15;
const MAX_EVENTS_FOR_WINDOWS: usize = 100;
const MAX_WINDOW: usize = 12;
