//! Failover of a lock's master and of a transaction's coordinator, driven by a failure detector that may be wrong.
//!
//! Sources: Burrows, *The Chubby Lock Service for Loosely-Coupled Distributed Systems* (OSDI 2006), sections 2.4 and
//! 2.9 (sequencers, fail-overs); Gray and Lamport, *Consensus on Transaction Commit* (TODS 2006), section 4
//! (replicating the decision); Chandra and Toueg, *Unreliable Failure Detectors for Reliable Distributed Systems* (JACM
//! 1996), section 2 (the mistakes of a detector); Ongaro's thesis (2014), section 3.3 (terms reveal a deposed leader).
//!
//! The model composes specifications, not algorithms. The failure detector eventually suspects a crashed process, and
//! may suspect a running one within a budget. The replicated log is a single sequence of entries; once a new master has
//! begun its term, the log refuses entries of earlier terms. The lock in the log refines
//! [`mutual_exclusion`](proofmark_model_problems::mutual_exclusion), and the participants refine
//! [`transaction_commit`](proofmark_model_problems::transaction_commit).
//!
//! The model omits replication and leader election (see `paxos` and `raft`), and how suspicions arise (see
//! `failure-detector`). Only the master, a lock's holder and a participant that has not voted can be suspected, since
//! suspecting another process has no effect until it is one of those. A suspicion is never withdrawn, which would be
//! equivalent to not acting on it. Appends are not lost, since their sender would repeat them under the same number.
//! Other messages stay in a set, so any may be lost, delayed or duplicated. A participant's whole state is durable.

mod catalogue;
mod clients;
mod nodes;
mod picture;
mod properties;
mod refinement;
mod scene;

pub use catalogue::Bug;

use proofmark_model_parts::{Few, Map, guards, small};
use proofmark_model_problems::transaction_commit::Phase;
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{BitSet, Model, Property};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct Failover {
    /// Number of nodes that may be the master, at most [`MOST_NODES`].
    pub nodes: usize,
    /// Number of clients that use the lock; 0 omits the lock.
    pub clients: usize,
    /// Number of participants of the transaction; 0 omits the transaction.
    pub participants: usize,
    /// Maximum number of requests for the lock.
    pub requests: u8,
    /// Maximum number of suspicions of a running process.
    pub wrong: u8,
    /// Maximum number of crashes.
    pub crashes: u8,
    /// The bug.
    pub bug: Option<Bug>,
}

/// Maximum number of nodes.
pub const MOST_NODES: usize = 3;
/// Maximum number of clients.
pub const MOST_CLIENTS: usize = 3;

/// The variables.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct State {
    /// State that results from the replicated log.
    pub log: Log,
    /// Local state of each node.
    pub nodes: [Node; MOST_NODES],
    /// Phase of each client.
    pub doing: Map<Doing, u32>,
    /// The sequencer of the last grant that each client has accepted.
    pub sequencer: Map<Option<u8>, u32>,
    /// Messages: the grants that node `n` has announced to client `c`, at [`of_holding`] of `3 n + c`.
    pub granted: BitSet<3>,
    /// Messages: the grants that clients have released, at [`of_holding`].
    pub released: BitSet,
    /// The sequencer and the client of the last operation that the resource has accepted.
    pub resource: Option<(u8, u8)>,
    /// Whether the resource has accepted an operation after one with a later sequencer, or after another client's with
    /// the same sequencer: a history variable.
    pub overtaken: bool,
    /// Phase of each participant.
    pub phases: Map<Phase, u32>,
    /// Messages: the participants that have voted yes.
    pub yes: Few,
    /// Messages: the participants that have voted no.
    pub no: Few,
    /// Messages: the outcomes that each coordinator has announced, at [`of_outcome`].
    pub outcomes: Few,
    /// Processes that have crashed and not restarted.
    pub down: BitSet,
    /// Suspected processes: the master, until another takes over; a client, until its lock is revoked; a participant.
    pub suspected: BitSet,
    /// Number of requests for the lock so far.
    pub asked: u8,
    /// Number of wrong suspicions so far.
    pub wrong: u8,
    /// Number of crashes so far.
    pub crashed: u8,
}

/// State that results from the replicated log. Nothing in it is ever lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Log {
    /// The last term that has begun.
    pub term: u8,
    /// The master of `term`.
    pub master: u8,
    /// The lock: the sequencer of each client that holds it.
    pub sequencer: Map<Option<u8>, u32>,
    /// The last sequencer that was given out.
    pub last: Option<u8>,
    /// The sequencers of the grants that were revoked after a suspicion: a history variable.
    pub revoked: BitSet,
    /// The latest decision on the transaction.
    pub decision: Option<Decision>,
}

