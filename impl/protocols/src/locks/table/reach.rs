//! A test of whether one owner waits for another, directly or not, that does not walk through queues or idle holders
//! if it can avoid them.
//!
//! A waiter waits for all that are ahead of it, and those wait only for this key. So a *forward* search skips the
//! queue, and goes on with the holders that conflict with any mode that is asked for up to the waiter. That is slow if
//! there are many such holders, or a long chain of waits. A *backward* search starts from the other owner and visits
//! those that wait for it, which is slow if they are many. Either search alone gives the answer. They take turns with a
//! budget that doubles, so the test costs a small multiple of the cheaper one.
//!
//! Both see one key at a time, and so may see a path that never existed. But they miss no path that stands throughout
//! the test and whose keys are [contested](super::contested::Contested).

use super::LockTable;
use super::entry::Crowd;
use super::mode::{Mode, Modes};
use super::owner::OwnerId;
use super::queue::Position;
use std::collections::BTreeSet;
use std::hash::{BuildHasher, Hash};

/// The reason why a search ends before it has seen all that it can reach.
enum Stop {
    Found,
    OutOfBudget,
}

/// The state of a search in either direction.
struct Search {
    goal: OwnerId,
    met: BTreeSet<OwnerId>,
    /// Number of owners and keys that the search may still look at.
    budget: usize,
}

impl<K: Hash + Eq, S: BuildHasher> LockTable<K, S> {
    /// Returns false only if no path of one or more waits leads from `waiter` to `blocker`.
    pub(super) fn may_wait_for(&self, waiter: OwnerId, blocker: OwnerId) -> bool {
        let mut budget = FIRST_BUDGET;
        loop {
            let mut result = self.search_backward(blocker, Search::new(waiter, budget));
            if let Err(Stop::OutOfBudget) = result {
                result = self.search_forward(waiter, Search::new(blocker, budget));
            }
            match result {
                Ok(()) => return false,
                Err(Stop::Found) => return true,
                Err(Stop::OutOfBudget) => budget *= 2,
            }
        }
    }

    /// Searches among the owners that `start` waits for.
    fn search_forward(&self, start: OwnerId, mut search: Search) -> Result<(), Stop> {
        let mut to_visit = vec![start];
        while let Some(owner) = to_visit.pop() {
            let step = self.at_wait_of(owner, |crowd, position, _| {
                if crowd.waits_for(position, search.goal) {
                    return Err(Stop::Found);
                }
                for holder in crowd.holdings.conflicting(crowd.modes_ahead_of(position + 1)) {
                    // An upgrader does not wait for its own holding.
                    if holder != owner && search.meet(holder)? {
                        to_visit.push(holder);
                    }
                }
                Ok(())
            });
            if let Some((_, result)) = step {
                result?;
            }
        }
        Ok(())
    }

    /// Searches among the owners that wait for `start`, which must itself be waiting.
    fn search_backward(&self, start: OwnerId, mut search: Search) -> Result<(), Stop> {
        let mut to_visit = Vec::new();
        let step = self.at_wait_of(start, |crowd, position, _| {
            self.append_keys_of(start, &mut search, &mut to_visit)?;
            self.meet_waiters(crowd, position + 1, &mut search, &mut to_visit)
        });
        if let Some((_, result)) = step {
            result?;
        }

        while let Some((holder, hash)) = to_visit.pop() {
            let shard = self.shard(hash).lock();
            for crowd in shard.entries.candidates(hash).filter_map(|slot| slot.entry.as_crowd()) {
                if let Some(first) = crowd.first_blocked_by(holder) {
                    self.meet_waiters(crowd, first, &mut search, &mut to_visit)?;
                }
            }
        }
        Ok(())
    }

    /// Meets the waiters from a position on, and appends the contested keys that they hold.
    fn meet_waiters<W>(
        &self,
        crowd: &Crowd<W>,
        first: Position,
        search: &mut Search,
        to_visit: &mut Vec<(OwnerId, u64)>,
    ) -> Result<(), Stop> {
        for waiting in crowd.waiters.starting_at(first) {
            if search.meet(waiting.owner)? {
                self.append_keys_of(waiting.owner, search, to_visit)?;
            }
        }
        Ok(())
    }

    fn append_keys_of(
        &self,
        owner: OwnerId,
        search: &mut Search,
        to_visit: &mut Vec<(OwnerId, u64)>,
    ) -> Result<(), Stop> {
        let before = to_visit.len();
        self.contested.append_keys_of(owner, search.budget + 1, to_visit);
        search.spend(to_visit.len() - before)
    }
}

impl Search {
    fn new(goal: OwnerId, budget: usize) -> Self {
        Self { goal, met: BTreeSet::new(), budget }
    }

    /// Returns whether the search has to go on from this owner.
    fn meet(&mut self, owner: OwnerId) -> Result<bool, Stop> {
        if owner == self.goal {
            return Err(Stop::Found);
        }
        self.spend(1)?;
        Ok(!owner.is_anonymous() && self.met.insert(owner))
    }

    fn spend(&mut self, cost: usize) -> Result<(), Stop> {
        self.budget = self.budget.checked_sub(cost).ok_or(Stop::OutOfBudget)?;
        Ok(())
    }
}

/// The waits within one key, where a waiter also waits for all that block the waiters ahead of it.
impl<W> Crowd<W> {
    /// Returns whether the waiter at a position waits for `other`.
    fn waits_for(&self, position: Position, other: OwnerId) -> bool {
        let is_ahead = self.waiters.positions_of(other).any(|of_other| of_other < position);
        is_ahead || self.first_blocked_by(other).is_some_and(|first| first <= position)
    }

    /// Returns the position of the first waiter that conflicts with the holding of `holder`, except `holder` itself.
    pub(super) fn first_blocked_by(&self, holder: OwnerId) -> Option<Position> {
        let held = self.holdings.get(holder)?.mode;
        let is_other = |&position: &Position| self.waiters.get(position).owner != holder;
        let conflicting = Mode::ALL.into_iter().filter(|mode| !mode.is_compatible_with(held));
        conflicting.filter_map(|mode| self.waiters.positions_in(mode).find(is_other)).min()
    }

    /// Returns the modes that are waited for ahead of a position.
    fn modes_ahead_of(&self, position: Position) -> Modes {
        let is_ahead = |&mode: &Mode| self.waiters.positions_in(mode).next().is_some_and(|first| first < position);
        Mode::ALL.into_iter().filter(is_ahead).fold(Modes::default(), Modes::with)
    }
}

/// The budget of each search in its first turn. It is small for explorers, so that their few owners exhaust it.
const FIRST_BUDGET: usize = if cfg!(threads) { 1 } else { 4 };
