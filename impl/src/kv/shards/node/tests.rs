//! Tests of a small cluster in memory. Messages and syncs take no time, and tasks run at once.

use super::*;
use crate::Planted;
use crate::kv::shards::{Shard, shard_of};
use crate::kv::{KeyRange, Limits, PutRequest, RequestOp, ResponseOp, Store, TxnRequest, WatchRequest};
use crate::replicated::StateMachine;
use proofmark_core::MemoryLog;
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

const SHARDS: u16 = 8;

#[test]
fn any_node_serves_all_shards_and_leaders_are_spread() {
    let mut cluster = Cluster::new(4, |_| {});
    for node in (0..4).map(NodeId) {
        cluster.write_all(node, &format!("from {node}"));
        cluster.assert_values(NodeId(3 - node.0), &format!("from {node}"));
    }
    assert!(cluster.up().all(|node| node.replicas.values().filter(|replica| replica.leads()).count() == 2));
    assert!(cluster.up().all(|node| node.pending_calls() == 0));
    // Clients do not see the keys of the control group.
    cluster.wait_until(|cluster| cluster.up().all(|node| node.describe().domains.len() == 4));
    let all = cluster.call(NodeId(0), Request::Range(KeyRange::prefix("").into()));
    assert!(matches!(all, Ok(Response::Range(all)) if all.kvs.len() == usize::from(SHARDS)));
}

#[test]
fn idle_shards_share_one_bundle_for_each_peer() {
    let mut cluster = Cluster::new(3, |config| config.shards = 32);
    cluster.run_for(Duration::from_secs(2));
    let host = cluster.hosts.get_mut(&NodeId(0)).unwrap();
    let leaders = host.node.replicas.values().filter(|replica| replica.leads()).count();
    let outputs = host.node.step(cluster.now, Input::Fired(Timer::Tick)).release(&mut MemoryLog::new()).unwrap();
    let size =
        |output: &Output<Node>| if let Output::Send { message, .. } = output { Some(message.len()) } else { None };
    assert!(leaders >= 10);
    assert_eq!(outputs.iter().filter_map(size).collect::<Vec<_>>(), [leaders; 2]);
}

#[test]
fn a_write_whose_answer_is_lost_takes_effect_once_or_is_unknown() {
    let mut cluster = Cluster::new(3, |_| {});
    cluster.write_all(NodeId(0), "first");
    let gateway = NodeId((cluster.leader(ShardId(0)).0 + 1) % 3);
    cluster.loses_answers = true;
    let id = cluster.start(gateway, Request::Put(put(0, "second")));
    cluster.run_for(Duration::from_secs(2));
    cluster.loses_answers = false;
    assert_eq!(cluster.reply(id), Reply::Done { id, output: Ok(Response::Put { revision: 3 }) });

    cluster.loses_answers = true;
    let id = cluster.start(gateway, Request::Put(put(0, "third")));
    assert_eq!(cluster.reply(id), Reply::Unknown { id });
    assert!(cluster.up().all(|node| node.replicas[&ShardId(0)].server.machine().store().revision() == 4));
}

#[test]
fn replicas_move_by_snapshots_to_a_node_that_joins_and_away_from_one_that_is_removed() {
    let mut cluster = Cluster::new(3, |_| {});
    cluster.write_all(NodeId(0), "kept");
    // The second checkpoint drops the entries that the first has kept for followers.
    for _ in 0..2 {
        cluster.run_for(Duration::from_millis(300));
        (0..3).for_each(|node| cluster.checkpoint(NodeId(node)));
    }
    cluster.join(NodeId(3));
    cluster.wait_until(|cluster| cluster.is_settled() && cluster.node(NodeId(3)).replicas.len() > 1);
    assert!(cluster.decoded > 0, "no snapshot was decoded in the background");
    cluster.restart(NodeId(3));

    let removed = cluster.control_leader();
    let session = cluster.open_session(NodeId(3));
    let remove = Call { session: Some((session, 1)), request: Arc::new(Request::MemberRemove(removed)) };
    assert_eq!(cluster.administer(&remove), Ok(Response::Done));
    cluster.wait_until(|cluster| !cluster.node(NodeId(3)).status().voters.contains(&removed));
    assert!(cluster.node(removed).replicas.is_empty());
    cluster.hosts.remove(&removed);
    assert_eq!(cluster.administer(&remove), Ok(Response::Done), "a repetition has the first answer");
    assert!(cluster.administer(&Request::MemberRemove(removed).into()).is_err());

    cluster.ids().into_iter().for_each(|node| cluster.restart(node));
    cluster.assert_values(NodeId(3), "kept");
    assert!(cluster.up().all(|node| node.replicas.len() == usize::from(SHARDS)));
}

