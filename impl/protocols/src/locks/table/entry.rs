//! The entry of one key: its holders, its queue, and the rules for granting it.
//!
//! An entry makes all of the table's decisions, and is a plain value without threads, clocks or hashes. The rules are
//! those of Gray and Reuter, *Transaction Processing*, sections 7.8.1 to 7.8.4: first come, first served, except that
//! conversions go before first requests. The driver chooses the handle `W` of a waiter.
//!
//! With eventual fairness ([`Entry::allow_overtaking`]), a release does not grant the key to the queue. The first
//! waiter is woken ([`Entry::wake_next`]) and takes the key itself ([`Entry::retry`]), unless a later request was
//! faster ([`Entry::overtake`]).
//!
//! The lock service keeps entries in its snapshots, so their fields are part of a stored format.

use super::Policy;
use super::bug::Bug;
use super::mode::{Mode, Modes};
use super::owner::OwnerId;
use crate::planted::Planted;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::hash::{Hash, Hasher};

/// The entry of a key that is held or waited for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Entry<W> {
    /// One owner holds the key, nobody waits, and nobody else has held it in this generation. Most entries are so, and
    /// it takes no memory of its own.
    Sole(Holding),
    /// An entry in any other state.
    Crowd(Box<Crowd<W>>),
}

/// An owner's hold of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Holding {
    /// The holder.
    pub owner: OwnerId,
    /// The generation of the key in which it began. Of two holdings that conflict, the later one has the greater.
    pub sequencer: u64,
    /// The mode.
    pub mode: Mode,
    /// The value of [`Ledger::now`] when the holding began.
    pub since: u32,
}

/// An owner that waits for a key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Waiting<W> {
    /// The waiting owner.
    pub owner: OwnerId,
    /// The mode that is waited for.
    pub mode: Mode,
    /// Whether the owner holds the key already, in a weaker mode.
    pub upgrades: bool,
    /// The value of [`Ledger::now`] when the wait began.
    pub since: u32,
    /// The driver's handle for the waiter.
    pub waiter: W,
}

/// An entry with several holders, or with waiters.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Crowd<W> {
    /// Invariant: their owners differ, and their modes are compatible.
    holdings: Vec<Holding>,
    /// The queue, in the order in which it is served.
    ///
    /// Invariant: upgraders come first.
    waiters: VecDeque<Waiting<W>>,
    /// The sequencer of the latest grant.
    ///
    /// Invariant: no holding has a greater one.
    generation: u64,
    /// The modes in which a holding of this generation was ever granted.
    granted: Modes,
    /// Whether the queue has eventual fairness.
    eventual: bool,
    /// The waiter that was woken and has not retried yet. Only upgraders can be ahead of it.
    ///
    /// Invariant: there is none in strict order.
    woken: Option<OwnerId>,
}

/// The state that entries share: the time, and the counter of generations, which outlives each entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Ledger {
    /// The last generation that began, of any key.
    pub generation: u64,
    /// The time, in a unit that the driver chooses.
    pub now: u32,
    /// The bug that is planted, if any.
    pub planted: Planted<Bug>,
}

/// The result of a request or an upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The key is granted, with this sequencer.
    Granted(u64),
    /// The request has to wait. Nothing has changed yet.
    MustWait,
    /// The owner may not ask for this: it holds the key already; or, of an upgrade, it does not, or not in a weaker mode.
    Improper,
}

impl Ledger {
    fn next_generation(&mut self) -> u64 {
        self.generation += 1;
        self.generation
    }
}

impl<W> Entry<W> {
    /// The entry of a key that nobody held or waited for.
    #[inline]
    pub fn of(owner: OwnerId, mode: Mode, ledger: &mut Ledger) -> (Self, u64) {
        let sequencer = ledger.next_generation();
        (Entry::Sole(Holding { owner, sequencer, mode, since: ledger.now }), sequencer)
    }

    /// A first request. If it has to wait, that is up to [`Self::wait`].
    pub fn request(&mut self, owner: OwnerId, mode: Mode, ledger: &mut Ledger) -> Answer {
        if self.holding_of(owner).is_some() {
            return Answer::Improper;
        }
        let mut free = self.waiters().next().is_none();
        mutate!(ledger, Barges => free = true);
        if free && self.admits(owner, mode, ledger) {
            Answer::Granted(self.crowd().grant(owner, mode, ledger))
        } else {
            Answer::MustWait
        }
    }

