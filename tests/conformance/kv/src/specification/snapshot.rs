//! The contents of a snapshot file, read by the documented format.

use super::State;
use proofmark_impl::kv::{
    Backup, Command, KeyRange, KeyValue, PutRequest, Rejection, Request, Response, Store, WatchRequest,
};
use proofmark_impl::replicated::{Bytes, StateMachine};
use serde::Deserialize;

/// A snapshot file without its checksum. Maps and sets are read as lists, which shows their order and any duplicates.
#[derive(Deserialize)]
pub(crate) struct SnapshotFile {
    _magic_and_version: [u8; 9],
    changes: u64,
    keys: Vec<(Bytes, KeyValue)>,
    bytes_of_keys: u64,
    leases: Vec<(u64, Lease)>,
}

#[derive(Deserialize)]
struct Lease {
    ttl_ms: u64,
    _renewal: u64,
    keys: Vec<Bytes>,
}

impl SnapshotFile {
    /// Reads a file, unless the store would refuse to restore it, or would not continue from it.
    pub(crate) fn read(file: &[u8]) -> Option<Self> {
        let store = Backup::read(file).ok()?.into_store();
        postcard::from_bytes(file).ok().filter(|contents: &Self| contents.is_continued_by(store))
    }

    pub(crate) fn revision(&self) -> u64 {
        self.changes + 1
    }

    /// Returns whether a restored store has the file's keys and leases, claims none of its history, and goes on with
    /// the next revision.
    fn is_continued_by(&self, mut store: Store) -> bool {
        let mut execute = |request: Request| store.apply(&Command::Client(request.into()));
        let watch = |start_revision| Request::Watch(WatchRequest { range: KeyRange::prefix(""), start_revision });
        let (revision, next) = (self.revision(), self.revision() + 1);
        let has_keys = self.keys.iter().all(|(key, kv)| {
            let found = execute(Request::Range(KeyRange::key(key.clone()).into()));
            matches!(found, Ok(Response::Range(found)) if found.kvs.iter().map(|kv| &**kv).eq([kv]))
        });
        let has_leases = self.leases.iter().all(|(id, lease)| {
            let renewed = execute(Request::LeaseKeepAlive(*id));
            matches!(renewed, Ok(Response::Lease(renewed)) if renewed.ttl_ms == lease.ttl_ms)
        });
        // No change has the first revision.
        let lacks_history = revision == 1 || execute(watch(revision)) == Err(Rejection::Compacted { oldest: next });
        let put = execute(Request::Put(PutRequest { key: "restored".into(), ..PutRequest::default() }));
        let reports_put = matches!(execute(watch(next)), Ok(Response::Watch(watched)) if watched.events.len() == 1);
        has_keys && has_leases && lacks_history && put == Ok(Response::Put { revision: next }) && reports_put
    }

    /// Returns whether the file has exactly the keys and the leases of a state.
    pub(super) fn holds(&self, state: &State) -> bool {
        let leases = state.leases.iter().map(|(&id, lease)| (id, lease.ttl_ms, state.keys_of(id)));
        (self.revision(), self.bytes_of_keys) == (state.revision, state.bytes_of_keys())
            && self.keys.iter().map(|(key, kv)| (key, kv)).eq(state.keys.iter().map(|kv| (&kv.key, &**kv)))
            && self.leases.iter().map(|(id, lease)| (*id, lease.ttl_ms, lease.keys.clone())).eq(leases)
    }
}
