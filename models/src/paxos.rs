//! Multi-decree Paxos: Lamport, *Paxos Made Simple* (2001), section 3. Each slot of a log is one instance of consensus.
//! A distinguished proposer asks for promises once for all slots, and fills gaps with no-ops.
//!
//! Every server is an acceptor, and the first ones are also proposers and replicas. The roles are adapted from van
//! Renesse and Altinbuken, *Paxos Made Moderately Complex* (2015), where replicas assign the slots. Quorums are those
//! of Howard, Malkhi and Spiegelman, *Flexible Paxos* (OPODIS 2016). Disks and checkpoints are adapted from Chandra,
//! Griesemer and Redstone, *Paxos Made Live* (PODC 2007), sections 5.1 and 5.5. The README lists the differences.
//!
//! The basic protocol is in `proposers.rs`, `acceptors.rs` and `replicas.rs`, where extensions are marked. In the
//! rules, `a` is an acceptor, `p` a proposer, `r` a replica, `b` a ballot and `v` a value. The model omits:
//!
//! - Lost, repeated and reordered messages. A message stays in the set of sent messages, so it may be received at any
//!   time, repeatedly or never.
//! - Rejections and timeouts, since a proposer may begin a higher ballot at any time.
//! - Leases and changes of membership.
//! - The delay of the answer when a replica catches up, or an acceptor confirms a read. Question and answer are one
//!   step, since a delayed answer carries no more information than one that arrives at once.
//!
//! It refines [`replicated_log`](proofmark_model_problems::replicated_log).

mod acceptors;
mod bounds;
mod catalogue;
mod clients;
mod faults;
mod mutants;
mod picture;
mod properties;
mod proposers;
mod record;
mod refinement;
mod replicas;
mod scene;

pub use mutants::Bug;
pub use record::{Log, Phase, Promises, Proposer, Read, Record, Replica, StateMachine, Vote};

use proofmark_model_parts::{Few, guards, mutate};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{BitSet, Model, Property};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a feature that is there or not")]
pub struct Paxos {
    /// Number of servers, at most [`MOST_SERVERS`]; each is an acceptor.
    pub servers: usize,
    /// Number of servers, from the first, that are proposers. Ballot `b` is that of proposer `b % proposers`.
    pub proposers: usize,
    /// Number of servers, from the first, that are replicas.
    pub replicas: usize,
    /// Number of ballots, at most [`MOST_BALLOTS`], from 0.
    pub ballots: usize,
    /// Number of slots of the log, at most [`MOST_SLOTS`].
    pub slots: usize,
    /// Number of clients' commands, at most [`MOST_COMMANDS`], from 1; 0 is [`NO_OP`].
    pub commands: usize,
    /// Number of promises that a leader needs.
    pub prepare_quorum: usize,
    /// Number of acceptors that choose a value.
    pub accept_quorum: usize,
    /// Maximum number of crashes.
    pub crashes: u8,
    /// Durability of an acceptor's writes.
    pub disk: Disk,
    /// Whether one server may lose its disk in a crash.
    pub disk_loss: bool,
    /// Whether commands are submitted and forwarded to the proposers. If not, every proposer has them from the start.
    pub forwarding: bool,
    /// Whether checkpoints are written and the log is trimmed.
    pub trimming: bool,
    /// Whether clients read.
    pub reads: bool,
    /// The bug.
    pub bug: Option<Bug>,
}

/// Durability of an acceptor's writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disk {
    /// At once.
    Synchronous,
    /// A write is durable, and acknowledged, once it is synced.
    Asynchronous,
}

/// The most servers that the model can have.
pub const MOST_SERVERS: usize = 4;
/// The most ballots.
pub const MOST_BALLOTS: usize = 4;
/// The most slots.
pub const MOST_SLOTS: usize = 3;
/// The most commands.
pub const MOST_COMMANDS: usize = 3;
/// The value that a leader puts where it finds a gap.
pub const NO_OP: u8 = 0;

