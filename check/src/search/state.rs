//! The limits, progress and results of a search.

use super::ancestry::Origins;
use super::any_model::AnyModel;
use super::claims::{Claims, Findings};
use super::compare::sample::Sample;
use super::compare::{Collision, Compared, Key};
use super::crash::{Crash, Panicked, Question};
use super::expander::{Round, Stop};
use super::graph::Graph;
use super::initial::Roots;
use super::options::{Cut, Options};
use super::order::{Order, Unsteady};
use super::outcome::{Counterexample, Finding};
use super::panics::isolate;
use super::progress::{Details, Progress, Watch};
use super::report::{Report, Tally};
use super::retry::{Levels, Observed};
use super::trace_log::TraceLog;
use crate::memory;
use proofmark_vocabulary::Describe;
use std::time::{Duration, Instant};

/// Options and results of a search.
pub(super) struct Found<'a> {
    pub(super) any: &'a AnyModel,
    pub(super) order: Order,
    pub(super) key: Key<'a>,
    pub(super) sample: Sample,
    pub(super) claims: &'a Claims<AnyModel>,
    pub(super) options: &'a Options,
    pub(super) watch: &'a dyn Watch,
    /// The start of the check, which may have searched before.
    started: Instant,
    /// Number of expanded states.
    pub(super) explored: u64,
    pub(super) tally: Tally,
    /// Memory of the process when it was last measured.
    pub(super) resident: u64,
    pub(super) log: TraceLog,
    roots: Roots,
    /// The graph of steps, if a claim needs it.
    pub(super) graph: Option<Graph>,
    pub(super) findings: Findings,
    pub(super) distinct: u64,
    pub(super) depth: u64,
    pub(super) levels: Levels,
}

/// The reason why a search has no result.
#[derive(Debug)]
pub(super) enum Failed {
    /// The options do not fit the model.
    Refused(String),
    /// The model did not give the same answer twice.
    Unsteady(Unsteady),
    /// Two unequal states have one fingerprint.
    Collided(Collision),
    /// A behaviour in the graph is not one of the model. Two states outside the sample may have one fingerprint.
    Misled(Unsteady),
    /// The model panicked.
    Crashed(Crash),
}

impl From<String> for Failed {
    fn from(refused: String) -> Self {
        Failed::Refused(refused)
    }
}

impl From<Crash> for Failed {
    fn from(crash: Crash) -> Self {
        Failed::Crashed(crash)
    }
}

impl From<Unsteady> for Failed {
    fn from(unsteady: Unsteady) -> Self {
        Failed::Unsteady(unsteady)
    }
}

