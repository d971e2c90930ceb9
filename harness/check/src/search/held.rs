//! Successors that are held until the visited set says whether they are new.
//!
//! Those of one state are looked up together, so that their cache misses overlap. The states themselves are in a vector
//! of the model's type, in the same order.
//!
//! The loops for each successor count an index. A user's test is unoptimised, and would call an iterator for each turn.

use super::ids::Ids;
use super::visited::{Batch, Origin, PARTITIONS, Partition, SharedPartition, owner};
use crate::identity::Print;

/// The visited set, as the inner loops see it.
#[derive(Clone, Copy)]
pub(crate) enum Known<'a> {
    /// That of a breadth-first search, which absorbs the new successors after the expansion. They are kept whole if
    /// their parent has no more than `most_whole` of them that a table does not share. Otherwise the parent is kept.
    Unchanging { partitions: &'a [Partition], most_whole: usize },
    /// That of a depth-first search, into which all threads insert.
    Shared(&'a [SharedPartition<'a>]),
}

/// A successor without its state.
#[derive(Clone, Copy, Default)]
pub(crate) struct Successor {
    pub(crate) print: Print,
    pub(crate) origin: Origin,
    /// The kind of its action.
    pub(crate) kind: u32,
}

/// A successor that was not in the visited set.
pub(crate) struct Kept {
    pub(crate) successor: Successor,
    /// Whether its own state is kept, and not its parent's.
    pub(crate) is_whole: bool,
    /// The index of that state among all that are kept.
    pub(crate) place: u32,
}

/// The successors that are held, and the results of earlier lookups.
#[derive(Default)]
pub(crate) struct Held {
    /// The successors that are held, up to the index `len`.
    waiting: [Successor; MOST],
    len: usize,
    /// Those that [`Self::look_up`] has not found.
    kept: Vec<Kept>,
    /// Number of fingerprints that [`Self::insert`] has added to each partition.
    pub(crate) inserted: [usize; PARTITIONS],
    /// The greatest of those numbers.
    most_inserted: usize,
    /// Number of fingerprints that it may add to a partition.
    pub(crate) room: usize,
    /// The number of successors for which there was no room, if that has happened.
    pub(crate) lacked: Option<usize>,
    /// The IDs for the states that it inserts, if the state graph is kept.
    pub(crate) ids: Option<Ids>,
}

impl Held {
    #[inline]
    pub(crate) fn push(&mut self, successor: Successor) {
        self.waiting[self.len] = successor;
        self.len += 1;
    }

    #[inline]
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Returns whether they must be looked up before another is added.
    #[inline]
    pub(crate) fn is_full(&self) -> bool {
        self.len == MOST
    }

    pub(crate) fn kept(&self) -> &[Kept] {
        &self.kept
    }

    /// Records where the states of the last `count` kept successors are: from `first` on if they are whole, and
    /// otherwise their parent's at `first`.
    #[inline]
    pub(crate) fn place_family(&mut self, count: usize, first: usize, is_whole: bool) {
        let start = self.kept.len() - count;
        for (at, kept) in self.kept[start..].iter_mut().enumerate() {
            kept.is_whole = is_whole;
            kept.place = (if is_whole { first + at } else { first }) as u32;
        }
    }

    pub(crate) fn clear(&mut self) {
        self.len = 0;
        self.kept.clear();
        self.inserted.fill(0);
        self.most_inserted = 0;
        self.lacked = None;
    }

    /// Returns whether so many more successors can be inserted, even if one partition gets all.
    #[inline]
    pub(crate) fn may_insert(&mut self, successors: usize) -> bool {
        let fits = self.most_inserted + successors <= self.room;
        self.lacked = if fits { None } else { Some(successors) };
        fits
    }

    /// Keeps the successors that the partitions do not have, adds them to the batches, and returns a bit for each.
    pub(crate) fn look_up(&mut self, partitions: &[Partition], batches: &mut [Batch], wide: bool) -> u32 {
        let mut homes = [0; MOST];
        let mut at = 0;
        while at < self.len {
            let print = self.waiting[at].print;
            homes[at] = partitions[owner(print)].home_word(print);
            at += 1;
        }

        let mut new = 0;
        at = 0;
        while at < self.len {
            let successor = self.waiting[at];
            let owner = owner(successor.print);
            if !partitions[owner].contains(successor.print, homes[at]) {
                new |= 1 << at;
                self.kept.push(Kept { successor, is_whole: false, place: 0 });
                batches[owner].push(successor.print, wide, successor.origin);
            }
            at += 1;
        }
        self.len = 0;
        new
    }

    /// Inserts the successors, and returns a bit for each that was new. If states have IDs, adds them to `targets`.
    pub(crate) fn insert(&mut self, partitions: &[SharedPartition<'_>], targets: &mut Vec<u32>) -> u32 {
        let mut homes = [0; MOST];
        let mut at = 0;
        while at < self.len {
            let print = self.waiting[at].print;
            homes[at] = partitions[owner(print)].home_word(print);
            at += 1;
        }

        let mut new = 0;
        at = 0;
        while at < self.len {
            let (is_new, id) = self.insert_one(partitions, self.waiting[at].print, homes[at]);
            if self.ids.is_some() {
                targets.push(id);
            }
            if is_new {
                new |= 1 << at;
            }
            at += 1;
        }
        self.len = 0;
        new
    }

    /// Inserts a fingerprint with this home word. Returns whether it was new, and its ID or else 0.
    #[expect(clippy::inline_always, reason = "the compiler would call it for each step")]
    #[inline(always)]
    fn insert_one(&mut self, partitions: &[SharedPartition<'_>], print: Print, home: u64) -> (bool, u32) {
        let owner = owner(print);
        let mut id = 0;
        if let Some(ids) = &mut self.ids {
            id = ids.peek();
            if let Some(known) = partitions[owner].insert_with_id(print, home, id) {
                return (false, known);
            }
            ids.assign(id);
        } else if !partitions[owner].insert(print, home) {
            return (false, id);
        }

        self.inserted[owner] += 1;
        if self.inserted[owner] > self.most_inserted {
            self.most_inserted = self.inserted[owner];
        }
        (true, id)
    }
}

/// Number of successors that are looked up together. Each has a bit in the result.
const MOST: usize = 16;
