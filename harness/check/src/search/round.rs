//! The inputs and outputs of the inner loops in one round.

use super::dead_ends::Goals;
use super::held::{Held, Known, Successor};
use super::piece_report::PieceReport;
use super::visited::{Batch, PARTITIONS, owner};
use crate::control::{Options, Watch};
use crate::identity::{Fingerprinter, Key, Print, Rate, Sampler, Schedule, Selected};
use crate::liveness::{ClassSet, Position, Recording};
use crate::model::{ErasedState, Findings, Order};
use crate::paths::{Origins, Question};
use crate::runtime::memory::{self, Share};
use proofmark_vocabulary::Describe;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

/// The inputs of all expanders in one round.
pub(crate) struct Round<'a> {
    pub(crate) order: Order,
    pub(crate) fingerprinter: Fingerprinter,
    pub(crate) key: Key<'a>,
    /// The rule that selects successors for the sample.
    pub(crate) rate: Rate,
    /// Present if each successor is tested for a violated invariant, also one that equals a known state. It is true
    /// while all of them and the initial states have passed, so that no state needs that test again.
    pub(crate) invariants_hold: Option<&'a AtomicBool>,
    pub(crate) symmetry: bool,
    /// Claims that have a finding are not judged again.
    pub(crate) findings: &'a Findings,
    pub(crate) stop: Stop<'a>,
    /// The source of parents that pieces have dropped.
    pub(crate) origins: Option<Origins<'a>>,
    /// The visited set, if successors that are new to it are kept. Otherwise only their fingerprints are, as
    /// in a breadth-first search that keeps the state graph.
    pub(crate) known: Option<Known<'a>>,
    /// The goals that the paths of a depth-first search must pass before they end.
    pub(crate) goals: Option<&'a Goals>,
}

impl<'a> Round<'a> {
    pub(crate) fn new(
        order: Order,
        key: Key<'a>,
        rate: Rate,
        options: &Options,
        findings: &'a Findings,
        stop: Stop<'a>,
    ) -> Self {
        Self {
            order,
            fingerprinter: Fingerprinter::new(options.fingerprint),
            key,
            rate,
            invariants_hold: None,
            symmetry: options.symmetry,
            findings,
            stop,
            origins: None,
            known: None,
            goals: None,
        }
    }
}

/// The reasons to stop a round half way.
#[derive(Clone, Copy)]
pub(crate) struct Stop<'a> {
    pub(crate) watch: &'a dyn Watch,
    pub(crate) deadline: Option<Instant>,
    /// Bytes that the process may occupy.
    pub(crate) memory: Option<u64>,
    /// Lowers that limit as other processes grow. The successors of one piece can fill the memory.
    pub(crate) share: Option<Share>,
}

impl Stop<'_> {
    /// Whether the watch or the time stops it.
    #[inline]
    pub(crate) fn now(&self) -> bool {
        self.watch.interrupted() || matches!(self.deadline, Some(deadline) if Instant::now() >= deadline)
    }

    /// Returns whether the process exceeds its memory limit. Measures only if enough time has passed since `measured`.
    pub(crate) fn exceeds_memory(&self, measured: &mut Instant) -> bool {
        let Some(limit) = self.memory.filter(|_| measured.elapsed() >= MEASURED_EVERY) else { return false };
        *measured = Instant::now();
        let resident = memory::resident();
        let Some(mut share) = self.share else { return resident > limit };
        share.update(limit, resident);
        resident > share.of(limit, resident)
    }
}

/// The outputs of the inner loops. They are aligned so that those of two threads share no cache line.
#[repr(align(128))]
pub(crate) struct Work {
    /// The candidates for each partition.
    pub(crate) batches: Vec<Batch>,
    recent: Recent,
    pub(crate) held: Held,
    pub(crate) selected: Selected,
    /// The sample of a depth-first search, which takes the place of `selected`.
    pub(crate) sampler: Option<Sampler>,
    /// The successors of an exact search whose texts are compared with those of the equal states in its table.
    of_texts: Schedule,
    pub(crate) report: PieceReport,
    pub(crate) recording: Recording,
    /// Number of the state that the model is measured about.
    pub(crate) number: u64,
    pub(crate) question: Question,
    /// Time of the last measurement of the memory.
    pub(crate) measured: Instant,
}

impl Work {
    /// Returns empty outputs. `recent` is the number of fingerprints to remember, a power of two.
    pub(crate) fn new(report: PieceReport, recent: usize) -> Self {
        Self {
            batches: (0..PARTITIONS).map(|_| Batch::default()).collect(),
            recent: Recent(vec![Print { low: 0, high: 0 }; recent].into()),
            held: Held::default(),
            selected: Selected::new(Rate::NONE),
            sampler: None,
            of_texts: Schedule::default(),
            report,
            recording: Recording::default(),
            number: 0,
            question: Question::State,
            measured: Instant::now(),
        }
    }

