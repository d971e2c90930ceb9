//! Tests of requests that compete for locks or for the quota.

use super::*;
use crate::kv::{Compare, CompareResult, CompareTarget, TxnResponse};

#[test]
fn requests_that_need_a_dead_shard_abort_without_locking_the_others() {
    let mut cluster = Cluster::new(5, |_| {});
    cluster.write_all(NodeId(0), "first");
    cluster.wait_until_announced();
    cluster.wait_until(Cluster::is_settled);
    let voters = |cluster: &Cluster, shard: u16| -> BTreeSet<_> {
        cluster.node(NodeId(0)).placement.shards[usize::from(shard)].voters.values().copied().collect()
    };
    let lost: BTreeSet<_> = voters(&cluster, 0).into_iter().take(2).collect();
    let (dead, healthy): (Vec<_>, Vec<_>) = (0..SHARDS).partition(|shard| voters(&cluster, *shard).is_superset(&lost));
    let hosts: Vec<_> = lost.iter().map(|node| cluster.kill(*node)).collect();
    cluster.run_for(Duration::from_secs(5));

    let (node, own) = (cluster.ids()[0], healthy[0]);
    let success = [own, dead[0]].map(|shard| RequestOp::Put(put(shard, "second"))).into();
    let write = cluster.in_session(node, Request::Txn(TxnRequest { success, ..TxnRequest::default() }));
    let read = Request::Range(KeyRange { key: key(own).into(), range_end: vec![0].into() }.into());
    let ids = [cluster.submit(node, write.clone()), cluster.start(node, read)];
    cluster.wait_until(|cluster| {
        assert!(cluster.up().flat_map(Node::replicas).all(|(_, group)| group.machine().prepared().is_empty()));
        ids.iter().all(|id| cluster.replies.contains_key(id))
    });
    let aborted = Err(Rejection::Aborted(format!("shard {} does not answer, or its keys stay locked", dead[0])));
    for id in ids {
        assert_eq!(cluster.replies[&id], Reply::Done { id, output: aborted.clone() });
    }

    for host in hosts {
        cluster.revive(host);
    }
    cluster.assert_values(node, "first");
    assert_eq!(cluster.repeat(|_| node, &write), aborted, "a repetition has committed");
}

#[cfg(feature = "mutants")]
#[test]
fn a_full_gate_does_not_stop_requests_to_healthy_shards() {
    let mut cluster = settled(|_| {});
    cluster.run_for(Duration::from_secs(2));
    crate::tuning::Tunable::HeldRequests.set(Some(0));
    cluster.write_all(NodeId(0), "second");
    crate::tuning::Tunable::HeldRequests.set(None);
}

#[test]
fn a_request_reaches_a_leader_that_its_coordinator_does_not_have_in_its_placement() {
    let mut cluster = settled(|_| {});
    cluster.run_for(Duration::from_secs(2));
    let node = cluster.leader(ShardId(0));
    let moved = (1..SHARDS).find(|shard| cluster.leader(ShardId(*shard)) != node).unwrap();
    let leader = cluster.leader(ShardId(moved));
    let success = [0, moved].map(|shard| RequestOp::Put(put(shard, "second"))).into();
    let call = cluster.in_session(node, Request::Txn(TxnRequest { success, ..TxnRequest::default() }));
    let outdated = Arc::make_mut(&mut cluster.hosts.get_mut(&node).unwrap().node.placement);
    outdated.shards[usize::from(moved)].voters.retain(|_, voter| *voter != leader);
    let id = cluster.submit(node, call);
    cluster.deliver();
    assert!(succeeded(&cluster.replies[&id]));
}

#[test]
fn updates_that_lose_to_a_rival_take_no_locks() {
    let mut cluster = settled(|_| {});
    let calls = ["a", "b", "c", "d"].map(|value| cluster.in_session(NodeId(0), update("first", value)));
    let before = [0, 1].map(|shard| last_index(&cluster, shard));
    let ids = calls.clone().map(|call| cluster.submit(NodeId(0), call));
    cluster.deliver();
    assert_eq!(ids.map(|id| succeeded(&cluster.replies[&id])), [true, false, false, false]);
    // The coordinator has the winner's prepare and decision, and the three answers. The other has prepare and finish.
    assert_eq!([last_index(&cluster, 0) - before[0], last_index(&cluster, 1) - before[1]], [5, 2]);

    // A late copy of a loser must not commit when its comparisons hold again.
    cluster.write_all(NodeId(0), "first");
    let id = cluster.submit(NodeId(1), calls[1].clone());
    assert!(!succeeded(&cluster.reply(id)));
    cluster.assert_values(NodeId(0), "first");
}

#[test]
fn a_repetition_that_waits_for_its_own_first_copy_has_its_answer() {
    let mut cluster = settled(|_| {});
    let call = cluster.in_session(NodeId(0), update("first", "second"));
    let ids = [(); 2].map(|()| cluster.submit(NodeId(0), call.clone()));
    assert_eq!(ids.map(|id| succeeded(&cluster.reply(id))), [true, true]);
}

/// The simulation rarely has the timing for this bug.
#[cfg(feature = "mutants")]
#[test]
fn a_gateway_that_fails_an_update_outside_its_session_denies_one_that_has_committed() {
    let mut cluster = settled(|config| config.planted = Planted::some(Bug::FailsOutsideSession));
    let call = cluster.in_session(NodeId(0), update("first", "second"));
    let ids = [(); 2].map(|()| cluster.submit(NodeId(0), call.clone()));
    assert_eq!(ids.map(|id| succeeded(&cluster.reply(id))), [true, false]);
}

