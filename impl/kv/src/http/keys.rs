//! `/v3/kv`: reads, writes and transactions.

mod request;

pub(super) use request::{Delete, Put, Range, Txn};

use super::Caller;
use super::encode::{Header, Json};
use super::error::{COMPACTED, Error, FUTURE_REVISION, KEY_NOT_FOUND, Result, TOO_MANY_REQUESTS, wrong_response};
use hyper::body::Bytes;
use proofmark_impl::kv::{
    KeysResult, Op, OpResult, PutRequest, RangeOp, Request, Response, Transaction, TransactionResult,
};
use request::Operation;
use std::cmp::Ordering;
use tokio::time::timeout;

impl Caller {
    pub(super) async fn range(&self, range: Range) -> Result<Bytes> {
        let read = range.op()?;
        let (current, result) = if let Some(revision) = range.revision() {
            self.read_at(revision, read, range.serializable.0).await?
        } else {
            let mut transaction = Transaction::from(Op::Range(read));
            transaction.serializable = range.serializable.0;
            let result = only_keys(self.transact(transaction).await?)?;
            (result.revision, result)
        };
        let header = self.gateway.header(current).await;
        self.hold(Json::message(|json| write_range(json.header(header), &result)))
    }

    /// Returns the current revision, and the keys as they were at another.
    async fn read_at(&self, revision: u64, read: RangeOp, serializable: bool) -> Result<(u64, KeysResult)> {
        let request = Request::RangeAt { revision, read };
        self.check(&request)?;
        let mut nothing = Transaction::default();
        nothing.serializable = serializable;
        let current = self.transact(nothing).await?.revision;
        if revision > current {
            return Err(FUTURE_REVISION);
        }
        let Response::Transact(result) = self.call(request).await? else { return Err(wrong_response()) };
        Ok((current, only_keys(result)?))
    }

    pub(super) async fn put(&self, put: Put) -> Result<Bytes> {
        let op = put.op()?;
        // A plain put needs no transaction, and has a smaller entry in the log without one.
        let result = if let (Some(value), Some(lease), false) = (&op.value, op.lease, op.prev_kv) {
            let request = Request::Put(PutRequest { key: op.key, value: value.clone(), lease });
            let Response::Put { revision } = self.call(request).await? else { return Err(wrong_response()) };
            keys_result(revision, 0)
        } else {
            let lease = op.lease.filter(|&lease| lease != 0);
            let result = self.transact(Op::Put(op).into()).await;
            // Outside a transaction, etcd reports a missing lease before a missing key.
            if let Some(lease) = lease.filter(|_| result.as_ref().is_err_and(|error| error.is(&KEY_NOT_FOUND))) {
                self.call(Request::LeaseTimeToLive(lease)).await?;
            }
            only_keys(result?)?
        };
        let header = self.gateway.header(result.revision).await;
        Ok(self.hold_after_write(Json::message(|json| write_put(json.header(header), &result))))
    }

    pub(super) async fn delete(&self, delete: Delete) -> Result<Bytes> {
        let op = delete.op()?;
        let result = if op.prev_kv {
            let transaction = Op::Delete(op).into();
            self.check_room(&transaction)?;
            only_keys(self.transact(transaction).await?)?
        } else {
            let Response::DeleteRange(done) = self.call(Request::DeleteRange(op.range)).await? else {
                return Err(wrong_response());
            };
            keys_result(done.revision, done.deleted)
        };
        let header = self.gateway.header(result.revision).await;
        Ok(self.hold_after_write(Json::message(|json| write_delete(json.header(header), &result))))
    }

    pub(super) async fn txn(&self, txn: Txn) -> Result<Bytes> {
        let transaction = txn.transaction()?;
        let writes = transaction.writes();
        self.check_room(&transaction)?;
        let result = self.transact(transaction).await?;
        check_revisions(&txn, &result)?;
        let header = self.gateway.header(result.revision).await;
        let answer = Json::message(|json| write_txn(json.header(header), &txn, &result));
        if writes { Ok(self.hold_after_write(answer)) } else { self.hold(answer) }
    }

    /// Executes a transaction.
    ///
    /// An etcd member answers a write after it has applied it, so its serializable reads never miss that write. Our
    /// leader may answer before this node has the write. If a read is behind, it therefore tries to catch up.
    pub(super) async fn transact(&self, transaction: Transaction) -> Result<TransactionResult> {
        let execute = async |transaction| match self.call(Request::Transact(transaction)).await? {
            Response::Transact(result) => Ok(result),
            _ => Err(wrong_response()),
        };
        let (reported, again) = (self.gateway.reported(), transaction.serializable.then(|| transaction.clone()));
        let result = execute(transaction).await?;
        if let Some(mut linearizable) = again {
            linearizable.serializable = false;
            // After a restart, the store is at its last checkpoint. Patroni would take that for a lost leader key.
            if self.gateway.first_revision.get().is_none_or(|first| result.revision < *first) {
                let confirmed = execute(linearizable).await?;
                self.gateway.first_revision.get_or_init(|| confirmed.revision);
                return Ok(confirmed);
            }
            if result.revision < reported
                && let Ok(Ok(recent)) = timeout(super::CATCH_UP, execute(linearizable)).await
            {
                return Ok(recent);
            }
        }
        Ok(result)
    }

