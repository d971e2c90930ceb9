//! Tests that ten times the waiters or holders cost about ten times the work, and that memory returns afterwards.
//!
//! Work is counted in steps and in allocated bytes. A step is a comparison of two owners, which every scan of a list
//! and every lookup makes, or an item that an iterator over an index yields.

use super::{Config, Fairness, Guard, LockTable, Mode, OwnerId, Policy, Refused};
use Mode::{IS, IX, S, U, X};
use std::cell::Cell;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::future::{pending, poll_fn};
use std::hash::{BuildHasherDefault, DefaultHasher};
use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

#[test]
fn waiters_for_a_hot_key() {
    assert_linear(|n, script| {
        script.lock(0, HOT, X);
        for i in 1..n {
            script.lock(i, i, X);
            script.lock(i, HOT, X);
        }
    });
}

#[test]
fn waiters_that_others_wait_for() {
    assert_linear(|n, script| {
        script.lock(0, HOT, X);
        for i in 1..n {
            script.lock(i, i, X);
            script.lock(n + i, n + i, X);
            script.lock(n + i, i, X);
            script.lock(i, HOT, X);
        }
    });
}

#[test]
fn shared_holders_that_upgrade() {
    assert_linear(|n, script| {
        for mode in [IS, S] {
            for i in 0..n {
                script.lock(i, HOT, mode);
            }
        }
    });
}

#[test]
fn waiting_upgrades() {
    assert_linear(|n, script| {
        script.lock(0, HOT, S);
        for mode in [IS, IX] {
            for i in 1..n {
                script.lock(i, HOT, mode);
            }
        }
    });
}

/// Each upgrade but the first closes a cycle. Its victim is the new upgrader in one order of ages, and the one that
/// waited in the other.
#[test]
fn readers_that_all_upgrade_to_write() {
    assert_linear(|n, script| {
        for mode in [S, X] {
            for i in 0..n {
                script.lock(i, HOT, mode);
            }
        }
        script.deadlocks = n as usize - 1;
    });
}

#[test]
fn readers_behind_an_upgrade_that_waits_for_readers() {
    assert_linear(|n, script| {
        for i in 0..n {
            script.lock(i, HOT, S);
        }
        script.lock(n, HOT, U);
        script.lock(n, HOT, X);
        for i in n + 1..2 * n {
            script.lock(i, i, X);
            script.lock(i, HOT, S);
        }
    });
}

/// The readers' searches are short only forwards, and the writers' only backwards.
#[test]
fn writers_that_others_wait_for_behind_readers_that_wait() {
    assert_linear(|n, script| {
        script.lock(0, OTHER, X);
        for i in 1..n {
            script.lock(i, HOT, S);
        }
        for i in 1..n {
            script.lock(n + i, i, X);
            script.lock(2 * n + i, 2 * n + i, X);
            script.lock(2 * n + i, i, X);
            script.lock(n + i, HOT, X);
            script.lock(i, OTHER, X);
        }
    });
}

#[test]
fn a_chain_of_waits_that_grows_at_either_end() {
    for is_reversed in [false, true] {
        assert_linear(|n, script| {
            for i in 0..n {
                script.lock(i, i, X);
            }
            for i in 1..n {
                let i = if is_reversed { n - i } else { i };
                script.lock(i, i - 1, X);
            }
        });
    }
}

#[test]
fn callers_without_an_owner_among_owners() {
    assert_linear(|n, script| {
        for _ in 0..n {
            script.requests.push(Request::Anonymous(HOT, S));
        }
        for i in 0..n {
            script.requests.push(Request::Anonymous(HOT, X));
            script.lock(i, i, X);
            script.lock(i, HOT, S);
        }
    });
}

#[test]
fn timeouts_and_overtaking_at_a_long_queue() {
    assert_linear(|n, script| {
        for i in 0..n {
            script.lock(i, HOT, S);
        }
        for i in n..2 * n {
            script.lock(i, HOT, X);
        }
        for i in 2 * n..3 * n {
            script.requests.push(Request::TimesOut(HOT));
            script.lock(i, HOT, S);
        }
    });
}

