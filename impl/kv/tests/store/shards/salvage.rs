//! Snapshots from the directories of the nodes that have survived.

use super::backups::restore;
use super::{fill, placement_with, put, read_all};
use crate::cluster::{address, assert_has, patient, wait_until};
use crate::init::changes;
use crate::process::{Shell, kill_all};
use crate::restore::sequencer_at;
use proofmark_impl::kv::shards::shard_of;
use proofmark_impl::kv::{Client, KeyValue, Start, TxnRequest};
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::task::JoinSet;

/// A salvaged file, after its restore.
struct Restored {
    output: String,
    shards: Vec<Value>,
    fixed: Vec<Arc<KeyValue>>,
    /// The values of each writer's keys, or 0.
    counters: Vec<[u64; KEYS]>,
    sequencer: u64,
}

impl Restored {
    async fn from(shell: &Shell, name: &str, directories: &[&str], accepts_loss: bool) -> Self {
        let flag = if accepts_loss { "--accept-missing-shards" } else { "" };
        let output = shell
            .kv(&format!("snapshot save {name} {flag} --format json --from {}", directories.join(" --from ")))
            .await;
        let json: Value = serde_json::from_str(output.lines().find(|line| line.starts_with('{')).unwrap()).unwrap();
        let cluster = restore(&fs::read(shell.path(name)).unwrap(), 1, Some(SHARDS), |options| {
            if let (Start::Restore(backup), true) = (&mut options.start, accepts_loss) {
                backup.accept_missing_shards();
            }
        });
        let all = read_all(&cluster.client, "counter/").await;
        let value = |key| {
            all.iter().find(|kv| kv.key == key).map_or(0, |kv| str::from_utf8(&kv.value).unwrap().parse().unwrap())
        };
        Self {
            output,
            shards: json["shards"].as_array().unwrap().clone(),
            fixed: read_all(&cluster.client, "key/").await,
            counters: (0..WRITERS).map(|writer| keys_of(writer).map(value)).collect(),
            sequencer: sequencer_at([cluster.nodes[&1].address()]).await,
        }
    }

    fn shard_with(&self, key: &[u8]) -> &Value {
        &self.shards[shard_of(key, SHARDS).index()]
    }
}

fn keys_of(writer: usize) -> [String; KEYS] {
    std::array::from_fn(|key| format!("counter/{writer}/{key}"))
}

/// Sets all keys of a writer to 1, 2 and so on, until a transaction fails.
async fn count(client: Client, writer: usize, acknowledged: Arc<[AtomicU64; WRITERS]>) {
    for number in 1..u64::MAX {
        let success = keys_of(writer).map(|key| put(key, number.to_string())).into();
        if client.txn(TxnRequest { success, ..TxnRequest::default() }).await.is_err() {
            return;
        }
        acknowledged[writer].store(number, Ordering::Relaxed);
    }
}

