//! Compares `proofmark-ring` with `hashring`, `maglev` and `jumphash`.
//!
//! `docs/reference/benchmarks.md` describes the method.

mod hashers;
mod lookup;
mod quality;

use hashring::HashRing;
use std::collections::BTreeSet;
use std::hash::BuildHasher;

fn main() {
    lookup::report();
    quality::report();
}

/// Returns distinct random server addresses, in random order.
fn addresses(count: usize, random: &mut fastrand::Rng) -> Vec<String> {
    let mut addresses = BTreeSet::new();
    while addresses.len() < count {
        addresses.insert(format!("10.{}.{}.{}:11211", random.u8(..), random.u8(..), random.u8(..)));
    }
    let mut addresses = Vec::from_iter(addresses);
    random.shuffle(&mut addresses);
    addresses
}

/// Builds a `hashring` with the same number of virtual nodes as ours. An entry is a name and a virtual node's number.
fn hashring<S: BuildHasher>(names: &[String], hasher: S) -> HashRing<(&str, u32), S> {
    let mut ring = HashRing::with_hasher(hasher);
    ring.batch_add(names.iter().flat_map(|name| (0..VIRTUAL_NODES).map(|i| (name.as_str(), i))).collect());
    ring
}

const MEMBERS: u32 = 100;
const VIRTUAL_NODES: u32 = proofmark_ring_core::Ring::DEFAULT_VIRTUAL_NODES;
/// A prime, as Maglev requires, with about 650 entries per member.
const MAGLEV_TABLE: usize = 65_537;
