//! Paxos Commit: Gray and Lamport, *Consensus on Transaction Commit* (TODS 2006), section 4, the specification
//! `PaxosCommit` of its appendix (in tlaplus/Examples `transaction_commit`).
//!
//! Each resource manager has its own instance of Paxos, which chooses its vote. All instances share the acceptors. The
//! resource manager itself proposes in ballot 0, which needs no phase 1. The leader of a later ballot proposes the
//! value that phase 1 reports, or `Aborted` if there is none. The transaction commits if every instance chooses
//! `Prepared`.
//!
//! `actions.rs` has the specification's actions. Two constants switch on extensions:
//!
//! - `bundled`, in `bundling.rs`: phases 1a, 1b and 2a cover all instances at once.
//! - `crashes`, in `recovery.rs`: resource managers, acceptors and leaders crash.
//!
//! `message.rs` and `encoding.rs` pack the state into bits. The actions can be read without them.
//!
//! The model omits:
//!
//! - The request that begins the transaction and the paper's `Prepare` message, since a resource manager may prepare
//!   at any time.
//! - Leader election, since any number of leaders may act at once.
//! - Lost, repeated and reordered messages. A message stays in the set of sent messages, so it may be received at any
//!   time, repeatedly or never.
//! - Optimisations that change only the recipients of a message, such as sending phase 2b to the resource managers.
//! - Acceptors that share a node with a resource manager, since that changes only which processes crash together.
//!
//! It refines [`transaction_commit`](proofmark_model_problems::transaction_commit).

mod actions;
mod bundling;
mod catalogue;
mod encoding;
mod message;
mod picture;
mod properties;
mod recovery;
mod refinement;
mod scene;

pub use catalogue::Bug;
pub use message::{Message, Messages};

use proofmark_model_parts::{Few, Map, guards};
use proofmark_model_problems::transaction_commit::Phase;
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{BitSet, Model, Property};
use std::ops::Range;

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct PaxosCommit {
    /// Number of resource managers (participants). Each has its own instance of Paxos.
    pub managers: usize,
    /// Number of acceptors, the same in every instance.
    pub acceptors: usize,
    /// Number of ballots, from 0.
    pub ballots: u8,
    /// Whether phase 1 and phase 2a are for all instances at once.
    pub bundled: bool,
    /// Maximum number of crashes.
    pub crashes: u8,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables. `rm_state`, `val`, `mbal` and `bal` are on disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct State {
    /// `rmState`: the phase of each resource manager.
    pub rm_state: Map<Phase, u32>,
    /// `aState[rm][a].val`: each acceptor's last accepted value in each instance, indexed by [`PaxosCommit::place`].
    pub val: Map<Option<Vote>, u32>,
    /// `aState[rm][a].mbal`: the highest ballot in which the acceptor has promised or accepted.
    pub mbal: Map<u8>,
    /// `aState[rm][a].bal`: the highest ballot in which the acceptor has accepted a value.
    pub bal: Map<Option<u8>>,
    /// `msgs`: the messages that have been sent, numbered by [`PaxosCommit::number`].
    pub msgs: Messages,
    /// The nodes that have crashed and not restarted.
    pub down: BitSet,
    /// Number of crashes so far.
    pub crashed: u8,
}

/// The value of an instance: the vote of its resource manager.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Vote {
    /// The resource manager is prepared.
    Prepared,
    /// The resource manager has aborted, or a leader found no vote of it in phase 1.
    Aborted,
}

/// Content of a promise: the ballot and value that the acceptor accepted last, if any.
pub type Report = Option<(u8, Vote)>;

/// A process that takes actions and can crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Node {
    /// A resource manager.
    Manager(usize),
    /// An acceptor.
    Acceptor(usize),
    /// The leader of a ballot.
    Leader(u8),
}

