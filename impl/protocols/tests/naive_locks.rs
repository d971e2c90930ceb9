//! The lock table against a naive one, which scans lists and searches the whole wait-for graph at every wait.
//!
//! The links check the rules with a few owners. Here there are enough for the table to index its entries and to prune
//! its searches, which must change no grant, no order and no victim.

use fastrand::Rng;
use proofmark_protocols::locks::table::entry::{Answer, Entry, Holding, Ledger};
use proofmark_protocols::locks::table::{
    Config, Fairness, Guard, LockTable, Mode, Owner, OwnerId, Policy, Refused, cycle_through,
};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::future::poll_fn;
use std::hash::{BuildHasherDefault, Hasher};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

#[test]
fn detection_refuses_the_same_owners_as_a_naive_search() {
    let extremes = compare(Policy::Detect, 90);
    assert!(extremes.refusals > 500 && extremes.longest_cycle > 8 && extremes.largest_entry > 40, "{extremes:?}");
}

#[test]
fn wait_die_refuses_the_same_owners_as_a_naive_scan() {
    let extremes = compare(Policy::WaitDie, 24);
    assert!(extremes.refusals > 500 && extremes.largest_entry > 40, "{extremes:?}");
}

#[test]
fn wound_wait_refuses_the_same_owners_as_a_naive_scan() {
    let extremes = compare(Policy::WoundWait, 24);
    assert!(extremes.refusals > 500 && extremes.largest_entry > 33, "{extremes:?}");
}

/// The extremes of some runs, which show that they reach the code for large entries and long searches.
#[derive(Debug, Default)]
struct Extremes {
    refusals: usize,
    longest_cycle: usize,
    largest_entry: usize,
}

fn compare(policy: Policy, seeds: u64) -> Extremes {
    let is_deep = std::env::var_os("PROOFMARK_DEEP").is_some();
    let mut extremes = Extremes::default();
    for seed in 0..if is_deep { 20 * seeds } else { seeds } {
        run(policy, seed, &mut extremes);
    }
    extremes
}

fn run(policy: Policy, seed: u64, extremes: &mut Extremes) {
    let mut random = Rng::with_seed(seed);
    let (owners, keys) = [(8, 3), (24, 16), (90, 3)][seed as usize % 3];
    let is_eventual = random.bool();
    // Some runs have mostly weak modes, and so many holders.
    let weak_modes = random.choice([0, 4, 40]).unwrap();
    let modes = [vec![Mode::IS; weak_modes], vec![Mode::S; weak_modes], Mode::ALL.to_vec()].concat();

    let fairness = if is_eventual { Fairness::Eventual(Duration::MAX) } else { Fairness::Strict };
    let config = Config { policy, shards: 2, looks: 0, ..Config::default() };
    let table = Table::with_fairness(config, fairness, BuildHasherDefault::default());
    let mut clients: Vec<_> = (0..owners).map(|_| Client::new(&table)).collect();
    let mut naive = Naive::new(policy, is_eventual, keys, extremes);

    for step in 0..400 {
        let client = &mut clients[random.usize(..owners)];
        let owner = client.id;
        let key = random.u8(..keys);
        let mode = *random.choice(&modes).unwrap();
        let context = format_args!("{policy:?}, seed {seed}, step {step}, {owner:?}");
        if client.request.is_some() {
            let cancels = random.u8(..6) == 0;
            assert_eq!(client.poll(cancels), naive.poll(owner, cancels), "{context}");
        } else if random.u8(..5) > 0 {
            assert_eq!(client.ask(key, mode), naive.ask(owner, key, mode), "{context}");
        } else if random.bool() {
            assert_eq!(client.downgrade(key, mode), naive.downgrade(owner, key, mode), "{context}");
        } else {
            for key in client.release_all() {
                naive.release(owner, key);
            }
        }
        assert_eq!(parties_of(&table), naive.parties(), "{context}");
    }
    drop(clients);
    assert!(table.is_empty());
}

type Table = LockTable<u8, BuildHasherDefault<Colliding>>;
type Outcome = Poll<Result<(), Refused>>;
/// The holders and then the waiters of each key, in order.
type Parties = BTreeMap<u8, [Vec<(OwnerId, Mode)>; 2]>;

fn parties_of(table: &Table) -> Parties {
    let entries = table.iter().map(|entry| {
        let holders = entry.holders.iter().map(|holder| (holder.owner, holder.mode)).collect();
        let waiters = entry.waiters.iter().map(|waiter| (waiter.owner, waiter.mode)).collect();
        (entry.key, [holders, waiters])
    });
    entries.collect()
}

