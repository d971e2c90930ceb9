//! The resource under test, with the state that it must show.

use super::promise::{Promise, Violation};
use super::{Functions, RestartFunction};
use crate::coordinator::{Resource, ResourceError};
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::fmt;
use std::future::{poll_fn, ready};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

pub(super) struct Subject<'a, R: Resource> {
    pub(super) resource: R,
    pub(super) functions: Functions<'a, R>,
    timeout: Duration,
    /// The start of all names. It is random, so that a test ignores the transactions of earlier ones.
    prefix: String,
    last_number: Cell<i64>,
    /// The first total, with the amounts of all transactions that the test has committed.
    expected_total: Cell<i64>,
    /// The transactions whose prepare has not succeeded, but may still take effect.
    abandoned: RefCell<BTreeSet<String>>,
    calls: RefCell<Vec<String>>,
}

pub(super) struct Transaction {
    /// The names of one test have the greatest length, and differ only at their ends.
    pub(super) name: String,
    /// Each transaction has another amount.
    pub(super) amount: i64,
}

impl fmt::Display for Transaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "T{}", self.amount)
    }
}

pub(super) type Checked<T = ()> = Result<T, Violation>;

impl<'a, R: Resource> Subject<'a, R> {
    pub(super) async fn new(resource: R, functions: Functions<'a, R>, timeout: Duration) -> Checked<Self> {
        let subject = Self {
            resource,
            functions,
            timeout,
            prefix: format!("{:_<59}T", format!("Test_{:032x}", fastrand::u128(..))),
            last_number: Cell::new(0),
            expected_total: Cell::new(0),
            abandoned: RefCell::default(),
            calls: RefCell::default(),
        };
        subject.expected_total.set(subject.total().await?);
        Ok(subject)
    }

    /// Starts a check, whose report omits all earlier calls.
    pub(super) fn begin_check(&self) {
        self.calls.borrow_mut().clear();
    }

    pub(super) fn new_transaction(&self) -> Transaction {
        let amount = self.last_number.get() + 1;
        self.last_number.set(amount);
        Transaction { name: format!("{}{amount:04}", self.prefix), amount }
    }

    /// Makes a transaction's work, and calls `prepare` once.
    pub(super) async fn try_prepare(&self, transaction: &Transaction) -> Result<(), ResourceError> {
        self.try_prepare_patiently(transaction, ready(())).await
    }

    /// Does the same, but starts the timeout only when `patience` has ended.
    pub(super) async fn try_prepare_patiently(
        &self,
        transaction: &Transaction,
        patience: impl Future<Output = ()>,
    ) -> Result<(), ResourceError> {
        let mut prepare = pin!(catch_panic(async {
            let work = self.functions.work.call(&self.resource, transaction.amount).await?;
            self.resource.prepare(&transaction.name, work).await
        }));
        let result = tokio::select! {
            biased;
            result = &mut prepare => result,
            () = patience => self.guard(prepare).await,
        };
        self.record_result(&format!("prepare({transaction}, add {})", transaction.amount), &result);
        result
    }

    /// Prepares a new transaction. After a failure, as on a connection that a restart has broken, it tries another.
    pub(super) async fn prepare(&self, promise: Promise) -> Checked<Transaction> {
        let start = Instant::now();
        loop {
            let transaction = self.new_transaction();
            let Err(error) = self.while_sweeping(self.try_prepare(&transaction)).await? else { return Ok(transaction) };
            if start.elapsed() >= self.timeout {
                return Err(self.violation(promise, format!("`prepare` keeps failing: {error}")));
            }
            self.abandon(&transaction, Promise::IgnoresUnprepared).await?;
            sleep(self.timeout / ATTEMPTS).await;
        }
    }

    /// Commits a transaction whose amount is not yet part of the expected total.
    pub(super) async fn commit(&self, transaction: &Transaction, promise: Promise) -> Checked {
        self.commit_again(transaction, promise).await?;
        self.expected_total.set(self.expected_total.get() + transaction.amount);
        Ok(())
    }

    pub(super) async fn commit_again(&self, transaction: &Transaction, promise: Promise) -> Checked {
        self.repeat(&format!("commit({transaction})"), promise, || self.resource.commit(&transaction.name)).await
    }

    pub(super) async fn abort(&self, transaction: &Transaction, promise: Promise) -> Checked {
        self.repeat(&format!("abort({transaction})"), promise, || self.resource.abort(&transaction.name)).await
    }

    /// Aborts a transaction whose prepare has not succeeded, now and whenever it is listed later.
    pub(super) async fn abandon(&self, transaction: &Transaction, promise: Promise) -> Checked {
        self.abandoned.borrow_mut().insert(transaction.name.clone());
        self.abort(transaction, promise).await
    }

    /// Runs a future. Like a coordinator, it meanwhile aborts late prepares, whose locks could block that future.
    pub(super) async fn while_sweeping<T>(&self, future: impl Future<Output = T>) -> Checked<T> {
        let is_done = Cell::new(false);
        let run = async {
            let output = future.await;
            is_done.set(true);
            Ok(output)
        };
        let sweep = async {
            while !is_done.get() && !self.abandoned.borrow().is_empty() {
                self.sweep().await?;
                sleep(PAUSE).await;
            }
            Ok(())
        };
        Ok(tokio::try_join!(run, sweep)?.0)
    }

