//! A map whose keys are fingerprints.

use super::fingerprint::Print;

/// A map that keeps its entries in the order of their insertion.
///
/// A fingerprint needs no further hash. In an unoptimised build, a lookup here is also far cheaper than in a `HashMap`.
pub(crate) struct ByPrint<T> {
    entries: Vec<(Print, T)>,
    /// The indices of the entries, with linear probing. Its length is a power of two, and over half are [`EMPTY`].
    slots: Vec<u32>,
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
        if 2 * self.entries.len() < self.slots.len() {
            self.link(self.entries.len() - 1);
        } else {
            self.rebuild();
        }
    }

    pub(super) fn retain(&mut self, keeps: impl Fn(Print, &T) -> bool) {
        let before = self.entries.len();
        self.entries.retain(|(print, value)| keeps(*print, value));
        if self.entries.len() < before {
            self.rebuild();
        }
    }

    /// Returns the position of a fingerprint among the entries.
    pub(crate) fn index(&self, print: Print) -> Option<usize> {
        let slots = self.slots.as_slice();
        if slots.is_empty() {
            return None;
        }
        let mut slot = home(print);
        loop {
            let index = slots[slot & (slots.len() - 1)];
            if index == EMPTY {
                return None;
            }
            if self.entries.as_slice()[index as usize].0 == print {
                return Some(index as usize);
            }
            slot += 1;
        }
    }

    fn rebuild(&mut self) {
        self.slots = vec![EMPTY; (4 * self.entries.len()).next_power_of_two().max(16)];
        for index in 0..self.entries.len() {
            self.link(index);
        }
    }

    /// Gives an entry its slot.
    fn link(&mut self, index: usize) {
        let slots = self.slots.as_mut_slice();
        let mask = slots.len() - 1;
        let mut slot = home(self.entries.as_slice()[index].0) & mask;
        while slots[slot] != EMPTY {
            slot = (slot + 1) & mask;
        }
        slots[slot] = index as u32;
    }
}

impl<T> Default for ByPrint<T> {
    fn default() -> Self {
        Self { entries: Vec::new(), slots: Vec::new() }
    }
}

/// Returns the upper bits of a fingerprint, since a sample selects those whose lower bits are zero.
fn home(print: Print) -> usize {
    print.short() as usize
}

const EMPTY: u32 = u32::MAX;

#[cfg(test)]
mod tests {
    use super::{ByPrint, Print};

    #[test]
    fn entries_with_one_home_are_found_until_they_are_removed() {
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
