//! Links `proofmark_protocols::two_phase::resources` to the model `two-phase-resources`.
//!
//! Node 0 is the coordinator, and resource `r` of the model is node `r + 1`. `nodes.rs` has these nodes. This file maps
//! their states to the variables below, and each event to the one sequence of actions that must explain it.
//!
//! | Model | Code |
//! | --- | --- |
//! | `undecided`, `committed` | the coordinator's transactions in doubt |
//! | `durable` | the last checkpoint on its disk, with the records after it |
//! | `written` | the same, with the records that wait for a sync |
//! | `Listed` | an entry of a listing; also a yes vote, since the coordinator treats a late one like such an entry |

mod clients;
mod mutants;
mod nodes;

use nodes::{Budget, Config, Driver, FOREIGN, Node, Request, Timer, Vote};
use proofmark_conform::internal::SystemEntry;
use proofmark_conform::links::CodeMutant;
use proofmark_conform::steps::{Envelope, Event, Node as Held, Protocol, Run, Scenario};
use proofmark_core::{NodeId, Wait};
use proofmark_model_problems::transaction_commit::Phase;
use proofmark_models::two_phase_resources::{self as model, Action, Id, Kind, Log, State, TwoPhaseResources, Votes};
use proofmark_protocols::Planted;
use proofmark_protocols::two_phase::resources::{self, Bug, Message, Record};
use proofmark_protocols::two_phase::{Decision, TransactionId};
use proofmark_vocabulary::{BitSet, Bound, BoundRow, Constant, ConstantError, Constants, Counts, Domain, Value};
use std::num::NonZeroUsize;
use std::time::Duration;

/// The constants of a cluster, and the bug planted in its code, if any.
#[derive(Clone, Debug)]
struct Cluster {
    resources: u16,
    budget: Budget,
    crashes: u32,
    /// Whether a resource may refuse or fail to prepare.
    refusals: bool,
    /// Whether finished transactions may reappear, and the coordinator may forget or doubt its history.
    losses: bool,
    bug: Option<Bug>,
}

impl Protocol for Cluster {
    type Core = Node;
    type Model = TwoPhaseResources;
    type Bug = Bug;

