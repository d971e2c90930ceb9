//! A cluster of the latest release is upgraded one node at a time, while clients of both programs write.

use crate::cluster::{address, assert_has, patient, put, wait_for, wait_until};
use crate::process::{Process, Shell, suggested};
use crate::stored::unpack;
use proofmark_core::NodeId;
use proofmark_impl::kv::*;
use proofmark_test_support::{is_deep, skip};
use rustix::process::Signal;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;
use tokio::process::Command;
use tokio::task::JoinSet;

/// The release that `.ci/build-released-store` builds.
const RELEASE: &str = "f92a1dbb";

/// Three processes, each of the release or of this program.
struct Nodes {
    shell: Shell,
    release: PathBuf,
    addresses: Vec<String>,
    /// The arguments of each node.
    lines: BTreeMap<u16, String>,
    processes: BTreeMap<u16, Process>,
    client: Client,
    /// The number of puts by clients of the release.
    puts_of_release: u64,
}

#[derive(Clone, Copy)]
enum Program {
    Release,
    Current,
}

/// Clients that each put a key of their own again and again, and one new key each time.
struct Load {
    writes: Arc<AtomicU64>,
    stop: Arc<AtomicBool>,
    writers: JoinSet<(usize, u64)>,
}

with_each_protocol!(a_rolling_upgrade_loses_nothing);
/// The cluster takes its first write of version 4 during the upgrade.
async fn a_rolling_upgrade_loses_nothing(protocol: Protocol) {
    let Some(mut nodes) = Nodes::found(&format!("--protocol {protocol}")).await else { return };
    let load = Load::start(&nodes.addresses);
    nodes.check_progress(&load).await;

    // A leader of the release refuses that write once it has not heard from a member for five seconds.
    nodes.stop(1, Signal::TERM).await;
    tokio::time::sleep(Duration::from_secs(6)).await;
    nodes.check_progress(&load).await;
    assert_eq!(nodes.transact().await, Err(Rejection::NotUpgraded(NodeId(1)).into()));
    nodes.run(1, Program::Current);
    nodes.lead(1, &load).await;
    nodes.lead(3, &load).await;

    // A node can go back. After 1,024 entries, its log has a stored commit index.
    nodes.replace(2, Signal::KILL, Program::Current, &load).await;
    for _ in 0..11 {
        load.continues().await;
    }
    nodes.replace(2, Signal::TERM, Program::Release, &load).await;
    nodes.replace(2, Signal::TERM, Program::Current, &load).await;

    // An upgraded leader takes the write while a member is down, and the release can follow and continue.
    nodes.stop(3, Signal::TERM).await;
    nodes.transact().await.unwrap();
    nodes.run(3, Program::Release);
    nodes.lead(3, &load).await;
    nodes.transact().await.unwrap();
    nodes.replace(3, Signal::TERM, Program::Current, &load).await;
    nodes.check_writes(load).await;
}

#[tokio::test]
async fn a_rolling_upgrade_loses_nothing_with_shards() {
    let Some(mut nodes) = Nodes::found("--shards 2").await else { return };
    let load = Load::start(&nodes.addresses);
    for id in 1..=3 {
        nodes.replace(id, Signal::TERM, Program::Current, &load).await;
    }
    nodes.check_writes(load).await;
}

/// The directories have stored the address of their node, so the two protocols take turns.
#[tokio::test]
async fn a_rolling_upgrade_loses_nothing_of_an_older_directory() {
    for name in ["23e537b-raft.tgz", "23e537b-paxos.tgz"] {
        let stored_address = "127.0.0.1:27641".to_owned();
        let Some(mut nodes) = Nodes::new(vec![stored_address.clone(), address(), address()]) else { return };
        wait_until(async || std::net::TcpListener::bind(&stored_address).is_ok()).await;
        unpack(name, nodes.shell.directory.path());
        nodes.lines.insert(1, format!("serve --id 1 --peers 1={stored_address} --data-dir data"));
        nodes.run(1, Program::Release);
        for id in 2..=3 {
            let added = nodes.run_client(&format!("kv member add {id} {}", nodes.addresses[usize::from(id) - 1])).await;
            nodes.lines.insert(id, format!("{} --data-dir data", suggested(&added)));
            nodes.run(id, Program::Release);
        }
        nodes.wait_for_members().await;
        let keys = async |client: &Client| (client.get("colour").await.unwrap(), client.get("leased").await.unwrap());
        let before = keys(&nodes.client).await;
        assert!(before.0.is_some() && before.1.is_some());

        let load = Load::start(&nodes.addresses);
        for id in 1..=3 {
            nodes.replace(id, Signal::TERM, Program::Current, &load).await;
            assert_eq!(keys(&nodes.client).await, before);
        }
        nodes.check_writes(load).await;
    }
}

/// Returns the program of the release, or says why the test does not run.
fn program_of_release() -> Option<PathBuf> {
    let program = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../target/released/{RELEASE}/proofmark-kv"));
    if program.exists() {
        return Some(program);
    }
    let missing = "the store of the release is not built; `.ci/deep upgrade` builds it and runs this test";
    assert!(!is_deep() || std::env::var_os("CI").is_none(), "{missing}");
    skip(missing);
    None
}

