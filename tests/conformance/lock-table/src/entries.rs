//! A core that runs the lock table's entries and its search for deadlocks, without threads.
//!
//! The table's critical section and the wakeup of a waiter are one step here: each owner that a step grants a key or
//! refuses gets its reply in that step. Each key has its own ledger, so that its generations can be counted. Invalid
//! requests, and those that would be refused at once, are never made.

use proofmark_core::{Core, Effects, Input, Never, Time};
use proofmark_protocols::Planted;
use proofmark_protocols::locks::table::entry::{Answer, Entry, Holding, Ledger, Waiting};
use proofmark_protocols::locks::table::{Bug, Mode, OwnerId, Policy, cycle_through, victim_of};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;
use std::hash::{Hash, Hasher};

/// A table with a fixed number of keys.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Entries {
    keys: Vec<Key>,
    /// The limit on the generations of each key, or 0 for no limit.
    generations: u64,
    planted: Planted<Bug>,
}

/// A key, with its history variables.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Key {
    /// The entry, if the key has holders or waiters. Each waiter carries its operation.
    pub(crate) entry: Option<Entry<Operation>>,
    ledger: Ledger,
    eventual: bool,
    /// The head of the queue, if its time is up. This replaces the clock.
    pub(crate) due: Option<OwnerId>,
    /// History variable: the greatest sequencer that was granted in each mode, in the order of [`Mode::ALL`].
    pub(crate) greatest: [u64; Mode::ALL.len()],
    /// History variable: the sequencers that were granted while no other owner held the key.
    pub(crate) fresh: BTreeSet<u64>,
}

/// The configuration of a table.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Config {
    pub(crate) keys: usize,
    pub(crate) generations: u64,
    pub(crate) eventual: bool,
    pub(crate) planted: Planted<Bug>,
}

/// A request of an owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) owner: usize,
    pub(crate) operation: Operation,
}

/// An operation on a key, or on the owner's current wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Operation {
    Request(usize, Mode),
    Try(usize, Mode),
    Upgrade(usize, Mode),
    Downgrade(usize, Mode),
    Release(usize),
    Cancel,
    TimeOut,
    /// Searches for a cycle of waits through the owner, and breaks it.
    Search,
    /// The owner was woken, and tries to take its key.
    Retry,
    /// The owner's time is up: it may no longer be overtaken.
    Expire,
}

/// The reply to an owner's request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Reply {
    pub(crate) owner: usize,
    pub(crate) operation: Operation,
    pub(crate) outcome: Outcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// The key is granted, with this sequencer.
    Granted(u64),
    /// The owner has left the queue.
    Left,
    /// The operation is complete.
    Done,
}

/// The grants to waiters, in order, each with the operation that had waited.
type Served = Vec<(Operation, Holding)>;

impl Entries {
    pub(crate) fn keys(&self) -> &[Key] {
        &self.keys
    }

    /// Returns whether an owner can make a request now. It must be valid, and must not be refused at once.
    pub(crate) fn is_possible(&self, &Request { owner, operation }: &Request) -> bool {
        let awaited = self.awaited_key(owner);
        let is_idle = awaited.is_none();
        let holding = |key: usize| self.keys[key].holding(owner);
        let can_request = |key: usize| is_idle && holding(key).is_none() && self.has_room(key, 1);

        match operation {
            Operation::Request(key, _) => can_request(key),
            Operation::Try(key, mode) => {
                can_request(key) && matches!(self.keys[key].clone().acquire(owner, mode, false), Answer::Granted(_))
            }
            Operation::Upgrade(key, mode) => {
                let holds_weaker = holding(key).is_some_and(|held| mode.is_stronger_than(held.mode));
                is_idle && holds_weaker && self.has_room(key, 2)
            }
            Operation::Downgrade(key, mode) => {
                let holds_stronger = holding(key).is_some_and(|held| held.mode.is_stronger_than(mode));
                awaited != Some(key) && holds_stronger && self.has_room(key, 1)
            }
            Operation::Release(key) => awaited != Some(key) && holding(key).is_some(),
            Operation::Cancel | Operation::TimeOut => !is_idle,
            Operation::Search => self.cycle(owner).is_some(),
            Operation::Retry => awaited.is_some_and(|key| self.keys[key].woken() == Some(id(owner))),
            Operation::Expire => self.keys.iter().any(|key| key.head() == Some(id(owner)) && key.due.is_none()),
        }
    }