    const NAME: &'static str = "two-phase-resources";
    const ABOUT: &'static str = "The coordinator of two-phase commit across resources such as databases, with group \
                                 commit and checkpoints.";
    const MUTANTS: &'static [CodeMutant<Bug>] = mutants::MUTANTS;
    const ABSENT: &'static [(&'static str, &'static str)] = &[
        ("AnswerForAnother", "the coordinator cannot tell it from an acknowledgement whose commit reappears"),
        ("BackUp", "the code around the core notices a copy, and is tested with its log"),
        ("Restore", "the core sees a restart, and is then told to doubt its log"),
    ];
    const RUN_PROPERTIES: &'static [&'static str] = &[clients::ATOMIC, clients::ONE_REPLY, clients::NONE_IN_DOUBT];

    fn constants() -> Vec<Constant> {
        let constant = |name, least, about| Constant { name, domain: Domain::Integer(least, 4), about };
        vec![
            constant("resources", 1, "how many resources there are"),
            constant("transactions", 1, "how many transactions the first incarnation may begin"),
            constant("later", 0, "how many transactions each later incarnation may begin"),
            constant("crashes", 0, "how many crashes there may be"),
            Constant { name: "refusals", domain: Domain::Boolean, about: "whether a prepare may be refused or fail" },
            Constant { name: "losses", domain: Domain::Boolean, about: "whether any node may lose past outcomes" },
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        Ok(Self {
            resources: constants.number("resources") as u16,
            budget: Budget { first: constants.number("transactions") as u64, later: constants.number("later") as u64 },
            crashes: constants.number("crashes") as u32,
            refusals: constants.is("refusals"),
            losses: constants.is("losses"),
            bug,
        })
    }

    fn scenario(&self) -> Scenario<Node> {
        let accepts = |node: &Node, request: &Request| match (node, request) {
            (Node::Coordinator(driver), Request::Commit(_)) => driver.next.number < driver.budget,
            _ => true,
        };
        // Each request of a simulated run gets a ticket of its own. Its remainder, which selects the vote, stays.
        let numbered = |request: &Request, number: u64| {
            let mut request = request.clone();
            if let Request::Commit(request) = &mut request {
                request.ticket += number * Vote::ALL.len() as u64;
            }
            request
        };

        Scenario::new((0..=self.resources).map(|node| self.config(NodeId(node))).collect())
            .requests(self.requests(), accepts)
            .numbered(numbered)
            .crashes(self.crashes)
    }

    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        let resources = (2 + seed % 2).cast_signed();
        vec![("resources", resources.into()), ("refusals", true.into()), ("losses", (seed % 4 >= 2).into())]
    }

    /// Returns small constants, since refinement already requires the code to take the model's steps at each bound.
    fn driven() -> Vec<(&'static str, Value)> {
        vec![("crashes", 0_i64.into()), ("refusals", false.into())]
    }

    fn model(&self) -> TwoPhaseResources {
        let mut model = TwoPhaseResources::of(self.resources.into());
        model.forget = self.losses;
        model.reappear = self.losses;
        model
    }

    fn holds(&self, state: &mut State, node: NodeId, held: &Held<Node>) {
        match held.core_or_recovered(&self.config(node)) {
            Node::Coordinator(driver) => map_coordinator(state, &driver, nodes::coordinator_log(held.disk())),
            Node::Resource(resource) => {
                state.phases.retain(|&(at, _), _| at != model_resource(node));
                for (transaction, branch) in resource.branches {
                    let phase = match branch.outcome {
                        None => Phase::Prepared,
                        Some(Decision::Commit) => Phase::Committed,
                        Some(Decision::Abort) => Phase::Aborted,
                    };
                    state.phases.insert((model_resource(node), id_of(transaction)), phase);
                }
            }
        }
    }

    fn sends(&self, state: &mut State, Envelope { from, to, message }: &Envelope<Message>) {
        // One end of each message is the coordinator, whose ID is the least.
        let resource = model_resource(*from.max(to));
        let mut add = |kind, transaction| state.messages.insert(model::Message(kind, resource, id_of(transaction)));
        match *message {
            Message::Prepare { transaction, .. } => drop(add(Kind::Prepare, transaction)),
            Message::Commit { transaction } => drop(add(Kind::Commit, transaction)),
            Message::Abort { transaction } => drop(add(Kind::Abort, transaction)),
            Message::No { transaction } => drop(add(Kind::No, transaction)),
            Message::Committed { transaction } => drop(add(Kind::Committed, transaction)),
            Message::Yes { transaction } => {
                add(Kind::Yes, transaction);
                add(Kind::Listed, transaction);
            }
            Message::Listed { ref transactions } => {
                for &transaction in transactions.iter().filter(|&&transaction| transaction != FOREIGN) {
                    add(Kind::Listed, transaction);
                }
            }
            // The model needs no other message. There, a resource lists without a request, and a failed prepare is a
            // vote that never arrives.
            _ => {}
        }
    }

    fn explanations(&self, from: &State, event: &Event<Node>, sent: &[Envelope<Message>]) -> Vec<Vec<Action>> {
        let actions = match event {
            Event::Receive(received) if received.to == COORDINATOR => {
                let mut actions = coordinator_receives(from, model_resource(received.from), &received.message);
                actions.extend(sent.iter().filter_map(|sent| retransmission(from, &received.message, sent)));
                actions
            }
            Event::Receive(received) => resource_receives(from, received.to, &received.message),

            // The coordinator aborts each request until the record of its incarnation is durable.
            Event::Request(_, Request::Commit(_)) if from.durable.incarnation < from.next.0 => Vec::new(),
            Event::Request(_, Request::Commit(request)) => vec![Action::Begin(set_of(&request.resources))],

            Event::Request(_, Request::Checkpoint) => vec![Action::Checkpoint],
            Event::Request(_, Request::Forget) => {
                vec![from.written.history.commits.last().copied().map_or(Action::Checkpoint, Action::Forget)]
            }
            Event::Request(_, Request::Doubt) => vec![Action::Doubt],
            Event::Request(node, Request::Reappear) => {
                let resource = model_resource(*node);
                let last = from.phases.iter().rfind(|((at, _), phase)| *at == resource && phase.is_final());
                last.map(|(&(_, id), _)| Action::Reappear(resource, id)).into_iter().collect()
            }
            Event::Fire(_, Timer::Sync) => vec![Action::Sync],
            Event::Fire(_, Timer::Core(resources::Timer::Votes(transaction))) => {
                vec![Action::Abort(id_of(*transaction))]
            }
            // The model crashes and restarts in one action. A resource loses nothing in a crash, so that is a
            // stuttering step.
            Event::Crash(COORDINATOR) => vec![Action::Restart],
            _ => Vec::new(),
        };
        vec![actions]
    }

    fn leaves_out(&self, state: &State, action: &Action) -> Option<&'static str> {
        match action {
            Action::List(_) => Some("a resource lists its prepared transactions only on request"),
            Action::Resend(_) => Some("a commit is sent again only to a resource that has answered"),
            Action::Forget(id) if state.written.history.commits.last() != Some(id) => {
                Some("the driver of these checks forgets all commits at once")
            }
            Action::Sync if state.written == state.durable => Some("the log syncs only after a write"),
            _ => None,
        }
    }

    fn judge_run(&self, run: &Run<Node>) -> Result<(), (&'static str, String)> {
        clients::judge(run)
    }
}

