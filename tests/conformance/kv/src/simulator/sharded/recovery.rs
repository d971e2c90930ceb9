//! Checks the states with which nodes begin: from their disks, and from backups.

use super::placement::Problem;
use crate::recording::Operation;
use crate::shards::history::keys_in_backup;
use proofmark_core::Core;
use proofmark_impl::Planted;
use proofmark_impl::kv::shards::{Config, Group, Node, Record, Shard, ShardId, restore, shard_of};
use proofmark_impl::kv::{Backup, Command, KeyRange, KeyValue, Request, Response, Store};
use proofmark_impl::raft::Raft;
use proofmark_impl::replicated::StateMachine;
use std::sync::Arc;

/// Checks that a node would recover the same replicas from its disk as from its full log.
pub(super) fn compare_disks(config: &Config, disk: &[Record], full_log: &[Record]) -> Result<(), Problem> {
    let [kept, all] = [disk, full_log].map(|records| Node::recover(config, records).0);
    let [of_disk, of_log] = [&kept, &all].map(promises);
    if of_disk != of_log {
        return Err((CHECKPOINTS, format!("recovers {of_disk:?}, but its full log has {of_log:?}")));
    }
    // A recovery applies entries before a bug is planted in the state machine, so the states would differ by that.
    if config.planted != Planted::none() {
        return Ok(());
    }
    for ((shard, kept), (_, all)) in kept.replicas().zip(all.replicas()) {
        let [kept, all] = [kept, all].map(last_state);
        // A snapshot omits the state that may differ between replicas.
        if postcard::to_vec(&kept) != postcard::to_vec(&all) {
            return Err((
                CHECKPOINT_STATES,
                format!("recovers {kept:?} in shard {shard}, but its full log has {all:?}"),
            ));
        }
    }
    Ok(())
}

/// Restores the last backup of a run at each founder, with the settings of that run.
pub(super) fn restore_backup<'a>(
    operations: &[Operation],
    founders: impl Iterator<Item = &'a Config>,
) -> Result<(), Problem> {
    let mut files = operations.iter().filter_map(|operation| match operation.response() {
        Some(Response::Snapshot(part)) => Some(&part.blob),
        _ => None,
    });
    // The check of the history reports a file that cannot be read.
    let Some((file, saved)) = files.next_back().and_then(|file| Some((file, keys_in_backup(file)?))) else {
        return Ok(());
    };
    for config in founders {
        let records = Backup::read(file).and_then(|backup| restore(config, backup)).map_err(|why| (RESTORE, why))?;
        for (shard, group) in Node::recover(config, &records).0.replicas() {
            let (store, is_here) =
                (group.machine().store(), |kv: &&Arc<KeyValue>| shard_of(&kv.key, config.shards) == shard);
            let restored = all_keys(store);
            if restored.iter().ne(saved.iter().filter(is_here)) {
                return Err((RESTORE, format!("shard {shard} begins with {restored:?}, but the file has {saved:?}")));
            }
            if store.size() > config.control.limits.quota_bytes {
                return Err((RESTORE, format!("shard {shard} has {} bytes, which exceeds its quota", store.size())));
            }
            if let Some(later) = restored.iter().find(|kv| kv.mod_revision > store.revision()) {
                return Err((RESTORE, format!("shard {shard} begins at revision {} with {later:?}", store.revision())));
            }
        }
    }
    Ok(())
}

/// Describes the state of a node's groups that must survive a restart.
fn promises(node: &Node) -> Vec<String> {
    let of_replica = |(shard, group): (ShardId, &Group)| format!("shard {shard}: {}", describe(group.log()));
    node.replicas().map(of_replica).chain([format!("control group: {}", describe(node.control().log()))]).collect()
}

fn describe<C: proofmark_core::Part>(raft: &Raft<C>) -> String {
    let (id, term, vote, log) = (raft.config().id, raft.term(), raft.voted_for(), raft.log());
    format!("replica {id}, term {term}, vote {vote:?}, last entry {} of term {}", log.last(), log.last_term())
}

/// Returns the state after all entries of a replica. Two recoveries may know of different commit indexes.
fn last_state(group: &Group) -> Shard {
    let mut state = group.machine().clone();
    for proposal in group.log().log().after(group.log().commit()).iter().filter_map(|entry| entry.command()) {
        state.apply(proposal.command());
    }
    state
}

fn all_keys(store: &Store) -> Vec<Arc<KeyValue>> {
    let (mut store, mut range, mut keys) = (store.clone(), KeyRange::prefix(""), Vec::new());
    while let Ok(Response::Range(page)) = store.apply(&Command::Client(Request::Range(range.clone().into()).into()))
        && let Some(last) = page.kvs.last()
    {
        range.key = [&last.key[..], &[0]].concat().into();
        keys.extend(page.kvs);
    }
    keys
}

pub(crate) const CHECKPOINTS: &str = "checkpoints keep the votes and the last entries of all replicas";
const CHECKPOINT_STATES: &str = "checkpoints keep the states of all replicas";
const RESTORE: &str = "a cluster can be restored from its backup";
