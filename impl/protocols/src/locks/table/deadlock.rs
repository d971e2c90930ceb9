//! Deadlock detection in the wait-for graph.
//!
//! An owner that holds a lock searches for a cycle when it begins to wait. The depth-first search of [`cycle_through`]
//! decides which cycle is found, and so which owner is refused. It lists all blockers of every owner that it visits,
//! which is too slow for a hot key. So once it meets a crowded key or grows long, it goes on only where the faster test
//! of [`reach`](super::reach) says that there may be a path back to its start. That changes no result.
//!
//! One cycle is taken before all others: that of two owners which upgrade the same key and block each other. Every
//! reader of a hot key can close such a cycle, so it is found without a look at the other holders.

use super::bug::Bug;
use super::entry::{Crowd, Ledger};
use super::owner::{OwnerId, Wait};
use super::queue::Position;
use super::waiter::{Fate, Waiter};
use super::{LockTable, Shard};
use crate::planted::Planted;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, Hash};
use std::sync::Arc;

/// Returns a cycle of waits through `start`, if there is one: each owner waits for the next, and the last for the
/// first. `waits_for` returns the owners that one waits for, and is called at most once for each.
///
/// The last owner to wait closes the cycle, so a search from that owner finds it.
pub fn cycle_through(start: OwnerId, mut waits_for: impl FnMut(OwnerId) -> Vec<OwnerId>) -> Option<Vec<OwnerId>> {
    let mut met = BTreeSet::from([start]);
    let mut path = vec![(start, waits_for(start).into_iter())];
    while let Some((_, to_visit)) = path.last_mut() {
        match to_visit.next() {
            Some(next) if next == start => return Some(path.into_iter().map(|(owner, _)| owner).collect()),
            Some(next) if met.insert(next) => path.push((next, waits_for(next).into_iter())),
            Some(_) => {}
            None => drop(path.pop()),
        }
    }
    None
}

/// Returns the victim of a deadlock: the youngest owner of the cycle, whichever owner finds it.
pub fn victim_of(cycle: &[OwnerId], planted: Planted<Bug>) -> Option<OwnerId> {
    let mut victim = cycle.iter().max();
    mutate!(in planted, OldestIsVictim => victim = cycle.iter().min());
    victim.copied()
}

impl<K: Hash + Eq, S: BuildHasher> LockTable<K, S> {
    /// Breaks every cycle of waits through an owner that has begun to wait. The last owner to wait closes a cycle, so
    /// no other has to search.
    pub(super) fn break_deadlocks(&self, start: OwnerId) {
        loop {
            let mut waits = BTreeMap::new();
            let Some(cycle) = self.find_cycle(start, &mut waits) else { return };
            // The waits were seen one after another, so there may never have been such a circle. What is seen twice was
            // there all the time between: an owner that waits acquires nothing, and a wait that is over does not come
            // back.
            let edges =
                cycle.iter().zip(cycle.iter().cycle().skip(1)).chain(cycle.iter().zip(cycle.iter().skip(1)).take(1));
            let stands = |(owner, next): (&OwnerId, &OwnerId)| {
                mutate!(self, BelievesFirstLook => return true);
                let again = self.at_wait_of(*owner, |crowd, position, ledger| crowd.blocks(*next, position, ledger));
                again.is_some_and(|(wait, blocks)| blocks && Arc::ptr_eq(&wait.waiter, &waits[owner].waiter))
            };
            if !edges.into_iter().all(stands) {
                continue;
            }
            if let Some(victim) = victim_of(&cycle, self.planted) {
                self.kill(&waits[&victim], Fate::Victim);
            }
        }
    }

    /// Returns a cycle of waits through `start`, if it sees one, and records the waits that it follows.
    fn find_cycle(&self, start: OwnerId, waits: &mut BTreeMap<OwnerId, Wait>) -> Option<Vec<OwnerId>> {
        let mut may_be_on_cycle = None;
        let mut cycle_of_upgraders = None;
        let mut follow = |owner| {
            if may_be_on_cycle == Some(false) {
                return None;
            }
            let mut rival = None;
            let (mut wait, mut blockers) = self.at_wait_of(owner, |crowd, position, ledger| {
                let is_crowded = crowd.holdings.len().max(crowd.waiters.len()) > MAX_UNCROWDED;
                // With only two holders, the search finds the rival first anyway.
                if is_crowded && owner == start {
                    rival = crowd.rival_of(position).cloned();
                }
                if is_crowded { None } else { Some(crowd.blockers(position, ledger)) }
            })?;
            if let Some(rival) = rival
                && let Some(rival_wait) = self.current_wait(&rival)
            {
                waits.extend([(start, wait), (rival.owner, rival_wait)]);
                cycle_of_upgraders = Some(vec![start, rival.owner]);
                return None;
            }

            let is_costly = blockers.is_none() || waits.len() >= MAX_SHORT_SEARCH;
            if is_costly && !*may_be_on_cycle.get_or_insert_with(|| self.may_wait_for(start, start)) {
                return None;
            }
            if blockers.is_none() && (owner == start || self.may_wait_for(owner, start)) {
                let (present, all) = self.wait_of(owner)?;
                wait = present;
                blockers = Some(all);
            }
            waits.insert(owner, wait);
            blockers
        };
        let cycle = cycle_through(start, |owner| follow(owner).unwrap_or_default());
        cycle_of_upgraders.or(cycle)
    }

