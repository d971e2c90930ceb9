//! Insertions into the visited set are linearizable: one thread finds a state new, and all agree on its ID.

use crate::identity::Print;
use crate::runtime::sync::{AtomicU32, AtomicU64};
use crate::shared::SharedPartition;
use proofmark_threads::{Call, Threads};

/// The words of a partition.
#[derive(Default)]
struct Table {
    low: [AtomicU64; 4],
    high: Option<[AtomicU64; 4]>,
    ids: [AtomicU32; 4],
}

impl Table {
    fn wide() -> Self {
        Self { high: Some(std::array::from_fn(|_| AtomicU64::new(0))), ..Self::default() }
    }

    fn view(&self) -> SharedPartition<'_> {
        SharedPartition { low: &self.low, high: self.high.as_ref().map(|words| &words[..]), ids: &self.ids }
    }

    fn insert(&self, print: Print) -> bool {
        self.view().insert(print, self.view().home_word(print))
    }

    fn insert_with_id(&self, print: Print, call: &Call) -> Option<u32> {
        let id = u32::try_from(call.number() + 1).unwrap();
        self.view().insert_with_id(print, self.view().home_word(print), id)
    }
}

const A: Print = Print { low: 1, high: 1 };
const B: Print = Print { low: 2, high: 1 };
/// A fingerprint that differs from [`A`] only in its upper half.
const C: Print = Print { low: 1, high: 2 };
/// In a scenario of three threads, two may spin until the third has written its word.
const SPINNING: [&str; 1] = ["lowered-preemptions"];

#[test]
fn fingerprints_of_64_bits() {
    Threads::loom(Table::default)
        .operation("a", |table, _| table.insert(A))
        .operation("b", |table, _| table.insert(B))
        .max_calls(crate::max_calls())
        .assert_ok();
}

#[test]
fn fingerprints_of_128_bits() {
    Threads::loom(Table::wide)
        .operation("a", |table, _| table.insert(A))
        .operation("c", |table, _| table.insert(C))
        .accept(SPINNING)
        .max_calls(crate::max_calls())
        .assert_ok();
}

#[test]
fn fingerprints_with_ids() {
    Threads::loom(Table::default)
        .operation("a", |table, call| table.insert_with_id(A, call))
        .operation("b", |table, call| table.insert_with_id(B, call))
        .accept(SPINNING)
        .max_calls(crate::max_calls())
        .assert_ok();
}
