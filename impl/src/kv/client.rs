//! The client of the store.

mod admin;
mod certificates;
mod probe;
mod ranges;
mod router;

pub(super) use admin::statuses;
pub(super) use probe::probe;

use super::serve::Boxed;
use super::validate::validate;
use super::{
    Bug, Call, Compare, CompareResult, CompareTarget, DeleteRangeResponse, Event, KeyRange, KeyValue, LeaseResponse,
    Outcome, PutRequest, Rejection, Request, RequestOp, Response, Transaction, TransactionResult, TxnRequest,
    TxnResponse, WatchRequest,
};
use crate::Planted;
use crate::drive::{Answer, Identity, Refusal, Tls, TooLarge};
use crate::replicated::Bytes;
use parking_lot::Mutex;
use router::Router;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A client of a cluster. It follows the leader and repeats requests, and each write takes effect at most once.
///
/// Clones share one connection, and calls can be concurrent. A write whose future is dropped may still take effect.
///
/// ```no_run
/// # async fn example() -> Result<(), proofmark_impl::kv::ClientError> {
/// use proofmark_impl::kv::{Client, ClientOptions, KeyRange};
///
/// let client = Client::new(["127.0.0.1:7001", "127.0.0.1:7002"], ClientOptions::default());
/// let revision = client.put("colour", "green").await?;
/// assert!(client.compare_and_set("colour", Some("green".into()), "blue").await?);
/// let mut watcher = client.watch(KeyRange::key("colour"), revision + 1);
/// assert_eq!(watcher.next().await?[0].kv().value, "blue");
/// # Ok(()) }
/// ```
#[derive(Clone)]
pub struct Client {
    router: Arc<Router>,
    /// The sessions that no call uses, each with its last number.
    sessions: Arc<Mutex<Vec<(u64, u64)>>>,
}

/// The settings of a client.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ClientOptions {
    /// The certificates.
    pub tls: Option<Tls>,
    /// The time after which a call fails. The default is 10 seconds.
    pub timeout: Duration,
    /// The time after which the client tries another node. The default is 2 seconds. The first attempts to renew a
    /// lease are shorter. For a request of 64 KiB or more, the time doubles whenever it runs out.
    pub attempt_timeout: Duration,
    /// Whether the client may use the few connections that a node reserves for operators. Applications leave this off.
    pub is_operator: bool,
}

