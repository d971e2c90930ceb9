//! One run: creates the code, performs actions, compares, and drops the code.

use super::candidates::{Candidates, Doubts};
use super::chooser::{self, Chooser};
use super::code::Pending;
use super::conditions::{Conditions, LONG_WAIT, SHORT_WAIT};
use super::exact::ExactStates;
use super::filter::{Filter, Findings};
use super::graph::{ActionId, Graph, Growth, RunGraph, StateId};
use super::inbox::{Inbox, Report};
use super::journal::{Entry, FatalCall};
use super::kinds::Kind;
use super::machine::Stage;
use super::moves::Moves;
use super::plan::Plan;
use super::record::{Call, Cause, Fatal, Manner, Pace, Record};
use super::thread_tags::{self, Claim};
use super::{Link, panics};
use crate::internal::isolation::Journal;
use fastrand::Rng;
use proofmark_check::internal::MemoryLimit;
use proofmark_check::{AnyModel, AnyState};
use proofmark_vocabulary::{Describe, Formula, StatePredicate};
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::task::Poll;
use std::time::Duration;

/// The data that all runs of a link share.
pub(super) struct Context {
    pub(super) link: Link,
    pub(super) graph: Graph,
    invariants: Vec<(&'static str, StatePredicate<AnyModel>)>,
    /// Whether all runs must check those, since the model's own check has not reached every state. Generated actions
    /// leave its states in any case.
    checks_invariants: bool,
    conditions: Mutex<Conditions>,
    /// The call that has ended an earlier process. A run fails there without making it.
    pub(super) fatal_call: OnceLock<FatalCall>,
}

/// A run that is to be done.
#[derive(Clone)]
pub(super) struct Job {
    pub(super) initial: StateId,
    pub(super) plan: Plan,
    pub(super) seed: u64,
    pub(super) mode: Mode,
    pub(super) pace: Pace,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Search,
    /// Also compares the code with unrelated states.
    Decoys,
    /// Also records the compared values and backtraces.
    Detailed,
}

/// The part of a run that the supervising thread reads. It has a cache line of its own, since each step writes to it.
#[derive(Default)]
#[repr(align(128))]
pub(super) struct Monitor {
    /// The record of the current run. It is never locked during a call of the code.
    pub(super) record: Mutex<Record>,
    /// The panics of the current run.
    inbox: Mutex<Option<Arc<Inbox>>>,
    /// The way in which the code has ended a simulated process, and with that the work of this thread.
    pub(super) death: OnceLock<Fatal>,
    /// Number of calls of the code, and of steps, in all runs of this thread.
    pub(super) calls: AtomicU64,
    pub(super) steps: AtomicU64,
}

/// A run that has ended.
#[derive(Default)]
pub(super) struct Finished {
    /// The record. After a run of the search has passed, it keeps no steps but the visits, unless it was simulated.
    pub(super) record: Record,
    pub(super) steps: u64,
    /// The keys of the transitions of the simplest behaviour that explains the run.
    pub(super) taken: Vec<u64>,
    /// The moves of that behaviour, for each kind of the run's graph.
    pub(super) moves: Vec<Moves>,
    /// The kinds of the run's graph, if it had one of its own.
    pub(super) own_kinds: Option<Vec<Kind>>,
    /// Whether the tour must not try to reach its positions.
    pub(super) is_off_tour: bool,
    pub(super) doubts: Doubts,
    /// Whether a result was checked or a state rejected.
    pub(super) is_selective: bool,
    /// Whether the comparisons have ruled out the initial state, before or after some request.
    pub(super) has_left_initial: bool,
    /// The indices of its job and its worker.
    pub(super) job: usize,
    pub(super) worker: usize,
    /// Number of the process's stray panics at its end.
    pub(super) strays: u64,
}

impl Context {
    pub(super) fn new(link: &Link, graph: Graph, checks_invariants: bool) -> Arc<Self> {
        let mut invariants = Vec::new();
        if checks_invariants || link.roles.generator.is_some() {
            for claim in link.model.claims() {
                let is_expected = link.config.expected_failures.iter().any(|name| name == claim.name);
                if !is_expected && let Formula::Always(holds) = claim.formula {
                    invariants.push((claim.name, holds));
                }
            }
        }

        panics::install_hook();
        let conditions = Mutex::new(Conditions::new());
        Arc::new(Self {
            link: link.clone(),
            graph,
            invariants,
            checks_invariants,
            conditions,
            fatal_call: OnceLock::new(),
        })
    }

