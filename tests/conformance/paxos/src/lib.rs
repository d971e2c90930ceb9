//! Links the code `proofmark_protocols::paxos` to the model `multi-paxos`. The system is named `paxos` after its code,
//! and has no link to the model `paxos`.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! `view.rs` maps a node's state to the variables below, and its messages to the model's. `explanation.rs` maps each of
//! its steps to the model's actions. Server `i` of the model is node `i`.
//!
//! | model | implementation |
//! |---|---|
//! | `role`, `memory`, `chosen` | the server's role and log; a pre-candidate is a follower |
//! | `disk`, `saved` | the log that it would recover from its disk |
//! | `unsent` | the messages that wait for its disk |
//! | `network` | the message that it receives, those that it sends, and the answers that it has counted |
//! | `spent`, `learned`, `due` | nothing: budgets and history variables |
//!
//! The model may send more messages than the code. That is safe, since a further message never disables an action.

#![forbid(unsafe_code)]

mod bounds;
mod clients;
mod explanation;
mod mutants;
pub mod running;
mod view;

use clients::Clients;
use proofmark_conform::cluster::Envelope;
use proofmark_conform::internal::SystemEntry;
use proofmark_conform::links::CodeMutant;
use proofmark_conform::sim::Checkpoint;
use proofmark_conform::steps::{Cluster, Event, Node, Protocol, Run, Scenario, State};
use proofmark_core::{NodeId, Time};
use proofmark_mapping_replicated_log as runs;
use proofmark_model_multi_paxos::{self as model, Action, Budget, Guard, MultiPaxos, Step};
use proofmark_protocols::Planted;
use proofmark_protocols::paxos::{self, Bug, Config, Log, Members, Message, Request, Role};
use proofmark_protocols::replicated::ReplicatedLog;
use proofmark_vocabulary::{Bound, Constant, ConstantError, Constants, Temporal, Value};
use std::sync::Arc;

/// The code. A command is the number of the client's request.
type Server = paxos::Paxos<u8>;

/// The constants of a cluster, and the bug planted in its code, if any.
#[derive(Clone, Debug)]
struct Paxos {
    servers: u16,
    voters: u16,
    proposers: u16,
    accept_quorum: Option<usize>,
    rounds: u64,
    slots: u64,
    crashes: u32,
    messages: usize,
    batch: u64,
    window: u64,
    keep: u64,
    pre_vote: bool,
    async_disk: bool,
    clients: Clients,
    bug: Option<Bug>,
    /// The server after the step that is being explained.
    goal: model::Server,
}

impl Paxos {
    fn config(&self, id: NodeId) -> Config {
        let mut members = Members::new((0..self.voters).map(NodeId), []);
        if let Some(size) = self.accept_quorum {
            members = members.with_accept_quorum(size);
        }

        // A spare server knows no members until it joins.
        let is_spare = id.0 >= self.voters;
        let mut config = Config::new(id, if is_spare { Members::default() } else { members });

        config.limits.message_entries = self.batch;
        config.limits.window_entries = self.window;
        config.limits.keep_entries = self.keep;
        config.limits.snapshot_part_bytes = 1;

        config.pre_vote = self.pre_vote;
        config.planted = self.bug.map_or_else(Planted::none, Planted::some);
        config
    }
}

impl Protocol for Paxos {
    type Core = Server;
    type Model = MultiPaxos;
    type Bug = Bug;