#[test]
fn a_single_node_can_be_replaced_but_not_removed() {
    let mut cluster = Cluster::new(1, |_| {});
    cluster.write_all(NodeId(0), "kept");
    let remove = Request::MemberRemove(NodeId(0)).into();
    assert_eq!(cluster.administer(&remove), Err(Rejection::Members("node 0 is the last voter".to_owned())));
    cluster.join(NodeId(1));
    cluster.wait_until(|cluster| cluster.node(NodeId(0)).status().voters.len() == 2);
    assert_eq!(cluster.administer(&remove), Ok(Response::Done));
    cluster.wait_until(|cluster| {
        let status = cluster.node(NodeId(1)).status();
        status.is_settled && status.voters == [NodeId(1)].into()
    });
    cluster.hosts.remove(&NodeId(0));
    cluster.assert_values(NodeId(1), "kept");
}

#[test]
fn dead_nodes_are_removed_until_three_are_left() {
    let mut cluster = Cluster::new(4, |config| config.remove_dead_after = Some(Duration::from_secs(1)));
    cluster.write_all(NodeId(0), "kept");
    cluster.kill(NodeId(3));
    cluster.wait_until(|cluster| cluster.up().all(|node| node.status().voters.len() == 3));
    cluster.kill(NodeId(2));
    cluster.run_for(Duration::from_secs(3));
    assert!(cluster.up().all(|node| node.status().voters.len() == 3 && node.describe().draining.is_empty()));
    cluster.assert_values(NodeId(0), "kept");
}

#[test]
fn a_founder_that_never_starts_is_removed() {
    let mut cluster = Cluster::new(4, |config| config.remove_dead_after = Some(Duration::from_secs(1)));
    cluster.hosts.remove(&NodeId(3));
    cluster.write_all(NodeId(0), "kept");
    cluster.wait_until(|cluster| cluster.up().all(|node| node.status().voters.len() == 3));
    assert!(cluster.up().all(|node| node.replicas.len() == usize::from(SHARDS)));
    cluster.assert_values(NodeId(1), "kept");
}

#[test]
fn a_dead_target_does_not_hold_up_the_removal_of_a_dead_node() {
    let mut cluster = Cluster::new(5, |config| {
        (config.shards, config.remove_dead_after) = (1, Some(Duration::from_secs(1)));
    });
    cluster.write_all(NodeId(0), "kept");
    cluster.wait_until(|cluster| cluster.up().all(|node| node.describe().domains.len() == 5));
    let holders = cluster.node(NodeId(0)).describe().shards.remove(0).replicas;
    let first = *holders.iter().min().unwrap();
    let others = Placement::first(cluster.ids().into_iter().filter(|id| *id != first), 1);
    let target = others.shards[0].all().map(|(_, node)| node).find(|node| !holders.contains(node)).unwrap();
    cluster.kill(first);
    cluster.run_for(Duration::from_millis(500));
    cluster.kill(target);
    cluster.wait_until(|cluster| cluster.up().all(|node| node.status().voters.len() == 3));
    cluster.assert_values(cluster.ids()[0], "kept");
}

#[test]
fn replicas_move_into_distinct_domains() {
    let mut cluster =
        Cluster::new(6, |config| config.domain = Some(format!("rack-{}", config.control.server.id.0 / 2)));
    let racks = |replicas: &[NodeId]| replicas.iter().map(|node| node.0 / 2).collect::<BTreeSet<_>>().len();
    let is_spread = |node: &Node| node.describe().shards.iter().all(|shard| racks(&shard.replicas) == 3);
    assert!(!cluster.up().any(is_spread));
    cluster.write_all(NodeId(0), "kept");
    cluster.wait_until(|cluster| cluster.is_settled() && cluster.up().all(is_spread));
    cluster.assert_values(NodeId(5), "kept");
}

