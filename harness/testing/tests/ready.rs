//! The ready models, on a map and a log in memory with planted bugs.

#![expect(clippy::unit_arg, reason = "the closures are shorter that way")]

use proofmark_test_support::reports::{assert_has, failure, line_of};
use proofmark_testing::driver::Result;
use proofmark_testing::ready::{Log, Map};
use std::collections::{BTreeMap, VecDeque};
use std::ops::{Bound, Range};

type Tree = BTreeMap<Vec<u8>, Vec<u8>>;

fn map() -> Map<Tree> {
    without_get().get(get)
}

fn without_get() -> Map<Tree> {
    empty().put(|tree, key, value| Ok(put(tree, key, value)))
}

fn without_put() -> Map<Tree> {
    empty().get(get)
}

fn empty() -> Map<Tree> {
    Map::new(|| Ok(Tree::new())).configure(|driver| driver.sample(STEPS))
}

#[expect(clippy::unnecessary_wraps, reason = "the operations of a map can fail")]
fn get(tree: &mut Tree, key: &[u8]) -> Result<Option<Vec<u8>>> {
    Ok(tree.get(key).cloned())
}

fn put(tree: &mut Tree, key: &[u8], value: &[u8]) {
    tree.insert(key.to_vec(), value.to_vec());
}

fn apply(tree: &mut Tree, &(key, value): &(&[u8], Option<&[u8]>)) {
    match value {
        Some(value) => put(tree, key, value),
        None => _ = tree.remove(key),
    }
}

fn range(tree: &Tree, bounds: (Bound<&[u8]>, Bound<&[u8]>)) -> Vec<(Vec<u8>, Vec<u8>)> {
    tree.range::<[u8], _>(bounds).map(|(key, value)| (key.clone(), value.clone())).collect()
}

fn queue() -> Log<VecDeque<Vec<u8>>> {
    Log::new(|| Ok(VecDeque::new()))
        .append(|queue, entry| Ok(queue.push_back(entry.to_vec())))
        .read(|queue| Ok(queue.iter().cloned().collect()))
        .configure(|driver| driver.sample(STEPS))
}

/// Returns a log that deletes the entries before the index that `first_kept` returns for a truncation.
fn log(first_kept: fn(u64) -> u64) -> Log<(u64, BTreeMap<u64, Vec<u8>>)> {
    Log::new(|| Ok((0, BTreeMap::new())))
        .append(|(next, entries), entry| {
            entries.insert(*next, entry.to_vec());
            *next += 1;
            Ok(())
        })
        .read(|(_, entries)| Ok(entries.values().cloned().collect()))
        .truncate_front(move |(_, entries), index| Ok(entries.retain(|&other, _| other >= first_kept(index))))
        .truncate_back(|(next, entries), index| {
            entries.split_off(&index);
            *next = index;
            Ok(())
        })
        .configure(|driver| driver.sample(STEPS))
}

/// A map that stores equal values of some sizes only once.
struct Deduplicating {
    /// The index of each key's value.
    keys: BTreeMap<Vec<u8>, usize>,
    values: Vec<Option<Vec<u8>>>,
    sizes: Range<usize>,
    counts_references: bool,
}

impl Deduplicating {
    fn new(sizes: Range<usize>, counts_references: bool) -> Self {
        Self { keys: BTreeMap::new(), values: Vec::new(), sizes, counts_references }
    }

    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.remove(key);
        let equal = self.values.iter().position(|other| other.as_deref() == Some(value));
        let index = equal.filter(|_| self.sizes.contains(&value.len())).unwrap_or(self.values.len());
        if index == self.values.len() {
            self.values.push(Some(value.to_vec()));
        }
        self.keys.insert(key.to_vec(), index);
    }

    fn remove(&mut self, key: &[u8]) {
        let Some(index) = self.keys.remove(key) else { return };
        if !(self.counts_references && self.keys.values().any(|&other| other == index)) {
            self.values[index] = None;
        }
    }

    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.values[*self.keys.get(key)?].clone()
    }
}

/// Requires that a test fails with a report that has these parts, and returns the report.
#[track_caller]
fn assert_fails<T>(test: impl FnOnce() -> T, parts: &[&str]) -> String {
    assert_has(failure(test), parts)
}

