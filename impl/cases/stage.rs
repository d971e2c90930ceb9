//! The building blocks of test cases: a table, and actors whose calls are recorded.

use super::Case;
use super::history::{Answer, Operation, Recorder, call};
use super::table::{Bug, Config, Guard, HolderView, LockTable, Mode, Owner, Refused};
use crate::explorer::sync::atomic::AtomicUsize;
use crate::explorer::thread::{self, JoinHandle};
use crate::planted::Planted;
use crate::sync::{Deadline, Parker};
use std::collections::BTreeSet;
use std::collections::hash_map::DefaultHasher;
use std::future::Future;
use std::hash::BuildHasherDefault;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

/// The table of a case: its hasher is the same in every run.
pub(super) type Locks = Arc<LockTable<u8, BuildHasherDefault<DefaultHasher>>>;
/// A lock of a case.
pub(super) type Lock = Guard<Locks>;

/// A table with what it protects, and what was done with it.
#[derive(Clone)]
pub(super) struct Stage {
    table: Locks,
    recorder: Arc<Recorder>,
    /// For each key, the number of times that it was held in exclusive mode. Only holders write it, with relaxed
    /// ordering, so only the lock orders the writes.
    protected: Arc<[AtomicUsize]>,
    /// The same, counted by atomic additions, which need no lock.
    counted: Arc<[std::sync::atomic::AtomicUsize]>,
}

impl Stage {
    pub(super) fn new(&Case { policy, fairness, keys, looks, shards, .. }: &Case, bug: Option<Bug>) -> Self {
        let planted = bug.map_or_else(Planted::none, Planted::some);
        let config = Config { shards, policy, looks, planted };
        Self {
            table: Arc::new(LockTable::with_fairness(config, fairness, BuildHasherDefault::default())),
            recorder: Arc::default(),
            protected: (0..keys).map(|_| AtomicUsize::new(0)).collect(),
            counted: (0..keys).map(|_| std::sync::atomic::AtomicUsize::new(0)).collect(),
        }
    }

    /// A new owner, younger than those before it.
    pub(super) fn actor(&self) -> Actor {
        let owner = Owner::of(Arc::clone(&self.table));
        Actor { id: owner.id().number() as usize, stage: self.clone(), owner }
    }

    /// Whether the table is as if it had never been used, and nothing that it protects was lost.
    pub(super) fn is_over(&self) {
        assert!(self.table.is_empty(), "an entry is left that nobody uses");
        for (key, (written, counted)) in self.protected.iter().zip(self.counted.iter()).enumerate() {
            let (written, counted) = (written.load(Relaxed), counted.load(Relaxed));
            assert_eq!(written, counted, "what was written under the lock of key {key} is lost");
        }
    }

    /// Returns the number of keys.
    pub(super) fn keys(&self) -> usize {
        self.protected.len()
    }

    pub(super) fn recorder(&self) -> &Arc<Recorder> {
        &self.recorder
    }
}

/// A way to lock a single key, without an owner that holds others.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Alone {
    Blocks,
    Awaits,
    Tries,
    /// With a timeout of zero.
    HasNoTime,
    /// As an owner of its own.
    IsNew,
}

/// An owner whose calls are recorded.
pub(super) struct Actor {
    id: usize,
    stage: Stage,
    owner: Owner<Locks>,
}

impl Actor {
    pub(super) fn acquire(&mut self, key: u8, mode: Mode) -> Result<Lock, Refused> {
        self.acquire_by(Operation::Acquire(key, mode), |owner| Some(call!(Owner::acquire(owner, key, mode))))
    }

    pub(super) fn acquire_until(&mut self, key: u8, mode: Mode, deadline: &Deadline) -> Result<Lock, Refused> {
        self.acquire_by(Operation::Acquire(key, mode), |owner| Some(owner.acquire_until(key, mode, Some(deadline))))
    }

