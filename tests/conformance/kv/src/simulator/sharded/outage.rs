//! Stops two nodes of a cluster that has recovered, so that some shards have no quorum. The others must still answer.
//!
//! The cluster is idle when the nodes stop. Otherwise a coordinator could stop with its transaction in doubt, whose
//! locks must stay in the other shards until it returns.

use super::{Sharded, convergence};
use crate::recording::Operation;
use crate::shards::outage::{self, Keys, PROBERS};
use crate::simulator::clients::Client;
use crate::simulator::random::Draw;
use crate::simulator::world::{System, World};
use proofmark_core::NodeId;
use proofmark_impl::kv::shards::shard_of;
use proofmark_impl::replicated::Service;
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

/// Runs an outage and the recovery from it, if two members can stop without harm to the control group and some shard.
pub(super) fn run(world: &mut World<Sharded>) {
    let Some((stopped, keys)) = choose(world) else { return };
    let (first, is_over) = (world.clients.len(), Rc::new(Cell::new(false)));
    for workload in outage::clients(world.plan.seed, &keys, QUIET + ELECTIONS, &is_over) {
        world.clients.push(Client::new(workload));
        world.open_session(world.clients.len() - 1);
    }
    world.pass(QUIET);
    world.recording.note(world.now, format_args!("nodes {stopped:?} stop; {keys:?}"));
    world.recording.count(OUTAGE);
    for id in stopped {
        world.crash(id);
    }
    world.pass(SETTLING);
    let begin = world.now;
    world.pass(PERIOD);
    for client in first..first + PROBERS {
        let own = world.recording.operations.iter().filter(|operation| operation.client == client);
        let answers = own.filter_map(Operation::answered).filter(|time| *time > begin);
        let times: Vec<_> = [begin].into_iter().chain(answers).chain([world.now]).collect();
        if let Some([from, to]) = times.array_windows().find(|[from, to]| *to > *from + LONGEST_WAIT) {
            let observed = format_args!("client {client} of healthy shards had no answer from {from:.3?} to {to:.3?}");
            world.fail(ISOLATION, observed);
        }
    }

    world.recording.note(world.now, format_args!("nodes {stopped:?} start again"));
    is_over.set(true);
    for id in stopped {
        world.start(id);
    }
    world.settle(world.now + Sharded::RECOVERY_LIMIT);
}

/// Draws the nodes that stop. Returns them with the keys that this leaves available, and one that it does not.
fn choose(world: &mut World<Sharded>) -> Option<([NodeId; 2], Keys)> {
    let leader = convergence::control_leader(world)?;
    let (members, view, shards) = (leader.status().voters, leader.describe(), world.system.shards);
    // The failure detector would remove the nodes.
    if members.len() < 5 || world.system.remove_dead_after.is_some() {
        return None;
    }
    let pairs = members.iter().flat_map(|&second| members.range(..second).map(move |&first| [first, second]));
    let with_keys = |pair: [NodeId; 2]| {
        let replicas = |key: &[u8]| &view.shards[shard_of(key, shards).index()].replicas;
        Some((pair, Keys::find(|key| !pair.iter().all(|node| replicas(key).contains(node)))?))
    };
    let mut choices: Vec<_> = pairs.filter_map(with_keys).collect();
    let positions: Vec<_> = (0..choices.len()).collect();
    (!choices.is_empty()).then(|| choices.swap_remove(world.rng.one_of(&positions)))
}

/// The time in which the last copies of earlier requests are answered.
const QUIET: Duration = Duration::from_secs(2);
/// The time in which a leader without a quorum steps down, and so begins no more transactions.
const ELECTIONS: Duration = Duration::from_secs(3);
/// The time in which the coordinators learn that a shard is unavailable, and end the attempts that have asked it.
const SETTLING: Duration = Duration::from_secs(15);
/// The time for which the answers are measured.
const PERIOD: Duration = Duration::from_secs(7);
const LONGEST_WAIT: Duration = Duration::from_secs(1);

pub(super) const OUTAGE: &str = "outage of some shards";
pub(crate) const ISOLATION: &str = "an unavailable shard does not block the others";
