//! Lets the caller pause, so that the timers of the code's threads and tasks fire.
//!
//! Time passes only while all threads wait. So without a pause, no run would last until a periodic compaction begins.

use super::failure::Next;
use super::host::Recording;
use super::passes::Target;
use super::recorder::Place;
use super::search::{Search, Stop};
use crate::util::hash;
use proofmark_engine::internal::link::Stage;
use std::time::Duration;

/// The state of a host, as far as it decides the length of a pause.
#[derive(Clone, Copy)]
pub(super) struct Activity {
    pub(super) clock_ms: u64,
    /// The stamp of the disk's last change.
    pub(super) stamp: u64,
    pub(super) calls: usize,
    /// Number of turns that the code's threads have had.
    pub(super) turns: u64,
}

/// A pause of the caller. It consists of many sleeps, since the tasks of a runtime run only between two of them.
pub(super) struct Pause {
    start: Activity,
    /// Number of calls before the previous sleep.
    calls: usize,
    sleeps: usize,
    max_sleep_ms: u64,
    previous_sleep_ms: u64,
}

impl Pause {
    pub(super) fn new(start: Activity, has_tasks: bool) -> Self {
        let max_sleep_ms = if has_tasks { MAX_DELAY_OF_TASKS_MS } else { MAX_PAUSE_MS };
        Self { start, calls: start.calls, sleeps: 0, max_sleep_ms, previous_sleep_ms: 0 }
    }

    /// Returns the length of the next sleep, or `None` if the pause is over.
    pub(super) fn next_sleep(&mut self, now: Activity) -> Option<Duration> {
        let elapsed_ms = now.clock_ms - self.start.clock_ms;
        let has_done_enough = now.stamp - self.start.stamp >= MAX_CHANGES || now.turns - self.start.turns >= MAX_TURNS;
        if elapsed_ms >= MAX_PAUSE_MS || self.sleeps >= MAX_SLEEPS || has_done_enough {
            return None;
        }

        // A task that uses files needs a turn of its runtime for each call. After a long sleep, it may just have woken.
        let may_be_working = now.calls > self.calls || self.previous_sleep_ms > 1;
        let sleep_ms = if may_be_working { 1 } else { self.max_sleep_ms.min(2 + elapsed_ms / 4) };
        self.calls = now.calls;
        self.sleeps += 1;
        self.previous_sleep_ms = sleep_ms;
        Some(Duration::from_millis(sleep_ms))
    }
}

impl Search<'_> {
    /// Repeats a run of the tour up to a stage, and pauses. `prefix` is a hash of all that has led to the stage.
    pub(super) fn pause_after(&self, run: &Recording, stage: usize, prefix: u64) -> Result<(), Stop> {
        let key = hash(("pause", prefix));
        if self.has_passed(key) {
            return Ok(());
        }
        match self.try_pause(run, stage) {
            Ok(has_changed) => self.note_passed(key, |tally| tally.coverage.pauses += usize::from(has_changed)),
            Err(stop) if self.skips_as_known(key, &stop) => {}
            Err(stop) => return Err(stop),
        }
        Ok(())
    }

    /// Pauses after a stage. If the code changes a file meanwhile, this crashes at each point of the pause and of the
    /// further steps, and returns true.
    fn try_pause(&self, run: &Recording, stage: usize) -> Result<bool, Stop> {
        let mut trial = run.trial.clone();
        trial.incarnation.actions = run.actions_until(stage);
        trial.incarnation.pauses = true;
        if !changes_file_in_pause(&*self.record(&trial)?) {
            return Ok(false);
        }

        trial.incarnation.keeps_working = true;
        let paused = self.record(&trial)?;
        let points = &paused.log.points;
        for (index, point) in points.iter().enumerate().filter(|(_, point)| point.stage > stage) {
            // A timer may sync a file again and again, although nothing has changed.
            let is_repeated = index > 0 && {
                let previous = &points[index - 1];
                previous.stage == point.stage
                    && previous.disk().stamp() == point.disk().stamp()
                    && previous.disk().restore().is_synced()
            };
            if point.place != Place::BeforeReturn && !is_repeated {
                self.try_point(&paused, index, self.few_tears(), Next::Compare)?;
            }
        }
        Ok(true)
    }
}

/// Returns the stages that follow each of a run's first actions, and its last one.
pub(super) fn targets(run: &Recording, first_stage: usize) -> Vec<Target> {
    let stages = &run.log.stages;
    let mut idle: Vec<_> = (first_stage..stages.len()).filter(|&stage| stages[stage] == Stage::Agree).collect();
    if idle.len() > EARLY_PAUSES {
        idle.drain(EARLY_PAUSES..idle.len() - 1);
    }
    idle.into_iter().map(Target::Pause).collect()
}

fn changes_file_in_pause(recording: &Recording) -> bool {
    let log = &recording.log;
    let mut stamps =
        log.points.iter().filter(|point| log.stages[point.stage] == Stage::Pause).map(|it| it.disk().stamp());
    let first = stamps.next();
    stamps.next_back().is_some_and(|last| Some(last) != first)
}

const MAX_PAUSE_MS: u64 = 600_000;
/// These end a pause early, so that frequent timers cost little.
const MAX_CHANGES: u64 = 32;
const MAX_TURNS: u64 = 1_000;
const MAX_SLEEPS: usize = 1_000;
/// A longer delay could make the timeouts of correct tasks expire.
const MAX_DELAY_OF_TASKS_MS: u64 = 500;
/// Number of places at the start of each run.
const EARLY_PAUSES: usize = 4;
