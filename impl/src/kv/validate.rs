//! Checks of requests that do not depend on the state of the store.

use super::{KeyRange, Op, Request, RequestOp, Transaction, TxnRequest, check_address};

pub(super) fn validate(request: &Request) -> Result<(), String> {
    match request {
        Request::Range(read) => check_range(&read.range),
        Request::Watch(watch) | Request::WatchWithPrevious(watch) => check_range(&watch.range),
        Request::Scan(scan) => check_range(&scan.range),
        Request::RangeAt { read, .. } => check_range(&read.range),
        Request::Restricted(restricted) => match &*restricted.request {
            request if request.writes() && !matches!(request, Request::Restricted(_)) => validate(request),
            _ => Err("only a plain write can be restricted".to_owned()),
        },
        Request::DeleteRange(range) => check_range(range),
        Request::Put(put) => check_key(&put.key),
        Request::Txn(txn) => check_txn(txn),
        Request::Transact(transaction) => check_transaction(transaction, 0, &mut 0),
        Request::SetClientUrl { url: Some(url), .. } => check_url(url),
        Request::LeaseGrantId { id: 0, .. } => Err("a lease cannot have the ID 0".to_owned()),
        Request::LeaseGrant { ttl_ms } | Request::LeaseGrantId { ttl_ms, .. } if !(1..=TTL_MS).contains(ttl_ms) => {
            Err("the time to live must be between 1 millisecond and 3,650 days".to_owned())
        }
        Request::MemberAdd { address, .. } => check_address(address),
        Request::Lock(request) => request.validate(),
        _ => Ok(()),
    }
}

fn check_txn(TxnRequest { compare, success, failure }: &TxnRequest) -> Result<(), String> {
    check_lengths([compare.len(), success.len(), failure.len()])?;
    compare.iter().try_for_each(|compare| check_key(&compare.key))?;
    success.iter().chain(failure).try_for_each(|op| match op {
        RequestOp::Range(range) | RequestOp::DeleteRange(range) => check_range(range),
        RequestOp::Put(put) => check_key(&put.key),
    })
}

/// Checks a transaction that is nested in `depth` others. `parts` counts the conditions and operations of all.
fn check_transaction(transaction: &Transaction, depth: usize, parts: &mut usize) -> Result<(), String> {
    let Transaction { conditions, success, failure, serializable } = transaction;
    check_lengths([conditions.len(), success.len(), failure.len()])?;
    *parts += conditions.len() + success.len() + failure.len();
    if depth > Transaction::MAX_DEPTH {
        return Err(format!("transactions can be nested {} deep", Transaction::MAX_DEPTH));
    }
    if *parts > TRANSACTION_PARTS {
        return Err(format!("nested transactions can have {TRANSACTION_PARTS} comparisons and operations together"));
    }
    conditions.iter().try_for_each(|condition| check_range(&condition.range))?;
    success.iter().chain(failure).try_for_each(|op| match op {
        Op::Range(read) => check_range(&read.range),
        Op::Put(put) => check_key(&put.key),
        Op::Delete(delete) => check_range(&delete.range),
        Op::Txn(nested) => check_transaction(nested, depth + 1, parts),
    })?;
    if *serializable && (depth > 0 || transaction.writes()) {
        return Err("only an outermost transaction without writes can be serializable".to_owned());
    }
    Ok(())
}

fn check_lengths(lengths: [usize; 3]) -> Result<(), String> {
    if lengths.iter().any(|length| *length > TXN_OPS) {
        return Err(format!("a transaction can have {TXN_OPS} comparisons, and {TXN_OPS} operations in each branch"));
    }
    Ok(())
}

/// Checks the URL that a member advertises.
pub(super) fn check_url(url: &str) -> Result<(), String> {
    let address = url.strip_prefix("http://").or(url.strip_prefix("https://"));
    let shown = || url.escape_debug().to_string();
    check_address(address.ok_or_else(|| format!("`{:.80}` is not a URL of the form http[s]://HOST:PORT", shown()))?)
}

fn check_range(range: &KeyRange) -> Result<(), String> {
    if range.range_end.is_empty() { check_key(&range.key) } else { Ok(()) }
}

fn check_key(key: &[u8]) -> Result<(), String> {
    match key.len() {
        0 => Err("the key is empty".to_owned()),
        1..=KEY_BYTES => Ok(()),
        bytes => Err(format!("the key has {bytes} bytes; the limit is {KEY_BYTES}")),
    }
}

const KEY_BYTES: usize = 16 << 10;
const TXN_OPS: usize = 128;
const TRANSACTION_PARTS: usize = 1_024;
const TTL_MS: u64 = 3_650 * 24 * 60 * 60 * 1_000;
