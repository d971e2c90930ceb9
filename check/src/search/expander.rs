//! Expands a piece of the frontier, and makes the next pieces of its new successors.

use super::ancestry::Origins;
use super::claims::Findings;
use super::compare::Key;
use super::compare::sample::{Rate, Selected};
use super::crash::{Panicked, Question};
use super::fairness::{Excuse, StepClasses};
use super::fingerprint::{Fingerprinter, Print};
use super::frontier::{Child, FULL, Piece, States};
use super::graph::ClassSet;
use super::options::Options;
use super::order::Order;
use super::panics::{Caught, isolate};
use super::progress::Watch;
use super::report::Report;
use super::stepper::AnyStepper;
use super::trace_log::{Records, TraceLog};
use super::visited::{Answer, Batch, Origin, PARTITIONS, owner};
use crate::memory;
use proofmark_vocabulary::ActionFairness;
use std::time::{Duration, Instant};

/// The inputs of all expanders in one round.
pub(super) struct Round<'a> {
    pub(super) order: Order,
    pub(super) fingerprinter: Fingerprinter,
    pub(super) key: Key<'a>,
    /// The rule that selects successors for the sample.
    pub(super) rate: Rate,
    pub(super) symmetry: bool,
    /// Claims that have a finding are not judged again.
    pub(super) findings: &'a Findings,
    pub(super) stop: Stop<'a>,
    /// The source of parents that pieces have dropped.
    pub(super) origins: Option<Origins<'a>>,
}

impl<'a> Round<'a> {
    pub(super) fn new(
        (order, key, rate): (Order, Key<'a>, Rate),
        options: &Options,
        findings: &'a Findings,
        stop: Stop<'a>,
    ) -> Self {
        let fingerprinter = Fingerprinter::new(options.fingerprint);
        Self { order, fingerprinter, key, rate, symmetry: options.symmetry, findings, stop, origins: None }
    }
}

/// The reasons to stop a round half way.
#[derive(Clone, Copy)]
pub(super) struct Stop<'a> {
    pub(super) watch: &'a dyn Watch,
    pub(super) deadline: Option<Instant>,
    /// Bytes that the process may occupy.
    pub(super) memory: Option<u64>,
}

impl Stop<'_> {
    /// Whether the watch or the time stops it.
    pub(super) fn now(&self) -> bool {
        self.watch.interrupted() || self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }

    /// Returns whether the process exceeds its memory limit. Measures only if enough time has passed since `asked`.
    fn exceeds_memory(&self, asked: &mut Instant) -> bool {
        let Some(limit) = self.memory.filter(|_| asked.elapsed() >= ASKED_EVERY) else { return false };
        *asked = Instant::now();
        memory::resident() > limit
    }
}

/// Expands one piece in each round. It shares nothing with other expanders.
pub(super) struct Expander {
    piece: Option<Piece>,
    /// The number of the piece's first state.
    first: u64,
    /// The states of the piece.
    pub(super) states: Box<dyn States>,
    pub(super) work: Work,
    /// The new candidates in order, each with its partition and its place in the batch.
    fresh: Vec<(Origin, u32, u32)>,
    /// The states found, in pieces.
    pub(super) found: Vec<Piece>,
    pub(super) records: Records,
}

/// The outputs of the inner loops.
pub(super) struct Work {
    /// The candidates for each partition.
    pub(super) batches: Vec<Batch>,
    recent: Recent,
    pub(super) selected: Selected,
    pub(super) report: Report,
    pub(super) recording: Recording,
    /// Number of the state that the model is asked about.
    pub(super) number: u64,
    pub(super) question: Question,
    /// Time of the last measurement of the memory.
    asked: Instant,
}

/// An expander's contribution to the graph of steps.
#[derive(Default)]
pub(super) struct Recording {
    /// The label of each candidate's step.
    pub(super) labels: Vec<ClassSet>,
    /// The fairness classes of each candidate's step, up to the last step that has one.
    pub(super) fair_steps: Vec<StepClasses>,
    /// The steps with such classes that leave the boundary, each with the index of its parent.
    pub(super) fair_exits: Vec<(u32, StepClasses)>,
    /// The classes that actions excuse, in the order of their parents.
    pub(super) excuses: Vec<Excuse>,
    /// The index of the current parent's first candidate.
    first_candidate: usize,
    /// Number of candidates of each parent.
    pub(super) degrees: Vec<u32>,
    /// For each parent the classes of actions that leave the boundary there.
    pub(super) leaving: Vec<ClassSet>,
    /// For each parent what `Classes::escape` says of the actions that leave the boundary there.
    pub(super) escapes: Vec<u64>,
    /// For each state of the piece, the predicates that hold there.
    pub(super) marks: Vec<u64>,
    /// For each candidate, its partition and its place in the batch.
    sent: Vec<(u32, u32)>,
    /// For each candidate, the partition of its state and its place there.
    pub(super) targets: Vec<(u32, u32)>,
    /// Partition and index of each new state, in the order of their numbers.
    pub(super) found: Vec<(u32, u32)>,
}

