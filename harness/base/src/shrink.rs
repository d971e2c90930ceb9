//! Shrinks a failing sequence by deleting chunks of it while it still fails.
//!
//! This is delta debugging with complements only (Zeller and Hildebrandt, *Simplifying and Isolating Failure-Inducing
//! Input*, 2002). Each pass tries to delete every chunk of one size, and the next pass halves the size.

use std::ops::Range;

/// Order in which chunks are tried.
///
/// The result depends on the order, and the ID of a stored counterexample depends on the result. So an existing
/// schedule must not change. New tools use [`Schedule::FromHalves`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Schedule {
    /// Starts with halves, and goes from front to back. Repeats the pass over single items until it deletes none.
    FromHalves,
    /// Like `FromHalves`, but first tries to delete everything.
    FromWhole,
    /// Like `FromHalves`, but goes from back to front and rounds sizes up. It suits items that need earlier ones.
    Backward,
    /// Like `FromWhole`, but size 2 follows size 3, and no pass is repeated. It suits a caller that alternates with
    /// other reductions.
    SingleRound,
}

/// Result of testing a shorter candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Attempt<T> {
    /// The candidate still fails, and shrinking continues from this value. The test may have shortened it further.
    Fails(T),
    /// The candidate does not fail, or not in the same way.
    Passes,
    /// The candidate was not tested because a limit was reached. Shrinking ends.
    Stop,
}

impl<T> From<Option<T>> for Attempt<T> {
    fn from(failing: Option<T>) -> Self {
        failing.map_or(Self::Passes, Self::Fails)
    }
}

/// Shrinks `items`, which are known to fail. `test` gets each candidate, and must not make it longer.
///
/// Returns false if `test` stopped it. Otherwise no single item can be deleted from the result, unless the schedule is
/// [`Schedule::SingleRound`].
pub fn shrink<T: Clone>(
    items: &mut Vec<T>,
    schedule: Schedule,
    mut test: impl FnMut(Vec<T>) -> Attempt<Vec<T>>,
) -> bool {
    delete_chunks(items.len(), schedule, &mut |chunk| match test([&items[..chunk.start], &items[chunk.end..]].concat())
    {
        Attempt::Fails(shorter) => {
            *items = shorter;
            Attempt::Fails(items.len())
        }
        Attempt::Passes => Attempt::Passes,
        Attempt::Stop => Attempt::Stop,
    })
}

/// Like [`shrink`], for a sequence of length `len` that the caller holds. `delete` removes a chunk if the rest still
/// fails, and returns the new length.
pub fn delete_chunks(
    mut len: usize,
    schedule: Schedule,
    delete: &mut dyn FnMut(Range<usize>) -> Attempt<usize>,
) -> bool {
    let mut size = schedule.first_size(len);
    while size > 0 {
        // Number of items that this pass has tried and kept.
        let (mut kept, mut has_deleted) = (0, false);
        while kept < len {
            let end = len.min(kept + size);
            let chunk = if schedule == Schedule::Backward { len - end..len - kept } else { kept..end };
            match delete(chunk) {
                Attempt::Fails(shorter) => (len, has_deleted) = (shorter, true),
                Attempt::Passes => kept = end,
                Attempt::Stop => return false,
            }
        }
        size = schedule.next_size(size, has_deleted);
    }
    true
}

impl Schedule {
    fn first_size(self, len: usize) -> usize {
        match self {
            Self::FromHalves | Self::Backward => len.div_ceil(2),
            Self::FromWhole | Self::SingleRound => len,
        }
    }

