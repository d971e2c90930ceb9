//! The part of a node that is the same for both libraries.

use crate::log::{Entry, Log};
use crate::network::{Cluster, Connection};
use crate::protocol::{Answer, Operation, Request, Status};
use anyhow::{Context, Result, ensure};
use async_trait::async_trait;
use serde::de::DeserializeOwned;
use std::path::Path;
use std::sync::Arc;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// A running instance of one of the libraries.
#[async_trait]
pub trait Library: Sized + Send + Sync + 'static {
    type Entry: Entry;
    type Rpc: DeserializeOwned + Send;
    type Metrics;

    async fn start(cluster: Cluster, log: Arc<Log<Self::Entry>>) -> Result<Self>;
    /// Handles a message from another node, and sends the response.
    async fn handle(&self, rpc: Self::Rpc, connection: &mut Connection) -> Result<()>;
    /// Commits an operation. Returns the index of its entry, or the answer that reports the failure.
    async fn client_write(&self, operation: Operation) -> Result<u64, Answer>;
    /// Runs the library's check that this node still leads, which must precede a read.
    async fn client_read(&self) -> Result<()>;
    fn metrics(&self) -> watch::Receiver<Self::Metrics>;
    fn status(&self) -> Status;
}

/// The way in which a node makes its reads linearizable.
#[derive(Clone, Copy)]
pub enum Reads {
    /// It confirms that it still leads.
    ClientRead,
    /// It commits each read as an entry, like a write.
    Log,
}

/// Runs a node until it is killed, or the library stops.
pub async fn run<L: Library>(cluster: Cluster, file: &Path, reads: Reads) -> Result<()> {
    let log = Arc::new(Log::open(file).with_context(|| format!("cannot open {}", file.display()))?);
    let listener = TcpListener::bind(cluster.addresses[&cluster.id]).await?;
    let library = L::start(cluster, log.clone()).await?;
    let server = Arc::new(Server { library, log, reads });
    tokio::select! {
        result = server.accept(listener) => result,
        result = server.print_changes() => result,
    }
}

struct Server<L: Library> {
    library: L,
    /// Registers are looked up in the log. It takes the place of a state machine, to work around a bug for which there
    /// is no test here: after a change of leader, async-raft omits to apply some committed entries.
    log: Arc<Log<L::Entry>>,
    reads: Reads,
}

impl<L: Library> Server<L> {
    async fn accept(self: &Arc<Self>, listener: TcpListener) -> Result<()> {
        loop {
            let (stream, _) = listener.accept().await?;
            tokio::spawn(self.clone().serve(stream));
        }
    }

    /// Prints a line whenever the node's role or term has changed.
    async fn print_changes(&self) -> Result<()> {
        let mut metrics = self.library.metrics();
        let mut printed = String::new();
        loop {
            let status = self.library.status();
            let change = format!("{} in term {}", status.role, status.term);
            if change != printed {
                let (term, index) = self.log.last();
                println!("{change}; the last entry has term {term} and index {index}");
                printed = change;
            }
            metrics.changed().await.context("the library has stopped")?;
        }
    }

    /// Answers the requests on a connection until the first error, which closes it.
    async fn serve(self: Arc<Self>, stream: TcpStream) -> Result<()> {
        let mut connection = Connection::new(stream)?;
        loop {
            let request: Request<L::Rpc> = connection.receive().await?;
            match request {
                Request::Status => connection.send(self.library.status()).await?,
                Request::Operation(operation) => connection.send(self.perform(operation).await).await?,
                Request::Raft(rpc) => self.library.handle(rpc, &mut connection).await?,
            }
        }
    }

    async fn perform(&self, operation: Operation) -> Answer {
        let index = match (operation, self.reads) {
            (Operation::Read { .. }, Reads::ClientRead) => {
                self.read_index().await.map_err(|error| Answer::Fail { error: error.to_string() })
            }
            _ => self.library.client_write(operation).await,
        };
        let (Operation::Read { key } | Operation::Write { key, .. }) = operation;
        match index {
            Ok(index) => Answer::Ok { value: self.log.value(key, index) },
            Err(answer) => answer,
        }
    }

    /// Returns an index at which a read is linearizable, as in section 8 of the Raft paper.
    ///
    /// The library's part is to hear from a majority. The rest works around two bugs for which there is no test here.
    async fn read_index(&self) -> Result<u64> {
        // Both libraries let a new leader read before it knows which entries are committed.
        let before = self.library.status();
        ensure!(before.is_leader(), "the node is not the leader");
        let is_current = self.log.entry(before.last_applied).is_some_and(|entry| entry.term() == before.term);
        ensure!(is_current, "the leader has not yet committed an entry of its term");

        self.library.client_read().await?;

        // Both count a response with a later term as a confirmation. They also step down then, and on one thread they
        // have done so before this task continues.
        let after = self.library.status();
        ensure!(after.is_leader() && after.term == before.term, "the leader has stepped down");
        Ok(before.last_applied)
    }
}

pub const HEARTBEAT_MS: u64 = 100;
pub const MIN_ELECTION_TIMEOUT_MS: u64 = 250;
pub const MAX_ELECTION_TIMEOUT_MS: u64 = 500;
/// The reason for which a library never calls the methods that make, send and install snapshots.
pub const NO_SNAPSHOTS: &str = "the log never reaches the length for a snapshot";