    const NAME: &'static str = "paxos";
    const ABOUT: &'static str = "A server of Multi-Paxos (Lamport, Paxos Made Simple, section 3): leader changes, \
                                 flexible quorums, snapshots, reads, and reconfiguration by stop signs.";
    const MUTANTS: &'static [CodeMutant<Bug>] = mutants::MUTANTS;
    const RUN_PROPERTIES: &'static [&'static str] = runs::PROPERTIES;

    fn constants() -> Vec<Constant> {
        bounds::constants()
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&bounds::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let servers = constants.number("servers");
        let spare = constants.number("spare");
        let accept_quorum = constants.number("accept-quorum");
        if spare + accept_quorum.max(1) > servers {
            return Err(ConstantError::new("`servers` less `spare` must be at least 1, and at least `accept-quorum`"));
        }

        Ok(Self {
            servers: servers as u16,
            voters: (servers - spare) as u16,
            proposers: constants.number("proposers") as u16,
            accept_quorum: (accept_quorum > 0).then_some(accept_quorum),
            rounds: constants.number("rounds") as u64,
            slots: constants.number("slots") as u64,
            crashes: constants.number("crashes") as u32,
            messages: constants.number("messages"),
            batch: constants.number("batch") as u64,
            window: constants.number("window") as u64,
            keep: constants.number("keep") as u64,
            pre_vote: constants.is("pre-vote"),
            async_disk: constants.is("async-disk"),
            clients: Clients::new(constants),
            bug,
            goal: model::Server::default(),
        })
    }

    fn scenario(&self) -> Scenario<Server> {
        let Self { proposers, rounds, slots, clients, .. } = *self;
        let within = move |server: &Server| {
            let read_rounds = if let Role::Leader(leader) = server.role() { leader.reads().rounds() } else { 0 };
            let is_proposer = server.config().id.0 < proposers;
            (is_proposer || *server.role() == Role::Follower)
                && server.log().promised().round() <= rounds
                && server.log().last() <= slots
                && read_rounds <= clients.reads
        };

        let scenario = Scenario::new((0..self.servers).map(|id| self.config(NodeId(id))).collect())
            .requests(clients.requests(self.servers, slots), clients::accepts)
            .requests_in_run(200)
            .crashes(self.crashes)
            .within(within)
            .syncs_later(self.async_disk);
        if self.messages == 0 { scenario } else { scenario.messages(self.messages) }
    }

    /// Returns the model. Its budgets start afresh at each step of the code, so they only switch features on.
    fn model(&self) -> MultiPaxos {
        let Clients { commands, changes, reads, parts, .. } = self.clients;
        let allow = |is_on| if is_on { u8::MAX } else { 0 };
        MultiPaxos {
            servers: self.servers.into(),
            voters: self.voters.into(),
            proposers: self.servers.into(),
            accept_quorum: self.accept_quorum,
            slots: model::Slot::MAX,
            budget: Budget { ballots: u8::MAX, commands, changes: allow(changes), reads: allow(reads > 0), crashes: 1 },
            async_disk: self.async_disk,
            trimming: parts > 0,
            prunes: false,
            bug: None,
        }
    }

    fn holds(&self, state: &mut model::State, node: NodeId, held: &Node<Server>) {
        let first = self.model().first();

        // A message that the model has already sent need not wait for the disk again.
        let mut unsent = state.servers[node.index()].unsent.clone();
        for waiting in held.unsent(node) {
            for message in view::messages(&waiting, first) {
                if !state.network.contains(message) {
                    unsent.insert(message);
                }
            }
        }
        state.servers[node.index()] = Arc::new(model::Server { unsent, ..view::server(held, first) });

        if let Some(server) = held.core() {
            view::counted_responses(server, |message| state.network.insert(message));
        }
    }

    fn sends(&self, state: &mut model::State, sent: &Envelope<Message<u8>>) {
        for message in view::messages(sent, self.model().first()) {
            state.network.insert(message);
        }
    }

    /// Adds the event's message to the network. The model numbers a client's command by counting, so the count of
    /// earlier commands is set to give it the code's number.
    fn brings(&self, state: &mut model::State, event: &Event<Server>) {
        match event {
            Event::Receive(received) => self.sends(state, received),
            Event::Request(_, Request::Propose(commands)) => {
                state.spent.commands = commands.first().map_or(0, |first| first.saturating_sub(1));
            }
            _ => {}
        }
    }

    /// Records the server's state after the step, from which `explanation.rs` infers a proposer's actions.
    fn fitted(
        &self,
        _: Time,
        _: &Node<Server>,
        _: &Event<Server>,
        after: &Node<Server>,
        _: &[Envelope<Message<u8>>],
    ) -> Option<Self> {
        Some(Self { goal: view::server(after, self.model().first()), ..*self })
    }

    fn explanations(
        &self,
        from: &model::State,
        event: &Event<Server>,
        sent: &[Envelope<Message<u8>>],
    ) -> Vec<Vec<Action>> {
        vec![explanation::explain(self, from, event, sent)]
    }

    fn leaves_out(&self, state: &model::State, &Action(i, step): &Action) -> Option<&'static str> {
        let voters = state.servers[i].configuration().voters;
        Some(match step {
            Step::Prepare | Step::Propose(_) if !voters.contains(i) => {
                "a server that is not a voter leads only to transfer its leadership"
            }
            Step::Prepare if self.pre_vote => "a server starts a ballot only after a quorum has granted pre-votes",
            Step::Propose(model::Value::Stop(_)) => "a server becomes a voter only after it has caught up as a learner",
            Step::Propose(_) if self.clients.transfers => "a leader refuses requests during a leadership transfer",
            Step::Trim if self.keep > 0 => "a server does not trim the slots that it keeps for slow followers",
            Step::Heartbeat if voters.without(i).is_empty() => {
                "the only voter may have no follower to send a heartbeat to"
            }
            Step::Answer => "an acceptor answers only when it is asked",
            Step::StepDown => "a proposer does not step down while a quorum answers",
            Step::SaveChosen => "the last chosen slot is saved only together with other records",
            _ => return None,
        })
    }

    fn driven() -> Vec<(&'static str, Value)> {
        vec![
            ("servers", 2_i64.into()),
            ("rounds", 2_i64.into()),
            ("messages", 1_i64.into()),
            ("commands", 1_i64.into()),
            ("crashes", 0_i64.into()),
            ("reads", 1_i64.into()),
            ("snapshots", 1_i64.into()),
            ("async-disk", true.into()),
        ]
    }

    fn wrong_guards(&self) -> Vec<(&'static str, [MultiPaxos; 2])> {
        let wrong = |bug| MultiPaxos { bug: Some(bug), ..self.model() };
        let both = |&guard: &Guard| (guard.name(), [model::Bug::Drop(guard), model::Bug::Never(guard)].map(wrong));
        GUARDS.iter().map(both).collect()
    }

    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        bounds::simulated(seed)
    }

    fn checkpoint_of(&self, server: &Server) -> Option<Checkpoint<Server>> {
        Some(runs::checkpoint(server, self.clients.parts))
    }

    fn judge_run(&self, run: &Run<Server>) -> Result<(), (&'static str, String)> {
        runs::judge(run, has_recovered)
    }

    fn properties(&self) -> Vec<Temporal<Cluster<Self>>> {
        let can = |name, holds: fn(&Server) -> bool| {
            Temporal::can(name, move |_, state: &State<Server>| state.nodes().filter_map(Node::core).any(holds))
        };
        let mut properties = vec![
            Temporal::always("servers agree on chosen values", |_, state| agree(state)),
            can("can choose a value", |server| server.log().chosen() > 0),
        ];
        if self.clients.reads > 0 {
            properties.push(Temporal::step(READS_WAIT_FOR_NEW_ROUND, |_, before, event, after| {
                reads_wait_for_new_round(before, event, after)
            }));
        }
        if self.clients.changes {
            properties.push(can("new members can choose a value", |server| {
                server.log().stop().is_some_and(|stop| stop.slot < server.log().chosen())
            }));
        }
        properties
    }
}