/// The variables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// Durable record of each acceptor.
    pub disk: [Record; MOST_SERVERS],
    /// Record of each acceptor, including unsynced writes.
    pub memory: [Record; MOST_SERVERS],
    /// Messages: the ballots that have begun (1a). The set also stands for the ballots on the proposers' disks.
    pub prepares: Few,
    /// Messages: the promises.
    pub promises: Promises,
    /// Messages: the accept requests (2a).
    pub accepts: BitSet,
    /// Messages: the votes of each acceptor (2b).
    pub accepted: [BitSet; MOST_SERVERS],
    /// The proposers.
    pub proposers: [Proposer; MOST_SERVERS],
    /// The replicas.
    pub replicas: [Replica; MOST_SERVERS],
    /// The state machine of each replica.
    pub machines: [StateMachine; MOST_SERVERS],
    /// The commands that clients have submitted.
    pub submitted: Few,
    /// The commands that each proposer has been sent.
    pub arrived: [Few; MOST_SERVERS],
    /// The read that is under way: clients read one after the other.
    pub read: Option<Read>,
    /// History: whether a read has missed a slot that was applied before it began.
    pub stale: bool,
    /// The servers that have crashed and not restarted.
    pub down: Few,
    /// Number of crashes so far.
    pub crashed: u8,
    /// The server whose disk was lost, which is neither acceptor nor proposer any more.
    pub lost: Few,
    /// The slots that had a proposal when that disk was lost. Only [`Bug::RebuildsByWatching`] uses them.
    pub begun: Few,
}

impl State {
    /// Returns the current read, unless it is this server's.
    fn read_elsewhere(&self, server: usize) -> Option<Read> {
        self.read.filter(|read| usize::from(read.server) != server)
    }
}

/// The actions. A server comes before a ballot, a slot or a value, in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// The ballot's proposer asks for promises: phase 1a.
    Prepare(u8),
    /// The acceptor promises the ballot, for all slots: phase 1b.
    Promise(usize, u8),
    /// The promises of these acceptors make the ballot's proposer the leader.
    BecomeLeader(u8, Few),
    /// The leader proposes again what a promise reports for the slot: phase 2a.
    Adopt(u8, usize, u8),
    /// The leader proposes a no-op for a slot before one that is reported: phase 2a.
    FillGap(u8, usize),
    /// The leader proposes a command for the next slot: phase 2a.
    Propose(u8, usize, u8),
    /// The acceptor accepts the ballot's value for the slot: phase 2b.
    Accept(usize, u8, usize, u8),
    /// The acceptor's writes become durable, and are acknowledged.
    Sync(usize),
    /// The replica learns that the value is chosen for the slot.
    Learn(usize, usize, u8),
    /// The replica learns the slot's value from another replica.
    CatchUp(usize, usize, usize),
    /// The replica applies the slot.
    Apply(usize, usize),
    /// The replica writes down all that it has applied.
    Checkpoint(usize),
    /// The server trims its log by a slot.
    Trim(usize),
    /// A client submits the command.
    Submit(u8),
    /// The command is sent on to the proposer.
    Forward(u8, usize),
    /// A client asks the leader for a read.
    BeginRead(usize),
    /// The acceptor confirms to the leader that it has promised no later ballot.
    Confirm(usize),
    /// The leader answers the read.
    ServeRead(usize),
    /// A server stops, and loses what is not on disk.
    Crash(usize),
    /// A server starts again from its disk.
    Restart(usize),
    /// A server stops, and its disk is lost.
    LoseDisk(usize),
}

