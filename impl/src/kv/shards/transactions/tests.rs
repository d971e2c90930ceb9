//! Shards whose logs are queues, with a network that the test controls.

use super::*;
use crate::Planted;
use crate::kv::shards::shard_of;
use crate::kv::{
    self, Compare, CompareResult, CompareTarget, KeyRange, KeyValue, PutRequest, RangeRequest, Rejection, Request,
    RequestOp, Response, ResponseOp, Store, TxnRequest,
};
use crate::replicated::{Bytes, StateMachine};
use fastrand::Rng;
use std::collections::{BTreeMap, VecDeque};

#[test]
fn requests_have_the_results_that_one_store_gives() {
    for seed in 0..40 {
        let mut rng = Rng::with_seed(seed);
        let mut store = Store::default();
        let mut cluster = Cluster::new(rng.u16(1..6));
        for _ in 0..60 {
            let request = random_request(&mut rng);
            let expected = store.apply(&kv::Command::Client(Arc::new(request.clone())));
            assert_eq!(without_revisions(cluster.call(request)), without_revisions(expected), "seed {seed}");
        }
        cluster.assert_clean();
    }
}

#[test]
fn pages_of_a_range_have_no_gaps() {
    let mut cluster = Cluster::new(3);
    // One shard has more keys than its share of a page.
    let is_kept = |(number, key): &(usize, Bytes)| shard_of(key, 3) == ShardId(0) || number % 10 == 0;
    let keys: Vec<_> = (0..4_000).map(|n| Bytes::from(format!("{n:04}"))).enumerate().filter(is_kept).collect();
    for (_, key) in &keys {
        cluster.call(Request::Put(PutRequest { key: key.clone(), ..PutRequest::default() })).unwrap();
    }
    let mut found = Vec::new();
    let mut range = KeyRange::prefix("");
    loop {
        let Ok(Response::Range(page)) = cluster.call(Request::Range(range.clone().into())) else { panic!() };
        found.extend(page.kvs.iter().map(|kv| kv.key.clone()));
        if !page.more {
            break;
        }
        range.key = [&found[found.len() - 1][..], &[0]].concat().into();
    }
    assert!(found.iter().eq(keys.iter().map(|(_, key)| key)));
}

#[test]
fn a_transaction_over_two_shards_is_answered_after_two_rounds() {
    let mut cluster = Cluster::new(2);
    let id = cluster.start(writing_to(&[0, 1], 2));
    let mut rounds = 0;
    while !cluster.answers.contains_key(&id) {
        cluster.deliver_all();
        (0..2).for_each(|shard| cluster.commit_all(shard));
        rounds += 1;
    }
    assert_eq!(rounds, 2);
    // The second shard has not heard of the commit, so a read there must wait for it.
    let read = cluster.start(Request::Range(KeyRange::key(key_in(1, 2)).into()));
    cluster.commit_all(1);
    assert!(!cluster.answers.contains_key(&read));
    cluster.settle();
    assert!(matches!(&cluster.answers[&read], Answer::Done(Ok(Response::Range(range))) if range.kvs.len() == 1));
}

#[test]
fn conflicting_transactions_all_commit_without_a_timer() {
    for seed in 0..100 {
        let mut rng = Rng::with_seed(seed);
        let mut cluster = Cluster::new(4);
        let requests = (0..8).map(|_| writing_to(&[rng.u16(..4), rng.u16(..4), rng.u16(..4)], 4));
        let ids: Vec<_> = requests.map(|request| cluster.start(request)).collect();
        while cluster.step_randomly(&mut rng) {}
        for id in ids {
            assert!(matches!(cluster.answers.get(&id), Some(Answer::Done(Ok(_)))), "seed {seed}");
        }
        cluster.assert_clean();
    }
}

#[test]
fn an_unavailable_participant_aborts_the_transaction_for_good() {
    let mut cluster = Cluster::new(2);
    let request = writing_to(&[0, 1], 2);
    let id = cluster.start(request.clone());
    let late = cluster.network.pop_back().unwrap();
    cluster.settle();
    (0..2).for_each(|_| cluster.with_leader(0, Leader::expire));
    cluster.settle();
    let aborted = Answer::Done(Err(Rejection::Aborted("shard 1 does not answer, or its keys stay locked".to_owned())));
    assert_eq!(cluster.answers.remove(&id), Some(aborted.clone()));

    cluster.network.push_back(late);
    cluster.send(id, request);
    cluster.settle();
    assert_eq!(cluster.answers[&id], aborted);
    assert!(cluster.sites.iter().all(|site| site.shard.prepared.is_empty() && site.shard.store().revision() == 1));
}