#[test]
fn a_correct_map_passes_with_all_operations() {
    let coverage = map()
        .remove(|tree, key| Ok(apply(tree, &(key, None))))
        .batch(|tree, changes| Ok(changes.iter().for_each(|change| apply(tree, change))))
        .scan(|tree| Ok(tree.clone().into_iter().rev().collect()))
        .range(|tree, bounds| Ok(range(tree, bounds)))
        .flush(|_| Ok(()))
        .compact(|_| Ok(()))
        .assert_ok();
    assert!(coverage.steps >= STEPS, "{coverage}");
}

#[test]
fn the_keys_show_mistakes_of_encoding() {
    let with_key = |encode: fn(&[u8]) -> &[u8]| {
        empty()
            .put(move |tree, key, value| Ok(put(tree, encode(key), value)))
            .get(move |tree, key| Ok(tree.get(encode(key)).cloned()))
    };
    assert_fails(|| with_key(|key| &key[..key.len() % 256]).assert_ok(), &["Map diverges", "of 300 bytes"]);
    assert_fails(
        || with_key(|key| key.split(|&byte| byte == 0).next().unwrap()).assert_ok(),
        &["Map diverges", r"\x00"],
    );

    let signed = map().range(|tree, bounds| {
        let mut entries = range(tree, bounds);
        entries.sort_by_key(|(key, _)| key.iter().map(|byte| byte.cast_signed()).collect::<Vec<_>>());
        Ok(entries)
    });
    assert_fails(|| signed.assert_ok(), &["Map diverges", r"\xff"]);
}

#[test]
fn the_values_show_mistakes_of_encoding() {
    let with_value =
        |encode: fn(&[u8]) -> &[u8]| without_put().put(move |tree, key, value| Ok(put(tree, key, encode(value))));
    assert_fails(|| with_value(|value| &value[..value.len() % 65_536]).assert_ok(), &["wrong bytes, which match"]);
    assert_fails(|| with_value(|value| value.strip_suffix(&[0]).unwrap_or(value)).assert_ok(), &["with zeros"]);

    let empty_is_absent = without_get().get(|tree, key| Ok(tree.get(key).filter(|value| !value.is_empty()).cloned()));
    assert_fails(|| empty_is_absent.assert_ok(), &["Map diverges", ", 0 bytes)"]);

    let keeps_equal_size = without_put().put(|tree, key, value| {
        if tree.get(key).is_none_or(|old| old.len() != value.len()) {
            put(tree, key, value);
        }
        Ok(())
    });
    assert_fails(|| keeps_equal_size.assert_ok(), &["Map diverges", "bytes #2"]);
}

#[test]
fn several_keys_get_the_same_value() {
    for sizes in [1..16, 16..5_000, 65_536..usize::MAX] {
        let test = |counts_references| {
            let sizes = sizes.clone();
            Map::new(move || Ok(Deduplicating::new(sizes.clone(), counts_references)))
                .put(|map, key, value| Ok(map.put(key, value)))
                .remove(|map, key| Ok(map.remove(key)))
                .get(|map, key| Ok(map.get(key)))
        };
        assert_fails(|| test(false).assert_ok(), &["Map diverges", " shared bytes)"]);
        test(true).configure(|driver| driver.sample(STEPS)).assert_ok();
    }
}

#[test]
fn a_shared_value_differs_from_the_others_even_with_one_byte() {
    for key_size in [1, 2, 8, 300] {
        map().key_sizes(key_size..=key_size).value_sizes(1..=1).configure(|driver| driver.sample(1_000)).assert_ok();
    }
}

#[test]
fn a_key_gets_its_earlier_value_again() {
    // The map skips the write of the value that it has last written for a key.
    let test = |forgets_removed: bool| {
        Map::new(|| Ok((Tree::new(), Tree::new())))
            .value_sizes(..=200)
            .put(|(tree, written), key, value| {
                if written.insert(key.to_vec(), value.to_vec()).is_none_or(|last| last != value) {
                    put(tree, key, value);
                }
                Ok(())
            })
            .remove(move |(tree, written), key| {
                if forgets_removed {
                    written.remove(key);
                }
                Ok(_ = tree.remove(key))
            })
            .get(|(tree, _), key| get(tree, key))
    };
    assert_fails(|| test(false).assert_ok(), &["Map diverges", "Remove("]);
    test(true).configure(|driver| driver.sample(STEPS)).assert_ok();
}

