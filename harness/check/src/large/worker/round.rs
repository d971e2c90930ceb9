//! A round in one worker: expand pieces, exchange fingerprints, absorb them, and exchange the answers.

use super::Worker;
use crate::control::{Progress, Watch};
use crate::large::messages::{Bits, Halt, Level, Load, Reply, decode, encode};
use crate::large::paths::PathPiece;
use crate::large::rebuild::Task;
use crate::large::width::Width;
use crate::model::Findings;
use crate::runtime::{memory, threads};
use crate::search::{Batch, Child, Origin, PARTITIONS, PieceReport, States, Stop};
use serde_bytes::Bytes;
use std::sync::{OnceLock, PoisonError};
use std::time::{Duration, Instant};

/// Lets a round end after the user or the time limit has stopped the search, so that a checkpoint can follow. Only a
/// round that takes too long is stopped half way.
pub(super) struct Grace<'a> {
    watch: &'a dyn Watch,
    interrupted: OnceLock<Instant>,
    deadline: Option<Instant>,
}

/// The result of expanding a piece.
struct Expanded {
    report: PieceReport,
    candidates: Candidates,
    /// The states of the piece, if they are worth keeping.
    states: Option<Box<dyn States>>,
}

/// The successors of a piece, sorted by partition.
#[derive(Default)]
struct Candidates {
    /// The words of the fingerprints.
    words: Vec<u64>,
    origins: Vec<Origin>,
    /// The index of the first candidate of each partition, and the number of all.
    starts: [usize; PARTITIONS + 1],
}

impl Worker<'_> {
    /// Moves the sample to the level of the next round. Before the first one, it gets the initial states.
    pub(super) fn enter(&mut self, level: Level, findings: &Findings) {
        if self.depth == 0 {
            let (stop, kept) = (Stop { watch: &self.grace, deadline: None, memory: None, share: None }, &self.kept);
            let (options, key, sample) = (self.options, self.key, &self.sample);
            self.rebuilders[0].sample_initial(&Task { options, key, sample, findings, stop, has_steps: false, kept });
        }
        if std::mem::replace(&mut self.depth, level.depth) != level.depth {
            self.sample.get_mut().unwrap_or_else(PoisonError::into_inner).begin_level(level.width);
        }
    }

    /// Follows [`Command::Expand`](crate::large::messages::Command).
    pub(super) fn round(
        &mut self,
        pieces: Vec<PathPiece>,
        workers: &[u8],
        (findings, has_steps): (&Findings, bool),
        reply: &mut Reply,
    ) -> Result<(), Halt> {
        let mut candidates = Vec::new();
        for (piece, expanded) in pieces.iter().zip(self.expand(&pieces, findings, has_steps)) {
            let named = expanded.report.named_states();
            reply.paths.extend(named.filter_map(|number| Some((number, piece.path(number)?))));
            reply.reports.push(expanded.report);
            candidates.push(expanded.candidates);
            self.kept.extend(expanded.states.map(|states| (piece.first, states)));
        }
        if !has_steps {
            return Ok(());
        }
        let (fresh, failure) = self.absorb(&candidates, workers)?;
        reply.load = self.hold(pieces, candidates, &fresh);
        let exceeds_memory = self.options.memory.is_some_and(|limit| memory::resident() > limit);
        failure.or(exceeds_memory.then_some(Halt::Memory)).map_or(Ok(()), Err)
    }

    fn expand(&mut self, pieces: &[PathPiece], findings: &Findings, has_steps: bool) -> Vec<Expanded> {
        let Some(first) = pieces.first() else { return Vec::new() };
        if let Some((&oldest, _)) = self.kept.range(..=first.first_parent()).next_back() {
            self.kept = self.kept.split_off(&oldest);
        }
        let stop = Stop { watch: &self.grace, deadline: self.grace.deadline, memory: self.options.memory, share: None };
        let task = Task {
            options: self.options,
            key: self.key,
            sample: &self.sample,
            findings,
            stop,
            has_steps,
            kept: &self.kept,
        };
        let (width, budget, tables) = (self.width, self.budget, self.table_bytes());
        let keeps = |piece: &PathPiece| piece.bytes() > piece.len * LONG_PATHS && budget.may_keep_states(tables);
        let shares = pieces.chunks(pieces.len().div_ceil(self.rebuilders.len()));
        let work: Vec<_> = self.rebuilders.iter_mut().zip(shares).collect();
        let expanded = threads::map(self.pool.as_ref().filter(|_| work.len() > 1), work, |(rebuilder, share)| {
            let expand = |piece: &PathPiece| Expanded {
                report: rebuilder.expand(piece, &task),
                candidates: if has_steps {
                    Candidates::of(&rebuilder.expander.work.batches, width)
                } else {
                    Candidates::default()
                },
                states: keeps(piece).then(|| rebuilder.expander.states.take()),
            };
            share.iter().map(expand).collect::<Vec<_>>()
        });
        expanded.into_iter().flatten().collect()
    }

    /// Sends the candidates to their partitions. Those absorb the batches of all workers in the order of the search.
    fn absorb(&mut self, candidates: &[Candidates], workers: &[u8]) -> Result<(Vec<Bits>, Option<Halt>), Halt> {
        let (size, width) = (self.size(), self.width);
        let spread = workers.len() > 1;
        let messages = threads::map(self.pool.as_ref().filter(|_| spread), (0..size).collect(), |worker| {
            let of_partition = |index| candidates.iter().map(|piece| piece.bytes(index, width)).collect::<Vec<_>>();
            encode(&(worker..PARTITIONS).step_by(size).map(of_partition).collect::<Vec<_>>())
        });
        let received = self.exchange(messages)?;
        // By sender, by own partition, and by piece of the sender.
        let batches: Vec<Vec<Vec<&Bytes>>> =
            received.iter().map(|message| decode(message)).collect::<Result<_, _>>()?;
        let left = self.budget.left_for_tables(self.table_bytes()) / self.partitions.len() as u64;
        let answers = self.each_partition(spread, |index, partition| {
            partition.limit_table(left)?;
            let mut answers = vec![Bits::default(); size];
            let mut batches: Vec<_> = batches.iter().map(|of_sender| of_sender[index / size].iter()).collect();
            for sender in workers.iter().map(|&worker| usize::from(worker)) {
                let batch = batches[sender].next().expect("each piece has a batch");
                partition.absorb(sender, width.read(batch), &mut answers[sender])?;
            }
            Ok(answers)
        });
        self.exchange_bits(answers)
    }

    /// Holds the pieces with their tentative children until they are collected.
    fn hold(&mut self, pieces: Vec<PathPiece>, candidates: Vec<Candidates>, fresh: &[Bits]) -> Load {
        let words = candidates.iter().map(|piece| piece.words.len() + piece.origins.len()).sum::<usize>();
        let round_bytes = words * 8 + pieces.iter().map(PathPiece::bytes).sum::<usize>();
        let (mut next, width) = ([0; PARTITIONS], self.width);
        let with_first_bits = |piece: Candidates| {
            let first = next;
            (0..PARTITIONS).for_each(|index| next[index] += piece.range(index).len());
            (piece, first)
        };
        let work = candidates.into_iter().map(with_first_bits).collect();
        let pool = self.pool.as_ref().filter(|_| pieces.len() > 1);
        let children = threads::map(pool, work, |(piece, first)| piece.children(fresh, &first, width));
        let mut tentative = 0;
        for (piece, children) in pieces.into_iter().zip(children) {
            tentative += children.len() as u64;
            self.pending_bytes += (piece.bytes() + size_of_val(children.as_slice()) + PIECE_OVERHEAD) as u64;
            self.pending.push_back((piece, children));
        }
        Load {
            tentative,
            is_full: self.is_full(),
            has_garbage: self.usage.has_garbage(),
            round_percent: round_bytes as u64 * 100 / self.budget.round().max(1),
        }
    }

    /// Returns whether the tentative states fill their part of the memory.
    pub(super) fn is_full(&self) -> bool {
        let of_partitions: u64 = self.partitions.iter().map(|(_, partition)| partition.pending_bytes()).sum();
        self.pending_bytes + of_partitions > self.budget.pending()
    }

    fn table_bytes(&self) -> u64 {
        self.partitions.iter().map(|(_, partition)| partition.table_bytes()).sum()
    }
}

