//! Multi-Paxos: each step of `proofmark_protocols::paxos` is one of `proofmark_model_multi_paxos`.
//!
//! Server `i` of the model is node `i`.
//!
//! | model | implementation |
//! |---|---|
//! | `role`, `memory`, `chosen` | the server's role and log; a pre-candidate is a follower |
//! | `disk`, `saved` | the log that its records give |
//! | `unsent` | the messages that wait for its disk |
//! | `network` | the message that it receives, those that it sends, and the answers that it has counted |
//! | `spent`, `learned`, `due` | nothing: budgets and history variables |
//!
//! The model may have more messages than the code, since more messages disable no action.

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
use proofmark_protocols::paxos::{self, Bug, Config, Members, Message, Request, Role};
use proofmark_protocols::replicated::ReplicatedLog;
use proofmark_vocabulary::{Bound, Constant, ConstantError, Constants, Temporal, Value};
use std::sync::Arc;

/// The code. A command is the number of the client's request.
type Server = paxos::Paxos<u8>;

/// A cluster with the constants of [`bounds::constants`].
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
        let members = Members::new((0..self.voters).map(NodeId), []);
        let members = self.accept_quorum.into_iter().fold(members, Members::with_accept_quorum);
        let mut config = Config::new(id, if id.0 < self.voters { members } else { Members::default() });
        let limits = &mut config.limits;
        (limits.message_entries, limits.window_entries) = (self.batch, self.window);
        (limits.keep_entries, limits.snapshot_part_bytes) = (self.keep, 1);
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
        let [servers, spare, accept] = ["servers", "spare", "accept-quorum"].map(|name| constants.number(name));
        if spare + accept.max(1) > servers {
            return Err(ConstantError::new("`servers` less `spare` must be at least 1, and at least `accept-quorum`"));
        }
        let [rounds, slots, batch, window, keep] =
            ["rounds", "slots", "batch", "window", "keep"].map(|name| constants.number(name) as u64);
        Ok(Self {
            servers: servers as u16,
            voters: (servers - spare) as u16,
            proposers: constants.number("proposers") as u16,
            accept_quorum: (accept > 0).then_some(accept),
            rounds,
            slots,
            crashes: constants.number("crashes") as u32,
            messages: constants.number("messages"),
            batch,
            window,
            keep,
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
            let reads = if let Role::Leader(leader) = server.role() { leader.reads().rounds() } else { 0 };
            let may_act = server.config().id.0 < proposers || *server.role() == Role::Follower;
            may_act
                && server.log().promised().round() <= rounds
                && server.log().last() <= slots
                && reads <= clients.reads
        };
        let scenario = Scenario::new((0..self.servers).map(|id| self.config(NodeId(id))).collect())
            .requests(clients.requests(self.servers, slots), clients::accepts)
            .requests_in_run(200)
            .crashes(self.crashes)
            .within(within)
            .syncs_later(self.async_disk);
        if self.messages == 0 { scenario } else { scenario.messages(self.messages) }
    }

    /// Budgets count the events of one step here, so they only switch features on.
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
        let mut unsent = state.servers[node.index()].unsent.clone();
        let waiting = held.unsent(node).into_iter().flat_map(|message| view::messages(&message, first));
        waiting.filter(|message| !state.network.contains(*message)).for_each(|message| unsent.insert(message));
        state.servers[node.index()] = Arc::new(model::Server { unsent, ..view::server(held, first) });
        if let Some(server) = held.core() {
            view::remembered(server, |message| state.network.insert(message));
        }
    }

    fn sends(&self, state: &mut model::State, sent: &Envelope<Message<u8>>) {
        for message in view::messages(sent, self.model().first()) {
            state.network.insert(message);
        }
    }

    fn brings(&self, state: &mut model::State, event: &Event<Server>) {
        match event {
            Event::Receive(received) => self.sends(state, received),
            Event::Request(_, Request::Propose(commands)) => {
                state.spent.commands = commands.first().map_or(0, |first| first.saturating_sub(1));
            }
            _ => {}
        }
    }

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
        vec![explanation::of(self, from, event, sent)]
    }

    fn leaves_out(&self, state: &model::State, &Action(i, step): &Action) -> Option<&'static str> {
        let voters = state.servers[i].configuration().voters;
        Some(match step {
            Step::Prepare | Step::Propose(_) if !voters.contains(i) => {
                "a server that does not vote leads only to hand over"
            }
            Step::Prepare if self.pre_vote => "a server first asks for pre-votes",
            Step::Propose(model::Value::Stop(_)) => "new voters first get the log as learners",
            Step::Propose(_) if self.clients.transfers => "a leader that hands over takes no requests",
            Step::Trim if self.keep > 0 => "a server keeps slots for slow followers",
            Step::Heartbeat if voters.without(i).is_empty() => "a leader may be the only member",
            Step::Answer => "an acceptor answers only when it is asked",
            Step::StepDown => "a proposer keeps its ballot while a quorum answers",
            Step::SaveChosen => "the chosen prefix is saved with other records",
            _ => return None,
        })
    }

    fn driven() -> Vec<(&'static str, Value)> {
        let numbers = [
            ("servers", 2_i64),
            ("rounds", 2),
            ("messages", 1),
            ("commands", 1),
            ("crashes", 0),
            ("reads", 1),
            ("snapshots", 1),
        ];
        numbers.map(|(name, value)| (name, value.into())).into_iter().chain([("async-disk", true.into())]).collect()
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
            properties.push(Temporal::step(READS_WAIT, |_, before, event, after| reads_wait(before, event, after)));
        }
        if self.clients.changes {
            properties.push(can("new members can choose a value", |server| {
                server.log().stop().is_some_and(|stop| stop.slot < server.log().chosen())
            }));
        }
        properties
    }
}