/// The search from the last request visits the holder that waits in the long queue before the one on the cycle.
#[test]
fn a_deadlock_beside_a_long_queue() {
    assert_linear(|n, script| {
        script.lock(n, OTHER, S);
        for i in 0..=n {
            script.lock(i, HOT, X);
        }
        script.lock(n + 1, OTHER, S);
        script.lock(n + 2, 0, X);
        script.lock(n + 1, 0, X);
        script.lock(n + 2, OTHER, X);
        script.deadlocks = 1;
    });
}

#[test]
fn a_second_reader_allocates_only_its_entry_and_a_list_of_holders() {
    let table = LockTable::new();
    let _first = table.acquire(HOT, S);
    let allocated = allocation_counter::measure(|| drop(table.acquire(HOT, S)));
    assert_eq!(allocated.count_total, 2);
}

/// The requests of a run, in order.
#[derive(Default)]
struct Script {
    requests: Vec<Request>,
    /// The keys and modes that each transaction asks for.
    transactions: BTreeMap<u32, Vec<(u32, Mode)>>,
    /// Number of owners that detection must refuse.
    deadlocks: usize,
}

enum Request {
    /// The next request of a transaction. It is an upgrade if the transaction holds the key.
    Next(u32),
    Anonymous(u32, Mode),
    /// A new owner takes a key of its own, and then waits for this key with a timeout of zero.
    TimesOut(u32),
}

/// The settings of a run.
#[derive(Clone, Copy, Debug)]
struct Setting {
    policy: Policy,
    fairness: Fairness,
    /// Whether transactions with lower numbers are older. Wait-die lets them wait in one order, wound-wait in the other.
    first_is_oldest: bool,
    /// Whether the transactions end in order, so that each is granted its key. Otherwise most are cancelled.
    ends_in_order: bool,
}

type Table = LockTable<u32, BuildHasherDefault<DefaultHasher>>;
type Task<'a> = Pin<Box<dyn Future<Output = ()> + 'a>>;

impl Script {
    fn lock(&mut self, transaction: u32, key: u32, mode: Mode) {
        self.transactions.entry(transaction).or_default().push((key, mode));
        self.requests.push(Request::Next(transaction));
    }

    fn run(&self, table: &Table, setting: Setting) {
        let deadlocks = Cell::new(0);
        let mut by_age: Vec<_> = self.transactions.iter().collect();
        if !setting.first_is_oldest {
            by_age.reverse();
        }
        let mut transactions: BTreeMap<_, _> =
            by_age.into_iter().map(|(number, locks)| (number, transaction(table, locks, &deadlocks))).collect();

        let mut tasks: Vec<Task<'_>> = Vec::new();
        for request in &self.requests {
            match *request {
                Request::Next(number) => poll(transactions.get_mut(&number).unwrap()),
                Request::Anonymous(key, mode) => {
                    let mut task: Task<'_> = Box::pin(async move {
                        let _guard = table.acquire_async(key, mode).await;
                        pending::<()>().await;
                    });
                    poll(&mut task);
                    tasks.push(task);
                }
                Request::TimesOut(key) => {
                    let mut owner = table.owner();
                    let _own = owner.acquire(OTHER, X).unwrap();
                    assert!(owner.acquire_timeout(key, X, Duration::ZERO).is_err());
                }
            }
        }

        tasks.extend(transactions.into_values());
        tasks.iter_mut().for_each(poll);
        assert_eq!(deadlocks.get(), if setting.policy == Policy::Detect { self.deadlocks } else { 0 }, "{setting:?}");
        if !setting.ends_in_order {
            fastrand::Rng::with_seed(0).shuffle(&mut tasks);
        }
        for mut task in tasks {
            poll(&mut task);
        }
    }
}