/// The actions, named as in the specification. A set of instances has one member, or all of them with `bundled`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A resource manager prepares, and proposes `Prepared` in ballot 0 of its instance.
    RmPrepare(usize),
    /// A resource manager aborts spontaneously, and proposes `Aborted` in ballot 0 of its instance.
    RmChooseToAbort(usize),
    /// A resource manager is told to commit.
    RmRcvCommitMsg(usize),
    /// A resource manager is told to abort.
    RmRcvAbortMsg(usize),
    /// The leader of the ballot asks for promises in the instances.
    Phase1a(u8, Few),
    /// The acceptor promises the ballot in the instances.
    Phase1b(usize, u8, Few),
    /// The leader of the ballot proposes in the instances, based on the promises of this majority.
    Phase2a(u8, Few, Few),
    /// The acceptor accepts a proposal. The fields are the acceptor, the ballot, the instance and the value.
    Phase2b(usize, u8, usize, Vote),
    /// The leader of the ballot announces the commit. This is the first case of the specification's `Decide`.
    Commit(u8),
    /// The leader of the ballot announces the abort. This is the second case of `Decide`.
    Abort(u8),
    /// A node crashes.
    Crash(Node),
    /// A node restarts from its disk.
    Restart(Node),
}

guards! {
    PaxosCommit, Never:
    /// `rmState[rm] = "working"`, to prepare.
    WorkingToPrepare = "working-to-prepare",
    /// `rmState[rm] = "working"`, to abort.
    WorkingToAbort = "working-to-abort",
    /// `[type |-> "Commit"] \in msgs`.
    CommitSent = "commit-sent",
    /// `[type |-> "Abort"] \in msgs`.
    AbortSent = "abort-sent",
    /// `m.type = "phase1a"`, for some message of the ballot and the instance.
    PrepareSent = "prepare-sent",
    /// `aState[m.ins][acc].mbal < m.bal`.
    AbovePromise = "above-promise",
    /// `~\E m \in msgs : m.type = "phase2a"`, of the ballot and the instance.
    NothingProposed = "nothing-proposed",
    /// `\A ac \in MS : \E m \in mset : m.acc = ac`.
    MajorityPromised = "majority-promised",
    /// `m.type = "phase2a"`, for some message of the ballot, the instance and the value.
    AcceptSent = "accept-sent",
    /// `aState[m.ins][acc].mbal \leq m.bal`.
    NotBelowPromise = "not-below-promise",
    /// `\A rm \in RM : Decided(rm, "prepared")`.
    EveryInstancePrepared = "every-instance-prepared",
    /// `\E rm \in RM : Decided(rm, "aborted")`.
    SomeInstanceAborted = "some-instance-aborted",
    /// A process that acts or crashes is up.
    Up = "up",
    /// The restarting process is down.
    Down = "down",
}

impl PaxosCommit {
    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::RmPrepare(rm) => self.rm_prepare(s, rm),
            Action::RmChooseToAbort(rm) => self.rm_choose_to_abort(s, rm),
            Action::RmRcvCommitMsg(rm) => self.rm_rcv_commit_msg(s, rm),
            Action::RmRcvAbortMsg(rm) => self.rm_rcv_abort_msg(s, rm),
            Action::Phase1a(b, instances) => self.phase_1a_in_each(s, b, instances),
            Action::Phase1b(a, b, instances) => self.phase_1b_in_each(s, a, b, instances),
            Action::Phase2a(b, instances, majority) => self.phase_2a_in_each(s, b, instances, majority),
            Action::Phase2b(a, b, rm, vote) => self.phase_2b(s, a, b, rm, vote),
            Action::Commit(b) => self.decide_commit(s, b),
            Action::Abort(b) => self.decide_abort(s, b),
            Action::Crash(node) => self.crash(s, node),
            Action::Restart(node) => self.restart(s, node),
        }
    }
}

/// Queries of the constants and the messages.
impl PaxosCommit {
    /// Returns the size of a majority, the paper's `F + 1`.
    fn majority(&self) -> usize {
        self.acceptors / 2 + 1
    }

    fn majorities(&self) -> impl Iterator<Item = Few> {
        Few::of_size(self.majority(), self.acceptors)
    }

