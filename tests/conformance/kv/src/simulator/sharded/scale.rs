//! Measures how the work of a node grows with the cluster, without faults. This crate's `README.md` has the method.

use super::{CLIENT_TIMEOUT, convergence, node_config};
use crate::Load;
use crate::recording::Operation;
use crate::shards::operator::Operator;
use crate::simulator::clients::Client;
use crate::simulator::hosts::{Host, Process};
use crate::simulator::settings::Settings;
use crate::simulator::tuning::Tuning;
use crate::simulator::world::{System, World};
use crate::workload::{Workload, below};
use proofmark_conform::sim::SimRng;
use proofmark_core::{Core, NodeId, Wait};
use proofmark_impl::kv::shards::{Bundle, Config, Node, Timer};
use proofmark_impl::kv::{Limits, PutRequest, Request, RequestOp, TxnRequest};
use proofmark_impl::replicated;
use proofmark_scenario::Plan;
use std::collections::BTreeMap;
use std::time::Duration;

#[test]
fn the_work_of_a_node_does_not_grow_with_the_cluster() {
    let sizes: &[_] = if proofmark_test_support::is_deep() { &[5, 20, 100] } else { &[4, 8] };
    let rows: Vec<_> = sizes.iter().map(|&nodes| measure(nodes)).collect();
    println!("| Nodes | Load | Requests | Messages | Bundles | Steps |\n|---|---|---|---|---|---|");
    for Row { nodes, idle, loaded, .. } in &rows {
        for (load, rates) in [("idle", idle), ("loaded", loaded)] {
            let [network, group, steps] = rates.work.map(|(mean, most)| format!("{mean:.0} ({most:.0})"));
            println!("| {nodes} | {load} | {:.1} | {group} | {network} | {steps} |", rates.requests);
        }
    }
    for Row { nodes, idle, loaded, moved } in &rows {
        let ideal = f64::from(3 * SHARDS_PER_NODE * nodes) / f64::from(nodes + 1);
        println!("A node that joins {nodes} gets {moved} replicas; the ideal is {ideal:.1}.");
        assert!((0.5 * ideal..1.5 * ideal).contains(&(*moved as f64)));
        // Fewer messages share a bundle in a larger cluster, so only their number before bundling is flat.
        for (rates, first) in [(idle, &rows[0].idle), (loaded, &rows[0].loaded)] {
            assert!(rates.work[GROUP].0 < 1.3 * first.work[GROUP].0, "{nodes} nodes");
        }
        assert!(loaded.requests > 0.8 * rows[0].loaded.requests && rows[0].loaded.requests > 10.0);
    }
}

struct Row {
    nodes: u16,
    idle: Rates,
    loaded: Rates,
    /// The replicas that move when a node joins.
    moved: usize,
}

/// Rates for one node and one second.
struct Rates {
    requests: f64,
    /// The mean and the greatest rate of each counter.
    work: [(f64, f64); 3],
}

/// Three counters for each node: the bundles that it has sent, the messages in them, and its steps.
#[derive(Default)]
struct Counters(BTreeMap<NodeId, [u64; 3]>);

impl System for Counters {
    type Node = Node;
    type Knowledge = ();

    fn attempt_timeout(_: &World<Self>) -> Duration {
        CLIENT_TIMEOUT
    }

    fn is_tick(timer: &Timer) -> bool {
        *timer == Timer::Tick
    }

    fn leads(_: &Node) -> bool {
        false
    }

    fn inform(_: &mut World<Self>, _: &mut Process<Self>) {}

    fn has_converged(world: &World<Self>) -> bool {
        convergence::check(world).is_ok()
    }

    fn stepped(world: &mut World<Self>, process: &mut Process<Self>) {
        world.system.0.entry(process.id).or_default()[STEPS] += 1;
    }

    fn sending(world: &mut World<Self>, from: NodeId, bundle: &Bundle) {
        let counters = world.system.0.entry(from).or_default();
        counters[NETWORK] += 1;
        counters[GROUP] += bundle.len() as u64;
    }
}

/// A client that writes one or two random keys, equally often.
struct Writer(SimRng);

impl Workload for Writer {
    fn next(&mut self, _: Option<&Operation>, is_over: bool) -> Option<(Duration, Request)> {
        let [one, other] =
            [(); 2].map(|()| PutRequest { key: self.0.below(1 << 20).to_string().into(), ..Default::default() });
        let request = if self.0.per_mille(500) {
            Request::Put(one)
        } else {
            Request::Txn(TxnRequest { success: vec![RequestOp::Put(one), RequestOp::Put(other)], ..Default::default() })
        };
        (!is_over).then(|| (below(&mut self.0, LONGEST_PAUSE), request))
    }
}

