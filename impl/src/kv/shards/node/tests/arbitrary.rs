//! Commands, messages and snapshots that no correct node sends. None may cause a panic, or break an invariant.

use super::*;
use crate::kv::shards::{
    Actions, AttemptId, Branch, Command, Decision, Finish, Leader, LeaderConfig, Output as Applied, Prepare, Reads,
    Vote, Work, backup,
};
use crate::replicated::Bytes;
use fastrand::Rng;

#[test]
fn a_shard_survives_any_commands_and_any_snapshot_that_decodes() {
    for seed in 0..60 {
        let mut any = Arbitrary(Rng::with_seed(seed));
        let mut shard = Shard::default();
        for _ in 0..20 {
            for _ in 0..5 {
                shard.apply(&any.command());
            }
            let mut snapshot = postcard::to_vec(&shard).unwrap();
            assert_eq!(postcard::from_bytes::<Shard>(&snapshot).unwrap(), shard, "seed {seed}");
            let position = any.0.usize(..snapshot.len());
            snapshot[position] = any.0.u8(..8);
            if let Ok(damaged) = postcard::from_bytes(&snapshot) {
                shard = damaged;
            }
        }
    }
}

#[test]
fn a_leader_survives_any_messages() {
    for seed in 0..60 {
        let mut any = Arbitrary(Rng::with_seed(seed));
        let mut shard = Shard::default();
        let mut actions = Actions::default();
        let limits = Limits::default();
        let config = LeaderConfig { shard: ShardId(0), shards: 3, node: NodeId(0), limits, planted: Planted::none() };
        let mut leader = Leader::new(config, &mut actions);
        for _ in 0..200 {
            let from = any.shard();
            let running = any.0.choice(leader.attempts().collect::<Vec<_>>()).map(|attempt| attempt.id);
            match any.0.u8(..16) {
                0 => leader.repeat(&shard, &mut actions),
                1 => leader.expire(&shard, &mut actions),
                2..4 => leader.request(&shard, Origin { node: NodeId(1), id: any.number() }, any.call(), &mut actions),
                4..8 => leader.receive(&shard, from, any.message(from), &mut actions),
                8..12 if let Some(id) = running => {
                    leader.receive(&shard, from, Message::Vote(id, any.vote()), &mut actions);
                }
                _ => {
                    for operation in std::mem::take(&mut actions.operations) {
                        let output = (any.0.u8(..8) > 0).then(|| shard.apply(&operation.command));
                        leader.completed(&shard, operation, output, &mut actions);
                    }
                }
            }
        }
    }
}

#[test]
fn a_node_survives_any_messages() {
    for seed in 0..6 {
        let mut any = Arbitrary(Rng::with_seed(seed));
        let mut cluster = Cluster::new(1, |config| config.shards = 3);
        cluster.wait_until_announced();
        for _ in 0..20 {
            let id = cluster.submit(NodeId(0), any.call());
            let items = (0..10).map(|_| any.item(id)).collect();
            receive(&mut cluster, items);
            cluster.run_for(Duration::from_millis(60));
        }
    }
}

#[test]
fn a_second_prepare_does_not_replace_the_work_of_an_attempt() {
    let mut shard = Shard::default();
    let prepare = |number, key| {
        let txn = TxnRequest { success: vec![RequestOp::Put(put(key, ""))], ..TxnRequest::default() };
        let attempt = AttemptId { number, ..AttemptId::default() };
        let work = Arc::new(Work { txn, ..Work::default() });
        Command::Prepare(Prepare { attempt, work, waits: false, horizon: AttemptId::default() })
    };
    for command in [prepare(0, 0), prepare(1, 1), prepare(0, 0)] {
        assert!(matches!(shard.apply(&command), Applied::Prepared(_)));
    }
    let before = shard.clone();
    assert_eq!(shard.apply(&prepare(0, 1)), Applied::Ended);
    assert_eq!(shard, before);
}

#[test]
fn a_coordinator_does_not_abort_the_attempt_of_another() {
    let mut cluster = Cluster::new(1, |_| {});
    cluster.write_all(NodeId(0), "kept");
    let shard = cluster.node(NodeId(0)).replicas[&ShardId(1)].server.machine();
    let limits = Limits::default();
    let config = LeaderConfig { shard: ShardId(1), shards: SHARDS, node: NodeId(0), limits, planted: Planted::none() };
    let mut actions = Actions::default();
    let mut leader = Leader::new(config, &mut actions);
    leader.completed(shard, actions.operations.remove(0), Some(Applied::Epoch(1)), &mut actions);
    for (coordinator, answers) in [(0, 0), (1, 1)] {
        let attempt = AttemptId { coordinator: ShardId(coordinator), ..AttemptId::default() };
        leader.receive(shard, ShardId(2), Message::Inquire(attempt), &mut actions);
        assert_eq!(actions.messages.len(), answers);
    }
}