    /// An upgrade to a stronger mode. If it has to wait, that is up to [`Self::wait`].
    pub fn upgrade(&mut self, owner: OwnerId, mode: Mode, ledger: &mut Ledger) -> Answer {
        if !self.holding_of(owner).is_some_and(|holding| mode.is_stronger_than(holding.mode)) {
            return Answer::Improper;
        }
        let free = self.waiters().all(|waiting| !waiting.upgrades);
        let mut is_granted = free && self.admits(owner, mode, ledger);
        mutate!(ledger, UpgradeIgnoresHolders => is_granted = free);
        if is_granted { Answer::Granted(self.crowd().grant(owner, mode, ledger)) } else { Answer::MustWait }
    }

    /// Lets an owner wait whose request or upgrade has to.
    pub fn wait(&mut self, owner: OwnerId, mode: Mode, waiter: W, ledger: &Ledger) {
        let upgrades = self.holding_of(owner).is_some();
        let waiting = Waiting { owner, mode, upgrades, since: ledger.now, waiter };
        let crowd = self.crowd();
        let waiters = &mut crowd.waiters;
        let mut place =
            if upgrades { waiters.iter().take_while(|other| other.upgrades).count() } else { waiters.len() };
        mutate!(ledger, UpgradeQueuesLast => place = waiters.len());
        waiters.insert(place, waiting);
        mutate!(ledger, UpgradeReleasesFirst if upgrades => crowd.release_and_requeue(owner, place));
        if cfg!(debug_assertions) && ledger.planted.is_none() {
            crowd.check_invariants();
        }
    }

    /// A change to a weaker mode, which cannot fail; the new sequencer. `None` when the owner does not hold the key in a
    /// stronger mode, or waits for one. Each waiter that could be granted then is passed to `accept`.
    pub fn downgrade(
        &mut self,
        owner: OwnerId,
        mode: Mode,
        ledger: &mut Ledger,
        accept: impl FnMut(&W, &Holding) -> bool,
    ) -> Option<u64> {
        self.holding_of(owner).filter(|holding| holding.mode.is_stronger_than(mode))?;
        if self.waiters().any(|waiting| waiting.owner == owner) {
            return None;
        }
        let crowd = self.crowd();
        let sequencer = crowd.grant(owner, mode, ledger);
        mutate!(ledger, DowngradeServesNobody => return Some(sequencer));
        // In both orders: waiters that were only woken could lose to the owner's next upgrade for ever.
        crowd.grant_while(|_| true, ledger, accept);
        crowd.woken = crowd.woken_if_queued();
        Some(sequencer)
    }

    /// Ends an owner's holding, and returns whether it had one. Each waiter that can now be granted the key is passed
    /// to `accept`, and leaves the queue without the key if that returns false.
    pub fn release(&mut self, owner: OwnerId, ledger: &mut Ledger, accept: impl FnMut(&W, &Holding) -> bool) -> bool {
        let crowd = self.crowd();
        let before = crowd.holdings.len();
        crowd.holdings.retain(|holding| holding.owner != owner);
        mutate!(ledger, ServesByPreviousCount if before > 0 => return crowd.holdings.len() < before);
        crowd.serve(ledger, accept);
        self.holdings().len() < before
    }

    /// Removes a waiter, and returns whether it was queued. Each waiter that can now be granted the key is passed to
    /// `accept`.
    pub fn leave(
        &mut self,
        who: impl Fn(&Waiting<W>) -> bool,
        ledger: &mut Ledger,
        accept: impl FnMut(&W, &Holding) -> bool,
    ) -> bool {
        let crowd = self.crowd();
        let Some(place) = crowd.waiters.iter().position(who) else { return false };
        let owner = crowd.waiters[place].owner;
        let mut was_woken = crowd.woken == Some(owner);
        mutate!(ledger, LeaveKeepsWakeup => was_woken = false);
        if was_woken {
            crowd.woken = None;
        }
        crowd.waiters.remove(place);
        mutate!(ledger, LeaveForgetsHolding => crowd.holdings.retain(|holding| holding.owner != owner));
        mutate!(ledger, LeaveServesNobody => return true);
        crowd.serve(ledger, accept);
        true
    }

    /// Returns the owners that a waiter waits for: holders whose mode conflicts with its own, and all waiters before it.
    /// Naming only the last of these is not enough: when it gives up, those before it still block. Callers without an
    /// owner are not searched further, so the holders that block them are named as well. `None` when there is no such
    /// waiter.
    pub fn blockers(&self, who: impl Fn(&Waiting<W>) -> bool, ledger: &Ledger) -> Option<Vec<OwnerId>> {
        let waiters = self.waiter_count();
        let place = self.waiters().position(who)?;
        let waiting = self.waiters().nth(place)?;
        let mut blockers: Vec<_> = self.opponents(waiting).collect();
        mutate!(ledger, QueueBlocksNobody => return Some(blockers));
        for before in self.waiters().rev().skip(waiters - place) {
            blockers.push(before.owner);
            if before.owner.is_anonymous() {
                blockers.extend(self.opponents(before));
            }
            mutate!(ledger, NamesLastWaiterOnly if !before.owner.is_anonymous() => break);
        }
        Some(blockers)
    }

