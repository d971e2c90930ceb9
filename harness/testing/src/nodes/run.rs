//! Performs runs on the driver's pool of threads, which detects those that hang.

use crate::nodes::checker::{Checked, Failure, FailureKind, Tracking, Witnesses};
use crate::nodes::event::{Event, Numbered};
use crate::nodes::measure::{self, Measures};
use crate::nodes::schedule::{self, Plan};
use crate::nodes::shrink::Shrunk;
use crate::nodes::story::{Entry, Told};
use crate::nodes::test::Test;
use crate::nodes::world::{Counts, Journal, Setup, Trace, World};
use crate::nodes::{recovery, report};
use proofmark_base::output;
use proofmark_check::internal::MemoryLimit;
use proofmark_check::memory;
use proofmark_check::text::all_of;
use proofmark_engine::internal::link::{Catcher, Fatal, FatalKind};
use proofmark_engine::internal::pool::{self, Control, Work};
use std::borrow::Cow;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// The data that all runs of a test share.
pub(crate) struct Context {
    pub(crate) test: Test,
    catcher: Catcher,
    memory_limit: MemoryLimit,
    /// The memory limit, once the process has exceeded it. Each run then ends at its next input.
    exceeded_limit: OnceLock<u64>,
}

/// A run that is to be done.
#[derive(Clone)]
pub(crate) struct Job {
    pub(crate) setup: Setup,
    pub(crate) source: Source,
    /// Whether the recovery follows.
    pub(crate) recovers: bool,
    /// Whether its events are described for a report.
    pub(crate) is_told: bool,
}

/// The origin of a run's events.
#[derive(Clone)]
pub(crate) enum Source {
    Measurement,
    Plan(Plan),
    Trace(Vec<Numbered>),
    /// A trace in which a message that was never sent stands for the newest on its link.
    LooseTrace(Vec<Numbered>),
}

/// A run that has ended.
#[derive(Default)]
pub(crate) struct Finished {
    pub(crate) failed: Option<Failed>,
    /// Whether the deadline has ended it early, so that it has neither passed nor failed.
    pub(crate) is_cancelled: bool,
    pub(crate) counts: Counts,
    /// Number of events and of decisions before the recovery.
    pub(crate) early_events: usize,
    pub(crate) early_decisions: usize,
    pub(crate) decisions: usize,
    pub(crate) witnesses: Witnesses,
    pub(crate) tracking: Tracking,
    pub(crate) measures: Measures,
}

#[derive(Clone)]
pub(crate) struct Failed {
    pub(crate) failure: Box<Failure>,
    /// All events, including those of the recovery.
    pub(crate) trace: Trace,
    /// Number of events before the recovery.
    pub(crate) early_events: usize,
    pub(crate) counts: Counts,
    /// `None` unless the job was told.
    pub(crate) description: Option<Description>,
}

#[derive(Clone)]
pub(crate) struct Description {
    pub(crate) story: Told,
    /// A line about the final state of each node.
    pub(crate) nodes: Vec<String>,
}

impl Context {
    pub(crate) fn new(test: Test) -> Arc<Self> {
        let memory_limit = pool::memory_limit(MemoryLimit::new(test.max_memory));
        let catcher = Catcher::install(test.accepted_panics.clone());
        Arc::new(Self { catcher, memory_limit, exceeded_limit: OnceLock::new(), test })
    }

    /// Performs runs, and returns those up to the first failure that is not known. The deadline cancels the rest.
    pub(crate) fn perform(self: &Arc<Self>, jobs: Vec<Job>, deadline: Option<Instant>) -> Vec<Finished> {
        let mut control = |_| {
            // The size of a message is unknown, so only the memory of the process shows what those in flight take.
            let resident = memory::resident();
            let limit = self.memory_limit.current(resident);
            if resident > limit {
                let _ = self.exceeded_limit.set(limit);
            }
            if deadline.is_some_and(|deadline| Instant::now() >= deadline) { Control::Stop } else { Control::Continue }
        };
        pool::perform(
            Round { context: Arc::clone(self), jobs },
            self.test.threads,
            self.test.step_timeout,
            &mut control,
        )
    }

