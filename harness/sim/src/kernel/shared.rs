//! The state that a run shares with the thread which watches it. Only this remains if the run hangs.

use crate::kernel::event::{Event, EventKind};
use crate::kernel::guard::Heartbeat;
use crate::util::lock;
use proofmark_scenario::Plan;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

pub(crate) struct Shared {
    pub(crate) heartbeat: Heartbeat,
    /// The first thing that a host has done and that cannot be simulated, with its remedy.
    pub(crate) escape: OnceLock<String>,
    /// The names of the hosts, once the setup has returned.
    pub(crate) names: OnceLock<Vec<String>>,
    /// Whether a host has asked for the ID of its process.
    pub(crate) has_read_process_id: AtomicBool,
    /// A copy of the plan, with the faults that the run has aimed so far.
    pub(super) plan: Arc<Mutex<Plan>>,
    events: Mutex<Vec<Event>>,
    /// The host whose code runs, or [`NO_HOST`].
    host: AtomicUsize,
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
            host: NO_HOST.into(),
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
        let mut events = self.events();
        events.push(Event { time_ms, host, kind });
        events.len() - 1
    }

    pub(crate) fn host(&self) -> Option<usize> {
        Some(self.host.load(Ordering::Relaxed)).filter(|&host| host != NO_HOST)
    }

    pub(crate) fn set_host(&self, host: Option<usize>) {
        self.host.store(host.unwrap_or(NO_HOST), Ordering::Relaxed);
    }
}

const NO_HOST: usize = usize::MAX;
