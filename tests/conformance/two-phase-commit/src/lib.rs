//! Links the code `proofmark_protocols::two_phase` to the model `two-phase-commit`.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! The model describes one transaction, so each transaction for which the coordinator has asked for votes is compared
//! with its own instance of the model. `Transactions` maps the nodes' states to the variables below, and each event
//! to the model's actions. Node 0 is the coordinator, and participant `p` of the model is node `p + 1`.
//!
//! | model | implementation |
//! |---|---|
//! | `rm_state` | the participant's memory; its disk while it is down, or once it has forgotten the transaction |
//! | `tm_state` | the coordinator's memory; while it is down, its disk and the outcome that it has sent |
//! | `tm_prepared` | the yes votes in the coordinator's memory, which a crash erases; all once it has committed |
//! | `msgs` | the transaction's messages that were ever sent, and those that a durable record allows a node to send |
//! | `down` | the nodes that are down, once the transaction has begun |
//!
//! The disks keep all records, and so serve as the history of what nodes have forgotten. `compaction.rs` checks that a
//! node would behave the same on a compacted disk.

#![forbid(unsafe_code)]

mod bounds;
mod clients;
mod compaction;
mod mutants;

use clients::Store;
use proofmark_conform::cluster::{Cluster, Envelope, Event, Member, State, System};
use proofmark_conform::internal::SystemEntry;
use proofmark_conform::links::{self, CodeMutant, Linked};
use proofmark_conform::mapping::{Field, Mapping, Refines};
use proofmark_conform::sim::SimRng;
use proofmark_core::{NodeId, Wait};
use proofmark_model_problems::transaction_commit::Phase;
use proofmark_model_two_phase_commit::{self as model, Action};
use proofmark_protocols::Planted;
use proofmark_protocols::two_phase::{
    Bug, Config, CoordinatorConfig, Decision, Message, Node, ParticipantConfig, Record, Reply, Request, Timer,
    TransactionId,
};
use proofmark_vocabulary::{BitSet, Bound, Clause, Constant, ConstantError, Constants, Domain, Temporal, Value};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// The constants of a cluster, and the bug planted in its code or its model, if any.
#[derive(Clone, Debug)]
pub(crate) struct TwoPhase {
    participants: u16,
    transactions: u16,
    crashes: u32,
    /// The seed of the transactions' operations. With 0, all transactions use the same key of every participant.
    workload: u64,
    simulated: bool,
    bug: Option<Bug>,
    model_bug: Option<model::Bug>,
}

const COORDINATOR: NodeId = NodeId(0);

impl TwoPhase {
    fn planted(&self) -> Planted<Bug> {
        self.bug.map_or_else(Planted::none, Planted::some)
    }

    fn participants(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.participants).map(NodeId)
    }
}

impl System for TwoPhase {
    type Core = Node;
    type Bug = Bug;

    const NAME: &'static str = "two-phase-commit";
    const ABOUT: &'static str = "Two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, section 3): a \
                                 coordinator and participants that are small key-value stores.";
    const MUTANTS: &'static [CodeMutant<Bug>] = mutants::MUTANTS;