#[test]
fn a_repeated_request_takes_effect_once_whenever_a_leader_fails() {
    for seed in 0..300 {
        let mut rng = Rng::with_seed(seed);
        let mut cluster = Cluster::new(3);
        let request = writing_to(&[0, 1, 2], 3);
        let id = cluster.start(request.clone());
        for _ in 0..3 {
            (0..rng.u8(..12)).for_each(|_| _ = cluster.step_randomly(&mut rng));
            cluster.fail_over(rng.u16(..3), rng.bool());
            cluster.send(id, request.clone());
        }
        cluster.assert_clean();
        cluster.send(id, request);
        cluster.assert_clean();
        assert!(matches!(cluster.answers[&id], Answer::Done(Ok(_))), "seed {seed}");
        assert!(cluster.sites.iter().all(|site| site.shard.store().revision() == 2), "seed {seed}");
    }
}

#[test]
fn a_full_shard_rejects_the_whole_transaction() {
    let mut cluster = Cluster::new(2);
    let limits = Limits { quota_bytes: 1, ..Limits::default() };
    cluster.sites[1].shard.apply(&Command::TakeOver(limits));
    assert_eq!(cluster.call(writing_to(&[0, 1], 2)), Err(Rejection::QuotaExceeded(1)));
    assert!(cluster.sites.iter().all(|site| site.shard.prepared.is_empty() && site.shard.store().revision() == 1));
}

#[test]
fn a_session_that_a_shard_has_ended_cannot_write_again() {
    let mut cluster = Cluster::new(1);
    let put = || Request::Put(PutRequest { key: "key".into(), ..PutRequest::default() });
    (0..5_000).for_each(|_| drop(cluster.call(put())));
    for (id, expected) in [(1, Err(Rejection::SessionExpired)), (5_000, Ok(Response::Put { revision: 5_001 }))] {
        cluster.send(id, put());
        cluster.settle();
        assert_eq!(cluster.answers[&id], Answer::Done(expected));
    }
}

#[test]
fn the_oldest_session_stays_while_it_writes() {
    let mut sessions = sessions::Sessions::default();
    for number in 1..5_000 {
        for session in [(1, number), (number + 1, 1)] {
            assert_eq!(sessions.answer(session), None);
            sessions.record(session, Arc::new(Ok(Response::Done)));
        }
    }
    assert_eq!(sessions.answer((2, 1)), Some(Err(Rejection::SessionExpired)));
}

#[test]
fn locks_of_an_unavailable_coordinator_do_not_spread_to_other_shards() {
    let mut cluster = Cluster::new(3);
    cluster.start(writing_to(&[2, 1], 3));
    cluster.deliver_all();
    cluster.sites[2].log.clear();
    cluster.settle();
    let blocked = cluster.start(writing_to(&[0, 1], 3));
    cluster.settle();
    assert_eq!((cluster.sites[0].shard.prepared.len(), cluster.sites[1].leader.queue.0.len()), (1, 1));

    for step in [Leader::expire, Leader::repeat, Leader::expire] {
        cluster.with_leader(0, step);
        cluster.settle();
    }
    assert!(matches!(cluster.answers[&blocked], Answer::Done(Err(Rejection::Aborted(_)))));
    assert_eq!((cluster.sites[0].shard.prepared.len(), cluster.sites[1].leader.queue.0.len()), (0, 0));
}

#[test]
fn a_request_waits_only_as_long_as_it_is_repeated() {
    let mut cluster = Cluster::new(2);
    cluster.start(writing_to(&[0, 1], 2));
    cluster.deliver_all();
    cluster.sites[0].log.clear();
    let read = Request::Range(KeyRange::key(key_in(1, 2)).into());
    let repeated = cluster.start(read.clone());
    cluster.start(read.clone());
    cluster.settle();
    for waiting in [2, 1, 1] {
        cluster.with_leader(1, Leader::expire);
        assert_eq!(cluster.sites[1].leader.queue.0.len(), waiting);
        cluster.send(repeated, read.clone());
    }
    assert_eq!(cluster.sites[1].leader.queue.0[0].operation.origin.unwrap().id, repeated);
}

