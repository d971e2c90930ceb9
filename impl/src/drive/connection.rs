//! A client's connection to one node.

use super::handle::command_bytes;
use super::wire::{Wire, invalid};
use super::{Answer, ClusterId, Hello, Tls, Welcome};
use crate::replicated::Schema;
use parking_lot::Mutex;
use proofmark_core::Part;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::sync::{mpsc, oneshot};

/// A connection for commands of type `C` with results of type `O`. Concurrent calls share it. It repeats nothing.
pub struct Connection<C, O> {
    welcome: Welcome,
    expiry: Option<SystemTime>,
    queue: mpsc::Sender<(u64, C)>,
    calls: Arc<Mutex<Calls<O>>>,
}

struct Calls<O> {
    last: u64,
    waiting: BTreeMap<u64, oneshot::Sender<Answer<O>>>,
    /// The reason why the connection has ended.
    error: Option<String>,
}

impl<C: Part, O: Part> Connection<C, O> {
    /// Connects to the node at `host:port`, which must belong to `cluster` if that is given.
    ///
    /// # Errors
    /// If the node cannot be reached or rejects the client, or if `C` or `O` do not [fit](crate::replicated::Schema)
    /// the node's types.
    pub async fn open(address: &str, tls: Option<&Tls>, cluster: Option<ClusterId>) -> io::Result<Self> {
        Self::open_checked(Hello::new(cluster, None), address, tls).await
    }

    /// Like [`open`](Self::open), but may use the room that a node reserves for operators and for other members.
    ///
    /// # Errors
    /// Fails in the same cases as [`open`](Self::open).
    pub async fn open_as_operator(address: &str, tls: Option<&Tls>, cluster: Option<ClusterId>) -> io::Result<Self> {
        Self::open_checked(Hello::of_operator(cluster), address, tls).await
    }

    /// Connects without comparing types. Those of the store are fixed by the version of the protocol.
    #[cfg(feature = "kv")]
    pub(crate) async fn open_with(hello: Hello, address: &str, tls: Option<&Tls>) -> io::Result<Self> {
        let (wire, welcome) = Box::pin(hello.connect(address, tls)).await?;
        Ok(Self::start(wire, welcome))
    }

    async fn open_checked(hello: Hello, address: &str, tls: Option<&Tls>) -> io::Result<Self> {
        let (wire, welcome) = Box::pin(hello.connect(address, tls)).await?;
        if let Some(Err(change)) = wire.schema.as_deref().map(Schema::check_client::<C, O>) {
            return Err(invalid(format!(
                "the node at {address} has other types than this client: {change}; give it the node's types"
            )));
        }
        Ok(Self::start(wire, welcome))
    }

    fn start(wire: Wire, welcome: Welcome) -> Self {
        let expiry = wire.expiry;
        let (queue, commands) = mpsc::channel(QUEUE);
        let calls = Arc::new(Mutex::new(Calls { last: 0, waiting: BTreeMap::new(), error: None }));
        tokio::spawn(exchange(wire, commands, calls.clone()));
        Self { welcome, expiry, queue, calls }
    }

    /// Returns the node's answer to the handshake.
    pub fn welcome(&self) -> &Welcome {
        &self.welcome
    }

    /// Returns the time at which the node's certificate, or an intermediate one, expires. It is `None` without TLS.
    pub fn certificate_expiry(&self) -> Option<SystemTime> {
        self.expiry
    }

    /// Returns whether the connection has ended.
    pub fn is_closed(&self) -> bool {
        self.queue.is_closed()
    }

    /// Sends a command, and waits for the answer without a time limit.
    ///
    /// # Errors
    /// If the connection ends. The command may still take effect.
    pub async fn call(&self, command: C) -> io::Result<Answer<O>> {
        if let Err(too_large) = command_bytes(&command) {
            return Ok(Err(too_large.into()));
        }
        let (sender, answer) = oneshot::channel();
        if let Ok(place) = self.queue.reserve().await
            && let Calls { last, waiting, error: None } = &mut *self.calls.lock()
        {
            *last += 1;
            waiting.insert(*last, sender);
            place.send((*last, command));
        } else {
            drop(sender);
        }
        answer.await.map_err(|_| io::Error::other(self.calls.lock().error.clone().unwrap_or_default()))
    }
}

async fn exchange<C: Part, O: Part>(wire: Wire, mut commands: mpsc::Receiver<(u64, C)>, calls: Arc<Mutex<Calls<O>>>) {
    let Wire { mut reader, mut writer, .. } = wire;
    let read = async {
        while let Some((number, answer)) = reader.read::<(u64, _)>(ANSWER_BYTES).await? {
            if let Some(caller) = calls.lock().waiting.remove(&number) {
                let _ = caller.send(answer);
            }
        }
        Ok(())
    };
    let result = tokio::select! {
        biased;
        result = writer.forward(&mut commands) => result,
        result = read => result,
    };
    let mut calls = calls.lock();
    calls.error = Some(result.map_or_else(|error| error.to_string(), |()| "the node closed the connection".to_owned()));
    calls.waiting.clear();
}

/// Exponential backoff with jitter, from 4 ms to 256 ms.
#[derive(Default)]
pub(crate) struct Backoff {
    failures: u32,
}

impl Backoff {
    pub(crate) async fn wait(&mut self) {
        let most = 4 << self.failures;
        self.failures = (self.failures + 1).min(6);
        tokio::time::sleep(Duration::from_millis(fastrand::u64(most / 2..=most))).await;
    }
}

/// The number of commands that can wait to be sent.
const QUEUE: usize = 1_024;
const ANSWER_BYTES: usize = 256 << 20;