    pub(crate) fn perform_one(self: &Arc<Self>, job: Job) -> Finished {
        self.perform(vec![job], None).remove(0)
    }

    pub(crate) fn is_out_of_memory(&self) -> bool {
        self.exceeded_limit.get().is_some()
    }

    /// Repeats a failure between the lines that mark its output. A flaky run would print that of another, and a hang
    /// would cost a further thread.
    pub(crate) fn print_output(self: &Arc<Self>, shrunk: &Shrunk) {
        let failed = &shrunk.failed;
        if !shrunk.is_flaky && failed.failure.kind != FailureKind::Hang && !self.is_out_of_memory() {
            output::marked(|| self.perform_one(Job::replay(failed.trace.setup, failed.events())));
        }
    }

    /// Returns the index of the `known_failure` that matches a failure. A hang never does, since it costs a thread,
    /// and no search continues past the memory limit.
    pub(crate) fn known(&self, failure: &Failure) -> Option<usize> {
        if matches!(failure.kind, FailureKind::Hang | FailureKind::Memory) {
            return None;
        }
        let headline = failure.headline();
        self.test.known_failures.iter().position(|text| headline.contains(text))
    }
}

impl Job {
    pub(crate) fn replay(setup: Setup, events: &[Numbered]) -> Self {
        Self { setup, source: Source::Trace(events.to_vec()), recovers: true, is_told: false }
    }

    pub(crate) fn told(self) -> Self {
        Self { is_told: true, ..self }
    }
}

impl Failed {
    /// Returns a run that another thread has found stuck, or that is about to end the process.
    fn unfinished(journal: &Journal, failure: Box<Failure>) -> Self {
        let trace = journal.trace().clone();
        Self { failure, early_events: trace.events.len(), trace, counts: Counts::default(), description: None }
    }

    /// Returns the description of the run, or else its bare events.
    pub(crate) fn story(&self) -> Cow<'_, Told> {
        if let Some(description) = &self.description {
            return Cow::Borrowed(&description.story);
        }

        let mut entries = vec![Entry::default()];
        for numbered in &self.trace.events {
            let mut entry = Entry { text: format!("{:?}", numbered.event), ..Entry::default() };
            entry.scene.process = numbered.event.node();
            entries.push(entry);
        }
        Cow::Owned(Told { entries, ..Told::default() })
    }

    /// Returns the events before the recovery, which determine the rest.
    pub(crate) fn events(&self) -> &[Numbered] {
        &self.trace.events[..self.early_events]
    }
}

struct Round {
    context: Arc<Context>,
    jobs: Vec<Job>,
}

impl Work for Round {
    type Monitor = Journal;
    type Finished = Finished;

    fn jobs(&self) -> usize {
        self.jobs.len()
    }

    fn run(
        &self,
        job: usize,
        _: usize,
        journal: &Arc<Journal>,
        is_cancelled: &(dyn Fn() -> bool + Sync),
    ) -> Result<Finished, String> {
        Ok(run(&self.context, &self.jobs[job], journal, is_cancelled))
    }

    fn ends_search(&self, run: &Finished) -> bool {
        run.failed.as_ref().is_some_and(|failed| self.context.known(&failed.failure).is_none())
    }

    fn calls(journal: &Journal) -> u64 {
        journal.inputs.load(Relaxed)
    }

    fn steps(journal: &Journal) -> u64 {
        Self::calls(journal)
    }

    fn memory_limit(&self) -> u64 {
        self.context.memory_limit.whole()
    }

    fn report_growth(&self, journal: &Journal, message: String) {
        report_end(&self.context, journal, &Fatal { kind: FatalKind::OutOfMemory, message, place: None });
    }

    fn abandon(&self, journal: &Journal, call: u64, waited: Duration) -> Option<Finished> {
        let timeout = self.context.test.step_timeout;
        if waited <= timeout || Self::calls(journal) != call {
            return None;
        }
        let detail = format!("a closure does not return within the `step_timeout` of {timeout:?}");
        let failed = Failed::unfinished(journal, Failure::new(FailureKind::Hang, "no hang", detail));
        Some(Finished { failed: Some(failed), ..Finished::default() })
    }
}