/// State of a node. A crash loses all of it but `append`, which is in flight to the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Node {
    /// The term in which the node believes that it is the master, or 0.
    pub term: u8,
    /// Whether it has read the log since that term began.
    pub read: bool,
    /// The holder of the lock, as far as it knows.
    pub holder: Option<u8>,
    /// The last sequencer that was given out, as far as it knows.
    pub last: Option<u8>,
    /// The decision, as far as it knows.
    pub decision: Option<Decision>,
    /// The entry that it has sent to the log, and the term in which it did.
    pub append: Option<(u8, Entry)>,
}

/// An entry of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Entry {
    /// The client is granted the lock with this sequencer.
    Grant(u8, u8),
    /// The client has released the lock.
    Release(u8),
    /// The client's lock is revoked.
    Revoke(u8),
    /// The transaction is decided.
    Decide(Decision),
}

/// Outcome of the transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Decision {
    /// The transaction commits.
    Commit,
    /// The transaction aborts.
    Abort,
}

/// Phase of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Doing {
    /// The client needs no lock.
    Idle,
    /// The client has requested the lock.
    Asking,
    /// The client believes that it holds the lock.
    Holding,
}

/// A process that may crash or be suspected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Who {
    /// A node.
    Node(usize),
    /// A client.
    Client(usize),
    /// A participant.
    Participant(usize),
}

/// The actions. A process's own state determines its candidates; the guards are conditions on the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// The failure detector suspects a process, which is wrong unless that is down.
    Suspect(Who),
    /// A node begins a term in the log.
    TakeOver(usize),
    /// A node that has begun a term reads the log.
    ReadLog(usize),
    /// A master sends an entry to the log.
    Propose(usize, Entry),
    /// The log appends the entry that a node has sent, and the node learns of that.
    Append(usize),
    /// The log refuses the entry, and the node learns that it has been deposed.
    Refuse(usize),
    /// A master tells a client that it holds the lock.
    TellGrant(usize, usize),
    /// A master, as the coordinator, announces the outcome.
    TellOutcome(usize, Decision),
    /// A client asks for the lock.
    Ask(usize),
    /// A client receives a grant with this sequencer.
    Hold(usize, u8),
    /// The resource accepts an operation of a client that believes it holds the lock.
    Operate(usize),
    /// A client releases the lock.
    Release(usize),
    /// A participant votes yes.
    Prepare(usize),
    /// A participant votes no and aborts.
    ChooseToAbort(usize),
    /// A participant learns the outcome.
    Learn(usize, Decision),
    /// A process crashes.
    Crash(Who),
    /// A node restarts with no state, or a participant restarts from its disk.
    Restart(Who),
}

guards! {
    Failover, Never:
    /// The master is suspected, or is this node itself after a restart.
    MasterSuspected = "master-suspected",
    /// The master has read the log since its term began.
    LogRead = "log-read",
    /// As far as the master knows, the lock is free.
    LockFree = "lock-free",
    /// The client has requested the lock.
    Asked = "asked",
    /// The holder has released its current grant.
    GivenBack = "given-back",
    /// The client that holds the lock is suspected.
    HolderSuspected = "holder-suspected",
    /// Every participant has voted yes.
    EveryVoteYes = "every-vote-yes",
    /// A participant has voted no or is suspected.
    RefusedOrSuspected = "refused-or-suspected",
    /// The entry has the log's current term.
    TermCurrent = "term-current",
    /// The entry has an earlier term than the log.
    TermPast = "term-past",
    /// The master has seen the grant in the log.
    GrantOnRecord = "grant-on-record",
    /// The master has seen the decision in the log.
    DecisionOnRecord = "decision-on-record",
    /// A master has announced this grant to the client.
    GrantTold = "grant-told",
    /// The sequencer is greater than any that the client has had.
    NewToClient = "new-to-client",
    /// The resource has accepted no operation with a later sequencer.
    SequencerNotPast = "sequencer-not-past",
    /// The participant that votes yes has neither voted nor decided yet.
    WorkingToPrepare = "working-to-prepare",
    /// The participant that votes no has neither voted nor decided yet.
    WorkingToAbort = "working-to-abort",
    /// A coordinator has announced this outcome.
    OutcomeTold = "outcome-told",
    /// A process that acts or crashes is up.
    Up = "up",
    /// The restarting process is down.
    Down = "down",
}

