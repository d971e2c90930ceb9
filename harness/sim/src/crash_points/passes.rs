//! The passes of a search, as one table.
//!
//! A pass visits all runs without faults. Its [`Plan`] says where it injects its first fault, which states of the disk
//! a crash there leaves, and what the recovered code does next. The search follows that plan, and is the same for all.
//! Several passes add later crashes, also in `reopen`. All of those go through `Search::try_point`.

use super::Coverage;
use super::failure::{Depth, Next};
use super::faults::Faults;
use super::host::Recording;
use super::recorder::Place;
use super::{failed_calls, overtaking, restarts, timers};
use proofmark_scenario::FaultKind;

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

/// A row of the table.
pub(super) struct Plan {
    pass: Pass,
    /// The name in notes and reports.
    pub(super) label: &'static str,
    /// The faults of which the test must inject at least one. If there are none, the pass always runs.
    needs: &'static [FaultKind],
    /// Number of targets of each run in the first of the rounds. Cheap passes get more.
    pub(super) first_share: usize,
    /// Returns the targets of a run from a stage on, besides those of `crashes`. They come first.
    pub(super) targets: fn(&Recording, usize) -> Vec<Target>,
    /// The first crashes. No two have a place in common.
    pub(super) crashes: &'static [FirstCrash],
    pub(super) extras: &'static [Extra],
    /// Whether an action may fail, and leave the model's state in doubt.
    pub(super) fails_actions: bool,
    /// Counts a state from which the code has recovered, given the test that has followed.
    pub(super) count: fn(&mut Coverage, Next),
}

/// A place in a run at which a pass injects its first fault. Each has an index into the run's log.
#[derive(Clone, Copy)]
pub(super) enum Target {
    /// A point that gets one of the plan's crashes.
    Point(usize),
    /// The point after the drop, from which the code is opened again.
    End(usize),
    /// A point between two actions, at which the code restarts and keeps working.
    Restart(usize),
    Chance(usize),
    Call(usize),
    /// The stage after which the caller pauses.
    Pause(usize),
}

/// The crashes at one kind of point in a run without faults.
pub(super) struct FirstCrash {
    /// `None` for all places.
    pub(super) place: Option<Place>,
    pub(super) losses: Losses,
    pub(super) next: Next,
}

/// The states of the disk that a crash point gets.
#[derive(Clone, Copy)]
pub(super) enum Losses {
    /// Those that lose all unsynced changes or none.
    AllOrNothing,
    /// Those, and a few torn writes.
    Few,
    /// All states, or else each single loss and a sample.
    Many,
}

/// Something that a pass adds to its crashes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extra {
    /// The caller repeats the interrupted action.
    Retry,
    /// A second crash tears the first write after the recovery, even if only brief further steps follow.
    TornWrite,
    /// The wall clock is set back in the first crash.
    ClockJump,
}

impl Pass {
    /// Returns the passes of a test with these faults, in their order.
    pub(super) fn all_for(faults: &Faults) -> Vec<Self> {
        let is_needed = |plan: &&Plan| plan.needs.is_empty() || plan.needs.iter().any(|&kind| faults.includes(kind));
        PLANS.iter().filter(is_needed).map(|plan| plan.pass).collect()
    }

    pub(super) fn plan(self) -> &'static Plan {
        PLANS.iter().find(|plan| plan.pass == self).expect("each pass has a row")
    }
}

impl Plan {
    /// Returns a plan that does nothing.
    const fn new(pass: Pass, label: &'static str) -> Self {
        Self {
            pass,
            label,
            needs: &[],
            first_share: 2,
            targets: |_, _| Vec::new(),
            crashes: &[],
            extras: &[],
            fails_actions: false,
            count: |_, _| {},
        }
    }

    pub(super) fn crash_at(&self, place: Place) -> Option<&FirstCrash> {
        self.crashes.iter().find(|crash| crash.place.is_none_or(|own| own == place))
    }
}

const KEEP_WORKING: Next = Next::KeepWorking(Depth::Thorough);

static PLANS: [Plan; 9] = [
    Plan { targets: restarts::end_of_run, ..Plan::new(Pass::CleanRestarts, "clean restarts") },
    Plan {
        first_share: 8,
        crashes: &[FirstCrash { place: None, losses: Losses::Many, next: Next::Compare }],
        count: |coverage, _| coverage.states += 1,
        ..Plan::new(Pass::Crashes, "crashes")
    },
    Plan {
        crashes: &[FirstCrash { place: None, losses: Losses::Many, next: KEEP_WORKING }],
        extras: &[Extra::Retry, Extra::TornWrite],
        count: |coverage, next| coverage.later_crash_states += usize::from(next == Next::Compare),
        ..Plan::new(Pass::LaterSteps, "further steps after each crash")
    },
    Plan {
        first_share: 32,
        targets: restarts::between_actions,
        ..Plan::new(Pass::StepsAfterRestarts, "further steps after each restart")
    },
    Plan {
        crashes: &[FirstCrash { place: None, losses: Losses::Many, next: Next::CrashAgain(Depth::Thorough) }],
        count: |coverage, next| coverage.second_crash_states += usize::from(next == Next::Compare),
        ..Plan::new(Pass::SecondCrashes, "crashes in the recovery")
    },
    Plan {
        targets: overtaking::targets,
        crashes: &[FirstCrash { place: Some(Place::Idle), losses: Losses::AllOrNothing, next: Next::Overtake }],
        fails_actions: true,
        ..Plan::new(Pass::Overtaking, "overtaken threads")
    },
    Plan {
        needs: &[FaultKind::FailingDisk, FaultKind::FullDisk, FaultKind::DiscardingSync],
        first_share: 4,
        targets: failed_calls::targets,
        crashes: &[
            FirstCrash { place: Some(Place::Idle), losses: Losses::AllOrNothing, next: Next::FailCalls },
            FirstCrash { place: Some(Place::BeforeSync), losses: Losses::Few, next: Next::FailRepair },
        ],
        fails_actions: true,
        count: |coverage, next| coverage.failed_call_states += usize::from(matches!(next, Next::KeepWorking(_))),
        ..Plan::new(Pass::FailedCalls, "failed calls")
    },
    Plan {
        needs: &[FaultKind::WallClockJump],
        crashes: &[FirstCrash { place: Some(Place::Idle), losses: Losses::AllOrNothing, next: KEEP_WORKING }],
        extras: &[Extra::ClockJump],
        ..Plan::new(Pass::ClockJumps, "clock jumps")
    },
    Plan {
        needs: &[FaultKind::PauseClient],
        targets: timers::targets,
        ..Plan::new(Pass::Pauses, "pauses of the caller")
    },
];