fn measure(nodes: u16) -> Row {
    let settings = Settings {
        founders: nodes,
        election: Wait { least: Duration::from_secs(1), most: Duration::from_secs(2) },
        heartbeat: Wait::of(Duration::from_millis(100)),
        log: replicated::Limits::default(),
        store: Limits::default(),
        snapshot_every: u64::MAX,
        checkpoints: 0,
        in_background: true,
        tuning: Tuning::NONE,
        stragglers: 0,
        ..Settings::draw(0, Load::Shards)
    };
    let members = settings.nodes();
    let config = |id, founders| node_config(id, founders, &settings, SHARDS_PER_NODE * nodes);
    let configs = members.founders.keys().map(|&id| config(id, members.founders.clone())).collect();
    // The writers stop at the end of the plan.
    let plan = Plan::new(0, (START + 2 * PERIOD + WARM_UP).as_millis() as u64, Vec::new());
    let mut world = World::with_hosts(Counters::default(), &plan, &settings, configs);
    world.ids().for_each(|id| world.start(id));
    run_until(&mut world, START);
    assert_eq!(convergence::check(&world), Ok(()));
    let idle = rates(&mut world, START);

    for number in 0..CLIENTS_PER_NODE * nodes {
        add_client(&mut world, Writer(SimRng::of(number.into(), "writer")));
    }
    let loaded = rates(&mut world, START + PERIOD + WARM_UP);

    let (before, joiner) = (world.hosts[0].node().unwrap().describe().shards, NodeId(nodes));
    let after = if nodes < MOST_MEMBERS {
        join(&mut world, joiner, config(joiner, BTreeMap::new()));
        world.hosts[0].node().unwrap().describe().shards
    } else {
        // The first placement of a cluster is the ring's, so it is the one that the moves would reach.
        let founders = members.founders.clone().into_iter().chain(members.spare.clone()).collect();
        Node::recover(&config(joiner, founders), &[]).0.describe().shards
    };
    let mut added = Vec::new();
    for (before, after) in before.iter().zip(after) {
        added.extend(after.replicas.into_iter().filter(|node| !before.replicas.contains(node)));
    }
    assert!(added.iter().all(|node| *node == joiner), "a replica has moved between old members");
    Row { nodes, idle, loaded, moved: added.len() }
}

/// Adds a node to the cluster, and runs until all moves are complete.
fn join(world: &mut World<Counters>, id: NodeId, config: Config) {
    world.hosts.push(Host::new(config));
    world.start(id);
    add_client(world, Operator::new(0, &world.settings.nodes(), &[], None));
    while !world.clients.iter().all(|client| client.has_finished) || !Counters::has_converged(world) {
        assert!(world.now < Duration::from_mins(2), "{:?}", convergence::check(world));
        run_until(world, world.now + Duration::from_millis(500));
    }
}

fn add_client(world: &mut World<Counters>, workload: impl Workload + 'static) {
    world.clients.push(Client::new(Box::new(workload)));
    world.open_session(world.clients.len() - 1);
}

fn run_until(world: &mut World<Counters>, time: Duration) {
    while world.take_event_before(time) {}
}

/// Measures the period that begins at a time.
fn rates(world: &mut World<Counters>, begin: Duration) -> Rates {
    run_until(world, begin);
    world.system = Counters::default();
    run_until(world, begin + PERIOD);
    let (seconds, nodes) = (PERIOD.as_secs_f64(), world.hosts.len() as f64);
    let work = [NETWORK, GROUP, STEPS].map(|counter| {
        let counts = world.system.0.values().map(|counters| counters[counter] as f64 / seconds);
        (counts.clone().sum::<f64>() / nodes, counts.fold(0.0, f64::max))
    });
    let is_counted = |operation: &&Operation| operation.response().is_some() && operation.answered() >= Some(begin);
    Rates { requests: world.recording.operations.iter().filter(is_counted).count() as f64 / seconds / nodes, work }
}

const NETWORK: usize = 0;
const GROUP: usize = 1;
const STEPS: usize = 2;

/// A cluster can be founded with more members than this, but none can join it then.
const MOST_MEMBERS: u16 = 32;
const SHARDS_PER_NODE: u16 = 10;
const CLIENTS_PER_NODE: u16 = 2;
const LONGEST_PAUSE: Duration = Duration::from_millis(150);
/// The time in which the groups elect their leaders, and that in which the clients open their sessions.
const START: Duration = Duration::from_secs(8);
const WARM_UP: Duration = Duration::from_secs(2);
const PERIOD: Duration = Duration::from_secs(4);
