//! The work of the control group's leader: it stores the placement, moves it towards the ring, and removes members.
//!
//! The mover proposes one request at a time, and plans the next from the state that the control group has applied.
//! Nodes repeat what they tell it until the placement shows it, so a new leader needs nothing from the old one.

use super::ShardId;
use super::config::Settings;
use super::placement::{Domains, Placement, REPLICAS, Replicas, has_majority};
use crate::kv::{
    Compare, CompareResult, CompareTarget, KeyRange, Outcome, PutRequest, Rejection, Request, RequestOp, Response,
    Role, Store, TxnRequest,
};
use crate::replicated::Bytes;
use proofmark_core::{NodeId, Time};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Mover {
    /// The term in which the node leads the control group.
    pub(super) term: u64,
    /// The time at which the mover began.
    pub(super) since: Time,
    /// The domains that nodes have announced since the last plan.
    pub(super) announced: Domains,
    /// The version that the leader of each shard has reported since the last plan.
    pub(super) moved: BTreeMap<ShardId, u64>,
    /// The ring of the last plan.
    ring: Domains,
    /// The nodes that `ring` wants for each shard.
    targets: Vec<Vec<NodeId>>,
}

impl Mover {
    pub(super) fn new(term: u64, since: Time) -> Self {
        Self {
            term,
            since,
            announced: Domains::new(),
            moved: BTreeMap::new(),
            ring: Domains::new(),
            targets: Vec::new(),
        }
    }

    /// Returns the next request for the control group. `placement` is the one in `store`, or else the first one. `dead`
    /// has the nodes that are held dead, each with the time since which they are.
    pub(super) fn plan(
        &mut self,
        store: &Store,
        placement: &Placement,
        dead: &BTreeMap<NodeId, Time>,
        now: Time,
        settings: &Settings,
    ) -> Option<Request> {
        // A node that has joined without learning a placement must not replace that of the founders.
        if placement.shards.is_empty() {
            return None;
        }
        let mut next = placement.clone();
        next.domains.extend(std::mem::take(&mut self.announced).into_iter().map(|(node, domain)| (node, Some(domain))));
        next.domains.retain(|node, _| store.members.check_current(*node).is_ok());
        for (shard, version) in std::mem::take(&mut self.moved) {
            next.finish_move(shard, version);
        }

        let draining = draining(store);
        let is_dead = |node| dead.contains_key(&node);
        let is_dead_for = |node, duration| dead.get(&node).is_some_and(|since| now - *since >= duration);
        // A member that was added, but has never announced its domain, has no replicas and no vote.
        let listed: Vec<_> = voters(store).filter(|node| next.domains.contains_key(node)).collect();
        let staying: Vec<_> = listed.iter().copied().filter(|node| !draining.contains(node)).collect();
        // Until all founders have announced their domains, the ring would move replicas that must then move again.
        let ring: Option<Domains> = staying.iter().map(|node| Some((*node, next.domains[node].clone()?))).collect();
        if let Some(ring) = ring {
            if self.ring != ring {
                self.targets = settings.targets(&ring);
                self.ring = ring;
            }
            // A move that waits for a dead node copies nothing, and must not hold up the repair of other shards.
            let active = next.active_moves(|node| is_dead_for(node, settings.election_timeout()));
            next.begin_moves(&self.ring, &self.targets, settings.moves.saturating_sub(active), is_dead);
        }

        if next != *placement || next.number == 0 {
            next.number = next.number.checked_add(1)?;
            assert!(next.is_valid(settings.shards), "an invalid placement must not be stored");
            return Some(replace(store, &next));
        }
        let is_drained = |node: &NodeId| !placement.uses(*node) && !is_last_voter(store, *node, &draining);
        // The client has checked this too, but other nodes may have died since then.
        let leaves_quorum =
            |node: &NodeId| has_majority(listed.iter().copied().filter(|other| other != node), &is_dead);
        if let Some(node) = draining.iter().copied().filter(is_drained).find(leaves_quorum) {
            return Some(Request::MemberRemove(node));
        }
        if staying.len() <= REPLICAS {
            return None;
        }
        let remove_after = settings.remove_dead_after?;
        let mut overdue = staying.into_iter().filter(|node| is_dead_for(*node, remove_after));
        overdue.find(|node| draining.is_empty() || self.blocks_drain(*node, placement, &draining)).map(drain)
    }

