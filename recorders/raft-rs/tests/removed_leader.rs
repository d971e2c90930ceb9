//! A defect of raft-rs 0.7.0: a leader panics if it applies its own removal while a later entry is in flight
//! (`DEFECTS.md`).

use crate::scripted::Cluster;
use raft::Config;
use raft::eraftpb::{ConfChange, ConfChangeType};
use std::cell::Cell;
use std::panic;
use std::sync::Once;

#[test]
fn a_removed_leader_panics_when_its_disk_syncs() {
    // Line 1055 is in `Raft::on_persist_entries`.
    assert_eq!(panic_of(|| remove(1, false)), Some(format!("raft.rs:1055: {UNWRAP}")));
}

#[test]
fn a_removed_leader_panics_when_it_commits() {
    // Line 943 is in `Raft::maybe_commit`.
    assert_eq!(panic_of(|| remove(1, true)), Some(format!("raft.rs:943: {UNWRAP}")));
}

#[test]
fn a_leader_removes_a_follower_on_the_same_schedules() {
    remove(3, false);
    remove(3, true);
}

/// Node 1 leads, and proposes to remove a node (entry 2) and then a write (entry 3). It applies the removal before the
/// write is committed. Its disk may sync the write only after that.
fn remove(node_id: u64, syncs_at_once: bool) {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], Config::default());
    cluster.campaign(1);
    cluster.delivers = |message| message.to != 1;
    let change = ConfChange { change_type: ConfChangeType::RemoveNode, node_id, ..ConfChange::default() };
    cluster.node(1).raft.propose_conf_change(Vec::new(), change).unwrap();
    cluster.settle();
    cluster.node(1).syncs = syncs_at_once;
    assert!(!cluster.write(1, 0));

    acknowledge(&mut cluster, 2);
    assert!(cluster.node(1).raft.node().raft.prs().get(node_id).is_none());
    cluster.node(1).syncs = true;
    cluster.settle();
    acknowledge(&mut cluster, 3);

    cluster.delivers = |_| true;
    assert_eq!(cluster.read(1, 0), Some(1));
    assert_eq!(cluster.evidence(), [""; 0]);
}

/// Delivers the followers' acknowledgements of an entry to the leader.
fn acknowledge(cluster: &mut Cluster, index: u64) {
    let responses: Vec<_> = cluster.undelivered.extract_if(.., |message| message.index == index).collect();
    for response in responses {
        cluster.node(1).raft.step(response).ok();
    }
    cluster.settle();
}

/// Returns the file, line and message with which a schedule panics.
fn panic_of(schedule: fn()) -> Option<String> {
    thread_local!(static LATEST: Cell<Option<String>> = const { Cell::new(None) });
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            LATEST.set(info.location().map(|location| {
                let file = location.file().rsplit(['/', '\\']).next().unwrap_or_default();
                format!("{file}:{}: {}", location.line(), info.payload_as_str().unwrap_or_default())
            }));
            previous(info);
        }));
    });
    panic::catch_unwind(schedule).err().and_then(|_| LATEST.take())
}

const UNWRAP: &str = "called `Option::unwrap()` on a `None` value";
