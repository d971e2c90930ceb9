//! Tries the crash points and the calls of a run.
//!
//! Each test of a state has a key, from which its seed follows, and is remembered once it has passed. So the first
//! crashes do not depend on which thread reaches a state first. The sample of second crashes can: disks with equal
//! files may differ in the order of their inodes and their unsynced changes.

use super::causes::{cause_of_error, causes, lossless_causes};
use super::failure::{Crash, Depth, Failure, Next};
use super::groups::Filter;
use super::host::{Boot, Hosts, Recording, Trial};
use super::limits::out_of_memory;
use super::overtaking::LATER_STAGES;
use super::recorder::{FIRST_ACTION, Place, Point, RecorderOptions};
use super::retries::action_to_retry;
use super::states::Effort;
use super::timers::stages_before_pauses;
use super::{Coverage, Options, report};
use crate::util::hash;
use proofmark_base::lock;
use proofmark_check::AnyState;
use proofmark_check::internal::{MemoryLimit, debug_line};
use proofmark_engine::internal::link::{Incarnation, Path, RecoveringLink, Stage, Start};
use proofmark_scenario::search::find_first;
use proofmark_scenario::{FaultKind, Rng};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};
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
    /// Whether the code's tasks run only while a call waits.
    pub(super) is_hurried: bool,
    /// Whether the passes take turns, so that any of them may be the first to meet a bug.
    pub(super) is_in_rounds: bool,
    /// The start of the process that creates the code.
    pub(super) boot: Boot,
    pub(super) filter: Filter,
    /// The time for each part of the shrinking of a failure.
    pub(super) time_to_shrink: Duration,
    pub(super) tally: Mutex<Tally>,
}

/// A place in a run at which a pass injects its first fault. Each has an index into the run's log.
#[derive(Clone, Copy)]
pub(super) enum Target {
    Chance(usize),
    Call(usize),
    Point(usize),
    /// The stage after which the caller pauses.
    Pause(usize),
}

/// A kind of test for all runs of the tour. They come in this order, so that a bug shows with the fewest faults.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Pass {
    CleanRestarts,
    Crashes,
    LaterSteps,
    StepsAfterRestarts,
    SecondCrashes,
    Overtaking,
    FailedCalls,
    ClockJumps,
    Pauses,
}

/// The tests that have passed.
#[derive(Default)]
pub(super) struct Tally {
    /// The keys, each with whether its test was hurried.
    keys: HashSet<(u64, bool)>,
    /// The distinct stages so far. Keys have their indices, since actions need not implement `Hash`.
    stages: Vec<Stage>,
    pub(super) coverage: Coverage,
    /// The passes with a crash point for which the model does not say what may be recovered.
    pub(super) undecided_passes: HashSet<Pass>,
    /// A clause about the first run in which the code has panicked after a failed or slow call.
    pub(super) panic: Option<String>,
    /// Number of runs that have ended with each known failure.
    pub(super) known_failures: BTreeMap<String, usize>,
    /// Number of those runs that followed a single crash.
    pub(super) skipped_states: usize,
    /// The known failures that have accepted wrong data.
    pub(super) accepted_data: BTreeSet<String>,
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

    /// Performs a run of the tour without faults.
    pub(super) fn record_path(&self, path: &Path) -> Result<Arc<Recording>, Stop> {
        self.record(&self.trial_of(path))
    }

