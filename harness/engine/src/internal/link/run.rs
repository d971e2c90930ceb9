//! One run: creates the code, performs actions, compares, and drops the code.

use super::candidates::{Candidates, Doubts};
use super::filter::{Filter, Findings};
use super::graph::{ActionId, Graph, Kind, RunGraph, StateId};
use super::machine::Stage;
use super::plan::{Plan, Planner};
use super::record::{Call, Cause, Manner, Observation, Record, Visit};
use super::{Link, panics};
use fastrand::Rng;
use proofmark_check::{AnyModel, AnyState};
use proofmark_vocabulary::{Describe, Formula, StatePredicate};
use std::any::Any;
use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The data that all runs of a link share.
pub(super) struct Context {
    pub(super) link: Link,
    pub(super) graph: Graph,
    /// The invariants that runs must check, since the model's own check has not reached every state.
    invariants: Vec<(&'static str, StatePredicate<AnyModel>)>,
}

/// A run that is to be done.
#[derive(Clone)]
pub(super) struct Job {
    pub(super) initial: StateId,
    pub(super) plan: Plan,
    pub(super) seed: u64,
    pub(super) mode: Mode,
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
    /// Number of calls of the code, and of steps, in all runs of this thread.
    pub(super) calls: AtomicU64,
    pub(super) steps: AtomicU64,
}

/// A run that has ended.
#[derive(Default)]
pub(super) struct Finished {
    /// The record. After a run of the search has passed, it keeps only the visits, unless it was simulated.
    pub(super) record: Record,
    pub(super) steps: u64,
    /// The keys of the transitions of the simplest behaviour that explains the run.
    pub(super) taken: Vec<u64>,
    /// The moves of that behaviour, for each kind of the run's graph.
    pub(super) moves: Vec<Moves>,
    /// The kinds of the run's graph, if it had one of its own.
    pub(super) own_kinds: Option<Vec<Kind>>,
    pub(super) doubts: Doubts,
    /// Whether a result was checked or a state rejected.
    pub(super) is_selective: bool,
}

/// Numbers of moves.
#[derive(Clone, Copy, Default)]
pub(super) struct Moves {
    pub(super) taken: u64,
    pub(super) refused: u64,
    pub(super) ignored: u64,
}

impl Context {
    pub(super) fn new(link: &Link, graph: Graph, checks_invariants: bool) -> Arc<Self> {
        let mut invariants = Vec::new();
        if checks_invariants {
            for claim in link.model.claims() {
                let is_expected = link.config.expected_failures.iter().any(|name| name == claim.name);
                if !is_expected && let Formula::Always(holds) = claim.formula {
                    invariants.push((claim.name, holds));
                }
            }
        }
        Arc::new(Self { link: link.clone(), graph, invariants })
    }
}

impl Monitor {
    pub(super) fn record(&self) -> MutexGuard<'_, Record> {
        self.record.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Performs a run, which ends early once it is cancelled.
///
/// # Errors
/// If anything but the code panics, or the runtime does not finish the run.
pub(super) fn run(
    context: &Context,
    job: &Job,
    monitor: &Monitor,
    is_cancelled: &(dyn Fn() -> bool + Sync),
) -> Result<Finished, String> {
    let run_here = || {
        panics::record(job.mode == Mode::Detailed, || {
            *monitor.record() = Record { initial: job.initial, ..Record::default() };
            let (graph, initial) = RunGraph::new(&context.graph, job.initial);
            let mut run = Run::new(context, monitor, graph, Candidates::new([initial]), job.mode, job.seed);

            context.link.code.block_on(pin!(run.drive(job, is_cancelled)))?;
            // The runtime has dropped the remaining tasks.
            if let Some(cause) = panics::of_other_task() {
                run.fail(cause);
            }
            Ok(run.finish())
        })?
    };

    let Some(machine) = &context.link.code.machine else { return run_here() };
    let mut finished = Err("the simulated machine has not started".to_owned());
    machine.run(&mut || finished = run_here());
    finished
}

pub(super) struct Run<'a> {
    pub(super) context: &'a Context,
    monitor: &'a Monitor,
    mode: Mode,
    pub(super) graph: RunGraph<'a>,
    pub(super) candidates: Candidates,
    pub(super) findings: Findings,
    decoy_rng: Rng,
}

impl<'a> Run<'a> {
    pub(super) fn new(
        context: &'a Context,
        monitor: &'a Monitor,
        graph: RunGraph<'a>,
        candidates: Candidates,
        mode: Mode,
        seed: u64,
    ) -> Self {
        let observed = if mode == Mode::Detailed { Some(Vec::new()) } else { None };
        let findings = Findings { observed, ..Findings::default() };
        Self { context, monitor, mode, graph, candidates, findings, decoy_rng: Rng::with_seed(seed) }
    }

    async fn drive(&mut self, job: &Job, is_cancelled: &dyn Fn() -> bool) {
        self.begin(Call::Create);
        let mut code = match panics::call(self.context.link.code.create(self.context.graph.state(job.initial))).await {
            Ok(code) => code,
            Err(cause) => return self.fail(cause),
        };

        if let Err(cause) = self.take_steps(&mut *code, job, is_cancelled).await {
            self.fail(cause);
        }

        // Otherwise the call would return that panic, and drop the code outside its protection.
        if let Some(cause) = panics::of_other_task() {
            self.fail(cause);
        }
        if let Err(cause) = self.drop_code(code).await {
            self.fail(cause);
        }
    }

