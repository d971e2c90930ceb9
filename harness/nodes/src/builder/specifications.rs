//! The methods that state what the nodes must do.

use super::{Nodes, set_once};
use crate::checker::own::Kind;
use crate::checker::{Purpose, Specification, commitment, leaders, lock, log, own, reads, typed};
use crate::test::Test;
use crate::{LockState, Phase, Transaction};
use stateright::Model;
use std::fmt::Debug;
use std::sync::Arc;

/// # Specifications
///
/// A test has at most one of `replicated_log`, `consensus`, `atomic_commitment` and `lock`. The closures that read a node
/// are called after its `outgoing`.
impl<N: 'static, S> Nodes<N, S> {
    /// Requires `agreement`, `validity` and `no lost decision`, and after the faults `progress` and `catching up`.
    ///
    /// - `propose` gets a new value: 1, 2 and so on. A node may ignore it, for example if it does not lead.
    /// - `decided` returns all values that the node has decided, in order, including those in a snapshot. Omit the
    ///   protocol's own entries. After a restart, the list may begin shorter. A client that learns nothing returns an
    ///   empty one.
    pub fn replicated_log(
        self,
        propose: impl Fn(&mut N, u64) + Send + Sync + 'static,
        decided: impl Fn(&mut N) -> Vec<u64> + Send + Sync + 'static,
    ) -> Self {
        self.with(log::specification(Arc::new(propose), Arc::new(decided), false))
    }

    /// Like [`Self::replicated_log`], for a protocol that decides a single value.
    pub fn consensus(
        self,
        propose: impl Fn(&mut N, u64) + Send + Sync + 'static,
        decided: impl Fn(&mut N) -> Option<u64> + Send + Sync + 'static,
    ) -> Self {
        let as_log = move |node: &mut N| decided(node).into_iter().collect();
        self.with(log::specification(Arc::new(propose), Arc::new(as_log), true))
    }

    /// Also requires `at most once`: that no value is in the log twice. Many protocols leave that to their clients.
    pub fn at_most_once(mut self) -> Self {
        self.test.log.is_at_most_once = true;
        self
    }

    /// Requires `catching up` also after the last request: every member learns the whole log. Some protocols notice a
    /// gap only at a later entry, so by default that gets a warning.
    pub fn catches_up_without_requests(mut self) -> Self {
        self.test.log.catches_up_without_requests = true;
        self
    }

    /// Returns the nodes that must catch up with the log, if not all do. The node with the longest log is asked.
    #[track_caller]
    pub fn members(mut self, members: impl Fn(&mut N) -> Vec<usize> + Send + Sync + 'static) -> Self {
        set_once(&mut self.test.log.members, "`members`", Arc::new(move |node| members(typed(node))));
        self
    }

    /// Requires `one leader per term`. It also lets the search aim faults at elections, and requests at leaders.
    pub fn leaders(
        self,
        term: impl Fn(&mut N) -> u64 + Send + Sync + 'static,
        is_leader: impl Fn(&mut N) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.with(leaders::specification(Arc::new(term), Arc::new(is_leader)))
    }

    /// Requires `fresh reads` of a log: a read sees every value that any node had decided when it began.
    ///
    /// - `begin` gets the ID of a new read, which the node may ignore.
    /// - `answers` takes the node's new answers. Each has the ID, and the number of decided values that the read saw.
    pub fn reads(
        self,
        begin: impl Fn(&mut N, u64) + Send + Sync + 'static,
        answers: impl Fn(&mut N) -> Vec<(u64, usize)> + Send + Sync + 'static,
    ) -> Self {
        self.with(reads::specification(Arc::new(begin), Arc::new(answers)))
    }

    /// Requires `AC1 agreement`, `AC2 stability` and `AC3 commit validity`, and after the faults `AC4 non-triviality`
    /// and `AC5 termination`.
    ///
    /// - `begin` asks a node to coordinate a transaction, and returns its participants. It returns none if it declines.
    /// - `phases` returns the node's phase in transactions, by their IDs. It may omit those that have not changed since
    ///   its last call, but after a restart it must list those that the storage shows as prepared or committed. A
    ///   participant that never lists a commit again has lost it.
    pub fn atomic_commitment(
        self,
        begin: impl Fn(&mut N, Transaction) -> Vec<usize> + Send + Sync + 'static,
        phases: impl Fn(&mut N) -> Vec<(u64, Phase)> + Send + Sync + 'static,
    ) -> Self {
        self.with(commitment::specification(Arc::new(begin), Arc::new(phases)))
    }

    /// Requires `mutual exclusion` and `rising tokens`, and after the faults `progress`: each node gets the lock.
    ///
    /// - `acquire` is called only while a node is idle. Its random number below 1,024 can choose the mode.
    /// - `release` is called only while it holds the lock.
    /// - `state` returns what the node would tell its application now, and is called at any time. With a lease, it must
    ///   read the clock.
    pub fn lock(
        self,
        acquire: impl Fn(&mut N, u64) + Send + Sync + 'static,
        release: impl Fn(&mut N) + Send + Sync + 'static,
        state: impl Fn(&mut N) -> LockState + Send + Sync + 'static,
    ) -> Self {
        self.with(lock::specification(Arc::new(acquire), Arc::new(release), Arc::new(state)))
    }

    /// Adds a call that any node may get until the faults end, such as a snapshot or a change of members. It gets a
    /// random number below 1,024.
    pub fn call(self, name: &str, call: impl Fn(&mut N, u64) + Send + Sync + 'static) -> Self {
        self.with(own::call(name, Arc::new(call)))
    }

    /// Requires that a condition holds whenever no node is in the middle of a batch. A node that is down is `None`.
    #[track_caller]
    pub fn invariant(self, name: &str, holds: impl Fn(&[Option<&N>]) -> bool + Send + Sync + 'static) -> Self {
        self.with(own::condition(name, Kind::Invariant, Arc::new(holds)))
    }

    /// Requires that a condition becomes true after the faults end, and stays so for two longest timeouts.
    #[track_caller]
    pub fn eventually(self, name: &str, holds: impl Fn(&[Option<&N>]) -> bool + Send + Sync + 'static) -> Self {
        self.with(own::condition(name, Kind::Eventually, Arc::new(holds)))
    }

    /// Makes the test *vacuous* unless a condition holds at some time in some run.
    pub fn sometimes(self, name: &str, holds: impl Fn(&[Option<&N>]) -> bool + Send + Sync + 'static) -> Self {
        self.with(own::condition(name, Kind::Sometimes, Arc::new(holds)))
    }

    /// Requires that the nodes follow a model. `model` gets [`Start::nodes`](crate::Start::nodes), and `actions` takes
    /// the actions that a node has performed since the last call.
    ///
    /// Each action must be enabled, or the rule `model` is broken. The model's properties are judged like
    /// [`Self::invariant`] and [`Self::sometimes`], and its `eventually` properties must hold once in each run. A run
    /// that leaves its boundary makes the test *incomplete*. The model is never searched, so it needs no bounds.
    ///
    /// `actions` is also called if a node crashes before its `outgoing`. Those actions may or may not have had their
    /// effect. If such crashes leave more than 32 possible states, the model stops judging that run. A pass says so.
    pub fn model<M>(
        self,
        model: impl Fn(usize) -> M + Send + Sync + 'static,
        actions: impl Fn(&mut N) -> Vec<M::Action> + Send + Sync + 'static,
    ) -> Self
    where
        M: Model<State: Debug, Action: Debug + PartialEq> + 'static,
    {
        self.with(crate::checker::model::specification(model, Arc::new(actions)))
    }

    fn with(mut self, specification: Specification) -> Self {
        self.test.specifications.push(specification);
        self
    }
}

/// Refuses specifications that do not fit together.
#[track_caller]
pub(super) fn validate(test: &Test) {
    let all = &test.specifications;
    let count = |purpose| all.iter().filter(|specification| specification.purpose == purpose).count();
    assert!(
        count(Purpose::Decisions) <= 1,
        "a test can have only one of `replicated_log`, `consensus`, `atomic_commitment` and `lock`"
    );
    assert!(count(Purpose::Leaders) <= 1, "a test can have only one `leaders`");
    assert!(count(Purpose::Reads) <= 1, "a test can have only one `reads`");

    let has_log_option = test.log.is_at_most_once || test.log.catches_up_without_requests || test.log.members.is_some();
    assert!(
        test.has_log() || !(has_log_option || count(Purpose::Reads) > 0),
        "`catches_up_without_requests`, `reads`, `members` and `at_most_once` need `replicated_log` or `consensus`"
    );

    // A pin refers to a call by its name.
    for call in all.iter().filter(|specification| specification.purpose == Purpose::Call) {
        let name = &call.name;
        assert!(all.iter().filter(|other| other.name == *name).count() == 1, "the name {name:?} is used twice");
    }
}