#[test]
fn a_node_leads_no_shard_while_its_disk_is_full_or_it_stops() {
    let mut cluster = Cluster::new(3, |_| {});
    let leads = |cluster: &Cluster| cluster.node(NodeId(1)).replicas.values().any(Replica::leads);
    cluster.wait_until(leads);
    cluster.step(NodeId(1), |node, _, _| node.set_disk_full(true));
    cluster.wait_until(|cluster| !leads(cluster));
    let terms =
        |cluster: &Cluster| cluster.node(NodeId(0)).replicas().map(|(_, group)| group.log().term()).sum::<u64>();
    let before = terms(&cluster);
    cluster.run_for(Duration::from_secs(3));
    assert_eq!(terms(&cluster), before);
    cluster.step(NodeId(1), |node, _, _| node.set_disk_full(false));
    cluster.wait_until(leads);

    cluster.run_for(Duration::from_secs(1));
    cluster.step(NodeId(1), |node, now, effects| node.hand_over(now, &[NodeId(0), NodeId(2)], effects));
    assert!(cluster.node(NodeId(1)).is_handing_over());
    cluster.deliver();
    assert!(!cluster.node(NodeId(1)).is_handing_over() && !leads(&cluster));
}

#[test]
fn a_watch_of_a_key_outlives_its_leader() {
    let mut cluster = Cluster::new(3, |_| {});
    cluster.write_all(NodeId(0), "first");
    let leader = cluster.leader(ShardId(0));
    let gateway = NodeId((leader.0 + 1) % 3);
    let id = cluster.start(gateway, Request::Watch(WatchRequest { range: KeyRange::key(key(0)), start_revision: 3 }));
    cluster.kill(leader);
    cluster.call(gateway, Request::Put(put(0, "second"))).unwrap();
    let Reply::Done { output: Ok(Response::Watch(watch)), .. } = cluster.reply(id) else { panic!("no events") };
    assert_eq!(watch.events.iter().map(|event| &event.kv().value).collect::<Vec<_>>(), ["second"]);
}

#[test]
fn founders_can_begin_with_keys() {
    let mut cluster = Cluster::new(4, |_| {});
    let shard = |number| {
        let mut store = Store::default();
        store.apply(&kv::Command::Client(Arc::new(Request::Put(put(number, "restored"))))).unwrap();
        Shard::from(store)
    };
    let shards: Vec<_> = (0..SHARDS).map(shard).collect();
    for id in cluster.ids() {
        let host = cluster.hosts.get_mut(&id).unwrap();
        host.records = Node::first_records(&host.config, &shards, Some(Store::default()));
        cluster.restart(id);
    }
    cluster.assert_values(NodeId(0), "restored");
}

#[test]
fn unsupported_requests_are_refused() {
    let watch = Request::Watch(WatchRequest { range: KeyRange::prefix("a"), start_revision: 1 });
    let leased = Request::Put(PutRequest { lease: 1, ..put(0, "") });
    for (request, hint) in [(watch, "single keys"), (leased, "lock service"), (Request::Put(put(0, "")), "session")] {
        assert!(Node::validate(&request.into()).is_err_and(|problem| problem.contains(hint)));
    }
    assert_eq!(Node::validate(&Request::Shards.into()), Ok(()));
    assert!(RaftNode::validate(&Request::Shards.into()).is_err());
}

#[derive(Default)]
struct Cluster {
    now: Time,
    /// The nodes that are up.
    hosts: BTreeMap<NodeId, Host>,
    messages: VecDeque<(NodeId, NodeId, Bundle)>,
    replies: BTreeMap<u64, Reply>,
    last_id: u64,
    loses_answers: bool,
    /// The number of tasks that have decoded snapshots.
    decoded: usize,
}

struct Host {
    config: Config,
    node: Node,
    records: Vec<Record>,
    timers: BTreeMap<Timer, Time>,
}

impl Cluster {
    fn new(founders: u16, adjust: impl Fn(&mut Config)) -> Self {
        let mut cluster = Self::default();
        for id in (0..founders).map(NodeId) {
            let mut config = config(id, founders);
            adjust(&mut config);
            cluster.boot(config, Vec::new());
        }
        cluster
    }

    fn boot(&mut self, config: Config, records: Vec<Record>) {
        let (id, (node, recovered)) = (config.control.server.id, Node::recover(&config, &records));
        self.hosts.insert(id, Host { config, node, records, timers: BTreeMap::new() });
        self.step(id, |_, _, effects| *effects = recovered);
    }

    fn restart(&mut self, id: NodeId) {
        let Host { config, mut records, .. } = self.hosts.remove(&id).unwrap();
        let (whole, _) = Node::recover(&config, &records);
        Node::compact(&mut records);
        assert!(Node::recover(&config, &records).0 == whole, "compaction has changed the node");
        self.boot(config, records);
    }