impl<'a> Found<'a> {
    pub(super) fn new(
        (any, order, key): (&'a AnyModel, Order, Key<'a>),
        claims: &'a Claims<AnyModel>,
        options: &'a Options,
        (watch, started): (&'a dyn Watch, Instant),
    ) -> Self {
        let needs_sample = !matches!(key, Key::Exact(_)) && any.compared() == Compared::Sample;
        Self {
            any,
            order,
            key,
            sample: if needs_sample { Sample::new(options.memory) } else { Sample::none() },
            claims,
            options,
            watch,
            started,
            explored: 0,
            tally: Tally::new(any.action_kinds().len()),
            resident: memory::resident(),
            log: TraceLog::default(),
            roots: Roots::new(any.clone(), order),
            graph: claims.needs_graph().then(Graph::new),
            findings: Findings::new(claims.len()),
            distinct: 0,
            depth: 0,
            levels: Levels::default(),
        }
    }

    /// Fails if the search fails in the piece of this report.
    pub(super) fn refuse_failure(&self, report: &mut Report) -> Result<(), Failed> {
        if let Some(panicked) = report.panicked.take() {
            return Err(self.crash(panicked).into());
        }
        if let Some(collision) = report.collision.take() {
            return Err(Failed::Collided(collision));
        }
        report.unsteady.take().map_or(Ok(()), |unsteady| Err(unsteady.into()))
    }

    /// Takes over the evidence of a piece, but not its counts.
    pub(super) fn take_evidence(&mut self, report: &mut Report) {
        self.findings.absorb(&mut report.of_states);
        self.findings.absorb(&mut report.of_steps);
    }

    /// Takes over the report of the next piece.
    pub(super) fn take_expanded(&mut self, report: &mut Report) {
        self.take_evidence(report);
        self.tally.add(&report.tally);
        self.explored += report.taken;
    }

    /// Takes over the report of a piece that comes after a limit was reached. Its states count, and their steps do not.
    pub(super) fn take_waiting(&mut self, report: &mut Report) -> Result<(), Failed> {
        report.panicked.take_if(|panicked| !panicked.question.is_of_waiting());
        self.findings.absorb(&mut report.of_states);
        self.tally.add_led(&report.tally);
        self.refuse_failure(report)
    }

    /// Returns the limit that ends the search after a piece, whatever the time and the memory.
    pub(super) fn cut_after_piece(&self) -> Option<Cut> {
        self.first_violation().or_else(|| self.enough_states())
    }

    /// Returns the reason why a piece was left before its end.
    pub(super) fn cut_within_piece(&mut self) -> Cut {
        self.limit_reached().or_else(|| self.options.memory.map(Cut::Memory)).unwrap_or(Cut::Interrupted)
    }

    /// Begins the next level.
    pub(super) fn begin_level(&mut self) {
        self.depth += 1;
        self.sample.begin_level(self.distinct - self.explored);
        // The limit may have cut the initial states, and which ones it kept depends on their order.
        if self.enough_states().is_none() {
            self.levels.advance();
        }
    }

    /// Returns what a search in another order of actions must find too.
    pub(super) fn observed(&self) -> Observed {
        let violated = self.findings.iter().map(|(at, _)| at).filter(|&at| !self.claims.is_can(at));
        Observed { levels: self.levels.clone(), violated: violated.collect(), undecided: Vec::new() }
    }

    /// Returns which states were compared with `==`.
    pub(super) fn compared(&self) -> Compared {
        match self.key {
            Key::Exact(_) => Compared::All,
            _ if self.sample.is_complete() => Compared::All,
            _ => self.any.compared(),
        }
    }

    pub(super) fn deep_enough(&self) -> Option<Cut> {
        self.options.max_depth.filter(|&limit| self.depth >= limit.max(1)).map(Cut::Depth)
    }

    /// Reports the progress to the watch.
    pub(super) fn tell_progress(&self) {
        self.watch.progress(&self.progress_in("states"));
        self.watch.details(&|| self.details());
    }

    /// Describes a panic of the model, with the steps that lead there.
    pub(super) fn crash(&self, panicked: Panicked) -> Crash {
        let property = panicked.question.claim().map(|claim| self.claims.told(claim).0);
        Crash::in_state((self.any, self.order), property, &self.log, panicked)
    }

    /// Returns a violation as `describe` shows it. A panic there is one in the state of that number.
    pub(super) fn describe(
        &self,
        question: Question,
        number: u64,
        describe: impl FnOnce() -> Result<Counterexample, Unsteady>,
    ) -> Result<Finding, Failed> {
        let described = isolate(describe);
        let described = described.map_err(|panic| self.crash(Panicked { number, state: None, question, panic }))?;
        Ok(Finding::Violated(Box::new(described?)))
    }

    /// Returns the report of a piece that has no results yet.
    pub(super) fn empty_report(&self) -> Report {
        Report::new(self.claims.len(), self.any.action_kinds().len())
    }

    /// Returns the inputs of the next round.
    pub(super) fn round(&self) -> Round<'_> {
        let round = Round::new((self.order, self.key, self.sample.rate()), self.options, &self.findings, self.stop());
        Round { origins: Some(Origins { roots: &self.roots, log: &self.log }), ..round }
    }

    pub(super) fn stop(&self) -> Stop<'a> {
        let deadline = self.options.timeout.and_then(|timeout| self.started.checked_add(timeout));
        Stop { watch: self.watch, deadline, memory: self.options.memory }
    }

    /// The limit that was reached, if any, while states wait to be expanded.
    pub(super) fn limit_reached(&mut self) -> Option<Cut> {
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
        if let Some(cut) = self.enough_states() {
            return Some(cut);
        }
        // A list of the graph may double before it is asked again.
        let doubled = self.graph.as_ref().map_or(0, Graph::bytes);
        self.resident = memory::resident();
        options.memory.filter(|&limit| self.resident + doubled > limit).map(Cut::Memory)
    }

    pub(super) fn enough_states(&self) -> Option<Cut> {
        self.options.max_states.filter(|&limit| self.distinct >= limit).map(Cut::States)
    }

    pub(super) fn first_violation(&self) -> Option<Cut> {
        let mut violations = self.findings.iter().filter(|&(claim, _)| self.claims.is_intolerable(claim, self.options));
        (self.options.fail_fast && violations.next().is_some()).then_some(Cut::FirstViolation)
    }

    /// Returns the progress for the liveness phase, which follows the exploration of states.
    pub(super) fn liveness_progress(&self) -> Progress {
        self.progress_in("liveness")
    }

    pub(super) fn progress_in(&self, phase: &'static str) -> Progress {
        Progress {
            phase,
            generated: self.generated(),
            distinct: self.distinct,
            queue: Some(self.distinct - self.explored),
            depth: self.depth,
            memory: self.resident,
            elapsed: self.started.elapsed(),
        }
    }

    /// Evidence for a `can` is that it holds; for every other claim, that it fails.
    pub(super) fn details(&self) -> Details {
        let decided = self.findings.iter().map(|(at, _)| (self.claims.told(at).0, self.claims.is_can(at)));
        Details { actions: self.coverage().collect(), decided: decided.collect() }
    }

    pub(super) fn generated(&self) -> u64 {
        self.tally.generated
    }

    pub(super) fn left_boundary(&self) -> u64 {
        self.tally.left_boundary
    }

    /// For each kind of action, the steps of the kind and those that led to a new state.
    pub(super) fn coverage(&self) -> impl Iterator<Item = (u64, u64)> {
        self.tally.taken.iter().copied().zip(self.tally.led.iter().copied())
    }

    pub(super) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }
}
