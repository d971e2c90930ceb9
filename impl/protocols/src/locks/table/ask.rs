//! Lock requests: each is granted at once, refused, or queued.

use super::bug::Bug;
use super::entry::{Answer, Entry, Ledger};
use super::mode::Mode;
use super::owner::{OwnerId, Standing, Wait};
use super::refused::Refused;
use super::waiter::{Fate, Sleeper, Waiter};
use super::{Fairness, Held, LockTable, Policy, Shard, Slot};
use crate::sync::{MutexGuard, millis, spin, step_aside};
use std::hash::{BuildHasher, Hash};
use std::sync::Arc;

/// A request for a key or for an upgrade.
struct Question<'a> {
    hash: u64,
    owner: OwnerId,
    mode: Mode,
    /// Whether the owner holds the key, and asks for a stronger mode.
    upgrades: bool,
    standing: Option<&'a Arc<Standing>>,
}

impl Question<'_> {
    fn wait(&self, waiter: &Arc<Waiter>) -> Wait {
        Wait { hash: self.hash, waiter: Arc::clone(waiter) }
    }
}

/// The result of a valid request: the sequencer of the grant, or the waiter in the queue.
pub(super) enum Asked {
    Granted(u64),
    Waits(Arc<Waiter>),
}

/// The pause between the looks of a request before it joins the queue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Backoff {
    /// Short spins, for tasks.
    Brief,
    /// Longer spins, for threads with a deadline, which a yield could miss.
    Spin,
    /// The same, and with eventual fairness then yields.
    Yield,
}

impl<K: Hash + Eq, S: BuildHasher> LockTable<K, S> {
    #[inline]
    fn must_be_allowed_to_ask(&self, standing: Option<&Arc<Standing>>) -> Result<(), Refused> {
        let mut is_wounded = standing.is_some_and(|standing| !standing.may_ask());
        mutate!(self, WoundIsIgnored => is_wounded = false);
        if is_wounded { Err(Refused::Wounded) } else { Ok(()) }
    }

    /// Asks for a key, and returns the holding or its waiter. Without a sleeper, a request that would wait is refused.
    #[expect(clippy::inline_always, reason = "what it returns is a guard's, which is best built where it is used")]
    #[inline(always)]
    pub(super) fn ask(
        &self,
        key: K,
        mode: Mode,
        standing: Option<&Arc<Standing>>,
        sleeper: Option<impl FnOnce() -> Option<Sleeper>>,
        backoff: Backoff,
    ) -> Result<(Held, Option<Arc<Waiter>>), Refused> {
        self.must_be_allowed_to_ask(standing)?;
        let hash = self.hasher.hash_one(&key);
        let mut latch = self.shard(hash).lock();
        let Shard { ledger, anonymous, .. } = &mut *latch;
        ledger.now = millis();
        let owner = standing.map_or_else(
            || {
                *anonymous += 1;
                mutate!(self, SharedAnonymousName => *anonymous = 0);
                OwnerId::anonymous(*anonymous)
            },
            |standing| standing.id,
        );
        let asked = match self.grant_if_unused(&mut latch, hash, key, owner, mode) {
            Ok(sequencer) => Asked::Granted(sequencer),
            Err(key) => {
                let question = Question { hash, owner, mode, upgrades: false, standing };
                self.ask_taken(latch, key, &question, sleeper, backoff)?
            }
        };
        match asked {
            Asked::Granted(sequencer) => Ok((Held { hash, owner, sequencer }, None)),
            Asked::Waits(waiter) => Ok((Held { hash, owner, sequencer: 0 }, Some(waiter))),
        }
    }

    /// Grants a key that has no entry, and returns the sequencer. Otherwise it gives the key back.
    #[expect(clippy::inline_always, reason = "this is the fast path of `ask`")]
    #[inline(always)]
    fn grant_if_unused(&self, shard: &mut Shard<K>, hash: u64, key: K, owner: OwnerId, mode: Mode) -> Result<u64, K> {
        mutate!(self, InsertsBlindly => return Err(key));
        let Shard { entries, ledger, .. } = shard;
        entries.try_insert(hash, key, &self.hasher, || Entry::of(owner, mode, ledger).0)?;
        Ok(ledger.generation)
    }

