//! The locks that requests need. They follow from a request, so a shard stores only its prepared transactions.

use super::work::{keys_of, writes};
use super::{Command, Work};
use crate::kv::{KeyRange, Request, TxnRequest};
use crate::locks::table::Mode;
use smallvec::SmallVec;

/// Locks on keys and ranges. A transaction takes those of both branches.
#[derive(Default)]
pub(super) struct Locks<'a>(SmallVec<Lock<'a>, 4>);

/// A lock on the keys from `key` to `end`, which are as in [`KeyRange`]. It also covers keys that do not exist.
#[derive(Clone, Copy)]
struct Lock<'a> {
    key: &'a [u8],
    end: &'a [u8],
    mode: Mode,
}

impl<'a> Locks<'a> {
    pub(super) fn of_command(command: &'a Command) -> Self {
        match command {
            Command::Execute(call) => Self::of_request(&call.request),
            Command::Prepare(prepare) => Self::of_work(&prepare.work),
            _ => Self::default(),
        }
    }

    pub(super) fn of_work(work: &'a Work) -> Self {
        if work.is_backup {
            Self(SmallVec::from([Lock { key: &[], end: &[0], mode: Mode::S }]))
        } else {
            Self::of_txn(&work.txn)
        }
    }

    pub(super) fn conflict_with(&self, others: &Locks) -> bool {
        let conflict = |one: &Lock, other: &Lock| !one.mode.is_compatible_with(other.mode) && one.overlaps(other);
        self.0.iter().any(|one| others.0.iter().any(|other| conflict(one, other)))
    }

    fn of_request(request: &'a Request) -> Self {
        let of_range = |range: &'a KeyRange, mode| Lock { key: &range.key, end: &range.range_end, mode };
        Self(SmallVec::from([match request {
            Request::Range(read) => of_range(&read.range, Mode::S),
            Request::DeleteRange(range) => of_range(range, Mode::X),
            Request::Put(put) => Lock { key: &put.key, end: &[], mode: Mode::X },
            Request::Txn(txn) => return Self::of_txn(txn),
            _ => return Self::default(),
        }]))
    }

    fn of_txn(txn: &'a TxnRequest) -> Self {
        let compared = txn.compare.iter().map(|compare| Lock { key: &compare.key, end: &[], mode: Mode::S });
        let ops = txn.success.iter().chain(&txn.failure).map(|op| {
            let (key, end) = keys_of(op);
            Lock { key, end, mode: if writes(op) { Mode::X } else { Mode::S } }
        });
        Self(compared.chain(ops).collect())
    }
}

impl Lock<'_> {
    /// Returns whether two ranges overlap, which they do if one has the first key of the other.
    fn overlaps(&self, other: &Lock) -> bool {
        self.covers(other.key) || other.covers(self.key)
    }

    fn covers(&self, key: &[u8]) -> bool {
        KeyRange::spans(self.key, self.end, key)
    }
}

/// Code that only planted bugs call.
impl Locks<'_> {
    pub(super) fn drop_ranges(&mut self) {
        self.0.retain(|lock| lock.end.is_empty());
    }
}
