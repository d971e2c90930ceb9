//! The entries, the storage and the configuration that any user of omnipaxos supplies.

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{Entry, Snapshot, StopSign, Storage, StorageOp, StorageResult};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use omnipaxos_storage::memory_storage::MemoryStorage;
use std::cell::RefCell;
use std::rc::Rc;

/// A server. The type of its entries decides whether omnipaxos uses snapshots.
pub type Server<const SNAPSHOTS: bool> = OmniPaxos<Value<SNAPSHOTS>, Disk<SNAPSHOTS>>;

/// The longest timeout, in ticks.
pub const RESEND_TICKS: u64 = 3;

/// Starts a server. omnipaxos numbers them from 1.
pub fn start<const S: bool>(id: usize, nodes: usize, disk: &Disk<S>) -> Server<S> {
    let cluster = ClusterConfig { configuration_id: 1, nodes: (1..=nodes as u64).collect(), flexible_quorum: None };
    let server = ServerConfig { pid: id as u64 + 1, resend_message_tick_timeout: RESEND_TICKS, ..Default::default() };
    cluster.build_for_server(server, disk.clone()).unwrap()
}

#[derive(Clone, Debug)]
pub struct Value<const SNAPSHOTS: bool>(pub u64);

/// A snapshot that keeps all values, so that the test can compare them.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct Values(pub Vec<u64>);

impl<const S: bool> Entry for Value<S> {
    type Snapshot = Values;
}

impl<const S: bool> Snapshot<Value<S>> for Values {
    fn create(entries: &[Value<S>]) -> Self {
        Self(entries.iter().map(|value| value.0).collect())
    }

    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        S
    }
}

/// A handle to the library's storage in memory. A server owns its storage, so only a handle can outlive it.
#[derive(Clone, Default)]
pub struct Disk<const SNAPSHOTS: bool>(Rc<RefCell<MemoryStorage<Value<SNAPSHOTS>>>>);

macro_rules! delegate {
    ($receiver:ty: $($method:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {$(
        fn $method(self: $receiver, $($argument: $type),*) -> StorageResult<$result> {
            self.0.borrow_mut().$method($($argument),*)
        }
    )*};
}

impl<const S: bool> Storage<Value<S>> for Disk<S> {
    delegate! { &mut Self:
        write_atomically(operations: Vec<StorageOp<Value<S>>>) -> ();
        append_entry(entry: Value<S>) -> ();
        append_entries(entries: Vec<Value<S>>) -> ();
        append_on_prefix(index: usize, entries: Vec<Value<S>>) -> ();
        set_promise(ballot: Ballot) -> ();
        set_decided_idx(index: usize) -> ();
        set_accepted_round(ballot: Ballot) -> ();
        set_stopsign(sign: Option<StopSign>) -> ();
        trim(index: usize) -> ();
        set_compacted_idx(index: usize) -> ();
        set_snapshot(snapshot: Option<Values>) -> ();
    }

    delegate! { &Self:
        get_decided_idx() -> usize;
        get_accepted_round() -> Option<Ballot>;
        get_log_len() -> usize;
        get_entries(from: usize, to: usize) -> Vec<Value<S>>;
        get_suffix(from: usize) -> Vec<Value<S>>;
        get_promise() -> Option<Ballot>;
        get_stopsign() -> Option<StopSign>;
        get_compacted_idx() -> usize;
        get_snapshot() -> Option<Values>;
    }
}
