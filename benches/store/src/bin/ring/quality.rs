//! Measures balance, and the keys that move when a member joins, over many member lists.

use crate::{MAGLEV_TABLE, MEMBERS, addresses, hashring};
use jumphash::JumpHasher;
use maglev::{ConsistentHasher, Maglev};
use proofmark_bench_runner::{Measurement, json};
use proofmark_ring_core::{Anchor, BoundedLoads, Member, Ring};
use std::collections::HashMap;

/// Returns the name of the owner of each key.
type Place = for<'a> fn(&'a [String], &[[u8; 8]]) -> Vec<&'a str>;

/// The results for one member list.
struct Sample {
    /// The highest load, relative to the mean.
    max_load: f64,
    /// The keys that move when a member joins, relative to a fair share for it.
    moved: f64,
}

pub fn report() {
    report_lists("proofmark Ring", EXACT_LISTS, |names, _| exact(names));
    let contenders: [(&str, Place); 6] = [
        ("hashring", on_hashring),
        ("maglev", on_maglev),
        ("jumphash", on_jump),
        ("proofmark Ring", on_ring),
        ("proofmark Ring, load limit 120%", on_bounded_ring),
        ("proofmark Anchor, capacity 200", on_anchor),
    ];
    for (name, place) in contenders {
        report_lists(name, SAMPLED_LISTS, |names, seed| sampled(place, names, seed));
    }
}

/// Measures the lists with the seeds `0..lists`. The last name of each list is the member that joins.
fn report_lists(name: &str, lists: u32, measure: impl Fn(&[String], u64) -> Sample) {
    let list = |seed| addresses(MEMBERS as usize + 1, &mut fastrand::Rng::with_seed(seed));
    let samples: Vec<_> = (0..lists.into()).map(|seed| measure(&list(seed), seed)).collect();
    let print = |metric, values| Measurement::of("ring", name, json!({ "lists": lists }), metric, values).print();
    print("highest load/mean load", samples.iter().map(|sample| sample.max_load).collect());
    let above = samples.iter().filter(|sample| sample.max_load > 1.2).count();
    print("percent of lists with a load above 1.2", vec![100.0 * above as f64 / f64::from(lists)]);
    print("moved keys/fair share", samples.iter().map(|sample| sample.moved).collect());
    let moved: f64 = samples.iter().map(|sample| sample.moved).sum();
    print("mean of moved keys/fair share", vec![moved / f64::from(lists)]);
}

fn exact(names: &[String]) -> Sample {
    let (before, after) = (ring(&names[..MEMBERS as usize]), ring(names));
    Sample {
        max_load: before.shares().map(|(_, share)| share).fold(0.0, f64::max) * f64::from(MEMBERS),
        moved: before.handoffs(&after).map(|handoff| handoff.share()).sum::<f64>() * names.len() as f64,
    }
}

fn sampled(place: Place, names: &[String], seed: u64) -> Sample {
    let keys: Vec<_> = (seed * KEYS..(seed + 1) * KEYS).map(u64::to_le_bytes).collect();
    let (before, after) = (place(&names[..MEMBERS as usize], &keys), place(names, &keys));
    // All owners are slices of `names`, so their addresses identify them.
    let mut loads = HashMap::new();
    for owner in &before {
        *loads.entry(owner.as_ptr()).or_insert(0_u32) += 1;
    }
    let moved = before.iter().zip(&after).filter(|(old, new)| old.as_ptr() != new.as_ptr()).count();
    Sample {
        max_load: f64::from(loads.into_values().max().unwrap_or(0) * MEMBERS) / KEYS as f64,
        moved: (moved * names.len()) as f64 / KEYS as f64,
    }
}

fn on_hashring<'a>(names: &'a [String], keys: &[[u8; 8]]) -> Vec<&'a str> {
    let ring = hashring(names, hashring::DefaultHashBuilder);
    keys.iter().map(|key| ring.get(key).expect("the ring has members").0).collect()
}

fn on_maglev<'a>(names: &'a [String], keys: &[[u8; 8]]) -> Vec<&'a str> {
    let table = Maglev::with_capacity(names.iter().map(String::as_str), MAGLEV_TABLE);
    keys.iter().map(|key| *table.get(key).expect("the table has members")).collect()
}

fn on_jump<'a>(names: &'a [String], keys: &[[u8; 8]]) -> Vec<&'a str> {
    let (jump, count) = (JumpHasher::new_with_keys(0, 0), count(names));
    keys.iter().map(|key| names[jump.slot(key, count) as usize].as_str()).collect()
}

fn on_ring<'a>(names: &'a [String], keys: &[[u8; 8]]) -> Vec<&'a str> {
    let ring = ring(names);
    borrow_names(names, &ring, keys.iter().map(|key| ring.owner(key)))
}

fn on_bounded_ring<'a>(names: &'a [String], keys: &[[u8; 8]]) -> Vec<&'a str> {
    let ring = ring(names);
    borrow_names(names, &ring, BoundedLoads::new(&ring, 120).expect("the limit is above 100").acquire_all(keys))
}

fn on_anchor<'a>(names: &'a [String], keys: &[[u8; 8]]) -> Vec<&'a str> {
    let anchor = Anchor::new(count(names), 2 * MEMBERS).expect("the capacity suffices");
    keys.iter().map(|key| names[anchor.bucket(key) as usize].as_str()).collect()
}

fn ring(names: &[String]) -> Ring {
    Ring::new(names.iter().map(Member::new)).expect("the names are distinct")
}

fn count(names: &[String]) -> u32 {
    names.len().try_into().expect("the list is short")
}

/// Returns the entries of `names` for members of a ring that was built from them.
fn borrow_names<'a, 'r>(
    names: &'a [String],
    ring: &Ring,
    owners: impl IntoIterator<Item = &'r Member>,
) -> Vec<&'a str> {
    let mut sorted: Vec<_> = names.iter().map(String::as_str).collect();
    sorted.sort_unstable();
    let number = |owner| ring.members().element_offset(owner).expect("the owner is a member");
    owners.into_iter().map(|owner| sorted[number(owner)]).collect()
}

const EXACT_LISTS: u32 = 1000;
const SAMPLED_LISTS: u32 = 20;
const KEYS: u64 = 500_000;
