//! The state that a sharded cluster must reach once the faults are over and its clients have finished.

use super::placement::{Members, Problem, check_domains};
use crate::simulator::world::{System, World};
use proofmark_core::NodeId;
use proofmark_impl::kv::ShardsResponse;
use proofmark_impl::kv::shards::{Config, Group, Node, ShardId};
use proofmark_impl::replicated::{ReplicatedLog, Service};
use std::collections::{BTreeMap, BTreeSet};

/// Checks the members of a cluster. The cheap checks come first, since a run repeats this after each event.
pub(super) fn check<S: System<Node = Node>>(world: &World<S>) -> Result<(), Problem> {
    let leader = control_leader(world).ok_or_else(|| (PLACEMENT, "the control group has no leader".to_owned()))?;
    let control = leader.status();
    let member = |&id: &NodeId| {
        let node =
            world.hosts[id.index()].node().ok_or_else(|| (PLACEMENT, format!("node {id} is down, but a member")));
        node.map(|node| (id, node))
    };
    let members: BTreeMap<_, _> = control.voters.iter().map(member).collect::<Result<_, _>>()?;
    let mut groups = BTreeMap::<ShardId, BTreeMap<NodeId, &Group>>::new();
    for (&id, node) in &members {
        for (shard, group) in node.replicas() {
            let state = group.machine();
            if let Some(attempt) = state.prepared().keys().chain(state.decisions().keys()).next() {
                return Err((NOTHING_LEFT, format!("shard {shard} at node {id} still has {attempt:?}")));
            }
            groups.entry(shard).or_default().insert(id, group);
        }
    }
    let view = leader.describe();
    let is_moving = view.shards.iter().any(|shard| shard.is_moving);
    if is_moving || !view.draining.is_empty() || !control.is_settled || !control.learners.is_empty() {
        return Err((PLACEMENT, format!("a move or a change of the members is not complete: {view:?}")));
    }
    groups.iter().try_for_each(|(shard, replicas)| check_group(*shard, replicas))?;
    let domain = |id: &NodeId| world.hosts[id.index()].config.domain.clone().unwrap_or_default();
    check_placement(&view, &groups, &members.keys().map(|id| (*id, domain(id))).collect(), &world.hosts[0].config)
}

pub(super) fn control_leader<S: System<Node = Node>>(world: &World<S>) -> Option<&Node> {
    let running = world.hosts.iter().filter_map(|host| host.node());
    running.filter(|node| node.control().log().leads()).max_by_key(|node| node.status().term)
}

/// Adds the state of each running node to the log of the run.
pub(super) fn note_states<S: System<Node = Node>>(world: &mut World<S>) {
    for id in world.ids() {
        let Some(node) = world.hosts[id.index()].node() else { continue };
        world.recording.note(world.now, format_args!("node {id}: {:?}, {:?}", node.status(), node.describe()));
        for (shard, group) in node.replicas() {
            let (status, state) = (group.status(), group.machine());
            let (prepared, decided) = (state.prepared().keys(), state.decisions().keys());
            let text = format_args!("node {id}, shard {shard}: {status:?}, prepared {prepared:?}, decided {decided:?}");
            world.recording.note(world.now, text);
        }
    }
}

fn check_group(shard: ShardId, replicas: &BTreeMap<NodeId, &Group>) -> Result<(), Problem> {
    let voters: BTreeSet<_> = replicas.values().map(|group| group.log().config().id).collect();
    let leader = replicas.iter().find(|(_, group)| group.log().leads());
    let (leader, of_leader) = leader.ok_or_else(|| (AGREEMENT, format!("shard {shard} has no leader")))?;
    let last_index = of_leader.status().last_index;
    for (node, group) in replicas {
        let status = group.status();
        if status.commit_index != last_index {
            return Err((AGREEMENT, format!("shard {shard} has {last_index} entries, but node {node} has {status:?}")));
        }
        if status.voters != voters || !status.learners.is_empty() || !status.is_settled {
            return Err((
                PLACEMENT,
                format!("shard {shard} has the replicas {voters:?}, but node {node} has {status:?}"),
            ));
        }
    }
    // A snapshot omits the state that may differ between replicas.
    let snapshot = |group: &Group| postcard::to_vec(group.machine()).expect("a shard can be serialised");
    match replicas.iter().find(|(_, group)| snapshot(group) != snapshot(of_leader)) {
        Some((node, _)) => Err((AGREEMENT, format!("the state of shard {shard} differs at nodes {leader} and {node}"))),
        None => Ok(()),
    }
}

/// Compares the placement, and the replicas that the members have, with the targets for these members and domains.
fn check_placement(
    view: &ShardsResponse,
    groups: &BTreeMap<ShardId, BTreeMap<NodeId, &Group>>,
    members: &Members,
    config: &Config,
) -> Result<(), Problem> {
    for ((shard, status), wanted) in (0..).map(ShardId).zip(&view.shards).zip(config.targets(members)) {
        check_domains(members, shard.index(), &status.replicas)?;
        let wanted: BTreeSet<_> = wanted.into_iter().collect();
        let placed: BTreeSet<_> = status.replicas.iter().copied().collect();
        let held: BTreeSet<_> = groups.get(&shard).into_iter().flatten().map(|(node, _)| *node).collect();
        if placed != wanted || held != wanted {
            let observed = format!("shard {shard} belongs on {wanted:?}, is placed on {placed:?}, and is on {held:?}");
            return Err((PLACEMENT, observed));
        }
    }
    Ok(())
}

const NOTHING_LEFT: &str = "no lock or decision is left behind";
pub(crate) const AGREEMENT: &str = "the replicas of a shard agree";
const PLACEMENT: &str = "replicas end up at their targets";