    /// Returns a run of the search. Half of the walks are hurried.
    pub(super) fn job(&self, initial: StateId, plan: Plan, seed: u64, mode: Mode) -> Job {
        let is_walk = matches!(plan, Plan::Walk { .. } | Plan::Generate { .. });
        let is_hurried = self.link.code.can_hurry() && is_walk && seed.is_multiple_of(2);
        Job { initial, plan, seed, mode, pace: if is_hurried { Pace::Hurried } else { Pace::Yielding } }
    }

    /// Returns whether walks compute only the listed actions that they request. A simulated machine has few and slow
    /// steps, so it rather lets them prefer untried transitions.
    pub(super) fn has_lazy_walks(&self) -> bool {
        !self.graph.allows_tour() && self.link.code.machine.is_none()
    }

    /// Returns the graph for a run, and the ID of the initial state in that graph.
    fn graph_for(&self, job: &Job) -> (RunGraph<'_>, StateId) {
        let is_unbounded = job.plan.is_generated();
        if self.graph.allows_tour() && !is_unbounded {
            return (RunGraph::Shared(&self.graph), job.initial);
        }
        let is_lazy = is_unbounded || (self.has_lazy_walks() && !matches!(job.plan, Plan::Script(_)));
        let initial = vec![self.graph.state(job.initial).clone()];
        (RunGraph::Own(Box::new(self.graph.starting_at(initial, Growth { is_lazy, is_unbounded }))), 0)
    }

    pub(super) fn conditions(&self) -> MutexGuard<'_, Conditions> {
        self.conditions.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the limit at which the runs must end.
    pub(super) fn memory_limit(&self) -> MemoryLimit {
        self.conditions().memory_limit(&self.link.config.options)
    }

    /// Returns the journal, if the runs must keep one.
    pub(super) fn journal(&self) -> Option<&'static Journal> {
        if self.link.options.child_process && self.link.code.machine.is_none() { Journal::get() } else { None }
    }
}

impl Monitor {
    pub(super) fn inbox(&self) -> MutexGuard<'_, Option<Arc<Inbox>>> {
        self.inbox.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn record(&self) -> MutexGuard<'_, Record> {
        self.record.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Performs a run, which ends early once it is cancelled. It calls `report` if the code is about to end the process.
///
/// # Errors
/// If anything but the code panics, or the runtime does not finish the run.
pub(super) fn run(
    context: &Context,
    job: &Job,
    monitor: &Monitor,
    report: &Arc<Report>,
    is_cancelled: &(dyn Fn() -> bool + Sync),
) -> Result<Finished, String> {
    let code = &context.link.code;
    let is_real = code.machine.is_none();
    let report = if is_real { Some(Arc::clone(report)) } else { None };
    let inbox = Inbox::new(&code.panics, job.mode == Mode::Detailed, report);
    *monitor.inbox() = Some(Arc::clone(&inbox));

    let run_here = || {
        panics::record(&inbox, || {
            let is_generated = job.plan.is_generated();
            *monitor.record() = Record { initial: job.initial, pace: job.pace, is_generated, ..Record::default() };
            let (graph, initial) = context.graph_for(job);
            let mut run = Run::new(context, monitor, &inbox, graph, Candidates::new([initial]), job.mode, job.seed);
            if is_real {
                run.watch_threads(job);
            }

            if let Some(journal) = context.journal() {
                Entry::Start { initial: job.initial, pace: job.pace }.add_to(journal);
            }
            match catch_unwind(AssertUnwindSafe(|| code.block_on(pin!(run.drive(job, is_cancelled))))) {
                Ok(result) => result?,
                // Some executors do not catch the panic of a task. The inbox has noted it.
                Err(_) if inbox.is_winding_down() => {}
                Err(panic) => resume_unwind(panic),
            }
            if let Some(journal) = context.journal() {
                journal.clear();
            }

            // The runtime has dropped the remaining tasks.
            if let Some(cause) = inbox.take_caught() {
                run.fail(cause);
            }
            Ok(run.finish())
        })?
    };

    let Some(machine) = &code.machine else { return run_here() };
    let mut finished = Err("the simulated machine has not started".to_owned());
    machine.run(&mut || finished = run_here(), &|fatal| _ = monitor.death.set(fatal));
    finished
}

pub(super) struct Run<'a> {
    pub(super) context: &'a Context,
    monitor: &'a Monitor,
    pub(super) inbox: &'a Arc<Inbox>,
    /// The claim to the panics of other threads. It ends after the drop of the code, before that of the runtime.
    claim: Option<Claim>,
    wait_for_threads: Duration,
    mode: Mode,
    pub(super) graph: RunGraph<'a>,
    pub(super) candidates: Candidates,
    pub(super) findings: Findings,
    has_left_initial: bool,
    exact: ExactStates,
    decoy_rng: Rng,
}