impl Candidates {
    fn of(batches: &[Batch], width: Width) -> Self {
        let count = batches.iter().map(Batch::len).sum::<usize>();
        let mut all = Self {
            words: Vec::with_capacity(count * width.words()),
            origins: Vec::with_capacity(count),
            ..Self::default()
        };
        for (index, batch) in batches.iter().enumerate() {
            for (print, origin) in (0..batch.len()).map(|at| batch.get(at)) {
                width.push(&mut all.words, print);
                all.origins.push(origin);
            }
            all.starts[index + 1] = all.origins.len();
        }
        all
    }

    fn range(&self, partition: usize) -> std::ops::Range<usize> {
        self.starts[partition]..self.starts[partition + 1]
    }

    /// Returns the fingerprints that a partition owns.
    fn bytes(&self, partition: usize, width: Width) -> &Bytes {
        let range = self.range(partition);
        Bytes::new(bytemuck::cast_slice(&self.words[range.start * width.words()..range.end * width.words()]))
    }

    /// Returns the candidates whose bits are set, in the order of the search. `first` has the index of the piece's
    /// first bit in the answer of each partition.
    fn children(&self, fresh: &[Bits], first: &[usize; PARTITIONS], width: Width) -> Vec<Child> {
        let mut children = Vec::with_capacity(self.origins.len());
        for (index, (bits, &first)) in fresh.iter().zip(first).enumerate() {
            for (at, _) in self.range(index).zip(first..).filter(|&(_, bit)| bits.get(bit)) {
                let Origin { parent, action } = self.origins[at];
                children.push(Child { print: width.first(&self.words[at * width.words()..]).short(), parent, action });
            }
        }
        children.sort_unstable_by_key(|child| u64::from(child.parent) << 32 | u64::from(child.action));
        // A copy has no spare capacity.
        children.as_slice().to_vec()
    }
}

impl<'a> Grace<'a> {
    pub(super) fn new(watch: &'a dyn Watch) -> Self {
        Self { watch, interrupted: OnceLock::new(), deadline: None }
    }

    /// Starts the time of a search.
    pub(super) fn restart(&mut self, timeout: Option<Duration>) {
        self.deadline = timeout.and_then(|timeout| Instant::now().checked_add(timeout.saturating_add(GRACE)));
    }

    /// Returns whether the user has asked to stop.
    pub(super) fn is_requested(&self) -> bool {
        self.watch.interrupted()
    }
}

impl Watch for Grace<'_> {
    fn progress(&self, _: &Progress) {}

    fn interrupted(&self) -> bool {
        self.is_requested() && self.interrupted.get_or_init(Instant::now).elapsed() >= GRACE
    }
}

/// The time that a round may still take.
const GRACE: Duration = Duration::from_secs(2);

/// Bytes of paths per state above which the paths share so little that a piece's states are kept for the next level.
const LONG_PATHS: usize = 20;

/// Bytes of a pending piece in addition to its paths and children, including its report.
const PIECE_OVERHEAD: usize = 1024;