#[test]
fn a_peer_cannot_write_the_placement_and_a_damaged_one_is_ignored() {
    let mut cluster = Cluster::new(1, |_| {});
    cluster.write_all(NodeId(0), "kept");
    cluster.wait_until_announced();
    let write = |value: Vec<u8>| {
        Call::from(Request::Put(PutRequest { key: "placement".into(), value: value.into(), lease: 0 }))
    };
    let revision = |cluster: &Cluster| cluster.node(NodeId(0)).control().store().revision();
    let before = revision(&cluster);
    receive(&mut cluster, vec![Item::Forward { to: Target::Control, id: 1, call: write(vec![0xff]) }]);
    assert_eq!(revision(&cluster), before);

    let mut too_short = Placement::first([NodeId(0)].into_iter(), 1);
    too_short.number = 100;
    for value in [vec![0xff], postcard::to_vec(&too_short).unwrap()] {
        let id = cluster.submit(NodeId(0), Request::Shards.into());
        cluster.replies.remove(&id);
        let operation = Operation { id, command: write(value) };
        cluster
            .step(NodeId(0), |node, now, effects| node.run(now, effects, |_, step| step.for_control.push(operation)));
        cluster.run_for(Duration::from_millis(300));
    }
    assert_eq!(revision(&cluster), before + 2);
    cluster.assert_values(NodeId(0), "kept");
}

/// Gives node 0 a bundle from a node that is no member.
fn receive(cluster: &mut Cluster, items: Vec<Item>) {
    let input = Input::Receive { from: NodeId(9), message: Bundle { declines: false, items } };
    cluster.step(NodeId(0), |node, now, effects| node.step_into(now, input, effects));
    cluster.deliver();
}

/// A source of values for a cluster with three shards. It has few of each type, so that they meet again.
struct Arbitrary(Rng);

impl Arbitrary {
    /// Returns an item. An answer is for the operation `pending`.
    fn item(&mut self, pending: u64) -> Item {
        let shard = self.shard();
        let leader = Lead { term: self.number(), node: NodeId(self.0.u16(..2)) };
        match self.0.u8(..12) {
            0 => Item::Forward { to: Target::Control, id: self.number(), call: self.call() },
            1 => Item::Forward { to: Target::Shard(shard), id: self.number(), call: self.call() },
            2 => Item::Answer { id: pending, answer: self.answer() },
            3 => Item::FindLeader(shard),
            4 => Item::Leader(shard, leader),
            5 => Item::Announce(String::from_utf8_lossy(&self.key()).into_owned()),
            6 => Item::Moved { shard, version: self.number() },
            7 => {
                let messages = backup::Message::of_each_kind(self.attempt(ShardId(0)), shard);
                Item::Backup(self.0.choice(messages).unwrap())
            }
            // Raft has its own tests. This message is for a replica that the node does not have.
            8 => Item::Raft { shard, from: NodeId(0), to: NodeId(7), message: raft::Message::TimeoutNow { term: 9 } },
            _ => {
                let message = self.message(shard);
                Item::Transaction { from: shard, sender: leader, to: self.shard(), hops: self.0.u8(..), message }
            }
        }
    }

    fn answer(&mut self) -> Answer {
        match self.0.u8(..4) {
            0 => Answer::Busy,
            1 => Answer::Done(Err(Rejection::SessionExpired)),
            _ => Answer::Pinned { attempt: self.attempt(ShardId(0)), nodes: vec![NodeId(0); self.0.usize(..5)] },
        }
    }

    fn message(&mut self, from: ShardId) -> Message {
        match self.0.u8(..6) {
            0 | 1 => Message::Prepare(self.prepare(from)),
            2 => Message::Finish(self.finish(from)),
            3 => Message::Vote(self.attempt(ShardId(0)), self.vote()),
            4 => Message::Acknowledge(self.attempt(ShardId(0))),
            _ => Message::Inquire(self.attempt(ShardId(0))),
        }
    }

    fn vote(&mut self) -> Vote {
        if self.0.u8(..4) == 0 {
            return Vote::No;
        }
        let results = vec![ResponseOp::DeleteRange(self.number()); self.0.usize(..3)];
        let reads = Arc::new(Reads { success: self.0.bool().then(|| Ok(results.clone())), failure: Ok(results) });
        Vote::Yes { reads, pinned_at: self.0.bool().then_some(NodeId(0)) }
    }

