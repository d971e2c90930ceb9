//! A network in which a schedule decides the fate of each message. It never alters one.

use super::cluster::wait;
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::timeout;

/// The running nodes, and the rule for their messages. Its clones are the same network.
#[derive(Clone)]
pub(super) struct Network<N> {
    nodes: Arc<Mutex<BTreeMap<u64, N>>>,
    rule: Arc<Mutex<Rule>>,
}

type Rule = Box<dyn Fn(Message) -> Fate + Send>;

/// The connection between two nodes. With `to` unset, it is the factory of a node's connections.
pub(super) struct Connection<N> {
    network: Network<N>,
    from: u64,
    to: u64,
}

/// A request from one node to another.
#[derive(Clone, Copy)]
pub(super) struct Message {
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) kind: Kind,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Vote,
    /// `AppendEntries`, with the index of its last entry and the leader's commit index.
    Append {
        last: Option<u64>,
        commit: Option<u64>,
    },
    Snapshot,
}

#[derive(Clone, Copy)]
pub(super) enum Fate {
    Delivered,
    /// The request takes this many milliseconds.
    Delayed(u64),
    /// The request arrives, but its response does not. The sender retries without a backoff.
    ResponseLost,
    /// The request does not arrive. The sender backs off.
    Unreachable,
}

/// The error of a request, as openraft distinguishes them.
pub(super) enum Failure {
    Network(io::Error),
    Unreachable(io::Error),
}

impl<N: Clone> Network<N> {
    pub(super) fn new() -> Self {
        Self { nodes: Arc::default(), rule: Arc::new(Mutex::new(Box::new(|_| Fate::Delivered))) }
    }

    pub(super) fn route(&self, rule: impl Fn(Message) -> Fate + Send + 'static) {
        *self.rule.lock().unwrap() = Box::new(rule);
    }

    pub(super) fn node(&self, id: u64) -> Option<N> {
        self.nodes.lock().unwrap().get(&id).cloned()
    }

    pub(super) fn insert(&self, id: u64, node: N) {
        self.nodes.lock().unwrap().insert(id, node);
    }

    pub(super) fn remove(&self, id: u64) {
        self.nodes.lock().unwrap().remove(&id);
    }

    pub(super) fn factory(&self, from: u64) -> Connection<N> {
        Connection { network: self.clone(), from, to: 0 }
    }
}

impl<N: Clone> Connection<N> {
    pub(super) fn to(&self, to: u64) -> Self {
        Self { network: self.network.clone(), from: self.from, to }
    }

    /// Lets the receiver handle a request, if the rule allows it.
    pub(super) async fn send<T, E: ToString, F: Future<Output = Result<T, E>>>(
        &self,
        kind: Kind,
        handle: impl FnOnce(N) -> F,
    ) -> Result<T, Failure> {
        let unreachable = |why: &str| Failure::Unreachable(io::Error::other(why));
        let fate = self.network.rule.lock().unwrap()(Message { from: self.from, to: self.to, kind });
        match fate {
            Fate::Delivered | Fate::ResponseLost => {}
            Fate::Delayed(milliseconds) => wait(milliseconds).await,
            Fate::Unreachable => return Err(unreachable("the network is partitioned")),
        }
        let node = self.network.node(self.to).ok_or_else(|| unreachable("the node is down"))?;
        // A node that crashes meanwhile never responds.
        let response = timeout(Duration::from_secs(1), handle(node)).await.map_err(|_| unreachable("timeout"))?;
        let response = response.map_err(|error| unreachable(&error.to_string()))?;
        if let Fate::ResponseLost = fate {
            // Retries that take no time would stop the clock.
            wait(1).await;
            return Err(Failure::Network(io::Error::other("the response is lost")));
        }
        Ok(response)
    }
}

impl Message {
    /// Returns whether both ends are among these nodes.
    pub(super) fn is_within(self, nodes: &[u64]) -> bool {
        nodes.contains(&self.from) && nodes.contains(&self.to)
    }

    /// Returns whether this is an `AppendEntries` without entries after this index.
    pub(super) fn appends_up_to(self, index: u64) -> bool {
        matches!(self.kind, Kind::Append { last, .. } if last <= Some(index))
    }

    /// Returns whether this tells the receiver that the entry at this index is committed.
    pub(super) fn commits(self, index: u64) -> bool {
        matches!(self.kind, Kind::Append { commit, .. } if commit >= Some(index))
    }
}