    /// Returns the last ballot. Its leader never crashes, since progress needs a running leader.
    fn last_ballot(&self) -> u8 {
        self.ballots - 1
    }

    /// Returns the ballots whose leaders may announce the outcome. All leaders see the same messages, so one is enough
    /// unless it can crash.
    fn announcers(&self) -> Range<u8> {
        if self.crashes > 0 { 0..self.ballots } else { 0..1 }
    }

    /// Returns the content of the acceptor's promise of the ballot, if it has made that promise.
    fn promise(&self, s: &State, rm: usize, a: usize, b: u8) -> Option<Report> {
        let accepted = (0..=b).flat_map(|c| Vote::ALL.map(|vote| Some((c, vote))));
        let reports = [None].into_iter().chain(accepted);
        reports.filter(|&report| self.is_sent(s, Message::Promise(rm, a, b, report))).max()
    }

    /// Returns the acceptors that have accepted the value in this ballot of the instance.
    fn accepted(&self, s: &State, rm: usize, b: u8, vote: Vote) -> Few {
        (0..self.acceptors).filter(|&a| self.is_sent(s, Message::Accepted(rm, a, b, vote))).collect()
    }

    /// Returns whether a majority has accepted the value in one ballot.
    pub fn is_chosen(&self, s: &State, rm: usize, vote: Vote) -> bool {
        (0..self.ballots).any(|b| self.is_chosen_in(s, rm, b, vote))
    }

    fn is_chosen_in(&self, s: &State, rm: usize, b: u8, vote: Vote) -> bool {
        self.accepted(s, rm, b, vote).len() >= self.majority()
    }
}

impl Vote {
    /// Both votes.
    pub const ALL: [Self; 2] = [Self::Prepared, Self::Aborted];

    /// Returns the specification's name for the vote.
    pub const fn name(self) -> &'static str {
        match self {
            Vote::Prepared => "prepared",
            Vote::Aborted => "aborted",
        }
    }
}

impl Action {
    /// Returns the node that takes the action.
    fn node(self) -> Node {
        match self {
            Action::RmPrepare(rm)
            | Action::RmChooseToAbort(rm)
            | Action::RmRcvCommitMsg(rm)
            | Action::RmRcvAbortMsg(rm) => Node::Manager(rm),
            Action::Phase1a(b, _) | Action::Phase2a(b, ..) | Action::Commit(b) | Action::Abort(b) => Node::Leader(b),
            Action::Phase1b(a, ..) | Action::Phase2b(a, ..) => Node::Acceptor(a),
            Action::Crash(node) | Action::Restart(node) => node,
        }
    }
}

impl Model for PaxosCommit {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        for rm in 0..self.managers {
            actions.extend([
                Action::RmPrepare(rm),
                Action::RmChooseToAbort(rm),
                Action::RmRcvCommitMsg(rm),
                Action::RmRcvAbortMsg(rm),
            ]);
            for a in 0..self.acceptors {
                let of_ballot = |b| Vote::ALL.map(|vote| Action::Phase2b(a, b, rm, vote));
                actions.extend((0..self.ballots).flat_map(of_ballot));
            }
        }
        for b in 1..self.ballots {
            for instances in self.bundles() {
                actions.push(Action::Phase1a(b, instances));
                actions.extend((0..self.acceptors).map(|a| Action::Phase1b(a, b, instances)));
                actions.extend(self.majorities().map(|majority| Action::Phase2a(b, instances, majority)));
            }
        }
        actions.extend(self.announcers().flat_map(|b| [Action::Commit(b), Action::Abort(b)]));
        if s.crashed < self.crashes {
            let leaders = (0..self.last_ballot()).map(Node::Leader);
            actions.extend(self.restartable().chain(leaders).map(Action::Crash));
        }
        if self.crashes > 0 {
            actions.extend(self.restartable().map(Action::Restart));
        }
    }

    #[inline]
    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.state_properties()
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<PaxosCommit>()
}