#[test]
fn a_log_gets_the_same_entry_twice_in_a_row() {
    // The log stores each entry with the number of its repetitions.
    let test = |counts_repetitions: bool| {
        Log::new(|| Ok(Vec::<(Vec<u8>, usize)>::new()))
            .entry_sizes(1..=200)
            .append(move |log, entry| {
                match log.last_mut() {
                    Some((last, count)) if last == entry => *count += usize::from(counts_repetitions),
                    _ => log.push((entry.to_vec(), 1)),
                }
                Ok(())
            })
            .read(|log| Ok(log.iter().flat_map(|(entry, count)| vec![entry.clone(); *count]).collect()))
            .configure(|driver| driver.sample(STEPS))
    };
    assert_fails(|| test(false).assert_ok(), &["Log diverges"]);
    test(true).assert_ok();
}

#[test]
fn batches_ranges_and_compactions_are_checked() {
    let reversed = map().batch(|tree, changes| Ok(changes.iter().rev().for_each(|change| apply(tree, change))));
    assert_fails(|| reversed.assert_ok(), &["Map diverges", "Batch(["]);

    let includes_end = map().range(|tree, (start, end)| match end {
        Bound::Excluded(key) => Ok(range(tree, (start, Bound::Included(key)))),
        _ => Ok(range(tree, (start, end))),
    });
    assert_fails(|| includes_end.assert_ok(), &["Map diverges", "key < "]);

    let loses_last = map().compact(|tree| Ok(_ = tree.pop_last()));
    assert_fails(|| loses_last.assert_ok(), &["Map diverges", "Compact"]);
}

#[test]
fn sizes_stay_within_their_limits() {
    without_put()
        .key_sizes(8..=8)
        .value_sizes(1..100)
        .put(|tree, key, value| {
            assert!(key.len() == 8 && (1..100).contains(&value.len()));
            Ok(put(tree, key, value))
        })
        .assert_ok();

    // With only one key, there are no ranges between two.
    let single = map().key_sizes(..1).value_sizes(..=1);
    single.range(|tree, bounds| Ok(range(tree, bounds))).assert_ok();
    assert_fails(|| map().key_sizes((Bound::Included(1), Bound::Excluded(1))), &["the range of sizes is empty"]);
}

#[test]
fn a_queue_must_pop_its_oldest_entry() {
    queue().pop(|queue| Ok(queue.pop_front())).assert_ok();
    assert_fails(|| queue().pop(|queue| Ok(queue.pop_back())).assert_ok(), &["Log diverges", "Pop"]);
}

#[test]
fn a_log_may_keep_released_entries_but_must_keep_the_others() {
    log(|index| index).assert_ok();
    log(|index| index / 4 * 4).assert_ok();
    assert_fails(|| log(|index| index.next_multiple_of(4)).assert_ok(), &["Log diverges", "TruncateFront("]);
}

#[test]
fn a_truncation_at_the_back_must_be_complete_when_it_returns() {
    let removes_one = queue().truncate_back(|queue, _| Ok(_ = queue.pop_back()));
    assert_fails(|| removes_one.assert_ok(), &["Log diverges", "TruncateBack("]);
}

#[test]
fn a_pin_fails_until_its_bug_is_fixed() {
    let faulty = || map().remove(|tree, _| Ok(tree.clear()));
    let report = assert_fails(|| faulty().assert_ok(), &["Map diverges"]);
    let file = line_of(&report, "saved as: ");

    assert_fails(|| faulty().seed(7).time_limit(std::time::Duration::MAX).pin_file(file).assert_ok(), &["pinned in: "]);
    map().remove(|tree, key| Ok(apply(tree, &(key, None)))).pin_file(file).assert_ok();
}

#[test]
fn a_second_closure_for_an_operation_is_refused() {
    assert_fails(|| map().get(|_, _| Ok(None)).assert_ok(), &["a test can have only one `get`"]);
    assert_fails(|| queue().append(|_, _| Ok(())).assert_ok(), &["a test can have only one `append`"]);
}

#[test]
fn a_test_that_lacks_an_operation_says_which() {
    assert_fails(|| Map::new(|| Ok(())).get(|(), _| Ok(None)).assert_ok(), &["add `put` or `batch`"]);
    assert_fails(|| Map::new(|| Ok(())).put(|(), _, _| Ok(())).assert_ok(), &["add `get`, `scan` or `range`"]);
    assert_fails(|| Log::new(|| Ok(())).append(|(), _| Ok(())).assert_ok(), &["add `read`"]);
    assert_fails(|| log(|index| index).pop(|_| Ok(None)).assert_ok(), &["give each a test of its own"]);
}

const STEPS: u64 = 300;