#[tokio::test]
async fn the_survivors_of_five_nodes_give_what_they_have_and_say_what_is_lost() {
    let addresses: Vec<_> = (0..5).map(|_| address()).collect();
    let peers: Vec<_> = (1..).zip(&addresses).map(|(id, address)| format!("{id}={address}")).collect();
    let (shell, client) = (Shell::new(&addresses), Client::new(&addresses, patient()));
    let flags = format!("--peers {} --shards {SHARDS} --data-dir data", peers.join(","));
    let mut nodes: Vec<_> = (1..=5).map(|id| shell.start(&format!("serve --id {id} {flags}"))).collect();
    fill(&client, 300).await;
    // One shard takes several chunks of the file.
    for key in
        (0..999).map(|key| format!("key/large/{key}")).filter(|key| shard_of(key.as_bytes(), SHARDS).0 == 0).take(3)
    {
        client.put(key, vec![7; 600_000]).await.unwrap();
    }
    let (fixed, sequencer) = (read_all(&client, "key/").await, sequencer_at([addresses[0].as_str()]).await);
    shell.healthy().await;
    let placement = placement_with(&client, |_| true).await.shards;
    assert_has(&shell.run("kv snapshot save running --from data", 74).await, "node-1 is in use");

    let acknowledged = Arc::new([const { AtomicU64::new(0) }; WRITERS]);
    let load: JoinSet<_> = (0..WRITERS).map(|writer| count(client.clone(), writer, acknowledged.clone())).collect();
    wait_until(async || acknowledged.iter().all(|number| number.load(Ordering::Relaxed) >= 20)).await;
    kill_all(&mut nodes[3..]).await;
    wait_until(async || {
        let mut backup = shell.start("kv snapshot save online --timeout 2s");
        backup.exit().await != Some(0) && backup.output().contains("kv snapshot save FILE --from DIR")
    })
    .await;
    kill_all(&mut nodes[..3]).await;
    drop(load);
    let acknowledged = acknowledged.each_ref().map(|number| number.load(Ordering::Relaxed));
    let before = changes(&shell.path("data"));

    let all = Restored::from(&shell, "all", &["data"], false).await;
    assert!(all.fixed == fixed && all.sequencer > sequencer);
    assert!(!all.output.to_lowercase().contains("warning"), "{}", all.output);
    for (values, last) in all.counters.iter().zip(acknowledged) {
        assert!(*values == [last; KEYS] || *values == [last + 1; KEYS], "{values:?} after {last}");
    }

    let three = Restored::from(&shell, "three", &["data/node-1", "data/node-2", "data/node-3"], false).await;
    assert!(three.fixed == fixed && three.sequencer > sequencer);
    assert_has(&three.output, "these shards may lack recent writes");
    for (shard, placed) in three.shards.iter().zip(&placement) {
        let has_majority = placed.replicas.iter().filter(|node| node.0 <= 3).count() >= 2;
        assert_eq!(shard["state"], if has_majority { "complete" } else { "may lack recent writes" });
    }
    for (writer, last) in acknowledged.into_iter().enumerate() {
        for (key, value) in keys_of(writer).into_iter().zip(three.counters[writer]) {
            let shard = three.shard_with(key.as_bytes());
            let is_doubtful = shard["doubtful_writes"].as_array().unwrap().iter().any(|range| range["key"] == key);
            assert!(value <= last + 1 && (value >= last || is_doubtful || shard["state"] != "complete"), "{key}");
        }
    }

    let one = Restored::from(&shell, "one", &["data/node-1"], true).await;
    let kept = fixed.iter().filter(|kv| one.shard_with(&kv.key)["state"] != "missing");
    assert!(one.fixed.iter().eq(kept) && one.sequencer > sequencer);
    let lost = (0..SHARDS).zip(&placement).filter(|(_, placed)| placed.replicas.iter().all(|node| node.0 != 1));
    let lost: Vec<_> = lost.map(|(shard, _)| shard.to_string()).collect();
    let refusal = shell.run("kv snapshot save text --from data/node-1", 2).await;
    assert_has(&refusal, &format!("would lack all keys of {} of {SHARDS} shards: {}\n", lost.len(), lost.join(", ")));
    assert!(refusal.contains("has survived: 2, 3, 4, 5") && !shell.path("text").exists());
    let text = shell.kv("snapshot save text --from data/node-1 --accept-missing-shards").await;
    assert_has(&text, &format!("but LACKS {} of {SHARDS} shards", lost.len()));
    assert_has(&text, &format!("LACKS ALL KEYS OF {} OF {SHARDS} SHARDS: {}\n", lost.len(), lost.join(", ")));
    assert_has(&text, "nodes that has survived: 2, 3, 4, 5");

    let warning = format!("text LACKS ALL KEYS OF {} OF {SHARDS} SHARDS: {}\n", lost.len(), lost.join(", "));
    let status = shell.kv("snapshot status text").await;
    assert_has(&status, &format!("but LACKS {} of {SHARDS} shards", lost.len()));
    assert_has(&status, &warning);
    let json = shell.kv("snapshot status text --format json").await;
    assert_has(&json, &format!(r#""missing_shards":[{}]"#, lost.join(",")));
    assert!(!shell.kv("snapshot status three").await.contains("LACKS"));
    let serve = format!("serve --id 1 --peers 1={} --data-dir new --init --restore text --log-level off", address());
    assert_has(&shell.run(&serve, 2).await, "accept their loss with --accept-missing-shards");
    assert!(!shell.path("new").exists());
    assert_has(&shell.run(&format!("{serve} --accept-missing-shards"), 0).await, &warning);
    assert_eq!(changes(&shell.path("data")), before);
}

#[tokio::test]
async fn a_directory_that_a_survivor_proves_outdated_counts_for_no_majority() {
    let addresses = [address(), address(), address()];
    let shell = Shell::new(&addresses);
    let peers = format!("1={},2={},3={}", addresses[0], addresses[1], addresses[2]);
    let serve = |id, directory| format!("serve --id {id} --peers {peers} --shards 2 --data-dir {directory}");
    for copy in ["earlier", "latest"] {
        let mut nodes = [1, 2, 3].map(|id| shell.start(&serve(id, "data")));
        shell.kv(&format!("put {copy} 1")).await;
        shell.healthy().await;
        // Node 1 stops last, and stores what it has seen of the others.
        for node in nodes.iter_mut().rev() {
            node.stop(Signal::TERM).await;
        }
        let mut cp = std::process::Command::new("cp");
        assert!(cp.args(["-R", "data", copy]).current_dir(shell.directory.path()).status().unwrap().success());
    }
    shell.prepare(&serve(2, "again"));

    for (second, is_outdated) in [("latest", false), ("earlier", true), ("again", true)] {
        let from = format!("--from data/node-1 --from {second}/node-2 --copy-is-current");
        let output = shell.kv(&format!("snapshot save with-{second} {from}")).await;
        assert_eq!(output.contains("node-2 is outdated"), is_outdated, "{output}");
        assert_eq!(output.contains("these shards may lack recent writes"), is_outdated, "{output}");
    }
}

const SHARDS: u16 = 16;
const WRITERS: usize = 8;
/// The number of keys in each transaction.
const KEYS: usize = 4;
