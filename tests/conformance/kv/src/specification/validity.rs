//! The documented limits of a request, which do not depend on the state.

use proofmark_impl::kv::{KeyRange, Op, Request, RequestOp, Transaction, TxnRequest};
use proofmark_impl::locks::service::{self, Ticket};

/// Returns whether the store must take a request. It must refuse all others as invalid.
pub(crate) fn is_valid(request: &Request) -> bool {
    match request {
        Request::Range(read) => is_range(&read.range),
        Request::Watch(watch) | Request::WatchWithPrevious(watch) => is_range(&watch.range),
        Request::DeleteRange(range) => is_range(range),
        Request::Put(put) => is_key(&put.key),
        Request::Txn(txn) => is_txn(txn),
        Request::Transact(transaction) => {
            parts(transaction, 0).is_some_and(|parts| parts <= 1_024)
                && !(transaction.serializable && writes(transaction))
        }
        Request::SetClientUrl { url: Some(url), .. } => url
            .split_once("://")
            .is_some_and(|(scheme, address)| ["http", "https"].contains(&scheme) && is_address(address)),
        Request::LeaseGrantId { id: 0, .. } => false,
        Request::LeaseGrant { ttl_ms } | Request::LeaseGrantId { ttl_ms, .. } => {
            (1..=3_650 * 86_400_000).contains(ttl_ms)
        }
        Request::MemberAdd { address, .. } => is_address(address),
        Request::Lock(request) => is_lock_request(request),
        _ => true,
    }
}

/// Counts the conditions and operations of a transaction at all depths, if each is valid. `depth` others contain it.
fn parts(Transaction { conditions, success, failure, serializable, .. }: &Transaction, depth: usize) -> Option<usize> {
    let is_valid = [conditions.len(), success.len(), failure.len()].iter().all(|&length| length <= 128)
        && (depth == 0 || depth <= 32 && !serializable)
        && conditions.iter().all(|condition| is_range(&condition.range));
    let of_ops = success.iter().chain(failure).map(|op| match op {
        Op::Range(read) => is_range(&read.range).then_some(1),
        Op::Put(put) => is_key(&put.key).then_some(1),
        Op::Delete(delete) => is_range(&delete.range).then_some(1),
        Op::Txn(nested) => Some(1 + parts(nested, depth + 1)?),
        _ => unreachable!("the specification has no {op:?}"),
    });
    of_ops.chain([is_valid.then_some(conditions.len())]).sum()
}

/// `Transaction::writes` is part of the code under test.
fn writes(transaction: &Transaction) -> bool {
    let mut ops = transaction.success.iter().chain(&transaction.failure);
    ops.any(|op| if let Op::Txn(nested) = op { writes(nested) } else { !matches!(op, Op::Range(_)) })
}

fn is_txn(TxnRequest { compare, success, failure }: &TxnRequest) -> bool {
    let is_operation = |operation: &RequestOp| match operation {
        RequestOp::Range(range) | RequestOp::DeleteRange(range) => is_range(range),
        RequestOp::Put(put) => is_key(&put.key),
    };
    [compare.len(), success.len(), failure.len()].iter().all(|&length| length <= 128)
        && compare.iter().all(|compare| is_key(&compare.key))
        && success.iter().chain(failure).all(is_operation)
}

/// A range with an end may begin anywhere, also after its end.
fn is_range(range: &KeyRange) -> bool {
    !range.range_end.is_empty() || is_key(&range.key)
}

fn is_key(key: &[u8]) -> bool {
    (1..=16_384).contains(&key.len())
}

/// The workload has no IPv6 addresses.
fn is_address(address: &str) -> bool {
    let Some((host, port)) = address.split_once(':') else { return false };
    !["", "0.0.0.0"].contains(&host) && !host.contains([' ', '/']) && matches!(port.parse::<u16>(), Ok(1..))
}

fn is_lock_request(request: &service::Request) -> bool {
    let is_ticket = |ticket: &Ticket| ticket.handle < 1_024 && ticket.attempt > 0;
    match request {
        service::Request::Open { lease_ms, .. } => (100..=3_600_000).contains(lease_ms),
        service::Request::Acquire(ticket, acquire) => {
            is_ticket(ticket) && (1..=256).contains(&acquire.name.len()) && acquire.lock_delay_ms <= 60_000
        }
        service::Request::Release(ticket) => is_ticket(ticket),
        service::Request::Write { ticket, data, .. } => is_ticket(ticket) && data.len() <= 1_024,
        _ => true,
    }
}
