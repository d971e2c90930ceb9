//! The methods that state what the nodes must do.

use super::Nodes;
use crate::nodes::checker::own::Kind;
use crate::nodes::checker::{Purpose, Specification, commitment, leaders, lock, log, own, reads, typed};
use crate::nodes::test::Test;
use crate::nodes::{LockState, Phase, Transaction};
use proofmark_base::set_once;
use stateright::Model;
use std::fmt::Debug;
use std::sync::Arc;

/// # Specifications
///
/// A test has at most one of `replicated_log`, `consensus`, `atomic_commitment` and `lock`. The closures that read a node
/// are called after its `outgoing`.
impl<N: 'static, S> Nodes<N, S> {
    /// Requires `agreement`, `validity` and `no lost decision`, and after the faults `progress` and `catching up`. By
    /// default, a minority of the nodes may [stay down](Self::tolerated_failures).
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
        self.with(log::specification(Arc::new(propose), Arc::new(decided)))
    }

    /// Like [`Self::replicated_log`], for a protocol that decides a single value.
    pub fn consensus(
        mut self,
        propose: impl Fn(&mut N, u64) + Send + Sync + 'static,
        decided: impl Fn(&mut N) -> Option<u64> + Send + Sync + 'static,
    ) -> Self {
        let as_log = move |node: &mut N| decided(node).into_iter().collect();
        self.test.log.is_single = true;
        self.with(log::specification(Arc::new(propose), Arc::new(as_log)))
    }

    /// Also requires `at most once`: that no value is in the log twice. Many protocols leave that to their clients.
    pub fn at_most_once(mut self) -> Self {
        self.test.log.is_at_most_once = true;
        self
    }

    /// Requires `catching up` also after the last request: every member learns the whole log. This is the default.
    pub fn catches_up_without_requests(mut self) -> Self {
        self.test.log.catches_up_without_requests = Some(true);
        self
    }

    /// Requires `catching up` only while proposals continue, for a protocol that notices a missing entry only at a
    /// later one. In an idle cluster, a member may then lack decided values for ever.
    pub fn needs_requests_to_catch_up(mut self) -> Self {
        self.test.log.catches_up_without_requests = Some(false);
        self
    }

    /// Returns the nodes that must catch up with the log, if not all do. The node with the longest log is asked.
    ///
    /// The quorums are then unknown, so also state [which nodes may stay down](Self::may_stay_down).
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
    ///
    /// ```
    /// # use {proofmark_testing::nodes::{Fault, Network, Nodes, Start}, std::mem::take};
    /// struct Replica { start: Start, log: Vec<u64>, answers: Vec<(u64, usize)>, outbox: Vec<(usize, u64)> }
    ///
    /// // Node 0 decides each value, and sends it to the others. Any node answers a read from its own log.
    /// // So a follower's read can be stale, and the test fails with "The nodes violate `fresh reads`".
    /// # let test = || {
    /// Nodes::new(
    ///     Network::Reliable,
    ///     |start, _: &mut ()| Replica { start, log: Vec::new(), answers: Vec::new(), outbox: Vec::new() },
    ///     |replica| take(&mut replica.outbox),
    ///     |replica, _, value| replica.log.push(value),
    /// )
    /// .without([Fault::Restart, Fault::Reordering])
    /// .tolerated_failures(|_| 0)
    /// .replicated_log(
    ///     |replica, value| {
    ///         if replica.start.id == 0 {
    ///             replica.log.push(value);
    ///             replica.outbox.extend((1..replica.start.nodes).map(|peer| (peer, value)));
    ///         }
    ///     },
    ///     |replica| replica.log.clone(),
    /// )
    /// .reads(|replica, id| replica.answers.push((id, replica.log.len())), |replica| take(&mut replica.answers))
    /// .assert_ok();
    /// # };
    /// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    /// # assert!(report.contains("The nodes violate `fresh reads`"), "{report}");
    /// ```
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
    ///
    /// ```
    /// # use proofmark_testing::nodes::{Fault, Network, Nodes, Phase, Transaction};
    /// # use std::{collections::BTreeMap, mem::take};
    /// #[derive(Clone, Debug)]
    /// enum Message { Prepare(Transaction), Vote(u64, bool), Outcome(u64, Phase) }
    ///
    /// /// A node of two-phase commit, without recovery.
    /// #[derive(Default)]
    /// struct Node {
    ///     id: usize,
    ///     votes: BTreeMap<u64, Vec<bool>>,
    ///     changes: Vec<(u64, Phase)>,
    ///     outbox: Vec<(usize, Message)>,
    /// }
    ///
    /// const PARTICIPANTS: [usize; 2] = [0, 1];
    ///
    /// fn begin(node: &mut Node, transaction: Transaction) -> Vec<usize> {
    ///     node.outbox.extend(PARTICIPANTS.map(|to| (to, Message::Prepare(transaction))));
    ///     PARTICIPANTS.to_vec()
    /// }
    ///
    /// fn receive(node: &mut Node, from: usize, message: Message) {
    ///     match message {
    ///         Message::Prepare(transaction) => {
    ///             let agrees = transaction.refuser != Some(node.id);
    ///             node.changes.push((transaction.id, if agrees { Phase::Prepared } else { Phase::Aborted }));
    ///             node.outbox.push((from, Message::Vote(transaction.id, agrees)));
    ///         }
    ///         Message::Vote(id, agrees) => {
    ///             let votes = node.votes.entry(id).or_default();
    ///             votes.push(agrees);
    ///             if votes.len() == PARTICIPANTS.len() {
    ///                 let outcome = if votes.contains(&false) { Phase::Aborted } else { Phase::Committed };
    ///                 node.outbox.extend(PARTICIPANTS.map(|to| (to, Message::Outcome(id, outcome))));
    ///             }
    ///         }
    ///         Message::Outcome(id, outcome) => node.changes.push((id, outcome)),
    ///     }
    /// }
    ///
    /// Nodes::new(
    ///     Network::Reliable,
    ///     |start, _: &mut ()| Node { id: start.id, ..Node::default() },
    ///     |node| take(&mut node.outbox),
    ///     receive,
    /// )
    /// .without([Fault::Restart])
    /// .atomic_commitment(begin, |node| take(&mut node.changes))
    /// #   .steps(5_000)
    /// .assert_ok();
    /// ```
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
    ///
    /// ```
    /// # use proofmark_testing::nodes::{Clock, Fault, LockState, Network, Nodes};
    /// # use std::{mem::take, time::Duration};
    /// const LEASE: Duration = Duration::from_secs(10);
    /// const MARGIN: Duration = Duration::from_secs(2);
    ///
    /// /// Node 0 grants leases to the others. `end` is the end of the lease that a node has granted or holds.
    /// struct Node { id: usize, clock: Clock, end: Option<Duration>, outbox: Vec<(usize, Duration)> }
    ///
    /// // A request has the client's time, and the grant repeats it. The client's lease counts from then.
    /// fn receive(node: &mut Node, from: usize, asked_at: Duration) {
    ///     if node.id > 0 {
    ///         node.end = Some(asked_at + LEASE);
    ///     } else if node.end.is_none() {
    ///         node.end = Some(node.clock.now() + LEASE + MARGIN);
    ///         node.outbox.push((from, asked_at));
    ///     }
    /// }
    ///
    /// fn state(node: &mut Node) -> LockState {
    ///     match node.end {
    ///         Some(end) if node.clock.now() < end => LockState::Exclusive(None),
    ///         _ => LockState::Idle,
    ///     }
    /// }
    ///
    /// let test = || {
    ///     Nodes::new(
    ///         Network::Datagrams,
    ///         |start, _: &mut ()| Node { id: start.id, clock: start.clock, end: None, outbox: Vec::new() },
    ///         |node| take(&mut node.outbox),
    ///         receive,
    ///     )
    ///     .sizes([1])
    ///     .clients(2)
    ///     .without([Fault::Restart])
    ///     .deadline(LEASE + MARGIN, |node| node.end, |node| node.end = None)
    ///     .lock(|node, _| node.outbox.push((0, node.clock.now())), |node| node.end = None, state)
    /// #   .steps(5_000)
    /// };
    ///
    /// // The margin covers this drift of the clocks.
    /// test().max_drift(0.1).assert_ok();
    ///
    /// // If a client's clock may stand still, the test fails with "The nodes violate `mutual exclusion`".
    /// # let test = || {
    /// test().assert_ok();
    /// # };
    /// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    /// # assert!(report.contains("The nodes violate `mutual exclusion`"), "{report}");
    /// ```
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
    ///
    /// ```
    /// # use proofmark_testing::nodes::{Network, Nodes, Start};
    /// /// A node that spreads the highest number it knows.
    /// struct Node { start: Start, highest: u64, outbox: Vec<(usize, u64)> }
    ///
    /// fn agree(nodes: &[Option<&Node>]) -> bool {
    ///     let running: Vec<_> = nodes.iter().flatten().collect();
    ///     running.windows(2).all(|pair| pair[0].highest == pair[1].highest)
    /// }
    ///
    /// Nodes::new(
    ///     Network::Datagrams,
    ///     |start, _: &mut ()| Node { start, highest: 0, outbox: Vec::new() },
    ///     |node| std::mem::take(&mut node.outbox),
    ///     |node, _, number| node.highest = node.highest.max(number),
    /// )
    /// .tick(1, |node| node.outbox.extend((0..node.start.nodes).map(|peer| (peer, node.highest))))
    /// .call("write", |node, random| node.highest = node.highest.max(random))
    /// .tolerated_failures(|nodes| nodes - 2)
    /// .eventually("the running nodes agree", agree)
    /// .sometimes("a node is down", |nodes| nodes.iter().any(Option::is_none))
    /// #   .steps(5_000)
    /// .assert_ok();
    /// ```
    #[track_caller]
    pub fn eventually(self, name: &str, holds: impl Fn(&[Option<&N>]) -> bool + Send + Sync + 'static) -> Self {
        self.with(own::condition(name, Kind::Eventually, Arc::new(holds)))
    }

    /// Makes the test *vacuous* unless a condition holds at some time in some run.
    pub fn sometimes(self, name: &str, holds: impl Fn(&[Option<&N>]) -> bool + Send + Sync + 'static) -> Self {
        self.with(own::condition(name, Kind::Sometimes, Arc::new(holds)))
    }

    /// Requires that the nodes follow a model. `model` gets [`Start::nodes`](crate::nodes::Start::nodes), and `actions` takes
    /// the actions that a node has performed since the last call.
    ///
    /// Each action must be enabled, or the rule `model` is broken. The model's properties are judged like
    /// [`Self::invariant`] and [`Self::sometimes`], and its `eventually` properties must hold once in each run. A run
    /// that leaves its boundary makes the test *incomplete*. The model is never searched, so it needs no bounds.
    ///
    /// `actions` is also called if a node crashes before its `outgoing`. Those actions may or may not have had their
    /// effect. If such crashes leave more than 32 possible states, the model stops judging that run. A pass says so.
    ///
    /// ```
    /// # use proofmark_testing::nodes::{Fault, Network, Nodes, Start};
    /// # use {stateright::Model, std::mem::take};
    /// /// A token ring of this size. The state is the holder, and an action is the node that takes the token.
    /// struct Ring(usize);
    ///
    /// impl Model for Ring {
    ///     type State = usize;
    ///     type Action = usize;
    ///
    ///     fn init_states(&self) -> Vec<usize> { vec![0] }
    ///     fn actions(&self, holder: &usize, takers: &mut Vec<usize>) { takers.push((holder + 1) % self.0) }
    ///     fn next_state(&self, _: &usize, taker: usize) -> Option<usize> { Some(taker) }
    /// }
    ///
    /// struct Node { start: Start, has_token: bool, actions: Vec<usize>, outbox: Vec<(usize, ())> }
    ///
    /// // The network duplicates the token, so the test fails with "The nodes violate `model`".
    /// # let test = || {
    /// Nodes::new(
    ///     Network::Datagrams,
    ///     |start, _: &mut ()| Node { has_token: start.id == 0, start, actions: Vec::new(), outbox: Vec::new() },
    ///     |node| take(&mut node.outbox),
    ///     |node, _, ()| {
    ///         node.has_token = true;
    ///         node.actions.push(node.start.id);
    ///     },
    /// )
    /// .without([Fault::Restart])
    /// .tick(1, |node| {
    ///     if take(&mut node.has_token) {
    ///         node.outbox.push(((node.start.id + 1) % node.start.nodes, ()));
    ///     }
    /// })
    /// .model(Ring, |node| take(&mut node.actions))
    /// .assert_ok();
    /// # };
    /// # let report = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    /// # assert!(report.contains("The nodes violate `model`"), "{report}");
    /// ```
    pub fn model<M>(
        self,
        model: impl Fn(usize) -> M + Send + Sync + 'static,
        actions: impl Fn(&mut N) -> Vec<M::Action> + Send + Sync + 'static,
    ) -> Self
    where
        M: Model<State: Debug, Action: Debug + PartialEq> + 'static,
    {
        self.with(crate::nodes::checker::model::specification(model, Arc::new(actions)))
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

    let has_log_option =
        test.log.is_at_most_once || test.log.catches_up_without_requests.is_some() || test.log.members.is_some();
    assert!(
        test.has_log() || !(has_log_option || count(Purpose::Reads) > 0),
        "`reads`, `members`, `at_most_once` and the options for catching up need `replicated_log` or `consensus`"
    );

    // A pin refers to a call by its name.
    for call in all.iter().filter(|specification| specification.purpose == Purpose::Call) {
        let name = &call.name;
        assert!(all.iter().filter(|other| other.name == *name).count() == 1, "the name {name:?} is used twice");
    }
}