    fn constants() -> Vec<Constant> {
        let constant = |name, most, about| Constant { name, domain: Domain::Integer(0, most), about };
        vec![
            Constant { name: "participants", domain: Domain::Integer(1, 4), about: "how many participants there are" },
            constant("transactions", 1_000, "how many transactions clients submit"),
            constant("crashes", 1_000, "how many crashes there may be"),
            constant("workload", WORKLOADS, "the seed of the transactions' operations; 0 if all use the same key"),
            Constant {
                name: "simulated",
                domain: Domain::Boolean,
                about: "whether this is a simulated run, in which writes can be torn and clients may skip transactions",
            },
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        Ok(Self {
            participants: constants.number("participants") as u16,
            transactions: constants.number("transactions") as u16,
            crashes: constants.number("crashes") as u32,
            workload: constants.number("workload") as u64,
            simulated: constants.is("simulated"),
            bug,
            model_bug: None,
        })
    }

    fn configs(&self) -> Vec<Config> {
        let millis = |least, most| Wait { least: Duration::from_millis(least), most: Duration::from_millis(most) };
        let planted = self.planted();
        let coordinator =
            CoordinatorConfig { id: COORDINATOR, votes: millis(800, 1_600), resend: millis(300, 900), planted };
        let participant = ParticipantConfig { inquire: millis(200, 600), planted };
        let participants = self.participants().map(|_| Config::Participant(participant.clone()));
        [Config::Coordinator(coordinator)].into_iter().chain(participants).collect()
    }

    fn requests(&self) -> Vec<(NodeId, Request)> {
        let participants: Vec<_> = self.participants().collect();
        let work = clients::transactions(self.transactions, &participants, self.workload);
        (0..).zip(work).map(|(ticket, work)| (COORDINATOR, Request { ticket, work })).collect()
    }

    fn crashes(&self) -> u32 {
        self.crashes
    }

    fn is_simulated(&self) -> bool {
        self.simulated
    }

    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        let mut rng = SimRng::of(seed, "two-phase commit");
        let mut draw = |most| (1 + rng.below(most)).cast_signed();
        vec![
            ("participants", draw(3).into()),
            ("transactions", 10_i64.into()),
            ("crashes", 1_000_i64.into()),
            ("workload", draw(WORKLOADS as u64).into()),
            ("simulated", true.into()),
        ]
    }

    fn claims(&self) -> Vec<Temporal<Cluster<Self>>> {
        let refines = (0..self.transactions.into()).zip(REFINES);
        let refines = refines.map(|(index, name)| Temporal::refinement(name, Refines::instance(self.mapping(), index)));
        let mut claims: Vec<_> = refines.collect();

        claims.push(Temporal::always("a reported commit is durable", reported_commits_are_durable));
        claims.push(Temporal::always(IN_DOUBT_HOLD_LOCKS, in_doubt_hold_locks));
        claims.push(Temporal::always("a client gets at most one response", at_most_one_response));
        claims.push(Temporal::always("every decision is reported to its client", decisions_are_reported));
        claims.push(Temporal::always(WAITERS_HAVE_TIMERS, waiters_have_timers));
        if compaction::is_checked(self.bug) {
            claims.push(Temporal::always(compaction::PRESERVES_RECOVERY, compaction::preserves_recovery));
        }

        claims.push(Temporal::can("can report a commit to its client", |_, s: &State<Node>| reported_commits(s) > 0));
        claims.push(Temporal::can("can report an abort to its client", |_, s: &State<Node>| {
            reported_commits(s) < s.replies.len()
        }));

        if self.simulated {
            claims.extend(links::claims(self));
        }
        claims
    }

    fn clauses(&self, claim: &str, s: &State<Node>) -> Vec<Clause> {
        let each = |what: &str, holds: fn(&Member<Node>) -> bool| {
            let part =
                |(node, member): (usize, &Arc<Member<Node>>)| Clause::new(format!("node {node} {what}"), holds(member));
            s.nodes.iter().enumerate().map(part).collect()
        };
        match claim {
            IN_DOUBT_HOLD_LOCKS => {
                each("holds exactly the locks of its transactions in doubt", holds_locks_of_in_doubt)
            }
            WAITERS_HAVE_TIMERS => each("has a timer for everything that it awaits", has_timers_for_waits),
            compaction::PRESERVES_RECOVERY => compaction::clauses(self, s),
            _ => Vec::new(),
        }
    }

    fn file(&self) -> Option<&'static str> {
        Some(file!())
    }
}

/// Number of workloads, besides the one in which all transactions use the same key.
const WORKLOADS: i64 = u32::MAX as i64;

impl Linked for TwoPhase {
    type Mapping = Transactions;
    type Service = Store;

    fn mapping(&self) -> Transactions {
        let spec = model::TwoPhase { participants: self.participants.into(), crashes: true, bug: self.model_bug };
        Transactions { spec }
    }

    fn with_model_bug(self, bug: model::Bug) -> Self {
        Self { model_bug: Some(bug), ..self }
    }

    fn guards() -> Vec<(&'static str, [model::Bug; 2])> {
        let bugs = |&guard: &model::Guard| (guard.name(), [model::Bug::Drop(guard), model::Bug::Never(guard)]);
        model::Guard::ALL.iter().map(bugs).collect()
    }

