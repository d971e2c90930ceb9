//! A map whose keys are fingerprints.

use super::fingerprint::Print;
use crate::collections::distinct::firsts::Firsts;

/// A map that keeps its entries in the order of their insertion.
pub(crate) struct ByPrint<T> {
    entries: Vec<(Print, T)>,
    /// The index of each entry, under the first number that was free, counting from the lower half of its fingerprint.
    indices: Firsts,
}

impl<T> ByPrint<T> {
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn entries(&self) -> &[(Print, T)] {
        &self.entries
    }

    pub(super) fn into_entries(self) -> Vec<(Print, T)> {
        self.entries
    }

    pub(super) fn get(&self, print: Print) -> Option<&T> {
        Some(&self.entries[self.index(print)?].1)
    }

    pub(super) fn get_mut(&mut self, print: Print) -> Option<&mut T> {
        let index = self.index(print)?;
        Some(&mut self.entries[index].1)
    }

    /// Adds an entry for a fingerprint that has none.
    pub(crate) fn push(&mut self, print: Print, value: T) {
        self.entries.push((print, value));
        self.link(self.entries.len() - 1);
    }

    pub(super) fn retain(&mut self, keeps: impl Fn(Print, &T) -> bool) {
        let before = self.entries.len();
        self.entries.retain(|(print, value)| keeps(*print, value));
        if self.entries.len() < before {
            self.indices = Firsts::default();
            (0..self.entries.len()).for_each(|index| self.link(index));
        }
    }

    /// Returns the position of a fingerprint among the entries.
    pub(crate) fn index(&self, print: Print) -> Option<usize> {
        let mut key = print.low;
        loop {
            let index = self.indices.get(key)?;
            if self.entries.as_slice()[index].0 == print {
                return Some(index);
            }
            key = key.wrapping_add(1);
        }
    }

    fn link(&mut self, index: usize) {
        let mut key = self.entries.as_slice()[index].0.low;
        while self.indices.get_or_insert(key, index) != index {
            key = key.wrapping_add(1);
        }
    }
}

impl<T> Default for ByPrint<T> {
    fn default() -> Self {
        Self { entries: Vec::new(), indices: Firsts::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::{ByPrint, Print};

    #[test]
    fn entries_with_one_lower_half_are_found_until_they_are_removed() {
        let print = |number: u64| Print { low: u64::MAX - number / 2, high: number % 2 };
        let mut map = ByPrint::default();
        for number in 0..100 {
            assert_eq!(map.get(print(number)), None);
            map.push(print(number), number);
        }

        map.retain(|_, number| number % 3 == 0);
        for number in 0..100 {
            assert_eq!(map.get(print(number)), (number % 3 == 0).then_some(&number));
        }
        assert!(map.entries().is_sorted_by_key(|(_, number)| *number));
    }
}
