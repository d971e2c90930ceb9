//! The state that a run shares with the thread which watches it. Only this remains if the run hangs.

use crate::kernel::event::{Event, EventKind};
use crate::kernel::guard::Heartbeat;
use crate::kernel::memory::{self, Gauge};
use proofmark_base::lock;
use proofmark_scenario::Plan;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

pub(crate) struct Shared {
    pub(crate) heartbeat: Heartbeat,
    /// The first thing that a host has done and that cannot be simulated.
    pub(crate) escape: OnceLock<EscapeCause>,
    /// The first real file to which the writes of a host were discarded.
    pub(crate) discarded: OnceLock<PathBuf>,
    pub(crate) death: OnceLock<Death>,
    /// Wakes the watcher after a death.
    pub(crate) on_death: OnceLock<Box<dyn Fn() + Send + Sync>>,
    /// The names of the hosts, once the setup has returned.
    pub(crate) names: OnceLock<Vec<String>>,
    /// Whether a host has asked for the ID of its process.
    pub(crate) has_read_process_id: AtomicBool,
    /// The watch on the memory of the program, if the run has one.
    pub(crate) gauge: OnceLock<Gauge>,
    /// A copy of the plan, with the faults that the run has aimed so far.
    pub(super) plan: Arc<Mutex<Plan>>,
    events: Mutex<Vec<Event>>,
    /// The host whose code runs, or [`NO_HOST`].
    host: AtomicUsize,
}

/// The reason why a run cannot be judged.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum EscapeCause {
    /// Something cannot be simulated. The text names it and its remedy.
    Unsupported(String),
    OutOfMemory,
}

/// The end of a run by a host's abort or exit.
pub(crate) struct Death {
    pub(crate) cause: DeathCause,
    /// A sentence about an earlier panic.
    pub(crate) panic: Option<String>,
    /// Whether the host's disk had reported an error, or its process had already ended.
    pub(crate) is_excused: bool,
}

#[derive(PartialEq, Eq)]
pub(crate) enum DeathCause {
    Abort,
    /// A failure of C's `assert` with this condition.
    Assertion(String),
    Exit(Option<i32>),
    OutOfMemory,
}

impl EscapeCause {
    pub(crate) fn text(&self) -> &str {
        match self {
            Self::Unsupported(text) => text,
            Self::OutOfMemory => memory::EXHAUSTED,
        }
    }
}

impl Death {
    pub(crate) fn verb(&self) -> &'static str {
        match self.cause {
            DeathCause::Abort | DeathCause::Assertion(_) => "aborts",
            DeathCause::Exit(_) => "exits",
            DeathCause::OutOfMemory => "allocates without limit",
        }
    }

    /// Returns sentences about the cause.
    pub(crate) fn details(&self) -> Vec<String> {
        let cause = match &self.cause {
            DeathCause::Abort => ABORT.to_owned(),
            DeathCause::Assertion(condition) => format!("The assertion `{condition}` has failed."),
            DeathCause::Exit(Some(code)) => format!("It calls `exit({code})`."),
            DeathCause::Exit(None) => "It calls `exit`.".to_owned(),
            DeathCause::OutOfMemory => "If it only needs much memory, raise `max_run_memory`.".to_owned(),
        };
        self.panic.iter().cloned().chain([cause]).collect()
    }
}

impl Shared {
    pub(crate) fn new(plan: Plan) -> Self {
        let (heartbeat, escape, names, has_read_process_id, events) = Default::default();
        Self {
            heartbeat,
            escape,
            names,
            has_read_process_id,
            plan: Arc::new(plan.into()),
            events,
            discarded: OnceLock::new(),
            gauge: OnceLock::new(),
            death: OnceLock::new(),
            on_death: OnceLock::new(),
            host: NO_HOST.into(),
        }
    }

    pub(super) fn announce(&self, death: Death) {
        _ = self.death.set(death);
        if let Some(wake) = self.on_death.get() {
            wake();
        }
    }

    pub(crate) fn plan(&self) -> Plan {
        lock(&self.plan).clone()
    }

    pub(crate) fn events(&self) -> MutexGuard<'_, Vec<Event>> {
        lock(&self.events)
    }

    /// Appends an event, and returns its index.
    pub(super) fn record(&self, time_ms: u64, host: Option<usize>, kind: EventKind) -> usize {
        self.check_memory();
        let mut events = self.events();
        // Doubling a long list could exhaust the address space between two measurements.
        if events.len() == events.capacity() {
            let more = (events.len() / 8).max(MIN_EVENTS);
            events.reserve_exact(more);
        }
        events.push(Event { time_ms, host, kind });
        events.len() - 1
    }

    /// Ends the run as incomplete if the program is running out of memory.
    pub(crate) fn check_memory(&self) {
        if self.gauge.get().is_some_and(Gauge::is_exceeded) {
            self.escape.get_or_init(|| EscapeCause::OutOfMemory);
        }
    }

    pub(crate) fn host(&self) -> Option<usize> {
        Some(self.host.load(Ordering::Relaxed)).filter(|&host| host != NO_HOST)
    }

    pub(crate) fn set_host(&self, host: Option<usize>) {
        self.host.store(host.unwrap_or(NO_HOST), Ordering::Relaxed);
    }
}

const MIN_EVENTS: usize = 256;
const NO_HOST: usize = usize::MAX;
const ABORT: &str = "It calls `abort`. Rust does so too if an allocation fails or a panic cannot unwind, and then \
                     prints the reason.";
