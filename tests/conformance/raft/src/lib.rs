//! Links the code `proofmark_protocols::raft` to the model `proofmark_model_raft`.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! `held.rs` maps a node's state to the variables below, `view.rs` maps its messages, and `explained.rs` maps each of
//! its steps to the model's actions. `exempt.rs` has the steps that the code omits.
//! Server `i` of the model is node `i`.
//!
//! | model | implementation |
//! |---|---|
//! | the variables of a server, such as `role`, `log` and `progress` | what the server holds; while it is down, what it would recover |
//! | `lease` | the promises that have not expired by the leader's clock |
//! | `disk` | what the server would recover from its disk |
//! | `network` | the message that the server receives, those that it sends, and those that wait for its disk |
//! | `spent`, `learned`, `committed`, `committed_in`, `leaders` | nothing: budgets and history variables |

#![forbid(unsafe_code)]

mod bounds;
mod exempt;
mod explained;
mod held;
mod indexes;
mod members;
mod mutants;
mod reads;
mod view;

use members::{First, Members};
use proofmark_conform::cluster::Envelope;
use proofmark_conform::internal::SystemEntry;
use proofmark_conform::links::CodeMutant;
use proofmark_conform::sim::Checkpoint;
use proofmark_conform::steps::{Cluster, Event, Node, Protocol, Run, Scenario, State};
use proofmark_core::{Core, NodeId, Time};
use proofmark_mapping_replicated_log as runs;
use proofmark_model_raft::{self as model, Action, Change, Guard};
use proofmark_protocols::Planted;
use proofmark_protocols::raft::{self, Bug, Bytes, Config, ENTRY_BYTES, Entry, Log, Message, Record, Request, Role};
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Temporal, Value};
use reads::{LEASE, MOST_READS, ReadKind, ReadView};
use std::borrow::Cow;
use view::{MOST_MESSAGES, MOST_REQUESTS, MOST_TERMS, View};

/// The guards of the model that the model-driven tests reach. Those of snapshots, leases and membership changes
/// matter at the bounds of refinement. The others concern configurations that take effect when applied.
const GUARDS: &[Guard] = &[
    Guard::QuorumPreVoted,
    Guard::OwnVoteSynced,
    Guard::QuorumVoted,
    Guard::IsLeader,
    Guard::StoredByQuorum,
    Guard::OfOwnTerm,
    Guard::NotPaused,
    Guard::CaughtUp,
    Guard::ReadInOwnTerm,
    Guard::ReadConfirmed,
];

/// The code. A command is the number of the client's request.
type Server = raft::Raft<u8>;

/// The constants of a cluster, and the bug planted in its code, if any.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a feature that is there or not")]
pub(crate) struct Raft {
    servers: u16,
    terms: u64,
    requests: u8,
    crashes: u32,
    messages: usize,
    batch: usize,
    window: usize,
    unit: Unit,
    cut_logs: bool,
    pre_vote: bool,
    check_quorum: bool,
    async_disk: bool,
    transfers: bool,
    reads: u8,
    follower_reads: bool,
    lease: bool,
    snapshots: u8,
    keep: u64,
    changes: u8,
    slow: u16,
    bug: Option<Bug>,
    members: Members,
    view: View,
}

/// The limits of the code that stand for the model's `batch` and `window`, which count entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Unit {
    Entries,
    /// Entries differ in size by one byte at most, so a limit in bytes is also a number of entries.
    Bytes,
    /// Messages, each with one entry.
    Messages,
}

impl Raft {
    fn config(&self, id: NodeId) -> Config {
        let mut config = Config::new(id, self.members.first());
        // Each server has drawn its timeout once, as one or two coarse ticks.
        if self.bug == Some(Bug::FixedElectionTimeout) && id.0 < self.slow {
            config.election.least *= 2;
            config.election.most *= 2;
        }

        let limits = &mut config.limits;
        let batch = self.batch as u64;
        let window = self.window as u64;
        match self.unit {
            Unit::Entries => (limits.message_entries, limits.window_entries) = (batch, window),
            Unit::Bytes => {
                (limits.message_bytes, limits.window_bytes) = (batch * (ENTRY_BYTES + 1), window * ENTRY_BYTES);
            }
            Unit::Messages => (limits.message_entries, limits.window_messages) = (batch, window),
        }
        limits.keep_entries = self.keep;
        limits.snapshot_part_bytes = 1;

        config.pre_vote = self.pre_vote;
        config.check_quorum = self.check_quorum;
        config.lease = self.lease.then_some(LEASE);
        config.follower_reads = self.follower_reads;
        config.planted = self.bug.map_or_else(Planted::none, Planted::some);
        config
    }