impl Expander {
    /// Returns an expander that remembers `recent` fingerprints, a power of two.
    pub(super) fn new(states: Box<dyn States>, report: Report, recent: usize) -> Self {
        let work = Work {
            batches: (0..PARTITIONS).map(|_| Batch::default()).collect(),
            recent: Recent(vec![Print { low: 0, high: 0 }; recent]),
            selected: Selected::new(Rate::NONE),
            report,
            recording: Recording::default(),
            number: 0,
            question: Question::State,
            asked: Instant::now(),
        };
        Self { piece: None, first: 0, states, work, fresh: Vec::new(), found: Vec::new(), records: Records::default() }
    }

    /// Takes the piece to expand.
    pub(super) fn load(&mut self, piece: Piece) {
        let work = &mut self.work;
        (work.report.taken, work.report.stopped) = (piece.len() as u64, false);
        (work.number, work.question) = (piece.first, Question::State);
        work.report.tally.clear();
        work.batches.iter_mut().for_each(Batch::clear);
        work.recording.clear();
        (self.first, self.piece) = (piece.first, Some(piece));
    }

    /// Judges the states of the piece and their steps, and sorts the fingerprints of their successors into batches.
    /// Returns early if the round is stopped or the model panics; the report then says so.
    pub(super) fn expand(&mut self, stepper: &dyn AnyStepper, round: &Round<'_>) {
        let first = self.work.number;
        self.work.selected = Selected::new(round.rate);
        self.judge_states(stepper, round);
        if self.work.report.panicked.is_none() {
            let expanded = isolate(|| stepper.expand_states(first, self.states.as_ref(), round, &mut self.work));
            self.keep_panic(first, expanded);
        }
    }

    /// Computes the states of the piece and judges them.
    pub(super) fn judge_states(&mut self, stepper: &dyn AnyStepper, round: &Round<'_>) {
        let piece = self.piece.take().expect("a piece was loaded");
        let first = piece.first;
        self.work.asked = Instant::now();
        let judged = isolate(|| stepper.judge_states(piece, self.states.as_mut(), round, &mut self.work));
        self.keep_panic(first, judged);
    }

    /// Records where the model panicked, if it did. `first` is the number of the piece's first state.
    fn keep_panic(&mut self, first: u64, done: Result<(), Caught>) {
        let (number, question) = (self.work.number, self.work.question);
        self.work.report.panicked = done.err().map(|panic| {
            let state = self.states.copy((number - first) as usize);
            Panicked { number, state, question, panic }
        });
    }

    /// Makes the next pieces of the candidates that the partitions found new, and of no more than `most`. With a
    /// `log`, pieces drop their parents if these can be computed again from it in a few steps.
    pub(super) fn collect(&mut self, answers: &[&Answer], most: u64, log: Option<&TraceLog>) {
        self.fresh.clear();
        for (partition, answer) in answers.iter().enumerate() {
            self.fresh.extend(answer.fresh.iter().map(|&(origin, at)| (origin, partition as u32, at)));
        }
        self.fresh.sort_unstable();
        self.fresh.truncate(usize::try_from(most).unwrap_or(usize::MAX));
        let recording = &mut self.work.recording;
        // Candidates are recorded only if the graph of steps is kept.
        if !recording.sent.is_empty() {
            let place = |(partition, at): (u32, u32)| (partition, answers[partition as usize].places[at as usize]);
            recording.targets.extend(recording.sent.iter().map(|&sent| place(sent)));
            recording.found.extend(self.fresh.iter().map(|&(_, partition, at)| place((partition, at))));
        }
        self.make_pieces(log);
    }

