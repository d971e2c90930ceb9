//! The state of a search that does not depend on where its frontier is kept: limits, counts and findings.

use super::failure::Failed;
use super::piece_report::{PieceReport, Tally};
use super::round::{Round, Stop, print};
use super::sorted_retry::{Levels, Observed};
use super::visited::PARTITIONS;
use crate::control::{Details, Options, Phase, Progress, Watch};
use crate::identity::{Key, Print, Sample};
use crate::liveness::Graph;
use crate::model::{AnyModel, AnyState, Claims, Findings, Order, OrderedModel, Unsteady};
use crate::paths::{ModelPanic, Origins, Panicked, Question, Roots, TraceLog};
use crate::results::{Compared, Counterexample, Cut, Finding};
use crate::runtime::memory::{self, Share};
use crate::runtime::panics::isolate;
use proofmark_vocabulary::Describe;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

/// The inputs of a search, and its results so far.
pub(crate) struct SearchState<'a> {
    pub(crate) any: &'a AnyModel,
    pub(crate) order: Order,
    pub(crate) key: Key<'a>,
    pub(crate) sample: Sample,
    pub(crate) claims: &'a Claims<AnyModel>,
    pub(crate) options: &'a Options,
    pub(crate) watch: &'a dyn Watch,
    /// The start of the check, which may have searched before.
    started: Instant,
    /// Number of expanded states.
    pub(crate) explored: u64,
    pub(crate) tally: Tally,
    /// Memory of the process when it was last measured.
    pub(crate) resident: u64,
    /// The growth of other processes, if the search shares its limit on memory with them.
    pub(crate) share: Option<Share>,
    pub(crate) log: TraceLog,
    roots: Roots,
    /// The state graph, if a claim needs it.
    pub(crate) graph: Option<Graph>,
    pub(crate) findings: Findings,
    /// See [`Round::invariants_hold`].
    pub(crate) invariants_hold: Option<&'a AtomicBool>,
    /// The first steps to a state that violates an invariant. They count only if the search ends without expanding
    /// such a state, which shows that the invariant reads a variable that `==` omits.
    pub(crate) of_successors: Findings,
    /// The same for states that a limit on depth or states may leave out. They count only if the search is complete.
    pub(crate) near_limit: Findings,
    pub(crate) distinct: u64,
    pub(crate) depth: u64,
    pub(crate) levels: Levels,
}

impl<'a> SearchState<'a> {
    pub(crate) fn new(
        OrderedModel { any, order }: OrderedModel<'a>,
        key: Key<'a>,
        claims: &'a Claims<AnyModel>,
        options: &'a Options,
        watch: &'a dyn Watch,
        started: Instant,
    ) -> Self {
        let needs_sample = !matches!(key, Key::Exact(_)) && any.compared() == Compared::Sample;
        Self {
            any,
            order,
            key,
            sample: if needs_sample { Sample::new(any, options.memory) } else { Sample::none() },
            claims,
            options,
            watch,
            started,
            explored: 0,
            tally: Tally::new(any.action_kinds().len()),
            resident: memory::resident(),
            share: None,
            log: TraceLog::default(),
            roots: Roots::new(any.clone(), order),
            graph: claims.needs_graph().then(|| Graph::new(PARTITIONS)),
            findings: Findings::new(claims.len()),
            invariants_hold: None,
            of_successors: Findings::new(claims.len()),
            near_limit: Findings::new(claims.len()),
            distinct: 0,
            depth: 0,
            levels: Levels::default(),
        }
    }

    /// Returns the counts, the findings and the graph of a breadth-first search, for a depth-first one to continue.
    pub(super) fn for_depth_first(&self) -> Self {
        let model = OrderedModel { any: self.any, order: Order::Listed };
        Self {
            sample: Sample::none(),
            explored: self.explored,
            share: self.share,
            tally: self.tally.clone(),
            graph: self.graph.as_ref().map(Graph::with_ids),
            findings: self.findings.clone(),
            invariants_hold: self.invariants_hold,
            of_successors: self.of_successors.clone(),
            distinct: self.distinct,
            ..Self::new(model, self.key, self.claims, self.options, self.watch, self.started)
        }
    }