    fn service(&self) -> Store {
        Store
    }

    fn answers(request: &Request, reply: &Reply) -> bool {
        request.ticket == reply.ticket
    }

    fn driven() -> Vec<(&'static str, Value)> {
        vec![("transactions", 2_i64.into()), ("crashes", 1_000_i64.into())]
    }

    fn sizes() -> &'static [&'static str] {
        &["participants", "transactions"]
    }
}

/// The names of the refinements, one for each transaction.
const REFINES: [&str; 3] = [
    "refines two-phase-commit",
    "refines two-phase-commit, second transaction",
    "refines two-phase-commit, third transaction",
];

const WAITERS_HAVE_TIMERS: &str = "every waiter has a timer";

/// The model has no locks, so this invariant checks them.
const IN_DOUBT_HOLD_LOCKS: &str = "exactly the transactions in doubt hold locks";

/// Returns the number of replies that report a commit.
fn reported_commits(s: &State<Node>) -> usize {
    s.replies.iter().filter(|(_, reply)| reply.committed.is_some()).count()
}

/// Returns whether the coordinator's disk has at least as many commits as were reported to clients.
fn reported_commits_are_durable(_: &Cluster<TwoPhase>, s: &State<Node>) -> bool {
    let is_commit = |record: &&Record| matches!(record, Record::Committed { .. });
    reported_commits(s) <= s.node(COORDINATOR).disk.iter().filter(is_commit).count()
}

/// Returns whether no request has two replies.
fn at_most_one_response(_: &Cluster<TwoPhase>, s: &State<Node>) -> bool {
    let tickets: BTreeSet<_> = s.replies.iter().map(|(_, reply)| reply.ticket).collect();
    tickets.len() == s.replies.len()
}

/// Returns whether each request is undecided or has a reply. A crash may lose requests, so this holds only before one.
fn decisions_are_reported(_: &Cluster<TwoPhase>, s: &State<Node>) -> bool {
    match &s.node(COORDINATOR).core {
        Some(Node::Coordinator(coordinator)) if s.crashes == 0 => {
            s.requested == coordinator.undecided().count() + s.replies.len()
        }
        _ => true,
    }
}

/// Returns whether each node that waits for a message has a timer to retry or give up. Without one, a lost message
/// could block it for ever. No link detects that, because in the model each sent message can still arrive.
fn waiters_have_timers(_: &Cluster<TwoPhase>, s: &State<Node>) -> bool {
    s.nodes.iter().all(|member| has_timers_for_waits(member))
}

fn has_timers_for_waits(Member { core, timers, .. }: &Member<Node>) -> bool {
    match core {
        Some(Node::Participant(participant)) => participant.in_doubt().all(|id| timers.contains(&Timer::Inquire(id))),
        Some(Node::Coordinator(coordinator)) => {
            let resends = |id| timers.contains(&Timer::Resend(id));
            coordinator.undecided().all(|id| timers.contains(&Timer::Votes(id)) && resends(id))
                && coordinator.unacknowledged().all(resends)
        }
        None => true,
    }
}

fn in_doubt_hold_locks(_: &Cluster<TwoPhase>, s: &State<Node>) -> bool {
    s.nodes.iter().all(|member| holds_locks_of_in_doubt(member))
}

fn holds_locks_of_in_doubt(member: &Member<Node>) -> bool {
    match &member.core {
        Some(Node::Participant(participant)) => participant.locks_are_those_of_the_prepared(),
        _ => true,
    }
}

/// The mapping of a cluster with any number of transactions to the model of one.
pub(crate) struct Transactions {
    spec: model::TwoPhase,
}

/// Returns the model's number for a node.
fn model_node(node: NodeId) -> usize {
    node.index().checked_sub(1).unwrap_or(model::COORDINATOR)
}

impl Mapping for Transactions {
    type Core = Node;
    type Spec = model::TwoPhase;
    type Instance = TransactionId;

    fn spec(&self) -> &model::TwoPhase {
        &self.spec
    }

    fn of_message(&self, message: &Message) -> Option<TransactionId> {
        match message {
            Message::Prepare { transaction, .. }
            | Message::Yes { transaction, .. }
            | Message::No { transaction }
            | Message::Outcome { transaction, .. }
            | Message::Acknowledged { transaction }
            | Message::Inquiry { transaction } => Some(*transaction),
        }
    }

