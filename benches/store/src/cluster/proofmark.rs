//! Our Raft on the tokio driver.

use super::{ELECTION_MS, HEARTBEAT_MS, Leader, MESSAGE_ENTRIES, SNAPSHOT_EVERY};
use crate::load;
use anyhow::{Result, bail, ensure};
use proofmark_core::{NodeId, Wait};
use proofmark_impl::drive::{Driver, Handle, InProcess, Options, Storage};
use proofmark_impl::raft::{self, Membership, Raft};
use proofmark_impl::replicated::{Config, Proposal, Server, StateMachine};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Clone)]
pub struct Cluster {
    leader: Handle<Node>,
    nodes: BTreeMap<NodeId, Handle<Node>>,
}

type Node = Server<Raft<Proposal<u64>>, Counter>;

impl Leader for Cluster {
    async fn start() -> Result<Self> {
        let (mut drivers, mut nodes) = (Vec::new(), BTreeMap::new());
        for id in IDS {
            let driver = Driver::<Node>::recover(Storage::volatile(id), &config(id), Options::default())?;
            nodes.insert(id, driver.handle());
            drivers.push((id, driver));
        }
        for (node, driver) in drivers {
            tokio::spawn(driver.run(InProcess { node, peers: nodes.clone() }, std::future::pending()));
        }
        let find_leader = async || {
            for node in nodes.values() {
                if node.call(0).await.is_ok() {
                    return Ok(node.clone());
                }
            }
            bail!("no node is the leader")
        };
        Ok(Self { leader: load::retry(find_leader).await?, nodes })
    }

    async fn add(&self, amount: u64) -> Result<u64> {
        Ok(self.leader.call(amount).await?)
    }

    async fn check_replicas(&self, total: u64) -> Result<()> {
        for (id, node) in &self.nodes {
            let value = node.call(READ).await?;
            ensure!(value == total, "node {id} has counted {value} of {total} commands");
        }
        Ok(())
    }
}

fn config(id: NodeId) -> Config<raft::Config> {
    let mut log = raft::Config::new(id, Membership::new(IDS, []));
    let millis = Duration::from_millis;
    log.election = Wait { least: millis(ELECTION_MS.start), most: millis(ELECTION_MS.end) };
    log.heartbeat = Wait::of(millis(HEARTBEAT_MS));
    log.limits.message_entries = MESSAGE_ENTRIES;
    Config { id, log, snapshot_every: SNAPSHOT_EVERY }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Counter(u64);

impl StateMachine for Counter {
    type Command = u64;
    type Output = u64;

    fn apply(&mut self, amount: &u64) -> u64 {
        self.0 += amount;
        self.0
    }

    fn query(&self, command: &u64) -> Option<u64> {
        (*command == READ).then_some(self.0)
    }
}

const IDS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
/// The command that reads the counter of the node that receives it.
const READ: u64 = u64::MAX;
