//! The messages between nodes, and the step that collects them.

use super::config::Settings;
use super::placement::{Placement, ReplicaId, Replicas};
use super::replica::Entry;
use super::{Answer, AttemptId, Message, Node, Record, ShardId, backup};
use crate::kv::{self, Call, Outcome, Store};
use crate::raft::{self, Raft};
use crate::replicated::{Operation, ReplicatedLog, Response, nested, size};
use proofmark_core::{Core, Effects, NodeId, Output, Time};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

/// The messages that one step of a node has for one peer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Bundle {
    /// Whether the sender wants to lead no shard, because it is stopping or its disk is full.
    pub(super) declines: bool,
    pub(super) items: Vec<Item>,
}

/// A message in a bundle. The order of fields and variants is part of the wire format.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Item {
    /// A message of the control group.
    Control(raft::Message<kv::Entry>),
    /// A message between two replicas of a shard.
    Raft { shard: ShardId, from: ReplicaId, to: ReplicaId, message: raft::Message<Entry> },
    /// A call of one of the sender's clients, for the leader of a group.
    Forward { to: Target, id: u64, call: Call },
    /// The answer to a `Forward`.
    Answer { id: u64, answer: Answer },
    /// A message of the leader of one shard for that of another. `hops` counts the nodes that have sent it.
    Transaction { from: ShardId, sender: Lead, to: ShardId, hops: u8, message: Message },
    /// A request for a `Leader` message.
    FindLeader(ShardId),
    /// The leader that the sender's replica knows.
    Leader(ShardId, Lead),
    /// The sender's failure domain, for the leader of the control group.
    Announce(String),
    /// A report to the leader of the control group: the shard's group has the voters of this version.
    Moved { shard: ShardId, version: u64 },
    /// A message about the clones of a backup.
    Backup(backup::Message),
}

/// A group that takes calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Target {
    Control,
    Shard(ShardId),
}

/// The node that leads a group in a term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Lead {
    pub(super) term: u64,
    pub(super) node: NodeId,
}

/// The context of one step of a node, and the work that its parts defer to the end of the step.
pub(super) struct Step<'a> {
    pub(super) settings: Arc<Settings>,
    pub(super) now: Time,
    /// The time since 1970 at which the node's own time began.
    pub(super) epoch: Duration,
    /// The number of ticks since the node has started.
    pub(super) ticks: u64,
    pub(super) effects: &'a mut Effects<Node>,
    /// The messages to the node itself that need no disk.
    pub(super) local: VecDeque<Item>,
    /// The shards whose leaders have operations for their logs.
    pub(super) queued: Vec<ShardId>,
    /// The operations for the control group.
    pub(super) for_control: Vec<Operation<Call>>,
    /// The clones that leaders have made for backups.
    pub(super) pins: Vec<Pin>,
    outgoing: BTreeMap<Destination, Vec<Item>>,
}

/// The clone of a shard's store that its leader has made for a backup.
pub(super) struct Pin {
    pub(super) attempt: AttemptId,
    pub(super) shard: ShardId,
    pub(super) store: Store,
}

/// The key by which the messages of a step are bundled.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Destination {
    to: NodeId,
    /// Whether the messages may leave before the records of the step are durable.
    is_early: bool,
}

impl Bundle {
    /// Returns the number of messages.
    #[expect(clippy::len_without_is_empty, reason = "a node sends no empty bundle")]
    pub fn len(&self) -> usize {
        self.items.len()
    }

    /// Returns the messages between the leaders of shards.
    pub fn transaction_messages(&self) -> impl Iterator<Item = &Message> {
        self.items
            .iter()
            .filter_map(|item| if let Item::Transaction { message, .. } = item { Some(message) } else { None })
    }
}

impl Item {
    /// Removes the large contents that a timer will send again. Returns whether anything is left.
    pub(super) fn strip_retransmission(&mut self) -> bool {
        if size(self) < SMALL_ITEM_BYTES {
            return true;
        }
        match self {
            Self::Control(message) => Raft::strip_retransmission(message),
            Self::Raft { message, .. } => Raft::strip_retransmission(message),
            Self::Forward { .. } | Self::Transaction { .. } => false,
            _ => true,
        }
    }

