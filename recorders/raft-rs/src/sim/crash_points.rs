//! Crashes inside storage calls.

use proofmark_raft_runs::sim::{Schedule, lock};
use raft::Ready;
use std::sync::{Arc, Mutex};

/// The points inside the storage calls of one run at which a node may crash. Its clones share their state, also with a
/// store's own threads. The simulation makes one storage call at a time, so the order of the draws depends only on the
/// plan.
#[derive(Clone)]
pub(crate) struct CrashPoints {
    schedule: Schedule,
    call: Arc<Mutex<Option<Call>>>,
}

/// The storage call that is running.
struct Call {
    node: u64,
    risk: Risk,
    has_crashed: bool,
}

/// Kinds of storage calls, ordered by how often they crash. Rare kinds crash more often, so that few seeds cover them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Risk {
    None,
    Log,
    Compaction,
    Snapshot,
}

impl CrashPoints {
    pub(super) fn new(schedule: Schedule) -> Self {
        Self { schedule, call: Arc::default() }
    }

    pub(crate) const fn schedule(&self) -> &Schedule {
        &self.schedule
    }

    /// Makes a storage call of a node, whose end is a crash point too. Returns whether the node has crashed.
    pub(super) fn crashes_during(&self, node: u64, risk: Risk, call: impl FnOnce()) -> bool {
        *lock(&self.call) = (risk != Risk::None).then_some(Call { node, risk, has_crashed: false });
        call();
        let has_crashed = self.crashes_here();
        *lock(&self.call) = None;
        has_crashed
    }

    /// Draws whether the running call crashes at this point. Once it has, it stays crashed.
    pub(crate) fn crashes_here(&self) -> bool {
        let Some(call) = &mut *lock(&self.call) else { return false };
        call.has_crashed = call.has_crashed || self.schedule.crashes_in_call(call.node, call.risk.crashes_per_mille());
        call.has_crashed
    }

    /// Returns whether the running call has crashed.
    pub(crate) fn has_crashed(&self) -> bool {
        lock(&self.call).as_ref().is_some_and(|call| call.has_crashed)
    }
}

impl Risk {
    /// Returns the risk of writing a ready.
    pub(super) fn of(ready: &Ready) -> Self {
        if !ready.snapshot().is_empty() {
            Self::Snapshot
        } else if ready.hs().is_some() || !ready.entries().is_empty() {
            Self::Log
        } else {
            Self::None
        }
    }

    const fn crashes_per_mille(self) -> u64 {
        match self {
            Self::None => 0,
            Self::Log => 3,
            Self::Compaction => 15,
            Self::Snapshot => 150,
        }
    }
}
