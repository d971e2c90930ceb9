//! Linearizability of a queue whose enqueues have distinct values, in O(n log n).
//!
//! A value *stays* in the queue at least from the return of its enqueue to the call of its dequeue. A history without
//! unanswered operations is linearizable unless it has one of the [conflicts](Conflict). They are the four violations
//! of Henzinger, Sezgin and Vafeiadis (*Aspect-oriented linearizability proofs*, CONCUR 2013).
//!
//! An unanswered enqueue never returns, so its value need not stay. An unanswered dequeue can remove one *leftover*: a
//! value that no completed dequeue returned. Each conflict asks whether all values that were enqueued by some time can
//! be gone by another. So it is best for all of them if the earliest dequeue removes the earliest leftover, and so on.

use super::unique::{Access, NEVER};
use std::ops::Range;

/// The reason why the result of a dequeue is impossible. The numbers are indices of accesses.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Conflict {
    /// Nobody enqueued its value.
    Unwritten,
    /// It returned before the enqueue of its value was called.
    Early { enqueue: u32 },
    /// Another dequeue returned the same value.
    Twice { enqueue: u32, other: u32 },
    /// The value of the last of `stays` was enqueued before its own, and stayed until it returned.
    Overtook { enqueue: u32, stays: Vec<Stay> },
    /// It found the queue empty, although some value stayed at each instant.
    NotEmpty { stays: Vec<Stay> },
}

/// The time in which a value was certainly in the queue. A conflict that lists a leftover also lists all
/// earlier leftovers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Stay {
    pub(super) enqueue: u32,
    /// For a leftover, the unanswered dequeue that is assigned to it, if there are enough.
    pub(super) dequeue: Option<u32>,
    pub(super) is_leftover: bool,
    from: u32,
    until: u32,
}

/// Returns a dequeue with its conflict if the accesses are not linearizable. The value 0 stands for the empty queue.
pub(super) fn conflict(accesses: &[Access], values: usize) -> Option<(u32, Conflict)> {
    let results = || accesses.iter().zip(0..).filter_map(|(access, index)| Some((index, access, access.read?)));
    let (mut enqueues, mut dequeues) = (vec![None; values], vec![None; values]);
    for (access, index) in accesses.iter().zip(0..) {
        if let Some(value) = access.written {
            enqueues[value as usize] = Some(index);
        }
    }
    for (index, access, value) in results().filter(|&(.., value)| value != 0) {
        let Some(enqueue) = enqueues[value as usize] else { return Some((index, Conflict::Unwritten)) };
        if access.returned < accesses[enqueue as usize].call {
            return Some((index, Conflict::Early { enqueue }));
        }
        if let Some(other) = dequeues[value as usize].replace(index) {
            return Some((index, Conflict::Twice { enqueue, other }));
        }
    }
    let stays = Stays::of(accesses, &dequeues);
    results().find_map(|(index, access, value)| {
        let conflict = match enqueues[value as usize] {
            Some(enqueue) => {
                let stays = stays.throughout(accesses[enqueue as usize].call, access.returned)?;
                Conflict::Overtook { enqueue, stays }
            }
            None => Conflict::NotEmpty { stays: stays.covering(access.call, access.returned)? },
        };
        Some((index, conflict))
    })
}

struct Stays {
    /// In the order of their beginnings.
    all: Vec<Stay>,
    /// For each stay, the index of the one that ends last among it and the earlier ones.
    longest: Vec<u32>,
    /// The maximal intervals in which the queue was certainly not empty.
    occupied: Vec<Range<u32>>,
}

impl Stays {
    fn of(accesses: &[Access], dequeues: &[Option<u32>]) -> Self {
        let mut all = Vec::with_capacity(dequeues.len());
        for (access, enqueue) in accesses.iter().zip(0..).filter(|(access, _)| access.returned != NEVER) {
            if let Some(dequeue) = access.written.map(|value| dequeues[value as usize]) {
                all.push(Stay {
                    enqueue,
                    dequeue,
                    is_leftover: dequeue.is_none(),
                    from: access.returned,
                    until: NEVER,
                });
            }
        }
        all.sort_unstable_by_key(|stay| stay.from);
        let mut unanswered = accesses.iter().zip(0..).filter(|(access, _)| !access.has_value()).map(|(_, index)| index);
        let mut longest: Vec<u32> = Vec::with_capacity(all.len());
        let mut occupied: Vec<Range<u32>> = Vec::new();
        for index in 0..all.len() {
            let stay = &mut all[index];
            stay.dequeue = stay.dequeue.or_else(|| unanswered.next());
            stay.until = stay.dequeue.map_or(NEVER, |dequeue| accesses[dequeue as usize].call);
            let Stay { from, until, .. } = *stay;
            match occupied.last_mut() {
                Some(last) if from < last.end => last.end = until.max(last.end),
                _ if from < until => occupied.push(from..until),
                _ => {}
            }
            let longer = longest.last().copied().filter(|&other| all[other as usize].until >= until);
            longest.push(longer.unwrap_or(index as u32));
        }
        Self { all, longest, occupied }
    }

    /// Returns a stay that lasts from `start` to `end`, if there is one, after the stays that show this.
    fn throughout(&self, start: u32, end: u32) -> Option<Vec<Stay>> {
        self.longest_at(start).filter(|&longest| end < self.all[longest].until)?;
        // A leftover needs more evidence than another value.
        let candidates = self.all.iter().enumerate().filter(|(_, stay)| stay.from < start && end < stay.until);
        candidates.min_by_key(|(_, stay)| stay.is_leftover).map(|(index, _)| self.evidence(&[index]))
    }

    /// Returns stays that together last from `start` to `end`, if there are any.
    fn covering(&self, start: u32, end: u32) -> Option<Vec<Stay>> {
        let earlier = &self.occupied[..self.occupied.partition_point(|interval| interval.start < start)];
        earlier.last().filter(|interval| end < interval.end)?;
        self.throughout(start, end).or_else(|| {
            let next = |&last: &usize| self.longest_at(Some(self.all[last].until).filter(|&until| until < end)?);
            Some(self.evidence(&std::iter::successors(self.longest_at(start), next).collect::<Vec<_>>()))
        })
    }

    /// Returns the stay that ends last among those that began before a time.
    fn longest_at(&self, time: u32) -> Option<usize> {
        self.longest[..self.all.partition_point(|stay| stay.from < time)].last().map(|&index| index as usize)
    }

    /// Returns the stays with these ascending indices, and the leftovers that use up the earlier unanswered dequeues.
    fn evidence(&self, indices: &[usize]) -> Vec<Stay> {
        let leftovers = indices.iter().copied().rfind(|&index| self.all[index].is_leftover).unwrap_or_default();
        let is_shown =
            |index, stay: &Stay| stay.is_leftover && index < leftovers || indices.binary_search(&index).is_ok();
        self.all.iter().enumerate().filter(|&(index, stay)| is_shown(index, stay)).map(|(_, stay)| *stay).collect()
    }
}
