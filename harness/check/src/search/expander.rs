//! Expands a piece of the frontier, and makes the next pieces of its new successors.

use super::frontier::{Child, Dropped, FULL, Piece, States};
use super::piece_report::PieceReport;
use super::round::{Round, Work};
use super::stepper::AnyStepper;
use super::visited::{Answer, Batch, Origin};
use crate::identity::Selected;
use crate::liveness::Position;
use crate::paths::{Panicked, Question, Records, TraceLog};
use crate::runtime::panics::{Caught, isolate};
use std::ops::Range;
use std::time::Instant;

/// Expands one piece in each round. It shares nothing with other expanders.
pub(crate) struct Expander {
    piece: Option<Piece>,
    /// The number of the piece's first state.
    first: u64,
    /// The states of the piece.
    pub(crate) states: Box<dyn States>,
    /// The successors that may be new, or their parents, if the round keeps successors.
    kept: Box<dyn States>,
    /// Whether it does.
    has_kept: bool,
    pub(crate) work: Work,
    /// The new candidates in order.
    fresh: Vec<Fresh>,
    /// The states found, in pieces.
    pub(crate) found: Vec<Piece>,
    pub(crate) records: Records,
}

/// A candidate that its partition had not seen.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Fresh {
    origin: Origin,
    /// Its position in the batches.
    sent: Position,
}

impl Expander {
    /// Returns an expander that remembers `recent` fingerprints, a power of two.
    pub(crate) fn new(stepper: &dyn AnyStepper, report: PieceReport, recent: usize) -> Self {
        Self {
            piece: None,
            first: 0,
            states: stepper.empty_states(),
            kept: stepper.empty_states(),
            has_kept: false,
            work: Work::new(report, recent),
            fresh: Vec::new(),
            found: Vec::new(),
            records: Records::default(),
        }
    }

    /// Takes the piece to expand.
    pub(crate) fn load(&mut self, piece: Piece) {
        let work = &mut self.work;
        work.report.taken = piece.len() as u64;
        work.report.stopped = false;
        work.number = piece.first;
        work.question = Question::State;
        work.report.tally.clear();
        work.batches.iter_mut().for_each(Batch::clear);
        work.held.clear();
        work.recording.clear();
        self.first = piece.first;
        self.piece = Some(piece);
    }

    /// Returns the numbers of the piece's states.
    pub(crate) fn numbers(&self) -> Range<u64> {
        self.first..self.first + self.work.report.taken
    }

    /// Judges the states of the piece and their steps, and sorts the fingerprints of their successors into batches.
    /// Returns early if the round is stopped or the model panics; the report then says so.
    pub(crate) fn expand(&mut self, stepper: &dyn AnyStepper, round: &Round<'_>) {
        let first = self.work.number;
        self.has_kept = round.known.is_some();
        self.work.selected = Selected::new(round.rate);
        self.judge_states(stepper, round);
        if self.work.report.panicked.is_none() {
            let (states, kept) = (self.states.as_mut(), self.kept.as_mut());
            let expanded = isolate(|| stepper.expand_states(first, states, kept, round, &mut self.work));
            let last = self.states.len().saturating_sub(1);
            let index = if self.has_kept { last } else { (self.work.number - first) as usize };
            self.keep_panic(index, expanded);
        }
    }

    /// Computes the states of the piece and judges them.
    pub(crate) fn judge_states(&mut self, stepper: &dyn AnyStepper, round: &Round<'_>) {
        let piece = self.piece.take().expect("a piece was loaded");
        let first = piece.first;
        self.work.measured = Instant::now();
        let judged = isolate(|| stepper.judge_states(piece, self.states.as_mut(), round, &mut self.work));
        self.keep_panic((self.work.number - first) as usize, judged);
    }

    /// Records where the model panicked, if it did. `index` is that of the state in question.
    fn keep_panic(&mut self, index: usize, done: Result<(), Caught>) {
        let number = self.work.number;
        let question = self.work.question;
        self.work.report.panicked = done.err().map(|panic| {
            let state = self.states.copy(index);
            Panicked { number, state, question, panic }
        });
    }

