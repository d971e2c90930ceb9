//! The operators' procedures, on processes under load.

use crate::cluster::{address, assert_has, in_time, patient, wait_until};
use crate::process::{Process, Shell, kill_all};
use proofmark_impl::kv::{Client, KeyRange, Protocol};
use rustix::process::Signal;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::task::{JoinHandle, JoinSet};

/// Clients that count with compare-and-set, and one that watches them. None may see an error, a gap or a repetition.
struct Load {
    client: Client,
    stop: Arc<AtomicBool>,
    writers: JoinSet<u64>,
    watcher: JoinHandle<u64>,
}

impl Load {
    fn start(endpoints: &[String]) -> Self {
        Self::with_watcher_at(endpoints, endpoints)
    }

    fn with_watcher_at(endpoints: &[String], of_watcher: &[String]) -> Self {
        let (client, stop) = (Client::new(endpoints, patient()), Arc::new(AtomicBool::new(false)));
        let writers = (0..4).map(|key| count(client.clone(), key.to_string(), stop.clone())).collect();
        let mut watcher = Client::new(of_watcher, patient()).watch(KeyRange::prefix(""), 2);
        let watcher = tokio::spawn(async move {
            let mut revision = 1;
            loop {
                for event in watcher.next().await.unwrap() {
                    revision += 1;
                    assert_eq!(event.kv().mod_revision, revision);
                    if event.kv().key == "end" {
                        return revision;
                    }
                }
            }
        });
        Self { client, stop, writers, watcher }
    }

    /// Waits until the clients have made progress.
    async fn goes_on(&self) {
        let before = self.client.revision().await.unwrap();
        wait_until(async || self.client.revision().await.unwrap() > before + 20).await;
    }

    async fn finish(self) {
        self.goes_on().await;
        self.stop.store(true, Ordering::Relaxed);
        let writes: u64 = self.writers.join_all().await.iter().sum();
        assert_eq!(self.client.put("end", "").await, Ok(writes + 2));
        assert_eq!(in_time(self.watcher).await.unwrap(), writes + 2);
    }
}

