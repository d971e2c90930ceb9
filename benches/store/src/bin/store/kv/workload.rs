//! The requests of the clients. Each key belongs to one client at a time, so the result of every get is known.

use super::Store;
use crate::load::{self, Client};
use crate::results::Sample;
use anyhow::{Context, Result, ensure};
use proofmark_impl::replicated::Bytes;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub enum Operation {
    Put,
    Get,
}

/// The connections to a cluster, and its expected contents.
pub struct Workload<S> {
    connections: Vec<S>,
    /// Number of puts of each key.
    versions: Arc<[AtomicU64]>,
}

impl<S: Store> Workload<S> {
    /// Connects to a node of an empty cluster, and creates all keys.
    pub async fn prepare(node: SocketAddr, connections: usize) -> Result<Self> {
        let mut workload = Self { connections: Vec::new(), versions: (0..KEYS).map(|_| AtomicU64::new(0)).collect() };
        workload.connect(node, connections).await?;
        workload.visit_all_keys(Operation::Put).await?;
        Ok(workload)
    }

    /// Replaces the connections.
    pub async fn connect(&mut self, node: SocketAddr, connections: usize) -> Result<()> {
        self.connections.clear();
        for _ in 0..connections {
            self.connections.push(S::connect(node).await?);
        }
        Ok(())
    }

    /// Applies an operation to random keys for some time.
    pub async fn run(&self, operation: Operation, clients: u16, duration: Duration) -> Result<Sample> {
        load::run(self.workers(operation, clients), duration).await
    }

    /// Applies an operation to each key once.
    pub async fn visit_all_keys(&self, operation: Operation) -> Result<()> {
        let tasks = self.workers(operation, FILLING_CLIENTS).map(|mut worker| async move {
            while let Some(key) = worker.keys.pop() {
                worker.apply(key).await?;
            }
            Ok(())
        });
        load::join(tasks.collect(), Duration::ZERO).await.map(drop)
    }

    fn workers(&self, operation: Operation, clients: u16) -> impl Iterator<Item = Worker<S>> {
        (0..clients).zip(self.connections.iter().cycle()).map(move |(index, connection)| Worker {
            connection: connection.clone(),
            operation,
            keys: (index..KEYS).step_by(clients.into()).collect(),
            random: fastrand::Rng::with_seed(index.into()),
            versions: self.versions.clone(),
        })
    }
}

struct Worker<S> {
    connection: S,
    operation: Operation,
    keys: Vec<u16>,
    random: fastrand::Rng,
    versions: Arc<[AtomicU64]>,
}

impl<S: Store> Worker<S> {
    async fn apply(&mut self, key: u16) -> Result<()> {
        let (name, puts) = (Bytes::from(format!("key/{key:04}")), &self.versions[usize::from(key)]);
        if self.operation == Operation::Put {
            return self.connection.put(name, value(key, puts.fetch_add(1, Relaxed) + 1)).await;
        }
        let (version, found) = self.connection.get(name).await?.with_context(|| format!("key {key} is missing"))?;
        let puts = puts.load(Relaxed);
        ensure!(version == puts, "key {key} has version {version} after {puts} puts");
        ensure!(found == value(key, version), "key {key} has a wrong value");
        Ok(())
    }
}

impl<S: Store> Client for Worker<S> {
    async fn call(&mut self) -> Result<()> {
        let key = self.keys[self.random.usize(..self.keys.len())];
        self.apply(key).await
    }
}

fn value(key: u16, version: u64) -> Bytes {
    let mut bytes = vec![0; VALUE_BYTES];
    fastrand::Rng::with_seed(version * u64::from(KEYS) + u64::from(key)).fill(&mut bytes);
    bytes.into()
}

pub const KEYS: u16 = 4_096;
/// Number of clients that create the keys, and that read them back.
pub const FILLING_CLIENTS: u16 = 64;
const VALUE_BYTES: usize = 256;
