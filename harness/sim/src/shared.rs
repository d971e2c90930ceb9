//! The state that a run shares with the thread which watches it. Only this remains if the run hangs.

use crate::Plan;
use crate::event::Event;
use crate::guard::Heartbeat;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

pub(crate) struct Shared {
    pub(crate) heartbeat: Heartbeat,
    /// The first thing that a host has done and that cannot be simulated, with its remedy.
    pub(crate) escape: OnceLock<String>,
    /// The names of the hosts, once the setup has returned.
    pub(crate) names: OnceLock<Vec<String>>,
    /// A copy of the plan, with the faults that the run has aimed so far.
    plan: Mutex<Plan>,
    events: Mutex<Vec<Event>>,
    /// The host whose code runs, or [`NO_HOST`].
    host: AtomicUsize,
}

impl Shared {
    pub(crate) fn new(plan: Plan) -> Self {
        let (heartbeat, escape, names, events) = Default::default();
        Self { heartbeat, escape, names, plan: plan.into(), events, host: NO_HOST.into() }
    }

    pub(crate) fn plan(&self) -> Plan {
        self.plan.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn set_plan(&self, plan: &Plan) {
        self.plan.lock().unwrap_or_else(PoisonError::into_inner).clone_from(plan);
    }

    pub(crate) fn events(&self) -> MutexGuard<'_, Vec<Event>> {
        self.events.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn host(&self) -> Option<usize> {
        Some(self.host.load(Ordering::Relaxed)).filter(|&host| host != NO_HOST)
    }

    pub(crate) fn set_host(&self, host: Option<usize>) {
        self.host.store(host.unwrap_or(NO_HOST), Ordering::Relaxed);
    }
}

const NO_HOST: usize = usize::MAX;
