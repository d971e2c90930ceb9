//! Our Raft and our Multi-Paxos on the tokio driver.

use super::{ELECTION_MS, HEARTBEAT_MS, Leader, MESSAGE_ENTRIES, SNAPSHOT_EVERY};
use crate::load;
use anyhow::{Result, bail, ensure};
use proofmark_core::{NodeId, Wait};
use proofmark_impl::drive::{Driver, Handle, InProcess, Observer, Options, Storage};
use proofmark_impl::paxos::{self, Members, Paxos};
use proofmark_impl::raft::{self, Membership, Raft};
use proofmark_impl::replicated::{Config, Proposal, ReplicatedLog, Server, StateMachine};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

#[derive(Clone)]
pub struct Cluster<L: Log> {
    leader: Handle<Node<L>>,
    counters: [Arc<Published>; 3],
}

/// A replicated log with the settings of this suite.
pub trait Log: ReplicatedLog<Proposal<u64>> {
    fn configure(id: NodeId) -> Self::Config;
}

type Node<L> = Server<L, Counter>;

/// The counter of a node after its last step. Followers of Multi-Paxos answer no reads.
#[derive(Default)]
#[repr(align(128))]
struct Published(AtomicU64);

impl<L: Log> Leader for Cluster<L> {
    async fn start() -> Result<Self> {
        let (mut drivers, mut nodes, counters) = (Vec::new(), BTreeMap::new(), <[Arc<Published>; 3]>::default());
        for (id, counter) in IDS.into_iter().zip(counters.clone()) {
            let config = Config { id, log: L::configure(id), snapshot_every: SNAPSHOT_EVERY };
            let driver =
                Driver::<Node<L>>::recover_observed(Storage::volatile(id), &config, Options::default(), Some(counter))?;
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
        Ok(Self { leader: load::retry(find_leader).await?, counters })
    }

    async fn add(&self, amount: u64) -> Result<u64> {
        Ok(self.leader.call(amount).await?)
    }

    async fn check_replicas(&self, total: u64) -> Result<()> {
        for (id, counter) in IDS.iter().zip(&self.counters) {
            let value = counter.0.load(Ordering::Relaxed);
            ensure!(value == total, "node {id} has counted {value} of {total} commands");
        }
        Ok(())
    }
}

impl Log for Raft<Proposal<u64>> {
    fn configure(id: NodeId) -> Self::Config {
        let mut config = raft::Config::new(id, Membership::new(IDS, []));
        (config.election, config.heartbeat, config.limits.message_entries) = (ELECTION, HEARTBEAT, MESSAGE_ENTRIES);
        config
    }
}

impl Log for Paxos<Proposal<u64>> {
    fn configure(id: NodeId) -> Self::Config {
        let mut config = paxos::Config::new(id, Members::new(IDS, []));
        (config.election, config.heartbeat, config.limits.message_entries) = (ELECTION, HEARTBEAT, MESSAGE_ENTRIES);
        config
    }
}

impl<L: Log> Observer<Node<L>> for Published {
    fn stepped(&self, node: &Node<L>) {
        self.0.store(node.machine().0, Ordering::Relaxed);
    }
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
}

const IDS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const ELECTION: Wait =
    Wait { least: Duration::from_millis(ELECTION_MS.start), most: Duration::from_millis(ELECTION_MS.end) };
const HEARTBEAT: Wait = Wait::of(Duration::from_millis(HEARTBEAT_MS));
