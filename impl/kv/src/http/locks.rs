//! `/v3/lock`: etcd's locks, which are a convention on keys and are unrelated to the lock service.
//!
//! Each contender for the lock `NAME` has the key `NAME/LEASE`, which ends with its lease. The key that was created
//! first holds the lock. Every other contender waits for the deletion of the key before its own.

use super::decode::{Blob, Int};
use super::encode::Json;
use super::error::{COMPACTED, Error, Result, SESSION_EXPIRED, TIMEOUT, TOO_MANY_REQUESTS, wrong_response};
use super::keys::{Delete, only_keys};
use super::{CATCH_UP, Caller, RETRY};
use hyper::body::Bytes;
use proofmark_impl::kv::{
    CompareResult, CompareTarget, Condition, HTTP_LOCK_LEASE, KeyRange, Op, OpResult, PutRequest, RangeOp, Request,
    Response, SortTarget, Transaction, WatchRequest,
};
use serde::Deserialize;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Lock {
    name: Blob,
    lease: Int,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Unlock {
    key: Blob,
}

/// A key in the queue of a lock.
struct Contender {
    queue: KeyRange,
    key: Bytes,
    /// The revision that created the key.
    created: u64,
}

type Reply = oneshot::Sender<Result<Bytes>>;

impl Caller {
    pub(super) async fn lock(&self, lock: Lock) -> Result<Bytes> {
        let slot = self.gateway.lock_waiters.clone().try_acquire_owned();
        let slot = slot.map_err(|_| TOO_MANY_REQUESTS.because("too many requests wait for locks at this node"))?;
        let (caller, (mut reply, answer)) = (self.clone(), oneshot::channel());
        // This future is dropped when the client goes away. The task lives on to take its key out of the queue.
        tokio::spawn(async move {
            let result = caller.acquire(lock, &mut reply).await;
            drop((reply.send(result), slot));
        });
        answer.await.unwrap_or(Err(TIMEOUT)).map_err(Error::without_code)
    }

    pub(super) async fn unlock(&self, Unlock { key }: Unlock) -> Result<Bytes> {
        let delete = Delete::key(key).op().map_err(Error::without_code)?;
        let Response::DeleteRange(done) = self.call(Request::DeleteRange(delete.range)).await? else {
            return Err(wrong_response());
        };
        let header = self.gateway.header(done.revision).await;
        Ok(Json::message(|json| _ = json.header(header)).into())
    }

    async fn acquire(&self, Lock { name, lease }: Lock, reply: &mut Reply) -> Result<Bytes> {
        self.await_old_holders().await?;
        if lease.0 != 0 {
            return self.contend(&name.0, lease.0, reply).await;
        }
        // A denied request must not get a lease. Its key is not known yet, so it needs the rights for the whole queue.
        self.check(&Request::DeleteRange(queue_of(&name.0)))?;
        self.check(&Request::Range(queue_of(&name.0).into()))?;
        let lease = self.new_lease(0, HTTP_LOCK_LEASE.as_secs()).await?;
        let result = self.contend(&name.0, lease, reply).await;
        if result.is_err() || reply.is_closed() {
            let _ = timeout(CATCH_UP, self.discard_lease(lease.cast_unsigned())).await;
        }
        result
    }

    /// Waits after a restore, since the snapshot lacks the keys of the holders that came after it.
    async fn await_old_holders(&self) -> Result<()> {
        let Response::RestoreDelay(delay) = self.gateway.client.call(Request::RestoreDelay).await? else {
            return Err(wrong_response());
        };
        if !delay.is_zero() {
            sleep(delay).await;
        }
        Ok(())
    }

    async fn contend(&self, name: &[u8], lease: i64, reply: &mut Reply) -> Result<Bytes> {
        let (contender, held_at) = self.enqueue(name, lease).await?;
        let result = if let Some(revision) = held_at {
            Ok(revision)
        } else {
            tokio::select! {
                result = self.wait(&contender) => result,
                () = reply.closed() => Err(TIMEOUT),
            }
        };
        if result.is_err() {
            // The client may have lost its rights while it waited. If this fails too, the key ends with its lease.
            let _ = self.gateway.client.transact(contender.withdrawal()).await;
        }
        let header = self.gateway.header(result?).await;
        Ok(Json::message(|json| _ = json.header(header).bytes("key", &contender.key)).into())
    }

    /// Creates the key of a lease unless it exists. If that key is the first, this also returns the current revision.
    async fn enqueue(&self, name: &[u8], lease: i64) -> Result<(Contender, Option<u64>)> {
        let suffix = format!("/{}{:x}", if lease < 0 { "-" } else { "" }, lease.unsigned_abs());
        let key = Bytes::from([name, suffix.as_bytes()].concat());
        let queue = queue_of(name);
        let put = PutRequest { key: key.clone(), value: Bytes::new(), lease: lease.cast_unsigned() };
        let reads = [Op::Range(KeyRange::key(key.clone()).into()), Op::Range(oldest(&queue))];
        let create = [&[Op::Put(put.into())], &reads[..]].concat();
        let result = self.transact(Transaction::new(vec![created_at(&key, 0)], create, reads.into())).await?;
        let [.., OpResult::Keys(own), OpResult::Keys(first)] = &result.results[..] else {
            return Err(wrong_response());
        };
        let ([own], [first]) = (&own.kvs[..], &first.kvs[..]) else { return Err(wrong_response()) };
        let held_at = (own.create_revision == first.create_revision).then_some(result.revision);
        Ok((Contender { queue, key, created: own.create_revision }, held_at))
    }

    /// Waits until a contender is the first, also while there is no leader, and returns a revision at which it is.
    async fn wait(&self, contender: &Contender) -> Result<u64> {
        loop {
            match self.wait_for_predecessor(contender).await {
                Ok(Some(revision)) => return Ok(revision),
                Ok(None) => {}
                Err(error) if error.is(&TIMEOUT) || error.is(&COMPACTED) => sleep(RETRY).await,
                Err(error) => return Err(error),
            }
        }
    }

    /// Returns the revision if no key is before the contender's. Otherwise it waits until the last of them changes.
    async fn wait_for_predecessor(&self, contender: &Contender) -> Result<Option<u64>> {
        let mut predecessor = oldest(&contender.queue);
        (predecessor.descending, predecessor.create_revisions) = (true, (0, contender.created - 1));
        let is_queued = created_at(&contender.key, contender.created);
        let result = self.transact(Transaction::new(vec![is_queued], vec![Op::Range(predecessor)], Vec::new())).await?;
        if !result.succeeded {
            return Err(SESSION_EXPIRED);
        }
        let found = only_keys(result)?;
        let Some(predecessor) = found.kvs.first() else { return Ok(Some(found.revision)) };
        let range = KeyRange::key(predecessor.key.clone());
        let mut watch = WatchRequest { range, start_revision: found.revision + 1 };
        loop {
            let Response::Watch(changes) = self.call(Request::Watch(watch.clone())).await? else {
                return Err(wrong_response());
            };
            if !changes.events.is_empty() {
                return Ok(None);
            }
            watch.start_revision = changes.next_revision;
        }
    }
}

impl Contender {
    /// Returns a transaction that deletes the key, unless it holds the lock by now. The client may have repeated its
    /// request at another node, and have been told there that it is the holder.
    fn withdrawal(&self) -> Transaction {
        let is_first =
            Condition::new(self.queue.clone(), CompareResult::Greater, CompareTarget::Create(self.created - 1));
        let delete = Op::Delete(KeyRange::key(self.key.clone()).into());
        let delete = Transaction::new(vec![created_at(&self.key, self.created)], vec![delete], Vec::new());
        Transaction::new(vec![is_first], Vec::new(), vec![Op::Txn(delete)])
    }
}

/// Returns the keys of a lock's contenders.
fn queue_of(name: &[u8]) -> KeyRange {
    KeyRange::prefix([name, b"/"].concat())
}

/// Returns a read of the key that was created first.
fn oldest(queue: &KeyRange) -> RangeOp {
    let mut read = RangeOp::from(queue.clone());
    (read.sort_by, read.limit, read.keys_only) = (SortTarget::Create, 1, true);
    read
}

fn created_at(key: &Bytes, revision: u64) -> Condition {
    Condition::new(KeyRange::key(key.clone()), CompareResult::Equal, CompareTarget::Create(revision))
}