    fn of_timer(&self, timer: &Timer) -> Option<TransactionId> {
        match timer {
            Timer::Votes(transaction) | Timer::Resend(transaction) | Timer::Inquire(transaction) => Some(*transaction),
        }
    }

    fn said(&self, state: &mut model::State, Envelope { from, message, .. }: &Envelope<Message>) {
        let said = match message {
            Message::Yes { .. } => model_node(*from),
            Message::Acknowledged { .. } => model::acknowledgement(model_node(*from)),
            Message::Outcome { decision: Decision::Commit, .. } => model::COMMIT,
            Message::Outcome { decision: Decision::Abort, .. } => model::ABORT,
            // The model needs none of these: a participant may prepare, and the coordinator may abort or answer, at any
            // moment.
            Message::Prepare { .. } | Message::No { .. } | Message::Inquiry { .. } => return,
        };
        state.msgs.insert(said);
    }

    fn holds(&self, state: &mut model::State, &id: &TransactionId, node: NodeId, member: &Member<Node>) {
        if member.core.is_none() {
            state.down.insert(model_node(node));
        }
        if node == COORDINATOR {
            self.map_coordinator(state, id, member);
        } else {
            map_participant(state, id, model_node(node), member);
        }
    }

    fn fields(&self, node: NodeId) -> Vec<Field> {
        if node == COORDINATOR {
            vec![Field::Whole("tm_state"), Field::Whole("tm_prepared"), Field::Member("down", "coordinator".into())]
        } else {
            let p = model_node(node);
            vec![Field::Place("rm_state", p), Field::Member("down", p.into())]
        }
    }

    fn explanations(&self, event: &Event<Node>) -> Vec<Vec<Action>> {
        match event {
            Event::Receive(Envelope { from, to, message }) => {
                let sender = model_node(*from);
                let receiver = model_node(*to);
                match message {
                    // A participant votes yes, or votes no if a key is locked.
                    Message::Prepare { .. } => {
                        vec![vec![Action::RmPrepare(receiver)], vec![Action::RmChooseToAbort(receiver)]]
                    }
                    Message::Outcome { decision: Decision::Commit, .. } => vec![vec![Action::RmRcvCommitMsg(receiver)]],
                    Message::Outcome { decision: Decision::Abort, .. } => vec![vec![Action::RmRcvAbortMsg(receiver)]],
                    // The coordinator counts the vote, and commits in the same step if it is the last. A vote that
                    // arrives after the decision is answered like an inquiry.
                    Message::Yes { .. } => vec![
                        vec![Action::TmRcvPrepared(sender)],
                        vec![Action::TmRcvPrepared(sender), Action::TmCommit],
                        vec![Action::TmAnswer],
                    ],
                    Message::No { .. } => vec![vec![Action::TmAbort]],
                    Message::Inquiry { .. } => vec![vec![Action::TmAnswer]],
                    // The last acknowledgement ends the transaction. The earlier ones are stuttering steps.
                    Message::Acknowledged { .. } => vec![vec![Action::TmEnd]],
                }
            }

            Event::Fire(_, Timer::Votes(_)) => vec![vec![Action::TmAbort]],
            // An inquiry is a stuttering step. Faulty code may abort instead, which the guard of this action reports.
            Event::Fire(node, Timer::Inquire(_)) => vec![vec![Action::RmChooseToAbort(model_node(*node))]],

            Event::Crash(node) => vec![vec![Action::Crash(model_node(*node))]],
            Event::Restart(node) => vec![vec![Action::Restart(model_node(*node))]],
            // Requests and retransmissions are stuttering steps. The harness itself explains a torn write.
            Event::Request(..) | Event::Fire(_, Timer::Resend(_)) | Event::Torn { .. } => Vec::new(),
        }
    }

    fn actor(&self, action: &Action) -> NodeId {
        match *action {
            Action::TmRcvPrepared(_)
            | Action::TmCommit
            | Action::TmAbort
            | Action::TmEnd
            | Action::TmAnswer
            | Action::Crash(model::COORDINATOR)
            | Action::Restart(model::COORDINATOR) => COORDINATOR,
            Action::RmPrepare(p)
            | Action::RmChooseToAbort(p)
            | Action::RmRcvCommitMsg(p)
            | Action::RmRcvAbortMsg(p)
            | Action::Crash(p)
            | Action::Restart(p) => NodeId(p as u16 + 1),
        }
    }

