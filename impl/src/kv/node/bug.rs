//! Code that only planted bugs and the simulator call.

use super::locks::reply;
use super::{Command, Entry, NO_CLIENT, Node, Reply, Request, Response, WatchRequest};
use crate::kv::TxnRequest;
use crate::locks::service;
use crate::replicated::{ReplicatedLog, Service, Task};
use proofmark_core::{Effects, Time};
use std::sync::Arc;

impl<L: ReplicatedLog<Entry>> Node<L> {
    if_mutants! {
        /// Sets the number of keys that a deletion handles at once, until the next snapshot is installed, and the bytes
        /// in a part of a download. With small values, a small store does its work in several steps.
        #[doc(hidden)]
        pub fn set_step_sizes(&mut self, keys: usize, part_bytes: usize) {
            self.server.machine_mut().machine_mut().step_keys.0 = keys;
            self.downloads.part_bytes = part_bytes;
        }
    }

    /// Passes the node's bug on to its state machine, which has none after a recovery or a snapshot.
    pub(super) fn plant_in_store(&mut self) {
        self.server.machine_mut().machine_mut().planted = self.planted;
    }

    /// Does the same for the state machine of the lock service.
    pub(super) fn plant_in_locks(&mut self) {
        self.server.machine_mut().machine_mut().tail.locks.planted = self.planted_in_locks;
    }

    /// Answers a put before it is in the log. Returns the identifier under which the request goes to the log.
    pub(super) fn acknowledge_early(&self, id: u64, request: &Request, effects: &mut Effects<Self>) -> u64 {
        if !self.leads || !matches!(request, Request::Put(_)) {
            return id;
        }
        effects.push_early_reply(Reply::Done { id, output: Ok(Response::Put { revision: self.revision + 1 }) });
        NO_CLIENT
    }

    /// Grants a lock before the request is in the log. Returns the identifier under which it goes to the log.
    pub(super) fn grant_early(&self, id: u64, request: &Request, effects: &mut Effects<Self>) -> u64 {
        let Request::Lock(request) = request else { return id };
        match self.store().locks().clone().execute(request) {
            granted @ service::Response::Granted { .. } if self.leads => effects.push_early_reply(reply((id, granted))),
            _ => return id,
        }
        NO_CLIENT
    }

    /// Removes the comparisons of a transaction if they hold now.
    pub(super) fn compare_early(&self, request: Arc<Request>) -> Arc<Request> {
        match &*request {
            Request::Txn(txn) if self.store().choose(txn).0 => {
                Arc::new(Request::Txn(TxnRequest { compare: Vec::new(), ..txn.clone() }))
            }
            _ => request,
        }
    }

    /// Begins a checkpoint, but gives it the clone of the store that the server had before.
    pub(super) fn checkpoint_earlier_clone(&mut self, now: Time, effects: &mut Effects<Self>) -> Task<Vec<L::Record>> {
        let earlier = self.server.checkpoint_of_last_clone();
        let task = self.with_server(now, effects, |server, inner| server.begin_checkpoint(now, inner));
        earlier.map_or(task, |records| Box::new(|| records))
    }

    pub(super) fn skip_compacted(&self, watch: &mut WatchRequest) {
        watch.start_revision = watch.start_revision.max(self.store().history.oldest());
    }

    /// Replaces each expiry, which a renewal would cancel, by a revocation.
    pub(super) fn revoke_instead(&self, commands: &mut [Command]) {
        for command in commands {
            if let Command::Expire(renewal) = *command
                && let Some(id) = self.store().leases.renewed_by(renewal)
            {
                *command = Command::Client(Request::LeaseRevoke(id).into());
            }
        }
    }
}