    /// Returns whether a drain cannot end without a node: as the target of a replica, or as a founder without a domain.
    fn blocks_drain(&self, node: NodeId, placement: &Placement, draining: &BTreeSet<NodeId>) -> bool {
        let waits = |(replicas, target): (&Replicas, &Vec<NodeId>)| {
            target.contains(&node) && replicas.all().any(|(_, holder)| draining.contains(&holder))
        };
        placement.domains.get(&node) == Some(&None) || placement.shards.iter().zip(&self.targets).any(waits)
    }
}

/// Returns the revision at which the control group has last stored a placement, or 0.
pub(super) fn stored_revision(store: &Store) -> u64 {
    store.keys.get(PLACEMENT).map_or(0, |stored| stored.mod_revision)
}

/// Returns the placement that the control group has stored, unless it is not a valid one of that many shards.
pub(super) fn stored(store: &Store, shards: u16) -> Option<Placement> {
    let value = &store.keys.get(PLACEMENT)?.value;
    postcard::from_bytes::<Placement>(value).ok().filter(|placement| placement.is_valid(shards))
}

/// Returns the members that are removed as soon as they have no replica.
pub(super) fn draining(store: &Store) -> BTreeSet<NodeId> {
    let current = store.members.0.keys().filter(|node| !store.members.is_removed(**node));
    current.copied().filter(|node| store.keys.get(&draining_key(*node)).is_some()).collect()
}

/// Returns the request that stands for a client's `MemberRemove`. `proposed` has the nodes of such requests that are
/// not applied yet.
///
/// A refusal goes through the log too, as a request that changes nothing. So the client's session decides the answer to
/// a repetition, whatever has happened since.
pub(super) fn removal(store: &Store, node: NodeId, proposed: impl Iterator<Item = NodeId>) -> Request {
    let mut draining = draining(store);
    draining.extend(proposed);
    if store.members.check_current(node).is_err() {
        Request::MemberRemove(node)
    } else if !draining.contains(&node) && is_last_voter(store, node, &draining) {
        Request::DeleteRange(KeyRange::key(draining_key(node)))
    } else {
        drain(node)
    }
}

/// Turns the result of a [`removal`] into the answer to `MemberRemove`.
pub(super) fn removal_outcome(node: NodeId, outcome: Outcome) -> Outcome {
    match outcome? {
        Response::DeleteRange(_) => Err(Rejection::Members(format!("node {node} is the last voter"))),
        _ => Ok(Response::Done),
    }
}

fn voters(store: &Store) -> impl Iterator<Item = NodeId> {
    store.members.0.iter().filter(|(_, member)| member.role == Role::Voter).map(|(node, _)| *node)
}

/// Returns whether a node is a voter, and no other one that has started would be left to take its replicas.
fn is_last_voter(store: &Store, node: NodeId, draining: &BTreeSet<NodeId>) -> bool {
    let stays = |other: NodeId| other != node && !draining.contains(&other) && store.members.0[&other].has_started;
    voters(store).any(|voter| voter == node) && !voters(store).any(stays)
}

fn drain(node: NodeId) -> Request {
    Request::Put(PutRequest { key: draining_key(node), ..PutRequest::default() })
}

/// Returns a request that replaces the placement in `store`, and no other.
fn replace(store: &Store, placement: &Placement) -> Request {
    let key = Bytes::from_static(PLACEMENT);
    let target = CompareTarget::Mod(stored_revision(store));
    let value = postcard::to_vec(placement).expect("a placement can be serialised").into();
    Request::Txn(TxnRequest {
        compare: vec![Compare { key: key.clone(), result: CompareResult::Equal, target }],
        success: vec![RequestOp::Put(PutRequest { key, value, lease: 0 })],
        failure: Vec::new(),
    })
}

fn draining_key(node: NodeId) -> Bytes {
    format!("draining/{node}").into()
}

const PLACEMENT: &[u8] = b"placement";