    /// Returns the size of the chunks in the next pass, or 0 if there is none.
    fn next_size(self, size: usize, has_deleted: bool) -> usize {
        match (self, size) {
            (_, 1) => usize::from(has_deleted && self != Self::SingleRound),
            (Self::Backward, _) => size.div_ceil(2),
            (Self::SingleRound, 3) => 2,
            _ => size / 2,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Schedule::{Backward, FromHalves, FromWhole, SingleRound};
    use super::{Attempt, Schedule, delete_chunks, shrink};

    /// Returns the chunks that are tried when only those in `deleted` can be deleted, each once.
    fn attempts(mut len: usize, schedule: Schedule, deleted: &[&str]) -> String {
        let mut tried = Vec::new();
        assert!(delete_chunks(len, schedule, &mut |chunk| {
            let name = format!("{chunk:?}");
            let fails = deleted.contains(&name.as_str()) && !tried.contains(&name);
            tried.push(name);
            len -= if fails { chunk.len() } else { 0 };
            fails.then_some(len).into()
        }));
        tried.join(" ")
    }

    /// The IDs of stored counterexamples depend on these orders.
    #[test]
    fn the_order_of_attempts_is_fixed() {
        assert_eq!(attempts(5, FromHalves, &[]), "0..3 3..5 0..1 1..2 2..3 3..4 4..5");
        assert_eq!(attempts(3, FromWhole, &[]), "0..3 0..1 1..2 2..3");
        assert_eq!(attempts(5, Backward, &[]), "2..5 0..2 3..5 1..3 0..1 4..5 3..4 2..3 1..2 0..1");
        assert_eq!(attempts(3, SingleRound, &[]), "0..3 0..2 2..3 0..1 1..2 2..3");
    }

    #[test]
    fn a_pass_continues_where_it_deleted() {
        assert_eq!(attempts(4, FromHalves, &["1..2"]), "0..2 2..4 0..1 1..2 1..2 2..3 0..1 1..2 2..3");
        assert_eq!(attempts(4, Backward, &["2..3"]), "2..4 0..2 3..4 2..3 1..2 0..1 2..3 1..2 0..1");
        assert_eq!(attempts(2, SingleRound, &["0..1"]), "0..2 0..1 0..1");
    }

    #[test]
    fn exactly_the_needed_items_remain() {
        for schedule in [FromHalves, FromWhole, Backward, SingleRound] {
            for mask in 0..1_u32 << 9 {
                let needed: Vec<u32> = (0..9).filter(|item| mask >> item & 1 == 1).collect();
                let mut items = (0..9).collect();
                let fails = |rest: Vec<u32>| needed.iter().all(|item| rest.contains(item)).then_some(rest).into();
                assert!(shrink(&mut items, schedule, fails));
                assert_eq!(items, needed, "{schedule:?}");
            }
        }
    }

    /// Whether a subset fails is arbitrary here, so deleting one item can make another one unnecessary.
    #[test]
    fn no_single_item_can_be_deleted_from_the_result() {
        for schedule in [FromHalves, FromWhole, Backward] {
            for seed in 0..200_u64 {
                let hash = |hash: u64, item: &u64| (hash ^ item).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(23);
                let fails = |items: &[u64]| items.len() == 12 || items.iter().fold(seed, hash).is_multiple_of(3);
                let mut items = (0..12).collect();
                assert!(shrink(&mut items, schedule, |rest| fails(&rest).then_some(rest).into()));
                assert!(fails(&items));
                assert!((0..items.len()).all(|at| !fails(&[&items[..at], &items[at + 1..]].concat())), "{seed}");
            }
        }
    }

    #[test]
    fn the_test_may_shorten_a_candidate() {
        let (mut items, mut lengths) = ((0..8).collect::<Vec<_>>(), Vec::new());
        assert!(shrink(&mut items, FromHalves, |rest| {
            lengths.push(rest.len());
            rest.iter().position(|&item| item == 5).map(|at| rest[..=at].to_vec()).into()
        }));
        assert_eq!((items, lengths), (vec![5], vec![4, 0, 0, 1, 0, 0]));
    }

    #[test]
    fn stopping_keeps_the_best_result_so_far() {
        let mut items = vec![1, 2, 3, 4];
        let is_finished =
            shrink(&mut items, FromHalves, |rest| if rest.len() == 2 { Attempt::Fails(rest) } else { Attempt::Stop });
        assert_eq!((is_finished, items), (false, vec![3, 4]));
    }

    #[test]
    fn an_empty_sequence_is_not_tested() {
        assert!(shrink(&mut Vec::<u8>::new(), FromWhole, |_| Attempt::Stop));
    }
}