impl<'a> Run<'a> {
    pub(super) fn new(
        context: &'a Context,
        monitor: &'a Monitor,
        inbox: &'a Arc<Inbox>,
        graph: RunGraph<'a>,
        candidates: Candidates,
        mode: Mode,
        seed: u64,
    ) -> Self {
        let observed = if mode == Mode::Detailed { Some(Vec::new()) } else { None };
        let findings = Findings { observed, ..Findings::default() };
        Self {
            context,
            monitor,
            inbox,
            claim: None,
            wait_for_threads: Duration::ZERO,
            mode,
            graph,
            candidates,
            findings,
            has_left_initial: false,
            exact: ExactStates::default(),
            decoy_rng: Rng::with_seed(seed),
        }
    }

    fn watch_threads(&mut self, job: &Job) {
        let conditions = self.context.conditions();
        self.wait_for_threads = conditions.wait_for_threads;
        if matches!(job.plan, Plan::Script(_) | Plan::Regenerate(_)) {
            // A saved failure may be that of a thread.
            self.wait_for_threads = SHORT_WAIT;
        } else if job.mode == Mode::Detailed && !self.wait_for_threads.is_zero() {
            // This repetition decides whether a thread's panic is called flaky.
            self.wait_for_threads = LONG_WAIT;
        }
        self.claim = Some(Claim::new(self.inbox, conditions.adopted.clone()));
    }

    async fn drive(&mut self, job: &Job, is_cancelled: &dyn Fn() -> bool) {
        let mut code = match self.open(self.context.link.code.create(self.context.graph.state(job.initial))).await {
            Ok(code) => code,
            Err(cause) => return self.fail(cause),
        };

        if let Err(cause) = self.take_steps(&mut *code, job, is_cancelled).await {
            self.fail(cause);
        }
        if let Err(cause) = self.await_threads(&|| self.begin(Call::Background)).and_then(|()| self.judge_panics()) {
            self.fail(cause);
        }

        self.inbox.expect_closed_channels();
        if let Err(cause) = self.drop_code(code).await {
            self.fail(cause);
        }
        // A thread may do its last work once its channel is closed. Its panic is judged at the end of the run.
        if self.monitor.record().cause.is_none() {
            let _ = self.await_threads(&|| {
                self.monitor.calls.fetch_add(1, Ordering::Relaxed);
                Ok(())
            });
        }
        self.claim = None;

        // A task may do its last work, such as a flush, once its channel is closed.
        if self.is_yielding() && !self.inbox.always_aborts() {
            self.inbox.set_winding_down(true);
            yield_to_tasks().await;
            self.inbox.set_winding_down(false);
        }
    }

    fn is_yielding(&self) -> bool {
        self.context.link.code.yields() && self.monitor.record().pace == Pace::Yielding
    }

