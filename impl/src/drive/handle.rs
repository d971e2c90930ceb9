//! The queues of a node, and their limits.

use super::Certificate;
use super::admin::AdminCall;
use super::admission::Admission;
use super::versions::Versions;
use crate::failure_detector;
use crate::replicated::{Service, size};
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

/// Passes commands, messages and the calls of operators to a running node.
#[derive(Clone)]
pub struct Handle<S: Service> {
    calls: mpsc::UnboundedSender<Call<S>>,
    /// The bytes that more calls may take. This is the bound of `calls`.
    budget: Arc<Semaphore>,
    /// The bytes that more unsent answers may take. Slow readers use up only this, so they do not block writes.
    answers: Arc<Semaphore>,
    pub(super) busy: metrics::Counter,
    pub(super) messages: mpsc::Sender<(NodeId, S::Message)>,
    probes: mpsc::Sender<(NodeId, failure_detector::Message)>,
    pub(super) admin: mpsc::Sender<AdminCall>,
    pub(super) gates: Option<Gates<S::Command, S::Output>>,
    pub(super) admission: Arc<Admission>,
    pub(super) versions: Arc<Versions>,
}

/// Checks the commands of one remote client.
pub(crate) trait Gate<C, O>: Send + Sync {
    /// Returns whether the client may use the room that is reserved for operators.
    fn is_operator(&self) -> bool;

    /// Refuses a command, or prepares it for the node.
    fn admit(&self, command: &mut C) -> Result<(), Refusal>;

    /// Prepares an answer for the client.
    fn adapt(&self, answer: &mut Answer<O>);
}

/// Returns the gate for a client with this certificate.
pub(crate) type Gates<C, O> = Arc<dyn Fn(Option<&Certificate>) -> Arc<dyn Gate<C, O>> + Send + Sync>;

/// [`Gate::adapt`] of a connection.
pub(super) type Adapter<O> = Arc<dyn Fn(&mut Answer<O>) + Send + Sync>;

/// The answer of a node to a command.
pub type Answer<O> = Result<O, Refusal>;

/// The reason why a node has no result for a command. Except with `Unknown`, the command does not take effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// The node is overloaded, or a member lacks the version that the command needs. Ask again later.
    #[error("the node is busy")]
    Busy,
    /// The node does not lead. It gives the leader's address, if it knows it.
    #[error("the node is not the leader{}", if .0.is_none() { ", and knows none" } else { "" })]
    NotLeader(Option<String>),
    /// The disk of the leader, or of too many others, is full.
    #[error("a disk is full, so the cluster refuses writes; free some space")]
    NoSpace,
    /// No node accepts this command.
    #[error("{0}")]
    Invalid(String),
    /// The node has stopped, lost the leadership, or has too many unsent answers. The command may take effect.
    #[error("the node has stopped, lost the leadership, or has too many unsent answers")]
    Unknown,
    /// The client's certificate does not allow the command.
    #[error("permission denied: {0}")]
    Denied(String),
}

/// A command that has more than [`COMMAND_BYTES`]. A node refuses it with [`Refusal::Invalid`], since released clients
/// could not decode another variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the request has {bytes} bytes; the limit is {COMMAND_BYTES}")]
pub struct TooLarge {
    /// The size of the encoded command.
    pub bytes: usize,
}

impl From<TooLarge> for Refusal {
    fn from(error: TooLarge) -> Self {
        Self::Invalid(error.to_string())
    }
}

/// The node's ends of the queues.
pub(super) struct Inbox<S: Service> {
    pub(super) calls: mpsc::UnboundedReceiver<Call<S>>,
    pub(super) messages: mpsc::Receiver<(NodeId, S::Message)>,
    pub(super) admin: mpsc::Receiver<AdminCall>,
}

/// A command with its caller.
pub(super) type Call<S> = (<S as Service>::Command, Caller<<S as Service>::Output>);

/// A client that waits for an answer, and its share of the budget.
pub(super) struct Caller<O> {
    route: Route<O>,
    _share: Option<OwnedSemaphorePermit>,
}

/// The way back to a client.
pub(super) enum Route<O> {
    Local(oneshot::Sender<Answer<O>>),
    /// The client's number for the call, and a place in the queue of its connection.
    Remote {
        number: u64,
        place: mpsc::OwnedPermit<Outgoing<O>>,
        room: Arc<Room>,
        adapter: Option<Adapter<O>>,
    },
}

/// The bytes that more unsent answers may take.
pub(super) struct Room {
    connection: Arc<Semaphore>,
    node: Arc<Semaphore>,
}

/// An answer that is not sent yet, with the room that it takes.
#[derive(Serialize)]
pub(super) struct Outgoing<O> {
    number: u64,
    answer: Answer<O>,
    #[serde(skip)]
    _room: Option<[OwnedSemaphorePermit; 2]>,
}