    /// Asks for a key that has an entry. It is separate from [`Self::ask`] to keep the inlined path short.
    #[inline(never)]
    fn ask_taken<'a>(
        &'a self,
        mut latch: MutexGuard<'a, Shard<K>>,
        key: K,
        question: &Question<'_>,
        sleeper: Option<impl FnOnce() -> Option<Sleeper>>,
        backoff: Backoff,
    ) -> Result<Asked, Refused> {
        let &Question { hash, owner, mode, .. } = question;
        let is_it = |slot: &Slot<K>| slot.key == key;
        let mut look = 0;
        loop {
            let Shard { entries, ledger, .. } = &mut *latch;
            let Some(Slot { entry, .. }) = entries.find_mut(hash, is_it) else { break };
            if let Some(sequencer) = entry.overtake(owner, mode, self.policy, ledger, |first| first.waiter.is_due()) {
                self.after_change(hash, entry);
                // The key is dropped after the latch, because its destructor may use the table.
                drop(latch);
                return Ok(Asked::Granted(sequencer));
            }
            if sleeper.is_none() || !self.looks_again(entry, question, backoff, look) {
                return self.ask_entry(latch, is_it, question, sleeper);
            }
            drop(latch);
            match backoff {
                Backoff::Brief => spin(look),
                // The holder has probably lost its core. A request outside the queue stalls nobody while it yields.
                Backoff::Yield if look >= SPINS_BEFORE_YIELD && self.fairness != Fairness::Strict => step_aside(1),
                Backoff::Spin | Backoff::Yield => spin(look + THREAD_BACKOFF),
            }
            look += 1;
            self.must_be_allowed_to_ask(question.standing)?;
            latch = self.shard(hash).lock();
        }
        mutate!(self, InsertsBlindly => { drop(latch); latch = self.shard(hash).lock() });
        let Shard { entries, ledger, .. } = &mut *latch;
        ledger.now = millis();
        let (entry, sequencer) = Entry::of(owner, mode, ledger);
        entries.insert(hash, Slot { key, entry }, &self.hasher);
        Ok(Asked::Granted(sequencer))
    }

    /// Returns whether a request should spin and test the key again instead of joining the queue. A single holder
    /// often releases sooner than a wait could begin. In strict order, a request joins an existing queue at once.
    fn looks_again(&self, entry: &Entry<Arc<Waiter>>, question: &Question<'_>, backoff: Backoff, look: u32) -> bool {
        let Some(holder) = entry.only_holding() else { return false };
        let conflicts = holder.owner != question.owner && !holder.mode.is_compatible_with(question.mode);
        if backoff != Backoff::Brief && self.fairness != Fairness::Strict {
            conflicts && look < 2 * self.looks
        } else {
            conflicts && look < self.looks && matches!(entry, Entry::Sole(_))
        }
    }

    /// Asks for a stronger mode. Without a sleeper, a request that would wait is refused.
    pub(super) fn ask_upgrade(
        &self,
        held: Held,
        mode: Mode,
        standing: Option<&Arc<Standing>>,
        sleeper: Option<impl FnOnce() -> Option<Sleeper>>,
    ) -> Result<Asked, Refused> {
        self.must_be_allowed_to_ask(standing)?;
        let mut latch = self.shard(held.hash).lock();
        latch.ledger.now = millis();
        let question = Question { hash: held.hash, owner: held.owner, mode, upgrades: true, standing };
        self.ask_entry(latch, |slot| held.is_in(&slot.entry), &question, sleeper)
    }

    /// Asks an entry that is there.
    fn ask_entry(
        &self,
        mut latch: MutexGuard<'_, Shard<K>>,
        is_it: impl Fn(&Slot<K>) -> bool,
        question: &Question<'_>,
        sleeper: Option<impl FnOnce() -> Option<Sleeper>>,
    ) -> Result<Asked, Refused> {
        let &Question { hash, owner, mode, upgrades, .. } = question;
        let Shard { entries, ledger, .. } = &mut *latch;
        let entry = &mut entries.find_mut(hash, is_it).ok_or(Refused::NotHeld)?.entry;
        let answer = if upgrades { entry.upgrade(owner, mode, ledger) } else { entry.request(owner, mode, ledger) };
        match answer {
            Answer::Granted(sequencer) => {
                self.after_change(hash, entry);
                Ok(Asked::Granted(sequencer))
            }
            Answer::Improper if upgrades => Err(Refused::NotStronger),
            Answer::Improper => Err(Refused::AlreadyHeld),
            Answer::MustWait => {
                mutate!(self, TriedUpgradeStaysQueued if sleeper.is_none() => self.strand(entry, ledger, question));
                let sleeper = sleeper.ok_or(Refused::WouldWait)?();
                let is_next = upgrades || entry.waiter_count() == 0;
                let waiter = Arc::new(Waiter::new(owner, sleeper, is_next, self.fairness, self.planted));
                let wounded = self.enqueue(entry, ledger, question, &waiter)?;
                self.after_change(hash, entry);
                drop(latch);
                self.has_begun_to_wait(question, &waiter, wounded);
                Ok(Asked::Waits(waiter))
            }
        }
    }

    /// Queues a request, if the policy allows it. Returns the waits of the owners that it wounds.
    fn enqueue(
        &self,
        entry: &mut Entry<Arc<Waiter>>,
        ledger: &Ledger,
        question: &Question<'_>,
        waiter: &Arc<Waiter>,
    ) -> Result<Vec<Wait>, Refused> {
        let &Question { owner, mode, standing, .. } = question;
        let mut wounded = Vec::new();
        // An anonymous caller holds one key and waits for no other, so it closes no cycle.
        if let Some(standing) = standing {
            if self.policy == Policy::WaitDie && self.dies(entry, owner) {
                return Err(Refused::Died);
            }
            self.register_wait(standing, question.wait(waiter))?;
            if self.policy == Policy::WoundWait {
                let younger = entry.crowd().take_younger(owner);
                wounded = younger.into_iter().filter_map(|party| self.owners.find(party)?.wound()).collect();
            }
        }
        entry.wait(owner, mode, Arc::clone(waiter), ledger);
        if self.fairness != Fairness::Strict {
            entry.allow_overtaking();
        }
        Ok(wounded)
    }

    /// Returns whether wait-die forbids an owner to wait for a key.
    fn dies(&self, entry: &Entry<Arc<Waiter>>, owner: OwnerId) -> bool {
        mutate!(self, YoungWaits => return entry.parties(owner).any(|party| owner.younger().contains(&party)));
        match entry {
            Entry::Sole(holding) => holding.owner < owner,
            Entry::Crowd(crowd) => crowd.has_older_than(owner),
        }
    }

    /// Makes a wait visible to the deadlock search, unless its owner is wounded.
    fn register_wait(&self, standing: &Standing, wait: Wait) -> Result<(), Refused> {
        mutate!(self, SearchesBeforeWaiting => return Ok(()));
        let mut is_wounded = !standing.begin_wait(wait);
        mutate!(self, WoundIsIgnored => is_wounded = false);
        if is_wounded { Err(Refused::Wounded) } else { Ok(()) }
    }

    /// Ends the waits of wounded owners and breaks deadlocks, after a request is queued and the latch is dropped.
    fn has_begun_to_wait(&self, question: &Question<'_>, waiter: &Arc<Waiter>, wounded: Vec<Wait>) {
        for wait in wounded {
            self.kill(&wait, Fate::Wounded);
        }
        if let Some(standing) = question.standing
            && self.policy == Policy::Detect
            && standing.holds_anything()
        {
            self.break_deadlocks(standing.id);
            mutate!(self, SearchesBeforeWaiting => standing.begin_wait(question.wait(waiter)));
        }
    }
}

/// Code that only planted bugs call.
impl<K, S> LockTable<K, S> {
    /// Queues an upgrade for which nobody waits.
    fn strand(&self, entry: &mut Entry<Arc<Waiter>>, ledger: &Ledger, question: &Question<'_>) {
        if question.upgrades {
            let waiter = Arc::new(Waiter::new(question.owner, None, false, self.fairness, self.planted));
            entry.wait(question.owner, question.mode, waiter, ledger);
        }
    }
}

/// Exponent of a thread's first spin. Each look takes the latch's cache line from the holder, so looks that come
/// sooner slow it down. Tasks start at 0, because the holder may be a task that needs this thread.
const THREAD_BACKOFF: u32 = 4;
const SPINS_BEFORE_YIELD: u32 = 2;