#[test]
fn the_shards_together_read_little_more_than_a_page() {
    let mut cluster = Cluster::new(16);
    let value = Bytes::from(vec![0; 64 << 10]);
    for number in 0..1_000 {
        let put = Request::Put(PutRequest { key: format!("{number}").into(), value: value.clone(), lease: 0 });
        cluster.call(put).unwrap();
    }
    let success = vec![RequestOp::Range(KeyRange::prefix(""))];
    let parts = work::split(&Request::Txn(TxnRequest { success, ..TxnRequest::default() }), 16);
    let reads = parts.iter().map(|(shard, work)| work.preview(cluster.sites[shard.index()].shard.store(), || 0));
    assert!((4 << 20..10 << 20).contains(&reads.map(|reads| crate::replicated::size(&reads)).sum::<u64>()));
}

#[derive(Default)]
struct Cluster {
    sites: Vec<Site>,
    /// The sender, the receiver and the message.
    network: VecDeque<(ShardId, ShardId, Message)>,
    answers: BTreeMap<u64, Answer>,
    /// The number of requests. Each has a session with its number.
    requests: u64,
}

struct Site {
    shard: Shard,
    leader: Leader,
    /// The operations that are not committed yet.
    log: VecDeque<Operation>,
}

impl Cluster {
    fn new(shards: u16) -> Self {
        let sites = (0..shards).map(|shard| Site::new(shard, shards, Shard::default())).collect();
        let mut cluster = Self { sites, ..Self::default() };
        cluster.settle();
        cluster
    }

    fn call(&mut self, request: Request) -> Outcome {
        let id = self.start(request);
        self.settle();
        let Some(Answer::Done(outcome)) = self.answers.remove(&id) else { panic!("the request has no result") };
        outcome
    }

    fn start(&mut self, request: Request) -> u64 {
        self.requests += 1;
        self.send(self.requests, request);
        self.requests
    }

    fn send(&mut self, id: u64, request: Request) {
        let to = route(&request, self.shards());
        let origin = Origin { node: NodeId(1), id };
        let call = Call { session: Some((id, 1)), request: Arc::new(request) };
        self.with_leader(to.0, |leader, shard, actions| leader.request(shard, origin, call, actions));
    }

    /// Replaces a leader by one that starts from a snapshot. The operations of the old one may still be committed.
    fn fail_over(&mut self, id: u16, keeps_log: bool) {
        let shards = self.shards();
        let site = &mut self.sites[usize::from(id)];
        if keeps_log {
            for operation in &site.log {
                site.shard.apply(&operation.command);
            }
        }
        *site = Site::new(id, shards, postcard::from_bytes(&postcard::to_vec(&site.shard).unwrap()).unwrap());
    }

    /// Checks that no lock and no decision is left once the timers have fired.
    fn assert_clean(&mut self) {
        for _ in 0..4 {
            self.settle();
            (0..self.shards()).for_each(|shard| self.with_leader(shard, Leader::repeat));
        }
        self.settle();
        assert!(self.sites.iter().all(|site| site.shard.prepared.is_empty() && site.shard.decisions.is_empty()));
    }

    fn settle(&mut self) {
        while !self.network.is_empty() || self.sites.iter().any(|site| !site.log.is_empty()) {
            self.deliver_all();
            (0..self.shards()).for_each(|shard| self.commit_all(shard));
        }
    }

    /// Delivers any message or commits an entry. Returns false if there is none.
    fn step_randomly(&mut self, rng: &mut Rng) -> bool {
        let busy: Vec<_> = (0..self.shards()).filter(|&id| !self.sites[usize::from(id)].log.is_empty()).collect();
        let Some(choice) = rng.choice(0..busy.len() + self.network.len()) else { return false };
        match busy.get(choice) {
            Some(&shard) => self.commit(shard),
            None => self.deliver(choice - busy.len()),
        }
        true
    }

    fn deliver_all(&mut self) {
        while !self.network.is_empty() {
            self.deliver(0);
        }
    }

    fn deliver(&mut self, position: usize) {
        let (from, to, message) = self.network.remove(position).unwrap();
        self.with_leader(to.0, |leader, shard, actions| leader.receive(shard, from, message, actions));
    }

    /// Commits one round: the entries that the log has now.
    fn commit_all(&mut self, id: u16) {
        (0..self.sites[usize::from(id)].log.len()).for_each(|_| self.commit(id));
    }

