//! Takes one run through the current pass. The file has the steps of a test in their order:
//!
//! 1. **Plan.** The [pass](super::passes) selects its targets in a run without faults.
//! 2. **Run and record.** A trial runs on a simulated host, which copies the disk at each crash point.
//! 3. **Crash.** Each selected state that a crash may leave of such a copy becomes a new disk.
//! 4. **Recover and compare.** A new trial opens the code on that disk. It fails unless the code agrees with one of the
//!    states that the model allows at the crash point.
//! 5. **Go on.** That trial is recorded too, so it can get a further fault, which leads back to step 3.
//!
//! Each test of a state has a key, from which its seed follows, and is [remembered](super::tally) once it has passed.
//! So the first crashes do not depend on which thread reaches a state first. The sample of second crashes can: disks
//! with equal files may differ in the order of their inodes and their unsynced changes.

use super::failure::{Crash, Depth, Failure, Next};
use super::groups::Filter;
use super::host::{Boot, Hosts, Recording, Trial};
use super::limits::out_of_memory;
use super::passes::{Extra, Losses, Pass, Target};
use super::recorder::{FIRST_ACTION, Place, Point, RecorderOptions};
use super::retries::action_to_retry;
use super::states::Effort;
use super::tally::Tally;
use super::{Options, report};
use crate::util::hash;
use proofmark_base::lock;
use proofmark_base::parallel::find_first;
use proofmark_check::AnyState;
use proofmark_check::internal::{MemoryLimit, debug_line};
use proofmark_engine::internal::link::{Incarnation, Pace, Path, RecoveringLink, Stage, Start};
use proofmark_scenario::{FaultKind, Rng};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

pub(super) struct Search<'a> {
    pub(super) link: Arc<RecoveringLink>,
    pub(super) hosts: Arc<Hosts>,
    pub(super) options: &'a Options,
    pub(super) deadline: Option<Instant>,
    pub(super) memory_limit: Option<MemoryLimit>,
    pub(super) pass: Pass,
    /// Whether every crash point gets a sample, so that a failure shows at the earliest point.
    pub(super) samples_each_point: bool,
    /// The time that the code's tasks get.
    pub(super) pace: Pace,
    /// Whether the passes take turns, so that any of them may be the first to meet a bug.
    pub(super) is_in_rounds: bool,
    /// The start of the process that creates the code.
    pub(super) boot: Boot,
    pub(super) filter: Filter,
    /// The time for each part of the shrinking of a failure.
    pub(super) time_to_shrink: Duration,
    pub(super) tally: Mutex<Tally>,
}

/// A reason why the search ends.
pub(super) enum Stop {
    Failed(Failure),
    Timeout,
    /// The code has made a call that cannot be simulated, or the memory is used up. The text says so.
    Incomplete(String),
}

impl Search<'_> {
    /// Returns the same search, without its memory of the tests that have passed.
    pub(super) fn restarted(&self) -> Self {
        Self {
            link: Arc::clone(&self.link),
            hosts: Arc::clone(&self.hosts),
            filter: self.filter.clone(),
            tally: Mutex::default(),
            ..*self
        }
    }
}