/// Returns whether any two servers have the same values in the slots that both know to be chosen and have not trimmed.
fn agree(state: &State<Server>) -> bool {
    let logs = || state.nodes().filter_map(Node::core).map(Server::log).filter(|log| log.chosen() > 0);
    logs().enumerate().all(|(position, one)| logs().take(position).all(|other| have_same_chosen_values(one, other)))
}

fn have_same_chosen_values(one: &Log<u8>, other: &Log<u8>) -> bool {
    let start = one.start().max(other.start());
    let count = one.chosen().min(other.chosen()).saturating_sub(start) as usize;
    let pairs = one.after(start).into_iter().zip(other.after(start));
    pairs.take(count).all(|(one, other)| one.value == other.value)
}

/// Returns whether a leader keeps all waiting and new reads in its queue, unless it begins a new round. Refinement
/// cannot check this, since the model has only rounds, and no individual reads.
fn reads_wait_for_new_round(before: &State<Server>, event: &Event<Server>, after: &State<Server>) -> bool {
    let [Some(before), Some(after)] = [before, after].map(|state| state.node(event.node()).core()) else { return true };
    let (Role::Leader(old), Role::Leader(new)) = (before.role(), after.role()) else { return true };

    let is_same_ballot = before.log().promised() == after.log().promised();
    let is_same_round = is_same_ballot && old.reads().rounds() == new.reads().rounds();
    if !is_same_round {
        return true;
    }

    let new_reads = if let Event::Request(_, Request::Read(reads)) = event { &reads[..] } else { &[] };
    old.reads().waiting().iter().chain(new_reads).eq(new.reads().waiting())
}

/// Returns whether a voter leads, no membership change is pending, and all members have learned the leader's whole log.
fn has_recovered(servers: &[&Server]) -> bool {
    servers.iter().filter(|server| server.leads()).any(|leader| {
        let status = leader.status();
        let has_log = |id: &NodeId| servers[id.index()].log().chosen() == status.last_index;
        status.is_settled && status.voters.contains(&leader.config().id) && status.match_index.keys().all(has_log)
    })
}

/// Returns the code as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of_protocol_with_constants::<Paxos>()
}

const READS_WAIT_FOR_NEW_ROUND: &str = "a read waits for a round that begins after it";

/// The guards of the model that the model-driven tests reach. The others need a message or other constants, and only
/// the model's own mutants test them.
const GUARDS: &[Guard] = &[
    Guard::QuorumPromised,
    Guard::QuorumAccepted,
    Guard::Announced,
    Guard::KnownChosen,
    Guard::QuorumConfirmed,
    Guard::RecoveredChosen,
];
