//! A coordinator of two-phase commit on tokio, for databases and other resources that can prepare a transaction.
//!
//! Implement [`Resource`], add each resource to [`Resources`], open a [`Coordinator`], and call
//! [`commit`](Coordinator::commit). `docs/libraries/two-phase-commit.md` has a complete program.
//!
//! # Design
//!
//! The checked core, [`ResourceCoordinator`](crate::two_phase::resources::ResourceCoordinator), makes every decision,
//! and schedules every retry. One task runs it, turns its messages into calls of the resources, and gives it their
//! results. Any error of `prepare` counts as an unknown result, so that resource gets an abort too.
//!
//! The coordinator never guesses an outcome. If its log does not prove one, the branch stays prepared, and
//! [`resolve`](Coordinator::resolve), [`in_doubt`](Coordinator::in_doubt) and an error through `tracing` report it.
//!
//! Each call is a task of its own, so a resource that hangs delays only its own transactions. A call that fails or
//! times out is like a lost or late message, which the protocol tolerates.
//!
//! The log keeps the [identity](Resource::identity) of each resource. One that reports another gets no other call, so
//! to the core it is absent.
//!
//! The log is written on tokio's blocking threads. All decisions that are made during one sync share the next one.

mod bug;
mod caller;
mod catalog;
mod contract;
mod driver;
mod error;
mod identity;
mod link;
mod log;
#[cfg(feature = "postgres")]
pub mod postgres;
mod recovered;
mod resource;
mod timers;

pub use bug::Bug;
pub use contract::ResourceTest;
pub use error::{Error, OpenError, WrongIdentity};
pub use resource::{Branch, Participant, Resource, ResourceError, Resources};

use crate::two_phase::Decision;
use crate::{Planted, wal};
use caller::Order;
use driver::{Command, Driver};
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};

/// A running coordinator. Clones share it, and dropping the last one closes it in the background.
#[derive(Clone, Debug)]
pub struct Coordinator {
    commands: mpsc::UnboundedSender<Command>,
    /// The error of the log that has stopped the coordinator, if any.
    failure: Arc<OnceLock<String>>,
}

impl Coordinator {
    /// Locks `directory`, recovers the log in it or creates one, and starts the coordinator on the current runtime.
    ///
    /// This does not wait for any resource. The transactions of earlier runs are finished in the background, and
    /// [`resolve`](Self::resolve) waits for that.
    ///
    /// # Errors
    ///
    /// Fails if the directory is in use or damaged, if the log has an unfinished commit for a resource that is not
    /// among `resources`, or if the settings are invalid.
    ///
    /// # Panics
    ///
    /// Panics outside a tokio runtime with timers.
    pub async fn open(directory: impl AsRef<Path>, resources: &Resources, options: Options) -> Result<Self, OpenError> {
        options.validate()?;
        resources.validate()?;

        let failure = Arc::default();
        let driver = Driver::recover(directory.as_ref(), resources, options, Arc::clone(&failure)).await?;
        let (commands, queue) = mpsc::unbounded_channel();
        tokio::spawn(driver.run(queue));
        Ok(Self { commands, failure })
    }

    /// Commits all branches or none. The resources prepare at the same time.
    ///
    /// This returns when each resource has finished the transaction, failed or timed out. That takes at most twice
    /// [`Options::timeout`], apart from the time for the log.
    ///
    /// If the future is dropped after its first poll, the transaction goes on, and commits or aborts as a whole.
    ///
    /// # Errors
    ///
    /// After [`Error::Unknown`], the transaction may have committed. After any other error, it has not and never will.
    pub async fn commit(&self, branches: impl IntoIterator<Item = Branch>) -> Result<Committed, Error> {
        self.submit(branches.into_iter().collect(), Order::Concurrent).await
    }

    /// Does the same as [`commit`](Self::commit), but prepares each branch only when the one before it is prepared.
    ///
    /// No resource can see a deadlock that spans several, so only the timeout ends it. Transactions that wait for locks
    /// avoid such deadlocks if they all name their resources in the same order, and use this method.
    ///
    /// # Errors
    ///
    /// Fails like [`commit`](Self::commit).
    pub async fn commit_in_order(&self, branches: impl IntoIterator<Item = Branch>) -> Result<Committed, Error> {
        self.submit(branches.into_iter().collect(), Order::Sequential).await
    }

    /// Returns the transactions that the resources have prepared and not finished, as far as the coordinator knows.
    ///
    /// This does not wait for any resource. Those of an earlier run that were never decided, and those of other
    /// coordinators, appear once their resource has listed them.
    ///
    /// # Errors
    ///
    /// Fails if the coordinator has stopped.
    pub async fn in_doubt(&self) -> Result<Vec<InDoubt>, Error> {
        self.ask(Command::InDoubt).await
    }

