//! Tests of routing, moves and removals.

mod arbitrary;
mod cluster;
mod contention;
mod formats;
mod scans;

use super::*;
use crate::Planted;
use crate::kv::shards::placement::Replicas;
use crate::kv::shards::{Shard, shard_of};
use crate::kv::{KeyRange, Limits, PutRequest, RequestOp, ResponseOp, Store, TxnRequest, WatchRequest};
use crate::replicated::StateMachine;
use cluster::{Cluster, key, put};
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
    assert!(cluster.up().all(|node| node.gateway.len() == 0));
    // Clients do not see the keys of the control group.
    cluster.wait_until_announced();
    let all = cluster.call(NodeId(0), Request::Range(KeyRange::prefix("").into()));
    assert!(matches!(all, Ok(Response::Range(all)) if all.kvs.len() == usize::from(SHARDS)));
}

#[test]
fn replicas_apply_their_logs_during_recovery() {
    let mut cluster = Cluster::new(3, |config| config.control.server.log.limits.message_entries = 2);
    (0..10).for_each(|round| cluster.write_all(NodeId(0), &round.to_string()));
    cluster.run_for(Duration::from_secs(2));
    cluster.ids().into_iter().for_each(|id| cluster.restart(id));
    for (shard, group) in cluster.up().flat_map(Node::replicas) {
        let Status { last_index, commit_index, .. } = group.status();
        assert!(last_index > 10 && last_index - commit_index < 2, "shard {shard}: {commit_index} of {last_index}");
    }
    cluster.assert_values(NodeId(1), "9");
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
fn transactions_wait_for_room_in_a_full_log_and_not_for_a_repetition() {
    let mut cluster = Cluster::new(3, |config| config.control.server.log.limits.uncommitted_entries = 1);
    cluster.write_all(NodeId(0), "first");
    cluster.run_for(Duration::from_secs(2));
    let success = (0..SHARDS).map(|shard| RequestOp::Put(put(shard, "second"))).collect();
    let request = Request::Txn(TxnRequest { success, ..TxnRequest::default() });
    let calls = [0, 1, 2].map(|node| (NodeId(node), cluster.in_session(NodeId(node), request.clone())));
    let ids = calls.map(|(node, call)| cluster.submit(node, call));
    // No time passes, so nothing is repeated.
    cluster.deliver();
    assert!(ids.iter().all(|id| matches!(cluster.replies.get(id), Some(Reply::Done { output: Ok(_), .. }))));
    let mut leaders = cluster.up().flat_map(Node::replicas).filter(|(_, group)| group.log().leads());
    assert!(leaders.all(|(_, group)| group.machine().prepared().is_empty()));
}

#[test]
fn repetitions_take_no_more_entries_while_the_log_is_slow() {
    let mut cluster = Cluster::new(3, |_| {});
    cluster.write_all(NodeId(0), "first");
    cluster.run_for(Duration::from_secs(2));
    let leader = cluster.leader(ShardId(0));
    let call = cluster.in_session(leader, Request::Put(put(0, "second")));
    let last = |cluster: &Cluster| cluster.node(leader).replicas[&ShardId(0)].server.status().last_index;
    let before = last(&cluster);
    for follower in cluster.ids().into_iter().filter(|id| *id != leader) {
        cluster.kill(follower);
    }
    cluster.submit(leader, call);
    cluster.run_for(Duration::from_millis(800));
    assert_eq!(last(&cluster), before + 1);
}

#[test]
fn a_leader_keeps_few_large_writes_for_a_full_log() {
    let mut cluster = Cluster::new(3, |config| config.control.server.log.limits.uncommitted_entries = 1);
    cluster.write_all(NodeId(0), "first");
    cluster.run_for(Duration::from_secs(2));
    let leader = cluster.leader(ShardId(0));
    let request = Request::Put(put(0, &"x".repeat(1 << 20)));
    let calls = [(); 24].map(|()| cluster.in_session(leader, request.clone()));
    let ids = calls.map(|call| cluster.submit(leader, call));
    cluster.deliver();
    // It has dropped the others, which the gateway repeats.
    assert_eq!(ids.iter().filter(|id| cluster.replies.contains_key(id)).count(), 1 + 16);
    assert!(ids.into_iter().all(|id| matches!(cluster.reply(id), Reply::Done { output: Ok(_), .. })));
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

/// The simulation rarely has the timing for this bug.
#[cfg(feature = "mutants")]
#[test]
fn a_gateway_that_refuses_after_sending_denies_a_write_that_has_taken_effect() {
    let mut cluster = Cluster::new(3, |config| config.planted = Planted::some(Bug::RefusesAfterSend));
    cluster.write_all(NodeId(0), "first");
    cluster.run_for(Duration::from_secs(2));
    let gateway = NodeId((cluster.leader(ShardId(0)).0 + 1) % 3);
    cluster.loses_answers = true;
    let id = cluster.start(gateway, Request::Put(put(0, "second")));
    assert_eq!(cluster.reply(id), Reply::Busy { id });
    assert!(cluster.up().all(|node| node.replicas[&ShardId(0)].server.machine().store().revision() == 3));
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
        config.shards = 1;
        config.remove_dead_after = Some(Duration::from_secs(1));
    });
    cluster.write_all(NodeId(0), "kept");
    cluster.wait_until_announced();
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
fn a_member_that_has_never_started_does_not_count_among_the_three_that_stay() {
    let mut cluster = Cluster::new(3, |config| config.remove_dead_after = Some(Duration::from_secs(1)));
    cluster.join(NodeId(3));
    cluster.hosts.remove(&NodeId(3));
    cluster.wait_until_announced();
    cluster.kill(NodeId(2));
    cluster.run_for(Duration::from_secs(3));
    assert!(cluster.up().all(|node| node.status().voters.len() == 3 && node.describe().draining.is_empty()));
}

#[test]
fn the_time_without_a_quorum_does_not_count_against_a_dead_node() {
    let mut cluster = Cluster::new(4, |config| config.remove_dead_after = Some(Duration::from_secs(3)));
    cluster.wait_until_announced();
    let [second, third] = [2, 3].map(|node| cluster.kill(NodeId(node)));
    cluster.run_for(Duration::from_secs(5));
    cluster.revive(second);
    cluster.control_leader();
    cluster.run_for(Duration::from_secs(1));
    cluster.revive(third);
    cluster.run_for(Duration::from_secs(5));
    assert!(cluster.up().all(|node| node.status().voters.len() == 4 && node.describe().draining.is_empty()));
}

#[test]
fn shards_without_a_majority_do_not_hold_up_the_repair_of_others() {
    let mut cluster = Cluster::new(5, |config| config.shards = 32);
    cluster.wait_until_announced();
    let dead = [3, 4].map(NodeId);
    let lost = |cluster: &Cluster, count| {
        let has_lost = |replicas: &&Replicas| dead.iter().filter(|node| replicas.on(**node).is_some()).count() == count;
        cluster.node(NodeId(0)).placement.shards.iter().filter(has_lost).count()
    };
    assert!(lost(&cluster, 2) > 2);
    let [third, _] = dead.map(|node| cluster.kill(node));
    for node in dead {
        assert_eq!(cluster.administer(&Request::MemberRemove(node).into()), Ok(Response::Done));
    }
    cluster.wait_until(|cluster| lost(cluster, 1) == 0);
    cluster.revive(third);
    cluster.wait_until(|cluster| lost(cluster, 2) == 0 && cluster.node(NodeId(0)).status().voters.len() == 3);
}

#[test]
fn a_removal_waits_while_it_would_cost_a_shard_its_majority() {
    let mut cluster = Cluster::new(3, |_| {});
    cluster.wait_until_announced();
    let dead = cluster.kill(NodeId(2));
    assert_eq!(cluster.administer(&Request::MemberRemove(NodeId(1)).into()), Ok(Response::Done));
    cluster.run_for(Duration::from_secs(3));
    cluster.write_all(NodeId(0), "kept");
    cluster.revive(dead);
    cluster.wait_until(|cluster| cluster.node(NodeId(0)).status().voters.len() == 2);
    cluster.assert_values(NodeId(0), "kept");
}

#[test]
fn a_removal_waits_while_it_would_cost_the_control_group_its_majority() {
    let mut cluster = Cluster::new(7, |config| config.shards = 1);
    cluster.wait_until_announced();
    let placement = cluster.node(NodeId(0)).placement.clone();
    let (holders, idle): (Vec<_>, Vec<_>) = cluster.ids().into_iter().partition(|node| placement.uses(*node));
    let [dead, ..] = [0, 1, 2].map(|position| cluster.kill(idle[position]));
    assert_eq!(cluster.administer(&Request::MemberRemove(idle[3]).into()), Ok(Response::Done));
    cluster.run_for(Duration::from_secs(3));
    cluster.write_all(holders[0], "kept");
    cluster.revive(dead);
    cluster.wait_until(|cluster| cluster.node(holders[0]).status().voters.len() == 6);
}

#[test]
fn a_write_needs_a_session_that_the_control_group_has_opened() {
    let mut cluster = Cluster::new(3, |_| {});
    let late = NodeId((cluster.control_leader().0 + 1) % 3);
    let host = cluster.kill(late);
    let session = (0..8).map(|_| cluster.open_session(NodeId((late.0 + 1) % 3))).max().unwrap();
    cluster.revive(host);
    let write = |session| Call { session: Some((session, 1)), request: Arc::new(Request::Put(put(0, "once"))) };
    // The node has not heard of the session yet.
    assert!(cluster.node(late).control().log().log().last() < session);
    assert_eq!(cluster.repeat(|_| late, &write(session)), Ok(Response::Put { revision: 2 }));
    // A node with other roles gives the same call another identifier.
    for other in [session ^ (1 << 32), u64::MAX] {
        assert_eq!(cluster.repeat(|_| late, &write(other)), Err(Rejection::SessionExpired));
    }
}

#[test]
fn a_node_whose_disk_is_full_sends_writers_to_the_leader_of_the_control_group() {
    let mut cluster = Cluster::new(3, |_| {});
    cluster.write_all(NodeId(0), "kept");
    cluster.wait_until_announced();
    let leader = cluster.control_leader();
    let (full, other) = (NodeId((leader.0 + 1) % 3), NodeId((leader.0 + 2) % 3));
    let write = cluster.in_session(full, Request::Put(put(0, "refused")));
    cluster.step(full, |node, _, _| node.set_disk_full(true));
    for call in [write, Request::SessionOpen.into()] {
        let id = cluster.submit(full, call);
        assert_eq!(cluster.reply(id), Reply::NotLeader { id, leader: Some(leader) });
    }
    cluster.assert_values(full, "kept");

    // The driver of a leader without space refuses only the writes of its own clients.
    cluster.step(leader, |node, _, _| node.set_disk_full(true));
    let before = cluster.node(leader).status().last_index;
    cluster.submit(other, Request::SessionOpen.into());
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster.node(leader).status().last_index, before);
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
