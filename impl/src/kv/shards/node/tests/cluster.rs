//! A small cluster in memory. Messages and syncs take no time, and tasks run at once.

use super::*;

#[derive(Default)]
pub(super) struct Cluster {
    pub(super) now: Time,
    /// The nodes that are up.
    pub(super) hosts: BTreeMap<NodeId, Host>,
    messages: VecDeque<(NodeId, NodeId, Bundle)>,
    pub(super) replies: BTreeMap<u64, Reply>,
    last_id: u64,
    pub(super) loses_answers: bool,
    /// The number of tasks that have decoded snapshots.
    pub(super) decoded: usize,
}

pub(super) struct Host {
    pub(super) config: Config,
    pub(super) node: Node,
    pub(super) records: Vec<Record>,
    timers: BTreeMap<Timer, Time>,
}

impl Cluster {
    pub(super) fn new(founders: u16, adjust: impl Fn(&mut Config)) -> Self {
        let mut cluster = Self::default();
        for id in (0..founders).map(NodeId) {
            let mut config = config(id, founders);
            adjust(&mut config);
            cluster.boot(config, Vec::new());
        }
        cluster
    }

    fn boot(&mut self, config: Config, records: Vec<Record>) {
        let id = config.control.server.id;
        let (node, recovered) = Node::recover(&config, &records);
        self.hosts.insert(id, Host { config, node, records, timers: BTreeMap::new() });
        self.step(id, |_, _, effects| *effects = recovered);
    }

    pub(super) fn restart(&mut self, id: NodeId) {
        let Host { config, mut records, .. } = self.hosts.remove(&id).unwrap();
        let (whole, _) = Node::recover(&config, &records);
        Node::compact(&mut records);
        assert!(Node::recover(&config, &records).0 == whole, "compaction has changed the node");
        self.boot(config, records);
    }

    pub(super) fn join(&mut self, id: NodeId) {
        let add = Request::MemberAdd { id, address: format!("node-{id}:1"), is_learner: false };
        assert_eq!(self.administer(&add.into()), Ok(Response::Done));
        self.boot(config(id, 0), Vec::new());
    }

    /// Stops a node, and tells the others as a failure detector would.
    pub(super) fn kill(&mut self, dead: NodeId) -> Host {
        let host = self.hosts.remove(&dead).unwrap();
        self.declare(dead, true);
        host
    }

    pub(super) fn revive(&mut self, Host { config, records, .. }: Host) {
        self.declare(config.control.server.id, false);
        self.boot(config, records);
    }

    fn declare(&mut self, peer: NodeId, is_dead: bool) {
        for id in self.ids() {
            let wait = Wait { least: Duration::ZERO, most: Duration::from_millis(200) };
            self.step(id, |node, now, effects| node.set_peer_dead(now, peer, is_dead, wait, effects));
        }
    }

    pub(super) fn checkpoint(&mut self, id: NodeId) {
        let task = self.step(id, Node::begin_checkpoint);
        self.hosts.get_mut(&id).unwrap().records = task();
    }