    /// Returns whether the bound leaves a key this many generations. Like the model, it reserves one for each waiting
    /// request, and two for each waiting upgrade.
    fn has_room(&self, key: usize, generations: u64) -> bool {
        let Key { entry, ledger, .. } = &self.keys[key];
        let waiters = entry.iter().flat_map(Entry::waiters);
        let reserved: u64 = waiters.map(|waiting| if waiting.upgrades { 2 } else { 1 }).sum();
        self.generations == 0 || ledger.generation + reserved + generations <= self.generations
    }

    /// Returns the key that an owner waits for.
    pub(crate) fn awaited_key(&self, owner: usize) -> Option<usize> {
        let waits = |key: &Key| key.entry.iter().flat_map(Entry::waiters).any(|waiting| waiting.owner == id(owner));
        self.keys.iter().position(waits)
    }

    /// Returns the cycle of waits through an owner that the table's search finds.
    fn cycle(&self, owner: usize) -> Option<Vec<OwnerId>> {
        let blockers = |owner: OwnerId| {
            let at_key = |key: &Key| key.entry.as_ref()?.blockers(|waiting| waiting.owner == owner, &key.ledger);
            self.keys.iter().find_map(at_key).unwrap_or_default()
        };
        cycle_through(id(owner), blockers)
    }

    /// Ends an owner's wait, and replies to it and to the waiters that this unblocks.
    fn leave(&mut self, owner: OwnerId) -> Effects<Self> {
        let Some(key) = self.awaited_key(number(owner)) else { return Effects::none() };
        let (left, served) = self.keys[key].leave(owner);
        let left = left.map_or_default(|operation| reply(number(owner), operation, Outcome::Left));
        left.then(reply_to_granted(served))
    }
}

/// In strict order, the hash omits the fields of eventual fairness, so that saved links to the explorer stay valid.
impl Hash for Key {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self { entry, ledger, eventual, due, greatest, fresh } = self;
        (entry, ledger, greatest, fresh).hash(state);
        if *eventual {
            due.hash(state);
        }
    }
}

impl Key {
    pub(crate) fn holding(&self, owner: usize) -> Option<&Holding> {
        self.entry.as_ref()?.holding_of(id(owner))
    }

    /// Returns the waiters that retry: with eventual fairness, all but upgraders.
    pub(crate) fn retrying(&self) -> impl Iterator<Item = OwnerId> {
        let waiters = self.entry.iter().flat_map(Entry::waiters);
        waiters.filter(|waiting| self.eventual && !waiting.upgrades).map(|waiting| waiting.owner)
    }

    /// Returns the first waiter that retries.
    pub(crate) fn head(&self) -> Option<OwnerId> {
        self.retrying().next()
    }

    pub(crate) fn woken(&self) -> Option<OwnerId> {
        self.entry.as_ref()?.woken()
    }

    /// Grants a request or an upgrade if that is possible at once. Queues nothing.
    fn acquire(&mut self, owner: usize, mode: Mode, upgrades: bool) -> Answer {
        let others = self.holders();
        let ledger = &mut self.ledger;
        let answer = match &mut self.entry {
            Some(entry) if upgrades => entry.upgrade(id(owner), mode, ledger),
            Some(entry) => {
                let is_due = |first: &Waiting<Operation>| self.due == Some(first.owner);
                let overtook = entry.overtake(id(owner), mode, Policy::Detect, ledger, is_due);
                overtook.map_or_else(|| entry.request(id(owner), mode, ledger), Answer::Granted)
            }
            None => {
                let (entry, sequencer) = Entry::of(id(owner), mode, ledger);
                self.entry = Some(entry);
                Answer::Granted(sequencer)
            }
        };

        if let Answer::Granted(_) = answer {
            self.record_grants(others, self.holding(owner).copied());
        }
        answer
    }