/// Gives each hash to two keys.
#[derive(Default)]
struct Colliding(u64);

impl Hasher for Colliding {
    fn write(&mut self, bytes: &[u8]) {
        self.0 = u64::from(bytes[0] / 2).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

/// An owner of the real table. While it waits, its request has the transaction.
struct Client<'a> {
    id: OwnerId,
    transaction: Option<Transaction<'a>>,
    request: Option<Request<'a>>,
    cancels: Rc<Cell<bool>>,
}

struct Transaction<'a> {
    owner: Owner<&'a Table>,
    guards: BTreeMap<u8, Guard<&'a Table>>,
}

type Request<'a> = Pin<Box<dyn Future<Output = (Transaction<'a>, Result<(), Refused>)> + 'a>>;

impl<'a> Client<'a> {
    fn new(table: &'a Table) -> Self {
        let owner = table.owner();
        let id = owner.id();
        let transaction = Some(Transaction { owner, guards: BTreeMap::new() });
        Self { id, transaction, request: None, cancels: Rc::default() }
    }

    /// Requests a key, or an upgrade if the owner holds it.
    fn ask(&mut self, key: u8, mode: Mode) -> Outcome {
        let Transaction { mut owner, mut guards } = self.transaction.take().unwrap();
        let cancels = Rc::clone(&self.cancels);
        self.request = Some(Box::pin(async move {
            let result = if let Some(guard) = guards.get_mut(&key) {
                until_cancelled(owner.upgrade_async(guard, mode), &cancels).await
            } else {
                let acquired = until_cancelled(owner.acquire_async(key, mode), &cancels).await;
                acquired.map(|guard| drop(guards.insert(key, guard)))
            };
            (Transaction { owner, guards }, result)
        }));
        self.poll(false)
    }

    fn poll(&mut self, cancels: bool) -> Outcome {
        self.cancels.set(cancels);
        let polled = self.request.as_mut().unwrap().as_mut().poll(&mut Context::from_waker(Waker::noop()));
        polled.map(|(transaction, result)| {
            self.transaction = Some(transaction);
            self.request = None;
            result
        })
    }

    fn downgrade(&mut self, key: u8, mode: Mode) -> bool {
        let guard = self.transaction.as_mut().unwrap().guards.get_mut(&key);
        guard.is_some_and(|guard| guard.downgrade(mode).is_ok())
    }

    /// Returns the keys in the order in which they were released.
    fn release_all(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.transaction.as_mut().unwrap().guards).into_keys().collect()
    }
}

/// Awaits a request, but drops it at a poll that leaves it waiting while `cancels` is set.
async fn until_cancelled<T>(
    request: impl Future<Output = Result<T, Refused>>,
    cancels: &Cell<bool>,
) -> Result<T, Refused> {
    let mut request = pin!(request);
    poll_fn(|context| match request.as_mut().poll(context) {
        Poll::Pending if cancels.get() => Poll::Ready(Err(Refused::TimedOut)),
        polled => polled,
    })
    .await
}

/// The naive table. Its entries are never indexed.
struct Naive<'a> {
    policy: Policy,
    is_eventual: bool,
    entries: Vec<Entry<()>>,
    ledger: Ledger,
    /// The owners that were taken out of a queue, and have not been told yet.
    refused: BTreeMap<OwnerId, Refused>,
    wounded: BTreeSet<OwnerId>,
    extremes: &'a mut Extremes,
}

impl<'a> Naive<'a> {
    fn new(policy: Policy, is_eventual: bool, keys: u8, extremes: &'a mut Extremes) -> Self {
        let entries = vec![Entry::unused(); keys.into()];
        let (ledger, refused, wounded) = Default::default();
        Self { policy, is_eventual, entries, ledger, refused, wounded, extremes }
    }

    fn ask(&mut self, owner: OwnerId, key: u8, mode: Mode) -> Outcome {
        if self.entries.iter().all(|entry| entry.holding_of(owner).is_none()) {
            self.wounded.remove(&owner);
        }
        if self.wounded.contains(&owner) {
            return Poll::Ready(Err(Refused::Wounded));
        }

        let (entry, ledger) = (&mut self.entries[usize::from(key)], &mut self.ledger);
        let answer = if entry.holding_of(owner).is_some() {
            entry.upgrade(owner, mode, ledger)
        } else {
            let overtook = entry.overtake(owner, mode, self.policy, ledger, |_| false);
            overtook.map_or_else(|| entry.request(owner, mode, ledger), Answer::Granted)
        };
        match answer {
            Answer::Granted(_) => Poll::Ready(Ok(())),
            Answer::Improper => Poll::Ready(Err(Refused::NotStronger)),
            Answer::MustWait => self.wait(owner, key, mode),
        }
    }

