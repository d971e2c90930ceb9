//! Raft: each step of `proofmark_impl::raft` is one of `proofmark_model_raft`.
//!
//! Server `i` of the model is node `i`.
//!
//! | model | implementation |
//! |---|---|
//! | `role`, `current_term`, `voted_for`, `log`, `configuration`, `commit_index`, `votes`, `progress`, `active`, `fresh`, `transferee`, `ordered`, `reading`, `read_acks` | what the server holds; while it is down, what it would recover |
//! | `disk` | what the server would recover from its disk |
//! | `network` | the message that the server receives, those that it sends, and those that wait for its disk |
//! | `read_index` | nothing: what is committed is applied at once, so every read shows it |
//! | `spent`, `learned`, `committed`, `committed_in`, `leaders` | nothing: budgets and history variables |

#![forbid(unsafe_code)]

mod explained;
mod members;
mod mutants;
mod runs;
mod view;

use explained::Explained;
use members::{First, Members};
use proofmark_conform::cluster::Envelope;
use proofmark_conform::links::CodeMutant;
use proofmark_conform::steps::{Cluster, Event, Node, Protocol, Run, Scenario, State};
use proofmark_core::{Core, NodeId, Wait};
use proofmark_impl::Planted;
use proofmark_impl::raft::{self, Bug, Config, Entry, Log, Message, Request, Role};
use proofmark_model_raft::{self as model, Action, Change, Guard, ProgressState, READS};
use proofmark_registry::SystemRow;
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Domain, Temporal, Value};
use std::time::Duration;
use view::{MOST_MESSAGES, MOST_REQUESTS, MOST_TERMS, READS_BEFORE, View};

/// The guards of the model that the model-driven tests (L3) reach. Those of snapshots and of changes of members
/// matter at the bounds of L1. The others belong to leases and to members that change when an entry is applied.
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

/// Some servers.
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

impl Raft {
    fn config(&self, id: NodeId) -> Config {
        let millis = |least, most| Wait { least: Duration::from_millis(least), most: Duration::from_millis(most) };
        // Each server has drawn its timeout once, as one or two coarse ticks.
        let is_slow = self.bug == Some(Bug::FixedElectionTimeout) && id.0 < self.slow;
        Config {
            id,
            members: self.members.first(),
            election: millis(if is_slow { 600 } else { 300 }, 600),
            heartbeat: millis(100, 100),
            batch: self.batch,
            window: self.window as u64,
            uncommitted: u64::MAX,
            keep: self.keep,
            snapshot_part: 1,
            pre_vote: self.pre_vote,
            check_quorum: self.check_quorum,
            // Clocks drift by a hundredth at most.
            lease: self.lease.then_some(Duration::from_millis(290)),
            follower_reads: self.follower_reads,
            planted: self.bug.map_or_else(Planted::none, Planted::some),
        }
    }
}

impl Protocol for Raft {
    type Core = Server;
    type Model = model::Raft;
    type Bug = Bug;