    /// The owners that hold the key or wait for it, but for this one.
    pub fn parties(&self, but: OwnerId) -> impl Iterator<Item = OwnerId> {
        let waiters = self.waiters().filter(|waiting| !waiting.upgrades).map(|waiting| waiting.owner);
        self.holdings().iter().map(|holding| holding.owner).chain(waiters).filter(move |&owner| owner != but)
    }

    /// Returns the holdings of the key.
    #[inline]
    pub fn holdings(&self) -> &[Holding] {
        match self {
            Entry::Sole(holding) => std::slice::from_ref(holding),
            Entry::Crowd(crowd) => &crowd.holdings,
        }
    }

    /// Returns the waiters, in the order in which they are served.
    pub fn waiters(&self) -> impl DoubleEndedIterator<Item = &Waiting<W>> {
        let crowd = match self {
            Entry::Sole(_) => None,
            Entry::Crowd(crowd) => Some(crowd),
        };
        crowd.into_iter().flat_map(|crowd| &crowd.waiters)
    }

    /// Returns the length of the queue.
    pub fn waiter_count(&self) -> usize {
        match self {
            Entry::Sole(_) => 0,
            Entry::Crowd(crowd) => crowd.waiters.len(),
        }
    }

    /// Returns whether the key has neither holders nor waiters, so that its entry can be removed.
    pub fn is_unused(&self, planted: Planted<Bug>) -> bool {
        let mut is_unused = self.holdings().is_empty() && self.waiter_count() == 0;
        mutate!(in planted, RemovesAwaitedEntry => is_unused = self.holdings().is_empty());
        mutate!(in planted, KeepsUnused => is_unused = false);
        is_unused
    }

    /// An owner's holding.
    pub fn holding_of(&self, owner: OwnerId) -> Option<&Holding> {
        self.holdings().iter().find(|holding| holding.owner == owner)
    }

    /// Whether the mode is compatible with what all others hold.
    fn admits(&self, owner: OwnerId, mode: Mode, ledger: &Ledger) -> bool {
        let mut others = self.holdings().iter().filter(|holding| holding.owner != owner);
        let is_compatible = |holding: &Holding| holding.mode.is_compatible_with(mode);
        mutate!(ledger, ComparesWithFirstHolder => return others.next().is_none_or(is_compatible));
        others.all(is_compatible)
    }

    /// The holders whose mode conflicts with a waiter's.
    fn opponents<'a>(&'a self, waiting: &'a Waiting<W>) -> impl Iterator<Item = OwnerId> + 'a {
        let conflicts =
            |holding: &&Holding| holding.owner != waiting.owner && !holding.mode.is_compatible_with(waiting.mode);
        self.holdings().iter().filter(conflicts).map(|holding| holding.owner)
    }

    fn crowd(&mut self) -> &mut Crowd<W> {
        if let Entry::Sole(holding) = *self {
            let (generation, granted) = (holding.sequencer, Modes::of(holding.mode));
            let (holdings, waiters) = (vec![holding], VecDeque::new());
            *self =
                Entry::Crowd(Box::new(Crowd { holdings, waiters, generation, granted, eventual: false, woken: None }));
        }
        match self {
            Entry::Crowd(crowd) => crowd,
            Entry::Sole(_) => unreachable!("it was made a crowd above"),
        }
    }
}

/// Separate steps, for a driver that delays grants.
impl<W> Entry<W> {
    /// Returns an entry without holders or waiters.
    pub fn unused() -> Self {
        let (holdings, waiters, granted) = Default::default();
        Entry::Crowd(Box::new(Crowd { holdings, waiters, generation: 0, granted, eventual: false, woken: None }))
    }

    /// Ends the holding or else the wait of an owner, and grants nothing. The driver must call [`Self::serve`] later.
    pub fn remove(&mut self, owner: OwnerId) {
        let Crowd { holdings, waiters, .. } = self.crowd();
        if let Some(place) = holdings.iter().position(|holding| holding.owner == owner) {
            holdings.remove(place);
        } else if let Some(place) = waiters.iter().position(|waiting| waiting.owner == owner) {
            waiters.remove(place);
        }
    }

