//! Multi-Paxos with snapshots and reconfiguration: Lamport, *Paxos Made Simple* (2001), section 3; quorums as in
//! Howard, Malkhi and Spiegelman, *Flexible Paxos* (2016); stop signs as in Lamport, Malkhi and Zhou, *Reconfiguring a
//! State Machine* (2010).
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! `actions/consensus.rs` has the basic protocol, and can be read without the extensions next to it.
//!
//! Unlike in the model `paxos`, each action reads and changes one server, and logs have no fixed size. So single steps
//! of an implementation can be compared with it, also in long runs.
//!
//! A message may arrive at any time, repeatedly or never. One message of an implementation stands for several here.
//!
//! Left out: timeouts, pre-votes and leadership transfer, since any server may begin a ballot at any time; flow
//! control, since any message may be lost; the list of learners, since every server accepts and learns.
//!
//! It refines [`replicated_log`](proofmark_model_problems::replicated_log).

#![forbid(unsafe_code)]

mod actions;
mod catalogue;
mod chosen;
mod describe;
mod messages;
mod mutants;
mod picture;
mod properties;
mod server;

pub use messages::{Body, Count, Message, Messages};
pub use mutants::Bug;
pub use server::{Ballot, Configuration, Record, Role, Server, Slot, Value, Vote};

use proofmark_model_parts::{Few, guards, mutate};
use proofmark_model_problems::replicated_log::{MOST_SERVERS, Prefix};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{Model, Property};
use std::sync::Arc;

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct MultiPaxos {
    /// Number of servers, at most 5.
    pub servers: usize,
    /// Number of servers, the first ones, that vote at first.
    pub voters: usize,
    /// Number of servers, the first ones, that begin ballots.
    pub proposers: usize,
    /// Number of voters that choose a value. Without it, both quorums are majorities.
    pub accept_quorum: Option<usize>,
    /// The last slot for which a leader proposes a new command or stop sign.
    pub slots: Slot,
    /// The limits of a behaviour.
    pub budget: Budget,
    /// Whether servers take steps while their disks sync.
    pub async_disk: bool,
    /// Whether servers replace slots by snapshots.
    pub trimming: bool,
    /// Whether messages that no server can use any more are removed. That only saves states.
    pub prunes: bool,
    /// The bug.
    pub bug: Option<Bug>,
}

/// Numbers of events in a behaviour.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Budget {
    /// Ballots.
    pub ballots: u8,
    /// Commands, which are numbered from 1 as they are proposed.
    pub commands: u8,
    /// New stop signs.
    pub changes: u8,
    /// Rounds of reads.
    pub reads: u8,
    /// Crashes.
    pub crashes: u8,
}

/// The variables.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    /// The servers.
    pub servers: Vec<Arc<Server>>,
    /// The messages that were sent.
    pub network: Messages,
    /// The events so far.
    pub spent: Budget,
    history: History,
}

impl State {
    /// Returns whether server `i` has ever learned another value for the slot.
    fn has_learned_other(&self, i: usize, slot: Slot, value: Value) -> bool {
        self.history.learned[i].get(usize::from(slot) - 1).is_some_and(|learned| learned != value.code())
    }
}

/// Variables that only properties read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct History {
    /// The values that each server has ever learned, by [`Value::code`].
    learned: [Prefix; MOST_SERVERS],
    /// For each server with a read, the most slots that any server had learned when it began.
    due: [u8; MOST_SERVERS],
}

/// An action, with the server that takes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Action(pub usize, pub Step);

/// The steps of a server. All but `Promise` use only messages of the ballot that it has promised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Phase 1a: the server begins its ballot of the next round.
    Prepare,
    /// Phase 1b: the server promises a ballot, and reports its votes.
    Promise(Ballot),
    /// The candidate becomes the leader with the promises of these voters, and proposes the values that they report.
    BecomeLeader(Few),
    /// Phase 2a: the leader proposes a value for the next slot.
    Propose(Value),
    /// The leader sends all of its messages again.
    Heartbeat,
    /// Phase 2b: the server votes for a proposal.
    Accept(Slot, Value),
    /// The server reports the ballot that it has promised, and the slot up to which it has accepted.
    Answer,
    /// The leader learns from a quorum that the next slot is chosen.
    Choose,
    /// A follower learns from the leader that the next slot is chosen.
    Learn,
    /// The server replaces one more slot by a snapshot.
    Trim,
    /// The server continues from the leader's snapshot.
    Restore(Slot, Configuration),
    /// The leader begins a round of reads.
    BeginRead,
    /// The server confirms the leader's round of reads.
    Confirm,
    /// The leader answers the reads.
    ServeRead,
    /// The server gives up its ballot.
    StepDown,
    /// The server syncs its disk, and sends the messages that have waited for that.
    Sync,
    /// The server records on its disk that one more slot is chosen.
    SaveChosen,
    /// The server crashes, and loses its unsynced state.
    Crash,
    /// The server restarts.
    Restart,
}