/// # Plan
impl Search<'_> {
    /// Applies the current pass to the last action of a path, and to the drop.
    pub(super) fn try_last_action(&self, path: &Path) -> Result<(), Stop> {
        let run = self.record_path(path)?;
        let last_action = run.log.stages.iter().rposition(|stage| matches!(stage, Stage::Perform(_)));
        self.try_run(&run, last_action.unwrap_or(0))
    }

    /// Applies the current pass to a run of the tour, from a stage on.
    pub(super) fn try_run(&self, run: &Arc<Recording>, first_stage: usize) -> Result<(), Stop> {
        self.try_targets(run, &self.targets(run, first_stage))
    }

    /// Returns the targets of the current pass in a run of the tour, from a stage on.
    pub(super) fn targets(&self, run: &Recording, first_stage: usize) -> Vec<Target> {
        let plan = self.pass.plan();
        let points = &run.log.points;
        let is_due = |&point: &usize| {
            let Point { stage, place, .. } = points[point];
            let is_redundant = place == Place::BeforeReturn && !self.samples_each_point;
            stage >= first_stage && !is_redundant && plan.crash_at(place).is_some()
        };

        let mut targets = (plan.targets)(run, first_stage);
        targets.extend((0..points.len()).filter(is_due).map(Target::Point));
        targets
    }

    /// Tries targets in parallel, and returns the result of the first that does not pass.
    pub(super) fn try_targets(&self, run: &Arc<Recording>, targets: &[Target]) -> Result<(), Stop> {
        let prefixes = self.prefixes(run);
        let try_target = |target| match target {
            Target::Point(point) => self.try_first_point(run, point, prefixes[run.log.points[point].stage]),
            Target::End(point) => self.restart(run, point, Next::Compare),
            Target::Restart(point) => self.restart_after_action(run, point, prefixes[run.log.points[point].stage]),
            Target::Chance(chance) => self.overtake(run, chance, &prefixes),
            Target::Call(call) => self.fail_call(run, call, prefixes[run.log.calls[call].stage]),
            Target::Pause(stage) => self.pause_after(run, stage, prefixes[stage]),
        };
        let threads = self.link.link().options().threads.min(targets.len());
        find_first(threads, targets.len() as u64, |index| try_target(targets[index as usize]).err()).map_or(Ok(()), Err)
    }
}

/// # Run and record
impl Search<'_> {
    /// Performs a run of the tour without faults.
    pub(super) fn record_path(&self, path: &Path) -> Result<Arc<Recording>, Stop> {
        self.record(&self.trial_of(path))
    }

    pub(super) fn trial_of(&self, path: &Path) -> Trial {
        let start = Start::Create(path.initial.clone());
        let mut incarnation = Incarnation::new(start, self.link.link().options().seed, self.pace);
        incarnation.actions.clone_from(&path.actions);
        let options = RecorderOptions {
            records_points: true,
            skips_open: self.options.skips_creation,
            ..RecorderOptions::default()
        };
        Trial { incarnation, disk: None, origin: None, boot: self.boot, options }
    }

    /// Runs a trial, which must pass.
    pub(super) fn record(&self, trial: &Trial) -> Result<Arc<Recording>, Stop> {
        self.check_deadline()?;
        let max_memory = self.check_memory()?;

        let recording = Arc::new(self.hosts.record_within(max_memory, &self.link, trial));
        if let Some(escape) = self.hosts.escape.get() {
            return Err(Stop::Incomplete(escape.clone()));
        }
        if recording.log.is_out_of_memory {
            return Err(out_of_memory(max_memory));
        }
        if recording.ended.symptom.is_some() {
            return Err(Stop::Failed(Failure::new(recording)));
        }
        if recording.ended.has_panicked {
            lock(&self.tally).panic.get_or_insert_with(|| report::panic_after_error(&recording));
        }
        assert_eq!(recording.ended.allowed.len(), recording.log.stages.len(), "each stage has its allowed states");
        Ok(recording)
    }
}