    /// Returns whether to leave the piece.
    pub(crate) fn must_stop(&mut self, stop: &Stop<'_>) -> bool {
        self.report.stopped |= stop.now() || stop.exceeds_memory(&mut self.measured);
        self.report.stopped
    }

    /// Adds a successor, whose step has a label if the state graph is kept. Returns whether it is held until
    /// [`Self::sift`], which it is if the round has a visited set, and it may be new or the graph needs it.
    #[inline]
    pub(crate) fn add(&mut self, round: &Round<'_>, successor: Successor, label: Option<ClassSet>) -> bool {
        match label {
            // A step to a state already sent is of no use to the search, but the graph needs it.
            Some(label) => self.recording.push_step(label),
            None if self.recent.is_known(successor.print) => return false,
            None => {}
        }
        if round.known.is_some() {
            self.held.push(successor);
            return true;
        }
        let Successor { print, origin, .. } = successor;
        let owner = owner(print);
        let batch = &mut self.batches[owner];
        if label.is_some() {
            self.recording.sent.push(Position::new(owner, batch.len() as u32));
        }
        batch.push(print, round.fingerprinter.is_wide(), origin);
        false
    }

    /// Offers a successor to the sample of states or, in an exact search, to that of texts.
    #[expect(clippy::inline_always, reason = "the compiler would call it for each step")]
    #[inline(always)]
    pub(crate) fn offer(&mut self, round: &Round<'_>, print: Print, state: &dyn ErasedState) {
        match (&mut self.sampler, round.key) {
            (Some(sampler), _) => sampler.offer(print, state),
            (None, Key::Exact(table)) if self.of_texts.is_due() => table.compare_texts(print, state),
            (None, Key::Exact(_)) => {}
            (None, _) => self.selected.offer(print, state),
        }
    }

    /// Ends the record of the state that was taken from a stack, and replaces its ID there with those of its children.
    /// Returns that ID.
    pub(crate) fn record_expanded(&mut self, marks: u64, waiting: &mut Vec<u32>) -> u32 {
        let id = waiting.pop().expect("each waiting state has an ID");
        self.recording.marks.push(marks);
        self.recording.source_ids.push(id);
        waiting.append(&mut self.held.ids.as_mut().expect("the state graph is kept").found);
        id
    }

    /// Looks up the successors that are held. Returns a set bit for each that is to be kept, the first one lowest.
    pub(crate) fn sift(&mut self, round: &Round<'_>) -> u32 {
        match round.known {
            Some(Known::Unchanging { partitions, .. }) => {
                self.held.look_up(partitions, &mut self.batches, round.fingerprinter.is_wide())
            }
            Some(Known::Shared(partitions)) => {
                let new = self.held.insert(partitions, &mut self.recording.target_ids);
                // Either all steps of a state are recorded, or none.
                self.recording.target_ids.truncate(self.recording.steps);
                new
            }
            None => unreachable!("successors are held only if the round has a visited set"),
        }
    }
}

/// Fingerprints that this expander has sent before. It forgets most of them and is never wrong: most steps
/// lead to a state that a near relative led to, and need not be sent again.
///
/// Whatever it knows was sent in an earlier round or earlier in this piece, hence earlier in the order of the
/// search; so leaving a candidate out never changes which one is first.
struct Recent(Box<[Print]>);

impl Recent {
    #[inline]
    fn is_known(&mut self, print: Print) -> bool {
        // The bottom bits; the topmost choose the partition.
        let mask = self.0.len() - 1;
        let slot = &mut self.0[print.low as usize & mask];
        let known = slot.low == print.low && slot.high == print.high;
        *slot = print;
        known
    }
}

/// Returns the fingerprint of a state or, with symmetry, of its representative.
#[inline]
pub(crate) fn print<D: Describe>(model: &D, round: &Round<'_>, state: &D::State) -> Print {
    print_and_offer(model, round, state, None)
}

/// Returns the same, and offers the state or its representative to the sample.
#[inline]
pub(crate) fn print_and_offer<D: Describe>(
    model: &D,
    round: &Round<'_>,
    state: &D::State,
    selected: Option<&mut Selected>,
) -> Print {
    print_and_visit(model, round, state, |print, state| {
        if let Some(selected) = selected {
            selected.offer(print, state);
        }
    })
}

/// Returns the same, and passes it to `visit` with the state or its representative.
#[inline]
pub(crate) fn print_and_visit<D: Describe>(
    model: &D,
    round: &Round<'_>,
    state: &D::State,
    visit: impl FnOnce(Print, &D::State),
) -> Print {
    let representative = if round.symmetry { model.canonical(state) } else { None };
    let state = representative.as_ref().unwrap_or(state);
    let print = round.key.refine(round.fingerprinter.print(state), state);
    visit(print, state);
    print
}

/// Interval between measurements of the memory. Most pieces finish sooner, and little can be allocated in this time.
const MEASURED_EVERY: Duration = Duration::from_millis(1);
