//! Decides in which order the passes visit the runs.
//!
//! A search without a limit finishes each pass before the next, so that a bug shows with the fewest faults. One that
//! may be cut short works in rounds. A round gives each pass a random share of each run, and the next doubles it.

use super::host::Recording;
use super::passes::{Pass, Target};
use super::recorder::{FIRST_ACTION, STAGES_OF_STEP};
use super::search::Stop;
use super::test::Test;
use proofmark_base::progress;
use proofmark_engine::internal::link::{Pace, Path};
use proofmark_scenario::Rng;
use std::sync::Arc;
use std::time::Instant;

/// A run without faults that the passes visit.
#[derive(Clone)]
pub(super) struct Run {
    pub(super) path: Path,
    /// The first stage that gets faults.
    pub(super) first_stage: usize,
}

/// The progress of a search in rounds.
struct Rounds {
    /// The number of the current round, from 0.
    round: u32,
    /// Number of targets so far. A search that starts again also counts those that it remembers, so it ends at the same
    /// place.
    tried: usize,
    /// For each run, whether all its crash points have had their first crashes.
    has_all_points: Vec<bool>,
}

impl Test<'_> {
    /// Applies all passes to all runs, until one fails or the budget ends.
    pub(super) fn run_schedule(&mut self) -> Result<(), Stop> {
        self.search.pace = Pace::Yielding;
        self.changed_runs = 0;
        let run = |path: &Path| Run { path: path.clone(), first_stage: 0 };
        let (pins, tour): (Vec<_>, Vec<_>) = self.paths.iter().map(run).partition(|run| run.path.is_pinned);

        if self.groups.is_empty() {
            self.run_pins(&pins)?;
        }
        if self.ends_after_pins {
            return Ok(());
        }
        self.search.deadline = self.deadline;
        if self.timeout.is_none() && self.max_targets.is_none() {
            self.run_in_order(&tour)?;
            let late = self.late_runs()?;
            return self.run_in_order(&late);
        }

        let mut runs = tour;
        if self.timeout.is_some() {
            runs.extend(pins.into_iter().filter(|pin| pin.path.actions.len() > LAST_STEPS_OF_PIN));
        }
        runs.extend(self.late_runs()?);
        self.run_in_rounds(&from_both_ends(runs))
    }

    pub(super) fn is_late(&self) -> bool {
        self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }

    /// Does work whose time does not count towards the test's `time_limit`.
    pub(super) fn outside_timeout<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let start = Instant::now();
        self.search.deadline = None;
        let result = work(self);
        self.deadline = self.deadline.and_then(|deadline| deadline.checked_add(start.elapsed()));
        result
    }

    /// Tries the faults of the pins, however long that takes, so that none passes untested.
    fn run_pins(&mut self, pins: &[Run]) -> Result<(), Stop> {
        let mut pins = pins.to_vec();
        if self.timeout.is_some() {
            // A pin ends at its first fault. The earlier steps of a long one can wait for the rounds.
            for pin in pins.iter_mut().filter(|pin| pin.path.actions.len() > LAST_STEPS_OF_PIN) {
                pin.first_stage = FIRST_ACTION + STAGES_OF_STEP * (pin.path.actions.len() - LAST_STEPS_OF_PIN);
            }
        }
        let earlier_points = self.tried_points();
        let result = self.outside_timeout(|test| test.run_in_order(&pins));
        self.minimum.points_of_pins += self.tried_points() - earlier_points;
        self.has_failed_pin = result.is_err();
        result
    }

    /// Applies one pass after another, and then repeats that for the runs in which tasks can fall behind.
    fn run_in_order(&mut self, runs: &[Run]) -> Result<(), Stop> {
        self.search.is_in_rounds = false;
        self.search.pace = Pace::Yielding;
        self.run_passes(runs)?;

        let mut lagging = Vec::new();
        for run in runs {
            if self.can_lag(&run.path)? {
                lagging.push(run.clone());
            }
        }
        self.search.pace = Pace::Hurried;
        self.run_passes(&lagging)
    }

    fn run_passes(&mut self, runs: &[Run]) -> Result<(), Stop> {
        for pass in self.passes() {
            self.search.pass = pass;
            for (index, run) in runs.iter().enumerate() {
                self.note_progress(index, runs.len());
                let recording = self.record_run(run, pass == Pass::Crashes)?;
                self.search.try_run(&recording, run.first_stage)?;
            }
        }
        Ok(())
    }

    fn run_in_rounds(&mut self, runs: &[Run]) -> Result<(), Stop> {
        self.search.is_in_rounds = true;
        if !self.notices_loss && self.groups.is_empty() {
            self.crash_where_loss_shows(runs)?;
        }

        let mut rounds = Rounds { round: 0, tried: 0, has_all_points: vec![false; runs.len()] };
        let mut unfinished: Vec<_> = (0..runs.len()).collect();
        while !unfinished.is_empty() {
            for index in std::mem::take(&mut unfinished) {
                if !self.visit(&runs[index], index, &mut rounds)? {
                    unfinished.push(index);
                }
            }
            rounds.round += 1;
        }
        Ok(())
    }

    /// Gives each pass its share of the run with this index, at each pace. Returns whether all targets have passed.
    fn visit(&mut self, run: &Run, index: usize, rounds: &mut Rounds) -> Result<bool, Stop> {
        let paces: &[Pace] =
            if self.can_lag(&run.path)? { &[Pace::Yielding, Pace::Hurried] } else { &[Pace::Yielding] };
        let mut is_finished = true;
        for &pace in paces {
            self.search.pace = pace;
            let recording = self.record_run(run, rounds.round == 0)?;
            for pass in self.passes() {
                if self.has_finished_overtime() {
                    return Err(Stop::Timeout);
                }
                if self.must_wait(pass) {
                    is_finished = false;
                    continue;
                }

                self.search.pass = pass;
                self.note_progress(index, rounds.has_all_points.len());
                let rng = Rng::of(self.search.link.link().options().seed, &[index as u64, pass as u64]);
                let has_all = self.try_share(&recording, run.first_stage, rng, rounds)?;
                is_finished &= has_all;
                if has_all && pass == Pass::Crashes && pace == Pace::Yielding {
                    rounds.has_all_points[index] = true;
                    self.minimum.has_all_points |= !rounds.has_all_points.contains(&false);
                }
            }
        }
        Ok(is_finished)
    }

    /// Tries the targets of the current pass that are due up to a round. Returns whether all targets have passed.
    fn try_share(
        &mut self,
        run: &Arc<Recording>,
        first_stage: usize,
        mut rng: Rng,
        rounds: &mut Rounds,
    ) -> Result<bool, Stop> {
        let Rounds { round, ref mut tried, .. } = *rounds;
        let mut targets = self.search.targets(run, first_stage);
        for index in 1..targets.len() {
            targets.swap(index, rng.below(index as u64 + 1) as usize);
        }
        let growth = 2_u32.saturating_pow(round);
        let share = self.search.pass.plan().first_share.saturating_mul(growth as usize);
        let due = targets.len().min(share);
        let earlier = if round == 0 { 0 } else { due.min(share / 2) };
        if self.max_targets.is_some_and(|limit| *tried >= limit) && due > earlier {
            return Err(Stop::Timeout);
        }
        *tried += due - earlier;

        // A single target of slow code could take all the time. Without a limit, the machine's speed must not matter.
        let end_of_slice = match self.timeout {
            Some(_) if self.must_finish_share(self.search.pass) => None,
            Some(time) => Instant::now().checked_add((time / SLICES).saturating_mul(growth)),
            None => None,
        };
        self.search.deadline = self.deadline.into_iter().chain(end_of_slice).min();
        let passed = self.search.passed_tests();
        let result = self.search.try_targets(run, &targets[..due]);
        if result.is_ok() || self.search.passed_tests() > passed {
            self.minimum.served_passes.insert(self.search.pass);
        }
        self.search.deadline = self.deadline;
        match result {
            Ok(()) => Ok(due == targets.len()),
            Err(Stop::Timeout) if !self.is_late() => Ok(false),
            Err(stop) => Err(stop),
        }
    }

    /// Performs a run without faults. Its first visit also judges whether the test can notice anything.
    fn record_run(&mut self, run: &Run, is_first_visit: bool) -> Result<Arc<Recording>, Stop> {
        let recording = self.search.record_path(&run.path)?;
        self.passed = Some(recording.trial.clone());
        if is_first_visit && self.search.pace == Pace::Yielding && run.first_stage == 0 && self.groups.is_empty() {
            self.changed_runs += usize::from(recording.actions_until(usize::MAX).len() < run.path.actions.len());
            if !self.notices_loss && !self.search.is_in_rounds {
                self.notices_loss = self.search.point_that_shows_loss(&recording)?.is_some();
            }
        }
        Ok(recording)
    }

    /// Crashes where lost data would show, so that code which never syncs fails however few rounds follow.
    fn crash_where_loss_shows(&mut self, runs: &[Run]) -> Result<(), Stop> {
        self.search.pace = Pace::Yielding;
        self.search.pass = Pass::Crashes;
        for run in runs.iter().filter(|run| run.first_stage == 0) {
            let recording = self.record_run(run, false)?;
            if let Some(point) = self.search.point_that_shows_loss(&recording)? {
                self.search.try_targets(&recording, &[Target::Point(point)])?;
                self.notices_loss = true;
                break;
            }
        }
        Ok(())
    }

    /// Returns whether a run must also be tried with tasks that fall behind. A failure leaves the search at its pace.
    fn can_lag(&mut self, path: &Path) -> Result<bool, Stop> {
        if !self.search.link.link().yields() {
            return Ok(false);
        }
        // The bug of a pin may also need a task that falls behind only after a fault.
        Ok(path.is_pinned
            || self.stages_of_calls(path, Pace::Yielding)? != self.stages_of_calls(path, Pace::Hurried)?)
    }

    fn stages_of_calls(&mut self, path: &Path, pace: Pace) -> Result<Vec<usize>, Stop> {
        self.search.pace = pace;
        Ok(self.search.record_path(path)?.log.calls.iter().map(|call| call.stage).collect())
    }

    pub(super) fn passes(&self) -> Vec<Pass> {
        Pass::all_for(&self.search.options.faults)
    }

    fn note_progress(&self, index: usize, runs: usize) {
        if !self.progress_pace.is_due(self.start.elapsed()) {
            return;
        }
        let name = self.search.link.link().name();
        let activity = format!("trying {} in run {} of {runs}", self.search.pass.plan().label, index + 1);
        let text = match self.groups.first() {
            Some(group) => format!("diverges: {}; {activity} for further failures", group.headline),
            None => activity,
        };
        progress::note(name, &text);
    }
}

/// Alternates between the short runs at the start and the long ones at the end.
fn from_both_ends(runs: Vec<Run>) -> Vec<Run> {
    let mut mixed = Vec::new();
    let mut runs = runs.into_iter();
    while let Some(first) = runs.next() {
        mixed.push(first);
        mixed.extend(runs.next_back());
    }
    mixed
}

/// In the first round, a pass may spend one of this many slices of the time on a run.
const SLICES: u32 = 24;
/// Number of the steps of a pin that get all their faults despite a `time_limit`.
const LAST_STEPS_OF_PIN: usize = 8;
