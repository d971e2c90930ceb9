//! The ready test passes correct resources, and names the promise that each planted bug breaks.

use proofmark_impl::coordinator::{Resource, ResourceError, ResourceTest};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::task::{LocalSet, spawn_local, yield_now};

#[tokio::test(start_paused = true)]
async fn correct_resources_pass() {
    for design in [Design::Concurrent, Design::Locking] {
        test(Ledger::new(design, None)).run().await;
    }
}

#[tokio::test(start_paused = true)]
async fn each_bug_breaks_its_promise() {
    for (bug, promise) in [
        (Bug::NeverPrepares, "`prepare` accepts valid work"),
        (Bug::ShowsPreparedWork, "`prepare` does not show the work"),
        (Bug::AcceptsFailingWork, "`prepare` fails, and leaves nothing"),
        (Bug::KeepsFailedWork, "`prepare` fails, and leaves nothing"),
        (Bug::ListsNothing, "`prepared` lists each prepared transaction"),
        (Bug::TruncatesNames, "`prepared` lists each prepared transaction"),
        (Bug::ListsCommitted, "`prepared` lists no finished transaction"),
        (Bug::CommitDiscards, "`commit` shows the work"),
        (Bug::RepeatedCommitFails, "a repeated `commit` succeeds"),
        (Bug::RepeatedCommitPanics, "a repeated `commit` succeeds"),
        (Bug::OverlappingCommitsAddTwice, "a repeated `commit` succeeds"),
        (Bug::AbortCommits, "`abort` discards the work"),
        (Bug::AbortKeeps, "`abort` discards the work"),
        (Bug::UnknownAbortFails, "if a transaction is not prepared"),
        (Bug::LateAbortUndoes, "if a transaction is not prepared"),
        (Bug::AbortIgnoresName, "if a transaction is not prepared"),
        (Bug::CommitIgnoresName, "if a transaction is not prepared"),
        (Bug::DroppedCommitLosesWork, "a call that is dropped"),
        (Bug::OverwritesPrepared, "concurrent transactions each get their own outcome"),
        (Bug::SharesItsPool, "transactions that wait do not block"),
        (Bug::PrepareIsVolatile, "a prepared transaction survives a restart"),
        (Bug::CommitIsVolatile, "a commit survives a restart"),
        (Bug::RecoveryCommitsAborted, "an abort survives a restart"),
        (Bug::IdentityIsVolatile, "`identity` stays the same"),
    ] {
        let design = if bug == Bug::SharesItsPool { Design::Locking } else { Design::Concurrent };
        let report = failure(test(Ledger::new(design, Some(bug)))).await;
        assert!(report.starts_with(&format!("broken promise: {promise}")), "{bug:?}: {report}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_manual_shows_a_report() {
    let report = failure(test(Ledger::new(Design::Concurrent, Some(Bug::RepeatedCommitFails)))).await;
    let page = include_str!("../../../docs/libraries/resources.md");
    assert!(page.contains(&format!("```text\n{report}\n```")), "the page does not show this report:\n{report}");
}

#[tokio::test(start_paused = true)]
async fn a_test_without_failing_work_must_say_so() {
    let ledger = || Ledger::new(Design::Concurrent, None);
    let test = || ResourceTest::new(ledger(), async |_, amount| Ok(amount), async |ledger| Ok(ledger.total()));
    assert!(failure(test()).await.contains("add `failing_work`"));
    test().without_failing_work().run().await;
}

#[tokio::test(start_paused = true)]
async fn an_error_of_the_tests_own_functions_is_no_broken_promise() {
    let ledger = || Ledger::new(Design::Concurrent, None);
    let unreadable = ResourceTest::new(ledger(), async |_, amount| Ok(amount), async |_| Err("no table".into()));
    for test in [
        unreadable.without_failing_work(),
        test(ledger()).failing_work(async |_| Err("no table".into())),
        test(ledger()).restart(async |_| Err("no table".into())),
    ] {
        let report = failure(test).await;
        assert!(report.starts_with("the test cannot run") && report.contains("no table"), "{report}");
    }
}

fn test(ledger: Ledger) -> ResourceTest<'static, Ledger> {
    ResourceTest::new(ledger, async |_, amount| Ok(amount), async |ledger| Ok(ledger.total()))
        .failing_work(async |_| Ok(-1))
        .restart(async |ledger| Ok(ledger.restart()))
        .timeout(Duration::from_secs(5))
}

/// Returns the message with which a test panics.
pub(crate) async fn failure<R: Resource>(test: ResourceTest<'static, R>) -> String {
    let ended = LocalSet::new().run_until(async { spawn_local(test.run()).await }).await;
    let panic = ended.expect_err("the test has passed").into_panic();
    panic.downcast_ref::<&str>().map_or_else(|| panic.downcast_ref::<String>().unwrap().clone(), ToString::to_string)
}

/// A resource in memory, with a simulated disk and a pool of connections. It refuses negative amounts.
struct Ledger {
    design: Design,
    bug: Option<Bug>,
    memory: Mutex<State>,
    disk: Mutex<State>,
    restarts: u32,
    pool: Semaphore,
    /// With [`Design::Locking`], the prepared transaction has the only permit.
    lock: Semaphore,
}

#[derive(Clone, Copy, PartialEq)]
enum Design {
    Concurrent,
    Locking,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Bug {
    NeverPrepares,
    ShowsPreparedWork,
    AcceptsFailingWork,
    KeepsFailedWork,
    ListsNothing,
    TruncatesNames,
    ListsCommitted,
    CommitDiscards,
    RepeatedCommitFails,
    RepeatedCommitPanics,
    OverlappingCommitsAddTwice,
    AbortCommits,
    AbortKeeps,
    UnknownAbortFails,
    LateAbortUndoes,
    AbortIgnoresName,
    CommitIgnoresName,
    DroppedCommitLosesWork,
    OverwritesPrepared,
    SharesItsPool,
    PrepareIsVolatile,
    CommitIsVolatile,
    RecoveryCommitsAborted,
    IdentityIsVolatile,
}

#[derive(Clone, Default)]
struct State {
    total: i64,
    prepared: BTreeMap<String, i64>,
    committed: BTreeMap<String, i64>,
    /// Work that a bug has left for the next transaction.
    leftover: i64,
}

impl Resource for Ledger {
    type Work = i64;

    async fn prepare(&self, transaction: &str, amount: i64) -> Result<(), ResourceError> {
        let _connection = self.pool.acquire().await?;
        yield_now().await;
        if amount < 0 && self.has(Bug::KeepsFailedWork) {
            self.state().leftover = amount;
        }
        if (amount < 0 && !self.has(Bug::AcceptsFailingWork)) || self.has(Bug::NeverPrepares) {
            return Err("the amount is refused".into());
        }
        if self.design == Design::Locking {
            self.lock.acquire().await?.forget();
        }

        let mut state = self.state();
        if self.has(Bug::OverwritesPrepared) {
            state.prepared.clear();
        }
        let amount = amount + std::mem::take(&mut state.leftover);
        state.prepared.insert(transaction.to_owned(), amount);
        self.sync_unless(Bug::PrepareIsVolatile, &state);
        Ok(())
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        let _connection = if self.has(Bug::SharesItsPool) { Some(self.pool.acquire().await?) } else { None };
        let read_early = match self.bug {
            Some(Bug::OverlappingCommitsAddTwice) => self.state().prepared.get(transaction).copied(),
            Some(Bug::DroppedCommitLosesWork) => self.state().prepared.remove(transaction),
            _ => None,
        };
        yield_now().await;

        let Some(amount) = self.take(transaction, Bug::CommitIgnoresName).or(read_early) else {
            assert!(!self.has(Bug::RepeatedCommitPanics), "no such transaction");
            return if self.has(Bug::RepeatedCommitFails) { Err("no such transaction".into()) } else { Ok(()) };
        };
        let mut state = self.state();
        state.total += if self.has(Bug::CommitDiscards) { 0 } else { amount };
        state.committed.insert(transaction.to_owned(), amount);
        self.sync_unless(Bug::CommitIsVolatile, &state);
        Ok(())
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        yield_now().await;
        if self.has(Bug::AbortKeeps) {
            return Ok(());
        }
        let taken = self.take(transaction, Bug::AbortIgnoresName);
        let mut state = self.state();
        match (taken, self.bug) {
            (Some(amount), Some(Bug::AbortCommits)) => state.total += amount,
            (None, Some(Bug::UnknownAbortFails)) => return Err("no such transaction".into()),
            (None, Some(Bug::LateAbortUndoes)) => state.total -= state.committed.remove(transaction).unwrap_or(0),
            _ => {}
        }

        let mut disk = self.disk.lock().unwrap();
        *disk = state.clone();
        if self.has(Bug::RecoveryCommitsAborted) {
            disk.total += taken.unwrap_or(0);
        }
        Ok(())
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        let state = self.state();
        let mut names: Vec<_> = state.prepared.keys().cloned().collect();
        match self.bug {
            Some(Bug::ListsNothing) => names.clear(),
            Some(Bug::TruncatesNames) => names.iter_mut().for_each(|name| name.truncate(63)),
            Some(Bug::ListsCommitted) => names.extend(state.committed.keys().cloned()),
            _ => {}
        }
        names.push("of_another_program".to_owned());
        Ok(names)
    }

    async fn identity(&self) -> Result<Option<String>, ResourceError> {
        Ok(Some(format!("ledger {}", if self.has(Bug::IdentityIsVolatile) { self.restarts } else { 0 })))
    }
}

impl Ledger {
    fn new(design: Design, bug: Option<Bug>) -> Self {
        let (pool, lock) = (Semaphore::new(8), Semaphore::new(1));
        Self { design, bug, memory: Mutex::default(), disk: Mutex::default(), restarts: 0, pool, lock }
    }

    fn total(&self) -> i64 {
        let state = self.state();
        state.total + if self.has(Bug::ShowsPreparedWork) { state.prepared.values().sum() } else { 0 }
    }

    fn restart(self) -> Self {
        *self.state() = self.disk.lock().unwrap().clone();
        Self { restarts: self.restarts + 1, ..self }
    }

    /// Removes a prepared transaction, and releases its lock. With `bug`, it removes any.
    fn take(&self, transaction: &str, bug: Bug) -> Option<i64> {
        let prepared = &mut self.state().prepared;
        let amount = if self.has(bug) { prepared.pop_first()?.1 } else { prepared.remove(transaction)? };
        self.lock.add_permits(1);
        Some(amount)
    }

    fn sync_unless(&self, bug: Bug, state: &State) {
        if !self.has(bug) {
            *self.disk.lock().unwrap() = state.clone();
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.memory.lock().unwrap()
    }

    fn has(&self, bug: Bug) -> bool {
        self.bug == Some(bug)
    }
}