    fn command(&mut self) -> Command {
        let coordinator = self.shard();
        match self.0.u8(..14) {
            0..3 => Command::Execute(self.call()),
            3..7 => Command::Prepare(self.prepare(coordinator)),
            7..9 => Command::Finish(self.finish(coordinator)),
            9 => Command::TakeOver(Limits { quota_bytes: self.0.u64(..4_000), history_bytes: self.number() }),
            10 => Command::Forget(vec![self.attempt(coordinator)]),
            11 => Command::Place { version: self.number(), voters: (0..self.0.u16(..3)).map(NodeId).collect() },
            _ => Command::Decide {
                attempt: self.attempt(coordinator),
                session: self.session(),
                outcome: Arc::new(Ok(Response::Done)),
                decision: Decision {
                    branch: self.branch(),
                    writers: (0..self.0.u8(..3)).map(|_| self.shard()).collect(),
                },
            },
        }
    }

    fn prepare(&mut self, coordinator: ShardId) -> Prepare {
        let work =
            Work { txn: self.txn(), limit: self.number(), shards: self.shard().0, is_backup: self.0.u8(..8) == 0 };
        Prepare {
            attempt: self.attempt(coordinator),
            work: Arc::new(work),
            waits: self.0.bool(),
            horizon: self.horizon(coordinator),
        }
    }

    fn finish(&mut self, coordinator: ShardId) -> Finish {
        let commit = self.0.bool().then(|| self.branch());
        Finish { attempt: self.attempt(coordinator), commit, horizon: self.horizon(coordinator) }
    }

    /// Returns a horizon, which is rarely so late that it ends all attempts.
    fn horizon(&mut self, coordinator: ShardId) -> AttemptId {
        if self.0.u8(..16) == 0 { self.attempt(coordinator) } else { AttemptId { coordinator, ..AttemptId::default() } }
    }

    /// Returns an attempt, which is usually one of this coordinator.
    fn attempt(&mut self, usual: ShardId) -> AttemptId {
        let coordinator = if self.0.u8(..8) == 0 { self.shard() } else { usual };
        AttemptId { coordinator, epoch: self.0.u64(..2), number: self.number() }
    }

    fn call(&mut self) -> Call {
        let request = match self.0.u8(..12) {
            0 => Request::Range(self.range().into()),
            1 => Request::Put(self.put()),
            2 | 3 => Request::DeleteRange(self.range()),
            4 => Request::Watch(WatchRequest { range: self.range(), start_revision: self.number() }),
            5 | 6 => Request::Snapshot,
            7 => Request::SnapshotPart { id: self.number(), offset: self.number() },
            8 if self.0.bool() => Request::LeaseGrantId { id: self.number(), ttl_ms: self.number() },
            8 => Request::LeaseRevoke(self.number()),
            _ => Request::Txn(self.txn()),
        };
        Call { session: self.session(), request: Arc::new(request) }
    }

    fn txn(&mut self) -> TxnRequest {
        TxnRequest { compare: Vec::new(), success: self.ops(), failure: self.ops() }
    }

    fn ops(&mut self) -> Vec<RequestOp> {
        let count = self.0.u8(..3);
        let op = |_| match self.0.u8(..4) {
            0 => RequestOp::Range(self.range()),
            1 => RequestOp::DeleteRange(self.range()),
            _ => RequestOp::Put(self.put()),
        };
        (0..count).map(op).collect()
    }

    fn put(&mut self) -> PutRequest {
        let lease = if self.0.u8(..4) == 0 { self.number() } else { 0 };
        PutRequest { key: self.key(), value: self.key(), lease }
    }

    fn range(&mut self) -> KeyRange {
        KeyRange { key: self.key(), range_end: if self.0.bool() { self.key() } else { Bytes::new() } }
    }

    fn key(&mut self) -> Bytes {
        Bytes::from_static(self.0.choice(["", "\0", "a", "b", "c", "d", "placement"]).unwrap().as_bytes())
    }

    fn session(&mut self) -> Option<(u64, u64)> {
        (self.0.u8(..4) > 0).then(|| (self.number(), self.number()))
    }

    fn branch(&mut self) -> Branch {
        if self.0.bool() { Branch::Success } else { Branch::Failure }
    }

    fn shard(&mut self) -> ShardId {
        ShardId(self.0.choice([0, 0, 1, 1, 2, 2, 3, u16::MAX]).unwrap())
    }

    fn number(&mut self) -> u64 {
        self.0.choice([0, 1, 2, 3, u64::MAX]).unwrap()
    }
}