    /// Refuses a write whose answer may not fit into the memory for slow readers. Afterwards, that would be too late.
    fn check_room(&self, transaction: &Transaction) -> Result {
        let may_be_large = transaction.writes() && returns_ranges(transaction);
        if may_be_large && self.gateway.memory.try_reserve(LARGEST_ANSWER_BYTES).is_none() {
            Err(no_room())
        } else {
            Ok(())
        }
    }

    /// Counts an answer against the memory for slow readers.
    pub(super) fn hold(&self, answer: Vec<u8>) -> Result<Bytes> {
        Ok(self.gateway.memory.try_reserve(answer.len()).ok_or_else(no_room)?.fill(answer))
    }

    /// Counts the answer to a write if there is room. It is sent in any case.
    fn hold_after_write(&self, answer: Vec<u8>) -> Bytes {
        match self.gateway.memory.try_reserve(answer.len()) {
            Some(room) => room.fill(answer),
            None => answer.into(),
        }
    }
}

fn no_room() -> Error {
    TOO_MANY_REQUESTS.because("too many large answers wait for their readers")
}

/// Returns whether any operation can return more than one key.
fn returns_ranges(transaction: &Transaction) -> bool {
    transaction.success.iter().chain(&transaction.failure).any(|op| match op {
        Op::Range(read) => !read.range.range_end.is_empty() && !read.count_only && read.limit != 1,
        Op::Delete(delete) => !delete.range.range_end.is_empty() && delete.prev_kv,
        Op::Txn(nested) => returns_ranges(nested),
        _ => false,
    })
}

/// Returns the result of a transaction's last operation.
pub(super) fn only_keys(mut result: TransactionResult) -> Result<KeysResult> {
    match result.results.pop() {
        Some(OpResult::Keys(keys)) => Ok(keys),
        _ => Err(wrong_response()),
    }
}

fn keys_result(revision: u64, count: u64) -> KeysResult {
    let mut result = KeysResult::default();
    (result.revision, result.count) = (revision, count);
    result
}

/// Checks that a read in a transaction was made at the revision that it has asked for.
fn check_revision(range: &Range, current: u64) -> Result {
    match range.revision().map(|wanted| wanted.cmp(&current)) {
        None | Some(Ordering::Equal) => Ok(()),
        Some(Ordering::Less) => {
            Err(COMPACTED.because("a transaction reads only the current revision; use /v3/kv/range"))
        }
        Some(Ordering::Greater) => Err(FUTURE_REVISION),
    }
}

fn check_revisions(txn: &Txn, result: &TransactionResult) -> Result {
    txn.branch(result.succeeded).zip(&result.results).try_for_each(|pair| match pair {
        (Operation::Range(range), OpResult::Keys(keys)) => check_revision(range, keys.revision),
        (Operation::Txn(txn), OpResult::Txn(result)) => check_revisions(txn, result),
        (Operation::Put(_) | Operation::Delete(_), OpResult::Keys(_)) => Ok(()),
        _ => Err(wrong_response()),
    })
}

fn write_range(json: &mut Json, result: &KeysResult) {
    json.objects("kvs", &result.kvs, |json, kv| json.key_value(kv));
    json.flag("more", result.more).unsigned("count", result.count);
}

fn write_put(json: &mut Json, result: &KeysResult) {
    if let Some(previous) = result.kvs.first() {
        json.object("prev_kv", |json| json.key_value(previous));
    }
}

fn write_delete(json: &mut Json, result: &KeysResult) {
    json.unsigned("deleted", result.count).objects("prev_kvs", &result.kvs, |json, kv| json.key_value(kv));
}

fn write_txn(json: &mut Json, txn: &Txn, result: &TransactionResult) {
    json.flag("succeeded", result.succeeded);
    json.objects("responses", txn.branch(result.succeeded).zip(&result.results), |json, pair| {
        let (name, write, keys): (_, fn(&mut Json, &KeysResult), _) = match pair {
            (Operation::Range(_), OpResult::Keys(keys)) => ("response_range", write_range, keys),
            (Operation::Put(_), OpResult::Keys(keys)) => ("response_put", write_put, keys),
            (Operation::Delete(_), OpResult::Keys(keys)) => ("response_delete_range", write_delete, keys),
            (Operation::Txn(txn), OpResult::Txn(result)) => {
                json.object("response_txn", |json| write_txn(json.header(Header::default()), txn, result));
                return;
            }
            _ => unreachable!("`check_revisions` has compared the results with the operations"),
        };
        json.object(name, |json| write(json.header(Header::inner(keys.revision)), keys));
    });
}

/// The size of the store's largest answer as JSON.
const LARGEST_ANSWER_BYTES: usize = 64 << 20;