    /// Locks a key with a timeout of zero: a wait ends as soon as it has begun, unless the key is granted first.
    pub(super) fn acquire_in_no_time(&mut self, key: u8, mode: Mode) -> Result<Lock, Refused> {
        self.acquire_by(Operation::Acquire(key, mode), |owner| {
            Some(call!(Owner::acquire_timeout(owner, key, mode, Duration::ZERO)))
        })
    }

    pub(super) fn try_acquire(&mut self, key: u8, mode: Mode) -> Result<Lock, Refused> {
        self.acquire_by(Operation::TryAcquire(key, mode), |owner| Some(call!(Owner::try_acquire(owner, key, mode))))
    }

    /// Awaits a key, polling first with a waker that nobody listens to.
    pub(super) fn acquire_with_two_wakers(&mut self, key: u8, mode: Mode) -> Result<Lock, Refused> {
        self.acquire_by(Operation::Acquire(key, mode), |owner| {
            let mut future = pin!(call!(Owner::acquire_async(owner, key, mode)));
            Some(match future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
                Poll::Ready(acquired) => acquired,
                Poll::Pending => block_on(future),
            })
        })
    }

    pub(super) fn acquire_awaiting(&mut self, key: u8, mode: Mode) -> Result<Lock, Refused> {
        self.acquire_by(Operation::Acquire(key, mode), |owner| {
            Some(block_on(pin!(call!(Owner::acquire_async(owner, key, mode)))))
        })
    }

    /// Awaits a key that is taken, and calls `meanwhile` once the request is in the queue.
    pub(super) fn acquire_meanwhile<T>(
        &mut self,
        key: u8,
        mode: Mode,
        meanwhile: impl FnOnce() -> T,
    ) -> (Result<Lock, Refused>, T) {
        let mut output = None;
        let acquired = self.acquire_by(Operation::Acquire(key, mode), |owner| {
            Some(block_after(owner.acquire_async(key, mode), || output = Some(meanwhile())))
        });
        (acquired, output.expect("the request has waited"))
    }

    /// Queues a request for a key that is taken, and returns a function that cancels it.
    pub(super) fn queue(self, key: u8, mode: Mode) -> impl FnOnce() + Send + 'static {
        let call = self.invoked(Operation::Acquire(key, mode));
        let Self { stage, mut owner, .. } = self;
        let mut request = Box::pin(async move { owner.acquire_async(key, mode).await });
        assert!(poll_once(request.as_mut()).is_none(), "a request for a taken key does not wait");
        move || {
            drop(request);
            stage.recorder.responded(call, Answer::Cancelled);
        }
    }

    /// Polls a request once, and drops it if it has to wait.
    pub(super) fn acquire_or_cancel(&mut self, key: u8, mode: Mode) -> Result<Lock, Refused> {
        self.acquire_by(Operation::Acquire(key, mode), |owner| {
            poll_once(pin!(call!(Owner::acquire_async(owner, key, mode))))
        })
    }

    /// Locks a key in some way, and uses what it protects. The way returns nothing where the request is cancelled.
    fn acquire_by(
        &mut self,
        operation: Operation,
        way: impl FnOnce(&mut Owner<Locks>) -> Option<Result<Lock, Refused>>,
    ) -> Result<Lock, Refused> {
        let call = self.invoked(operation);
        let Some(acquired) = way(&mut self.owner) else { return Err(self.cancelled(call)) };
        let granted = acquired.as_ref().map(|lock| Answer::Granted(call!(Guard::sequencer(lock))));
        self.responded(call, granted.map_err(|refused| *refused));
        let lock = acquired?;
        self.work(operation.key(), lock.mode());
        Ok(lock)
    }

    /// Locks several keys at once; the locks are in the order of the keys. A key may be named in several modes.
    pub(super) fn acquire_all(&mut self, wanted: &[(u8, Mode)]) -> Result<Vec<(u8, Lock)>, Refused> {
        let (keys, calls) = self.invoked_all(wanted);
        let acquired = call!(Owner::acquire_all(&mut self.owner, wanted.iter().copied()));
        self.acquired_all(&keys, &calls, acquired)
    }

    /// As [`Self::acquire_all`], for a task.
    pub(super) fn acquire_all_awaiting(&mut self, wanted: &[(u8, Mode)]) -> Result<Vec<(u8, Lock)>, Refused> {
        let (keys, calls) = self.invoked_all(wanted);
        let acquired = block_on(pin!(call!(Owner::acquire_all_async(&mut self.owner, wanted.iter().copied()))));
        self.acquired_all(&keys, &calls, acquired)
    }

    /// The keys in order, each with the weakest mode that is as strong as all in which it is wanted, and a call for each.
    fn invoked_all(&self, wanted: &[(u8, Mode)]) -> (Vec<(u8, Mode)>, Vec<usize>) {
        let covers = |key: u8, mode: Mode| {
            wanted.iter().all(|&(other, least)| other != key || mode == least || mode.is_stronger_than(least))
        };
        let keys: BTreeSet<_> = wanted.iter().map(|(key, _)| *key).collect();
        let mode = |key| Mode::ALL.into_iter().find(|&mode| covers(key, mode)).unwrap_or(Mode::X);
        let keys: Vec<_> = keys.into_iter().map(|key| (key, mode(key))).collect();
        let calls = keys.iter().map(|&(key, mode)| self.invoked(Operation::Acquire(key, mode))).collect();
        (keys, calls)
    }

    fn acquired_all(
        &self,
        keys: &[(u8, Mode)],
        calls: &[usize],
        acquired: Result<Vec<Lock>, Refused>,
    ) -> Result<Vec<(u8, Lock)>, Refused> {
        let locks = match acquired {
            Ok(locks) => locks,
            Err(refused) => {
                for &call in calls {
                    self.responded(call, Err(refused));
                }
                return Err(refused);
            }
        };
        assert_eq!(locks.len(), keys.len(), "each key has one lock");
        let locks = locks.into_iter().zip(keys).zip(calls).map(|((lock, &(key, mode)), &call)| {
            self.responded(call, Ok(Answer::Granted(lock.sequencer())));
            assert_eq!(lock.mode(), mode, "key {key} is locked in another mode than it was asked for");
            (key, lock)
        });
        Ok(locks.collect())
    }

    pub(super) fn upgrade(&mut self, key: u8, lock: &mut Lock, mode: Mode) -> Result<(), Refused> {
        self.upgrade_by(Operation::Upgrade(key, mode), lock, |owner, lock| {
            Some(call!(Owner::upgrade(owner, lock, mode)))
        })
    }

    /// Upgrades with a timeout of zero: a wait ends as soon as it has begun, unless the upgrade is granted first.
    pub(super) fn upgrade_in_no_time(&mut self, key: u8, lock: &mut Lock, mode: Mode) -> Result<(), Refused> {
        self.upgrade_by(Operation::Upgrade(key, mode), lock, |owner, lock| {
            Some(call!(Owner::upgrade_timeout(owner, lock, mode, Duration::ZERO)))
        })
    }

    pub(super) fn try_upgrade(&mut self, key: u8, lock: &mut Lock, mode: Mode) -> Result<(), Refused> {
        self.upgrade_by(Operation::TryUpgrade(key, mode), lock, |owner, lock| {
            Some(call!(Owner::try_upgrade(owner, lock, mode)))
        })
    }

    pub(super) fn upgrade_awaiting(&mut self, key: u8, lock: &mut Lock, mode: Mode) -> Result<(), Refused> {
        self.upgrade_by(Operation::Upgrade(key, mode), lock, |owner, lock| {
            Some(block_on(pin!(call!(Owner::upgrade_async(owner, lock, mode)))))
        })
    }

    /// Awaits an upgrade that has to wait, and calls `meanwhile` once it does.
    pub(super) fn upgrade_meanwhile<T>(
        &mut self,
        key: u8,
        lock: &mut Lock,
        mode: Mode,
        meanwhile: impl FnOnce() -> T,
    ) -> (Result<(), Refused>, T) {
        let mut output = None;
        let upgraded = self.upgrade_by(Operation::Upgrade(key, mode), lock, |owner, lock| {
            Some(block_after(owner.upgrade_async(lock, mode), || output = Some(meanwhile())))
        });
        (upgraded, output.expect("the upgrade has waited"))
    }

    /// Polls an upgrade once, and drops it if it has to wait.
    pub(super) fn upgrade_or_cancel(&mut self, key: u8, lock: &mut Lock, mode: Mode) -> Result<(), Refused> {
        self.upgrade_by(Operation::Upgrade(key, mode), lock, |owner, lock| {
            poll_once(pin!(call!(Owner::upgrade_async(owner, lock, mode))))
        })
    }

    /// Upgrades a lock in some way, and uses what it protects. The way returns nothing where the upgrade is cancelled.
    fn upgrade_by(
        &mut self,
        operation: Operation,
        lock: &mut Lock,
        way: impl FnOnce(&mut Owner<Locks>, &mut Lock) -> Option<Result<(), Refused>>,
    ) -> Result<(), Refused> {
        let call = self.invoked(operation);
        let (mode, sequencer) = (lock.mode(), lock.sequencer());
        let Some(upgraded) = way(&mut self.owner, lock) else { return Err(self.cancelled(call)) };
        self.responded(call, upgraded.map(|()| Answer::Granted(lock.sequencer())));
        if upgraded.is_err() {
            assert_eq!((lock.mode(), lock.sequencer()), (mode, sequencer), "a refused upgrade changes the lock");
            return upgraded;
        }
        let mode = call!(Guard::mode(lock));
        assert_eq!(Some(mode), operation.mode(), "an upgraded lock has another mode");
        assert!(mode != Mode::X || lock.sequencer() > sequencer, "an upgrade to X has an old sequencer");
        self.work(operation.key(), mode);
        Ok(())
    }

    pub(super) fn downgrade(&mut self, key: u8, lock: &mut Lock, mode: Mode) {
        let call = self.invoked(Operation::Downgrade(key, mode));
        let downgraded = call!(Guard::downgrade(lock, mode));
        self.responded(call, downgraded.map(|()| Answer::Granted(lock.sequencer())));
    }

    pub(super) fn release(&self, key: u8, lock: Lock) {
        let call = self.invoked(Operation::Release(key));
        drop(lock);
        self.responded(call, Ok(Answer::Done));
    }

    /// Locks a key, and releases it if it was granted.
    pub(super) fn visit(&mut self, key: u8, mode: Mode) {
        let lock = self.acquire(key, mode);
        self.use_up(key, lock);
    }

    /// Uses and releases a lock, if it was granted.
    pub(super) fn use_up(&self, key: u8, lock: Result<Lock, Refused>) {
        if let Ok(lock) = lock {
            self.release(key, lock);
        }
    }

    /// Locks a key without an owner, or as an owner that lives as long as the lock, and releases it.
    pub(super) fn lock_alone(&self, key: u8, mode: Mode, way: Alone) {
        let table = &*self.stage.table;
        let operation = if way == Alone::Tries { Operation::TryAcquire } else { Operation::Acquire };
        let call = self.invoked(operation(key, mode));
        let acquired = match way {
            Alone::Blocks => Ok(call!(LockTable::acquire(table, key, mode))),
            Alone::Awaits => Ok(block_on(pin!(call!(LockTable::acquire_async(table, key, mode))))),
            Alone::Tries => call!(LockTable::try_acquire(table, key, mode)).ok_or(Refused::WouldWait),
            Alone::HasNoTime => {
                call!(LockTable::acquire_timeout(table, key, mode, Duration::ZERO)).ok_or(Refused::TimedOut)
            }
            Alone::IsNew => call!(LockTable::owner(table)).acquire(key, mode),
        };
        let granted = acquired.as_ref().map(|lock| Answer::Granted(lock.sequencer()));
        self.responded(call, granted.map_err(|refused| *refused));
        let Ok(lock) = acquired else { return };
        let is_anonymous = call!(Guard::owner(&lock)).is_anonymous();
        assert_eq!(is_anonymous, way != Alone::IsNew, "a lock has an owner that did not ask for it");
        self.work(key, lock.mode());
        let call = self.invoked(Operation::Release(key));
        drop(lock);
        self.responded(call, Ok(Answer::Done));
    }

    /// Looks into the table while this owner holds a key: that must be shown.
    pub(super) fn look(&self, key: u8, lock: &Lock) {
        let table = &*self.stage.table;
        let id = call!(Owner::id(&self.owner));
        assert_eq!(lock.owner(), id, "a lock has an owner that did not ask for it");
        assert!(
            !call!(LockTable::is_empty(table)) && call!(LockTable::len(table)) > 0,
            "a key that is held is missing"
        );
        let is_mine = |holder: &HolderView| (holder.owner, holder.mode) == (id, lock.mode());
        let is_shown = call!(LockTable::iter(table)).any(|entry| entry.key == key && entry.holders.iter().any(is_mine));
        assert!(is_shown, "a lock that is held is not shown");
    }

    /// Whether an older owner waits for this one, which then has to release everything.
    pub(super) fn is_wounded(&self) -> bool {
        call!(Owner::is_wounded(&self.owner))
    }

    pub(super) fn spawn<T: Send + 'static>(self, body: impl FnOnce(Self) -> T + Send + 'static) -> JoinHandle<T> {
        thread::spawn(move || body(self))
    }

    fn invoked(&self, operation: Operation) -> usize {
        self.stage.recorder.invoked(self.id, operation)
    }

    fn responded(&self, call: usize, answer: Result<Answer, Refused>) {
        self.stage.recorder.responded(call, answer.unwrap_or_else(Answer::Refused));
    }

    /// Records that a call was cancelled.
    fn cancelled(&self, call: usize) -> Refused {
        self.stage.recorder.responded(call, Answer::Cancelled);
        Refused::WouldWait
    }

    /// Accesses the data that a lock protects. A reader checks that it does not change, and a writer updates the value
    /// that it has read.
    pub(super) fn work(&self, key: u8, mode: Mode) {
        let protected = &self.stage.protected[usize::from(key)];
        if mode == Mode::X {
            let read = protected.load(Relaxed);
            self.stage.counted[usize::from(key)].fetch_add(1, Relaxed);
            protected.store(read + 1, Relaxed);
        }
    }
}

/// Polls a future once; nothing if it is not ready.
fn poll_once<F: Future>(future: std::pin::Pin<&mut F>) -> Option<F::Output> {
    match future.poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(output) => Some(output),
        Poll::Pending => None,
    }
}

/// Polls a future that has to wait, calls `meanwhile`, and then blocks on the future.
fn block_after<F: Future>(future: F, meanwhile: impl FnOnce()) -> F::Output {
    let mut future = pin!(future);
    assert!(poll_once(future.as_mut()).is_none(), "a request for a taken key does not wait");
    meanwhile();
    block_on(future)
}

/// Blocks the thread on a future.
fn block_on<F: Future>(mut future: std::pin::Pin<&mut F>) -> F::Output {
    let parker = Parker::of_this_thread();
    let waker = Waker::from(Arc::new(Unparker(parker.clone())));
    loop {
        if let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(&waker)) {
            return output;
        }
        parker.park();
    }
}

struct Unparker(Parker);

impl Wake for Unparker {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}
