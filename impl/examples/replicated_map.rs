//! A map on three servers, with TCP and real disks. One server loses its disk, and a new one replaces it.
//! `docs/libraries/raft.md` and `docs/libraries/paxos.md` explain it.
//!
//! `cargo run -p proofmark-impl --features drive --example replicated_map -- raft`

use proofmark_core::NodeId;
use proofmark_impl::drive::{
    self, AdminError, ClusterId, Driver, Handle, Identity, Options, Refusal, Storage, Tcp, TcpOptions,
};
use proofmark_impl::paxos::{self, Paxos};
use proofmark_impl::raft::{self, Raft};
use proofmark_impl::replicated::{Config, Entry, Node, ReplicatedLog, StateMachine};
use proofmark_impl::wal;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::error::Error;
use std::io::Write;
use std::path::Path;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Map(BTreeMap<String, String>);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Command {
    Get(String),
    Put(String, String),
}

impl StateMachine for Map {
    type Command = Command;
    type Output = Option<String>;

    fn apply(&mut self, command: &Command) -> Option<String> {
        match command {
            Command::Get(key) => self.0.get(key).cloned(),
            Command::Put(key, value) => self.0.insert(key.clone(), value.clone()),
        }
    }

    fn query(&self, command: &Command) -> Option<Option<String>> {
        if let Command::Get(key) = command { Some(self.0.get(key).cloned()) } else { None }
    }
}

/// The parts of the program that depend on the consensus protocol. Yours needs only one of the two.
trait Protocol: ReplicatedLog<Entry<Command>> {
    const NAME: &str;

    fn configure(id: NodeId, founders: &Addresses) -> Self::Config;
}

impl Protocol for Raft<Entry<Command>> {
    const NAME: &str = "raft";

    fn configure(id: NodeId, founders: &Addresses) -> raft::Config {
        raft::Config::new(id, raft::Membership::new(founders.keys().copied(), []))
    }
}

impl Protocol for Paxos<Entry<Command>> {
    const NAME: &str = "paxos";

    fn configure(id: NodeId, founders: &Addresses) -> paxos::Config {
        paxos::Config::new(id, paxos::Members::new(founders.keys().copied(), []))
    }
}

type Addresses = BTreeMap<NodeId, String>;
type Result<T, E = Box<dyn Error>> = std::result::Result<T, E>;

/// A server that is running.
struct Running<L: Protocol> {
    handle: Handle<Node<L, Map>>,
    stop: oneshot::Sender<()>,
    task: JoinHandle<Result<(), drive::Error>>,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    match std::env::args().nth(1).as_deref() {
        Some("raft") => run::<Raft<_>>(&mut std::io::stdout()).await,
        Some("paxos") => run::<Paxos<_>>(&mut std::io::stdout()).await,
        _ => Err("give `raft` or `paxos` as the argument".into()),
    }
}

async fn run<L: Protocol>(out: &mut impl Write) -> Result<()> {
    let data = tempfile::tempdir()?;
    let directory = |id: NodeId| data.path().join(id.to_string());
    let mut listeners = Vec::new();
    let mut founders = Addresses::new();
    for id in [1, 2, 3].map(NodeId) {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        founders.insert(id, listener.local_addr()?.to_string());
        listeners.push((id, listener));
    }
    let cluster = ClusterId::random();
    let mut servers = Vec::new();
    for (id, listener) in listeners {
        prepare::<L>(cluster, id, &founders, &directory(id))?;
        servers.push(start::<L>(id, listener, &directory(id))?);
    }

    call(&servers, Command::Put("colour".into(), "green".into())).await?;
    writeln!(out, "the colour is stored on {}", L::NAME)?;

    let lost = servers.remove(2);
    stop(lost).await?;
    std::fs::remove_dir_all(directory(NodeId(3)))?;
    writeln!(out, "node 3 has lost its disk")?;

    administer(&servers, async |leader| leader.remove_member(NodeId(3)).await).await?;
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?.to_string();
    prepare::<L>(cluster, NodeId(4), &Addresses::new(), &directory(NodeId(4)))?;
    servers.push(start(NodeId(4), listener, &directory(NodeId(4)))?);
    administer(&servers, async |leader| leader.add_voter(NodeId(4), &address).await).await?;

    administer(&servers, async |leader| leader.transfer_leadership(NodeId(4)).await).await?;
    let status = servers[2].handle.status().await.ok_or("node 4 has stopped")?;
    let voters: Vec<_> = status.log.voters.iter().map(NodeId::to_string).collect();
    writeln!(out, "node {} has taken over, and the voters are {}", status.id, voters.join(", "))?;
    let colour = call(&servers, Command::Get("colour".into())).await?;
    writeln!(out, "the colour is {}", colour.ok_or("the colour is lost")?)?;

    for server in servers {
        stop(server).await?;
    }
    Ok(())
}