guards! {
    Paxos:
    /// The proposer has begun neither the ballot nor a later one.
    BallotUnused = "ballot-unused",
    /// The ballot has begun.
    PrepareSent = "prepare-sent",
    /// `b > maxBal[a]`.
    AbovePromise = "above-promise",
    /// The proposer waits for promises of the ballot.
    Preparing = "preparing",
    /// Every member of the quorum has promised the ballot.
    QuorumPromised = "quorum-promised",
    /// The proposer leads the ballot.
    Leading = "leading",
    /// The leader has proposed nothing for the slot.
    NothingProposed = "nothing-proposed",
    /// No member of the leader's quorum has trimmed the slot.
    NotKnownTrimmed = "not-known-trimmed",
    /// The value has the highest ballot among those that the quorum reports for the slot.
    HighestAccepted = "highest-accepted",
    /// The quorum reports no vote for the slot, but one for a later slot.
    Gap = "gap",
    /// The quorum reports no vote for the slot or for any later one.
    BeyondReports = "beyond-reports",
    /// The leader has proposed something for every earlier slot.
    InOrder = "in-order",
    /// The leader has not proposed the command yet.
    NotInLog = "not-in-log",
    /// The leader has received the command.
    CommandArrived = "command-arrived",
    /// The value was proposed for the slot in the ballot.
    AcceptSent = "accept-sent",
    /// `b >= maxBal[a]`.
    NotBelowPromise = "not-below-promise",
    /// The acceptor has not trimmed the slot.
    NotTrimmed = "not-trimmed",
    /// A quorum has accepted the value for the slot, in one ballot.
    QuorumAccepted = "quorum-accepted",
    /// The replica has not applied the slot.
    NotApplied = "not-applied",
    /// The other replica knows the slot's chosen value.
    OtherKnows = "other-knows",
    /// The replica knows the slot's chosen value.
    Learned = "learned",
    /// The slot is the next one that the replica must apply.
    NextToApply = "next-to-apply",
    /// The slot is in every replica's checkpoint.
    AppliedEverywhere = "applied-everywhere",
    /// A client has submitted the command.
    Submitted = "submitted",
    /// The confirming acceptor has promised no later ballot.
    StillFollows = "still-follows",
    /// Enough acceptors have confirmed the leader that no prepare quorum can have promised a later ballot before the
    /// read began.
    QuorumConfirmed = "quorum-confirmed",
    /// The leader has applied every slot that it had proposed, or had to propose, when the read began.
    InProgressApplied = "in-progress-applied",
    /// A process that acts or crashes is up.
    Up = "up",
    /// The restarting process is down.
    Down = "down",
    /// A server that votes or asks for votes still has the disk with its promises and votes.
    HasItsDisk = "has-its-disk",
}

impl Paxos {
    /// Returns the proposer that owns a ballot.
    pub fn owner(&self, ballot: u8) -> usize {
        usize::from(ballot) % self.proposers
    }

    /// The ballots, from the least.
    fn all_ballots(&self) -> impl Iterator<Item = u8> + use<> {
        (0_u8..).take(self.ballots)
    }

    /// The commands, from the least.
    fn all_commands(&self) -> impl Iterator<Item = u8> + use<> {
        (1_u8..).take(self.commands)
    }

    /// The no-op and the commands.
    fn all_values(&self) -> impl Iterator<Item = u8> + use<> {
        (0_u8..).take(self.values())
    }

    /// Returns the values that are chosen for the slot, in any ballot.
    pub fn chosen(&self, s: &State, slot: usize) -> Few {
        let is_chosen = |&v: &u8| self.all_ballots().any(|b| self.is_chosen_in(s, b, slot, v));
        self.all_values().filter(is_chosen).map(usize::from).collect()
    }

    /// Returns whether ballot `b` has chosen `v` for the slot: an accept quorum has accepted that proposal (*Paxos Made
    /// Simple*, section 2.2).
    #[inline]
    fn is_chosen_in(&self, s: &State, b: u8, slot: usize, v: u8) -> bool {
        (0..self.servers).filter(|&a| self.is_accepted(s, a, b, slot, v)).count() >= self.accept_quorum
    }

