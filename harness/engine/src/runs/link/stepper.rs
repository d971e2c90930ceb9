//! Makes the calls of the code, and follows them in the model. Ordinary runs and incarnations choose the requests.
//!
//! - Each call is noted in the record before it starts, so another thread can report one that never returns.
//! - A request extends the candidates, and the comparisons narrow them. A step fails before it would remove the last
//!   one, so a report always has a behaviour of the model.

use super::candidates::Candidates;
use super::code::{Pending, Reply};
use super::context::Context;
use super::exact::ExactStates;
use super::filter::{Filter, Findings};
use super::graph::{ActionId, RunGraph, StateId};
use super::inbox::Inbox;
use super::job::Monitor;
use super::journal::Entry;
use super::panics;
use super::record::{Call, Cause, Manner, Pace, Record};
use fastrand::Rng;
use proofmark_check::AnyState;
use std::any::Any;
use std::task::Poll;

/// One instance of the code, and the states of the model that explain it.
pub(super) struct Stepper<'a> {
    pub(super) context: &'a Context,
    pub(super) monitor: &'a Monitor,
    pub(super) inbox: &'a Inbox,
    pub(super) graph: RunGraph<'a>,
    pub(super) candidates: Candidates,
    pub(super) findings: Findings,
    /// The source of unrelated states, if the code is also compared with those.
    pub(super) decoy_rng: Option<Rng>,
    exact: ExactStates,
}

impl<'a> Stepper<'a> {
    pub(super) fn new(
        context: &'a Context,
        monitor: &'a Monitor,
        inbox: &'a Inbox,
        graph: RunGraph<'a>,
        candidates: Candidates,
    ) -> Self {
        let findings = Findings::default();
        Self { context, monitor, inbox, graph, candidates, findings, decoy_rng: None, exact: ExactStates::default() }
    }

    /// Awaits `create` or `reopen`.
    pub(super) async fn open(&self, opening: Pending<'_, Box<dyn Any>>) -> Result<Box<dyn Any>, Cause> {
        self.begin_stage(Call::Create)?;
        panics::complete(self.inbox, opening).await.map_err(|cause| self.inbox.take_caught().unwrap_or(cause))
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
        panics::complete(self.inbox, dropping).await
    }

    /// Extends the candidates by the transitions that may answer a request, and notes that its call begins. `record` is
    /// that of the monitor.
    pub(super) fn request(&mut self, request: ActionId, record: &mut Record) -> Result<(), Cause> {
        record.requests.push(self.graph.action(request).clone());
        self.candidates.request(&mut self.graph, request, record)?;
        self.exact.follow(&self.graph, record);
        self.note_call(Call::Perform, record)
    }

    /// Lets the code perform the last [`request`](Self::request).
    pub(super) async fn perform(&mut self, code: &mut dyn Any, request: ActionId) -> Result<(), Cause> {
        self.monitor.steps.increment();

        let perform = self.context.code.perform.as_ref().expect("the driver was validated");
        self.context.machine.begin(Call::Perform, self.monitor);
        let graph = &*self.graph;
        let filter = Filter {
            graph,
            exact: &self.exact,
            candidates: &mut self.candidates,
            findings: &mut self.findings,
            decoys: &[],
        };
        let action = graph.action(request);
        let result = match panics::call(self.inbox, || perform(code, action, filter)) {
            Ok(Reply::Ready(result)) => result.map_err(Cause::Error),
            Ok(Reply::Later(pending)) => {
                panics::complete(self.inbox, self.context.code.scheduling.observe(action, pending)).await
            }
            Err(cause) => Err(cause),
        };
        // Code may refuse by panicking, as `Vec::remove` does, if `perform` turns that into an error.
        if matches!(result, Err(Cause::Error(_)))
            && self.candidates.all.iter().any(|candidate| candidate.manner == Manner::Refused)
        {
            self.inbox.forgive_calls();
        }
        self.judge_call()?;

        let refusals = &self.context.code.refusals;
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
        match self.candidates.only_state(&self.graph) {
            Some(state) => self.graph.expand(state),
            None => self.add_internal_steps()?,
        }
        let closures = &self.context.code;
        if self.is_yielding() {
            self.run_background_tasks().await?;
        } else if self.context.machine.schedules_threads() {
            // Such a machine lets the code's threads run at the start of this stage.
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
            let result = match panics::call(self.inbox, || agree(code, filter)) {
                Ok(Reply::Ready(result)) => result.map_err(Cause::Error),
                Ok(Reply::Later(pending)) => panics::complete(self.inbox, pending).await,
                Err(cause) => Err(cause),
            };
            self.judge_call()?;
            result?;
        }
        Ok(())
    }

    /// Yields to the runtime. The run stays ready, so a paused clock does not advance.
    async fn run_background_tasks(&self) -> Result<(), Cause> {
        self.begin_stage(Call::Background)?;

        self.context.machine.set_background(true);
        yield_to_tasks().await;
        self.context.machine.set_background(false);
        self.judge_panics()
    }

    /// Returns whether the code's tasks run between the steps.
    pub(super) fn is_yielding(&self) -> bool {
        self.context.code.yields() && self.monitor.record().pace == Pace::Yielding
    }

    /// Fails at a panic that has been caught. It comes before any other cause, which is likely to be its result.
    pub(super) fn judge_panics(&self) -> Result<(), Cause> {
        // An injected error excuses a panic. If the code catches that and goes on, its results must still be judged.
        if self.inbox.is_used() && self.context.machine.has_failed() {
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
        let Some(rng) = &mut self.decoy_rng else { return Vec::new() };
        if self.findings.is_selective {
            return Vec::new();
        }
        let graph = &self.context.graph;
        let drawn = (0..DECOYS).map(|_| rng.u32(..graph.states().len() as StateId));
        drawn.filter(|&state| graph.is_inside(state)).map(|state| graph.state(state)).collect()
    }

    /// Fails if the call that has just ended has caught a panic, or has failed a comparison.
    fn judge_call(&mut self) -> Result<(), Cause> {
        if self.inbox.is_used() {
            self.judge_panics()?;
        }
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

    /// Notes that a call begins, in case that it never returns. Fails if the call is known to end the process.
    pub(super) fn begin(&self, call: Call) -> Result<(), Cause> {
        self.note_call(call, &mut self.monitor.record())
    }

    /// Like [`Self::begin`], for a caller that has locked the record.
    fn note_call(&self, call: Call, record: &mut Record) -> Result<(), Cause> {
        self.monitor.calls.increment();
        if record.cause.is_none() {
            record.call = call;
            record.tip = self.candidates.all[0].tip;
        }

        let Some(journal) = self.context.journal else { return Ok(()) };
        if call == Call::Perform {
            Entry::add_request(record.requests.last().expect("a request comes first"), journal);
        }
        Entry::Call(call).add_to(journal);
        match self.context.fatal_call.get() {
            Some(known) if known.is_next(record, call) => Err(Cause::Fatal(known.fatal.clone())),
            _ => Ok(()),
        }
    }

    /// Begins the first call of a machine's stage.
    fn begin_stage(&self, call: Call) -> Result<(), Cause> {
        self.begin(call)?;
        self.context.machine.begin(call, self.monitor);
        Ok(())
    }
}

/// Lets the other tasks of the runtime run.
pub(super) async fn yield_to_tasks() {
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