    /// Lists the prepared transactions of all resources now, and waits until this log's transactions are finished,
    /// except those of running calls to [`commit`](Self::commit).
    ///
    /// This waits for as long as a resource is absent. It is safe to cancel, for example by a timeout.
    ///
    /// # Errors
    ///
    /// Fails with [`Error::InDoubt`] if only branches with an unknown outcome are left, with
    /// [`Error::WrongIdentity`] as soon as a resource reports another identity than the log has, or if the coordinator
    /// has stopped.
    pub async fn resolve(&self) -> Result<(), Error> {
        self.ask(Command::Resolve).await?
    }

    /// Refuses new transactions, also from clones, waits for the running ones, and unlocks the directory.
    ///
    /// # Errors
    ///
    /// Fails with [`Error::Stopped`] if the log has failed. The directory is unlocked in that case too.
    pub async fn close(self) -> Result<(), Error> {
        let _ = self.commands.send(Command::Close);
        self.commands.closed().await;
        if self.failure.get().is_some() { Err(self.stopped()) } else { Ok(()) }
    }

    async fn submit(&self, branches: Vec<Branch>, order: Order) -> Result<Committed, Error> {
        let (reply, outcome) = oneshot::channel();
        self.commands.send(Command::Commit { branches, order, reply }).map_err(|_| self.stopped())?;
        outcome.await.unwrap_or_else(|_| Err(Error::Unknown { cause: "the coordinator's task has ended".to_owned() }))
    }

    async fn ask<T>(&self, command: fn(oneshot::Sender<T>) -> Command) -> Result<T, Error> {
        let (reply, answer) = oneshot::channel();
        self.commands.send(command(reply)).map_err(|_| self.stopped())?;
        answer.await.map_err(|_| self.stopped())
    }

    fn stopped(&self) -> Error {
        Error::stopped(&self.failure)
    }
}

/// Settings of a coordinator. They may differ each time it is opened.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// Time in which all resources must prepare a transaction, and the limit of every other call. The default is 10 s.
    pub timeout: Duration,
    /// Time between two listings of a resource, after which failed commits and aborts are repeated. The default is 1 s.
    pub retry_interval: Duration,
    /// Number of ranges of consecutive commits that a compaction of the log keeps; by default 16,384. Only an abort or
    /// a restart ends a range. Older outcomes become unknown, except for unfinished commits. While a resource cannot be
    /// listed, 64 times as many are kept.
    pub history: usize,
    /// Whether the log counts as the original on a file system that [cannot show copies](wal::Wal::notices_copies).
    /// By default it does not, so the undecided branches of a crash stay in doubt there. With this, they are aborted,
    /// and a restored backup can undo half of a transaction.
    pub assumes_original: bool,
    /// Settings of the log, which is compacted after about one segment of records. By default, a segment has 1 MiB.
    pub wal: wal::Options,
    /// Planted bug, if any.
    pub planted: Planted<Bug>,
}

impl Options {
    fn validate(&self) -> Result<(), OpenError> {
        for (name, duration) in [("timeout", self.timeout), ("retry_interval", self.retry_interval)] {
            if duration.is_zero() || duration > MAX_WAIT {
                let problem = format!("`{name}` is {duration:?}, but must be more than zero and at most a day");
                return Err(OpenError::Invalid { problem });
            }
        }
        Ok(())
    }
}

impl Default for Options {
    fn default() -> Self {
        Self {
            timeout: Duration::from_secs(10),
            retry_interval: Duration::from_secs(1),
            history: 1 << 14,
            assumes_original: false,
            wal: wal::Options { segment_bytes: 1 << 20, ..wal::Options::default() },
            planted: Planted::none(),
        }
    }
}

/// A transaction whose decision to commit is durable.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Committed {
    /// The resources that have not confirmed the commit, and may not show its changes yet. The coordinator repeats the
    /// commit until they do, also after a restart.
    pub unfinished: Vec<String>,
}

/// A transaction that one resource has prepared and not finished.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct InDoubt {
    /// Name of the resource.
    pub resource: String,
    /// Name of the transaction at that resource.
    pub transaction: String,
    /// The outcome, if it is decided and durable.
    pub decision: Option<Decision>,
    /// Whether another log or another copy of this one has issued the name, or this log has issued it to another
    /// resource. This coordinator never finishes such a transaction.
    pub is_foreign: bool,
    /// Whether the name is of this log or of a copy, but the log does not prove the outcome. The transaction stays
    /// prepared until someone calls [`Resource::commit`] or [`Resource::abort`], or does the same at the resource.
    pub is_unknown: bool,
}

const MAX_WAIT: Duration = Duration::from_hours(24);
