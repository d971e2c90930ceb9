//! Holds a request over several shards back at its coordinator's node until the leaders of all these shards answer.
//!
//! A request that needs an unavailable shard can only abort. Without the gate, it would keep locks in the other shards
//! until then. The gate only delays requests, as the network may, so it matters for availability and not for safety.

use super::bundle::{Item, Step};
use super::placement::Placement;
use super::{Answer, Origin, ShardId, participants};
use crate::kv::Call;
use proofmark_core::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Gate {
    /// The last tick at which each shard's leader has spoken. A leader that loses its quorum steps down.
    heard: BTreeMap<ShardId, u64>,
    /// The shards whose replicas were asked for their leader since the last tick.
    asked: BTreeSet<ShardId>,
    /// Invariant: there are at most `MOST_HELD`. Each has a silent shard, and no two have the same origin.
    held: Vec<Held>,
}

/// A request that has no locks yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Held {
    pub(super) coordinator: ShardId,
    pub(super) origin: Origin,
    pub(super) call: Call,
    /// The participants whose leaders have not answered.
    pub(super) silent: BTreeSet<ShardId>,
    /// The tick at which it is aborted.
    deadline: u64,
}

impl Gate {
    /// Returns whether the coordinator may begin a request over several shards now. If not, the gate keeps it, or
    /// answers that it is busy.
    pub(super) fn admit(
        &mut self,
        coordinator: ShardId,
        origin: Origin,
        call: &Call,
        placement: &Placement,
        step: &mut Step,
    ) -> bool {
        let is_silent = |shard: &ShardId| {
            *shard != coordinator && self.heard.get(shard).is_none_or(|heard| step.ticks - heard > RECENT_TICKS)
        };
        let mut silent = participants(&call.request, step.settings.shards);
        silent.retain(is_silent);
        if silent.is_empty() {
            self.held.retain(|held| held.origin != origin);
            return true;
        }
        if self.held.iter().any(|held| held.origin == origin) {
            return false;
        }
        // A request that finds the gate full passes when it is repeated, if its shards have answered by then.
        ask(&mut self.asked, &silent, placement, step);
        if self.held.len() >= tuned!(HeldRequests, MOST_HELD) {
            step.send(origin.node, Item::Answer { id: origin.id, answer: Answer::Busy });
            return false;
        }
        let patience = LEAST_PATIENCE.max(PATIENCE * step.settings.election_timeout());
        let deadline = step.ticks + step.settings.ticks(tuned!(GatePatience, patience));
        self.held.push(Held { coordinator, origin, call: call.clone(), silent, deadline });
        false
    }

    /// Notes a message of a shard's leader. Returns the requests that have waited only for it.
    pub(super) fn hear(&mut self, shard: ShardId, ticks: u64) -> Vec<Held> {
        self.heard.insert(shard, ticks);
        self.held.extract_if(.., |held| held.silent.remove(&shard) && held.silent.is_empty()).collect()
    }

    /// Asks the leader that a replica has named, if this node's placement is too old to list it.
    pub(super) fn follow_hint(&self, shard: ShardId, leader: NodeId, placement: &Placement, step: &mut Step) {
        let is_listed = placement.get(shard).is_some_and(|replicas| replicas.on(leader).is_some());
        if self.asked.contains(&shard) && !is_listed {
            step.send(leader, Item::FindLeader(shard));
        }
    }

    /// Asks the silent shards again. Returns the requests that have waited too long.
    pub(super) fn tick(&mut self, placement: &Placement, step: &mut Step) -> Vec<Held> {
        let overdue = self.held.extract_if(.., |held| held.deadline <= step.ticks).collect();
        self.asked.clear();
        for held in &self.held {
            ask(&mut self.asked, &held.silent, placement, step);
        }
        overdue
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.held.len() <= MOST_HELD, "the gate holds too many requests");
        if let Some((last, earlier)) = self.held.split_last() {
            assert!(!last.silent.is_empty(), "a request is held although all its shards answer");
            assert!(earlier.iter().all(|held| held.origin != last.origin), "a request is held twice");
        }
    }
}

/// Looks for the leaders of those shards that were not asked yet.
fn ask(asked: &mut BTreeSet<ShardId>, shards: &BTreeSet<ShardId>, placement: &Placement, step: &mut Step) {
    for &shard in shards.iter().filter(|shard| asked.insert(**shard)) {
        step.find_leader(shard, placement);
    }
}

/// The number of held requests at which more are refused as busy.
const MOST_HELD: usize = 4_096;
/// The ticks for which a leader's message shows that its shard is available.
const RECENT_TICKS: u64 = 5;
/// The election timeouts after which a held request is aborted, unless `LEAST_PATIENCE` is longer.
const PATIENCE: u32 = 4;
const LEAST_PATIENCE: Duration = Duration::from_secs(4);