    fn commit(&mut self, id: u16) {
        let Site { shard, log, .. } = &mut self.sites[usize::from(id)];
        let operation = log.pop_front().unwrap();
        let output = shard.apply(&operation.command);
        self.with_leader(id, |leader, shard, actions| leader.completed(shard, operation, Some(output), actions));
    }

    fn with_leader(&mut self, id: u16, step: impl FnOnce(&mut Leader, &Shard, &mut Actions)) {
        let site = &mut self.sites[usize::from(id)];
        let mut actions = Actions::default();
        step(&mut site.leader, &site.shard, &mut actions);
        site.log.extend(actions.operations);
        self.network.extend(actions.messages.into_iter().map(|(to, message)| (ShardId(id), to, message)));
        self.answers.extend(actions.answers.into_iter().map(|(origin, answer)| (origin.id, answer)));
    }

    fn shards(&self) -> u16 {
        self.sites.len() as u16
    }
}

impl Site {
    fn new(id: u16, shards: u16, shard: Shard) -> Self {
        let limits = Limits::default();
        let config = LeaderConfig { shard: ShardId(id), shards, node: NodeId(id), limits, planted: Planted::none() };
        let mut actions = Actions::default();
        let leader = Leader::new(config, &mut actions);
        Self { shard, leader, log: actions.operations.into() }
    }
}

fn key_in(shard: u16, shards: u16) -> Bytes {
    (0..1_000).map(|n| Bytes::from(format!("key-{n}"))).find(|key| shard_of(key, shards) == ShardId(shard)).unwrap()
}

/// Returns a transaction that puts the same key in each of these shards.
fn writing_to(writers: &[u16], shards: u16) -> Request {
    let put = |&shard| RequestOp::Put(PutRequest { key: key_in(shard, shards), ..PutRequest::default() });
    Request::Txn(TxnRequest { success: writers.iter().map(put).collect(), ..TxnRequest::default() })
}

fn random_request(rng: &mut Rng) -> Request {
    let text = |rng: &mut Rng| Bytes::from(vec![rng.u8(b'a'..=b'h')]);
    let range = |rng: &mut Rng| {
        let ends = [Bytes::new(), Bytes::new(), text(rng), Bytes::from_static(&[0])];
        KeyRange { key: text(rng), range_end: rng.choice(ends).unwrap() }
    };
    let op = |rng: &mut Rng| match rng.u8(..6) {
        0 => RequestOp::DeleteRange(range(rng)),
        1 | 2 => RequestOp::Range(range(rng)),
        _ => RequestOp::Put(PutRequest { key: text(rng), value: text(rng), lease: 0 }),
    };
    let compare = |rng: &mut Rng| Compare {
        key: text(rng),
        result: rng.choice([CompareResult::Less, CompareResult::NotEqual, CompareResult::Greater]).unwrap(),
        target: if rng.bool() { CompareTarget::Value(text(rng)) } else { CompareTarget::Version(rng.u64(..3)) },
    };
    let ops = |rng: &mut Rng| (0..rng.u8(..5)).map(|_| op(rng)).collect();
    match rng.u8(..8) {
        0 => Request::DeleteRange(range(rng)),
        1 | 2 => Request::Range(RangeRequest { limit: rng.u64(..4), count_only: rng.bool(), ..range(rng).into() }),
        _ => {
            let compare = (0..rng.u8(..3)).map(|_| compare(rng)).collect();
            Request::Txn(TxnRequest { compare, success: ops(rng), failure: ops(rng) })
        }
    }
}

fn without_revisions(outcome: Outcome) -> Response {
    let clear = |kvs: &mut Vec<Arc<KeyValue>>| {
        for kv in kvs.iter_mut().map(Arc::make_mut) {
            (kv.create_revision, kv.mod_revision) = (0, 0);
        }
    };
    let mut response = outcome.unwrap();
    match &mut response {
        Response::Range(range) => {
            range.revision = 0;
            clear(&mut range.kvs);
        }
        Response::DeleteRange(deleted) => deleted.revision = 0,
        Response::Txn(txn) => {
            txn.revision = 0;
            for result in &mut txn.responses {
                if let ResponseOp::Range { kvs, .. } = result {
                    clear(kvs);
                }
            }
        }
        _ => {}
    }
    response
}