impl Failover {
    #[inline]
    fn require_up(&self, s: &State, who: Who) -> Result<(), Guard> {
        self.require(!s.down.contains(who.number()), Guard::Up)
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Suspect(who) => Ok(Self::suspect(s, who)),
            Action::TakeOver(n) => self.take_over(s, n),
            Action::ReadLog(n) => self.read_log(s, n),
            Action::Propose(n, entry) => self.propose(s, n, entry),
            Action::Append(n) => self.append(s, n),
            Action::Refuse(n) => self.refuse(s, n),
            Action::TellGrant(n, c) => self.tell_grant(s, n, c),
            Action::TellOutcome(n, decision) => self.tell_outcome(s, n, decision),
            Action::Ask(c) => self.ask(s, c),
            Action::Hold(c, sequencer) => self.hold(s, c, sequencer),
            Action::Operate(c) => self.operate(s, c),
            Action::Release(c) => self.release(s, c),
            Action::Prepare(p) => self.prepare(s, p),
            Action::ChooseToAbort(p) => self.choose_to_abort(s, p),
            Action::Learn(p, decision) => self.learn(s, p, decision),
            Action::Crash(who) => self.crash(s, who),
            Action::Restart(who) => self.restart(s, who),
        }
    }
}

/// Candidate actions.
impl Failover {
    /// Returns the processes whose suspicion would have an effect. A running one may be suspected while the budget
    /// lasts.
    fn suspicions(&self, s: &State) -> impl Iterator<Item = Who> {
        let open = |&p: &usize| s.log.decision.is_none() && s.phases.get(p) == Phase::Working;
        let master = [Who::Node(s.log.master.into())].into_iter();
        let holders = (0..self.clients).filter(|&c| s.log.sequencer.get(c).is_some()).map(Who::Client);
        let voters = (0..self.participants).filter(open).map(Who::Participant);
        let may = |who: &Who| {
            let wrong = !s.down.contains(who.number());
            !s.suspected.contains(who.number()) && (!wrong || s.wrong < self.wrong)
        };
        master.chain(holders).chain(voters).filter(may)
    }

    /// Returns the maximum number of terms. Each term after the first needs a wrong suspicion or a crash, so this
    /// limits only mutants.
    fn terms(&self) -> u8 {
        1 + self.wrong + self.crashes
    }

    fn of_node(&self, s: &State, n: usize, actions: &mut Vec<Action>) {
        let node = &s.nodes[n];
        if s.log.term < self.terms() && node.term != s.log.term {
            actions.push(Action::TakeOver(n));
        }
        if node.append.is_some() {
            actions.extend([Action::Append(n), Action::Refuse(n)]);
        }
        if node.term == 0 {
            return;
        }
        if !node.read {
            actions.push(Action::ReadLog(n));
        }
        for c in 0..self.clients {
            actions.push(Action::TellGrant(n, c));
        }
        if self.participants > 0 {
            actions.extend(Decision::ALL.map(|decision| Action::TellOutcome(n, decision)));
        }
        if node.append.is_none() {
            self.entries(node).for_each(|entry| actions.push(Action::Propose(n, entry)));
        }
    }

    /// Returns the entries that a master may write; it does not repeat those that it knows to be in effect.
    fn entries(&self, node: &Node) -> impl Iterator<Item = Entry> {
        let room = node.last.is_none_or(|last| last < MOST_SEQUENCER - MOST_NODES as u8);
        let next = node.last.map_or(0, |last| last + 1);
        let grants = (0..self.clients as u8).filter(move |_| room).map(move |c| Entry::Grant(c, next));
        let ends = node.holder.into_iter().flat_map(|c| [Entry::Release(c), Entry::Revoke(c)]);
        let open = self.participants > 0 && node.decision.is_none();
        let decides = Decision::ALL.into_iter().filter(move |_| open).map(Entry::Decide);
        grants.chain(ends).chain(decides)
    }

    fn of_client(&self, s: &State, c: usize, actions: &mut Vec<Action>) {
        match s.doing.get(c) {
            Doing::Idle if s.asked < self.requests => actions.push(Action::Ask(c)),
            Doing::Holding => actions.extend([Action::Operate(c), Action::Release(c)]),
            _ => {}
        }
        let given = s.log.last.map_or(0, |last| last + 1);
        actions.extend((0..=given).map(|sequencer| Action::Hold(c, sequencer)));
    }

    /// Returns the processes that restart after a crash.
    fn restarting(&self) -> impl Iterator<Item = Who> + use<> {
        (0..self.nodes).map(Who::Node).chain((0..self.participants).map(Who::Participant))
    }

    fn suspects_participant(&self, s: &State) -> bool {
        (0..self.participants).any(|p| s.suspected.contains(Who::Participant(p).number()))
    }

    /// Returns a node that has announced this grant to the client.
    fn teller(&self, s: &State, c: usize, sequencer: u8) -> Option<usize> {
        (0..self.nodes).find(|n| s.granted.contains(of_holding(MOST_CLIENTS * n + c, sequencer)))
    }

    /// Returns a node that has announced this outcome.
    fn announcer(&self, s: &State, decision: Decision) -> Option<usize> {
        (0..self.nodes).find(|&n| s.outcomes.contains(of_outcome(n, decision)))
    }

