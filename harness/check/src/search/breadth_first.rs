//! The search in memory: rounds of expanding, absorbing and collecting, level by level.

use super::dead_ends::Goals;
use super::evaluation::is_prefix_violating;
use super::expander::Expander;
use super::failure::Failed;
use super::frontier::{Child, FULL, Piece};
use super::handover::{Handover, Inherited};
use super::held::Known;
use super::initial_states::{Initial, initial_states};
use super::round::Round;
use super::state::SearchState;
use super::stepper::AnyStepper;
use super::visited::{Answer, Batch, Origin, PARTITIONS, Partition, owner};
use crate::identity::Print;
use crate::liveness::{GraphClaim, Position};
use crate::model::Unsteady;
use crate::paths::Path;
use crate::results::Cut;
use crate::runtime::memory;
use crate::runtime::threads::{self, each};
use std::collections::VecDeque;
use std::ops::Range;
use std::time::Instant;

/// A breadth-first search in progress.
///
/// A round takes some pieces of the frontier, in order. Each is expanded into candidates, whose fingerprints
/// are sorted by the partition that owns them; each partition absorbs its batches in the order of the pieces;
/// and the candidates that were new are numbered in the same order and become the next level. So a state's
/// parent is the first that a sequential breadth-first search would have found, whatever the number of
/// threads, of pieces and of partitions.
pub(crate) struct BreadthFirst<'a> {
    stepper: &'a dyn AnyStepper,
    pool: Option<rayon::ThreadPool>,
    partitions: Vec<Partition>,
    /// The answer of each partition to each expander.
    answers: Vec<Vec<Answer>>,
    expanders: Vec<Expander>,
    frontier: VecDeque<Piece>,
    next: VecDeque<Piece>,
    /// Maximum number of pieces in a round, and the largest size of a piece so far in bytes.
    pieces: usize,
    piece_bytes: u64,
    /// The number of states that the frontier keeps, and an estimate of the bytes of one.
    kept: usize,
    state_bytes: usize,
    /// The liveness properties that are judged on growing prefixes, and the number of expanded states in the next one.
    judged_early: &'a [GraphClaim],
    next_prefix: u64,
    search: SearchState<'a>,
}

/// The reason why a breadth-first search has returned.
pub(crate) enum Halt {
    /// All states are explored, or this limit is reached.
    Ended(Option<Cut>),
    /// The search has reached its [`Pause`], and can continue.
    Paused,
}

/// The point at which a breadth-first search pauses. A number of found or expanded states is reached with the same
/// piece by any number of threads.
#[derive(Clone, Copy)]
pub(crate) enum Pause {
    Never,
    /// Pauses once more than this number of states are found.
    Found(u64),
    /// Pauses at this time.
    At(Instant),
    /// Pauses after this number of expanded states or of generated successors, or at the deadline.
    Expanded {
        states: u64,
        generated: u64,
        deadline: Instant,
    },
}

impl<'a> BreadthFirst<'a> {
    /// Returns a search that also ends once a prefix of its graph violates one of the claims `judged_early`.
    pub(crate) fn new(
        stepper: &'a dyn AnyStepper,
        search: SearchState<'a>,
        judged_early: &'a [GraphClaim],
    ) -> Result<Self, String> {
        let threads = search.options.threads.max(1);
        // Successors that several pieces of a round have kept are dropped late, when they have left the cache.
        let expanders = if threads == 1 && search.any.has_heap_states() { 1 } else { threads * PIECES_PER_THREAD };
        let partition = || Partition::new(search.round().fingerprinter.is_wide(), search.graph.is_some());
        let answers = || (0..expanders).map(|_| Answer::default()).collect();
        Ok(Self {
            stepper,
            pool: threads::start(threads)?,
            partitions: (0..PARTITIONS).map(|_| partition()).collect(),
            answers: (0..PARTITIONS).map(|_| answers()).collect(),
            expanders: (0..expanders).map(|_| Expander::new(stepper, search.empty_report(), RECENT)).collect(),
            frontier: VecDeque::new(),
            next: VecDeque::new(),
            pieces: if search.options.memory.is_some() { 1 } else { expanders },
            piece_bytes: 0,
            kept: 0,
            state_bytes: 0,
            judged_early,
            next_prefix: if judged_early.is_empty() { u64::MAX } else { FIRST_PREFIX },
            search,
        })
    }

