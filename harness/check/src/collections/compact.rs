//! Sorting and collecting that compile to little code, for work that is not done for each state.
//!
//! The standard library compiles thousands of instructions for each type and comparison that it sorts by. Collecting
//! into a tree sorts too, and collecting into a vector compiles hundreds for each type of iterator.

use std::cmp::Ordering;

/// Sorts like [`slice::sort_by`].
pub(crate) fn sort_by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    if items.len() > 1 {
        let order = sorted_indices(items.len(), &|one, other| compare(&items[one], &items[other]));
        permute(order, &mut |one, other| items.swap(one, other));
    }
}

/// Sorts like [`slice::sort_by_cached_key`].
pub fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    if items.len() > 1 {
        let keys: Vec<K> = items.iter().map(key).collect();
        let order = sorted_indices(keys.len(), &|one, other| keys[one].cmp(&keys[other]));
        permute(order, &mut |one, other| items.swap(one, other));
    }
}

/// Collects items by inserting one after the other.
pub fn collect<T, C: Default + Extend<T>>(items: impl IntoIterator<Item = T>) -> C {
    let mut collection = C::default();
    collection.extend(items);
    collection
}

/// Collects items into a vector by pushing one after the other.
pub(crate) fn to_vec<T>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut all = Vec::new();
    for item in items {
        all.push(item);
    }
    all
}

fn sorted_indices(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut indices: Vec<usize> = (0..count).collect();
    indices.sort_by(|&one, &other| compare(one, other));
    indices
}

/// Moves the item at `sources[i]` to `i`, for each `i`, by following the cycles of that permutation.
fn permute(mut sources: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..sources.len() {
        let mut target = start;
        loop {
            // A place that has its item becomes its own source.
            let source = std::mem::replace(&mut sources[target], target);
            if source == start {
                break;
            }
            swap(target, source);
            target = source;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn both_sorts_agree_with_the_stable_sort_of_the_standard_library(items: Vec<u8>) {
            let key = |item: &u8| item % 8;
            let mut expected = items.clone();
            expected.sort_by_key(key);

            let mut by_comparison = items.clone();
            sort_by(&mut by_comparison, |one, other| key(one).cmp(&key(other)));
            prop_assert_eq!(&by_comparison, &expected);

            let mut by_key = items;
            sort_by_key(&mut by_key, key);
            prop_assert_eq!(by_key, expected);
        }
    }
}