/// The reason why a call has failed. Except with `Unknown`, it has not taken effect and never will.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ClientError {
    /// The request does not fit the state of the store.
    #[error(transparent)]
    Rejected(#[from] Rejection),
    /// The request is invalid or not permitted, or a disk is full.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The request is larger than any node accepts.
    #[error(transparent)]
    TooLarge(#[from] TooLarge),
    /// No node has accepted the request in time.
    #[error("the cluster is unavailable: {0}")]
    Unavailable(String),
    /// A range of several pages could not be read at one revision.
    #[error("the range could not be read at one revision: {0}")]
    Interrupted(String),
    /// The request may have taken effect, or still do so.
    #[error("the request may or may not take effect: {0}")]
    Unknown(String),
}

/// The changes of some keys, in order and without gaps, also when nodes fail.
pub struct Watcher {
    client: Client,
    request: WatchRequest,
}

type Result<T> = std::result::Result<T, ClientError>;

/// Sends a request, and takes the only response that fits it apart.
macro_rules! call {
    ($client:expr, $request:expr, $response:pat => $result:expr) => {
        match $client.call($request).await? {
            $response => Ok($result),
            _ => Err($crate::kv::client::wrong_response()),
        }
    };
}
use call;

impl ClientError {
    /// Returns the error for a call that has failed for this reason, but may take effect nevertheless.
    pub(crate) fn into_unknown(self) -> Self {
        if matches!(self, Self::Unknown(_)) { self } else { Self::Unknown(self.to_string()) }
    }
}

impl Default for ClientOptions {
    fn default() -> Self {
        Self {
            tls: None,
            timeout: Duration::from_secs(10),
            attempt_timeout: Duration::from_secs(2),
            is_operator: false,
        }
    }
}

#[expect(clippy::missing_errors_doc, reason = "all calls fail in the ways that `ClientError` describes")]
impl Client {
    /// Returns a client for the cluster that has a node at one of these addresses. It connects at its first call, and
    /// then learns the other members.
    ///
    /// If it then finds that the addresses belong to several clusters, all its calls fail with [`Refusal::Invalid`].
    pub fn new(endpoints: impl IntoIterator<Item = impl Into<String>>, options: ClientOptions) -> Self {
        let router = Router::new(endpoints.into_iter().map(Into::into).collect(), options);
        Self { router: Arc::new(router), sessions: Arc::default() }
    }

    /// Returns a client inside a node's process. Its calls wait until the node is attached.
    pub(super) fn local(options: ClientOptions, planted: Planted<Bug>) -> Self {
        Self { router: Arc::new(Router::local(options, planted)), sessions: Arc::default() }
    }

    /// Gives a local client the function that calls its node.
    pub(super) fn attach(
        &self,
        identity: &Identity,
        node: impl Fn(Call) -> Boxed<Answer<Outcome>> + Send + Sync + 'static,
    ) {
        self.router.attach(identity, Arc::new(node));
    }

    /// Reads a key. The read is linearizable.
    pub async fn get(&self, key: impl Into<Bytes>) -> Result<Option<Arc<KeyValue>>> {
        Ok(self.range(KeyRange::key(key).into()).await?.kvs.pop())
    }

    /// Returns the current revision, or 0 if the store has shards.
    pub async fn revision(&self) -> Result<u64> {
        Ok(self.txn(TxnRequest::default()).await?.revision)
    }

    /// Sets a key, and returns the new revision.
    pub async fn put(&self, key: impl Into<Bytes>, value: impl Into<Bytes>) -> Result<u64> {
        self.put_with_lease(key, value, 0).await
    }

    /// Sets a key that ends with a lease, and returns the new revision.
    pub async fn put_with_lease(&self, key: impl Into<Bytes>, value: impl Into<Bytes>, lease: u64) -> Result<u64> {
        let put = PutRequest { key: key.into(), value: value.into(), lease };
        call!(self, Request::Put(put), Response::Put { revision } => revision)
    }

    /// Deletes the keys of a range.
    pub async fn delete_range(&self, range: KeyRange) -> Result<DeleteRangeResponse> {
        call!(self, Request::DeleteRange(range), Response::DeleteRange(response) => response)
    }

    /// Sets a key if it has the expected value, or is missing if that is `None`. Returns whether it did.
    pub async fn compare_and_set(
        &self,
        key: impl Into<Bytes>,
        expected: Option<Bytes>,
        value: impl Into<Bytes>,
    ) -> Result<bool> {
        let (key, target) = (key.into(), expected.map_or(CompareTarget::Version(0), CompareTarget::Value));
        let compare = vec![Compare { key: key.clone(), result: CompareResult::Equal, target }];
        let success = vec![RequestOp::Put(PutRequest { key, value: value.into(), lease: 0 })];
        Ok(self.txn(TxnRequest { compare, success, failure: Vec::new() }).await?.succeeded)
    }

    /// Executes a transaction.
    pub async fn txn(&self, request: TxnRequest) -> Result<TxnResponse> {
        call!(self, Request::Txn(request), Response::Txn(response) => response)
    }

    /// Executes a transaction with all of etcd's options.
    pub async fn transact(&self, transaction: Transaction) -> Result<TransactionResult> {
        call!(self, Request::Transact(transaction), Response::Transact(result) => result)
    }

    /// Watches a range from a revision on. To miss nothing after a read, give the read's revision plus 1.
    pub fn watch(&self, range: KeyRange, start_revision: u64) -> Watcher {
        Watcher { client: self.clone(), request: WatchRequest { range, start_revision } }
    }

    /// Creates a lease. It lasts at least `ttl` from the start of this call.
    pub async fn lease_grant(&self, ttl: Duration) -> Result<LeaseResponse> {
        let ttl_ms = ttl.as_nanos().div_ceil(1_000_000).try_into().unwrap_or(u64::MAX);
        call!(self, Request::LeaseGrant { ttl_ms }, Response::Lease(lease) => lease)
    }

    /// Renews a lease once. It lasts at least its time to live from the start of this call, so count the time until
    /// the next renewal from there. After `Unavailable` or `Unknown`, call again: the lease may have survived.
    pub async fn lease_keep_alive(&self, id: u64) -> Result<LeaseResponse> {
        call!(self, Request::LeaseKeepAlive(id), Response::Lease(lease) => lease)
    }

    /// Returns an estimate of the time that a lease has left.
    pub async fn lease_time_to_live(&self, id: u64) -> Result<LeaseResponse> {
        call!(self, Request::LeaseTimeToLive(id), Response::LeaseTimeToLive(lease) => lease)
    }

    /// Ends a lease, and deletes its keys.
    pub async fn lease_revoke(&self, id: u64) -> Result<()> {
        self.call(Request::LeaseRevoke(id)).await.map(drop)
    }

    /// Closes the idle sessions, as far as that works within one attempt. Otherwise the cluster keeps them until it
    /// needs their room.
    pub async fn close(self) {
        let deadline = after(self.router.options.attempt_timeout);
        let sessions = std::mem::take(&mut *self.sessions.lock());
        for (session, _) in sessions {
            let _ = self.router.send(Request::SessionClose(session).into(), deadline).await;
        }
    }

    /// Sends any request.
    pub async fn call(&self, request: Request) -> Result<Response> {
        validate(&request).map_err(Refusal::Invalid)?;
        let deadline = after(self.router.options.timeout);
        if !request.writes() || matches!(request, Request::Lock(_)) {
            return self.router.send(request.into(), deadline).await;
        }
        let request = Arc::new(request);
        loop {
            let (id, last) = self.session(deadline).await?;
            let session = (id, last + 1);
            let result = self.router.send(Call { session: Some(session), request: request.clone() }, deadline).await;
            // With this error, no attempt can have taken effect. So another session may repeat the request.
            if result != Err(Rejection::SessionExpired.into()) {
                self.sessions.lock().push(session);
                return result;
            }
        }
    }

    async fn session(&self, deadline: Instant) -> Result<(u64, u64)> {
        if let Some(session) = self.sessions.lock().pop() {
            return Ok(session);
        }
        match self.router.send(Request::SessionOpen.into(), deadline).await? {
            Response::Session(id) => Ok((id, 0)),
            _ => Err(wrong_response()),
        }
    }
}

impl Watcher {
    /// Waits for the events of one or more revisions. It is safe to cancel, and to call again after an error.
    ///
    /// # Errors
    /// If the cluster is unavailable, or the next revision is compacted. In that case, read the keys and watch again.
    pub async fn next(&mut self) -> Result<Vec<Event>> {
        loop {
            let response = call!(self.client, Request::Watch(self.request.clone()), Response::Watch(next) => next)?;
            self.request.start_revision = response.next_revision;
            if !response.events.is_empty() {
                return Ok(response.events);
            }
        }
    }
}

/// Returns a deadline. A longer time than a year counts as a year, so that it cannot overflow.
fn after(timeout: Duration) -> Instant {
    Instant::now() + timeout.min(Duration::from_hours(365 * 24))
}

pub(crate) fn wrong_response() -> ClientError {
    ClientError::Unknown("the node's answer does not fit the request".to_owned())
}
