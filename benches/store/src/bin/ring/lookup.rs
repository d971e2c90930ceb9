//! Measures the time per lookup.

use crate::hashers::{BuildPrehashed, Prehashed};
use crate::{MAGLEV_TABLE, MEMBERS, addresses, hashring};
use jumphash::{CustomJumpHasher, JumpHasher};
use maglev::{ConsistentHasher, Maglev};
use proofmark_bench_runner::{Measurement, json};
use proofmark_ring_core::{Anchor, Member, Ring, hash};
use std::hint::black_box;
use std::time::Instant;

/// Looks up all keys once, and returns the nanoseconds per key.
type Round<'a> = Box<dyn Fn() -> f64 + 'a>;

/// The same keys as text and as hashes.
struct Keys {
    text: Vec<String>,
    positions: Vec<u64>,
}

pub fn report() {
    let mut random = fastrand::Rng::with_seed(1);
    let names = addresses(MEMBERS as usize, &mut random);
    let text: Vec<_> = (0..KEYS).map(|_| format!("user:{:010}", random.u32(..))).collect();
    let keys = Keys { positions: text.iter().map(|key| hash(key.as_bytes())).collect(), text };

    let ring = Ring::new(names.iter().map(Member::new)).expect("the names are distinct");
    let anchors = anchors(&mut random);
    let hashrings = (hashring(&names, hashring::DefaultHashBuilder), hashring(&names, BuildPrehashed::default()));
    let maglevs = (
        Maglev::with_capacity(&names, MAGLEV_TABLE),
        Maglev::with_capacity_and_hasher(&names, MAGLEV_TABLE, BuildPrehashed::default()),
    );
    let jumps = (JumpHasher::new_with_keys(0, 0), CustomJumpHasher::new(Prehashed::default()));
    let count = black_box(MEMBERS);

    let mut contenders = vec![
        ("hashring", keys.rounds(|key| hashrings.0.get(&key), |at| hashrings.1.get(&at))),
        ("maglev", keys.rounds(|key| maglevs.0.get(key), |at| maglevs.1.get(&at))),
        ("jumphash", keys.rounds(|key| jumps.0.slot(&key, count), |at| jumps.1.slot(&at, count))),
    ];
    contenders.push(("proofmark Ring", keys.rounds(|key| ring.owner(key.as_bytes()), |at| ring.owner_at(at))));
    for (name, anchor) in &anchors {
        contenders.push((name, keys.rounds(|key| anchor.bucket(key.as_bytes()), |at| anchor.bucket_at(at))));
    }

    // Rounds are short and interleaved, so other load on the machine affects all contenders alike. No
    // contender runs twice in a row, which would let the branch predictor learn the keys.
    let mut best = vec![[[f64::INFINITY; RUNS]; HASHES.len()]; contenders.len()];
    for turn in 0..RUNS * ROUNDS * HASHES.len() {
        let (run, column) = (turn / (ROUNDS * HASHES.len()), turn % HASHES.len());
        for ((_, rounds), best) in contenders.iter().zip(&mut best) {
            best[column][run] = best[column][run].min(rounds[column]());
        }
    }

    for ((name, _), times) in contenders.iter().zip(&best) {
        for (hash, runs) in HASHES.into_iter().zip(times) {
            Measurement::of("ring", name, json!({ "hash": hash }), "nanoseconds/lookup", runs.to_vec()).print();
        }
    }
}

impl Keys {
    /// Returns a round with the contender's own hash, one with XXH3, and one without hashing.
    fn rounds<'a, A, B>(
        &'a self,
        by_key: impl Fn(&str) -> A + 'a,
        by_position: impl Fn(u64) -> B + Copy + 'a,
    ) -> [Round<'a>; 3] {
        [
            Box::new(move || time(&self.text, |key| by_key(key))),
            Box::new(move || time(&self.text, |key| by_position(hash(key.as_bytes())))),
            Box::new(move || time(&self.positions, |&position| by_position(position))),
        ]
    }
}

fn time<K, T>(keys: &[K], lookup: impl Fn(&K) -> T) -> f64 {
    let start = Instant::now();
    for key in black_box(keys) {
        black_box(lookup(key));
    }
    start.elapsed().as_secs_f64() * 1e9 / keys.len() as f64
}

/// Returns anchors with the same number of working buckets. The others are removed in random order.
fn anchors(random: &mut fastrand::Rng) -> [(String, Anchor); 4] {
    [MEMBERS, MEMBERS * 11 / 10, MEMBERS * 2, MEMBERS * 10].map(|capacity| {
        let mut anchor = Anchor::new(capacity, capacity).expect("the capacity is within the limit");
        let mut buckets: Vec<_> = (0..capacity).collect();
        random.shuffle(&mut buckets);
        for &bucket in &buckets[MEMBERS as usize..] {
            anchor.remove(bucket).expect("the bucket is working");
        }
        (format!("proofmark Anchor, capacity {capacity}"), anchor)
    })
}

const KEYS: usize = 1 << 16;
/// The ways to hash a key, in the order of [`Keys::rounds`].
const HASHES: [&str; 3] = ["default", "XXH3", "none"];
const RUNS: usize = 5;
/// The result of a run is the fastest of this many rounds.
const ROUNDS: usize = 20;