impl Cluster {
    fn config(&self, node: NodeId) -> Config {
        if node != COORDINATOR {
            return Config::Resource(node);
        }

        let millis = |least, most| Wait { least: Duration::from_millis(least), most: Duration::from_millis(most) };
        let mut config = resources::Config::new(COORDINATOR, (1..=self.resources).map(NodeId));
        config.votes = millis(100, 1_600);
        config.poll = millis(300, 2_000);
        // The window is as small as possible, so that two commits already exceed it.
        config.window = NonZeroUsize::MIN;
        config.planted = self.bug.map_or_else(Planted::none, Planted::some);
        Config::Coordinator(config, self.budget)
    }

    /// Returns the requests: a checkpoint, and a transaction for each set of resources in which all vote yes. With
    /// refusals, each other [`Vote`] adds a transaction of all resources, whose ticket selects that vote.
    fn requests(&self) -> Vec<(NodeId, Request)> {
        let commit = |ticket, bits: u16| {
            let members = (0..self.resources).filter(|resource| bits >> resource & 1 == 1);
            Request::Commit(resources::Request::new(ticket, members.map(|resource| NodeId(resource + 1))))
        };
        let all = (1 << self.resources) - 1;

        let mut requests = vec![Request::Checkpoint];
        requests.extend((1..=all).map(|bits| commit(0, bits)));
        if self.refusals {
            requests.extend((1..Vote::ALL.len() as u64).map(|ticket| commit(ticket, all)));
        }
        if self.losses {
            requests.extend([Request::Forget, Request::Doubt]);
        }

        let mut requests: Vec<_> = requests.into_iter().map(|request| (COORDINATOR, request)).collect();
        if self.losses {
            requests.extend((1..=self.resources).map(|resource| (NodeId(resource), Request::Reappear)));
        }
        requests
    }
}

/// Sets the model's coordinator from its driver, and from the durable records of its log.
fn map_coordinator(state: &mut State, driver: &Driver, mut records: Vec<Record>) {
    state.next = id_of(driver.next);

    state.undecided.clear();
    state.committed.clear();
    for open in driver.core.in_doubt() {
        let id = id_of(open.transaction);
        let missing = set_of(&open.waits_for);
        if open.is_committed {
            state.committed.insert(id, missing);
        } else {
            let asked = set_of(driver.asked.get(&open.transaction).into_iter().flatten());
            state.undecided.insert(id, Votes { asked, missing });
        }
    }

    state.durable = log_of(&records);
    records.extend_from_slice(&driver.unsynced);
    state.written = log_of(&records);
}

/// Returns the model's log after these records.
fn log_of(records: &[Record]) -> Log {
    let mut log = Log::default();
    for record in records {
        match record {
            Record::Started { incarnation } => log.incarnation = *incarnation,
            Record::Committed { transaction, participants } => {
                log.commits.insert(id_of(*transaction), set_of(participants));
                log.history.commits.insert(id_of(*transaction));
            }
            Record::Ended { transaction } => drop(log.commits.remove(&id_of(*transaction))),
            Record::Commits { first, count } => {
                log.history.commits.extend((0..*count).map(|offset| Id(first.incarnation, first.number + offset)));
            }
            Record::Incomplete { before } => log.history.complete_from = id_of(*before),
            _ => panic!("the mapping does not know {record:?}"),
        }
    }
    log
}