    fn wait(&mut self, owner: usize, mode: Mode, operation: Operation) {
        if let Some(entry) = &mut self.entry {
            entry.wait(id(owner), mode, operation, &self.ledger);
            if self.eventual {
                entry.allow_overtaking();
            }
        }
    }

    fn downgrade(&mut self, owner: usize, mode: Mode) -> (Option<u64>, Served) {
        let others = self.holders();
        let mut served = Vec::new();
        let Some(entry) = &mut self.entry else { return (None, served) };
        let sequencer = entry.downgrade(id(owner), mode, &mut self.ledger, collect_grants(&mut served));
        self.reset_due();

        let weaker = sequencer.map(|sequencer| Holding { owner: id(owner), sequencer, mode, since: 0 });
        self.record_grants(others, weaker.into_iter().chain(served.iter().map(|(_, holding)| *holding)));
        (sequencer, served)
    }

    fn release(&mut self, owner: usize) -> Served {
        let mut others = self.holders();
        others.retain(|other| *other != id(owner));

        let mut served = Vec::new();
        if let Some(entry) = &mut self.entry {
            entry.release(id(owner), &mut self.ledger, collect_grants(&mut served));
        }
        self.settle(others, served)
    }

    /// Removes an owner from the queue. Returns its operation, and the grants that follow.
    fn leave(&mut self, owner: OwnerId) -> (Option<Operation>, Served) {
        let others = self.holders();
        let mut served = Vec::new();
        let Some(entry) = &mut self.entry else { return (None, served) };
        let operation = entry.waiters().find(|waiting| waiting.owner == owner).map(|waiting| waiting.waiter);
        entry.leave(|waiting| waiting.owner == owner, &mut self.ledger, collect_grants(&mut served));
        (operation, self.settle(others, served))
    }

    fn retry(&mut self) -> Served {
        let others = self.holders();
        let mut served = Vec::new();
        if let Some(entry) = &mut self.entry {
            entry.retry(&mut self.ledger, collect_grants(&mut served));
        }
        self.settle(others, served)
    }

    /// Completes a release, leave or retry: records the grants, wakes the next waiter, and removes an unused entry.
    fn settle(&mut self, others: Vec<OwnerId>, served: Served) -> Served {
        self.record_grants(others, served.iter().map(|(_, holding)| *holding));
        if let Some(entry) = &mut self.entry {
            entry.wake_next();
        }
        self.reset_due();
        self.entry.take_if(|entry| entry.is_unused(self.ledger.planted));
        served
    }

    /// Forgets that a waiter's time is up, once it is no longer the head of the queue.
    fn reset_due(&mut self) {
        if self.due.is_some() && self.due != self.head() {
            self.due = None;
        }
    }

    fn holders(&self) -> Vec<OwnerId> {
        self.entry.iter().flat_map(Entry::holdings).map(|holding| holding.owner).collect()
    }

    /// Updates the history variables for a sequence of grants. `holders` held the key before the first of them.
    fn record_grants(&mut self, mut holders: Vec<OwnerId>, grants: impl IntoIterator<Item = Holding>) {
        for holding in grants {
            let greatest = &mut self.greatest[holding.mode as usize];
            *greatest = holding.sequencer.max(*greatest);
            if holders.iter().all(|other| *other == holding.owner) {
                self.fresh.insert(holding.sequencer);
            }
            holders.push(holding.owner);
        }
    }
}