    /// Grants the key to the first waiters, as far as their modes allow it.
    pub fn serve(&mut self, ledger: &mut Ledger) {
        self.crowd().serve(ledger, |_, _| true);
    }
}

/// Eventual fairness.
impl<W> Entry<W> {
    /// Switches the entry to eventual fairness. From now on, the driver must call [`Self::wake_next`] after every
    /// release, downgrade and leave.
    pub fn allow_overtaking(&mut self) {
        self.crowd().eventual = true;
    }

    /// Grants a first request ahead of the queue, if that is allowed, and returns its sequencer.
    ///
    /// `is_due` tells whether a waiter's time is up. It is called last, because it reads a clock, and only for the
    /// first waiter, which has waited longest.
    #[inline]
    pub fn overtake(
        &mut self,
        owner: OwnerId,
        mode: Mode,
        policy: Policy,
        ledger: &mut Ledger,
        is_due: impl FnOnce(&Waiting<W>) -> bool,
    ) -> Option<u64> {
        let Entry::Crowd(crowd) = self else { return None };
        let first = crowd.waiters.front()?;
        let is_free = crowd.eventual
            && crowd.holdings.iter().all(|holding| holding.owner != owner && holding.mode.is_compatible_with(mode));
        let mut upgrade_waits = first.upgrades;
        mutate!(ledger, OvertakesUpgrader => upgrade_waits = false);
        if !is_free || upgrade_waits {
            return None;
        }
        let mut policy_allows = crowd.may_wait_for(owner, policy);
        mutate!(ledger, OvertakesAtAnyAge => policy_allows = true);
        let mut overtakes = policy_allows && !is_due(first);
        mutate!(ledger, OvertakesWithoutBound => overtakes = policy_allows);
        overtakes.then(|| crowd.grant(owner, mode, ledger))
    }

    /// Returns the first waiter if it could take the key now and has not been woken yet. The driver must wake it, and
    /// the waiter must then [retry](Self::retry) or [leave](Self::leave).
    #[inline]
    pub fn wake_next(&mut self) -> Option<&W> {
        let Entry::Crowd(crowd) = self else { return None };
        if !crowd.eventual || crowd.woken.is_some() {
            return None;
        }
        let first = crowd.waiters.front().filter(|first| crowd.admits(first))?;
        crowd.woken = Some(first.owner);
        Some(&first.waiter)
    }

    /// Returns the waiter that was woken and has not retried yet.
    pub fn woken(&self) -> Option<OwnerId> {
        match self {
            Entry::Sole(_) => None,
            Entry::Crowd(crowd) => crowd.woken,
        }
    }

    /// Lets the woken waiter take the key, together with the compatible waiters right behind it. Each is passed to
    /// `accept`. If the key is taken, the waiter keeps its place and will be woken again.
    pub fn retry(&mut self, ledger: &mut Ledger, accept: impl FnMut(&W, &Holding) -> bool) {
        let crowd = self.crowd();
        crowd.grant_while(|_| true, ledger, accept);
        mutate!(ledger, RetryKeepsWakeup if crowd.woken_if_queued().is_some() => return);
        crowd.woken = None;
    }
}

/// Saved links to the explorer name states by their hash, so strict order omits the fields of eventual fairness.
impl<W: Hash> Hash for Crowd<W> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self { holdings, waiters, generation, granted, eventual, woken } = self;
        (holdings, waiters, generation, granted).hash(state);
        if *eventual {
            woken.hash(state);
        }
    }
}

impl<W> Crowd<W> {
    /// Returns whether the policy lets every waiter wait for `owner`. Wait-die and wound-wait prevent cycles by
    /// allowing waits in one direction of age only, and overtaking must not add a wait in the other.
    fn may_wait_for(&self, owner: OwnerId, policy: Policy) -> bool {
        let mut waiters = self.waiters.iter().map(|waiting| waiting.owner).filter(|waiter| !waiter.is_anonymous());
        owner.is_anonymous()
            || match policy {
                Policy::Detect => true,
                Policy::WaitDie => waiters.all(|waiter| waiter < owner),
                Policy::WoundWait => waiters.all(|waiter| waiter > owner),
            }
    }

    /// Returns the woken waiter, if it is still in the queue.
    fn woken_if_queued(&self) -> Option<OwnerId> {
        self.woken.filter(|&woken| self.waiters.iter().any(|waiting| waiting.owner == woken))
    }

    /// Returns whether a waiter's mode is compatible with what all others hold.
    fn admits(&self, waiting: &Waiting<W>) -> bool {
        self.holdings.iter().all(|held| held.owner == waiting.owner || held.mode.is_compatible_with(waiting.mode))
    }