#[test]
fn updates_whose_comparisons_keep_holding_all_commit() {
    let mut cluster = settled(|_| {});
    let calls = [(); 8].map(|()| cluster.in_session(NodeId(0), update("first", "first")));
    let ids = calls.map(|call| cluster.submit(NodeId(0), call));
    cluster.deliver();
    assert!(ids.iter().all(|id| succeeded(&cluster.replies[id])));
}

#[test]
fn transactions_and_puts_together_stay_within_the_quota() {
    const QUOTA: u64 = 5_000;
    let mut keys = (0..).map(|number| format!("large-{number}"));
    let mut large = |shard: u16| {
        let key = keys.find(|key| shard_of(key.as_bytes(), SHARDS).0 == shard).unwrap();
        PutRequest { key: key.into(), value: vec![0; 1_000].into(), lease: 0 }
    };
    for transactions in [3, 12] {
        let mut cluster = settled(|config| config.control.limits.quota_bytes = QUOTA);
        let node = cluster.leader(ShardId(0));
        let mut requests = Vec::new();
        for _ in 0..transactions {
            let success = [0, 1].map(|shard| RequestOp::Put(large(shard))).into();
            requests.push(Request::Txn(TxnRequest { success, ..TxnRequest::default() }));
        }
        requests.extend((0..4).map(|_| Request::Put(large(0))));
        let calls: Vec<_> = requests.into_iter().map(|request| cluster.in_session(node, request)).collect();
        let ids: Vec<_> = calls.into_iter().map(|call| cluster.submit(node, call)).collect();
        let replies: Vec<_> = ids.into_iter().map(|id| cluster.reply(id)).collect();
        let is_refused = |reply: &&Reply| matches!(reply, Reply::Done { output: Err(Rejection::QuotaExceeded(_)), .. });
        assert_eq!(replies.len() - replies.iter().filter(is_refused).count(), 3, "{replies:?}");
        cluster.run_for(Duration::from_secs(1));
        assert!(cluster.up().flat_map(Node::replicas).all(|(_, group)| group.machine().store().size() <= QUOTA));
    }
}

#[test]
fn space_that_a_deletion_frees_is_used_only_once() {
    let mut cluster = settled(|config| config.control.limits.quota_bytes = 1_500);
    let node = cluster.leader(ShardId(0));
    let keys = (0..).map(|number| format!("large-{number}")).filter(|key| shard_of(key.as_bytes(), SHARDS).0 == 0);
    let large = |key: String| PutRequest { key: key.into(), value: vec![0; 900].into(), lease: 0 };
    let [old, first, second] = keys.take(3).map(large).collect::<Vec<_>>().try_into().unwrap();
    cluster.call(node, Request::Put(old.clone())).unwrap();
    let success = vec![RequestOp::Put(first), RequestOp::Put(put(1, "other"))];
    let txn = Request::Txn(TxnRequest { success, ..TxnRequest::default() });
    let requests = [Request::DeleteRange(KeyRange::key(old.key)), txn, Request::Put(second)];
    let calls = requests.map(|request| cluster.in_session(node, request));
    let ids = calls.map(|call| cluster.submit(node, call));
    assert_eq!(ids.map(|id| matches!(cluster.reply(id), Reply::Done { output: Ok(_), .. })), [true, true, false]);
}

#[test]
fn a_put_that_waits_for_space_does_not_hold_up_one_that_fits() {
    let mut cluster = settled(|config| config.control.limits.quota_bytes = 2_000);
    let node = cluster.leader(ShardId(0));
    let mut keys = (0..).map(|number| format!("new-{number}")).filter(|key| shard_of(key.as_bytes(), SHARDS).0 == 0);
    let mut new = |bytes| PutRequest { key: keys.next().unwrap().into(), value: vec![0; bytes].into(), lease: 0 };
    let success = vec![RequestOp::Put(new(1)), RequestOp::Put(put(1, "other"))];
    let txn = Request::Txn(TxnRequest { success, ..TxnRequest::default() });
    let calls = [txn, Request::Put(new(5_000)), Request::Put(new(1))].map(|request| cluster.in_session(node, request));
    let before = last_index(&cluster, 0);
    let operations = (1..).zip(calls).map(|(id, command)| Operation { id, command });
    cluster.step(node, |node, now, effects| node.submit(now, operations, effects));
    assert_eq!(last_index(&cluster, 0) - before, 2, "the log has the prepare and the small put");
}

/// Returns a cluster with the value `first` in each shard, whose leaders stay and have just heard of each other.
fn settled(adjust: impl Fn(&mut Config)) -> Cluster {
    let mut cluster = Cluster::new(3, adjust);
    cluster.run_for(Duration::from_secs(3));
    cluster.write_all(NodeId(0), "first");
    cluster
}

/// Returns a transaction that replaces a value in shards 0 and 1.
fn update(old: &str, new: &str) -> Request {
    let target = CompareTarget::Value(old.to_owned().into());
    let compare = |shard| Compare { key: key(shard).into(), result: CompareResult::Equal, target: target.clone() };
    let success = [0, 1].map(|shard| RequestOp::Put(put(shard, new))).into();
    Request::Txn(TxnRequest { compare: [0, 1].map(compare).into(), success, failure: Vec::new() })
}

#[track_caller]
fn succeeded(reply: &Reply) -> bool {
    match reply {
        Reply::Done { output: Ok(Response::Txn(TxnResponse { revision: 0, succeeded, .. })), .. } => *succeeded,
        _ => panic!("{reply:?}"),
    }
}

fn last_index(cluster: &Cluster, shard: u16) -> u64 {
    cluster.node(cluster.leader(ShardId(shard))).replicas[&ShardId(shard)].server.status().last_index
}