/// The text is short, since it appears in every state of a counterexample.
impl fmt::Debug for Entries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(&self.keys).finish()
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(entry) = &self.entry else { return write!(f, "no entry, generation {}", self.ledger.generation) };
        let held = entry.holdings().iter().map(|held| (number(held.owner), (held.mode, held.sequencer)));
        let waits = entry.waiters().map(|waiting| (number(waiting.owner), waiting.mode));

        f.debug_map().entries(held).finish()?;
        f.write_str(", then ")?;
        f.debug_list().entries(waits).finish()?;
        for (flag, owner) in [("woken", self.woken()), ("due", self.due)] {
            if let Some(owner) = owner {
                write!(f, ", {} is {flag}", number(owner))?;
            }
        }
        write!(f, ", generation {}", self.ledger.generation)
    }
}

/// Returns the callback by which an entry grants its waiters. Each waiter accepts, since none gives up during a step.
fn collect_grants(served: &mut Served) -> impl FnMut(&Operation, &Holding) -> bool {
    |operation, holding| {
        served.push((*operation, *holding));
        true
    }
}

fn reply(owner: usize, operation: Operation, outcome: Outcome) -> Effects<Entries> {
    Effects::none().reply(Reply { owner, operation, outcome })
}

fn reply_to_granted(served: Served) -> Effects<Entries> {
    let granted = |(operation, holding): (_, Holding)| {
        reply(number(holding.owner), operation, Outcome::Granted(holding.sequencer))
    };
    served.into_iter().map(granted).fold(Effects::none(), Effects::then)
}

fn id(owner: usize) -> OwnerId {
    OwnerId::new(owner as u64)
}

pub(crate) fn number(owner: OwnerId) -> usize {
    owner.number() as usize
}

impl Core for Entries {
    type Config = Config;
    type Message = Never;
    type Record = Never;
    type Request = Request;
    type Reply = Reply;
    type Timer = Never;

    fn recover(&Config { keys, generations, eventual, planted }: &Config, _: &[Never]) -> (Self, Effects<Self>) {
        let ledger = Ledger { planted, ..Ledger::default() };
        let key =
            Key { entry: None, ledger, eventual, due: None, greatest: [0; Mode::ALL.len()], fresh: BTreeSet::new() };
        (Self { keys: vec![key; keys], generations, planted }, Effects::none())
    }

    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        let Request { owner, operation } = match input {
            Input::Request(request) => request,
            Input::Receive { message, .. } => match message {},
            Input::Fired(timer) => match timer {},
        };

        let granted = |sequencer| reply(owner, operation, Outcome::Granted(sequencer));
        let done = reply(owner, operation, Outcome::Done);
        match operation {
            Operation::Request(key, mode) | Operation::Try(key, mode) | Operation::Upgrade(key, mode) => {
                let upgrades = matches!(operation, Operation::Upgrade(..));
                let tries = matches!(operation, Operation::Try(..));
                match self.keys[key].acquire(owner, mode, upgrades) {
                    Answer::Granted(sequencer) => return granted(sequencer),
                    Answer::MustWait if !tries => self.keys[key].wait(owner, mode, operation),
                    Answer::MustWait | Answer::Improper => {}
                }
                Effects::none()
            }
            Operation::Downgrade(key, mode) => {
                let (sequencer, served) = self.keys[key].downgrade(owner, mode);
                sequencer.map_or_default(granted).then(reply_to_granted(served))
            }
            Operation::Release(key) => done.then(reply_to_granted(self.keys[key].release(owner))),
            Operation::Cancel | Operation::TimeOut => done.then(self.leave(id(owner))),
            Operation::Retry => match self.awaited_key(owner) {
                Some(key) => done.then(reply_to_granted(self.keys[key].retry())),
                None => done,
            },
            Operation::Expire => {
                if let Some(key) = self.awaited_key(owner) {
                    self.keys[key].due = Some(id(owner));
                }
                done
            }
            Operation::Search => {
                let victim = self.cycle(owner).and_then(|cycle| victim_of(&cycle, self.planted));
                done.then(victim.map_or_default(|victim| self.leave(victim)))
            }
        }
    }
}