    /// Searches until all states are explored or a limit is reached, and returns that limit.
    pub(crate) fn run(&mut self) -> Result<Option<Cut>, Failed> {
        let Halt::Ended(cut) = self.run_until(Pause::Never)? else { unreachable!("the search never pauses") };
        Ok(cut)
    }

    /// Does the same, but may pause.
    pub(crate) fn run_until(&mut self, pause: Pause) -> Result<Halt, Failed> {
        // Within the pool once and for all: entering it anew for each step of a round would wake its threads.
        let pool = self.pool.take();
        let halt = threads::within(pool.as_ref(), &mut || self.explore(pause));
        self.pool = pool;
        halt
    }

    pub(crate) fn search(&self) -> &SearchState<'a> {
        &self.search
    }

    pub(crate) fn has_visited(&self, print: Print) -> bool {
        self.partitions[owner(print)].has(print)
    }

    /// Returns whether the process has less than half of the memory that it may occupy.
    pub(crate) fn has_memory_to_spare(&self) -> bool {
        self.search.memory_limit().is_none_or(|limit| memory::resident() < limit / 2)
    }

    /// Returns a copy of a paused search, unless it has a violation or its states are too large to copy.
    pub(crate) fn hand_over(&self) -> Option<Handover<'a>> {
        let has_violation = self.search.has_violation() || is_prefix_violating(&self.search, self.judged_early);
        if has_violation || self.is_full() || !self.has_memory_to_spare() {
            return None;
        }
        // A depth-first search takes the last action first. The parents of the next level precede the rest of this one.
        let pieces = self.next.iter().chain(&self.frontier).map(Piece::duplicate).collect::<Option<_>>()?;
        let with_ids = |(at, partition): (usize, &Partition)| {
            partition
                .with_ids(&|index| self.search.graph.as_ref().map_or(0, |graph| graph.id(Position::new(at, index))))
        };
        let initial_states = self.search.log.initial_states();
        let goals = match &self.search.graph {
            Some(graph) if !self.judged_early.is_empty() => Some(Goals::new(self.judged_early, graph, initial_states)),
            _ => None,
        };
        Some(Handover {
            search: self.search.for_depth_first(),
            partitions: self.partitions.iter().enumerate().map(with_ids).collect(),
            initial_states: initial_states as u32,
            frontier: Inherited { pieces, order: self.search.order, current: 0..0 },
            sampled: self.search.sample.is_active().then(|| self.search.sample.states()),
            goals,
        })
    }

    /// Ends a search that has returned this result. Drops everything else, because judging needs the memory.
    pub(crate) fn finish(
        mut self,
        ended: Result<Option<Cut>, Failed>,
    ) -> (SearchState<'a>, Result<Option<Cut>, Failed>) {
        let ended = ended.and_then(|cut| {
            if let Some(Cut::Depth(_) | Cut::States(_)) = cut {
                return Ok(self.judge_waiting()?.or(cut));
            }
            Ok(cut)
        });
        (self.search, ended)
    }

    fn explore(&mut self, pause: Pause) -> Result<Halt, Failed> {
        if self.search.depth == 0 {
            self.start()?;
        }
        loop {
            if self.frontier.is_empty() {
                if self.next.is_empty() {
                    return Ok(Halt::Ended(self.search.first_violation().or_else(|| self.search.bound_reached())));
                }
                if let Some(cut) = self.begin_level()? {
                    return Ok(Halt::Ended(Some(cut)));
                }
            }
            if self.search.explored >= self.next_prefix {
                self.next_prefix = self.search.explored * PREFIX_GROWTH;
                if is_prefix_violating(&self.search, self.judged_early) {
                    return Ok(Halt::Ended(Some(Cut::FirstViolation)));
                }
            }
            let Some(end) = self.end_of_round(pause) else { return Ok(Halt::Paused) };

            let cut = match self.search.limit_reached() {
                None => self.run_round(end.min(self.next_prefix))?,
                cut => cut,
            };
            if cut.is_some() {
                return Ok(Halt::Ended(cut));
            }
            self.search.report_progress();
        }
    }

    /// Returns the number of the state before which the pieces of the next round begin, or `None` if it is time to pause.
    fn end_of_round(&self, pause: Pause) -> Option<u64> {
        let SearchState { explored, distinct, ref tally, .. } = self.search;
        match pause {
            Pause::Found(states) if distinct > states => None,
            Pause::Found(_) => Some(explored + 1),
            Pause::At(time) | Pause::Expanded { deadline: time, .. } if Instant::now() >= time => None,
            Pause::Expanded { states, generated, .. } if explored >= states || tally.generated >= generated => None,
            Pause::Expanded { states, .. } => Some(states),
            Pause::At(_) | Pause::Never => Some(u64::MAX),
        }
    }

    /// Makes the next level the frontier, and returns the limit on the depth if that keeps it from being expanded.
    fn begin_level(&mut self) -> Result<Option<Cut>, Unsteady> {
        std::mem::swap(&mut self.frontier, &mut self.next);
        self.search.begin_level();
        if let Some(graph) = &mut self.search.graph {
            graph.levels.push(self.frontier[0].first);
        }
        let cut = self.search.cut_by_depth();
        if cut.is_none() {
            self.verify_path()?;
            self.estimate_state_bytes();
        }
        Ok(cut)
    }

    /// Makes the path to the last state of some early levels, so that a model that lists its actions in another order
    /// each time is found out before much was searched.
    fn verify_path(&self) -> Result<(), Unsteady> {
        let last = self.frontier.back().and_then(Piece::last);
        let Some((number, expected)) =
            last.filter(|_| self.search.depth.is_power_of_two() && self.search.depth <= TRIED_DEPTH)
        else {
            return Ok(());
        };
        let path = Path::to(self.search.model(), &self.search.log, number)?;
        if self.search.fingerprint(path.last()).short() == expected {
            return Ok(());
        }
        Err(Unsteady::new("the path to a state leads to another one"))
    }

    /// Estimates the size of a state anew, if the level has enough of them to matter.
    fn estimate_state_bytes(&mut self) {
        if let Some(piece) = self.frontier.iter().rfind(|piece| piece.parents.len() > 0).filter(|_| self.kept >= FULL) {
            self.state_bytes = piece.parents.bytes_of_last();
        }
    }

    /// Returns whether the frontier has as many large states as it may keep.
    fn is_full(&self) -> bool {
        let budget = self.search.options.memory.map_or(KEPT_BYTES, |limit| KEPT_BYTES.min(limit as usize / 8));
        self.state_bytes >= LARGE_STATE && self.kept * self.state_bytes > budget
    }

    /// Returns how many new children of a state the next round keeps whole; `None` if it computes all of them again.
    ///
    /// An only child takes no more memory than its parent would. The states of a large family are cheaper to compute
    /// again than to read from memory that has left the cache. So are all states without memory on the heap.
    fn most_whole(&self) -> Option<usize> {
        let is_plentiful = self.search.options.memory.is_none_or(|limit| self.search.resident < limit / 4);
        // The state graph needs each successor, and relies on an order of actions that recomputing verifies.
        let keeps = self.search.any.has_heap_states() && self.search.graph.is_none() && !self.is_full();
        keeps.then_some(if is_plentiful { MOST_WHOLE } else { 1 })
    }

    /// Numbers the initial states.
    fn start(&mut self) -> Result<(), Failed> {
        let is_wide = self.search.round().fingerprinter.is_wide();
        let mut batch = Batch::default();
        let mut answer = Answer::default();
        for states in initial_states(&mut self.search)?.chunks(FULL) {
            let mut piece = Piece::new(0, self.stepper.empty_states(), Vec::new());
            for &Initial { index, ref state, print } in states {
                batch.clear();
                batch.push(print, is_wide, Origin { parent: 0, action: 0 });
                self.partitions[owner(print)].absorb(&batch, &mut answer);
                if let Some(graph) = &mut self.search.graph {
                    graph.push_state(Position::new(owner(print), answer.places[0]));
                }
                self.search.log.push_initial(index);
                piece.children.push(Child::initial(print.short(), piece.len()));
                piece.parents.push_copy(state);
            }
            self.append(piece);
        }
        Ok(())
    }

    /// Runs one round, with pieces that begin before the state with the number `end`. If it is stopped half way, only
    /// the evidence that it found is kept.
    fn run_round(&mut self, end: u64) -> Result<Option<Cut>, Failed> {
        let mut expanders = std::mem::take(&mut self.expanders);
        // A prefix or a turn ends with the same piece, whatever the number of threads.
        let taken = self.frontier.partition_point(|piece| piece.first < end).min(self.pieces);
        let used = &mut expanders[..taken];
        let mut states = 0;
        for (expander, piece) in used.iter_mut().zip(self.frontier.drain(..taken)) {
            states += piece.len();
            self.kept -= piece.parents.len();
            expander.load(piece);
        }
        let cut = if self.expand_and_absorb(used, states >= WORTH_THREADS) {
            self.merge(used)
        } else {
            self.abandon(used).map(Some)
        };
        self.expanders = expanders;
        cut
    }

    /// Keeps the evidence of a round that was stopped, and returns why it was.
    fn abandon(&mut self, used: &mut [Expander]) -> Result<Cut, Failed> {
        used.iter_mut().try_for_each(|expander| self.search.propagate_failure(&mut expander.work.report))?;
        for expander in used {
            self.search.take_evidence(&mut expander.work.report);
        }
        Ok(self.search.cut_within_piece())
    }

    /// Runs the three phases of a round. Returns false if it was stopped by the watch, the time or the memory.
    fn expand_and_absorb(&mut self, used: &mut [Expander], worth_threads: bool) -> bool {
        let known = self.most_whole().map(|most_whole| Known::Unchanging { partitions: &self.partitions, most_whole });
        let keeping = Round { known, ..self.search.round() };
        let recomputing = self.search.round();
        let stop = self.search.stop();
        let spread = worth_threads && self.search.options.threads > 1;
        each(spread, used, &|_, expander| {
            expander.expand(self.stepper, if is_tested(expander.numbers()) { &recomputing } else { &keeping });
        });
        // An expander that stopped has not seen all successors, even if memory is available again.
        if used.iter().any(|expander| expander.work.report.stopped) || stop.now() || self.exceeds_memory(used) {
            return false;
        }
        let mut partitions: Vec<_> = self.partitions.iter_mut().zip(&mut self.answers).collect();
        each(spread, &mut partitions, &|at, (partition, answers)| {
            for (expander, answer) in used.iter().zip(answers.iter_mut()) {
                partition.absorb(&expander.work.batches[at], answer);
            }
        });
        let fresh = |at: usize| self.answers.iter().map(|answers| answers[at].fresh.len() as u64).sum::<u64>();
        let firsts: Vec<_> = (0..used.len())
            .scan(self.search.distinct, |next, at| Some(std::mem::replace(next, *next + fresh(at))))
            .collect();
        let limit = self.search.capacity();
        let log = self.is_full().then_some(&self.search.log);
        each(spread, used, &|at, expander| {
            let answers: Vec<_> = self.answers.iter().map(|answers| &answers[at]).collect();
            expander.collect(&answers, limit.saturating_sub(firsts[at]), log);
        });
        true
    }

    /// Merges the results of the expanders in order, up to a limit other than time or memory. Each piece is treated
    /// like a round of its own, so the end of the search does not depend on the number of threads. A panic counts if no
    /// limit was reached before it.
    fn merge(&mut self, used: &mut [Expander]) -> Result<Option<Cut>, Failed> {
        let mut cut = None;
        for expander in used.iter_mut() {
            if let Some(cut) = &cut {
                // Its states wait, as those of a later round would.
                if matches!(cut, Cut::States(_)) {
                    self.search.take_waiting(&mut expander.work.report)?;
                }
                continue;
            }
            expander.work.report.collision = self.search.sample.merge(expander.work.selected.take());
            self.search.propagate_failure(&mut expander.work.report)?;
            self.search.take_expanded(&mut expander.work.report);
            self.search.log.append(&expander.records);
            for piece in expander.found.drain(..) {
                self.append(piece);
            }
            if let Some(graph) = &mut self.search.graph {
                for &position in &expander.work.recording.found {
                    graph.push_state(position);
                }
                graph.push_steps(&expander.work.recording)?;
            }
            cut = self.search.cut_after_piece();
        }
        Ok(cut)
    }

    /// Appends a piece to the next level.
    fn append(&mut self, mut piece: Piece) {
        piece.first = self.search.distinct;
        self.search.distinct += piece.len() as u64;
        self.kept += piece.parents.len();
        self.search.levels.add(piece.children.iter().map(|child| child.print));
        let left = match self.next.back_mut() {
            Some(last) => last.join(piece),
            None => Some(piece),
        };
        if let Some(piece) = left {
            self.next.push_back(piece);
        }
    }

    /// Judges the states that wait when a limit keeps them from being expanded. Returns the reason why some of them
    /// were not judged, if there is one.
    fn judge_waiting(&mut self) -> Result<Option<Cut>, Failed> {
        let waiting: Vec<_> = self.frontier.drain(..).chain(self.next.drain(..)).collect();
        let expander = &mut self.expanders[0];
        // It may still have the report of a piece that came after the limit.
        expander.work.report = self.search.empty_report();
        for piece in waiting {
            expander.load(piece);
            expander.judge_states(self.stepper, &self.search.round());
            self.search.take_waiting(&mut expander.work.report)?;
            if expander.work.report.stopped {
                return Ok(Some(match self.search.cut_within_piece() {
                    // That limit was reached before, and it hides the memory's.
                    Cut::States(_) => self.search.memory_limit().map_or(Cut::Interrupted, Cut::Memory),
                    cut => cut,
                }));
            }
        }
        Ok(None)
    }

    /// Returns whether the visited set would exceed the memory limit after growing for the waiting batches. A round
    /// uses most memory at this point, so this also sets the size of the next round.
    fn exceeds_memory(&mut self, used: &[Expander]) -> bool {
        let Some(limit) = self.search.memory_limit() else { return false };
        let before = std::mem::replace(&mut self.search.resident, memory::resident());
        // A share of the memory grows with the process.
        let limit = self.search.memory_limit().unwrap_or(limit);
        let growth =
            self.partitions.iter().enumerate().map(|(at, partition)| {
                partition.growth(used.iter().map(|expander| expander.work.batches[at].len()).sum())
            });
        let needed = self.search.resident + growth.sum::<u64>();
        // Buffers that rounds reuse do not show as growth, so the next round may take only a quarter of the room.
        self.piece_bytes = self.piece_bytes.max(self.search.resident.saturating_sub(before) / used.len().max(1) as u64);
        let most = limit.saturating_sub(needed) / 4 / self.piece_bytes.max(1);
        let wanted = if used.len() == self.pieces { self.pieces * 2 } else { self.pieces };
        self.pieces = wanted.min(self.answers[0].len()).min(usize::try_from(most).unwrap_or(usize::MAX)).max(1);
        needed > limit
    }
}