    fn join(&mut self, id: NodeId) {
        let add = Request::MemberAdd { id, address: format!("node-{id}:1"), is_learner: false };
        assert_eq!(self.administer(&add.into()), Ok(Response::Done));
        self.boot(config(id, 0), Vec::new());
    }

    /// Stops a node for good, and tells the others as a failure detector would.
    fn kill(&mut self, dead: NodeId) {
        self.hosts.remove(&dead);
        for id in self.ids() {
            let wait = Wait { least: Duration::ZERO, most: Duration::from_millis(200) };
            self.step(id, |node, now, effects| node.set_peer_dead(now, dead, true, wait, effects));
        }
    }

    fn checkpoint(&mut self, id: NodeId) {
        let task = self.step(id, Node::begin_checkpoint);
        self.hosts.get_mut(&id).unwrap().records = task();
    }

    fn step<T>(&mut self, id: NodeId, step: impl FnOnce(&mut Node, Time, &mut Effects<Node>) -> T) -> T {
        let (host, mut effects) = (self.hosts.get_mut(&id).unwrap(), Effects::none());
        let result = step(&mut host.node, self.now, &mut effects);
        host.records.extend_from_slice(effects.records());
        for output in effects.release(&mut MemoryLog::new()).unwrap() {
            match output {
                Output::Send { to, message } => self.messages.push_back((id, to, message)),
                Output::Reply(reply) => {
                    let (Reply::Done { id, .. }
                    | Reply::Busy { id }
                    | Reply::NotLeader { id, .. }
                    | Reply::Unknown { id }) = reply;
                    assert!(id <= self.last_id && self.replies.insert(id, reply).is_none(), "a wrong answer to {id}");
                }
                // Each node draws another time from a range.
                Output::Arm { timer, wait } => {
                    let extra = wait.most.saturating_sub(wait.least) * u32::from(id.0) / 8;
                    host.timers.insert(timer, self.now + wait.least + extra);
                }
                Output::Disarm(timer) => drop(host.timers.remove(&timer)),
            }
        }
        result
    }

    fn run_task(&mut self, id: NodeId, task: Option<Task<Prepared<Bundle>>>) {
        if let Some((from, message)) = task.and_then(|task| self.step(id, |node, _, _| node.finish(task()))) {
            self.step(id, |node, now, effects| node.step_into(now, Input::Receive { from, message }, effects));
            assert!(self.step(id, |node, _, _| node.take_installed()).is_none());
            self.decoded += 1;
        }
    }

    fn deliver(&mut self) {
        while let Some((from, to, mut message)) = self.messages.pop_front() {
            let Some(host) = self.hosts.get_mut(&to) else { continue };
            message
                .items
                .retain(|item| !(self.loses_answers && matches!(item, Item::Answer { answer, .. } if is_put(answer))));
            let task = host.node.screen(self.now, from, &mut message);
            self.step(to, |node, now, effects| node.step_into(now, Input::Receive { from, message }, effects));
            self.run_task(to, task);
        }
    }

    /// Lets 20 ms pass.
    fn advance(&mut self) {
        self.now = self.now + Duration::from_millis(20);
        for id in self.ids() {
            let timers = &mut self.hosts.get_mut(&id).unwrap().timers;
            for (timer, _) in timers.extract_if(.., |_, due| *due <= self.now).collect::<Vec<_>>() {
                self.step(id, |node, now, effects| node.step_into(now, Input::Fired(timer), effects));
                if timer == Timer::Tick {
                    let task = self.step(id, Node::maintain);
                    self.run_task(id, task);
                }
            }
            self.deliver();
        }
    }

    fn run_for(&mut self, duration: Duration) {
        let end = self.now + duration;
        self.wait_until(|cluster| cluster.now >= end);
    }

    #[track_caller]
    fn wait_until(&mut self, holds: impl Fn(&Self) -> bool) {
        let deadline = self.now + Duration::from_secs(30);
        self.deliver();
        while !holds(self) {
            assert!(self.now < deadline, "the cluster is stuck");
            self.advance();
        }
    }

    fn submit(&mut self, to: NodeId, command: Call) -> u64 {
        self.last_id += 1;
        let id = self.last_id;
        self.step(to, |node, now, effects| node.submit(now, [Operation { id, command }], effects));
        id
    }

