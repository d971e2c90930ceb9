//! The requests of clients: as the model has them, and in the store's API.

use proofmark_impl::kv::shards::{Origin, ShardId, shard_of};
use proofmark_impl::kv::{
    self, Call, Compare, CompareResult, CompareTarget, KeyRange, KeyValue, PutRequest, RangeRequest, Rejection,
    RequestOp, Response, ResponseOp, TxnRequest, TxnResponse,
};
use proofmark_impl::replicated::Bytes;
use proofmark_model_parts::Few;
use proofmark_models::serializable_transactions::{self as model, Branch, MOST_SHARDS, Outcome, Value};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// One call of a client. Calls of the same kind and round are repetitions of one request, in one session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Request {
    pub(super) kind: Kind,
    round: u8,
    /// The number of the call in a simulated run.
    pub(super) call: u8,
}

/// The kinds of request. The number in a name is that of the coordinator. Each reads the keys that it writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Kind {
    /// Writes shards 0 and 1.
    Transfer0,
    /// Writes shards 0 and 1.
    Transfer1,
    /// Writes shards 0 and 2.
    Transfer2,
    /// Reads shard 1, and writes shard 0.
    Skew0,
    /// Reads shard 0, and writes shard 1.
    Skew1,
    /// Reads shard 0, and writes shards 1 and 2.
    Wide1,
    /// Writes shard 0 if that was written in this round, and otherwise shard 1.
    Either0,
    /// Reads shards 0 and 1.
    Audit0,
    /// Reads a range that has the keys of all shards.
    Scan1,
    /// Writes only its own shard.
    Put0,
    /// Writes only its own shard.
    Put1,
    /// Reads only its own shard.
    Get0,
    /// Reads only its own shard.
    Get1,
}

/// The shards, each with one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Keys {
    pub(super) shards: u16,
    /// The letter that is the key of each shard.
    letters: [u8; MOST_SHARDS],
    /// A key of shard 1 that precedes all letters.
    before_all: u8,
}

impl Request {
    pub(super) fn first(kind: Kind) -> Self {
        Self { kind, round: 0, call: 0 }
    }

    /// Returns the call with this number. A write that is drawn twice in a round is a retry, and a read never is.
    pub(super) fn numbered(self, number: u64) -> Self {
        let call = number as u8;
        let is_read = matches!(self.kind, Kind::Audit0 | Kind::Scan1 | Kind::Get0 | Kind::Get1);
        Self { kind: self.kind, round: if is_read { call } else { call - call % CALLS_IN_ROUND }, call }
    }

    /// Returns the request of an ID, as its first call.
    pub(super) fn of_id(id: Value) -> Self {
        Self { kind: KINDS[usize::from(id % IDS_IN_ROUND) - 1], round: (id / IDS_IN_ROUND) as u8, call: 0 }
    }

    pub(super) fn of_origin(origin: Origin) -> Self {
        Self { call: origin.id as u8, ..Self::of_id((origin.id >> 8) as Value) }
    }

    pub(super) fn id(self) -> Value {
        Value::from(self.round) * IDS_IN_ROUND + self.kind as Value + 1
    }

    pub(super) fn origin(self) -> Origin {
        Origin { node: proofmark_core::NodeId(0), id: u64::from(self.id()) << 8 | u64::from(self.call) }
    }
}

impl Keys {
    pub(super) fn new(shards: u16) -> Self {
        let find = |mut bytes: std::ops::RangeInclusive<u8>, shard| {
            bytes.find(|byte| shard_of(&[*byte], shards) == ShardId(shard % shards)).expect("some byte is of the shard")
        };
        Self { shards, letters: [0, 1, 2].map(|shard| find(b'a'..=b'z', shard)), before_all: find(b'0'..=b'Z', 1) }
    }

    /// Returns a request as the model has it.
    pub(super) fn in_model(self, request: Request) -> model::Request {
        let (coordinator, reads, writes): (u8, &[usize], &[usize]) = match request.kind {
            Kind::Transfer0 => (0, &[0, 1], &[0, 1]),
            Kind::Transfer1 => (1, &[0, 1], &[0, 1]),
            Kind::Transfer2 => (2, &[0, 2], &[0, 2]),
            Kind::Skew0 | Kind::Either0 => (0, &[0, 1], &[0]),
            Kind::Skew1 => (1, &[0, 1], &[1]),
            Kind::Wide1 => (1, &[0, 1, 2], &[1, 2]),
            Kind::Audit0 => (0, &[0, 1], &[]),
            Kind::Scan1 => (1, &[0, 1, 2][..self.shards.into()], &[]),
            Kind::Put0 => (0, &[0], &[0]),
            Kind::Put1 => (1, &[1], &[1]),
            Kind::Get0 => (0, &[0], &[]),
            Kind::Get1 => (1, &[1], &[]),
        };
        let [participants, success] = [reads, writes].map(|shards| shards.iter().copied().collect());
        let plain = model::Request { id: request.id(), coordinator, participants, success, ..Default::default() };
        if request.kind != Kind::Either0 {
            return plain;
        }
        let above = Value::from(request.round) * IDS_IN_ROUND;
        model::Request { compares: Few::one(0), above, failure: Few::one(1), ..plain }
    }