/// # Crash
impl Search<'_> {
    /// Tries a crash point of the tour, unless an earlier run has begun with the same stages.
    fn try_first_point(&self, run: &Arc<Recording>, point: usize, prefix: u64) -> Result<(), Stop> {
        let key = hash(("point", self.pass, self.samples_each_point, prefix, point));
        if self.has_passed(key) {
            return Ok(());
        }

        let plan = self.pass.plan();
        let place = run.log.points[point].place;
        let crash = plan.crash_at(place).expect("the point is a target of this pass");
        let is_complete = self.try_point(run, point, self.effort(crash.losses, place), crash.next)?;
        if plan.extras.contains(&Extra::Retry) {
            self.try_retries(run, point)?;
        }

        self.note_passed(key, |tally| {
            if self.pass == Pass::Crashes && allowed(run, point).is_some() {
                tally.coverage.points += 1;
                tally.coverage.sampled_points += usize::from(!is_complete);
            }
        });
        Ok(())
    }

    fn effort(&self, losses: Losses, place: Place) -> Effort {
        match losses {
            Losses::AllOrNothing => Effort::NONE,
            Losses::Few => self.few_tears(),
            Losses::Many => {
                // A change only adds states, so those of an earlier point are still possible before the next sync.
                let limit = self.options.states_per_point;
                let sample = if place == Place::BeforeChange && !self.samples_each_point { 0 } else { limit };
                Effort { limit, has_single_losses: true, sample }
            }
        }
    }

    /// Tries some states of a crash point, and returns whether those are all.
    pub(super) fn try_point(
        &self,
        recording: &Arc<Recording>,
        point: usize,
        effort: Effort,
        next: Next,
    ) -> Result<bool, Stop> {
        let lossless = Crash::lossless(recording, point, next);
        let Crash { disk, space, .. } = &lossless;
        let try_state = |state, next| self.try_crash(&lossless.with(state, next));

        self.try_crash(&lossless)?;
        if disk.is_synced() {
            return Ok(true);
        }
        try_state(Some(space.all_lost()), next)?;

        let mut is_complete = true;
        if self.options.faults.includes(FaultKind::TornWrite) {
            let rng = Rng::of(recording.trial.incarnation.seed, &[hash(disk.fingerprint())]);
            let selection = effort.select(space, rng);
            for state in selection.states {
                try_state(Some(state), next.brief())?;
            }
            is_complete = selection.is_complete;
        }

        // A kill differs from a crash that loses nothing only if a further crash follows.
        if matches!(next, Next::KeepWorking(_) | Next::Retry | Next::CrashAgain(_))
            && self.options.faults.includes(FaultKind::Kill)
        {
            try_state(None, next)?;
        }
        Ok(is_complete)
    }
}

/// # Recover and compare
impl Search<'_> {
    /// Opens the code after a crash and tests it, unless that has passed before.
    pub(super) fn try_crash(&self, crash: &Crash) -> Result<(), Stop> {
        // On a large disk, even the states that have passed take long to recognise.
        self.check_deadline()?;
        let Some(allowed) = allowed(&crash.recording, crash.point) else {
            lock(&self.tally).undecided_passes.insert(self.pass);
            return Ok(());
        };
        let point = crash.point();
        let after = |state| crash.disk.after_crash(&crash.space, state);
        let disk = crash.state.as_ref().map_or_else(|| crash.disk.fork(), after);
        let durable = if crash.state.is_none() { Some(after(&crash.space.all_lost()).fingerprint()) } else { None };

        let of_model = allowed.iter().map(hash).fold(0, u64::wrapping_add);
        let seed = hash((self.link.link().options().seed, disk.fingerprint(), durable, of_model, point.clock_ms));
        let retried = action_to_retry(crash);
        let key = hash((seed, self.pass, crash.next, retried.map(|action| debug_line(action))));
        if self.has_passed(key) {
            return Ok(());
        }

        let mut boot = crash.recording.trial.boot.after_crash(point.clock_ms);
        if self.pass.plan().extras.contains(&Extra::ClockJump) && boot.set_back_ms == 0 {
            boot.set_clock_back();
        }
        let trial = Trial {
            incarnation: Incarnation {
                retries_change: crash.next == Next::RetryChange,
                keeps_working: matches!(crash.next, Next::KeepWorking(_)),
                ..Incarnation::new(Start::Reopen(Arc::clone(allowed)), seed, self.pace)
            },
            disk: Some(Arc::new(disk)),
            origin: Some(crash.clone()),
            boot,
            options: RecorderOptions { records_points: crash.next != Next::Compare, ..RecorderOptions::default() },
        };
        let result = match retried {
            Some(action) => self.retry(&trial, action),
            None => self.try_recovery(&trial, crash.next),
        };
        if let Err(stop) = result {
            return if self.skips_as_known(key, &stop) { Ok(()) } else { Err(stop) };
        }

        self.note_passed(key, |tally| (self.pass.plan().count)(&mut tally.coverage, crash.next));
        Ok(())
    }

    /// Returns the first point of a run at which the comparison would fail if a crash lost all changes since `create`.
    pub(super) fn point_that_shows_loss(&self, run: &Recording) -> Result<Option<usize>, Stop> {
        let idle: Vec<_> =
            (0..run.log.points.len()).filter(|&point| run.log.points[point].place == Place::Idle).collect();
        let Some(created) = idle.first().map(|&point| Arc::new(run.log.points[point].disk().restore())) else {
            return Ok(None);
        };

        for point in idle {
            let Some(allowed) = allowed(run, point) else { continue };
            let incarnation = Incarnation::new(Start::Reopen(Arc::clone(allowed)), 0, self.pace);
            let disk = Some(Arc::clone(&created));
            let boot = self.boot.after_crash(0);
            match self.record(&Trial { incarnation, disk, origin: None, boot, options: RecorderOptions::default() }) {
                Ok(_) => {}
                Err(Stop::Failed(failure)) if self.known_error(&failure).is_some() => {}
                Err(Stop::Failed(_)) => return Ok(Some(point)),
                Err(stop) => return Err(stop),
            }
        }
        Ok(None)
    }
}

