//! The records of all groups of a node, which share its write-ahead log.

use super::config::Settings;
use super::placement::{Placement, ReplicaId};
use super::replica::{Entry, Group};
use super::{Config, Node, Shard, ShardId};
use crate::kv::{self, Consensus, RaftNode, Store};
use crate::raft::{self, Raft};
use crate::replicated::{Sessions, encode_snapshot};
use proofmark_core::Core;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A record in the write-ahead log of a node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Record(Kind);

/// The order of fields and variants is part of the format of data directories.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Kind {
    /// A record of the control group.
    Control(raft::Record<kv::Entry>),
    /// A record of a replica. It counts only if the last placement lists that replica for the node.
    Replica(ShardId, ReplicaId, raft::Record<Entry>),
    /// The placement from now on.
    Placement(Arc<Placement>),
}

/// The records of a log, by the group that has written them.
#[derive(Default)]
pub(super) struct RecordsByGroup {
    pub(super) placement: Option<Arc<Placement>>,
    pub(super) control: Vec<raft::Record<kv::Entry>>,
    pub(super) replicas: BTreeMap<(ShardId, ReplicaId), Vec<raft::Record<Entry>>>,
}

impl Record {
    pub(super) fn of_control(record: raft::Record<kv::Entry>) -> Self {
        Self(Kind::Control(record))
    }

    pub(super) fn of_replica(shard: ShardId, replica: ReplicaId, record: raft::Record<Entry>) -> Self {
        Self(Kind::Replica(shard, replica, record))
    }

    pub(super) fn of_placement(placement: Arc<Placement>) -> Self {
        Self(Kind::Placement(placement))
    }
}

impl RecordsByGroup {
    pub(super) fn new(records: impl IntoIterator<Item = Record>) -> Self {
        let mut groups = Self::default();
        for Record(kind) in records {
            match kind {
                Kind::Control(record) => groups.control.push(record),
                Kind::Replica(shard, id, record) => groups.replicas.entry((shard, id)).or_default().push(record),
                Kind::Placement(placement) => groups.placement = Some(placement),
            }
        }
        groups
    }

    /// Removes the records of deleted replicas, and compacts those of the other groups.
    pub(super) fn compact(&mut self) {
        if let Some(placement) = &self.placement {
            let is_listed = |shard, id| placement.get(shard).is_some_and(|all| all.all().any(|(other, _)| other == id));
            self.replicas.retain(|&(shard, id), _| is_listed(shard, id));
        }
        RaftNode::compact(&mut self.control);
        self.replicas.values_mut().for_each(Group::compact);
    }

    pub(super) fn into_records(self) -> Vec<Record> {
        let mut all = Vec::from_iter(self.placement.map(Record::of_placement));
        all.extend(self.control.into_iter().map(Record::of_control));
        for ((shard, id), records) in self.replicas {
            all.extend(records.into_iter().map(|record| Record::of_replica(shard, id, record)));
        }
        all
    }
}

impl Node {
    /// Returns the first records of a founder whose shards begin in these states. The control group may begin with a
    /// store too, which must have no keys and no members. All founders need the same ones.
    ///
    /// # Panics
    /// If there is not one state for each shard.
    pub(in crate::kv) fn first_records(config: &Config, shards: &[Shard], control: Option<Store>) -> Vec<Record> {
        assert_eq!(shards.len(), usize::from(config.shards), "each shard needs a state");
        let settings = Settings::new(config);
        let mut groups = RecordsByGroup::default();
        if let Some(store) = control {
            let snapshot = encode_snapshot(&Sessions::new(store));
            groups.control = Raft::<kv::Entry>::restore(&config.control.server.log, snapshot);
        }
        let placement = Placement::first(config.control.founders.keys().copied(), config.shards);
        for ((shard, replicas), state) in placement.iter().zip(shards) {
            let Some(id) = replicas.on(settings.id) else { continue };
            let members = Box::new((0, settings.of_replica(id).log.members));
            let snapshot = encode_snapshot(state);
            let vote = raft::Record::Vote { term: 1, voted_for: None };
            let records = vec![vote, raft::Record::Snapshot { index: 1, term: 1, members, snapshot }];
            groups.replicas.insert((shard, id), records);
        }
        groups.into_records()
    }
}