    fn reply(&mut self, id: u64) -> Reply {
        self.wait_until(|cluster| cluster.replies.contains_key(&id));
        self.replies[&id].clone()
    }

    /// Repeats a call until it has a result, as a client does.
    fn repeat(&mut self, to: impl Fn(&mut Self) -> NodeId, call: &Call) -> Outcome {
        for _ in 0..500 {
            let node = to(self);
            let id = self.submit(node, call.clone());
            match self.reply(id) {
                Reply::Done { output, .. } => return output,
                _ => self.advance(),
            }
        }
        panic!("{call:?} has no result");
    }

    fn administer(&mut self, call: &Call) -> Outcome {
        self.repeat(Self::control_leader, call)
    }

    fn open_session(&mut self, to: NodeId) -> u64 {
        let Ok(Response::Session(id)) = self.repeat(|_| to, &Request::SessionOpen.into()) else { panic!("no session") };
        id
    }

    fn in_session(&mut self, to: NodeId, request: Request) -> Call {
        Call { session: request.writes().then(|| (self.open_session(to), 1)), request: Arc::new(request) }
    }

    fn start(&mut self, to: NodeId, request: Request) -> u64 {
        let call = self.in_session(to, request);
        self.submit(to, call)
    }

    fn call(&mut self, to: NodeId, request: Request) -> Outcome {
        let call = self.in_session(to, request);
        self.repeat(|_| to, &call)
    }

    /// Sets one key in each shard, in one transaction.
    fn write_all(&mut self, to: NodeId, value: &str) {
        let success = (0..SHARDS).map(|shard| RequestOp::Put(put(shard, value))).collect();
        self.call(to, Request::Txn(TxnRequest { success, ..TxnRequest::default() })).unwrap();
    }

    #[track_caller]
    fn assert_values(&mut self, to: NodeId, value: &str) {
        let success = (0..SHARDS).map(|shard| RequestOp::Range(KeyRange::key(key(shard)))).collect();
        let outcome = self.call(to, Request::Txn(TxnRequest { success, ..TxnRequest::default() }));
        let has_value = |op: &ResponseOp| matches!(op, ResponseOp::Range { kvs, .. } if kvs[0].value == value);
        let Ok(Response::Txn(txn)) = outcome else { panic!("{outcome:?}") };
        assert_eq!(txn.responses.iter().filter(|op| has_value(op)).count(), usize::from(SHARDS), "{txn:?}");
    }

    fn control_leader(&mut self) -> NodeId {
        let find = |cluster: &Self| cluster.ids().into_iter().find(|id| cluster.node(*id).status().leader == Some(*id));
        self.wait_until(|cluster| find(cluster).is_some());
        find(self).unwrap()
    }

    fn leader(&self, shard: ShardId) -> NodeId {
        self.up().find(|node| node.replicas.get(&shard).is_some_and(Replica::leads)).unwrap().settings.id
    }

    fn is_settled(&self) -> bool {
        self.up().all(|node| node.placement.moves() == 0)
    }

    fn ids(&self) -> Vec<NodeId> {
        self.hosts.keys().copied().collect()
    }

    fn node(&self, id: NodeId) -> &Node {
        &self.hosts[&id].node
    }

    fn up(&self) -> impl Iterator<Item = &Node> {
        self.hosts.values().map(|host| &host.node)
    }
}

fn config(id: NodeId, founders: u16) -> Config {
    let founders: BTreeMap<_, _> = (0..founders).map(|id| (NodeId(id), format!("node-{id}:1"))).collect();
    let mut log = raft::Config::new(id, raft::Membership::new(founders.keys().copied(), []));
    log.limits.snapshot_part_bytes = 16;
    let server = replicated::Config { id, log, snapshot_every: u64::MAX };
    let (limits, planted, planted_in_locks) = (Limits::default(), Planted::none(), Planted::none());
    Config::new(kv::Config { server, founders, limits, planted, planted_in_locks }, SHARDS)
}

/// Returns a key of a shard.
fn key(shard: u16) -> String {
    (0..1_000).map(|number| format!("key-{number}")).find(|key| shard_of(key.as_bytes(), SHARDS).0 == shard).unwrap()
}

fn put(shard: u16, value: &str) -> PutRequest {
    PutRequest { key: key(shard).into(), value: value.to_owned().into(), lease: 0 }
}

fn is_put(answer: &Answer) -> bool {
    matches!(answer, Answer::Done(Ok(Response::Put { .. })))
}