    /// Makes the next pieces of the candidates that the partitions found new, and of no more than `most`. With a
    /// `log`, pieces drop their parents if these can be computed again from it in a few steps.
    pub(crate) fn collect(&mut self, answers: &[&Answer], most: u64, log: Option<&TraceLog>) {
        self.fresh.clear();
        for (partition, answer) in answers.iter().enumerate() {
            self.fresh
                .extend(answer.fresh.iter().map(|&(origin, at)| Fresh { origin, sent: Position::new(partition, at) }));
        }
        self.fresh.sort_unstable();
        self.fresh.truncate(usize::try_from(most).unwrap_or(usize::MAX));
        let recording = &mut self.work.recording;
        // Candidates are recorded only if the state graph is kept.
        if !recording.sent.is_empty() {
            let stored = |sent: Position| Position {
                index: answers[sent.partition as usize].places[sent.index as usize],
                ..sent
            };
            recording.targets.extend(recording.sent.iter().map(|&sent| stored(sent)));
            recording.found.extend(self.fresh.iter().map(|new| stored(new.sent)));
        }
        // The search fails in this piece, and some of its successors may not have been sifted.
        if self.work.report.panicked.is_some() {
            return;
        }
        let (parents, children) = self.make_families();
        if self.has_kept {
            self.use_kept(children);
        } else {
            self.keep_parents(parents, children, log);
        }
    }

    /// Records the new states of each parent, and divides them into pieces. Returns the indices of each piece's parents
    /// among the expanded states, and its children.
    fn make_families(&mut self) -> (Vec<Vec<u32>>, Vec<Vec<Child>>) {
        self.records.clear();
        let mut parents: Vec<Vec<u32>> = Vec::new();
        let mut children: Vec<Vec<Child>> = Vec::new();
        let mut fresh = self.fresh.as_slice();
        for parent in 0..self.work.report.taken as u32 {
            let (family, others) = fresh.split_at(fresh.iter().take_while(|new| new.origin.parent == parent).count());
            self.records.push(family.iter().map(|new| new.origin.action));
            if family.is_empty() {
                continue;
            }
            if children.last().is_none_or(|piece| piece.len() >= FULL) {
                // A piece ends with the family that fills it.
                let last = fresh[fresh.len().min(FULL) - 1].origin.parent;
                let count = fresh.partition_point(|new| new.origin.parent <= last);
                parents.push(Vec::with_capacity((last - parent + 1) as usize));
                children.push(Vec::with_capacity(count));
            }
            fresh = others;
            let piece = children.len() - 1;
            children[piece].extend(family.iter().map(|&Fresh { origin, sent }| Child {
                print: self.work.batches[sent.partition as usize].short_print(sent.index),
                parent: parents[piece].len() as u32,
                action: origin.action,
            }));
            parents[piece].push(parent);
        }
        (parents, children)
    }

    /// Makes pieces of those kept states that are new or have a new child, and drops the others.
    fn use_kept(&mut self, mut children: Vec<Vec<Child>>) {
        let mut fresh = self.fresh.iter();
        let mut kept = self.work.held.kept().iter();
        let mut groups = Vec::new();
        for children in &mut children {
            let mut group = Vec::with_capacity(children.len());
            for (child, new) in children.iter_mut().zip(&mut fresh) {
                let kept = kept.find(|kept| kept.successor.origin == new.origin).expect("a new state is kept");
                if group.last() != Some(&kept.place) {
                    group.push(kept.place);
                }
                child.parent = group.len() as u32 - 1;
                if kept.is_whole {
                    *child = child.whole(kept.successor.kind);
                }
            }
            groups.push(group);
        }
        let pieces = self.kept.split(&groups).into_iter().zip(children);
        self.found.extend(pieces.map(|(states, children)| Piece::new(0, states, children)));
    }

    /// Makes pieces that have the parents of their states.
    fn keep_parents(&mut self, mut parents: Vec<Vec<u32>>, children: Vec<Vec<Child>>, log: Option<&TraceLog>) {
        let mut dropped = vec![Vec::new(); parents.len()];
        if let Some(log) = log {
            for ((parents, dropped), children) in parents.iter_mut().zip(&mut dropped).zip(&children) {
                let numbers: Vec<_> = parents.iter().map(|&parent| self.first + u64::from(parent)).collect();
                if log.ancestry(&numbers, STEPS_PER_CHILD * children.len().max(FULL / 4)).is_some() {
                    *dropped = (0..).zip(numbers).map(|(place, number)| Dropped { place, number }).collect();
                    parents.clear();
                }
            }
        }
        let pieces = self.states.split(&parents).into_iter().zip(dropped).zip(children);
        self.found.extend(pieces.map(|((parents, dropped), children)| Piece { first: 0, parents, dropped, children }));
    }
}

/// The most steps that may be repeated for each state of a piece, in order not to keep its parent.
const STEPS_PER_CHILD: usize = 8;
