//! The coordinator's loop: hands out rounds of pieces, and merges their results in the order of the search.

use super::{Coordinator, Ended, first_halt};
use crate::large::messages::{Command, Halt, Level, Load};
use crate::large::paths::PathPiece;
use crate::results::Cut;
use crate::search::{PieceReport, SearchState};
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Rounds of a search.
///
/// The new states of a round are tentative. An *epoch* is a series of rounds whose tentative states are confirmed
/// together, since that takes a pass over the disk. Only then do counts and findings change.
pub(super) struct Rounds<'r, 'a, 'f> {
    coordinator: &'r mut Coordinator<'a>,
    search: &'r mut SearchState<'f>,
    /// The reports of this epoch in the order of the search, each with its worker.
    pending: VecDeque<(usize, PieceReport)>,
    /// The number of tentative states of this epoch.
    tentative: u64,
    /// The time at which this epoch ends at the latest.
    epoch_end: Instant,
    /// The number of pieces per worker in the next round.
    pieces: usize,
    /// Whether the user has interrupted any process.
    is_interrupted: bool,
}

impl<'r, 'a, 'f> Rounds<'r, 'a, 'f> {
    pub(super) fn new(coordinator: &'r mut Coordinator<'a>, search: &'r mut SearchState<'f>) -> Self {
        Self {
            coordinator,
            search,
            pending: VecDeque::new(),
            tentative: 0,
            epoch_end: Instant::now() + EPOCH,
            pieces: 1,
            is_interrupted: false,
        }
    }

    /// Searches until all is explored, or returns what cut the search.
    pub(super) fn explore(mut self) -> Result<Option<Cut>, Ended> {
        let ended = self.levels().and_then(|cut| {
            if let Some(Cut::Depth(_) | Cut::States(_)) = cut {
                self.judge_waiting()?;
            }
            Ok(cut)
        });
        if matches!(ended, Err(Ended::Halted(_))) {
            self.keep_evidence()?;
        }
        ended
    }

    fn levels(&mut self) -> Result<Option<Cut>, Ended> {
        loop {
            if self.coordinator.frontier.is_level_done() {
                if !self.coordinator.frontier.advance() {
                    // The result stands even if it cannot be saved.
                    let _ = self.coordinator.save(self.search, true);
                    return Ok(self.search.first_violation());
                }
                self.search.begin_level();
            }
            if let Some(cut) = self.search.depth_limit_reached().or_else(|| self.limit_reached()) {
                self.coordinator.save(self.search, false)?;
                return Ok(Some(cut));
            }
            if self.coordinator.is_checkpoint_due() {
                self.coordinator.save(self.search, false)?;
            }
            while self.round()? {
                self.search.report_progress();
            }
            if let Some(cut) = self.end_epoch()? {
                return Ok(Some(cut));
            }
            self.search.report_progress();
        }
    }

    fn limit_reached(&mut self) -> Option<Cut> {
        if self.is_interrupted { Some(Cut::Interrupted) } else { self.search.limit_reached() }
    }

    /// Expands the next pieces, and returns whether the epoch goes on.
    fn round(&mut self) -> Result<bool, Halt> {
        let before = self.pending.len();
        let load = self.expand(true)?;
        self.tentative += load.tentative;
        let has_news = self.pending.range(before..).any(|(_, report)| {
            let has_failed = report.unsteady.is_some() || report.collision.is_some();
            report.stopped || has_failed || report.named_states().next().is_some()
        });
        let ends = has_news
            || load.is_full
            || self.coordinator.frontier.is_level_done()
            || self.search.options.max_states.is_some_and(|limit| self.search.distinct + self.tentative >= limit)
            || self.limit_reached().is_some()
            || self.coordinator.is_checkpoint_due()
            || Instant::now() >= self.epoch_end;
        if ends && load.has_garbage {
            self.coordinator.due = Instant::now();
        }
        Ok(!ends)
    }

