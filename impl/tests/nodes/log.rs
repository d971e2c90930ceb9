//! The test of any replicated log: our `Server` applies it to a list of values.

use super::host::{Host, node_id};
use fastrand::Rng;
use proofmark_core::Core;
use proofmark_impl::replicated::{
    Config, Limits, Operation, Proposal, ReplicatedLog, Response, Server, StateMachine, Status,
};
use proofmark_testing::nodes::{Network, Nodes, Start};
use serde::{Deserialize, Serialize};
use std::time::Duration;

pub(super) type Entry = Proposal<Command>;
pub(super) type Node<L> = Host<Server<L, Values>>;
pub(super) type Test<L> = Nodes<Node<L>, Vec<<L as Core>::Record>>;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Values(Vec<u64>);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Command {
    Append(u64),
    Count,
}

impl StateMachine for Values {
    type Command = Command;
    /// The number of values, if the command asks for it.
    type Output = Option<usize>;

    fn apply(&mut self, command: &Command) -> Option<usize> {
        if let Command::Append(value) = command {
            self.0.push(*value);
        }
        self.query(command).flatten()
    }

    fn query(&self, command: &Command) -> Option<Self::Output> {
        match command {
            Command::Append(_) => None,
            Command::Count => Some(Some(self.0.len())),
        }
    }
}

/// Returns a test with reads, snapshots and transfers. `configure` gets the same random numbers on all nodes of a run.
pub(super) fn test<L: ReplicatedLog<Entry>>(
    configure: impl Fn(&Start, &mut Rng) -> L::Config + Send + Sync + 'static,
    term: fn(&L) -> u64,
) -> Test<L> {
    let start = move |start: Start, records: &mut Vec<L::Record>| {
        let mut options = Rng::with_seed(start.run_seed);
        let snapshot_every = [2, 5, u64::MAX, u64::MAX][options.usize(..4)];
        let config = Config { id: node_id(start.id), log: configure(&start, &mut options), snapshot_every };
        Node::<L>::new(start, &config, records)
    };

    Nodes::new(Network::Datagrams, start, Host::outgoing, Host::receive)
        .crash(Host::crash)
        .deadline(Duration::from_millis(600), |node| node.next_deadline(), Host::fire)
        .replicated_log(
            |node, value| node.request(Operation { id: FIRST_WRITE + value, command: Command::Append(value) }),
            |node| node.core.machine().0.clone(),
        )
        .at_most_once()
        .leaders(move |node| term(node.core.log()), |node| node.core.log().leads())
        .reads(|node, id| node.request(Operation { id, command: Command::Count }), take_reads)
        .call("checkpoint", |node, _| node.checkpoint())
        .call("transfer", |node, random| {
            let successor = node_id(random as usize % node.start.nodes);
            node.call(|server, now| server.transfer(now, successor));
        })
}

/// Lets the members change to any voters and learners. A node may stay down while no quorum needs it.
pub(super) fn with_changes<L: ReplicatedLog<Entry>>(test: Test<L>) -> Test<L> {
    test.call("set members", |node, random| {
        let nodes = node.start.nodes;
        let select = |bits: u64| (0..nodes).filter(|node| (bits >> node) & 1 == 1).map(node_id).collect();
        node.call(|server, now| server.set_members(now, select(random), select((random >> nodes) & !random)));
    })
    .members(|node| {
        let status = node.core.log().status();
        status.voters.union(&status.learners).map(|member| member.index()).collect()
    })
    .may_stay_down(|nodes, _| nodes.iter().flatten().all(|node| has_quorum(node.core.log(), nodes)))
}

/// Returns whether enough of the voters that a node knows are running. Its status does not tell the old voters of a
/// change from the new ones, so it then needs them all.
fn has_quorum<L: ReplicatedLog<Entry>>(log: &L, nodes: &[Option<&Node<L>>]) -> bool {
    let Status { voters, is_settled, .. } = log.status();
    let needed = if is_settled { log.voters_needed(voters.len()) } else { voters.len() };
    voters.iter().filter(|voter| nodes[voter.index()].is_some()).count() >= needed
}

/// Returns limits of which a random subset is tiny.
pub(super) fn limits(options: &mut Rng) -> Limits {
    let mut limits = Limits::default();
    for (limit, tiny) in [
        (&mut limits.message_entries, 1..=1),
        (&mut limits.window_messages, 1..=3),
        (&mut limits.window_bytes, 1..=100),
        (&mut limits.uncommitted_entries, 2..=8),
        (&mut limits.keep_entries, 0..=1),
        (&mut limits.snapshot_part_bytes, 1..=4),
        (&mut limits.reads, 1..=4),
    ] {
        if options.bool() {
            *limit = options.u64(tiny);
        }
    }
    limits
}

pub(super) fn minority(nodes: usize) -> usize {
    (nodes - 1) / 2
}

fn take_reads<L: ReplicatedLog<Entry>>(node: &mut Node<L>) -> Vec<(u64, usize)> {
    let as_read = |reply| match reply {
        Response::Done { id, output: Some(count) } => Some((id, count)),
        _ => None,
    };
    node.replies.drain(..).filter_map(as_read).collect()
}

/// The IDs of operations below this are those of reads.
const FIRST_WRITE: u64 = 1_000_000;

// The rules that each kind of bug breaks.
pub(super) const STALE_READ: &[&str] = &["fresh reads"];
pub(super) const STUCK: &[&str] = &["progress", "catching up"];
/// A read may miss a decided value before another value replaces it.
pub(super) const LOST_VALUE: &[&str] = &["agreement", "no lost decision", "fresh reads"];
pub(super) const TWO_LEADERS: &[&str] = &["one leader per term", "agreement", "no lost decision", "fresh reads"];
/// A leader that overrates a follower decides too early, and never sends what that follower lacks.
pub(super) const LOST_OR_STUCK: &[&str] = &["agreement", "no lost decision", "fresh reads", "progress", "catching up"];
/// Entries or bytes are missing or misplaced, so an index may also be out of range.
pub(super) const CORRUPT_LOG: &[&str] = &[
    "agreement",
    "validity",
    "at most once",
    "no lost decision",
    "fresh reads",
    "progress",
    "catching up",
    "no panic",
];