    /// Returns the requests that clients can make. Long runs draw from this list, so it repeats the requests that
    /// would otherwise be rare.
    fn client_requests(&self) -> Vec<(NodeId, Request<u8>)> {
        let ids = || (0..self.servers).map(NodeId);
        let mut requests = Vec::new();
        for command in 1..=self.requests {
            requests.extend(ids().map(|id| (id, Request::Propose([command].into()))));
        }

        let repetitions = usize::from(self.requests / 10).max(1);
        if self.transfers {
            for id in (0..repetitions).flat_map(|_| ids()) {
                requests.extend(ids().filter(|&to| to != id).map(|to| (id, Request::Transfer(to))));
            }
        }

        for read in 0..self.reads {
            requests.extend(ids().map(|id| (id, Request::Read(vec![read.into()]))));
        }

        // In long runs, most requests are compactions, since few of them come at the right time.
        if self.snapshots > 0 {
            let last = self.most_entries().min(MOST_SNAPSHOTS);
            let compaction_repetitions = usize::from(self.requests / 20).max(1);
            for index in (0..compaction_repetitions).flat_map(|_| 2..=last) {
                let snapshot = Bytes::from(runs::snapshot(index, self.snapshots.into()));
                requests.extend(ids().map(|id| (id, Request::Compact { index, snapshot: snapshot.clone() })));
            }
        }

        let change_repetitions = if repetitions > 1 { 5 * repetitions } else { 1 };
        for id in (0..change_repetitions).flat_map(|_| ids()) {
            requests.extend(self.members.requests().map(|request| (id, request)));
        }
        requests
    }

    /// Returns the greatest length of a log: a blank entry for each term, the commands, and the configurations.
    fn most_entries(&self) -> u64 {
        // A change appends a joint and a new configuration. Servers that join are first added as learners.
        let adds_servers = self.members.first().voters().len() < self.servers.into();
        let entries_per_change = if adds_servers { 3 } else { 2 };
        self.terms + u64::from(self.requests) + entries_per_change * u64::from(self.changes)
    }

    /// Returns the server that a node would recover from its disk.
    fn on_disk(&self, id: NodeId, node: &Node<Server>) -> Server {
        Server::recover(&self.config(id), node.disk()).0
    }

    /// Returns the server of a node or, while it is down, the one on its disk.
    fn in_memory<'a>(&self, id: NodeId, node: &'a Node<Server>) -> Cow<'a, Server> {
        node.core().map_or_else(|| Cow::Owned(self.on_disk(id, node)), Cow::Borrowed)
    }
}

impl Protocol for Raft {
    type Core = Server;
    type Model = model::Raft;
    type Bug = Bug;