/// Returns the actions with which the coordinator handles a response. A repeated or late one needs none.
fn coordinator_receives(from: &State, resource: usize, message: &Message) -> Vec<Action> {
    match *message {
        Message::Yes { transaction } => {
            let id = id_of(transaction);
            match from.undecided.get(&id).filter(|votes| votes.missing.contains(resource)) {
                // The coordinator commits in the step in which it counts the last vote.
                Some(votes) if votes.missing.len() == 1 => vec![Action::Count(resource, id), Action::Commit(id)],
                Some(_) => vec![Action::Count(resource, id)],
                None => Vec::new(),
            }
        }
        Message::No { transaction } | Message::Unknown { transaction }
            if from.undecided.contains_key(&id_of(transaction)) =>
        {
            vec![Action::Abort(id_of(transaction))]
        }
        Message::Committed { transaction }
            if from.committed.get(&id_of(transaction)).is_some_and(|awaited| awaited.contains(resource)) =>
        {
            vec![Action::Acknowledge(resource, id_of(transaction))]
        }
        _ => Vec::new(),
    }
}

/// Returns the action that sends an outcome in answer to a message. It repeats a commit, or presumes the abort of a
/// transaction that a resource reports as prepared.
fn retransmission(from: &State, received: &Message, sent: &Envelope<Message>) -> Option<Action> {
    let is_awaited = |id| from.committed.get(&id).is_some_and(|awaited| awaited.contains(model_resource(sent.to)));
    match (received, &sent.message) {
        (Message::Yes { .. } | Message::Listed { .. }, Message::Commit { transaction })
            if !is_awaited(id_of(*transaction)) =>
        {
            Some(Action::Recommit(model_resource(sent.to), id_of(*transaction)))
        }
        (_, Message::Commit { transaction }) => Some(Action::Resend(id_of(*transaction))),
        (Message::Yes { .. } | Message::Listed { .. }, Message::Abort { transaction }) => {
            Some(Action::Resolve(model_resource(sent.to), id_of(*transaction)))
        }
        _ => None,
    }
}

/// Returns the actions with which a resource handles a call. A repeated prepare needs none.
fn resource_receives(from: &State, node: NodeId, call: &Message) -> Vec<Action> {
    let resource = model_resource(node);
    match *call {
        Message::Prepare { transaction, ticket } if from.phase(resource, id_of(transaction)) == Phase::Working => {
            let id = id_of(transaction);
            match Vote::of(node, ticket) {
                // A yes vote also counts as a listing of the transaction.
                Vote::Yes | Vote::FailsAfterPreparing => vec![Action::Prepare(resource, id), Action::List(resource)],
                Vote::No | Vote::FailsBeforePreparing => vec![Action::Refuse(resource, id)],
            }
        }
        Message::Commit { transaction } => vec![Action::CommitPrepared(resource, id_of(transaction))],
        Message::Abort { transaction } => vec![Action::RollbackPrepared(resource, id_of(transaction))],
        Message::List => vec![Action::List(resource)],
        _ => Vec::new(),
    }
}

/// Returns the model's number for a resource.
fn model_resource(node: NodeId) -> usize {
    node.index() - 1
}

fn set_of<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> BitSet {
    nodes.into_iter().map(|&node| model_resource(node)).collect()
}

fn id_of(transaction: TransactionId) -> Id {
    Id(transaction.incarnation, transaction.number)
}

/// Returns the code and its links as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of_protocol_with_constants::<Cluster>()
}

const COORDINATOR: NodeId = NodeId(0);

const DEFAULTS: &str = "resources=2 transactions=1 later=0 crashes=1 refusals=true losses=false";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 83_259, distinct: 7_234, depth: 20 })
        .about("one transaction with every kind of vote, and a crash of any node"),
    BoundRow::new("two-transactions")
        .set("resources=1 transactions=2 crashes=0 refusals=false")
        .counts(Counts { generated: 20_748, distinct: 1_789, depth: 19 })
        .about("two commits that share a sync, or exceed the window"),
    BoundRow::new("two-incarnations")
        .set("resources=1 later=1 refusals=false")
        .counts(Counts { generated: 20_736, distinct: 1_899, depth: 22 })
        .about("a transaction before a crash, and one after it"),
    BoundRow::new("losses")
        .set("resources=1 losses=true")
        .counts(Counts { generated: 27_543, distinct: 2_786, depth: 17 })
        .about("a transaction that reappears, a history that is dropped or doubted, and a crash"),
    BoundRow::new("deep")
        .set("resources=1 transactions=2 later=1")
        .fingerprints()
        .about("three transactions with every kind of vote, and a crash"),
];