    /// Awaits `create` or `reopen`.
    pub(super) async fn open(&self, opening: Pending<'_, Box<dyn Any>>) -> Result<Box<dyn Any>, Cause> {
        self.begin_stage(Call::Create)?;
        panics::call(self.inbox, opening).await.map_err(|cause| self.inbox.take_caught().unwrap_or(cause))
    }

    /// Gives the code's threads their time to panic. `begin` comes before each pause, so that none counts as a hang.
    fn await_threads(&self, begin: &dyn Fn() -> Result<(), Cause>) -> Result<(), Cause> {
        for _ in 0..self.wait_for_threads.as_millis() / SHORT_WAIT.as_millis() {
            begin()?;
            std::thread::sleep(SHORT_WAIT);
            if self.inbox.has_failed() || self.monitor.record().cause.is_some() {
                break;
            }
        }
        Ok(())
    }

    pub(super) async fn drop_code(&self, code: Box<dyn Any>) -> Result<(), Cause> {
        if let Err(cause) = self.begin_stage(Call::Drop) {
            std::mem::forget(code);
            return Err(cause);
        }
        let dropping = Box::pin(async move {
            drop(code);
            Ok(())
        });
        panics::call(self.inbox, dropping).await
    }

    async fn take_steps(
        &mut self,
        code: &mut dyn Any,
        job: &Job,
        is_cancelled: &dyn Fn() -> bool,
    ) -> Result<(), Cause> {
        let mut chooser = Chooser::new(&job.plan, job.seed);
        let checks_invariants = self.context.checks_invariants || job.plan.is_generated();
        let initial = self.candidates.all[0].state;
        self.judge_panics()?;
        loop {
            self.agree(code).await?;
            self.has_left_initial |= self.candidates.all.iter().all(|candidate| candidate.state != initial);
            if checks_invariants {
                self.check_invariants()?;
            }

            let retrace = || chooser::retrace(&self.context.graph, &self.monitor.record());
            let (visit, chosen) = chooser.next(&mut self.graph, &mut self.candidates, is_cancelled(), &retrace);
            self.monitor.record().visits.push(visit);

            let Some(request) = chosen else { return Ok(()) };
            self.request(request)?;
            self.perform(code, request).await?;
            self.has_left_initial |= self.candidates.all.iter().all(|candidate| candidate.before != initial);
        }
    }

    /// Extends the candidates by the transitions that may answer a request.
    pub(super) fn request(&mut self, request: ActionId) -> Result<(), Cause> {
        let mut record = self.monitor.record();
        record.requests.push(self.graph.action(request).clone());
        self.candidates.request(&mut self.graph, request, &mut record)?;
        self.exact.follow(&self.graph, &record);
        Ok(())
    }

    /// Lets the code perform the last [`request`](Self::request).
    pub(super) async fn perform(&mut self, code: &mut dyn Any, request: ActionId) -> Result<(), Cause> {
        self.monitor.steps.fetch_add(1, Ordering::Relaxed);

        let perform = self.context.link.code.perform.as_ref().expect("the driver was validated");
        self.begin_stage(Call::Perform)?;
        let graph = &*self.graph;
        let filter = Filter {
            graph,
            exact: &self.exact,
            candidates: &mut self.candidates,
            findings: &mut self.findings,
            decoys: &[],
        };
        let action = graph.action(request);
        let call = self.context.link.code.scheduling.observe(action, perform(code, action, filter));
        let result = panics::call(self.inbox, call).await;
        // Code may refuse by panicking, as `Vec::remove` does, if `perform` turns that into an error.
        if matches!(result, Err(Cause::Error(_)))
            && self.candidates.all.iter().any(|candidate| candidate.manner == Manner::Refused)
        {
            self.inbox.forgive_calls();
        }
        self.judge_panics()?;
        self.judge_comparisons()?;

        let refusals = &self.context.link.code.refusals;
        match result {
            Ok(()) if self.candidates.narrow(&|candidate| candidate.manner != Manner::Refused) => Ok(()),
            Ok(()) => Err(self.unexplained(Cause::Accepted)),
            Err(Cause::Error(error))
                if refusals.include(&error) && self.candidates.narrow(&|it| it.manner == Manner::Refused) =>
            {
                refusals.note(&error);
                self.findings.is_selective = true;
                Ok(())
            }
            Err(cause @ Cause::Error(_)) if !self.graph.roles.forbidden.is_empty() => Err(self.unexplained(cause)),
            Err(cause) => Err(cause),
        }
    }