    /// Hands the key over: in strict order to any waiter, with eventual fairness only to upgraders.
    #[inline]
    fn serve(&mut self, ledger: &mut Ledger, accept: impl FnMut(&W, &Holding) -> bool) {
        let strict = !self.eventual;
        self.grant_while(|first| strict || first.upgrades, ledger, accept);
    }

    /// Grants waiters in their order, as long as the first is eligible and compatible with what all others hold.
    #[inline]
    fn grant_while(
        &mut self,
        is_eligible: impl Fn(&Waiting<W>) -> bool,
        ledger: &mut Ledger,
        mut accept: impl FnMut(&W, &Holding) -> bool,
    ) {
        while let Some(first) = self.waiters.front().filter(|first| is_eligible(first) && self.admits(first)) {
            let (generation, granted) = self.generation_for(first.owner, first.mode, ledger);
            let holding = Holding { owner: first.owner, sequencer: generation, mode: first.mode, since: ledger.now };
            let accepted = accept(&first.waiter, &holding);
            self.waiters.pop_front();
            if accepted {
                self.begin_holding(holding, granted, ledger);
            }
            mutate!(ledger, ServesOne => break);
            mutate!(ledger, ServeEndsAtDeadWaiter if !accepted => break);
        }
        if cfg!(debug_assertions) && ledger.planted.is_none() {
            self.check_invariants();
        }
    }

    /// Grants a request, and returns its sequencer.
    fn grant(&mut self, owner: OwnerId, mode: Mode, ledger: &mut Ledger) -> u64 {
        let (mut sequencer, granted) = self.generation_for(owner, mode, ledger);
        mutate!(ledger, ConversionKeepsSequencer => sequencer = self.sequencer_of(owner).unwrap_or(sequencer));
        self.begin_holding(Holding { owner, sequencer, mode, since: ledger.now }, granted, ledger);
        if cfg!(debug_assertions) && ledger.planted.is_none() {
            self.check_invariants();
        }
        sequencer
    }

    /// Returns the generation of a new holding, and the modes granted in it. A holder that joins others and conflicts
    /// with no mode of their generation shares it. The holding that a conversion replaces does not count.
    fn generation_for(&self, owner: OwnerId, mode: Mode, ledger: &Ledger) -> (u64, Modes) {
        let joins = self.holdings.iter().any(|holding| holding.owner != owner);
        let mut conflicts = self.granted.conflict_with(mode);
        mutate!(ledger, JoinerKeepsGeneration => conflicts = false);
        if joins && !conflicts {
            (self.generation, self.granted.with(mode))
        } else {
            (ledger.generation + 1, Modes::of(mode))
        }
    }

    /// Begins a holding in place of the one that its owner has, if any.
    fn begin_holding(&mut self, holding: Holding, granted: Modes, ledger: &mut Ledger) {
        ledger.generation = ledger.generation.max(holding.sequencer);
        (self.generation, self.granted) = (holding.sequencer, granted);
        match self.holdings.iter_mut().find(|other| other.owner == holding.owner) {
            Some(converted) => *converted = holding,
            None => self.holdings.push(holding),
        }
    }

    /// Checks the last few holdings and the end of the queue, so that the time does not depend on their numbers. Each
    /// change of an entry ends with this, unless it only removes or wakes an owner.
    fn check_invariants(&self) {
        const CHECKED_HOLDINGS: usize = 4;
        let holdings = &self.holdings[self.holdings.len().saturating_sub(CHECKED_HOLDINGS)..];
        for (place, holding) in holdings.iter().enumerate() {
            assert!(holding.sequencer <= self.generation, "a holding is of a future generation");
            for other in &holdings[..place] {
                assert!(holding.owner != other.owner, "an owner holds a key twice");
                assert!(holding.mode.is_compatible_with(other.mode), "two holders conflict");
            }
        }
        if self.waiters.back().is_some_and(|last| last.upgrades) {
            assert!(self.waiters[0].upgrades, "an upgrader waits behind a first request");
        }
        assert!(self.eventual || self.woken.is_none(), "a waiter was woken in strict order");
    }
}

/// Code that only planted bugs call.
impl<W> Crowd<W> {
    /// Turns the queued upgrade at `place` into a release and a first request.
    fn release_and_requeue(&mut self, owner: OwnerId, place: usize) {
        self.holdings.retain(|holding| holding.owner != owner);
        self.waiters[place].upgrades = false;
        let last = self.waiters.remove(place);
        self.waiters.extend(last);
    }

    fn sequencer_of(&self, owner: OwnerId) -> Option<u64> {
        self.holdings.iter().find(|holding| holding.owner == owner).map(|holding| holding.sequencer)
    }
}
