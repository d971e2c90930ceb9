//! The differences between the explorers on which the search and the reports depend.
#![cfg_attr(not(feature = "scheduler"), expect(dead_code, reason = "some variants describe only the scheduler"))]

/// The things that an explorer can do.
#[expect(clippy::struct_excessive_bools, reason = "the capabilities are independent")]
pub(crate) struct Capabilities {
    pub threading: Threading,
    pub strategy: Strategy,
    pub race_check: RaceCheck,
    /// The largest number of threads in a scenario.
    pub max_threads: usize,
    /// Number of processors that one search needs.
    pub processors: usize,
    /// Whether a load may return a stale value.
    pub has_weak_memory: bool,
    /// Whether it can fail a `compare_exchange_weak` spuriously, in a suitable build.
    pub fails_weak_exchanges: bool,
    /// Whether it sees the atomics, locks and threads of std. Our own code is then [hidden](super::hide) from it, so it
    /// never switches threads there.
    pub sees_std: bool,
    /// Whether it tells a spin loop from other yields.
    pub detects_spins: bool,
    /// Whether each execution has a schedule that repeats it.
    pub has_schedules: bool,
    /// Whether the search goes on after a bug. Failures then have causes that tell them apart.
    pub continues_after_bugs: bool,
    /// Whether an exploration stops by itself at the `time_limit`, so that its histories can still be judged.
    pub stops_at_time_limit: bool,
}

impl Capabilities {
    /// Those of threads that the operating system schedules. The other explorers state how they differ.
    pub(super) const BASIC: Self = Self {
        threading: Threading::Parallel,
        strategy: Strategy::Sample,
        race_check: RaceCheck::AlternatePauses,
        max_threads: usize::MAX,
        processors: 1,
        has_weak_memory: false,
        fails_weak_exchanges: false,
        sees_std: false,
        detects_spins: false,
        has_schedules: false,
        continues_after_bugs: false,
        stops_at_time_limit: false,
    };

    /// Returns whether only one thread runs at a time.
    pub(crate) fn takes_turns(&self) -> bool {
        self.threading != Threading::Parallel
    }

    /// Returns whether the threads share std's thread-locals, and all stop if one blocks in a lock of std.
    pub(crate) fn shares_thread(&self) -> bool {
        self.threading == Threading::Coroutines
    }
}

/// The way in which the threads of a scenario run.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Threading {
    /// They are real, and run at the same time.
    Parallel,
    /// They are real, but take turns.
    Turns,
    /// They take turns on one real thread.
    Coroutines,
}

/// The interleavings of a scenario that run.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Strategy {
    /// All up to the bound on preemptions.
    Exhaustive,
    /// As many as the size of the scenario allows. Its report names the search that has finished.
    Adaptive,
    /// A fixed number of random ones.
    Sample,
}

/// The way in which a data race on a `Value` is found.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum RaceCheck {
    /// Each value has a [`Cell`](super::Cell), whose accesses must happen one before the other.
    Cells,
    /// In every second execution, other threads run in the middle of each write. The rest keep the object's timing.
    AlternatePauses,
    /// They do so in each execution, since a schedule needs the same pauses each time.
    Pauses,
}