    fn wait(&mut self, owner: OwnerId, key: u8, mode: Mode) -> Outcome {
        let entry = &mut self.entries[usize::from(key)];
        let parties: Vec<_> = entry.parties(owner).collect();
        self.extremes.largest_entry = self.extremes.largest_entry.max(parties.len());
        if self.policy == Policy::WaitDie && parties.iter().any(|&party| party < owner) {
            self.extremes.refusals += 1;
            return Poll::Ready(Err(Refused::Died));
        }
        entry.wait(owner, mode, (), &self.ledger);
        if self.is_eventual {
            entry.allow_overtaking();
        }

        if self.policy == Policy::WoundWait {
            for younger in parties.into_iter().filter(|&party| party > owner) {
                self.wounded.insert(younger);
                self.refuse(younger, Refused::Wounded);
            }
        }
        while let Some(cycle) = self.cycle_through(owner, key) {
            assert_eq!(self.policy, Policy::Detect, "the other policies prevent cycles");
            self.extremes.longest_cycle = self.extremes.longest_cycle.max(cycle.len());
            self.refuse(cycle.into_iter().max().unwrap(), Refused::Deadlock);
        }
        self.poll(owner, false)
    }

    /// Returns a cycle through an owner that waits for a key. One with an earlier upgrader of that key comes first.
    fn cycle_through(&self, owner: OwnerId, key: u8) -> Option<Vec<OwnerId>> {
        let entry = &self.entries[usize::from(key)];
        let position = entry.waiters().position(|waiting| waiting.owner == owner)?;
        let mut ahead = entry.waiters().take(position);
        if let Some(held) = entry.holding_of(owner)
            && let Some(rival) = ahead.find(|waiting| !waiting.mode.is_compatible_with(held.mode))
        {
            return Some(vec![owner, rival.owner]);
        }
        cycle_through(owner, |waiter| self.blockers(waiter))
    }

    fn poll(&mut self, owner: OwnerId, cancels: bool) -> Outcome {
        if let Some(refused) = self.refused.remove(&owner) {
            return Poll::Ready(Err(refused));
        }
        if let Some(entry) = self.entries.iter_mut().find(|entry| entry.woken() == Some(owner)) {
            entry.retry(&mut self.ledger, accept);
        }
        if cancels && self.leave(owner) {
            return Poll::Ready(Err(Refused::TimedOut));
        }
        let waits = self.entries.iter().flat_map(Entry::waiters).any(|waiting| waiting.owner == owner);
        if waits { Poll::Pending } else { Poll::Ready(Ok(())) }
    }

    fn downgrade(&mut self, owner: OwnerId, key: u8, mode: Mode) -> bool {
        self.entries[usize::from(key)].downgrade(owner, mode, &mut self.ledger, accept).is_some()
    }

    fn release(&mut self, owner: OwnerId, key: u8) {
        let entry = &mut self.entries[usize::from(key)];
        assert!(entry.release(owner, &mut self.ledger, accept), "the owner held the key");
        entry.wake_next();
    }

    fn refuse(&mut self, owner: OwnerId, refused: Refused) {
        if self.leave(owner) {
            self.refused.insert(owner, refused);
            self.extremes.refusals += 1;
        }
    }

    /// Ends an owner's wait, and returns whether it had one.
    fn leave(&mut self, owner: OwnerId) -> bool {
        for entry in &mut self.entries {
            if entry.leave(|waiting| waiting.owner == owner, &mut self.ledger, accept) {
                entry.wake_next();
                return true;
            }
        }
        false
    }

    fn blockers(&self, owner: OwnerId) -> Vec<OwnerId> {
        let of = |entry: &Entry<()>| entry.blockers(|waiting| waiting.owner == owner, &self.ledger);
        self.entries.iter().find_map(of).unwrap_or_default()
    }

    fn parties(&self) -> Parties {
        let used = (0..).zip(&self.entries).filter(|(_, entry)| !entry.is_unused(self.ledger.planted));
        let entries = used.map(|(key, entry)| {
            let holders = entry.holdings().iter().map(|holding| (holding.owner, holding.mode)).collect();
            let waiters = entry.waiters().map(|waiting| (waiting.owner, waiting.mode)).collect();
            (key, [holders, waiters])
        });
        entries.collect()
    }
}

fn accept<W>(_: &W, _: &Holding) -> bool {
    true
}