    /// Aborts the abandoned transactions that are prepared.
    pub(super) async fn sweep(&self) -> Checked {
        let mut names = self.list(Promise::Lists).await?;
        names.retain(|name| self.abandoned.borrow().contains(name));
        for name in names {
            self.repeat("abort(a late prepare)", Promise::Aborts, || self.resource.abort(&name)).await?;
        }
        Ok(())
    }

    pub(super) async fn restart(self, restart: &dyn RestartFunction<R>) -> Checked<Self> {
        self.record("restart".to_owned());
        match restart.call(self.resource).await {
            Ok(resource) => Ok(Self { resource, ..self }),
            Err(error) => {
                let problem = format!("`restart` has failed: {error}");
                Err(Violation { promise: Promise::Setup, problem, calls: self.calls.take() })
            }
        }
    }

    pub(super) async fn expect_total(&self, promise: Promise) -> Checked {
        let total = self.total().await?;
        let expected = self.expected_total.get();
        if total != expected {
            return Err(self.violation(promise, format!("the total is {total}, but must be {expected}")));
        }
        Ok(())
    }

    pub(super) async fn expect_listed(&self, transaction: &Transaction, promise: Promise) -> Checked {
        if !self.list(promise).await?.contains(&transaction.name) {
            let problem = format!("`prepared` omits {transaction}, whose name is {}", transaction.name);
            return Err(self.violation(promise, problem));
        }
        Ok(())
    }

    pub(super) async fn expect_unlisted(&self, transaction: &Transaction, promise: Promise) -> Checked {
        if self.list(promise).await?.contains(&transaction.name) {
            return Err(self.violation(promise, format!("`prepared` lists {transaction}")));
        }
        Ok(())
    }

    pub(super) async fn list(&self, promise: Promise) -> Checked<Vec<String>> {
        self.repeat_quietly("prepared()", promise, || self.resource.prepared()).await
    }

    pub(super) async fn identity(&self) -> Checked<Option<String>> {
        self.repeat_quietly("identity()", Promise::KeepsIdentity, || self.resource.identity()).await
    }

    /// Runs one call, and records its result.
    pub(super) async fn call<T>(
        &self,
        description: &str,
        call: impl Future<Output = Result<T, ResourceError>>,
    ) -> Result<T, ResourceError> {
        let result = self.guard(call).await;
        self.record_result(description, &result);
        result
    }

    pub(super) fn record(&self, event: String) {
        self.calls.borrow_mut().push(event);
    }

    pub(super) fn violation(&self, promise: Promise, problem: String) -> Violation {
        Violation { promise, problem, calls: self.calls.borrow().clone() }
    }

    fn record_result<T>(&self, description: &str, result: &Result<T, ResourceError>) {
        match result {
            Ok(_) => self.record(format!("{description} succeeds")),
            Err(error) => self.record(format!("{description} fails: {error}")),
        }
    }

    async fn total(&self) -> Checked<i64> {
        self.repeat_quietly("`total`", Promise::Setup, || self.functions.total.call(&self.resource, 0)).await
    }

    async fn repeat<F>(&self, description: &str, promise: Promise, call: impl Fn() -> F) -> Checked
    where
        F: Future<Output = Result<(), ResourceError>>,
    {
        self.repeat_quietly(description, promise, call).await?;
        self.record(format!("{description} succeeds"));
        Ok(())
    }

    /// Repeats a call until it succeeds, as a coordinator does, or until the timeout.
    async fn repeat_quietly<T, F>(&self, description: &str, promise: Promise, call: impl Fn() -> F) -> Checked<T>
    where
        F: Future<Output = Result<T, ResourceError>>,
    {
        let start = Instant::now();
        loop {
            match self.guard(async { call().await }).await {
                Ok(value) => return Ok(value),
                Err(error) if start.elapsed() >= self.timeout => {
                    return Err(self.violation(promise, format!("{description} does not succeed: {error}")));
                }
                Err(_) => sleep((start.elapsed() / 4).max(PAUSE)).await,
            }
        }
    }

    /// Turns a timeout or a panic into an error, as a coordinator does.
    pub(super) async fn guard<T>(
        &self,
        call: impl Future<Output = Result<T, ResourceError>>,
    ) -> Result<T, ResourceError> {
        let result = timeout(self.timeout, catch_panic(call)).await;
        result.unwrap_or_else(|_| Err(format!("it has not returned within {:?}", self.timeout).into()))
    }
}

async fn catch_panic<T>(call: impl Future<Output = Result<T, ResourceError>>) -> Result<T, ResourceError> {
    let mut call = pin!(call);
    poll_fn(|context| {
        let polled = catch_unwind(AssertUnwindSafe(|| call.as_mut().poll(context)));
        polled.unwrap_or_else(|_| Poll::Ready(Err("it has panicked".into())))
    })
    .await
}

/// Time between two sweeps, and the least between two attempts of a call.
const PAUSE: Duration = Duration::from_millis(5);

/// Most transactions that are tried for one successful prepare. Each takes an amount, and those must stay small.
const ATTEMPTS: u32 = 50;