async fn count(client: Client, key: String, stop: Arc<AtomicBool>) -> u64 {
    let mut count = 0;
    while !stop.load(Ordering::Relaxed) {
        let expected = (count > 0).then(|| format!("{count}").into());
        count += 1;
        assert_eq!(client.compare_and_set(key.clone(), expected, format!("{count}")).await, Ok(true));
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    count
}

/// Returns the addresses of three nodes, and the commands that start them.
pub(crate) fn plan(protocol: Protocol) -> ([String; 3], [String; 3]) {
    let [a, b, c] = [address(), address(), address()];
    let commands = [1, 2, 3].map(|id| format!("serve --id {id} --peers 1={a},2={b},3={c} --protocol {protocol}"));
    ([a, b, c], commands)
}

with_each_protocol!(nodes_restart_one_at_a_time, paxos: deep);
async fn nodes_restart_one_at_a_time(protocol: Protocol) {
    let (addresses, commands) = plan(protocol);
    let (shell, load) = (Shell::new(&addresses), Load::start(&addresses));
    let mut nodes = commands.each_ref().map(|command| shell.start(command));
    for (index, node) in nodes.iter_mut().enumerate() {
        shell.healthy().await;
        shell.kv(&format!("move-leader {}", index + 1)).await;
        load.goes_on().await;
        assert_eq!(node.stop(Signal::TERM).await, Some(0));
        load.goes_on().await;
        *node = shell.start(&commands[index]);
    }
    load.finish().await;
}

with_each_protocol!(all_members_are_replaced, paxos: deep);
async fn all_members_are_replaced(protocol: Protocol) {
    let ((old, commands), (new, _)) = (plan(protocol), plan(protocol));
    // A client learns of new members when it connects. The writers follow the leader, but the watcher may keep its
    // first connection until all old members are gone.
    let all = [&old[..], &new].concat();
    let (shell, load) = (Shell::new(&all), Load::with_watcher_at(&old, &all));
    let mut nodes: Vec<Process> = commands.iter().map(|command| shell.start(command)).collect();
    // A member that never starts holds nothing up.
    shell.kv(&format!("member add 9 {}", address())).await;
    let mut joins = Vec::new();
    for (index, address) in new.iter().enumerate() {
        let (old, new) = (index + 1, index + 4);
        let added = shell.kv(&format!("member add {new} {address} --learner")).await;
        joins.push(shell.join(&added).await.to_owned());
        nodes.push(shell.start(&joins[index]));
        shell.kv(&format!("member promote {new}")).await;
        shell.kv(&format!("move-leader {}", old.max(2))).await;
        load.goes_on().await;
        shell.kv(&format!("member remove {old}")).await;
        nodes[index].stop(Signal::KILL).await;
    }
    assert_has(&shell.run("kv status", 1).await, "joining");
    shell.kv("member remove 9").await;
    assert_has(&shell.run(&format!("kv member add 1 {}", old[0]), 3).await, "the ID 1 is taken");
    kill_all(&mut nodes[3..]).await;
    nodes.extend(joins.iter().map(|command| shell.start(command)));
    shell.healthy().await;
    load.finish().await;
}

with_each_protocol!(a_snapshot_is_consistent_and_starts_a_new_cluster, paxos: deep);
async fn a_snapshot_is_consistent_and_starts_a_new_cluster(protocol: Protocol) {
    let (addresses, commands) = plan(protocol);
    let (shell, load) = (Shell::new(&addresses), Load::start(&addresses));
    let mut nodes = commands.each_ref().map(|command| shell.start(command));
    load.goes_on().await;
    let before = load.client.revision().await.unwrap();
    shell.kv("snapshot save backup").await;
    let client = load.client.clone();
    load.finish().await;
    let last = client.member_list().await.unwrap();
    let salvage = format!("kv snapshot save salvaged --from proofmark-data/node-{}", last.log.leader.unwrap());
    shell.run(&salvage, 74).await;
    kill_all(&mut nodes).await;
    assert_has(&shell.run(&salvage, 0).await, &format!("5 keys at revision {}", last.revision));
    assert_has(&shell.run(&format!("{} --restore backup", commands[0]), 2).await, "use another directory");
    let _new = [0, 1].map(|node| shell.start(&format!("{} --restore backup --data-dir new", commands[node])));
    shell.kv("get '' --prefix").await;
    assert_has(&shell.run(&commands[2], 2).await, "start the node with its directory of that cluster");
    assert_has(&shell.run(&format!("{} --data-dir new --init", commands[2]), 2).await, "the same peers and snapshot");
    let client = Client::new(&addresses[..2], patient());
    let all = client.range(KeyRange::prefix("").into()).await.unwrap();
    let saved = all.kvs.iter().map(|kv| kv.mod_revision).max().unwrap();
    assert!(saved >= before && all.revision > last.revision);
    assert_eq!(all.kvs.iter().map(|kv| kv.version).sum::<u64>(), saved - 1);
    assert_eq!(client.compare_and_set("end", None, "").await, Ok(true));
}

with_each_protocol!(a_node_of_an_earlier_cluster_with_the_same_settings_is_rejected, paxos: deep);
async fn a_node_of_an_earlier_cluster_with_the_same_settings_is_rejected(protocol: Protocol) {
    let (addresses, commands) = plan(protocol);
    let shell = Shell::new(&addresses);
    let mut old = commands.each_ref().map(|command| shell.start(&format!("{command} --log-level debug")));
    old[2].prints("wrote a checkpoint").await;
    kill_all(&mut old).await;
    let new = [0, 1].map(|node| shell.start(&format!("{} --data-dir new --log-level debug", commands[node])));
    for node in &new {
        node.prints("wrote a checkpoint").await;
    }
    let survivor = shell.start(&commands[2]);
    survivor.prints("two clusters with the same settings").await;
    shell.kv("put a 1").await;
    assert_has(&shell.run("kv status", 1).await, "has no leader");
}