    /// Lets the code's tasks run, and then compares it with the model.
    pub(super) async fn agree(&mut self, code: &mut dyn Any) -> Result<(), Cause> {
        self.add_internal_steps()?;
        let closures = &self.context.link.code;
        if self.is_yielding() {
            self.run_background_tasks().await?;
        } else if closures.machine.is_some() {
            self.begin_stage(Call::Background)?;
        }
        if closures.agree.is_empty() || self.findings.skips_comparisons() {
            return Ok(());
        }

        let decoys = &self.decoys();
        self.begin(Call::Agree)?;
        for agree in &closures.agree {
            let filter = Filter {
                graph: &self.graph,
                exact: &self.exact,
                candidates: &mut self.candidates,
                findings: &mut self.findings,
                decoys,
            };
            let result = panics::call(self.inbox, agree(code, filter)).await;
            self.judge_panics()?;
            self.judge_comparisons()?;
            result?;
        }
        Ok(())
    }

    /// Yields to the runtime. The run stays ready, so a paused clock does not advance.
    async fn run_background_tasks(&self) -> Result<(), Cause> {
        let set_background = |is_in_background| {
            if let Some(machine) = &self.context.link.code.machine {
                machine.set_background(is_in_background);
            }
        };
        self.begin_stage(Call::Background)?;

        set_background(true);
        yield_to_tasks().await;
        set_background(false);
        self.judge_panics()
    }

    /// Lets time pass on the simulated machine, so that the code's timers fire.
    pub(super) async fn pause(&self) -> Result<(), Cause> {
        let machine = self.context.link.code.machine.as_ref().expect("only a simulated run pauses");
        self.begin(Call::Background)?;
        machine.begin(Stage::Pause);
        while machine.sleep(self.context.link.code.runtime.is_some()) {
            yield_to_tasks().await;
        }
        self.judge_panics()
    }

    /// Fails at a panic that has been caught. It comes before any other cause, which is likely to be its result.
    pub(super) fn judge_panics(&self) -> Result<(), Cause> {
        // An injected error excuses a panic. If the code catches that and goes on, its results must still be judged.
        if self.context.link.code.machine.as_ref().is_some_and(|machine| machine.has_failed()) {
            self.inbox.forgive_calls();
        }
        match self.inbox.take_caught() {
            Some(cause) => Err(cause),
            None => Ok(()),
        }
    }

    fn add_internal_steps(&mut self) -> Result<(), Cause> {
        let mut record = self.monitor.record();
        self.candidates.add_internal_steps(&mut self.graph, &mut record)?;
        self.exact.follow(&self.graph, &record);
        Ok(())
    }