    /// Returns the wait of a queued request, if its owner still waits for it. A refused or withdrawn request leaves the
    /// queue only later, and one whose future was forgotten stays there while its owner goes on.
    fn current_wait(&self, waiter: &Arc<Waiter>) -> Option<Wait> {
        let wait = self.owners.find(waiter.owner)?.wait()?;
        Some(wait).filter(|wait| Arc::ptr_eq(&wait.waiter, waiter) && waiter.look() == Fate::Waiting)
    }

    /// Returns an owner's current wait, and the owners that block it.
    fn wait_of(&self, owner: OwnerId) -> Option<(Wait, Vec<OwnerId>)> {
        self.at_wait_of(owner, Crowd::blockers)
    }

    /// Returns an owner's current wait, and what `look` sees under the latch of that key.
    ///
    /// The key becomes contested. A cycle enters each of its queues through a waiter that holds a lock, and that waiter's
    /// search begins here. So the last of these searches to begin finds all keys of the cycle contested.
    pub(super) fn at_wait_of<T>(
        &self,
        owner: OwnerId,
        look: impl FnOnce(&Crowd<Arc<Waiter>>, Position, &Ledger) -> T,
    ) -> Option<(Wait, T)> {
        let wait = self.owners.find(owner)?.wait()?;
        if wait.waiter.look() != Fate::Waiting {
            return None;
        }
        let mut latch = self.shard(wait.hash).lock();
        let Shard { entries, ledger, .. } = &mut *latch;
        let crowd = entries.find_mut(wait.hash, |slot| slot.has_waiter(&wait.waiter))?.entry.crowd();
        self.contested.add(wait.hash, crowd);
        let seen = look(crowd, crowd.position_of(&wait.waiter)?, ledger);
        drop(latch);
        Some((wait, seen))
    }
}

impl Crowd<Arc<Waiter>> {
    /// Returns the rival of the waiter at a position: the first upgrader ahead of it that waits for its holding.
    fn rival_of(&self, position: Position) -> Option<&Arc<Waiter>> {
        let owner = self.waiters.get(position).owner;
        let first = self.first_blocked_by(owner).filter(|&first| first < position)?;
        Some(&self.waiters.get(first).waiter)
    }

    /// Returns whether `other` is among the [blockers](Self::blockers) of the waiter at a position. It lists them only
    /// if `other` neither holds the key in a conflicting mode nor waits ahead.
    fn blocks(&self, other: OwnerId, position: Position, ledger: &Ledger) -> bool {
        let waiting = self.waiters.get(position);
        let conflicts = self.holdings.get(other).is_some_and(|held| !held.mode.is_compatible_with(waiting.mode));
        (conflicts && other != waiting.owner)
            || self.waiters.positions_of(other).any(|of_other| of_other < position)
            || self.blockers(position, ledger).contains(&other)
    }
}

/// Number of holders, and of waiters, up to which listing them costs no more than the test for a path.
const MAX_UNCROWDED: usize = 2;
/// Number of waits that a search follows before it tests whether there can be a cycle at all.
const MAX_SHORT_SEARCH: usize = 3;

#[cfg(all(test, not(threads)))]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Whether `from` comes to `to` by one wait or more, told by closing the relation.
    fn reaches(waits: &[Vec<u64>], from: u64, to: u64) -> bool {
        let mut reached: BTreeSet<u64> = waits[from as usize].iter().copied().collect();
        for _ in waits {
            reached = reached.iter().flat_map(|&one| waits[one as usize].iter().copied().chain([one])).collect();
        }
        reached.contains(&to)
    }

    proptest! {
        #[test]
        fn a_cycle_is_found_exactly_where_there_is_one(waits in prop::collection::vec(prop::collection::vec(0_u64..6, 0..4), 6)) {
            let named = |owner: OwnerId| waits[owner.number() as usize].iter().map(|&other| OwnerId::new(other)).collect();
            for start in 0..6 {
                let found = cycle_through(OwnerId::new(start), named);
                prop_assert_eq!(found.is_some(), reaches(&waits, start, start));
                if let Some(cycle) = found {
                    prop_assert_eq!(cycle[0], OwnerId::new(start));
                    for (one, next) in cycle.iter().zip(cycle.iter().cycle().skip(1)) {
                        prop_assert!(named(*one).contains(next), "{:?} does not wait for {:?}", one, next);
                    }
                }
            }
        }
    }
}