    pub(super) async fn drop_code(&self, code: Box<dyn Any>) -> Result<(), Cause> {
        self.begin(Call::Drop);
        let dropping = Box::pin(async move {
            drop(code);
            Ok(())
        });
        panics::call(dropping).await
    }

    async fn take_steps(
        &mut self,
        code: &mut dyn Any,
        job: &Job,
        is_cancelled: &dyn Fn() -> bool,
    ) -> Result<(), Cause> {
        let mut planner = Planner::new(&job.plan, job.seed);
        let mut requests = Vec::new();
        loop {
            self.agree(code).await?;
            self.check_invariants()?;

            self.candidates.requests(&self.graph, &mut requests);
            let key = self.candidates.key(&self.graph);
            let state = self.candidates.all[0].state;
            let chosen = if is_cancelled() { None } else { planner.next(&self.graph, key, state, &requests) };
            self.monitor.record().visits.push(Visit { key, state, requests: requests.len() as u32, chosen });

            let Some(index) = chosen else { return Ok(()) };
            self.request(requests[index as usize])?;
            self.perform(code, requests[index as usize]).await?;
        }
    }

    /// Extends the candidates by the transitions that may answer a request.
    pub(super) fn request(&mut self, request: ActionId) -> Result<(), Cause> {
        let mut record = self.monitor.record();
        record.requests.push(self.graph.action(request).clone());
        self.candidates.request(&mut self.graph, request, &mut record)
    }

    /// Lets the code perform the last [`request`](Self::request).
    pub(super) async fn perform(&mut self, code: &mut dyn Any, request: ActionId) -> Result<(), Cause> {
        self.monitor.steps.fetch_add(1, Ordering::Relaxed);

        let perform = self.context.link.code.perform.as_ref().expect("the driver was validated");
        self.begin(Call::Perform);
        let graph = &*self.graph;
        let filter = Filter { graph, candidates: &mut self.candidates, findings: &mut self.findings, decoys: &[] };
        let result = panics::call(perform(code, graph.action(request), filter)).await;
        self.judge_comparisons()?;

        match result {
            Ok(()) if self.candidates.narrow(&|candidate| candidate.manner != Manner::Refused) => Ok(()),
            Ok(()) => Err(self.unexplained(Cause::Accepted)),
            Err(Cause::Error(_)) if self.candidates.narrow(&|candidate| candidate.manner == Manner::Refused) => {
                self.findings.is_selective = true;
                Ok(())
            }
            Err(cause @ Cause::Error(_)) if !self.graph.roles.forbidden.is_empty() => Err(self.unexplained(cause)),
            Err(cause) => Err(cause),
        }
    }

    pub(super) async fn agree(&mut self, code: &mut dyn Any) -> Result<(), Cause> {
        self.candidates.add_internal_steps(&mut self.graph, &mut self.monitor.record())?;
        let Some(agree) = &self.context.link.code.agree else { return Ok(()) };

        let decoys = &self.decoys();
        self.begin(Call::Agree);
        if self.findings.skips_comparisons {
            return Ok(());
        }
        let filter =
            Filter { graph: &self.graph, candidates: &mut self.candidates, findings: &mut self.findings, decoys };
        let result = panics::call(agree(code, filter)).await;
        self.judge_comparisons()?;
        result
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
            let step = record.requests.len();
            record.observations.extend(observed.drain(..).map(|(name, value)| Observation { step, name, value }));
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

    /// Notes that a call begins, in case that it never returns.
    pub(super) fn begin(&self, call: Call) {
        let mut record = self.monitor.record();
        self.monitor.calls.fetch_add(1, Ordering::Relaxed);
        if record.cause.is_none() {
            record.call = call;
            record.tip = self.candidates.all[0].tip;
        }

        if let Some(machine) = &self.context.link.code.machine {
            let stage = match call {
                Call::Create => Stage::Open,
                Call::Perform => Stage::Perform(record.requests.last().expect("a request comes first").clone()),
                Call::Agree => Stage::Agree,
                Call::Drop => Stage::Drop,
            };
            // The machine may run the code's own threads, which can hang too.
            drop(record);
            machine.begin(stage);
        }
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
            let of_kind = &mut moves[self.graph.kind(edge.action)];
            match passed.manner {
                Manner::Refused => of_kind.refused += 1,
                Manner::Ignored => of_kind.ignored += 1,
                Manner::Requested | Manner::Chosen | Manner::Internal => of_kind.taken += 1,
            }
            if self.graph.is_transition(edge) {
                taken.push(self.graph.edge_key(edge));
            }
        }

        let steps = record.requests.len() as u64;
        if record.cause.is_none() && self.mode != Mode::Detailed && self.context.link.code.machine.is_none() {
            record = Record { initial: record.initial, visits: record.visits, ..Record::default() };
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
            doubts: self.candidates.doubts,
            is_selective: self.findings.is_selective,
        }
    }
}

/// Number of unrelated states for each call of `agree`.
const DECOYS: usize = 16;