/// Any two servers have the same values in the slots that both know to be chosen and have not trimmed.
fn agree(state: &State<Server>) -> bool {
    let logs = || state.nodes().filter_map(Node::core).map(Server::log).filter(|log| log.chosen() > 0);
    logs().enumerate().all(|(before, one)| {
        logs().take(before).all(|other| {
            let start = one.start().max(other.start());
            let count = one.chosen().min(other.chosen()).saturating_sub(start) as usize;
            one.after(start)
                .into_iter()
                .zip(other.after(start))
                .take(count)
                .all(|(one, other)| one.value == other.value)
        })
    })
}

/// The model has rounds, and no single reads. Until a new round begins, all that were asked for must wait.
fn reads_wait(before: &State<Server>, event: &Event<Server>, after: &State<Server>) -> bool {
    let [Some(before), Some(after)] = [before, after].map(|state| state.node(event.node()).core()) else { return true };
    let (Role::Leader(old), Role::Leader(new)) = (before.role(), after.role()) else { return true };
    let asked = if let Event::Request(_, Request::Read(reads)) = event { &reads[..] } else { &[] };
    (before.log().promised(), old.reads().rounds()) != (after.log().promised(), new.reads().rounds())
        || old.reads().waiting().iter().chain(asked).eq(new.reads().waiting())
}

/// A voter of settled members leads, and all members know that all of its proposals are chosen.
fn has_recovered(servers: &[&Server]) -> bool {
    servers.iter().filter(|server| server.leads()).any(|leader| {
        let status = leader.status();
        let has_log = |id: &NodeId| servers[id.index()].log().chosen() == status.last_index;
        status.is_settled && status.voters.contains(&leader.config().id) && status.match_index.keys().all(has_log)
    })
}

/// Returns the code as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of_protocol::<Paxos>()
}

const READS_WAIT: &str = "a read waits for a round that begins after it";

/// The guards that model-driven testing reaches. The others need a message or other constants; the model's own mutants
/// drop them.
const GUARDS: &[Guard] = &[
    Guard::QuorumPromised,
    Guard::QuorumAccepted,
    Guard::Announced,
    Guard::KnownChosen,
    Guard::QuorumConfirmed,
    Guard::RecoveredChosen,
];
