//! Faults of the disks: slow syncs, and crashes inside storage calls.

use super::Simulation;
use proofmark_conform::sim::SimRng;
use raft::Ready;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The disk faults of one run. Its clones share their state, also with a store's own threads. The simulation makes one
/// storage call at a time, so the order of the draws depends only on the seed.
#[derive(Clone)]
pub(crate) struct DiskFaults(Arc<Mutex<State>>);

struct State {
    dice: SimRng,
    /// Slow writes of a thousand.
    slow: u16,
    has_crashes: bool,
    /// The risk of the call that is running.
    risk: Risk,
    /// Whether the node has crashed in that call.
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

impl DiskFaults {
    pub(crate) fn of(seed: u64) -> Self {
        let mut dice = SimRng::of(seed, "disks");
        let slow = if dice.per_mille(600) { 10 + dice.below(200) as u16 } else { 0 };
        let has_crashes = dice.per_mille(600);
        Self(Arc::new(Mutex::new(State { dice, slow, has_crashes, risk: Risk::None, has_crashed: false })))
    }

    /// Ends all faults.
    pub(super) fn end(&self) {
        let mut state = self.state();
        (state.slow, state.has_crashes) = (0, false);
    }

    /// Draws the number of ticks until a write can be synced. A few writes take longer than an election timeout.
    pub(super) fn delay(&self) -> u64 {
        let State { dice, slow, .. } = &mut *self.state();
        if !dice.per_mille(*slow) {
            return 0;
        }
        let longest = if dice.per_mille(50) { 3 * Simulation::ELECTION_TICKS } else { 3 };
        1 + dice.below(longest)
    }

    /// Makes a storage call, whose end is a crash point too. If the node crashes, returns how many of its unsynced
    /// writes survive.
    pub(super) fn during(&self, risk: Risk, call: impl FnOnce()) -> Option<usize> {
        self.state().risk = risk;
        call();
        self.crashes_here();
        let mut state = self.state();
        state.risk = Risk::None;
        std::mem::take(&mut state.has_crashed).then(|| state.dice.below(3) as usize)
    }

    /// Draws whether the running call crashes at this point. Once it has, it stays crashed.
    pub(crate) fn crashes_here(&self) -> bool {
        let mut state = self.state();
        if state.has_crashes && !state.has_crashed && state.risk != Risk::None {
            let rate = state.risk.crashes_per_mille();
            state.has_crashed = state.dice.per_mille(rate);
        }
        state.has_crashed
    }

    /// Returns whether the running call has crashed.
    pub(crate) fn has_crashed(&self) -> bool {
        self.state().has_crashed
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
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

    const fn crashes_per_mille(self) -> u16 {
        match self {
            Self::None => 0,
            Self::Log => 3,
            Self::Compaction => 15,
            Self::Snapshot => 150,
        }
    }
}
