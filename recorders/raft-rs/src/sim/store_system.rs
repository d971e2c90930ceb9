//! A user's [`Store`] as a [`System`], with the sample transport and state machine.

use super::CrashPoints;
use crate::parts::{Disk, Machine, SimRng, System};
use crate::sample::{Registers, Sample, SampleTransport};
use crate::store::{Store, StoreContext, StoreResult};
use proofmark_raft_runs::sim::ignoring_syncs;
use raft::eraftpb::{Entry, HardState, Snapshot};
use raft::{GetEntriesContext, RaftState, Ready, Result, Storage};
use std::cell::{Ref, RefCell};
use std::fmt::Display;
use std::rc::Rc;

pub(super) type Open<'a, S> = &'a dyn Fn(&StoreContext) -> StoreResult<S>;

pub(super) struct StoreSystem<'a, S> {
    open: Open<'a, S>,
    crash_points: CrashPoints,
    /// The index of the snapshot with which all nodes start.
    first_index: u64,
}

/// A store as a [`Disk`]. Clones share the store, which need not be `Clone`.
pub(super) struct StoreDisk<'a, S> {
    open: Open<'a, S>,
    context: StoreContext,
    /// Empty only during a crash.
    store: Rc<RefCell<Option<S>>>,
    hard_state: HardState,
    has_unsynced: bool,
}

impl<'a, S> StoreSystem<'a, S> {
    pub(super) fn new(open: Open<'a, S>, seed: u64, crash_points: CrashPoints) -> Self {
        let mut dice = SimRng::of(seed, "first index");
        let boundary = BOUNDARIES[dice.below(BOUNDARIES.len() as u64) as usize];
        Self { open, crash_points, first_index: boundary.saturating_sub(1 + dice.below(15)).max(1) }
    }
}

impl<'a, S: Store> System for StoreSystem<'a, S> {
    type Disk = StoreDisk<'a, S>;
    type Transport = SampleTransport;
    type Machine = Registers;

    fn disk(&self, id: u64, voters: &[u64]) -> Self::Disk {
        let mut snapshot = Snapshot { data: self.machine(id).snapshot().into(), ..Snapshot::default() };
        let metadata = snapshot.mut_metadata();
        (metadata.index, metadata.term) = (self.first_index, 1);
        metadata.mut_conf_state().voters = voters.to_vec();
        let mut disk = StoreDisk::open(self.open, StoreContext::new(id, self.crash_points.clone()), None);
        disk.call("install_snapshot", |store| store.install_snapshot(&snapshot));
        disk.set_hard_state(&HardState { term: 1, commit: self.first_index, ..HardState::default() });
        disk.sync_all();
        disk
    }

    fn transport(&self, id: u64) -> SampleTransport {
        Sample.transport(id)
    }

    fn machine(&self, id: u64) -> Registers {
        Sample.machine(id)
    }

    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8> {
        Sample.command(number, dice)
    }

    fn query(&self, dice: &mut SimRng) -> Vec<u8> {
        Sample.query(dice)
    }
}

impl<'a, S: Store> StoreDisk<'a, S> {
    /// Opens the store, unless it has survived a crash in memory.
    fn open(open: Open<'a, S>, context: StoreContext, survivor: Option<S>) -> Self {
        let store = survivor.unwrap_or_else(|| expect(&context, "open", open(&context)));
        let hard_state = expect(&context, "initial_state", store.initial_state()).hard_state;
        Self { open, context, store: Rc::new(RefCell::new(Some(store))), hard_state, has_unsynced: false }
    }

    fn store(&self) -> Ref<'_, S> {
        Ref::map(self.store.borrow(), |store| store.as_ref().expect("the store is open"))
    }

    /// Calls the store, unless the node crashes first.
    fn call(&mut self, name: &str, call: impl FnOnce(&mut S) -> StoreResult) {
        if self.context.crash_point().is_err() {
            return;
        }
        self.has_unsynced = true;
        let result = call(self.store.borrow_mut().as_mut().expect("the store is open"));
        if !self.context.has_crashed() {
            expect(&self.context, name, result);
        }
    }

    fn set_hard_state(&mut self, hard_state: &HardState) {
        self.call("set_hard_state", |store| store.set_hard_state(hard_state));
        self.hard_state = hard_state.clone();
    }

    fn sync_all(&mut self) {
        if self.has_unsynced {
            self.call("sync", S::sync);
            self.has_unsynced = false;
        }
    }
}

impl<S: Store> Disk for StoreDisk<'_, S> {
    fn write(&mut self, ready: &Ready) {
        if !ready.snapshot().is_empty() {
            self.call("install_snapshot", |store| store.install_snapshot(ready.snapshot()));
        }
        if !ready.entries().is_empty() {
            self.call("append", |store| store.append(ready.entries()));
        }
        if let Some(hard_state) = ready.hs() {
            self.set_hard_state(hard_state);
        }
    }

    fn sync(&mut self, _: u64) {
        self.sync_all();
    }

    fn compact(&mut self, snapshot: Snapshot) {
        // raft-rs refuses to start if the stored commit index is below the snapshot.
        let commit = snapshot.get_metadata().index;
        if self.hard_state.commit < commit {
            self.set_hard_state(&HardState { commit, ..self.hard_state.clone() });
        }
        self.sync_all();
        self.call("compact", |store| store.compact(&snapshot));
        self.sync_all();
    }

    fn latest(&self) -> Snapshot {
        expect(&self.context, "snapshot", self.store().snapshot(0, self.context.id()))
    }

    fn crash(self, survivors: usize) -> Self {
        let survivor = ignoring_syncs(|| self.store.take().and_then(S::crash));
        // The simulation does not see single writes to files, so all survive or none.
        self.context.crash_directory(survivors >= 2);
        Self::open(self.open, self.context, survivor)
    }
}

impl<S: Store> Storage for StoreDisk<'_, S> {
    fn initial_state(&self) -> Result<RaftState> {
        self.store().initial_state()
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        context: GetEntriesContext,
    ) -> Result<Vec<Entry>> {
        self.store().entries(low, high, max_size, context)
    }

    fn term(&self, index: u64) -> Result<u64> {
        self.store().term(index)
    }

    fn first_index(&self) -> Result<u64> {
        self.store().first_index()
    }

    fn last_index(&self) -> Result<u64> {
        self.store().last_index()
    }

    fn snapshot(&self, request_index: u64, to: u64) -> Result<Snapshot> {
        self.store().snapshot(request_index, to)
    }
}

impl<S> Clone for StoreDisk<'_, S> {
    fn clone(&self) -> Self {
        let (context, store) = (self.context.clone(), Rc::clone(&self.store));
        Self { context, store, hard_state: self.hard_state.clone(), ..*self }
    }
}

/// Ends the run if a call of the store has failed.
fn expect<T>(context: &StoreContext, call: &str, result: std::result::Result<T, impl Display>) -> T {
    result.unwrap_or_else(|error| panic!("`{call}` of the store of node {} failed: {error}", context.id()))
}

/// Indexes at which a key needs another byte or digit. A run starts just below one of them, so that it shows keys that
/// are truncated or sort wrongly without writing that many entries.
const BOUNDARIES: [u64; 6] = [10, 1 << 8, 1 << 8, 1_000, 1 << 16, 1 << 32];