impl Nodes {
    fn new(addresses: Vec<String>) -> Option<Self> {
        Some(Self {
            release: program_of_release()?,
            shell: Shell::new(&addresses),
            client: Client::new(&addresses, patient()),
            addresses,
            lines: BTreeMap::new(),
            processes: BTreeMap::new(),
            puts_of_release: 0,
        })
    }

    /// Starts a new cluster of the release.
    async fn found(flags: &str) -> Option<Self> {
        let mut nodes = Self::new(vec![address(), address(), address()])?;
        let peers: Vec<_> = (1..).zip(&nodes.addresses).map(|(id, address)| format!("{id}={address}")).collect();
        for id in 1..=3 {
            nodes.lines.insert(id, format!("serve --id {id} --peers {} --data-dir data {flags}", peers.join(",")));
            nodes.run(id, Program::Release);
        }
        nodes.wait_for_members().await;
        Some(nodes)
    }

    async fn wait_for_members(&self) {
        wait_until(async || {
            let view = self.client.member_list().await.unwrap();
            view.log.voters.len() == 3 && view.members.values().all(|member| member.has_started)
        })
        .await;
    }

    fn run(&mut self, id: u16, program: Program) {
        let process = match program {
            Program::Release => self.shell.start_with(Command::new(&self.release), &self.lines[&id]),
            Program::Current => self.shell.start(&self.lines[&id]),
        };
        self.processes.insert(id, process);
    }

    async fn stop(&mut self, id: u16, signal: Signal) {
        self.processes.get_mut(&id).unwrap().stop(signal).await;
    }

    /// Restarts a node with a program, and makes it the leader.
    async fn replace(&mut self, id: u16, signal: Signal, program: Program, load: &Load) {
        self.stop(id, signal).await;
        self.check_progress(load).await;
        self.run(id, program);
        self.lead(id, load).await;
    }

    async fn lead(&mut self, id: u16, load: &Load) {
        wait_until(async || self.client.move_leader(NodeId(id)).await.is_ok()).await;
        self.check_progress(load).await;
    }

    /// Requires that the clients of both programs can write.
    async fn check_progress(&mut self, load: &Load) {
        self.run_client("kv --timeout 40s put of-release yes").await;
        self.puts_of_release += 1;
        load.continues().await;
    }

    /// Runs a command of the release, and returns its output.
    async fn run_client(&self, line: &str) -> String {
        let mut client = self.shell.start_with(Command::new(&self.release), line);
        assert_eq!(client.exit().await, Some(0), "{line}: {}", client.output());
        client.output()
    }

    /// Sends a write of version 4. An election can leave its outcome unknown.
    async fn transact(&self) -> Result<(), ClientError> {
        let put = PutRequest { key: "upgraded".into(), value: "yes".into(), lease: 0 };
        wait_for(async || match self.client.transact(Op::Put(put.clone().into()).into()).await {
            Err(ClientError::Unknown(_)) => None,
            result => Some(result.map(drop)),
        })
        .await
    }

    /// Ends the load, and requires that each acknowledged write has taken effect once, whichever node leads.
    async fn check_writes(&self, load: Load) {
        let written = load.finish().await;
        for id in 1..=3 {
            wait_until(async || self.client.move_leader(NodeId(id)).await.is_ok()).await;
            let version = async |key: String| self.client.get(key).await.unwrap().unwrap().version;
            assert_eq!(version("of-release".to_owned()).await, self.puts_of_release, "node {id}");
            for &(writer, writes) in &written {
                assert_eq!(version(format!("latest/{writer}")).await, writes, "writer {writer} at node {id}");
                let count = self.run_client(&format!("kv --timeout 40s get all/{writer}/ --prefix --count")).await;
                assert_eq!(count.trim(), writes.to_string(), "writer {writer} at node {id}");
            }
        }
        assert_has(&self.run_client("lock --timeout 40s job -- echo held").await, "held");
    }
}

impl Load {
    fn start(addresses: &[String]) -> Self {
        let mut load = Self { writes: Arc::default(), stop: Arc::default(), writers: JoinSet::new() };
        for writer in 0..4 {
            let (client, total, stop) = (Client::new(addresses, patient()), load.writes.clone(), load.stop.clone());
            load.writers.spawn(async move {
                let mut writes = 0;
                while !stop.load(Ordering::Relaxed) {
                    let success = vec![put(format!("latest/{writer}"), ""), put(format!("all/{writer}/{writes}"), "")];
                    client.txn(TxnRequest { success, ..TxnRequest::default() }).await.unwrap();
                    writes += 1;
                    total.fetch_add(1, Ordering::Relaxed);
                    // This bounds the number of keys on a fast machine.
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
                (writer, writes)
            });
        }
        load
    }

    async fn continues(&self) {
        let before = self.writes.load(Ordering::Relaxed);
        wait_until(async || self.writes.load(Ordering::Relaxed) >= before + 100).await;
    }

    /// Returns the number of acknowledged writes of each writer.
    async fn finish(self) -> Vec<(usize, u64)> {
        self.stop.store(true, Ordering::Relaxed);
        self.writers.join_all().await
    }
}