/// # Go on
impl Search<'_> {
    /// Runs a recovery, and gives it the faults that are to follow.
    fn try_recovery(&self, trial: &Trial, next: Next) -> Result<(), Stop> {
        let recovery = self.record(trial)?;
        let log = &recovery.log;
        let is_running = |stage: usize| !matches!(log.stages[stage], Stage::Drop);
        let mut points = (0..log.points.len()).filter(|&point| is_running(log.points[point].stage));

        match next {
            Next::Compare | Next::Retry | Next::RetryChange => {}
            Next::KeepWorking(Depth::Thorough) => {
                for point in points.filter(|&point| log.points[point].stage >= FIRST_ACTION) {
                    self.try_second_point(&recovery, point, Depth::Brief)?;
                }
            }
            Next::KeepWorking(Depth::Brief) => {
                self.try_last_point(&recovery)?;
                // A torn write may mix with what the recovery has left of an earlier one.
                let is_sync_of_action = |&point: &usize| {
                    let Point { place, stage, .. } = log.points[point];
                    place == Place::BeforeSync && matches!(log.stages[stage], Stage::Perform(_))
                };
                if self.pass.plan().extras.contains(&Extra::TornWrite)
                    && let Some(point) = points.find(is_sync_of_action)
                {
                    self.try_second_point(&recovery, point, Depth::Brief)?;
                }
            }
            Next::CrashAgain(depth) => {
                // Before the first change, a second crash leaves nothing new.
                let is_changed = |&point: &usize| log.points[point].disk().stamp() > log.points[0].disk().stamp();
                for point in points.filter(is_changed) {
                    self.try_second_point(&recovery, point, depth)?;
                }
            }
            Next::Overtake => self.overtake_recovery(&recovery)?,
            Next::FailCalls => {
                for call in (0..log.calls.len()).filter(|&call| is_running(log.calls[call].stage)) {
                    self.fail_call(&recovery, call, trial.incarnation.seed)?;
                }
            }
            Next::FailRepair => self.fail_repair(&recovery)?,
        }
        Ok(())
    }

    /// Tries the last crash point before the code is dropped, with all or none of the unsynced changes.
    pub(super) fn try_last_point(&self, recording: &Arc<Recording>) -> Result<(), Stop> {
        let log = &recording.log;
        let is_due = |point: &Point| point.has_disk() && log.stages[point.stage] != Stage::Drop;
        if let Some(last) = log.points.iter().rposition(is_due) {
            self.try_point(recording, last, Effort::NONE, Next::Compare)?;
        }
        Ok(())
    }

    /// Tries a crash point that follows another fault.
    fn try_second_point(&self, recording: &Arc<Recording>, point: usize, depth: Depth) -> Result<(), Stop> {
        let share = self.options.states_per_point / 4;
        let effort = match (recording.log.points[point].place, depth) {
            (Place::BeforeReturn, _) => return Ok(()),
            (Place::BeforeChange, _) => Effort::NONE,
            (_, Depth::Brief) => Effort { sample: 1, ..Effort::NONE },
            (_, Depth::Thorough) => Effort { limit: share, has_single_losses: true, sample: share },
        };
        self.try_point(recording, point, effort, Next::Compare).map(drop)
    }
}

/// Returns the states that the model allows after a crash at a point, if it says.
pub(super) fn allowed(recording: &Recording, point: usize) -> Option<&Arc<[AnyState]>> {
    recording.ended.allowed[recording.log.points[point].stage].as_ref()
}