    /// Returns the holders of the lock according to the log.
    pub(self) fn holders(&self, s: &State) -> impl Iterator<Item = usize> {
        let held = s.log.sequencer;
        (0..self.clients).filter(move |&c| held.get(c).is_some())
    }
}

/// The greatest sequencer that a state can hold.
const MOST_SEQUENCER: u8 = 13;

/// Returns the index of a message about a grant.
pub const fn of_holding(who: usize, sequencer: u8) -> usize {
    16 * who + sequencer as usize
}

/// Returns the index of a coordinator's message about the outcome.
pub const fn of_outcome(n: usize, decision: Decision) -> usize {
    2 * n + decision as usize
}

impl Node {
    /// Returns the node's state after it has read the log.
    fn knowing(self, log: &Log) -> Self {
        let clients = (0_u8..).take(MOST_CLIENTS);
        let of = |c: &u8| log.sequencer.get(usize::from(*c));
        let holder = clients.filter(|c| of(c).is_some()).max_by_key(of);
        Self { read: true, holder, last: log.last, decision: log.decision, ..self }
    }
}

impl Decision {
    /// Both decisions.
    pub const ALL: [Self; 2] = [Self::Commit, Self::Abort];

    const fn phase(self) -> Phase {
        match self {
            Decision::Commit => Phase::Committed,
            Decision::Abort => Phase::Aborted,
        }
    }

    /// Returns the name, in lower case.
    pub const fn name(self) -> &'static str {
        match self {
            Decision::Commit => "commit",
            Decision::Abort => "abort",
        }
    }
}

impl Doing {
    /// Returns the name, in lower case.
    pub const fn name(self) -> &'static str {
        match self {
            Doing::Idle => "idle",
            Doing::Asking => "asking",
            Doing::Holding => "holding",
        }
    }
}

small!(Doing, 2 bits: 0 => Idle, 1 => Asking, _ => Holding);

impl Who {
    /// Returns the index of the process in `down` and `suspected`.
    pub(self) const fn number(self) -> usize {
        match self {
            Who::Node(n) => n,
            Who::Client(c) => 8 + c,
            Who::Participant(p) => 16 + p,
        }
    }
}

impl Action {
    /// Returns the process that takes the action; `None` for the log and for a detector.
    fn actor(self) -> Option<Who> {
        match self {
            Action::Suspect(_) | Action::Append(_) | Action::Refuse(_) => None,
            Action::TakeOver(n)
            | Action::ReadLog(n)
            | Action::Propose(n, _)
            | Action::TellGrant(n, _)
            | Action::TellOutcome(n, _) => Some(Who::Node(n)),
            Action::Ask(c) | Action::Hold(c, _) | Action::Operate(c) | Action::Release(c) => Some(Who::Client(c)),
            Action::Prepare(p) | Action::ChooseToAbort(p) | Action::Learn(p, _) => Some(Who::Participant(p)),
            Action::Crash(who) | Action::Restart(who) => Some(who),
        }
    }
}

impl Model for Failover {
    type State = State;
    type Action = Action;

    /// Node 0 is the master of the first term, in which nothing has been written.
    fn init_states(&self) -> Vec<State> {
        let mut nodes = [Node::default(); MOST_NODES];
        nodes[0] = Node { term: 1, read: true, ..Node::default() };
        let log =
            Log { term: 1, master: 0, sequencer: Map::default(), last: None, revoked: BitSet::new(), decision: None };
        vec![State {
            log,
            nodes,
            doing: Map::default(),
            sequencer: Map::default(),
            granted: BitSet::new(),
            released: BitSet::new(),
            resource: None,
            overtaken: false,
            phases: Map::default(),
            yes: Few::NONE,
            no: Few::NONE,
            outcomes: Few::NONE,
            down: BitSet::new(),
            suspected: BitSet::new(),
            asked: 0,
            wrong: 0,
            crashed: 0,
        }]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        actions.extend(self.suspicions(s).map(Action::Suspect));
        (0..self.nodes).for_each(|n| self.of_node(s, n, actions));
        (0..self.clients).for_each(|c| self.of_client(s, c, actions));
        for p in 0..self.participants {
            actions.extend([Action::Prepare(p), Action::ChooseToAbort(p)]);
            actions.extend(Decision::ALL.map(|decision| Action::Learn(p, decision)));
        }
        if s.crashed < self.crashes {
            let clients = (0..self.clients).map(Who::Client);
            actions.extend(clients.chain(self.restarting()).map(Action::Crash));
        }
        if self.crashes > 0 {
            actions.extend(self.restarting().map(Action::Restart));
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
    ModelEntry::of::<Failover>()
}