    const NAME: &'static str = "raft";
    const ABOUT: &'static str = "A server of Raft (Ongaro and Ousterhout, Figure 2; Ongaro's thesis): elections, log \
                                 replication, snapshots, membership changes, reads and leadership transfer.";
    const MUTANTS: &'static [CodeMutant<Bug>] = mutants::MUTANTS;
    const ABSENT: &'static [(&'static str, &'static str)] = exempt::ABSENT;
    const RUN_PROPERTIES: &'static [&'static str] = runs::PROPERTIES;
    const GAINS_FROM_GUIDANCE: bool = true;

    fn constants() -> Vec<Constant> {
        bounds::constants()
    }

    fn bounds() -> Vec<Bound> {
        bounds::bounds()
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let servers = constants.number("servers") as u16;
        // A single server has no other membership to change to.
        let changes = if servers > 1 { constants.number("changes") as u8 } else { 0 };
        let first = if constants.is("all-vote") { First::All } else { First::Half };
        let members = Members::of(servers, (changes > 0).then_some(first));
        let unit = match constants.choice("unit") {
            "bytes" => Unit::Bytes,
            "messages" => Unit::Messages,
            _ => Unit::Entries,
        };
        if unit == Unit::Messages && constants.number("batch") > 1 {
            return Err(ConstantError::new("`unit=messages` needs `batch=1`"));
        }
        if constants.is("lease") && !(constants.is("check-quorum") && constants.number("reads") > 0) {
            return Err(ConstantError::new("`lease` needs `check-quorum` and `reads`"));
        }
        let kind = if constants.is("lease") {
            ReadKind::Lease
        } else if constants.is("follower-reads") && constants.number("reads") > 0 {
            ReadKind::Follower
        } else {
            ReadKind::Leader
        };
        Ok(Self {
            servers,
            terms: constants.number("terms") as u64,
            requests: constants.number("requests") as u8,
            crashes: constants.number("crashes") as u32,
            messages: constants.number("messages"),
            batch: constants.number("batch"),
            window: constants.number("window"),
            unit,
            cut_logs: constants.is("cut-logs"),
            pre_vote: constants.is("pre-vote"),
            check_quorum: constants.is("check-quorum"),
            async_disk: constants.is("async-disk"),
            transfers: constants.is("transfers"),
            reads: constants.number("reads") as u8,
            follower_reads: constants.is("follower-reads"),
            lease: constants.is("lease"),
            snapshots: constants.number("snapshots") as u8,
            keep: constants.number("keep") as u64,
            changes,
            slow: constants.number("slow") as u16,
            bug,
            view: View::of_all(members.clone(), ReadView::new(kind)),
            members,
        })
    }

    fn scenario(&self) -> Scenario<Server> {
        let ids = || (0..self.servers).map(NodeId);
        let terms = self.terms;
        let rounds = self.reads.into();
        let most_entries = self.most_entries();

        let scenario = Scenario::new(ids().map(|id| self.config(id)).collect())
            .requests(self.client_requests(), accepts)
            .crashes(self.crashes)
            .within(move |server| {
                server.term() <= terms && server.reads().latest() <= rounds && server.log().last() <= most_entries
            })
            .syncs_later(self.async_disk)
            .requests_in_run(if self.snapshots > 0 || self.changes > 0 || self.lease { 200 } else { 20 });
        let scenario = if self.changes == 0 { scenario.symmetric() } else { scenario };
        let scenario = if self.lease { scenario.relies_on_clocks() } else { scenario };
        if self.messages == 0 { scenario } else { scenario.messages(self.messages) }
    }

    fn model(&self) -> model::Raft {
        let set = |name| {
            Some(match name {
                "servers" => Value::from(i64::from(self.servers)),
                "terms" => 4_i64.into(),
                "requests" => i64::from(MOST_REQUESTS.min(self.requests)).into(),
                "messages" => MOST_MESSAGES.into(),
                "crashes" => 1_i64.into(),
                "batch" => self.batch.into(),
                "window" => self.window.into(),
                "blank" => true.into(),
                "pre-vote" => if self.pre_vote { "all" } else { "none" }.into(),
                "check-quorum" => self.check_quorum.into(),
                "async-disk" => self.async_disk.into(),
                "transfers" => i64::from(self.transfers).into(),
                "compactions" => i64::from(self.snapshots > 0).into(),
                "reads" => if self.reads > 0 { i64::from(MOST_READS) } else { 0 }.into(),
                "leases" => self.lease.into(),
                "follower-reads" => (self.view.reads.kind == ReadKind::Follower).into(),
                _ => return None,
            })
        };
        let mut constants = model::Raft::bounds()[0].constants.clone();
        for (name, value) in &mut constants {
            if let Some(other) = set(name) {
                *value = other;
            }
        }
        let chosen = Constants::choose(&model::Raft::constants(), &constants, []).expect("the model's constants");
        let model = model::Raft::new(&chosen, None).expect("constants that fit together");
        // No log of a single step has as many entries as there could be terms and requests.
        let changes = u8::from(self.changes > 0);
        let change = if self.changes > 0 { Change::Joint } else { Change::None };
        model::Raft { terms: MOST_TERMS, configurations: self.members.configurations(), change, changes, ..model }
    }

    fn holds(&self, state: &mut model::State, node: NodeId, held: &Node<Server>) {
        self.hold(state, node, held);
    }

    fn sends(&self, state: &mut model::State, sent: &Envelope<Message<u8>>) {
        if let Some(message) = self.view.message(sent) {
            state.network.insert(message);
        }
    }

    /// Adds the event's message to the network. The model numbers a client's request by counting, so the count of
    /// earlier requests is set to give it the code's number.
    fn brings(&self, state: &mut model::State, event: &Event<Server>) {
        self.view.reads.brings(state, event);
        match event {
            Event::Receive(received) => self.sends(state, received),
            Event::Request(_, Request::Propose(commands)) => state.spent.set(REQUESTS, View::request(commands[0]) - 1),
            _ => {}
        }
    }

    fn explanations(
        &self,
        from: &model::State,
        event: &Event<Server>,
        sent: &[Envelope<Message<u8>>],
    ) -> Vec<Vec<Action>> {
        explained::explain(self, from, event, sent)
    }

    fn leaves_out(&self, state: &model::State, action: &Action) -> Option<&'static str> {
        self.exemption(state, action)
    }

    fn driven() -> Vec<(&'static str, Value)> {
        let is = |name| (name, Value::from(true));
        vec![
            ("servers", 2_i64.into()),
            ("messages", 1_i64.into()),
            is("pre-vote"),
            is("check-quorum"),
            is("async-disk"),
            is("transfers"),
            ("reads", 1_i64.into()),
        ]
    }

    fn wrong_guards(&self) -> Vec<(&'static str, [model::Raft; 2])> {
        let wrong = |bug| model::Raft { bug: Some(bug), ..self.model() };
        let both = |&guard: &Guard| (guard.name(), [wrong(model::Bug::Drop(guard)), wrong(model::Bug::Never(guard))]);
        GUARDS.iter().map(both).collect()
    }

    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        bounds::simulated(seed)
    }

    fn fitted(
        &self,
        now: Time,
        before: &Node<Server>,
        event: &Event<Server>,
        after: &Node<Server>,
        sent: &[Envelope<Message<u8>>],
    ) -> Option<Self> {
        let node = event.node();
        let in_memory = [before, after].map(|held| self.in_memory(node, held));
        let in_memory = [&*in_memory[0], &*in_memory[1]];
        let on_disk = self.async_disk.then(|| [before, after].map(|held| self.on_disk(node, held)));
        let reads = self.view.reads.of_step(now, in_memory, event, sent);

        // The model's network must have room for the messages before and after the step.
        let received = if let Event::Receive(received) = event { Some(received) } else { None };
        let held_before = before.unsent(node);
        let held_after = after.unsent(node);
        let brought = received.iter().len() + reads.begins_for.iter().len();
        if held_before.len() + brought > MOST_MESSAGES || held_after.len() + sent.len() > MOST_MESSAGES {
            return None;
        }

        let messages = received.into_iter().chain(sent).chain(&held_before).chain(&held_after);
        let step = indexes::Step {
            in_memory,
            on_disk: on_disk.as_ref().map_or(&[], |servers| servers),
            messages: messages.map(|envelope| &envelope.message).collect(),
        };
        let view = View::of(&self.members, reads, &step, self.cut_logs)?;
        Some(Self { view, ..self.clone() })
    }

    fn checkpoint_of(&self, server: &Server) -> Option<Checkpoint<Server>> {
        Some(runs::checkpoint(server, self.snapshots.into()))
    }

    fn judge_run(&self, run: &Run<Server>) -> Result<(), (&'static str, String)> {
        runs::judge(run, has_recovered)
    }

    fn properties(&self) -> Vec<Temporal<Cluster<Self>>> {
        let mut properties = vec![
            Temporal::always("servers agree on committed entries", |_, state| agree(state)),
            Temporal::can("can elect a leader", |_, state: &State<Server>| {
                state.nodes().filter_map(Node::core).any(|server| matches!(server.role(), Role::Leader(_)))
            }),
        ];
        if self.snapshots > 0 {
            properties.push(Temporal::always(runs::RESTORES, |_, state: &State<Server>| {
                state.nodes().flat_map(Node::disk).all(|record| match record {
                    Record::Snapshot { index, snapshot, .. } => *snapshot == runs::snapshot(*index, snapshot.len()),
                    _ => true,
                })
            }));
        }
        if self.changes > 0 {
            properties.push(Temporal::can("can change the members", |_, state: &State<Server>| {
                let is_changed = |server: &Server| (1..=server.commit()).contains(&server.log().membership().0);
                state
                    .nodes()
                    .filter_map(Node::core)
                    .any(|server| is_changed(server) && server.members().voters().len() > 1)
            }));
        }
        if self.requests > 0 {
            properties.push(Temporal::can("can commit a request", |_, state| {
                committed(state).any(|entries| entries.iter().any(|entry| entry.command().is_some()))
            }));
        }
        properties
    }
}