    fn decoys(&mut self) -> Vec<&'a AnyState> {
        if self.mode != Mode::Decoys || self.findings.is_selective {
            return Vec::new();
        }
        let graph = &self.context.graph;
        let drawn = (0..DECOYS).map(|_| self.decoy_rng.u32(..graph.states().len() as StateId));
        drawn.filter(|&state| graph.is_inside(state)).map(|state| graph.state(state)).collect()
    }

    fn judge_comparisons(&mut self) -> Result<(), Cause> {
        if let Some(observed) = &mut self.findings.observed {
            let mut record = self.monitor.record();
            for (name, value) in observed.drain(..) {
                record.observe(name, value);
            }
        }
        match self.findings.mismatch.take() {
            None => Ok(()),
            Some(mismatch) => Err(self.unexplained(Cause::Differs(mismatch))),
        }
    }

    /// Returns the cause for a step that no candidate explains.
    fn unexplained(&self, cause: Cause) -> Cause {
        if self.candidates.is_truncated { Cause::BeyondBoundary(Box::new(cause)) } else { cause }
    }

    fn check_invariants(&mut self) -> Result<(), Cause> {
        let graph = &self.graph;
        for (name, holds) in &self.context.invariants {
            let violates = |state| graph.is_inside(state) && !holds(&self.context.link.model, graph.state(state));
            if self.candidates.narrow(&|candidate| violates(candidate.state)) {
                return Err(Cause::Violates(name));
            }
        }
        Ok(())
    }

    /// Notes that a call begins, in case that it never returns. Fails if the call is known to end the process.
    fn begin(&self, call: Call) -> Result<(), Cause> {
        let mut record = self.monitor.record();
        self.monitor.calls.fetch_add(1, Ordering::Relaxed);
        if record.cause.is_none() {
            record.call = call;
            record.tip = self.candidates.all[0].tip;
        }

        let Some(journal) = self.context.journal() else { return Ok(()) };
        if call == Call::Perform {
            Entry::add_request(record.requests.last().expect("a request comes first"), journal);
        }
        Entry::Call(call).add_to(journal);
        match self.context.fatal_call.get() {
            Some(known) if known.is_next(&record, call) => Err(Cause::Fatal(known.fatal.clone())),
            _ => Ok(()),
        }
    }

    /// Begins the first call of a machine's stage.
    fn begin_stage(&self, call: Call) -> Result<(), Cause> {
        self.begin(call)?;
        if let Some(machine) = &self.context.link.code.machine {
            let stage = match call {
                Call::Create => Stage::Open,
                Call::Perform => {
                    Stage::Perform(self.monitor.record().requests.last().expect("a request comes first").clone())
                }
                Call::Background | Call::Agree => Stage::Agree,
                Call::Drop => Stage::Drop,
            };
            // The record is not locked, since the machine may run the code's own threads, which can hang too.
            machine.begin(stage);
        }
        Ok(())
    }

    /// Notes a failure, unless it follows another.
    fn fail(&self, cause: Cause) {
        let mut record = self.monitor.record();
        if record.cause.is_none() {
            record.cause = Some(cause);
            record.tip = self.candidates.all[0].tip;
        }
    }

    fn finish(self) -> Finished {
        let mut record = std::mem::take(&mut *self.monitor.record());
        let mut taken = Vec::new();
        let mut moves = vec![Moves::default(); self.graph.kinds.len()];
        // A step has passed if a visit follows it.
        for passed in record.moves_back_from(record.tip).filter(|taken| taken.step < record.visits.len()) {
            let Some(edge) = passed.edge.map(|id| &self.graph.edges[id as usize]) else { continue };
            Moves::count(&mut moves, &self.graph, &record, passed, edge);
            if !record.is_generated && self.graph.is_transition(edge) {
                taken.push(self.graph.edge_key(edge));
            }
        }

        let steps = record.requests.len() as u64;
        // The tour is not hurried, so it could not return to the positions of this run.
        let is_hurried = record.pace == Pace::Hurried && !self.graph.roles.is_deterministic();
        let is_off_tour = is_hurried || record.is_generated;
        if record.cause.is_none() && self.mode != Mode::Detailed && self.context.link.code.machine.is_none() {
            let Record { initial, pace, is_generated, visits, .. } = record;
            record = Record { initial, pace, is_generated, visits, ..Record::default() };
        }
        let own_kinds = match self.graph {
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
            doubts: if is_off_tour { Doubts::default() } else { self.candidates.doubts },
            is_selective: self.findings.is_selective,
            has_left_initial: self.has_left_initial,
            strays: thread_tags::stray_count(),
            ..Finished::default()
        }
    }
}

async fn yield_to_tasks() {
    let mut remaining = YIELDS;
    std::future::poll_fn(|context| {
        if remaining == 0 {
            return Poll::Ready(());
        }
        remaining -= 1;
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

/// Number of unrelated states for each call of `agree`.
const DECOYS: usize = 16;
/// Number of times that a run yields after a step. tokio polls up to 61 tasks each time, but one that yields only once.
const YIELDS: usize = 4;