    fn make_pieces(&mut self, log: Option<&TraceLog>) {
        self.records.clear();
        let (mut parents, mut children): (Vec<Vec<u32>>, Vec<Vec<Child>>) = Default::default();
        let mut fresh = self.fresh.as_slice();
        for parent in 0..self.states.len() as u32 {
            let (family, others) = fresh.split_at(fresh.iter().take_while(|new| new.0.parent == parent).count());
            self.records.push(family.iter().map(|(origin, ..)| origin.action));
            if family.is_empty() {
                continue;
            }
            if children.last().is_none_or(|piece| piece.len() >= FULL) {
                // A piece ends with the family that fills it.
                let last = fresh[fresh.len().min(FULL) - 1].0.parent;
                let count = fresh.partition_point(|new| new.0.parent <= last);
                parents.push(Vec::with_capacity((last - parent + 1) as usize));
                children.push(Vec::with_capacity(count));
            }
            fresh = others;
            let piece = children.len() - 1;
            children[piece].extend(family.iter().map(|&(origin, partition, at)| Child {
                print: self.work.batches[partition as usize].short_print(at),
                parent: parents[piece].len() as u32,
                action: origin.action,
            }));
            parents[piece].push(parent);
        }
        let mut dropped = vec![Vec::new(); parents.len()];
        if let Some(log) = log {
            for ((parents, dropped), children) in parents.iter_mut().zip(&mut dropped).zip(&children) {
                let numbers: Vec<_> = parents.iter().map(|&parent| self.first + u64::from(parent)).collect();
                if log.ancestry(&numbers, STEPS_PER_CHILD * children.len().max(FULL / 4)).is_some() {
                    *dropped = (0..).zip(numbers).collect();
                    parents.clear();
                }
            }
        }
        let pieces = self.states.split(&parents).into_iter().zip(dropped).zip(children);
        self.found.extend(pieces.map(|((parents, dropped), children)| Piece { first: 0, parents, dropped, children }));
    }
}

impl Work {
    /// Returns whether to leave the piece.
    pub(super) fn must_stop(&mut self, stop: &Stop<'_>) -> bool {
        self.report.stopped |= stop.now() || stop.exceeds_memory(&mut self.asked);
        self.report.stopped
    }

    /// Adds a successor to the batch of its partition. Its step has a label if the graph of steps is kept.
    #[inline]
    pub(super) fn push(&mut self, round: &Round<'_>, print: Print, origin: Origin, label: Option<ClassSet>) {
        let owner = owner(print);
        let batch = &mut self.batches[owner];
        if let Some(label) = label {
            // A step to a state already sent is of no use to the search, but the graph needs it.
            self.recording.labels.push(label);
            self.recording.sent.push((owner as u32, batch.len() as u32));
        } else if self.recent.is_known(print) {
            return;
        }
        batch.push(print, round.fingerprinter.is_wide(), origin);
    }
}

impl Recording {
    /// Records the fairness classes of the step that becomes the next candidate, or that leaves the boundary.
    pub(super) fn push_fairness(&mut self, fairness: &ActionFairness, is_within_boundary: bool) {
        match StepClasses::of(fairness) {
            StepClasses::NONE => {}
            classes if is_within_boundary => {
                self.fair_steps.resize(self.labels.len(), StepClasses::NONE);
                self.fair_steps.push(classes);
            }
            classes => self.fair_exits.push((self.degrees.len() as u32, classes)),
        }
    }

    /// Records that the next candidate's step excuses an action or, if there is no step, that the parent itself does.
    pub(super) fn push_excuse(&mut self, fairness: &ActionFairness, is_step: bool) {
        let place = if is_step { (self.labels.len() - self.first_candidate) as u32 } else { Excuse::NO_STEP };
        let excuse = Excuse { state: self.degrees.len() as u32, place, classes: StepClasses::of(fairness) };
        self.excuses.extend(Some(excuse).filter(|excuse| excuse.classes != StepClasses::NONE));
    }

    /// Ends the steps of a parent.
    pub(super) fn push_parent(&mut self, leaving: ClassSet, escapes: u64) {
        self.degrees.push((self.labels.len() - self.first_candidate) as u32);
        self.first_candidate = self.labels.len();
        self.leaving.push(leaving);
        self.escapes.push(escapes);
    }

    fn clear(&mut self) {
        self.labels.clear();
        self.fair_steps.clear();
        self.fair_exits.clear();
        self.excuses.clear();
        self.first_candidate = 0;
        self.degrees.clear();
        self.leaving.clear();
        self.escapes.clear();
        self.marks.clear();
        self.sent.clear();
        self.targets.clear();
        self.found.clear();
    }
}

/// Fingerprints that this expander has sent before. It forgets most of them and is never wrong: most steps
/// lead to a state that a near relative led to, and need not be sent again.
///
/// Whatever it knows was sent in an earlier round or earlier in this piece, hence earlier in the order of the
/// search; so leaving a candidate out never changes which one is first.
struct Recent(Vec<Print>);

impl Recent {
    #[inline]
    fn is_known(&mut self, print: Print) -> bool {
        // The bottom bits; the topmost choose the partition.
        let mask = self.0.len() - 1;
        let slot = &mut self.0[print.low as usize & mask];
        let known = *slot == print;
        *slot = print;
        known
    }
}

/// The most steps that may be repeated for each state of a piece, in order not to keep its parent.
const STEPS_PER_CHILD: usize = 8;

/// Interval between measurements of the memory. Most pieces finish sooner, and little can be allocated in this time.
const ASKED_EVERY: Duration = Duration::from_millis(1);