    /// Returns a request as the store gets it. The coordinator's key comes first, which routes it there.
    pub(super) fn call(self, request: Request) -> Call {
        let model::Request { id, coordinator, participants, compares, above, success, failure } =
            self.in_model(request);
        let own = usize::from(coordinator);
        let in_order = |of: Few| of.intersection(Few::one(own)).iter().chain(of.without(own).iter());
        let ops = |writers| {
            let put = |i| RequestOp::Put(PutRequest { key: self.key(i).key, value: bytes(id), lease: 0 });
            in_order(participants).map(|i| RequestOp::Range(self.key(i))).chain(in_order(writers).map(put)).collect()
        };
        let compare = |i| Compare {
            key: self.key(i).key,
            result: CompareResult::Greater,
            target: CompareTarget::Value(bytes(above)),
        };
        let request = match request.kind {
            Kind::Scan1 => read(KeyRange { key: vec![self.before_all].into(), range_end: vec![0].into() }),
            Kind::Get0 | Kind::Get1 => self.get(own),
            _ => {
                let compare = compares.iter().map(compare).collect();
                kv::Request::Txn(TxnRequest { compare, success: ops(success), failure: ops(failure) })
            }
        };
        Call { session: Some((id.into(), 1)), request: Arc::new(request) }
    }

    /// Returns a read of a shard's key.
    pub(super) fn get(self, shard: usize) -> kv::Request {
        read(self.key(shard))
    }

    /// Returns an answer as the model has it.
    ///
    /// # Panics
    /// If it is of a kind that none of the requests can get.
    pub(super) fn outcome(self, outcome: &kv::Outcome) -> Outcome {
        match outcome {
            Ok(Response::Range(read)) => Outcome::Committed(Branch::Success, self.values(read.kvs.iter())),
            Ok(Response::Txn(TxnResponse { succeeded, responses, .. })) => {
                let branch = if *succeeded { Branch::Success } else { Branch::Failure };
                Outcome::Committed(branch, self.values(keys_read(responses)))
            }
            Err(Rejection::Aborted(_)) => Outcome::Aborted,
            _ => panic!("no request can have the answer {outcome:?}"),
        }
    }

    /// Returns the value of each shard's key. It is 0 for one that is not among these.
    pub(super) fn values<'a>(self, keys: impl Iterator<Item = &'a Arc<KeyValue>>) -> [Value; MOST_SHARDS] {
        let mut values = [0; MOST_SHARDS];
        keys.for_each(|found| values[shard_of(&found.key, self.shards).index()] = value(&found.value));
        values
    }

    fn key(self, shard: usize) -> KeyRange {
        KeyRange { key: vec![self.letters[shard]].into(), range_end: Bytes::new() }
    }
}

/// Returns the keys that some operations have read.
pub(super) fn keys_read(results: &[ResponseOp]) -> impl Iterator<Item = &Arc<KeyValue>> {
    results.iter().flat_map(|result| if let ResponseOp::Range { kvs, .. } = result { &kvs[..] } else { &[] })
}

/// Returns the number that a key's value stands for.
pub(super) fn value(bytes: &[u8]) -> Value {
    Value::from_be_bytes(bytes.try_into().expect("requests write two bytes"))
}

/// The bytes of numbers are ordered as the numbers are.
fn bytes(value: Value) -> Bytes {
    value.to_be_bytes().to_vec().into()
}

fn read(range: KeyRange) -> kv::Request {
    kv::Request::Range(RangeRequest { range, ..RangeRequest::default() })
}

/// All kinds, in the order of their declaration.
pub(super) const KINDS: &[Kind] = {
    use Kind::{Audit0, Either0, Get0, Get1, Put0, Put1, Scan1, Skew0, Skew1, Transfer0, Transfer1, Transfer2, Wide1};
    &[Transfer0, Transfer1, Transfer2, Skew0, Skew1, Wide1, Either0, Audit0, Scan1, Put0, Put1, Get0, Get1]
};

const CALLS_IN_ROUND: u8 = 8;
/// More than there are kinds.
const IDS_IN_ROUND: Value = 16;
