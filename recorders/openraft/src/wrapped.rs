//! Wrappers of what a program gives to `Raft::new`. Each version of openraft has its own traits for them.

use crate::recorder::{Entry, Read, Recorder};
use std::fmt::Display;
use std::sync::Arc;

/// The network of a node, which records its messages.
pub struct Network<N> {
    pub(crate) inner: N,
    pub(crate) recorder: Recorder,
}

#[cfg(any(feature = "storage-v2", feature = "v0_10"))]
/// The log of a node, which records what it stores.
pub struct LogStore<S> {
    pub(crate) inner: S,
    pub(crate) recorder: Recorder,
}

/// The state machine of a node, which records what it applies.
pub struct StateMachine<S> {
    pub(crate) inner: S,
    pub(crate) recorder: Recorder,
    digest: Digest<S>,
}

#[cfg(all(feature = "v0_9", not(feature = "storage-v2")))]
/// The storage of a node in one part, for openraft 0.9 without `storage-v2`. Give it to `Adaptor::new`.
pub type Storage<S> = StateMachine<S>;

/// A running node, which records the requests that it receives. It has the methods of `Raft` that handle them.
#[derive(Clone)]
pub struct Server<R> {
    pub(crate) raft: R,
    pub(crate) recorder: Recorder,
}

type Digest<S> = Arc<dyn Fn(&S) -> String + Send + Sync>;

impl Recorder {
    /// Wraps a clone of the `Raft` of the node, for the code that handles requests of other nodes. Only nodes that are
    /// recorded [separately](Self::separate) need this.
    pub fn server<R>(&self, raft: R) -> Server<R> {
        Server { raft, recorder: self.clone() }
    }

    /// Wraps the network of the node.
    pub fn network<N>(&self, network: N) -> Network<N> {
        Network { inner: network, recorder: self.clone() }
    }

    #[cfg(any(feature = "storage-v2", feature = "v0_10"))]
    /// Wraps the log of the node.
    pub fn log<S>(&self, log: S) -> LogStore<S> {
        LogStore { inner: log, recorder: self.clone() }
    }

    /// Wraps the state machine of the node. The digest is a hash of its state, which must be the same on every node.
    pub fn state_machine<S, D: Display>(
        &self,
        machine: S,
        digest: impl Fn(&S) -> D + Send + Sync + 'static,
    ) -> StateMachine<S> {
        let digest = Arc::new(move |machine: &S| digest(machine).to_string());
        StateMachine { inner: machine, recorder: self.clone(), digest }
    }

    #[cfg(all(feature = "v0_9", not(feature = "storage-v2")))]
    /// Wraps the storage of the node. The digest is a hash of its state machine, which must be the same on every node.
    pub fn storage<S, D: Display>(&self, storage: S, digest: impl Fn(&S) -> D + Send + Sync + 'static) -> Storage<S> {
        self.state_machine(storage, digest)
    }
}

impl<S> StateMachine<S> {
    /// Notes the last entry that the state machine of a starting node contains. See [`Recorder::finds_machine`].
    pub(crate) fn finds(&self, last: Option<Entry>, other: &[Read]) {
        if !self.recorder.has_started() {
            self.recorder.finds_machine(last.map(|last| (last, (self.digest)(&self.inner))), other);
        }
    }

    /// Records that all entries up to an index are applied.
    pub(crate) fn applied(&self, index: Option<u64>) {
        if let Some(index) = index {
            self.recorder.applied(index, &(self.digest)(&self.inner));
        }
    }
}
