//! One run: creates the code, performs actions, compares, and drops the code.
//!
//! The code is dropped also after a failure, but only the first failure counts.

use super::candidates::{Candidate, Candidates, Doubts};
use super::chooser::{self, Chooser};
use super::conditions::SHORT_WAIT;
use super::context::{Context, Invariants};
use super::graph::{ActionId, RunGraph, StateId};
use super::inbox::{Backtraces, Inbox, Report};
use super::job::{Finished, Job, Mode, Monitor};
use super::journal::Entry;
use super::machine::ThreadWatch;
use super::moves::Moves;
use super::options::Kept;
use super::record::{Call, Cause, Pace, Record};
use super::stepper::{Stepper, yield_to_tasks};
use super::{panics, thread_tags};
use fastrand::Rng;
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::sync::Arc;

/// Performs a run, which ends early once it is cancelled. It calls `last_words` if the code is about to end the test.
///
/// # Errors
/// If anything but the code panics, or the runtime does not finish the run.
pub(super) fn run(
    context: &Context,
    job: &Job,
    monitor: &Monitor,
    last_words: Arc<Report>,
    is_cancelled: &(dyn Fn() -> bool + Sync),
) -> Result<Finished, String> {
    let backtraces = if job.mode == Mode::Detailed { Backtraces::Reported } else { Backtraces::Omitted };
    let inbox = Inbox::new(&context.code.panics, backtraces, context.machine.process(last_words));
    *monitor.inbox() = Some(Arc::clone(&inbox));

    let run_here = || {
        panics::record(&inbox, || Run::new(context, job, monitor, &inbox).block_on(is_cancelled))
            .map_err(|panic| panic.text)?
    };
    let mut finished = None;
    context.machine.run(&mut || finished = Some(run_here()), &|fatal| _ = monitor.death.set(fatal));
    finished.ok_or("the machine has not started the run")?
}

struct Run<'a> {
    job: &'a Job,
    stepper: Stepper<'a>,
    threads: ThreadWatch,
    has_left_initial: bool,
}

impl<'a> Run<'a> {
    fn new(context: &'a Context, job: &'a Job, monitor: &'a Monitor, inbox: &'a Arc<Inbox>) -> Self {
        let is_generated = job.plan.is_generated();
        let mut record = Record { initial: job.initial, pace: job.pace, is_generated, ..Record::default() };
        record.reserve(job.plan.expected_steps());
        *monitor.record() = record;

        let (graph, initial) = context.graph_for(job);
        let mut stepper = Stepper::new(context, monitor, inbox, graph, Candidates::new([initial]));
        match job.mode {
            Mode::Search => {}
            Mode::Decoys => stepper.decoy_rng = Some(Rng::with_seed(job.seed)),
            Mode::Detailed => stepper.findings.observed = Some(Vec::new()),
        }

        let threads = context.machine.watch_threads(job, inbox, &context.conditions);
        Self { job, stepper, threads, has_left_initial: false }
    }

    /// Drives the code within the user's runtime.
    fn block_on(mut self, is_cancelled: &dyn Fn() -> bool) -> Result<Finished, String> {
        let Stepper { context, inbox, .. } = self.stepper;
        if let Some(journal) = context.journal {
            Entry::Start { initial: self.job.initial, pace: self.job.pace }.add_to(journal);
        }
        match catch_unwind(AssertUnwindSafe(|| context.code.block_on(pin!(self.drive(is_cancelled))))) {
            Ok(result) => result?,
            // Some executors do not catch the panic of a task. The inbox has noted it.
            Err(_) if inbox.is_winding_down() => {}
            Err(panic) => resume_unwind(panic),
        }
        if let Some(journal) = context.journal {
            journal.clear();
        }

        // The runtime has dropped the remaining tasks.
        if let Some(cause) = inbox.take_caught() {
            self.fail(cause);
        }
        Ok(self.finish())
    }

    async fn drive(&mut self, is_cancelled: &dyn Fn() -> bool) {
        let Stepper { context, monitor, inbox, .. } = self.stepper;
        let mut code = match self.stepper.open(context.code.create(context.graph.state(self.job.initial))).await {
            Ok(code) => code,
            Err(cause) => return self.fail(cause),
        };

        if let Err(cause) = self.take_steps(&mut *code, is_cancelled).await {
            self.fail(cause);
        }
        let awaited = self.await_threads(&|| self.stepper.begin(Call::Background));
        if let Err(cause) = awaited.and_then(|()| self.stepper.judge_panics()) {
            self.fail(cause);
        }

        inbox.expect_closed_channels();
        if let Err(cause) = self.stepper.drop_code(code).await {
            self.fail(cause);
        }
        // A thread may do its last work once its channel is closed. Its panic is judged at the end of the run.
        if monitor.record().cause.is_none() {
            let tick = || monitor.calls.increment();
            let _ = self.await_threads(&|| {
                tick();
                Ok(())
            });
            if let Some(late) = &self.threads.late
                && !inbox.has_failed()
            {
                late.wait(&tick);
            }
        }
        self.threads.claim = None;

        // A task may do its last work, such as a flush, once its channel is closed.
        if self.stepper.is_yielding() && !inbox.always_aborts() {
            inbox.set_winding_down(true);
            yield_to_tasks().await;
            inbox.set_winding_down(false);
        }
    }