    pub(super) fn step<T>(&mut self, id: NodeId, step: impl FnOnce(&mut Node, Time, &mut Effects<Node>) -> T) -> T {
        let host = self.hosts.get_mut(&id).unwrap();
        let mut effects = Effects::none();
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

    pub(super) fn deliver(&mut self) {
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

    pub(super) fn run_for(&mut self, duration: Duration) {
        let end = self.now + duration;
        self.wait_until(|cluster| cluster.now >= end);
    }

    #[track_caller]
    pub(super) fn wait_until(&mut self, holds: impl Fn(&Self) -> bool) {
        let deadline = self.now + Duration::from_secs(30);
        self.deliver();
        while !holds(self) {
            assert!(self.now < deadline, "the cluster is stuck");
            self.advance();
        }
    }

    /// Waits until all nodes know the domains of all.
    pub(super) fn wait_until_announced(&mut self) {
        self.wait_until(|cluster| cluster.up().all(|node| node.describe().domains.len() == cluster.hosts.len()));
    }

    pub(super) fn submit(&mut self, to: NodeId, command: Call) -> u64 {
        self.last_id += 1;
        let id = self.last_id;
        self.step(to, |node, now, effects| node.submit(now, [Operation { id, command }], effects));
        id
    }

    pub(super) fn reply(&mut self, id: u64) -> Reply {
        self.wait_until(|cluster| cluster.replies.contains_key(&id));
        self.replies[&id].clone()
    }

    /// Repeats a call until it has a result, as a client does.
    pub(super) fn repeat(&mut self, to: impl Fn(&mut Self) -> NodeId, call: &Call) -> Outcome {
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

    pub(super) fn administer(&mut self, call: &Call) -> Outcome {
        self.repeat(Self::control_leader, call)
    }

    pub(super) fn open_session(&mut self, to: NodeId) -> u64 {
        let Ok(Response::Session(id)) = self.repeat(|_| to, &Request::SessionOpen.into()) else { panic!("no session") };
        id
    }

    pub(super) fn in_session(&mut self, to: NodeId, request: Request) -> Call {
        Call { session: request.writes().then(|| (self.open_session(to), 1)), request: Arc::new(request) }
    }

    pub(super) fn start(&mut self, to: NodeId, request: Request) -> u64 {
        let call = self.in_session(to, request);
        self.submit(to, call)
    }

    pub(super) fn call(&mut self, to: NodeId, request: Request) -> Outcome {
        let call = self.in_session(to, request);
        self.repeat(|_| to, &call)
    }

    /// Sets one key in each shard, in one transaction.
    pub(super) fn write_all(&mut self, to: NodeId, value: &str) {
        let success = (0..SHARDS).map(|shard| RequestOp::Put(put(shard, value))).collect();
        self.call(to, Request::Txn(TxnRequest { success, ..TxnRequest::default() })).unwrap();
    }

    #[track_caller]
    pub(super) fn assert_values(&mut self, to: NodeId, value: &str) {
        let success = (0..SHARDS).map(|shard| RequestOp::Range(KeyRange::key(key(shard)))).collect();
        let outcome = self.call(to, Request::Txn(TxnRequest { success, ..TxnRequest::default() }));
        let has_value = |op: &ResponseOp| matches!(op, ResponseOp::Range { kvs, .. } if kvs[0].value == value);
        let Ok(Response::Txn(txn)) = outcome else { panic!("{outcome:?}") };
        assert_eq!(txn.responses.iter().filter(|op| has_value(op)).count(), usize::from(SHARDS), "{txn:?}");
    }

    pub(super) fn control_leader(&mut self) -> NodeId {
        let find = |cluster: &Self| cluster.ids().into_iter().find(|id| cluster.node(*id).status().leader == Some(*id));
        self.wait_until(|cluster| find(cluster).is_some());
        find(self).unwrap()
    }

    pub(super) fn leader(&self, shard: ShardId) -> NodeId {
        self.up().find(|node| node.replicas.get(&shard).is_some_and(Replica::leads)).unwrap().settings.id
    }

    pub(super) fn is_settled(&self) -> bool {
        self.up().all(|node| node.placement.moves() == 0)
    }

    pub(super) fn ids(&self) -> Vec<NodeId> {
        self.hosts.keys().copied().collect()
    }

    pub(super) fn node(&self, id: NodeId) -> &Node {
        &self.hosts[&id].node
    }

    pub(super) fn up(&self) -> impl Iterator<Item = &Node> {
        self.hosts.values().map(|host| &host.node)
    }
}

fn config(id: NodeId, founders: u16) -> Config {
    let founders: BTreeMap<_, _> = (0..founders).map(|id| (NodeId(id), format!("node-{id}:1"))).collect();
    let mut log = raft::Config::new(id, raft::Membership::new(founders.keys().copied(), []));
    log.limits.snapshot_part_bytes = 16;
    let server = replicated::Config { id, log, snapshot_every: u64::MAX };
    let limits = Limits::default();
    Config::new(
        kv::Config { server, founders, limits, planted: Planted::none(), planted_in_locks: Planted::none() },
        SHARDS,
    )
}

/// Returns a key of a shard.
pub(super) fn key(shard: u16) -> String {
    (0..1_000).map(|number| format!("key-{number}")).find(|key| shard_of(key.as_bytes(), SHARDS).0 == shard).unwrap()
}

pub(super) fn put(shard: u16, value: &str) -> PutRequest {
    PutRequest { key: key(shard).into(), value: value.to_owned().into(), lease: 0 }
}

fn is_put(answer: &Answer) -> bool {
    matches!(answer, Answer::Done(Ok(Response::Put { .. })))
}