/// The entries that each server knows to be committed.
fn committed(state: &State<Server>) -> impl Iterator<Item = &[Entry<u8>]> {
    let of = |server: &'_ Server| (server.commit() - server.log().start()) as usize;
    state.nodes().filter_map(Node::core).map(move |server| &server.log().after(0)[..of(server)])
}

/// Returns whether each server's committed entries are a prefix of those of the server that has committed most.
fn agree(state: &State<Server>) -> bool {
    let servers = || state.nodes().filter_map(Node::core);
    let Some(most) = servers().max_by_key(|server| server.commit()) else { return true };
    servers().all(|server| have_same(server.log(), most.log(), server.commit()))
}

/// One server leads, and all members have its log and have committed it.
fn has_recovered(servers: &[&Server]) -> bool {
    let leaders =
        servers.iter().filter(|server| matches!(server.role(), Role::Leader(_)) && !server.members().is_joint());
    leaders.max_by_key(|server| server.term()).is_some_and(|leader| {
        let last = leader.log().last();
        servers.iter().filter(|server| leader.members().is_member(server.config().id)).all(|server| {
            server.log().last() == last && server.commit() == last && have_same(server.log(), leader.log(), last)
        })
    })
}

/// Whether two logs have the same entries up to an index, as far as no snapshot has replaced them.
fn have_same(one: &Log<u8>, other: &Log<u8>, up_to: u64) -> bool {
    let start = one.start().max(other.start());
    let count = up_to.saturating_sub(start) as usize;
    let [one, other] = [one, other].map(|log| log.after(start).get(..count));
    one.is_some() && one == other
}

/// Returns whether a search makes a request of a server. Any server may compact its log, and one that accepts reads
/// gets each read once. The other requests go to a leader without a transfer, and each command is proposed once.
fn accepts(server: &Server, request: &Request<u8>) -> bool {
    let is_new = match request {
        Request::Compact { index, .. } => return (server.log().start() + 1..=server.log().last()).contains(index),
        Request::Read(reads) => {
            let takes_reads = server.config().follower_reads && server.leader().is_some();
            return (takes_reads || matches!(server.role(), Role::Leader(_)))
                && server.pending_reads().all(|read| read < reads[0]);
        }
        Request::Propose(commands) => {
            let is_other = |entry: &Entry<u8>| entry.command().is_none_or(|command| !commands.contains(command));
            // What a snapshot has replaced may be the same command.
            server.log().start() == 0 && server.log().after(0).iter().all(is_other)
        }
        _ => true,
    };
    matches!(server.role(), Role::Leader(_)) && server.transferee().is_none() && is_new
}

/// Key of the budget of requests in the model's `spent`.
const REQUESTS: usize = 0;
/// The greatest index of a snapshot.
const MOST_SNAPSHOTS: u64 = 40;

/// Returns the code as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of_protocol_with_constants::<Raft>()
}