    async fn take_steps(&mut self, code: &mut dyn Any, is_cancelled: &dyn Fn() -> bool) -> Result<(), Cause> {
        let context = self.stepper.context;
        let mut chooser = Chooser::new(&self.job.plan, self.job.seed, context.graph.roles.generator.as_deref());
        let checks_invariants = !context.properties.invariants.is_empty()
            && (context.properties.checked == Invariants::InAllRuns || self.job.plan.is_generated());
        let initial = self.stepper.candidates.all[0].state;
        self.stepper.judge_panics()?;
        loop {
            self.stepper.agree(code).await?;
            self.note_departure(initial, |candidate| candidate.state);
            if checks_invariants {
                check_invariants(&mut self.stepper)?;
            }

            let Some(request) = self.next_request(&mut chooser, is_cancelled())? else { return Ok(()) };
            self.stepper.perform(code, request).await?;
            self.note_departure(initial, |candidate| candidate.before);
        }
    }

    /// Records the current position, and then the next request unless the run ends.
    fn next_request(&mut self, chooser: &mut Chooser<'_>, is_cancelled: bool) -> Result<Option<ActionId>, Cause> {
        let Stepper { context, monitor, .. } = self.stepper;
        let stepper = &mut self.stepper;
        let retrace = || chooser::retrace(&context.graph, &monitor.record());
        let (visit, request) = chooser.next(&mut stepper.graph, &mut stepper.candidates, is_cancelled, &retrace);

        let mut record = monitor.record();
        record.visits.push(visit);
        if let Some(request) = request {
            stepper.request(request, &mut record)?;
        }
        Ok(request)
    }

    /// Notes whether this state of each candidate differs from the initial one.
    fn note_departure(&mut self, initial: StateId, state: fn(&Candidate) -> StateId) {
        if !self.has_left_initial {
            self.has_left_initial = self.stepper.candidates.all.iter().all(|candidate| state(candidate) != initial);
        }
    }

    /// Gives the code's threads their time to panic. `begin` comes before each pause, so that none counts as a hang.
    fn await_threads(&self, begin: &dyn Fn() -> Result<(), Cause>) -> Result<(), Cause> {
        for _ in 0..self.threads.wait.as_millis() / SHORT_WAIT.as_millis() {
            begin()?;
            std::thread::sleep(SHORT_WAIT);
            if self.stepper.inbox.has_failed() || self.stepper.monitor.record().cause.is_some() {
                break;
            }
        }
        Ok(())
    }

    /// Notes a failure, unless it follows another.
    fn fail(&self, cause: Cause) {
        let mut record = self.stepper.monitor.record();
        if record.cause.is_none() {
            record.cause = Some(cause);
            record.tip = self.stepper.candidates.all[0].tip;
        }
    }

    fn finish(self) -> Finished {
        let Stepper { context, monitor, graph, candidates, findings, .. } = self.stepper;
        let mut record = std::mem::take(&mut *monitor.record());
        let mut taken = Vec::with_capacity(if record.is_generated { 0 } else { record.requests.len() });
        let mut moves = vec![Moves::default(); graph.kinds.len()];
        for passed in record.moves_back_from(record.tip) {
            // A step has passed if a visit follows it.
            let edge = match passed.edge {
                Some(id) if passed.step < record.visits.len() => &graph.edges[id as usize],
                _ => continue,
            };
            Moves::count(&mut moves, &graph, &record, passed, edge);
            if !record.is_generated && edge.is_transition() {
                taken.push(graph.edge_key(edge));
            }
        }

        let steps = record.requests.len() as u64;
        // The tour is not hurried, so it could not return to the positions of this run.
        let is_hurried = record.pace == Pace::Hurried && !graph.roles.is_deterministic();
        let is_off_tour = is_hurried || record.is_generated;
        if record.cause.is_none() && self.job.mode != Mode::Detailed && context.options.tactics.kept == Kept::Visits {
            let Record { initial, pace, is_generated, visits, .. } = record;
            record = Record { initial, pace, is_generated, visits, ..Record::default() };
        }
        let own_kinds = match graph {
            RunGraph::Shared(_) => None,
            RunGraph::Own(graph) => Some(graph.kinds),
        };
        Finished {
            record,
            steps,
            taken,
            moves,
            own_kinds,
            is_off_tour,
            doubts: if is_off_tour { Doubts::default() } else { candidates.doubts },
            is_selective: findings.is_selective,
            has_left_initial: self.has_left_initial,
            strays: thread_tags::stray_count(),
            ..Finished::default()
        }
    }
}

/// Fails if a candidate violates one of the model's own invariants, and keeps only such candidates.
fn check_invariants(stepper: &mut Stepper<'_>) -> Result<(), Cause> {
    let graph = &stepper.graph;
    for (name, holds) in &stepper.context.properties.invariants {
        let violates = |state| graph.is_inside(state) && !holds(&graph.model, graph.state(state));
        if stepper.candidates.narrow(&|candidate| violates(candidate.state)) {
            return Err(Cause::Violates(name));
        }
    }
    Ok(())
}
