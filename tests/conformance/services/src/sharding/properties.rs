//! Properties of whole clusters, for the refinement check. Steps are checked one node at a time, so these also test
//! the mapping.

use super::Sharding;
use super::member::{Command, List, Member, Message, Part};
use proofmark_conform::steps::{Cluster, Event, Node, State};
use proofmark_impl::sharding::{self, ArcState, Phase, Shard};
use proofmark_vocabulary::Temporal;

pub(super) fn of_cluster(cluster: &Sharding) -> Vec<Temporal<Cluster<Sharding>>> {
    let can = |name, holds: fn(&ArcState<List>) -> bool| {
        Temporal::can(name, move |_, state| shards(state).flat_map(Shard::arcs).any(holds))
    };
    let arcs = cluster.layout.arcs;
    let mut properties = vec![
        Temporal::always(ONE_HOLDER, move |_, state| (0..arcs).all(|arc| holders(state, arc).count() <= 1)),
        can("can hand an arc off and clean up", |arc| arc.role.phase == Phase::Away && arc.role.view > 0),
    ];
    if cluster.layout.writes > 0 {
        properties.push(Temporal::always(NOT_LOST_OR_REPEATED, |cluster: &Cluster<Sharding>, state| {
            is_kept(cluster.protocol(), state)
        }));
        properties.push(can("can freeze with a key to copy again", |arc| {
            arc.outgoing.as_ref().is_some_and(sharding::Outgoing::is_frozen)
        }));
    }
    if cluster.layout.reads > 0 {
        properties
            .push(Temporal::step(READS_MISS_NO_WRITE, |_, before, event, after| reads_are_fresh(before, event, after)));
    }
    if cluster.layout.views > 2 {
        properties.push(can(CAN_LEARN_OF_ABORT, |arc| arc.role.given_up > 0));
    }
    properties
}

fn shards(state: &State<Member>) -> impl Iterator<Item = &Shard<List>> {
    let members = state.nodes().filter_map(Node::core);
    members.filter_map(|member| if let Part::Shard(shard) = &member.part { Some(shard) } else { None })
}

fn holders(state: &State<Member>, arc: usize) -> impl Iterator<Item = &ArcState<List>> {
    shards(state).map(move |shard| &shard.arcs()[arc]).filter(|arc| arc.role.phase == Phase::Serving)
}

/// Returns the answers in the network: the key, the command, and the key's writes after it.
fn answers(state: &State<Member>) -> impl Iterator<Item = (&sharding::Key, Command, &[u8])> {
    state.network().filter_map(|sent| match &sent.message {
        Message::Data(sharding::Message::Answer { key, result: Ok((command, list)), .. }) => {
            Some((key, *command, &list[..]))
        }
        _ => None,
    })
}

/// Returns whether the owner of each key has every write that an answer has shown, in the same order, and none twice.
fn is_kept(cluster: &Sharding, state: &State<Member>) -> bool {
    answers(state).all(|(key, _, shown)| {
        holders(state, cluster.number_of(key) % cluster.layout.arcs).all(|holder| {
            let list = holder.entries.get(key).map_or(&[][..], |entry| &entry.state.0);
            list.starts_with(shown) && list.iter().enumerate().all(|(place, write)| !list[..place].contains(write))
        })
    })
}

/// Returns whether each new answer to a read includes all writes that earlier answers have shown.
fn reads_are_fresh(before: &State<Member>, _: &Event<Member>, after: &State<Member>) -> bool {
    let is_new = |answer: &_| answers(before).all(|old| old != *answer);
    let mut reads = answers(after).filter(|answer| matches!(answer.1, Command::Read(_)) && is_new(answer));
    reads.all(|(key, _, read)| answers(before).all(|(other, _, shown)| other != key || read.starts_with(shown)))
}

pub(super) const ONE_HOLDER: &str = "at most one shard holds an arc";
pub(super) const NOT_LOST_OR_REPEATED: &str = "an acknowledged write is neither lost nor repeated";
pub(super) const CAN_LEARN_OF_ABORT: &str = "a receiver can learn of an abort";
pub(super) const READS_MISS_NO_WRITE: &str = "a read misses no acknowledged write";