    pub(crate) fn model(&self) -> OrderedModel<'a> {
        OrderedModel { any: self.any, order: self.order }
    }

    pub(crate) fn fingerprint(&self, state: &AnyState) -> Print {
        print(self.any, &self.round(), state)
    }

    /// Fails if the search fails in the piece of this report.
    pub(crate) fn propagate_failure(&self, report: &mut PieceReport) -> Result<(), Failed> {
        if let Some(panicked) = report.panicked.take() {
            return Err(self.describe_panic(panicked).into());
        }
        if let Some(collision) = report.collision.take() {
            return Err(Failed::Collided(collision));
        }
        report.unsteady.take().map_or(Ok(()), |unsteady| Err(unsteady.into()))
    }

    /// Takes over the evidence of a piece, but not its counts.
    pub(crate) fn take_evidence(&mut self, report: &mut PieceReport) {
        self.findings.absorb(&mut report.of_states);
        self.findings.absorb(&mut report.of_steps);
        let has_room = self.distinct + report.tally.generated <= self.capacity();
        if has_room { &mut self.of_successors } else { &mut self.near_limit }.absorb(&mut report.of_successors);
    }

    /// Takes over the report of the next piece.
    pub(crate) fn take_expanded(&mut self, report: &mut PieceReport) {
        self.take_evidence(report);
        self.tally.add(&report.tally);
        self.explored += report.taken;
    }

    /// Takes over the report of a piece that comes after a limit was reached. Its states count, and their steps do not.
    pub(crate) fn take_waiting(&mut self, report: &mut PieceReport) -> Result<(), Failed> {
        report.panicked.take_if(|panicked| !panicked.question.is_of_waiting());
        self.findings.absorb(&mut report.of_states);
        self.tally.add_led(&report.tally);
        self.propagate_failure(report)
    }

    /// Returns the limit that ends the search after a piece, whatever the time and the memory.
    pub(crate) fn cut_after_piece(&self) -> Option<Cut> {
        self.first_violation().or_else(|| self.cut_by_states())
    }

    /// Returns the reason why a piece was left before its end.
    pub(crate) fn cut_within_piece(&mut self) -> Cut {
        self.limit_reached().or_else(|| self.memory_limit().map(Cut::Memory)).unwrap_or(Cut::Interrupted)
    }

    /// Begins the next level.
    pub(crate) fn begin_level(&mut self) {
        self.depth += 1;
        self.sample.begin_level(self.distinct - self.explored);
        // The limit may have cut the initial states, and which ones it kept depends on their order.
        if self.state_limit_reached().is_none() {
            self.levels.advance();
        }
    }

    /// Returns what a search in another order of actions must find too.
    pub(crate) fn observed(&self) -> Observed {
        let violated = self.findings.iter().map(|(at, _)| at).filter(|&at| !self.claims.is_can(at));
        Observed { levels: self.levels.clone(), violated: violated.collect() }
    }

    /// Returns which states were compared with `==`.
    pub(crate) fn compared(&self) -> Compared {
        match self.key {
            Key::Exact(_) => Compared::All,
            _ if self.sample.is_complete() => Compared::All,
            _ => self.any.compared(),
        }
    }

    pub(crate) fn depth_limit_reached(&self) -> Option<Cut> {
        self.options.max_depth.filter(|&limit| self.depth >= limit.max(1)).map(Cut::Depth)
    }

    /// Returns the limit of depth if it keeps the current level from being expanded. A test's bound does not.
    pub(crate) fn cut_by_depth(&self) -> Option<Cut> {
        self.depth_limit_reached().filter(|_| !self.any.query().is_some_and(|query| query.accepts_depth))
    }

    /// Returns the limit of states if it keeps the waiting states from being expanded. A test's bound does not.
    fn cut_by_states(&self) -> Option<Cut> {
        self.state_limit_reached().filter(|_| !self.any.query().is_some_and(|query| query.accepts_states))
    }

    /// Returns the bound of a test that the search has reached, if any.
    pub(crate) fn bound_reached(&self) -> Option<Cut> {
        let query = self.any.query()?;
        let states = self.state_limit_reached().filter(|_| query.accepts_states);
        states.or_else(|| self.depth_limit_reached().filter(|_| query.accepts_depth))
    }

    /// Returns the number of distinct states beyond which the successors of the current level are dropped.
    pub(crate) fn capacity(&self) -> u64 {
        if self.depth_limit_reached().is_some() { self.distinct } else { self.options.max_states.unwrap_or(u64::MAX) }
    }

    /// Reports the progress to the watch.
    pub(crate) fn report_progress(&self) {
        self.watch.progress(&self.progress_in(Phase::States));
        self.watch.details(&|| self.details());
    }

    /// Describes a panic of the model, with the steps that lead there.
    pub(crate) fn describe_panic(&self, panicked: Panicked) -> ModelPanic {
        let property = panicked.question.claim().map(|claim| self.claims.name(claim));
        ModelPanic::in_state(self.model(), property, &self.log, panicked)
    }

    /// Returns a violation as `describe` shows it. A panic there is one in the state of that number.
    pub(crate) fn describe(
        &self,
        question: Question,
        number: u64,
        describe: impl FnOnce() -> Result<Counterexample, Unsteady>,
    ) -> Result<Finding, Failed> {
        let described = isolate(describe);
        let described =
            described.map_err(|panic| self.describe_panic(Panicked { number, state: None, question, panic }))?;
        Ok(Finding::Violated(Box::new(described?)))
    }

    /// Returns the report of a piece that has no results yet.
    pub(crate) fn empty_report(&self) -> PieceReport {
        PieceReport::new(self.claims.len(), self.any.action_kinds().len())
    }

    /// Returns the inputs of the next round.
    pub(crate) fn round(&self) -> Round<'_> {
        let round = Round::new(self.order, self.key, self.sample.rate(), self.options, &self.findings, self.stop());
        let origins = Some(Origins { roots: &self.roots, log: &self.log });
        Round { origins, invariants_hold: self.invariants_hold, ..round }
    }

    pub(crate) fn stop(&self) -> Stop<'a> {
        let deadline = self.options.timeout.and_then(|timeout| self.started.checked_add(timeout));
        Stop { watch: self.watch, deadline, memory: self.options.memory, share: self.share }
    }

    /// The limit that was reached, if any, while states wait to be expanded.
    pub(crate) fn limit_reached(&mut self) -> Option<Cut> {
        let options = self.options;
        if self.watch.interrupted() {
            return Some(Cut::Interrupted);
        }
        if let Some(cut) = self.first_violation() {
            return Some(cut);
        }
        if let Some(timeout) = options.timeout.filter(|&timeout| self.started.elapsed() >= timeout) {
            return Some(Cut::Timeout(timeout));
        }
        if let Some(cut) = self.cut_by_states() {
            return Some(cut);
        }
        // A list of the graph may double before it is asked again.
        let doubled = self.graph.as_ref().map_or(0, Graph::bytes);
        self.resident = memory::resident();
        if let Some((share, limit)) = self.share.as_mut().zip(options.memory) {
            share.update(limit, self.resident);
        }
        self.memory_limit().filter(|&limit| self.resident + doubled > limit).map(Cut::Memory)
    }

    /// Returns the bytes to which the process may grow now.
    pub(crate) fn memory_limit(&self) -> Option<u64> {
        let limit = self.options.memory?;
        Some(self.share.map_or(limit, |share| share.of(limit, self.resident)))
    }

    pub(crate) fn state_limit_reached(&self) -> Option<Cut> {
        self.options.max_states.filter(|&limit| self.distinct >= limit).map(Cut::States)
    }

    /// Returns the number of expanded states plus that of their steps, which measures the work so far.
    pub(crate) fn work(&self) -> u64 {
        self.explored + self.tally.generated
    }

    /// Returns whether a state or a step has violated a claim.
    pub(crate) fn has_violation(&self) -> bool {
        self.findings.iter().any(|(claim, _)| !self.claims.is_can(claim))
    }

    pub(crate) fn first_violation(&self) -> Option<Cut> {
        let mut violations = self.findings.iter().filter(|&(claim, _)| self.claims.is_intolerable(claim, self.options));
        (self.options.fail_fast && violations.next().is_some()).then_some(Cut::FirstViolation)
    }

    pub(crate) fn progress_in(&self, phase: Phase) -> Progress {
        Progress {
            phase,
            generated: self.tally.generated,
            distinct: self.distinct,
            queue: Some(self.distinct - self.explored),
            depth: self.depth,
            memory: self.resident,
            elapsed: self.started.elapsed(),
        }
    }

    /// Evidence for a `can` is that it holds; for every other claim, that it fails.
    pub(crate) fn details(&self) -> Details {
        let decided = self.findings.iter().map(|(at, _)| (self.claims.name(at), self.claims.is_can(at)));
        Details { actions: self.coverage().collect(), decided: decided.collect() }
    }

    /// For each kind of action, the steps of the kind and those that led to a new state.
    pub(crate) fn coverage(&self) -> impl Iterator<Item = (u64, u64)> {
        self.tally.taken.iter().copied().zip(self.tally.led.iter().copied())
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }
}