    /// Returns whether the item may complete a snapshot. Such an item must be the first of its bundle: a node screens
    /// a whole bundle before it handles any item, so it would not recognize a last part that follows other parts.
    fn ends_snapshot(&self) -> bool {
        matches!(
            self,
            Self::Control(raft::Message::InstallSnapshot { is_last: true, .. })
                | Self::Raft { message: raft::Message::InstallSnapshot { is_last: true, .. }, .. }
        )
    }
}

impl<'a> Step<'a> {
    pub(super) fn new(
        settings: Arc<Settings>,
        now: Time,
        epoch: Duration,
        ticks: u64,
        effects: &'a mut Effects<Node>,
    ) -> Self {
        Self {
            settings,
            now,
            epoch,
            ticks,
            effects,
            local: VecDeque::new(),
            queued: Vec::new(),
            for_control: Vec::new(),
            pins: Vec::new(),
            outgoing: BTreeMap::new(),
        }
    }

    /// Returns whether invariants are checked. A planted bug must be found by the evidence that its mutant names.
    pub(super) fn checks_invariants(&self) -> bool {
        cfg!(debug_assertions) && self.settings.planted.is_none()
    }

    /// Sends a message that promises nothing about this node's disk.
    pub(super) fn send(&mut self, to: NodeId, item: Item) {
        self.send_as(to, item, true);
    }

    /// Sends a message. Unless it is early, it waits for the records.
    pub(super) fn send_as(&mut self, to: NodeId, item: Item, is_early: bool) {
        if is_early && to == self.settings.id {
            self.local.push_back(item);
        } else {
            self.outgoing.entry(Destination { to, is_early }).or_default().push(item);
        }
    }

    /// Asks all replicas of a shard for their leader.
    pub(super) fn find_leader(&mut self, shard: ShardId, placement: &Placement) {
        for (_, node) in placement.get(shard).into_iter().flat_map(Replicas::all) {
            self.send(node, Item::FindLeader(shard));
        }
    }

    /// Writes the records of a group's step, and returns its outputs, each with whether it is early.
    pub(super) fn take_outputs<I: Core, F: Fn(I::Record) -> Record>(
        &mut self,
        inner: Effects<I>,
        record: F,
    ) -> impl Iterator<Item = (Output<I>, bool)> + use<I, F> {
        let lists = nested::take_outputs(inner, self.effects, record).into_iter();
        lists.flat_map(|(outputs, is_early)| outputs.into_iter().map(move |output| (output, is_early)))
    }

    /// Answers a client of this node.
    pub(super) fn reply(&mut self, reply: Response<Outcome>) {
        self.effects.push_early_reply(reply);
    }

    /// Puts the messages into bundles.
    pub(super) fn finish(self, declines: bool) {
        for (Destination { to, is_early }, items) in self.outgoing {
            for items in split(items) {
                let message = Bundle { declines, items };
                if is_early {
                    self.effects.push_early(to, message);
                } else {
                    self.effects.push(Output::Send { to, message });
                }
            }
        }
    }
}

/// Divides messages into bundles, and keeps their order. A message that exceeds the size of a bundle goes alone.
fn split(mut items: Vec<Item>) -> impl Iterator<Item = Vec<Item>> {
    std::iter::from_fn(move || {
        let (first, others) = items.split_first()?;
        let mut bytes = if others.is_empty() { 0 } else { size(first) };
        let fits = |item: &&Item| {
            bytes += size(item);
            bytes <= tuned!(BundleBytes, BUNDLE_BYTES) && !item.ends_snapshot()
        };
        let count = 1 + others.iter().take_while(fits).count();
        let rest = items.split_off(count);
        Some(std::mem::replace(&mut items, rest))
    })
}

/// The size up to which messages share a bundle.
const BUNDLE_BYTES: u64 = 1 << 20;
/// The size below which an item is always retransmitted.
const SMALL_ITEM_BYTES: u64 = 1 << 10;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bundles_are_bounded_and_keep_the_order() {
        let items = [1, 600 << 10, 600 << 10, 1, 2 << 20, 1, 1].map(|bytes| Item::Announce("x".repeat(bytes)));
        let bundles: Vec<_> = split(items.clone().into()).collect();
        assert_eq!(bundles.iter().map(Vec::len).collect::<Vec<_>>(), [2, 2, 1, 2]);
        assert_eq!(bundles.concat(), items);
    }
}
