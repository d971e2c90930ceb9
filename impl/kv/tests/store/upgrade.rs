//! A cluster of a release is upgraded one node at a time, while clients write.

use crate::cluster::{address, assert_has, patient, wait_for, wait_until};
use crate::process::{Process, Shell};
use proofmark_core::NodeId;
use proofmark_impl::kv::*;
use proofmark_test_support::{is_deep, skip};
use rustix::process::Signal;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use tokio::process::Command;
use tokio::task::JoinSet;

/// Three processes, each of the release or of this program.
struct Nodes {
    shell: Shell,
    released: PathBuf,
    protocol: Protocol,
    addresses: Vec<String>,
    processes: BTreeMap<u16, Process>,
    client: Client,
}

/// Clients that each put a key of their own again and again, and one new key each time.
struct Load {
    writes: Arc<AtomicU64>,
    stop: Arc<AtomicBool>,
    writers: JoinSet<(usize, u64)>,
}

with_each_protocol!(a_rolling_upgrade_loses_nothing);
async fn a_rolling_upgrade_loses_nothing(protocol: Protocol) {
    upgrade(protocol, "23e537b", false).await;
}

with_each_protocol!(a_rolling_upgrade_loses_nothing_from_d6af6282);
async fn a_rolling_upgrade_loses_nothing_from_d6af6282(protocol: Protocol) {
    upgrade(protocol, "d6af6282", true).await;
}

async fn upgrade(protocol: Protocol, release: &str, has_version_4: bool) {
    let Some(released) = released_program(release) else { return };
    let first_use = |old_node| {
        if has_version_4 { Ok(()) } else { Err(Rejection::NotUpgraded(NodeId(old_node)).into()) }
    };
    let mut nodes = Nodes::start(released, protocol).await;
    let load = Load::start(&nodes.addresses);
    load.continues().await;
    for id in 1..=3 {
        nodes.stop(id, if id == 2 { Signal::KILL } else { Signal::TERM }).await;
        load.continues().await;
        if id == 3 {
            nodes.expect_first_use(first_use(3)).await;
        }
        nodes.run(id, false);
        nodes.lead(id).await;
        load.continues().await;
        if id < 3 {
            nodes.expect_first_use(first_use(id + 1)).await;
            // A node of the release can still lead the upgraded ones.
            nodes.lead(3).await;
            load.continues().await;
        }
        if id == 2 {
            // A node can go back until a version is used that its release lacks. After 1,024 entries, its log has a
            // stored commit index, and node 1 knows its directory.
            for _ in 0..11 {
                load.continues().await;
            }
            for is_released in [true, false] {
                nodes.stop(2, Signal::TERM).await;
                nodes.run(2, is_released);
                nodes.lead(2).await;
                load.continues().await;
            }
        }
    }
    nodes.expect_first_use(Ok(())).await;
    // From now on, a member that is down holds nothing up.
    nodes.stop(3, Signal::KILL).await;
    nodes.use_version_4().await.unwrap();
    nodes.run(3, false);
    load.continues().await;

    let written = load.finish().await;
    for id in 1..=3 {
        nodes.lead(id).await;
        for &(writer, writes) in &written {
            let latest = nodes.client.get(format!("latest/{writer}")).await.unwrap().unwrap();
            let all = RangeOp::from(KeyRange::prefix(format!("all/{writer}/")));
            let results = nodes.client.transact(Op::Range(all).into()).await.unwrap().results;
            let [OpResult::Keys(all)] = &results[..] else { panic!("{results:?}") };
            assert_eq!((latest.version, all.count), (writes, writes), "writer {writer} at node {id}");
        }
    }
    let mut released = nodes.shell.start_with(Command::new(&nodes.released), "kv --timeout 40s get upgraded");
    assert_eq!(released.exit().await, Some(0), "{}", released.output());
    assert_has(&released.output(), "yes");
}

/// Returns the program of the release, or says why the test does not run.
fn released_program(release: &str) -> Option<PathBuf> {
    let program = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../target/released/{release}/proofmark-kv"));
    if program.exists() {
        return Some(program);
    }
    let missing = "the store of the release is not built; `.ci/deep upgrade` builds it and runs this test";
    assert!(!is_deep() || std::env::var_os("CI").is_none(), "{missing}");
    skip(missing);
    None
}

impl Nodes {
    async fn start(released: PathBuf, protocol: Protocol) -> Self {
        let addresses = vec![address(), address(), address()];
        let (shell, client) = (Shell::new(&addresses), Client::new(&addresses, patient()));
        let mut nodes = Self { shell, released, protocol, addresses, processes: BTreeMap::new(), client };
        (1..=3).for_each(|id| nodes.run(id, true));
        let have_started = |view: StatusResponse| view.members.values().filter(|member| member.has_started).count();
        wait_until(async || have_started(nodes.client.member_list().await.unwrap()) == 3).await;
        nodes
    }

    fn run(&mut self, id: u16, is_released: bool) {
        let peers: Vec<_> = (1..).zip(&self.addresses).map(|(id, address)| format!("{id}={address}")).collect();
        let line = format!("serve --id {id} --peers {} --protocol {} --data-dir data", peers.join(","), self.protocol);
        let process = if is_released {
            self.shell.start_with(Command::new(&self.released), &line)
        } else {
            self.shell.start(&line)
        };
        self.processes.insert(id, process);
    }

    async fn stop(&mut self, id: u16, signal: Signal) {
        self.processes.get_mut(&id).unwrap().stop(signal).await;
    }

    async fn lead(&self, id: u16) {
        wait_until(async || self.client.move_leader(NodeId(id)).await.is_ok()).await;
    }

    /// Requires this answer to the first write of version 4. A leader that has just restarted needs only one peer to be
    /// elected, so it rightly refuses because of the other until that one has connected again.
    async fn expect_first_use(&self, expected: Result<(), ClientError>) {
        let answer = wait_for(async || {
            let answer = self.use_version_4().await;
            let is_refused = matches!(answer, Err(ClientError::Rejected(Rejection::NotUpgraded(_))));
            (answer == expected || !is_refused).then_some(answer)
        });
        assert_eq!(answer.await, expected);
    }

    /// Sends a write of version 4. An election can leave its outcome unknown.
    async fn use_version_4(&self) -> Result<(), ClientError> {
        let put = PutRequest { key: "upgraded".into(), value: "yes".into(), lease: 0 };
        wait_for(async || match self.client.transact(Op::Put(put.clone().into()).into()).await {
            Err(ClientError::Unknown(_)) => None,
            result => Some(result.map(drop)),
        })
        .await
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
                    let put = |key: String| RequestOp::Put(PutRequest { key: key.into(), ..PutRequest::default() });
                    let success = vec![put(format!("latest/{writer}")), put(format!("all/{writer}/{writes}"))];
                    client.txn(TxnRequest { success, ..TxnRequest::default() }).await.unwrap();
                    writes += 1;
                    total.fetch_add(1, Ordering::Relaxed);
                    // This bounds the number of keys on a fast machine.
                    tokio::time::sleep(std::time::Duration::from_millis(5)).await;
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