/// Returns a task that makes one request at each poll. It keeps its locks until it is dropped, also if it is refused.
fn transaction<'a>(table: &'a Table, locks: &'a [(u32, Mode)], deadlocks: &'a Cell<usize>) -> Task<'a> {
    let mut owner = table.owner();
    Box::pin(async move {
        let mut guards: Vec<(u32, Guard<_>)> = Vec::new();
        for &(key, mode) in locks {
            let result = match guards.iter_mut().find(|(held, _)| *held == key) {
                Some((_, guard)) => owner.upgrade_async(guard, mode).await,
                None => owner.acquire_async(key, mode).await.map(|guard| guards.push((key, guard))),
            };
            if result == Err(Refused::Deadlock) {
                deadlocks.set(deadlocks.get() + 1);
            }
            let mut has_paused = false;
            poll_fn(|_| if std::mem::replace(&mut has_paused, true) { Poll::Ready(()) } else { Poll::Pending }).await;
        }
        pending::<()>().await;
    })
}

fn poll(task: &mut Task<'_>) {
    assert!(task.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
}

/// Runs a script with some number of transactions and with ten times as many, under every policy.
fn assert_linear(write: impl Fn(u32, &mut Script)) {
    let few = if std::env::var_os("PROOFMARK_DEEP").is_some() { 1_000 } else { 100 };
    let eventual = Fairness::Eventual(Duration::MAX);
    // Any two of these three choices occur in all their combinations.
    let choices = [
        (Fairness::Strict, true, true),
        (Fairness::Strict, false, false),
        (eventual, true, false),
        (eventual, false, true),
    ];
    let scripts = [few, 10 * few].map(|n| {
        let mut script = Script::default();
        write(n, &mut script);
        script
    });
    for policy in [Policy::Detect, Policy::WaitDie, Policy::WoundWait] {
        for (fairness, first_is_oldest, ends_in_order) in choices {
            let setting = Setting { policy, fairness, first_is_oldest, ends_in_order };
            let [small, large] = scripts.each_ref().map(|script| measure(script, setting));
            assert!(large.steps <= MAX_STEP_FACTOR * small.steps, "{setting:?}: {small:?}, then {large:?}");
            assert!(large.bytes <= MAX_BYTE_FACTOR * small.bytes, "{setting:?}: {small:?}, then {large:?}");
            assert!(large.kept_bytes <= MAX_KEPT_BYTES, "{setting:?}: {large:?}");
        }
    }
}

#[derive(Debug)]
struct Work {
    steps: u64,
    bytes: u64,
    /// The memory that the empty table has kept.
    kept_bytes: i64,
}

fn measure(script: &Script, setting: Setting) -> Work {
    let config = Config { policy: setting.policy, shards: 1, ..Config::default() };
    let table = Table::with_fairness(config, setting.fairness, BuildHasherDefault::default());
    STEPS.set(0);
    let allocated = allocation_counter::measure(|| script.run(&table, setting));
    assert!(table.is_empty());
    Work { steps: STEPS.get(), bytes: allocated.bytes_total, kept_bytes: allocated.bytes_current }
}

pub(super) fn count_step() {
    STEPS.set(STEPS.get() + 1);
}

thread_local! {
    static STEPS: Cell<u64> = const { Cell::new(0) };
}

impl Ord for OwnerId {
    fn cmp(&self, other: &Self) -> Ordering {
        count_step();
        (self.is_anonymous(), self.number()).cmp(&(other.is_anonymous(), other.number()))
    }
}

impl PartialOrd for OwnerId {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for OwnerId {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

const HOT: u32 = u32::MAX;
const OTHER: u32 = u32::MAX - 1;

/// Ten, and the growth of a logarithm. Quadratic work would have a factor of up to a hundred.
const MAX_STEP_FACTOR: u64 = 20;
/// Ten, and room for vectors that have just doubled.
const MAX_BYTE_FACTOR: u64 = 14;
/// The least capacity of a shard, and the roots of two empty trees.
const MAX_KEPT_BYTES: i64 = 4_096;