    pub(super) fn trial_of(&self, path: &Path) -> Trial {
        let start = Start::Create(path.initial.clone());
        let mut incarnation = Incarnation::new(start, self.link.link().options.seed, self.is_hurried);
        incarnation.actions.clone_from(&path.actions);
        let options = RecorderOptions {
            records_points: true,
            skips_open: self.options.skips_creation,
            ..RecorderOptions::default()
        };
        Trial { incarnation, disk: None, origin: None, boot: self.boot, options }
    }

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
        let log = &run.log;
        let mut targets = Vec::new();
        match self.pass {
            Pass::CleanRestarts => return vec![Target::Point(log.points.len() - 1)],
            Pass::Pauses => return stages_before_pauses(run, first_stage).into_iter().map(Target::Pause).collect(),
            Pass::Overtaking => {
                let is_late = |&chance: &usize| log.chances[chance].stage + LATER_STAGES >= first_stage;
                targets.extend((0..log.chances.len()).filter(is_late).map(Target::Chance));
            }
            Pass::FailedCalls => {
                let is_due = |&call: &usize| log.calls[call].stage >= first_stage && !log.calls[call].is_of_comparison;
                targets.extend((0..log.calls.len()).filter(is_due).map(Target::Call));
            }
            Pass::Crashes | Pass::LaterSteps | Pass::StepsAfterRestarts | Pass::SecondCrashes | Pass::ClockJumps => {}
        }