    /// Hands out the next pieces, and appends their reports to the pending ones.
    fn expand(&mut self, has_steps: bool) -> Result<Load, Halt> {
        let (size, started) = (self.coordinator.worker.size(), Instant::now());
        let pieces = self.coordinator.frontier.take(self.pieces * size)?;
        let taken = pieces.len();
        let (workers, shares) = deal(pieces, size);
        let findings = &self.search.findings;
        let level = Level { depth: self.search.depth, width: self.search.distinct - self.search.explored };
        let command =
            |pieces| Command::Expand { pieces, workers: workers.clone(), findings: findings.clone(), has_steps, level };
        let replies = self.coordinator.ask(shares.into_iter().map(command))?;
        let halt = first_halt(&replies);
        let (mut load, mut reports) = (Load::default(), Vec::new());
        for mut reply in replies {
            self.is_interrupted |= reply.is_interrupted;
            self.search.log.paths.extend(std::mem::take(&mut reply.paths));
            reports.push(reply.reports.into_iter());
            load.tentative += reply.load.tentative;
            load.has_garbage |= reply.load.has_garbage;
            load.is_full |= reply.load.is_full;
            load.round_percent = load.round_percent.max(reply.load.round_percent);
        }
        let in_order =
            workers.into_iter().map(usize::from).filter_map(|worker| Some((worker, reports[worker].next()?)));
        self.pending.extend(in_order);
        if started.elapsed() > ROUND * 4 || load.round_percent > 100 {
            self.pieces = (taken.div_ceil(size) / 2).max(1);
        } else if taken == self.pieces * size
            && (started.elapsed() < ROUND || self.pieces < self.search.options.threads)
            && load.round_percent < 50
        {
            self.pieces = (self.pieces * 2).min(self.search.options.threads.max(1) * MOST_PIECES_PER_THREAD);
        }
        halt.map_or(Ok(load), Err)
    }

    /// Confirms the tentative states, and takes over the pending pieces until a limit is reached.
    fn end_epoch(&mut self) -> Result<Option<Cut>, Ended> {
        let started = Instant::now();
        self.coordinator.tell(&Command::Confirm)?;
        // Passes over the disk should take at most a tenth of the time, if the memory allows.
        let length = EPOCH.max(started.elapsed() * 10);
        while !self.pending.is_empty() {
            for pieces in self.collect()? {
                let Some((_, mut report)) = self.pending.pop_front() else { break };
                self.search.propagate_failure(&mut report)?;
                if report.stopped {
                    self.search.take_evidence(&mut report);
                    self.keep_evidence()?;
                    return Ok(Some(self.limit_reached().unwrap_or_else(|| self.search.cut_within_piece())));
                }
                self.search.take_expanded(&mut report);
                pieces.into_iter().try_for_each(|piece| self.coordinator.append(self.search, piece))?;
                if let Some(cut) = self.search.cut_after_piece() {
                    return Ok(Some(cut));
                }
            }
        }
        (self.tentative, self.epoch_end) = (0, Instant::now() + length);
        Ok(None)
    }

    /// Returns the new states of the oldest pending pieces.
    fn collect(&mut self) -> Result<Vec<Vec<PathPiece>>, Halt> {
        let size = self.coordinator.worker.size();
        let workers: Vec<_> = self.pending.iter().take(self.pieces * size).map(|(worker, _)| *worker).collect();
        let command = |worker| Command::Collect(workers.iter().filter(|&&other| other == worker).count());
        let replies = self.coordinator.ask((0..size).map(command))?;
        let mut found: Vec<_> = replies.into_iter().map(|reply| reply.found.into_iter()).collect();
        Ok(workers.iter().filter_map(|&worker| found[worker].next()).collect())
    }

    /// Judges the states that wait when a limit keeps them from being expanded.
    fn judge_waiting(&mut self) -> Result<(), Ended> {
        loop {
            while let Some((_, mut report)) = self.pending.pop_front() {
                self.search.take_waiting(&mut report)?;
                if report.stopped {
                    return Ok(());
                }
            }
            let frontier = &mut self.coordinator.frontier;
            if self.is_interrupted || self.search.stop().now() || frontier.is_level_done() && !frontier.advance() {
                return Ok(());
            }
            self.expand(false)?;
        }
    }

    /// Keeps the violations and panics of the pending pieces, although their successors are never confirmed.
    fn keep_evidence(&mut self) -> Result<(), Ended> {
        for (_, mut report) in self.pending.drain(..) {
            self.search.propagate_failure(&mut report)?;
            self.search.take_evidence(&mut report);
        }
        Ok(())
    }
}

/// Divides pieces evenly among the workers. A piece goes to its home if it can, where its parents may be kept.
/// Returns the worker of each piece, and the pieces of each worker.
fn deal(pieces: Vec<PathPiece>, size: usize) -> (Vec<u8>, Vec<Vec<PathPiece>>) {
    let most = pieces.len().div_ceil(size);
    let (mut workers, mut shares) = (Vec::new(), vec![Vec::new(); size]);
    for piece in pieces {
        let mut choices = (0..size).map(|offset| (piece.home + offset) % size);
        let worker = choices.find(|&worker| shares[worker].len() < most).unwrap_or_default();
        workers.push(worker as u8);
        shares[worker].push(piece);
    }
    (workers, shares)
}

/// Rounds grow until they take this long, so that processes rarely wait for each other.
const ROUND: Duration = Duration::from_millis(50);

const MOST_PIECES_PER_THREAD: usize = 256;

/// The usual longest time of an epoch, which is also how often the counts change.
const EPOCH: Duration = Duration::from_secs(1);