guards! {
    MultiPaxos, Never:
    /// The server has promised no higher ballot.
    NotBelowPromise = "not-below-promise",
    /// The candidate's own ballot is durable.
    BallotDurable = "ballot-durable",
    /// A prepare quorum of the candidate's voters has promised.
    QuorumPromised = "quorum-promised",
    /// Each promise reports every slot that the candidate does not know to be chosen.
    AllReported = "all-reported",
    /// The leader has proposed no stop sign.
    NotStopping = "not-stopping",
    /// An accept quorum of the leader's voters has the slot on disk.
    QuorumAccepted = "quorum-accepted",
    /// The leader has announced that the slot is chosen.
    Announced = "announced",
    /// The server has voted for the slot in the leader's ballot.
    VotedInBallot = "voted-in-ballot",
    /// The server knows that the slot is chosen.
    KnownChosen = "known-chosen",
    /// An accept quorum has confirmed the round of reads.
    QuorumConfirmed = "quorum-confirmed",
    /// The slots that the leader has recovered are chosen.
    RecoveredChosen = "recovered-chosen",
}

impl MultiPaxos {
    /// Returns the configuration before the first stop sign.
    pub fn first(&self) -> Configuration {
        Configuration { number: 0, slot: 0, voters: Few::below(self.voters) }
    }

    /// Returns the number of voters that must accept a value to choose it.
    fn accept_size(&self, voters: Few) -> usize {
        self.accept_quorum.map_or(voters.len() / 2 + 1, |size| size.min(voters.len()))
    }

    /// Returns the number of promises that a leader needs. Every prepare quorum must intersect every accept quorum.
    fn prepare_size(&self, voters: Few) -> usize {
        let accept = self.accept_size(voters);
        let mut size = if self.accept_quorum.is_some() { voters.len() + 1 - accept } else { accept };
        mutate!(self, SmallPrepareQuorum => size = voters.len() - accept);
        size
    }

    /// Lists the candidates for the steps of a server that is up.
    fn steps(&self, s: &State, server: &Server, mut add: impl FnMut(Step)) {
        let own: &[_] = match server.role {
            Role::Follower => &[Step::Prepare, Step::Learn, Step::Confirm],
            Role::Candidate => &[Step::Prepare, Step::StepDown],
            Role::Leader { .. } => &[Step::Heartbeat, Step::Choose, Step::BeginRead, Step::ServeRead, Step::StepDown],
        };
        own.iter()
            .chain(&[Step::Answer, Step::Trim, Step::Sync, Step::SaveChosen, Step::Crash])
            .for_each(|step| add(*step));

        if server.role == Role::Candidate {
            let voters = server.configuration().voters;
            let quorums = Few::of_size(self.prepare_size(voters), self.servers);
            quorums.filter(|quorum| quorum.union(voters) == voters).for_each(|quorum| add(Step::BecomeLeader(quorum)));
        } else if server.leads() {
            add(Step::Propose(Value::Command(s.spent.commands + 1)));
            if s.spent.changes < self.budget.changes {
                let number = server.configuration().number + 1;
                let slot = server.accepted() + 1;
                let stop = |mask| Value::Stop(Configuration { number, slot, voters: Few::of_mask(mask) });
                (1..1 << self.servers).for_each(|mask| add(Step::Propose(stop(mask))));
            }
        }

        for message in s.network.iter() {
            let is_for_it = message.ballot == server.memory.promised && server.role == Role::Follower;
            match message.body {
                Body::Prepare => add(Step::Promise(message.ballot)),
                Body::Proposal(slot, value) if is_for_it => add(Step::Accept(slot, value)),
                Body::Snapshot(slot, base) if is_for_it => add(Step::Restore(slot, base)),
                Body::Snapshot(slot, base) => mutate!(self, LearnsWithoutPromise => add(Step::Restore(slot, base))),
                _ => {}
            }
        }
    }
}

impl Model for MultiPaxos {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let memory = Record { base: self.first(), ..Record::default() };
        let servers = std::iter::repeat_n(Arc::new(Server { memory, ..Server::default() }), self.servers).collect();
        vec![State { servers, network: Messages::default(), spent: Budget::default(), history: History::default() }]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        for (i, server) in s.servers.iter().enumerate() {
            if server.down {
                actions.push(Action(i, Step::Restart));
            } else {
                self.steps(s, server, |step| actions.push(Action(i, step)));
            }
        }
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states(self)
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<MultiPaxos>()
}