        let is_due =
            |&point: &usize| log.points[point].stage >= first_stage && self.crashes_at(log.points[point].place);
        targets.extend((0..log.points.len()).filter(is_due).map(Target::Point));
        targets
    }

    /// Tries targets in parallel, and returns the result of the first that does not pass.
    pub(super) fn try_targets(&self, run: &Arc<Recording>, targets: &[Target]) -> Result<(), Stop> {
        let prefixes = self.prefixes(run);
        let try_target = |target| match target {
            Target::Chance(chance) => self.overtake(run, chance, &prefixes),
            Target::Call(call) => self.fail_call(run, call, prefixes[run.log.calls[call].stage]),
            Target::Point(point) if self.pass == Pass::CleanRestarts => self.restart(run, point, Next::Compare),
            Target::Point(point) if self.pass == Pass::StepsAfterRestarts => {
                self.restart_after_action(run, point, prefixes[run.log.points[point].stage])
            }
            Target::Point(point) => self.try_first_point(run, point, prefixes[run.log.points[point].stage]),
            Target::Pause(stage) => self.pause_after(run, stage, prefixes[stage]),
        };
        let threads = self.link.link().options.threads.min(targets.len());
        find_first(threads, targets.len() as u64, |index| try_target(targets[index as usize]).err()).map_or(Ok(()), Err)
    }

    /// Returns whether the current pass has its first crash at such a place.
    fn crashes_at(&self, place: Place) -> bool {
        match self.pass {
            Pass::Crashes | Pass::LaterSteps | Pass::SecondCrashes => {
                place != Place::BeforeReturn || self.samples_each_point
            }
            Pass::FailedCalls => matches!(place, Place::Idle | Place::BeforeSync),
            Pass::StepsAfterRestarts | Pass::Overtaking | Pass::ClockJumps => place == Place::Idle,
            Pass::CleanRestarts | Pass::Pauses => false,
        }
    }

    /// Tries a crash that loses nothing.
    fn restart(&self, run: &Arc<Recording>, point: usize, next: Next) -> Result<(), Stop> {
        self.try_crash(&Crash::lossless(run, point, next))
    }

    /// Ends the code at an idle point, once by a crash and once by its drop, and lets the next incarnation work.
    ///
    /// A drop may do work that no action does. These tests are cheap, so slow code gets them after many actions too.
    fn restart_after_action(&self, run: &Arc<Recording>, point: usize, prefix: u64) -> Result<(), Stop> {
        let key = hash(("restart", prefix));
        if self.has_passed(key) {
            return Ok(());
        }
        let next = Next::KeepWorking(Depth::Brief);
        self.restart(run, point, next)?;

        let mut trial = run.trial.clone();
        trial.incarnation.actions = run.actions_until(run.log.points[point].stage);
        match self.record(&trial) {
            Ok(dropped) => self.restart(&dropped, dropped.log.points.len() - 1, next)?,
            Err(stop) if self.skips_as_known(key, &stop) => {}
            Err(stop) => return Err(stop),
        }
        self.note_passed(key, |_| {});
        Ok(())
    }

    /// Tries a crash point of the tour, unless an earlier run has begun with the same stages.
    fn try_first_point(&self, run: &Arc<Recording>, point: usize, prefix: u64) -> Result<(), Stop> {
        let key = hash(("point", self.pass, self.samples_each_point, prefix, point));
        let place = run.log.points[point].place;
        if self.has_passed(key) {
            return Ok(());
        }

        // A change only adds states, so those of an earlier point are still possible before the next sync.
        let limit = self.options.states_per_point;
        let sample = if place == Place::BeforeChange && !self.samples_each_point { 0 } else { limit };
        let effort = Effort { limit, has_single_losses: true, sample };
        let is_complete = match self.pass {
            Pass::Crashes => self.try_point(run, point, effort, Next::Compare)?,
            Pass::LaterSteps => {
                let is_complete = self.try_point(run, point, effort, Next::KeepWorking(Depth::Thorough))?;
                self.try_retries(run, point)?;
                is_complete
            }
            Pass::SecondCrashes => self.try_point(run, point, effort, Next::CrashAgain(Depth::Thorough))?,
            Pass::Overtaking => self.try_point(run, point, Effort::NONE, Next::Overtake)?,
            Pass::FailedCalls if place == Place::Idle => self.try_point(run, point, Effort::NONE, Next::FailCalls)?,
            Pass::FailedCalls => self.try_point(run, point, self.few_tears(), Next::FailRepair)?,
            Pass::ClockJumps => self.try_point(run, point, Effort::NONE, Next::KeepWorking(Depth::Thorough))?,
            Pass::CleanRestarts | Pass::StepsAfterRestarts | Pass::Pauses => {
                unreachable!("these passes have targets of their own")
            }
        };

        self.note_passed(key, |tally| {
            if self.pass == Pass::Crashes && allowed(run, point).is_some() {
                tally.coverage.points += 1;
                tally.coverage.sampled_points += usize::from(!is_complete);
            }
        });
        Ok(())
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
        let seed = hash((self.link.link().options.seed, disk.fingerprint(), durable, of_model, point.clock_ms));
        let retried = action_to_retry(crash);
        let key = hash((seed, self.pass, crash.next, retried.map(|action| debug_line(action))));
        if self.has_passed(key) {
            return Ok(());
        }

        let mut boot = crash.recording.trial.boot.after_crash(point.clock_ms);
        if self.pass == Pass::ClockJumps && boot.set_back_ms == 0 {
            boot.set_clock_back();
        }
        let trial = Trial {
            incarnation: Incarnation {
                retries_change: crash.next == Next::RetryChange,
                keeps_working: matches!(crash.next, Next::KeepWorking(_)),
                ..Incarnation::new(Start::Reopen(Arc::clone(allowed)), seed, self.is_hurried)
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

        self.note_passed(key, |Tally { coverage, .. }| match (self.pass, crash.next) {
            (Pass::Crashes, _) => coverage.states += 1,
            (Pass::LaterSteps, Next::Compare) => coverage.later_crash_states += 1,
            (Pass::SecondCrashes, Next::Compare) => coverage.second_crash_states += 1,
            (Pass::FailedCalls, Next::KeepWorking(_)) => coverage.failed_call_states += 1,
            _ => {}
        });
        Ok(())
    }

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
                if self.pass == Pass::LaterSteps
                    && let Some(point) = points.find(is_sync_of_action)
                {
                    self.try_second_point(&recovery, point, Depth::Brief)?;
                }
            }
            Next::CrashAgain(depth) => {
                // Before the first change, a second crash leaves nothing new.
                let is_changed = |&point: &usize| log.points[point].disk.stamp() > log.points[0].disk.stamp();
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
        if let Some(last) = log.points.iter().rposition(|point| log.stages[point.stage] != Stage::Drop) {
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

    /// Returns the first point of a run at which the comparison would fail if a crash lost all changes since `create`.
    pub(super) fn point_that_shows_loss(&self, run: &Recording) -> Result<Option<usize>, Stop> {
        let idle: Vec<_> =
            (0..run.log.points.len()).filter(|&point| run.log.points[point].place == Place::Idle).collect();
        let Some(created) = idle.first().map(|&point| Arc::new(run.log.points[point].disk.restore())) else {
            return Ok(None);
        };

        for point in idle {
            let Some(allowed) = allowed(run, point) else { continue };
            let incarnation = Incarnation::new(Start::Reopen(Arc::clone(allowed)), 0, self.is_hurried);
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

    /// Returns whether a test has ended with one of the user's known failures, which it counts, or one of the filter.
    pub(super) fn skips_as_known(&self, key: u64, stop: &Stop) -> bool {
        let Stop::Failed(failure) = stop else { return false };
        let count = |tally: &mut Tally, known: &String| {
            *tally.known_failures.entry(known.clone()).or_default() += 1;
            tally.skipped_states += usize::from(self.pass == Pass::Crashes);
        };
        if let Some(known) = self.known_error(failure) {
            self.note_passed(key, |tally| count(tally, known));
            return true;
        }

        // The repetition without losses takes time, so it happens only if its causes could match.
        let is_named = |cause: &String| self.options.known_failures.contains(cause) || self.filter.has_group(cause);
        let may_match = lossless_causes(failure).iter().any(is_named);
        let causes = if may_match { self.all_causes(failure) } else { causes(failure) };

        // Other faults may leave the same files and then count as another cause, so the test's key does not pass.
        let Some(known) = self.options.known_failures.iter().find(|text| causes.contains(text)) else {
            return self.filter.skips(failure, &causes);
        };
        self.note_passed(hash((key, known)), |tally| {
            count(tally, known);
            tally.accepted_data.insert(known.clone());
        });
        true
    }

    /// Returns the known failure that accepts an error, a panic or an abort.
    fn known_error(&self, failure: &Failure) -> Option<&String> {
        let cause = cause_of_error(failure)?;
        let details = &failure.symptom().details;
        let accepts = |text: &&String| cause.contains(*text) || details.iter().any(|line| line.contains(*text));
        self.options.known_failures.iter().find(accepts)
    }

    /// Returns for each stage of a run of the tour a hash of it and all earlier ones.
    fn prefixes(&self, run: &Recording) -> Vec<u64> {
        let mut hasher = DefaultHasher::new();
        if let Start::Create(initial) = &run.trial.incarnation.start {
            initial.hash(&mut hasher);
        }

        let known = &mut lock(&self.tally).stages;
        let add = |stage: &Stage| {
            let number = known.iter().position(|other| other == stage).unwrap_or(known.len());
            if number == known.len() {
                known.push(stage.clone());
            }
            number.hash(&mut hasher);
            hasher.finish()
        };
        run.log.stages.iter().map(add).collect()
    }

    /// Returns the number of tests that have passed.
    pub(super) fn passed_tests(&self) -> usize {
        lock(&self.tally).keys.len()
    }

    pub(super) fn has_passed(&self, key: u64) -> bool {
        lock(&self.tally).keys.contains(&(key, self.is_hurried))
    }

    /// Remembers a test, and counts it unless another thread has done the same meanwhile.
    pub(super) fn note_passed(&self, key: u64, count: impl FnOnce(&mut Tally)) {
        let mut tally = lock(&self.tally);
        if tally.keys.insert((key, self.is_hurried)) {
            count(&mut tally);
        }
    }
}

/// Returns the states that the model allows after a crash at a point, if it says.
pub(super) fn allowed(recording: &Recording, point: usize) -> Option<&Arc<[AnyState]>> {
    recording.ended.allowed[recording.log.points[point].stage].as_ref()
}