    fn leaves_out(&self, s: &model::State, action: &Action) -> Option<&'static str> {
        let all = BitSet::below(self.spec.participants);
        let counted_all = s.tm_state == model::Decision::Open && s.tm_prepared == all;
        let has_yes_vote = (0..self.spec.participants).any(|p| s.msgs.contains(p));

        match action {
            _ if counted_all && *action != Action::TmCommit => {
                Some("the coordinator commits in the step in which it counts the last vote")
            }
            Action::TmAnswer if !has_yes_vote => Some("only a participant that has voted yes asks for the outcome"),
            _ => None,
        }
    }
}

impl Transactions {
    /// Sets the model's coordinator from the node's memory or, while the node is down, from its disk.
    fn map_coordinator(&self, state: &mut model::State, id: TransactionId, Member { core, disk, .. }: &Member<Node>) {
        let mut committed = false;
        let mut ended = false;
        let mut has_restarted = false;
        for record in disk {
            match record {
                Record::Committed { transaction, .. } if *transaction == id => committed = true,
                Record::Ended { transaction } if *transaction == id => ended = true,
                Record::Started { incarnation } if *incarnation > id.incarnation => has_restarted = true,
                _ => {}
            }
        }

        state.tm_state = match core {
            Some(Node::Coordinator(coordinator)) if coordinator.votes(id).is_some() => model::Decision::Open,
            Some(Node::Coordinator(coordinator)) if coordinator.remembers_commit(id) => model::Decision::Committed,
            _ if ended => model::Decision::Ended,
            // Presumed abort: a running coordinator has aborted each transaction that it does not know.
            Some(_) => model::Decision::Aborted,

            // An abort has no record. While the coordinator is down, only its message or a later start shows it.
            None if committed => model::Decision::Committed,
            None if has_restarted || state.msgs.contains(model::ABORT) => model::Decision::Aborted,
            None => model::Decision::Open,
        };

        state.tm_prepared = match (core, state.tm_state) {
            (_, model::Decision::Committed | model::Decision::Ended) => BitSet::below(self.spec.participants),
            (Some(Node::Coordinator(coordinator)), model::Decision::Open) => {
                coordinator.votes(id).into_iter().flatten().map(model_node).collect()
            }
            _ => BitSet::new(),
        };

        if committed {
            // Once the commit is durable, the coordinator may send it at any moment.
            state.msgs.insert(model::COMMIT);
        }
    }
}

/// Sets the model's participant from the node's memory and disk. Once a record is durable, the yes vote or the
/// acknowledgement that follows from it counts as sent.
fn map_participant(state: &mut model::State, id: TransactionId, p: usize, Member { core, disk, .. }: &Member<Node>) {
    let finished = |decision| match decision {
        Decision::Commit => Phase::Committed,
        Decision::Abort => Phase::Aborted,
    };

    let mut recorded = None;
    for record in disk {
        match record {
            Record::Prepared { transaction, .. } if *transaction == id => {
                recorded = Some(Phase::Prepared);
                state.msgs.insert(p);
            }
            Record::Finished { transaction, decision } if *transaction == id => {
                recorded = Some(finished(*decision));
                if *decision == Decision::Commit {
                    state.msgs.insert(model::acknowledgement(p));
                }
            }
            _ => {}
        }
    }

    let phase = match core {
        Some(Node::Participant(participant)) if participant.in_doubt().any(|other| other == id) => Phase::Prepared,
        Some(Node::Participant(participant)) => match participant.outcome_of(id) {
            Some(decision) => finished(decision),
            // The participant may have forgotten a finished transaction, whose outcome is still on its disk.
            None => recorded.filter(|phase| phase.is_final()).unwrap_or(Phase::Working),
        },
        _ => recorded.unwrap_or(Phase::Working),
    };
    state.rm_state = state.rm_state.with(p, phase);
}

/// Returns the code and its links as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of::<TwoPhase>()
}