/// Prepares the directory of a new server. One that joins a running cluster has no founders.
fn prepare<L: Protocol>(cluster: ClusterId, id: NodeId, founders: &Addresses, directory: &Path) -> Result<()> {
    let identity = Identity { cluster, node: id, founders: founders.clone(), protocol: L::NAME.into() };
    Storage::create::<L::Record>(directory, wal::Options::default(), &identity, &[])?;
    Ok(())
}

/// Starts a server, or starts it again. It fails if the directory has no data.
fn start<L: Protocol>(id: NodeId, listener: TcpListener, directory: &Path) -> Result<Running<L>> {
    let storage = Storage::open(directory, wal::Options::default())?;
    let identity = storage.identity().clone();
    if identity.node != id || identity.protocol != L::NAME {
        return Err("the directory belongs to another node".into());
    }
    let config = Config { id, log: L::configure(id, &identity.founders), snapshot_every: u64::MAX };
    let driver = Driver::<Node<L, Map>>::recover(storage, &config, Options::default())?;
    let handle = driver.handle();

    let mut addresses = identity.founders.clone();
    addresses.entry(id).or_insert(listener.local_addr()?.to_string());
    let network = Tcp::start(listener, handle.clone(), &identity, TcpOptions::new(addresses));
    let (stop, stopped) = oneshot::channel();
    let task = tokio::spawn(driver.run(network, async { _ = stopped.await }));
    Ok(Running { handle, stop, task })
}

async fn stop<L: Protocol>(server: Running<L>) -> Result<()> {
    drop(server.stop);
    Ok(server.task.await??)
}

/// Asks the servers in turn until one executes the command, which must be safe to repeat.
async fn call<L: Protocol>(servers: &[Running<L>], command: Command) -> Result<Option<String>, Refusal> {
    loop {
        for server in servers {
            match server.handle.call(command.clone()).await {
                Err(Refusal::NotLeader(_) | Refusal::Busy | Refusal::Unknown) => tokio::time::sleep(RETRY).await,
                answer => return answer,
            }
        }
    }
}

/// Asks the servers in turn until the leader has made a change.
async fn administer<L: Protocol>(
    servers: &[Running<L>],
    change: impl AsyncFn(&Handle<Node<L, Map>>) -> Result<(), AdminError>,
) -> Result<(), AdminError> {
    loop {
        for server in servers {
            match change(&server.handle).await {
                Err(error @ (AdminError::Invalid(_) | AdminError::Unsupported)) => return Err(error),
                Err(_) => tokio::time::sleep(RETRY).await,
                Ok(()) => return Ok(()),
            }
        }
    }
}

const RETRY: Duration = Duration::from_millis(20);

#[cfg(test)]
mod tests {
    use super::*;

    async fn compare_output<L: Protocol>(page: &str) {
        let mut output = Vec::new();
        tokio::time::timeout(Duration::from_mins(2), run::<L>(&mut output)).await.expect("the program ends").unwrap();
        let output = String::from_utf8(output).unwrap();
        assert!(page.contains(&format!("```text\n{output}```")), "the page does not show this output:\n{output}");
    }

    #[tokio::test]
    async fn raft_replaces_a_server_as_its_page_says() {
        compare_output::<Raft<_>>(include_str!("../../docs/libraries/raft.md")).await;
    }

    #[tokio::test]
    async fn paxos_replaces_a_server_as_its_page_says() {
        compare_output::<Paxos<_>>(include_str!("../../docs/libraries/paxos.md")).await;
    }
}