fn run(context: &Arc<Context>, job: &Job, journal: &Arc<Journal>, is_cancelled: &dyn Fn() -> bool) -> Finished {
    let on_end = {
        let context = Arc::clone(context);
        let journal = Arc::clone(journal);
        Arc::new(move |fatal| report_end(&context, &journal, &fatal))
    };
    let catch = |work: &mut dyn FnMut() -> Checked| {
        let result = context.catcher.run(on_end.clone(), work);
        result.unwrap_or_else(|panic| Err(panic.into()))
    };

    let mut world = World::new(&context.test, job.setup, journal, &context.exceeded_limit, is_cancelled, job.is_told);
    let mut finished = Finished::default();
    let mut result = catch(&mut || take_events(&mut world, &job.source, &mut finished.measures));
    finished.early_events = journal.trace().events.len();
    finished.early_decisions = world.cluster.decisions;
    if result.is_ok() && job.recovers {
        result = catch(&mut || recovery::recover(&mut world));
    }

    finished.counts = world.counts;
    finished.decisions = world.cluster.decisions;
    for checker in &world.checkers {
        checker.witness(&mut finished.witnesses);
        finished.tracking = finished.tracking.max(checker.tracking());
    }

    let mut description = None;
    if job.is_told {
        let mut nodes = Vec::new();
        for node in 0..world.cluster.size() {
            // A node that has panicked may do so again, and then lacks its line.
            let _ = catch(&mut || {
                nodes.extend(describe(&mut world, node));
                Ok(())
            });
        }
        description = Some(Description { story: world.cluster.story.take(), nodes });
    }

    // The nodes are dropped one by one, since a second panic during the first would abort the process.
    let mut crashed = std::mem::take(&mut world.crashed);
    let mut parts = world.into_parts();
    while !parts.is_empty() {
        result = result.and(catch(&mut || {
            while parts.pop().is_some() {}
            Ok(())
        }));
    }
    // A real crash runs no destructor, so a panic in these is no failure.
    while !crashed.is_empty() {
        let _ = catch(&mut || {
            while crashed.pop().is_some() {}
            Ok(())
        });
    }

    finished.is_cancelled = result.as_ref().is_err_and(|failure| failure.kind == FailureKind::Cancelled);
    if let Err(failure) = result
        && !finished.is_cancelled
    {
        let trace = journal.trace().clone();
        finished.failed =
            Some(Failed { failure, trace, early_events: finished.early_events, counts: finished.counts, description });
    }
    finished
}

fn take_events(world: &mut World<'_>, source: &Source, measures: &mut Measures) -> Checked {
    world.start()?;
    match source {
        Source::Measurement => measure::run(world, measures),
        Source::Plan(plan) => schedule::run(world, plan),
        Source::Trace(events) => events.iter().try_for_each(|&event| world.take_numbered(event)),
        Source::LooseTrace(events) => events.iter().copied().try_for_each(|mut numbered| {
            if let Event::Deliver(id) | Event::Duplicate(id) | Event::Lose(id) = &mut numbered.event {
                let link = world.links.link(id.from, id.to);
                if world.links.position(*id).is_none() && world.links.len(link) > 0 {
                    *id = world.links.id(link, world.links.len(link) - 1);
                }
            }
            world.take_numbered(numbered)
        }),
    }
}

fn describe(world: &mut World<'_>, node: usize) -> Option<String> {
    if !world.cluster.is_running(node) {
        return Some(format!("node {node} is down"));
    }
    let predicates: Vec<_> = world.checkers.iter().filter_map(|checker| checker.describe(node)).collect();
    let line = format!("node {node} {}", all_of(&predicates));
    match &world.test.code.describe {
        Some(describe) => Some(format!("{}: {}", line.trim_end(), describe(world.cluster.erased(node)))),
        None if predicates.is_empty() => None,
        None => Some(line),
    }
}

fn report_end(context: &Context, journal: &Journal, fatal: &Fatal) {
    let mut failure =
        Failure::new(FailureKind::Panic, "no panic", format!("the code {}. {}", fatal.kind, fatal.message));
    failure.place.clone_from(&fatal.place);
    report::print_and_abort(&context.test, Failed::unfinished(journal, failure));
}
