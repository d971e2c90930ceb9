//! Addresses of the nodes, and lines of JSON over TCP.

use crate::protocol::Request;
use anyhow::{Context, Result, ensure};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

/// The address of each node, and the ID of the node to which this process belongs.
#[derive(Clone)]
pub struct Cluster {
    pub id: u64,
    pub addresses: BTreeMap<u64, SocketAddr>,
}

impl Cluster {
    pub fn parse(id: &str, addresses: &str) -> Result<Self> {
        let mut cluster = Self { id: id.parse().context("the ID is not a number")?, addresses: BTreeMap::new() };
        for (id, address) in (1..).zip(addresses.split(',')) {
            cluster.addresses.insert(id, address.parse().with_context(|| format!("{address} is not IP:PORT"))?);
        }
        ensure!(cluster.addresses.contains_key(&cluster.id), "there is no address for node {id}");
        Ok(cluster)
    }

    pub fn members<Set: FromIterator<u64>>(&self) -> Set {
        self.addresses.keys().copied().collect()
    }
}

/// A node's connections to the other nodes.
pub struct Peers {
    cluster: Cluster,
    /// The idle connection to each node. A call takes it out, and returns it only with the response read, so a call
    /// that is cancelled leaves no response behind for the next.
    connections: BTreeMap<u64, Mutex<Option<Connection>>>,
}

impl Peers {
    pub fn new(cluster: Cluster) -> Self {
        let connections = cluster.addresses.keys().map(|&id| (id, Mutex::new(None))).collect();
        Self { cluster, connections }
    }

    /// Sends one of the library's messages to a node, and returns its response.
    pub async fn call<Response: DeserializeOwned>(&self, target: u64, rpc: impl Serialize) -> Result<Response> {
        let result = timeout(CALL_TIMEOUT, self.exchange(target, rpc)).await?;
        if result.is_err() {
            // async-raft tries again at once, and would spin while a node is down.
            sleep(PAUSE_AFTER_ERROR).await;
        }
        result
    }

    async fn exchange<Response: DeserializeOwned>(&self, target: u64, rpc: impl Serialize) -> Result<Response> {
        let mut idle = self.connections[&target].lock().await;
        let mut connection = match idle.take() {
            Some(connection) => connection,
            None => Connection::open(self.cluster.addresses[&target]).await?,
        };
        let response = connection.call(Request::Raft(rpc)).await?;
        *idle = Some(connection);
        Ok(response)
    }
}

/// One end of a connection, on which requests and responses alternate.
pub struct Connection(BufReader<TcpStream>);

impl Connection {
    pub fn new(stream: TcpStream) -> Result<Self> {
        stream.set_nodelay(true)?;
        Ok(Self(BufReader::new(stream)))
    }

    pub async fn open(address: SocketAddr) -> Result<Self> {
        Self::new(TcpStream::connect(address).await?)
    }

    pub async fn call<Response: DeserializeOwned>(&mut self, request: Request<impl Serialize>) -> Result<Response> {
        self.send(request).await?;
        self.receive().await
    }

    pub async fn send(&mut self, message: impl Serialize) -> Result<()> {
        let line = serde_json::to_string(&message)? + "\n";
        Ok(self.0.write_all(line.as_bytes()).await?)
    }

    pub async fn receive<Message: DeserializeOwned>(&mut self) -> Result<Message> {
        let mut line = String::new();
        self.0.read_line(&mut line).await?;
        ensure!(line.ends_with('\n'), "the connection was closed");
        Ok(serde_json::from_str(&line)?)
    }
}

/// The libraries limit the time of `AppendEntries` themselves, but not that of `RequestVote`.
const CALL_TIMEOUT: Duration = Duration::from_millis(250);
const PAUSE_AFTER_ERROR: Duration = Duration::from_millis(50);
