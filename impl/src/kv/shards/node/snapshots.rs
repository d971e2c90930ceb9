//! Checkpoints and snapshots of all groups of a node. A driver runs one task at a time, so those of the groups are
//! combined.

use super::Node;
use crate::kv::shards::bundle::{Item, Step, Target};
use crate::kv::shards::placement::ReplicaId;
use crate::kv::shards::record::RecordsByGroup;
use crate::kv::shards::replica::Entry;
use crate::kv::shards::{Bundle, Record, ShardId};
use crate::replicated::{Prepared, Service, Task, discard};
use crate::{kv, raft, wal};
use proofmark_core::{Effects, NodeId, Time};

/// The result of one group's task.
enum Finished {
    Control(Prepared<raft::Message<kv::Entry>>),
    Replica(ShardId, ReplicaId, Prepared<raft::Message<Entry>>),
}

/// The tasks of the groups. Those that decode snapshots are all for the bundle of one sender.
#[derive(Default)]
struct Tasks(Vec<Task<Finished>>);

impl Node {
    pub(super) fn checkpoint_now(&mut self, step: &mut Step) -> Vec<Record> {
        let now = step.now;
        let control = self.with_control(step, |control, inner| control.checkpoint(now, inner));
        let replicas = self.replicas.iter_mut().map(|(shard, replica)| {
            ((*shard, replica.id), replica.with_server(step, |server, inner| server.checkpoint(now, inner)))
        });
        RecordsByGroup { placement: Some(self.placement.clone()), control, replicas: replicas.collect() }.into_records()
    }

    pub(super) fn checkpoint_task(&mut self, step: &mut Step) -> Task<Vec<Record>> {
        let now = step.now;
        let control = self.with_control(step, |control, inner| control.begin_checkpoint(now, inner));
        let replicas = self.replicas.iter_mut().map(|(shard, replica)| {
            ((*shard, replica.id), replica.with_server(step, |server, inner| server.begin_checkpoint(now, inner)))
        });
        let replicas: Vec<_> = replicas.collect();
        let placement = Some(self.placement.clone());
        Box::new(move || {
            let replicas = replicas.into_iter().map(|(key, task)| (key, task())).collect();
            RecordsByGroup { placement, control: control(), replicas }.into_records()
        })
    }

    pub(super) fn maintain_snapshots(&mut self, step: &mut Step) -> Option<Task<Prepared<Bundle>>> {
        let now = step.now;
        let mut tasks = Tasks::default();
        tasks.add(self.with_control(step, |control, inner| control.maintain(now, inner)), Finished::Control);
        for (&shard, replica) in &mut self.replicas {
            let id = replica.id;
            let task = replica.with_server(step, |server, inner| server.maintain(now, inner));
            tasks.add(task, move |prepared| Finished::Replica(shard, id, prepared));
        }
        let mut servers = self.replicas.values().map(|replica| &replica.server);
        self.is_replaying = servers.any(|server| server.is_replaying() && server.withheld_entries() > LONG_LOG);
        tasks.combine(self.settings.id)
    }

    pub(super) fn screen_bundle(
        &mut self,
        now: Time,
        node: NodeId,
        bundle: &mut Bundle,
    ) -> Option<Task<Prepared<Bundle>>> {
        let mut tasks = Tasks::default();
        for item in &mut bundle.items {
            match *item {
                Item::Control(ref mut message) => {
                    tasks.add(self.control.node.screen(now, node, message), Finished::Control);
                }
                Item::Raft { shard, from, to, ref mut message } => {
                    let Some(replica) = self.replicas.get_mut(&shard).filter(|own| own.id == to) else { continue };
                    let task = replica.server.screen(now, from, message);
                    self.is_replaying |= replica.server.withheld_entries() > LONG_LOG;
                    tasks.add(task, move |prepared| Finished::Replica(shard, to, prepared));
                }
                _ => {}
            }
        }
        tasks.combine(node)
    }

    /// Gives each group the result of its task, and returns a bundle with the last parts of the decoded snapshots.
    pub(super) fn finish_tasks(&mut self, prepared: Prepared<Bundle>) -> Option<(NodeId, Bundle)> {
        let (node, results): (NodeId, Vec<Finished>) = prepared.into_nested();
        let mut items = Vec::new();
        for result in results {
            let (target, last_part) = match result {
                Finished::Control(prepared) => {
                    (Target::Control, self.control.node.finish(prepared).map(|(_, message)| Item::Control(message)))
                }
                Finished::Replica(shard, to, prepared) => {
                    let Some(replica) = self.replicas.get_mut(&shard).filter(|own| own.id == to) else { continue };
                    let last_part = replica.server.finish(prepared);
                    (Target::Shard(shard), last_part.map(|(from, message)| Item::Raft { shard, from, to, message }))
                }
            };
            if let Some(last_part) = last_part {
                self.installing.push(target);
                items.push(last_part);
            }
        }
        let declines = !self.willing.contains_key(&node);
        (!items.is_empty()).then_some((node, Bundle { declines, items }))
    }

    /// Frees the groups' copies of the snapshots that the last step has installed.
    ///
    /// Their records go to the write-ahead log like any others, since a checkpoint would have to encode all other
    /// groups while the node waits. Returns a checkpoint only if the snapshots may not fit into a frame of that log.
    pub(super) fn installed_checkpoint(&mut self) -> Option<Vec<Record>> {
        let mut bytes = 0;
        for target in std::mem::take(&mut self.installing) {
            bytes += match target {
                Target::Control => free(self.control.node.take_installed()),
                Target::Shard(shard) => free(self.replicas.get_mut(&shard).and_then(|own| own.server.take_installed())),
            };
        }
        // The only outputs of a checkpoint are a leader's notices that its disk has synced, which may be lost.
        (bytes > wal::MAX_FRAME_BYTES / 2).then(|| self.begin_checkpoint(self.now, &mut Effects::none())())
    }
}

impl Tasks {
    fn add<T: 'static>(&mut self, task: Option<Task<T>>, wrap: impl FnOnce(T) -> Finished + Send + Sync + 'static) {
        if let Some(task) = task {
            self.0.push(Box::new(move || wrap(task())));
        }
    }

    fn combine(self, sender: NodeId) -> Option<Task<Prepared<Bundle>>> {
        if self.0.is_empty() {
            return None;
        }
        Some(Box::new(move || Prepared::nested((sender, self.0.into_iter().map(|task| task()).collect::<Vec<_>>()))))
    }
}

/// Frees a group's checkpoint, and returns the size of its snapshot.
fn free<C: Send + Sync + 'static>(records: Option<Vec<raft::Record<C>>>) -> usize {
    let size = |record: &raft::Record<C>| match record {
        raft::Record::Snapshot { snapshot, .. } => snapshot.len(),
        _ => 0,
    };
    let bytes = records.iter().flatten().map(size).sum();
    discard(records);
    bytes
}

/// The number of entries left to apply above which a node declines to lead. A follower under load can be a few steps
/// behind too, and handing all shards over for that would never let the leaders settle.
const LONG_LOG: u64 = 16_384;