/// Returns whether all children of the piece with these states are computed again, which tests that the model is
/// deterministic.
fn is_tested(numbers: Range<u64>) -> bool {
    numbers.start < ALL_TESTED || numbers.start / TESTED_EVERY != numbers.end / TESTED_EVERY
}

/// Number of expanded states in the first prefix on which liveness is judged. A smaller model is judged as a whole.
const FIRST_PREFIX: u64 = 2048;

/// The ratio of one prefix to the one before. All prefixes together then have less than twice the states of the graph.
const PREFIX_GROWTH: u64 = 2;

/// Average number of pieces per thread in a round. With this many, threads rarely wait long for each other.
const PIECES_PER_THREAD: usize = 8;

/// Number of fingerprints that an expander remembers: few enough to stay in cache.
const RECENT: usize = 1 << 9;

/// Number of new children of a state that are kept whole while memory is plentiful.
const MOST_WHOLE: usize = 2;

/// The pieces of so many first states are tested, and later one piece in [`TESTED_EVERY`] states.
pub(crate) const ALL_TESTED: u64 = 2048;
const TESTED_EVERY: u64 = 1 << 14;

/// Bytes from which a state is large. Smaller ones are kept, since that is faster than computing them again.
const LARGE_STATE: usize = 1 << 10;

/// Bytes of large states that the frontier may keep.
const KEPT_BYTES: usize = 512 << 20;

/// Up to this level, a path is made again at every level that is a power of two.
const TRIED_DEPTH: u64 = 64;

/// Minimum number of states in a round for which threads are woken.
const WORTH_THREADS: usize = 64;