    const NAME: &'static str = "raft";
    const ABOUT: &'static str = "A server of Raft (Ongaro and Ousterhout, Figure 2; Ongaro's thesis): elections, log \
                                 replication, reads and leadership transfer.";
    const MUTANTS: &'static [CodeMutant<Bug>] = mutants::MUTANTS;
    const ABSENT: &'static [(&'static str, &'static str)] = &[
        ("Lose", "a message is lost on its way, not at a server"),
        ("ReportUnreachable", "a leader learns of lost messages from its followers alone"),
    ];
    const RUN_PROPERTIES: &'static [&'static str] = runs::PROPERTIES;

    fn constants() -> Vec<Constant> {
        let number = |name, least, most, about| Constant { name, domain: Domain::Integer(least, most), about };
        let is = |name, about| Constant { name, domain: Domain::Boolean, about };
        vec![
            number("servers", 1, 5, "how many servers there are"),
            number("terms", 1, 1_000, "the greatest term"),
            number("requests", 0, 100, "how many different requests clients make"),
            number("crashes", 0, 1_000, "how many crashes there may be"),
            number(
                "messages",
                0,
                5,
                "how many messages can be in flight; 0 if each can arrive at any time, repeatedly",
            ),
            number("batch", 1, 4, "how many entries a message can have"),
            number("window", 1, 3, "how many entries a follower is sent before it acknowledges them"),
            is("pre-vote", "whether servers ask for pre-votes"),
            is("check-quorum", "whether a leader that hears from no quorum steps down, and others keep to theirs"),
            is("async-disk", "whether servers take steps while their disks sync"),
            is("transfers", "whether clients ask leaders to hand over"),
            number("reads", 0, 100, "how many rounds of reads a server confirms; 0 if clients do not read"),
            is("follower-reads", "whether followers take reads too"),
            is("lease", "whether leaders answer reads under a lease, in simulated runs"),
            number("snapshots", 0, 5, "how many parts a snapshot has; 0 if logs are not compacted"),
            number("keep", 0, 100, "how many entries a server keeps for others after a snapshot"),
            number("changes", 0, 10, "how many changes of members the log has room for; 0 if members do not change"),
            is("all-vote", "whether all servers vote at first if members change, and not only half of them"),
            number(
                "slow",
                0,
                5,
                "how many servers time out after two ticks instead of one, with `fixed-election-timeout`",
            ),
        ]
    }

    fn bounds() -> Vec<Bound> {
        mutants::bounds()
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let servers = constants.number("servers") as u16;
        let changes = constants.number("changes") as u8;
        let first = if constants.is("all-vote") { First::All } else { First::Half };
        let members = Members::of(servers, (changes > 0).then_some(first));
        Ok(Self {
            servers,
            terms: constants.number("terms") as u64,
            requests: constants.number("requests") as u8,
            crashes: constants.number("crashes") as u32,
            messages: constants.number("messages"),
            batch: constants.number("batch"),
            window: constants.number("window"),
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
            view: View::of_all(members.clone()),
            members,
        })
    }

    fn scenario(&self) -> Scenario<Server> {
        let ids = || (0..self.servers).map(NodeId);
        let requests =
            (1..=self.requests).flat_map(|request| ids().map(move |id| (id, Request::Propose(vec![request]))));
        // In long runs, about one request in seven is a transfer, and one in four a change of members.
        let often = usize::from(self.requests / 10).max(1);
        let times = if self.transfers { often } else { 0 };
        let pairs = || ids().flat_map(move |id| ids().filter(move |&to| to != id).map(move |to| (id, to)));
        let transfers = (0..times).flat_map(|_| pairs().map(|(id, to)| (id, Request::Transfer(to))));
        let reads = (0..self.reads).flat_map(|read| ids().map(move |id| (id, Request::Read(vec![read.into()]))));
        // A server that joins learns first.
        let of_change = if self.members.first().voters().len() < self.servers.into() { 3 } else { 2 };
        let most_entries = self.terms + u64::from(self.requests) + of_change * u64::from(self.changes);
        let last = if self.snapshots > 0 { most_entries.min(MOST_SNAPSHOTS) } else { 0 };
        // In long runs, most requests are compactions, since few of them come at the right time.
        let times = usize::from(self.requests / 20).max(1);
        let compactions = (0..times).flat_map(|_| 2..=last).flat_map(|index| {
            let snapshot = runs::snapshot(index, self.snapshots.into());
            ids().map(move |id| (id, Request::Compact { index, snapshot: snapshot.clone() }))
        });
        let (terms, rounds) = (self.terms, self.reads.into());
        let changes = (0..often).flat_map(|_| ids()).flat_map(|id| self.members.requests().map(move |to| (id, to)));
        let requests = requests.chain(transfers).chain(reads).chain(compactions).chain(changes).collect();
        let scenario = Scenario::new(ids().map(|id| self.config(id)).collect())
            .requests(requests, accepts)
            .crashes(self.crashes)
            .within(move |server| {
                server.term() <= terms && server.reads().latest() <= rounds && server.log().last() <= most_entries
            })
            .syncs_later(self.async_disk)
            .requests_in_run(if self.snapshots > 0 || self.changes > 0 || self.lease { 200 } else { 20 });
        let scenario = if self.changes == 0 { scenario.symmetric() } else { scenario };
        let scenario = if self.lease { scenario.clocks_do_not_jump() } else { scenario };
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
                "reads" => if self.reads > 0 { i64::from(READS_BEFORE) + 1 } else { 0 }.into(),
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
        let i = node.index();
        let recovered = || Server::recover(&self.config(node), held.disk()).0;
        if self.async_disk {
            let durable = recovered();
            state.disk.current_term.set(i, self.view.term(durable.term()));
            state.disk.voted_for.set(i, durable.voted_for().map(|vote| vote.0 as u8));
            state.disk.log[i] = self.view.log(&durable);
            state.disk.snapshot_configuration.set(i, self.view.first_configuration(&durable));
            self.waits(state, node, held);
        }
        let durable;
        let (role, server) = if let Some(server) = held.core() {
            (role(server), server)
        } else {
            durable = recovered();
            (model::Role::Down, &durable)
        };
        state.role.set(i, role);
        state.current_term.set(i, self.view.term(server.term()));
        state.voted_for.set(i, server.voted_for().map(|vote| vote.0 as u8));
        state.log[i] = self.view.log(server);
        state.configuration.set(i, self.members.number(server.members()));
        state.snapshot_configuration.set(i, self.view.first_configuration(server));
        state.commit_index.set(i, self.view.index(server.commit()));
        state.fresh = if server.hears_leader() { state.fresh.with(i) } else { state.fresh.without(i) };
        state.ordered = if server.is_successor() { state.ordered.with(i) } else { state.ordered.without(i) };
        state.transferee.set(i, server.transferee().map(|to| to.0 as u8));
        state.reading.set(i, self.view.round(server.reads().round()));
        state.read_acks.set(i, server.reads().confirmed().iter().map(|id| id.index()).collect());
        let (mut votes, mut active, mut progress) =
            (model::Servers::NONE, model::Servers::NONE, model::Progress::default());
        match server.role() {
            Role::Follower => {}
            Role::PreCandidate(got) | Role::Candidate(got) => votes = got.iter().map(|vote| vote.index()).collect(),
            Role::Leader(known) => {
                // The model also has an entry for the leader itself, which nothing reads.
                progress = model::Progress::default().with_next(i, state.progress[i].next(i));
                if self.async_disk && known[&node].active {
                    active = active.with(i);
                }
                for (j, known) in known.iter().map(|(j, known)| (j.index(), known)).filter(|&(j, _)| j != i) {
                    let sends = match known.state {
                        raft::ProgressState::Probe => ProgressState::Probe,
                        raft::ProgressState::Replicate => ProgressState::Replicate,
                        raft::ProgressState::Snapshot => ProgressState::Snapshot,
                    };
                    progress = progress.with_match(j, self.view.index(known.matched)).becoming(j, sends);
                    progress = progress.with_next(j, self.view.index(known.next - 1) + 1).pausing(j, known.paused);
                    active = if known.active { active.with(j) } else { active };
                }
            }
        }
        state.votes.set(i, votes);
        state.active.set(i, active);
        state.progress[i] = progress;
    }

    fn sends(&self, state: &mut model::State, sent: &Envelope<Message<u8>>) {
        if is_seen(&sent.message) {
            state.network.insert(self.view.message(sent));
        }
    }

    /// The number of a request is the number of requests before it.
    fn brings(&self, state: &mut model::State, event: &Event<Server>) {
        state.spent.set(READS, READS_BEFORE);
        match event {
            Event::Receive(received) => self.sends(state, received),
            Event::Request(_, Request::Propose(commands)) => state.spent.set(0, View::request(commands[0]) - 1),
            _ => {}
        }
    }

    fn explanations(
        &self,
        from: &model::State,
        event: &Event<Server>,
        sent: &[Envelope<Message<u8>>],
    ) -> Vec<Vec<Action>> {
        Explained::new(self, from, event, sent).by(event, sent)
    }

    fn leaves_out(&self, state: &model::State, action: &Action) -> Option<&'static str> {
        match *action {
            Action::Timeout(i) if state.fresh.contains(i) => {
                Some("the shortest election timeout passes before another")
            }
            Action::RequestVote(i, _) if self.has_asked(state, i) => Some("a candidate asks each server once"),
            Action::BecomeLeader(i) if self.async_disk && !is_vote_durable(state, i) => {
                Some("a candidate counts its own vote when that is durable")
            }
            Action::ReportSnapshot(_, _, false) => Some("a follower reports that it lacks parts of a snapshot"),
            Action::ChangeConfiguration(i, next) if !self.is_next(state, i, next) => {
                Some("new voters first get the log as learners")
            }
            Action::ChangeConfiguration(i, _) if state.transferee.get(i).is_some() => {
                Some("a leader that hands over does not change the members")
            }
            Action::LeaveJoint(i) | Action::StepDown(i) if !is_in_own_term(state, i) => {
                Some("a new leader first commits an entry of its own term")
            }
            Action::ReadIndex(i) if state.reading.get(i) > 0 => Some("reads wait for the end of the round before"),
            Action::ClientRequest(i) if state.transferee.get(i).is_some() => {
                Some("a leader that hands over takes no requests")
            }
            _ => None,
        }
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
        let is = |bit: u32| Value::from(seed >> bit & 1 == 1);
        let changes = matches!(seed % 100, 50..60 | 90..100);
        let leases = matches!(seed % 100, 80..85 | 92..95);
        vec![
            ("servers", if seed % 4 == 3 || changes { 5_i64 } else { 3 }.into()),
            ("terms", 1_000_i64.into()),
            ("requests", 100_i64.into()),
            ("crashes", 1_000_i64.into()),
            ("messages", 0_i64.into()),
            ("batch", (1 + seed as usize / 4 % 4).into()),
            ("window", (1 + seed as usize / 16 % 3).into()),
            ("pre-vote", is(1)),
            // Servers that were removed could disturb the others, and leases need it.
            ("check-quorum", if changes || leases { true.into() } else { is(2) }),
            ("async-disk", is(3)),
            // All other seeds make the same runs as before these features, and find the same bugs.
            ("transfers", (80..100).contains(&(seed % 100)).into()),
            ("reads", if matches!(seed % 100, 60..85 | 90..95) { 100_i64 } else { 0 }.into()),
            ("follower-reads", is(0)),
            ("lease", leases.into()),
            ("snapshots", if (35..60).contains(&(seed % 100)) { 1 + seed.cast_signed() % 3 } else { 0 }.into()),
            ("keep", if seed.is_multiple_of(3) { 4_i64 } else { 0 }.into()),
            ("changes", if changes { 10_i64 } else { 0 }.into()),
            ("slow", (seed % 3).cast_signed().into()),
        ]
    }

    fn fitted(
        &self,
        before: &Node<Server>,
        event: &Event<Server>,
        after: &Node<Server>,
        sent: &[Envelope<Message<u8>>],
    ) -> Option<Self> {
        let node = event.node();
        let durable = |held: &Node<Server>| Server::recover(&self.config(node), held.disk()).0;
        let in_memory = [before, after].map(|held| held.core().cloned().unwrap_or_else(|| durable(held)));
        let on_disk = if self.async_disk { vec![durable(before), durable(after)] } else { Vec::new() };
        let received = if let Event::Receive(received) = event { Some(&received.message) } else { None };
        let waiting = |held: &Node<Server>| if self.async_disk { held.unsent(node) } else { Vec::new() };
        let (held_before, held_after) = (waiting(before), waiting(after));
        let at_once = (held_before.len() + received.iter().len()).max(held_after.len() + sent.len());
        (at_once <= MOST_MESSAGES).then_some(())?;
        let sent = sent.iter().chain(&held_before).chain(&held_after);
        let messages = received.into_iter().chain(sent.map(|envelope| &envelope.message));
        let view = View::of(&self.members, &in_memory, &on_disk, &messages)?;
        Some(Self { view, ..self.clone() })
    }

    fn judge_run(&self, run: &Run<Server>) -> Result<(), (&'static str, String)> {
        runs::judge(run)
    }

    fn properties(&self) -> Vec<Temporal<Cluster<Self>>> {
        let mut properties = vec![
            Temporal::always("servers agree on committed entries", |_, state| agree(state)),
            Temporal::can("can elect a leader", |_, state: &State<Server>| {
                state.nodes().filter_map(Node::core).any(|server| matches!(server.role(), Role::Leader(_)))
            }),
        ];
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

/// Of two servers, one has committed all that the other has, in the same order.
fn agree(state: &State<Server>) -> bool {
    let servers = || state.nodes().filter_map(Node::core);
    let Some(most) = servers().max_by_key(|server| server.commit()) else { return true };
    servers().all(|server| have_same(server.log(), most.log(), server.commit()))
}

/// Whether two logs have the same entries up to an index, as far as no snapshot has replaced them.
fn have_same(one: &Log<u8>, other: &Log<u8>, up_to: u64) -> bool {
    let start = one.start().max(other.start());
    let count = up_to.saturating_sub(start) as usize;
    let [one, other] = [one, other].map(|log| log.after(start).get(..count));
    one.is_some() && one == other
}

impl Raft {
    /// Whether a leader can append other members next. Those that come to vote must have its log.
    fn is_next(&self, state: &model::State, i: usize, next: u8) -> bool {
        let current = state.configuration.get(i);
        let voters = |number: u8| self.members.configurations()[usize::from(number)].voters;
        let progress = state.progress[i];
        let has_log = |j: usize| {
            let lacks = usize::from(state.log[i].last_index() - progress.matched(j));
            voters(current).contains(j) || progress.state(j) == ProgressState::Replicate && lacks <= self.window
        };
        self.members.is_next(current.into(), next.into()) && voters(next).iter().all(has_log)
    }

    /// A candidate asks for votes when its own is durable. A pre-candidate asks at once.
    fn has_asked(&self, state: &model::State, i: usize) -> bool {
        state.role.get(i) == model::Role::PreCandidate || is_vote_durable(state, i) || !self.async_disk
    }

    /// Messages that wait for the disk of a server are held back in the model.
    fn waits(&self, state: &mut model::State, node: NodeId, held: &Node<Server>) {
        let is_held = |sent: &model::Message| sent.is_held() && sent.from() == node.index();
        state.network = state.network.iter().filter(|sent| !is_held(sent)).collect();
        for waiting in held.unsent(node) {
            let waiting = self.view.message(&waiting);
            // The model may send it earlier than the code does.
            if !state.network.contains(waiting) {
                state.network.insert(waiting.held(true));
            }
        }
    }
}

/// A server can be asked to replace any entry by a snapshot, and for a read if it knows a leader and has none to answer. A
/// leader that is not handing over can be asked for what is not in its log, to hand over, and to change the members.
fn accepts(server: &Server, request: &Request<u8>) -> bool {
    let is_new = match request {
        Request::Compact { index, .. } => return (server.log().start() + 1..=server.log().last()).contains(index),
        Request::Read(_) => {
            let takes_reads = server.config().follower_reads && server.leader().is_some();
            return (takes_reads || matches!(server.role(), Role::Leader(_))) && !server.has_reads();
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

fn role(server: &Server) -> model::Role {
    match server.role() {
        _ if server.rests() => model::Role::Down,
        Role::Follower => model::Role::Follower,
        Role::PreCandidate(_) => model::Role::PreCandidate,
        Role::Candidate(_) => model::Role::Candidate,
        Role::Leader(_) => model::Role::Leader,
    }
}

/// Whether the disk of a candidate has its vote for itself.
fn is_vote_durable(state: &model::State, i: usize) -> bool {
    state.disk.current_term.get(i) == state.current_term.get(i)
}

/// Whether a leader has committed an entry of its own term.
fn is_in_own_term(state: &model::State, i: usize) -> bool {
    state.log[i].term(state.commit_index.get(i)) == state.current_term.get(i)
}

/// Whether the model has such a message.
fn is_seen(message: &Message<u8>) -> bool {
    !matches!(
        message,
        Message::NextPart { .. }
            | Message::ReadIndex { .. }
            | Message::ReadIndexResponse { .. }
            | Message::Lease { .. }
            | Message::LeaseResponse { .. }
    )
}

/// The greatest index of a snapshot.
const MOST_SNAPSHOTS: u64 = 40;

/// Returns the code as a row of a registry.
pub fn row() -> SystemRow {
    SystemRow::of_protocol::<Raft>()
}
