//! A ready test of a [`Resource`] against its contract.
//!
//! The test calls the resource as a coordinator may, and compares it with a total that it keeps itself. It runs in the
//! caller's task, so concurrent calls interleave where they wait.

mod checks;
mod concurrent;
mod promise;
mod subject;

use super::{Resource, ResourceError};
use promise::Violation;
use std::fmt;
use std::pin::Pin;
use std::time::Duration;
use subject::Subject;

/// A test that a [`Resource`] keeps its promises. `docs/libraries/resources.md` has an example.
///
/// The test sees the resource as a total, such as a balance, a sum or a number of messages, to which work adds an
/// amount. Nothing else may change that total meanwhile.
#[must_use = "a test does nothing until it is run"]
pub struct ResourceTest<'a, R: Resource> {
    resource: R,
    functions: Functions<'a, R>,
    can_fail: bool,
    restart: Option<Restart<'a, R>>,
    timeout: Duration,
}

impl<'a, R: Resource> ResourceTest<'a, R> {
    /// Returns a test of `resource`.
    ///
    /// `work` returns work that adds an amount, which is positive and small. `total` reads the committed total, without
    /// waiting for the locks of prepared transactions.
    pub fn new(
        resource: R,
        work: impl AsyncFn(&R, i64) -> Result<R::Work, ResourceError> + 'a,
        total: impl AsyncFn(&R) -> Result<i64, ResourceError> + 'a,
    ) -> Self {
        let total = Box::new(async move |resource: &R, _| total(resource).await);
        let functions = Functions { work: Box::new(work), total, failing_work: Vec::new() };
        Self { resource, functions, can_fail: true, restart: None, timeout: TIMEOUT }
    }

    /// Adds work that cannot be committed, such as an overdraft, or an open transaction with an ignored error.
    /// Call this for each way in which work can fail.
    pub fn failing_work(mut self, work: impl AsyncFn(&R) -> Result<R::Work, ResourceError> + 'a) -> Self {
        self.functions.failing_work.push(Box::new(async move |resource: &R, _| work(resource).await));
        self
    }

    /// States that the resource accepts any work, so that the test runs without [`failing_work`](Self::failing_work).
    pub fn without_failing_work(mut self) -> Self {
        self.can_fail = false;
        self
    }

    /// Adds the checks of durability. `restart` crashes the resource or its server, and returns it or a new one with
    /// the same data.
    pub fn restart(mut self, restart: impl AsyncFn(R) -> Result<R, ResourceError> + 'a) -> Self {
        self.restart = Some(Box::new(restart));
        self
    }

    /// Sets the time in which a call must succeed. Failed calls are repeated until then. The default is 10 s.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Runs the test, on a tokio runtime with timers.
    ///
    /// # Panics
    ///
    /// Panics with the first promise that the resource breaks, and the calls that led there. It also panics if the test
    /// has neither [`failing_work`](Self::failing_work) nor [`without_failing_work`](Self::without_failing_work).
    pub async fn run(self) {
        assert!(
            !self.can_fail || !self.functions.failing_work.is_empty(),
            "the test has no work that must fail; add `failing_work`, or `without_failing_work` if there is none"
        );
        if let Err(violation) = Box::pin(self.check()).await {
            panic!("{violation}");
        }
    }

    async fn check(self) -> Result<(), Violation> {
        let subject = Subject::new(self.resource, self.functions, self.timeout).await?;
        checks::commit(&subject).await?;
        checks::abort(&subject).await?;
        checks::failing_work(&subject).await?;
        checks::other_names(&subject).await?;
        checks::late_prepare(&subject).await?;
        checks::overlapping_commits(&subject).await?;
        checks::dropped_calls(&subject).await?;
        concurrent::transactions(&subject).await?;

        if let Some(restart) = self.restart {
            checks::durability(subject, &*restart).await
        } else {
            eprintln!("note: durability is not tested, because the test has no `restart`");
            Ok(())
        }
    }
}

impl<R: Resource> fmt::Debug for ResourceTest<'_, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ResourceTest").field("timeout", &self.timeout).finish_non_exhaustive()
    }
}

/// The user's functions. Only `work` uses the amount.
struct Functions<'a, R: Resource> {
    work: Box<dyn Function<R, R::Work> + 'a>,
    total: Box<dyn Function<R, i64> + 'a>,
    failing_work: Vec<Box<dyn Function<R, R::Work> + 'a>>,
}

type Restart<'a, R> = Box<dyn RestartFunction<R> + 'a>;

type Call<'a, T> = Pin<Box<dyn Future<Output = Result<T, ResourceError>> + 'a>>;

/// An asynchronous closure as a trait object, which `AsyncFn` cannot be.
trait Function<R, T> {
    fn call<'a>(&'a self, resource: &'a R, amount: i64) -> Call<'a, T>;
}

impl<R, T: 'static, F: AsyncFn(&R, i64) -> Result<T, ResourceError>> Function<R, T> for F {
    fn call<'a>(&'a self, resource: &'a R, amount: i64) -> Call<'a, T> {
        Box::pin(self(resource, amount))
    }
}

/// The same for a closure that takes the resource.
trait RestartFunction<R> {
    fn call(&self, resource: R) -> Call<'_, R>;
}

impl<R: 'static, F: AsyncFn(R) -> Result<R, ResourceError>> RestartFunction<R> for F {
    fn call(&self, resource: R) -> Call<'_, R> {
        Box::pin(self(resource))
    }
}

/// The coordinator's default.
const TIMEOUT: Duration = Duration::from_secs(10);