    /// Every ballot with every slot.
    fn all_places(&self) -> impl Iterator<Item = (u8, usize)> + use<> {
        let slots = self.slots;
        self.all_ballots().flat_map(move |b| (0..slots).map(move |slot| (b, slot)))
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Prepare(b) => self.prepare(s, b),
            Action::Promise(a, b) => self.promise(s, a, b),
            Action::BecomeLeader(b, quorum) => self.become_leader(s, b, quorum),
            Action::Adopt(b, slot, v) => self.adopt(s, b, slot, v),
            Action::FillGap(b, slot) => self.fill_gap(s, b, slot),
            Action::Propose(b, slot, c) => self.propose(s, b, slot, c),
            Action::Accept(a, b, slot, v) => self.accept(s, a, b, slot, v),
            Action::Sync(a) => self.sync(s, a),
            Action::Learn(r, slot, v) => self.learn(s, r, slot, v),
            Action::CatchUp(r, other, slot) => self.catch_up(s, r, other, slot),
            Action::Apply(r, slot) => self.apply(s, r, slot),
            Action::Checkpoint(r) => self.checkpoint(s, r),
            Action::Trim(a) => self.trim(s, a),
            Action::Submit(c) => Ok(State { submitted: s.submitted.with(c.into()), ..*s }),
            Action::Forward(c, p) => self.forward(s, c, p),
            Action::BeginRead(p) => self.begin_read(s, p),
            // Without a read, no leader waits for confirmations.
            Action::Confirm(a) => s.read.map_or(Err(Guard::Leading), |read| self.confirm(s, read, a)),
            Action::ServeRead(_) => s.read.map_or(Err(Guard::Leading), |read| self.serve_read(s, read)),
            Action::Crash(server) => self.crash(s, server),
            Action::Restart(server) => self.restart(s, server),
            Action::LoseDisk(server) => self.lose_disk(s, server),
        }
    }

    /// Lists the candidate actions of the basic protocol.
    fn ballots_and_slots(&self, actions: &mut Vec<Action>) {
        let mut quorum_size = self.prepare_quorum;
        mutate!(self, SmallPrepareQuorum => quorum_size = self.servers - self.accept_quorum);

        for b in self.all_ballots() {
            actions.push(Action::Prepare(b));
            actions.extend((0..self.servers).map(|a| Action::Promise(a, b)));
            actions.extend(Few::of_size(quorum_size, self.servers).map(|quorum| Action::BecomeLeader(b, quorum)));
            for slot in 0..self.slots {
                actions.push(Action::FillGap(b, slot));
                actions.extend(self.all_commands().map(|c| Action::Propose(b, slot, c)));
                for v in self.all_values() {
                    actions.push(Action::Adopt(b, slot, v));
                    actions.extend((0..self.servers).map(|a| Action::Accept(a, b, slot, v)));
                }
            }
        }

        for r in 0..self.replicas {
            for slot in 0..self.slots {
                actions.extend(self.all_values().map(|v| Action::Learn(r, slot, v)));
                let others = (0..self.replicas).filter(|other| *other != r);
                actions.extend(others.map(|other| Action::CatchUp(r, other, slot)));
                actions.push(Action::Apply(r, slot));
            }
        }
    }

    /// Lists the candidate actions of a server's upkeep, without writes that would not change the disk.
    fn upkeep(&self, s: &State, actions: &mut Vec<Action>) {
        if self.disk == Disk::Asynchronous {
            let behind = |a: &usize| s.disk[*a] != s.memory[*a];
            actions.extend((0..self.servers).filter(behind).map(Action::Sync));
        }
        if self.trimming {
            let news = |r: &usize| s.replicas[*r].applied != s.replicas[*r].checkpoint;
            actions.extend((0..self.replicas).filter(news).map(Action::Checkpoint));
            let holds = |a: &usize| usize::from(s.memory[*a].floor) < self.slots;
            actions.extend((0..self.servers).filter(holds).map(Action::Trim));
        }
        if self.crashes > 0 {
            let may_crash = if s.crashed < self.crashes { self.servers } else { 0 };
            actions.extend((0..may_crash).map(Action::Crash));
            if self.disk_loss && s.lost.is_empty() {
                actions.extend((0..may_crash).map(Action::LoseDisk));
            }
            actions.extend((0..self.servers).map(Action::Restart));
        }
    }

    /// Lists the candidate actions of the clients. They submit each command once, and their reads do not overlap.
    fn asked_by_clients(&self, s: &State, actions: &mut Vec<Action>) {
        if self.forwarding {
            for c in self.all_commands() {
                if !s.submitted.contains(c.into()) {
                    actions.push(Action::Submit(c));
                }

                // A command is forwarded again and again, until every proposer has it.
                let has_command = |p: usize| s.arrived[p].contains(c.into());
                mutate!(self, ForwardsOnce if (0..self.proposers).any(has_command) => continue);
                actions.extend((0..self.proposers).filter(|&p| !has_command(p)).map(|p| Action::Forward(c, p)));
            }
        }

        if self.reads && s.read.is_none() {
            actions.extend((0..self.proposers).map(Action::BeginRead));
        }
        if let Some(read) = s.read {
            actions.extend((0..self.servers).filter(|&a| !read.confirmed.contains(a)).map(Action::Confirm));
            actions.push(Action::ServeRead(read.server.into()));
        }
    }
}

impl Model for Paxos {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let mut first = State::default();
        if !self.forwarding {
            first.submitted = self.all_commands().map(usize::from).collect();
            first.arrived[..self.proposers].fill(first.submitted);
        }
        vec![first]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        self.ballots_and_slots(actions);
        self.upkeep(s, actions);
        self.asked_by_clients(s, actions);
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
    ModelEntry::of::<Paxos>()
}