impl<S: Service> Handle<S> {
    pub(super) fn new(budget: usize, probes: mpsc::Sender<(NodeId, failure_detector::Message)>) -> (Self, Inbox<S>) {
        let (calls, messages) = (mpsc::unbounded_channel(), mpsc::channel(MESSAGES));
        let admin = mpsc::channel(ADMIN_CALLS);
        let handle = Self {
            calls: calls.0,
            budget: Arc::new(Semaphore::new(budget.min(Semaphore::MAX_PERMITS))),
            answers: Arc::new(Semaphore::new(NODE_ANSWER_BYTES as usize)),
            busy: metrics::counter!("proofmark_busy_total"),
            messages: messages.0,
            probes,
            admin: admin.0,
            gates: None,
            admission: Arc::default(),
            versions: Arc::default(),
        };
        (handle, Inbox { calls: calls.1, messages: messages.1, admin: admin.1 })
    }

    /// Executes a command at this node.
    ///
    /// # Errors
    /// If the node refuses it or stops.
    pub async fn call(&self, command: S::Command) -> Answer<S::Output> {
        let (sender, answer) = oneshot::channel();
        self.submit(command, Route::Local(sender));
        answer.await.unwrap_or(Err(Refusal::Unknown))
    }

    /// Passes a message of another node on. It is lost if too many wait.
    pub fn deliver(&self, from: NodeId, message: S::Message) {
        let _ = self.messages.try_send((from, message));
    }

    /// Passes a message of another node's failure detector on. It is lost if too many wait, or this node has none.
    pub fn deliver_probe(&self, from: NodeId, message: failure_detector::Message) {
        let _ = self.probes.try_send((from, message));
    }

    /// Returns a handle whose remote clients pass these gates.
    #[cfg(feature = "kv")]
    pub(crate) fn with_gates(self, gates: Option<Gates<S::Command, S::Output>>) -> Self {
        Self { gates, ..self }
    }

    pub(super) fn room_for_connection(&self) -> Room {
        Room { connection: Arc::new(Semaphore::new(CONNECTION_ANSWER_BYTES as usize)), node: self.answers.clone() }
    }

    pub(super) fn submit(&self, command: S::Command, route: Route<S::Output>) {
        match self.admit(&command) {
            // If the node has stopped, the caller learns that from its closed channel or connection.
            Ok(share) => drop(self.calls.send((command, Caller { route, _share: Some(share) }))),
            Err(refusal) => route.refuse(refusal),
        }
    }

    fn admit(&self, command: &S::Command) -> Result<OwnedSemaphorePermit, Refusal> {
        S::validate(command).map_err(Refusal::Invalid)?;
        let bytes = command_bytes(command)? + CALL_BYTES;
        self.budget.clone().try_acquire_many_owned(bytes as u32).map_err(|_| {
            self.busy.increment(1);
            Refusal::Busy
        })
    }
}

impl<O: Serialize> Route<O> {
    pub(super) fn refuse(self, refusal: Refusal) {
        Caller { route: self, _share: None }.answer(Err(refusal));
    }
}

impl<O: Serialize> Caller<O> {
    pub(super) fn answer(self, mut answer: Answer<O>) {
        match self.route {
            Route::Local(sender) => drop(sender.send(answer)),
            Route::Remote { number, place, room, adapter } => {
                if let Some(adapt) = adapter {
                    adapt(&mut answer);
                }
                let bytes = size(&answer);
                let (answer, taken) = match (bytes > SMALL_ANSWER_BYTES).then(|| room.take(bytes)) {
                    Some(None) => (Err(Refusal::Unknown), None),
                    taken => (answer, taken.flatten()),
                };
                place.send(Outgoing { number, answer, _room: taken });
            }
        }
    }
}

impl Room {
    /// Takes room for an answer. One that is larger than a limit needs all of it.
    fn take(&self, bytes: u64) -> Option<[OwnedSemaphorePermit; 2]> {
        let take = |from: &Arc<Semaphore>, limit| from.clone().try_acquire_many_owned(bytes.min(limit) as u32).ok();
        Some([take(&self.connection, CONNECTION_ANSWER_BYTES)?, take(&self.node, NODE_ANSWER_BYTES)?])
    }
}

/// Returns the size of a command, unless it is too large.
pub(crate) fn command_bytes(command: &impl Serialize) -> Result<usize, TooLarge> {
    match size(command) as usize {
        bytes @ ..=COMMAND_BYTES => Ok(bytes),
        bytes => Err(TooLarge { bytes }),
    }
}

/// The size of the largest command: 1.5 MiB.
pub const COMMAND_BYTES: usize = 3 << 19;
/// The bytes that a call counts besides its command, mostly for the answer.
const CALL_BYTES: usize = 8 << 10;
const NODE_ANSWER_BYTES: u64 = 128 << 20;
const CONNECTION_ANSWER_BYTES: u64 = 16 << 20;
/// The size up to which answers are limited only by their number.
const SMALL_ANSWER_BYTES: u64 = 128;
/// The number of operators' calls that can wait for a node. Further callers wait for a place.
const ADMIN_CALLS: usize = 64;
/// The number of messages that can wait for a node.
pub(super) const MESSAGES: usize = 1_024;
