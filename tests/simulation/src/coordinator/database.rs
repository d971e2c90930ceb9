//! A resource in memory, whose failures the tests control.

use proofmark_impl::coordinator::{Options, Resource, ResourceError};
use proofmark_impl::wal::testing::SimulatedDisk;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::{Notify, oneshot};

/// A connection to a database. Clones share the database.
#[derive(Clone, Default)]
pub(super) struct Database {
    state: Arc<Mutex<State>>,
    /// Notified at each attempt to list the database.
    pub listings: Arc<Notify>,
    /// The connection works while this equals the generation of the state.
    generation: u32,
}

#[derive(Default)]
pub(super) struct State {
    pub prepared: BTreeSet<String>,
    pub committed: BTreeSet<String>,
    /// The transactions that were aborted after they had been prepared.
    aborted: BTreeSet<String>,
    /// The prepare that waits for the test.
    pub request: Option<Request>,
    /// The behaviour of all calls but `prepare`.
    pub health: Health,
    /// Number of calls of all kinds.
    pub calls: usize,
    generation: u32,
}

pub(super) struct Request {
    pub transaction: String,
    /// The answer to the call, unless that has failed.
    pub answer: Option<oneshot::Sender<Result<(), ResourceError>>>,
}

#[derive(Clone, Copy, Default)]
pub(super) enum Health {
    #[default]
    Working,
    Failing,
    Hanging,
    /// A call takes a second.
    Slow,
}

/// The behaviour of one call of `prepare`.
#[derive(Clone, Copy)]
pub(super) enum Vote {
    Yes,
    No,
    Panic,
    Hang,
    /// The call waits in [`State::request`].
    Manual,
}

impl Database {
    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Cuts off all earlier connections, as if their process had died, and returns a new one.
    pub(super) fn reconnect(&self) -> Self {
        let mut state = self.state();
        state.generation += 1;
        Self { generation: state.generation, ..self.clone() }
    }

    /// Makes all finished transactions prepared again, as at a standby that has received only their prepares.
    pub(super) fn lose_outcomes(&self) {
        let State { prepared, committed, aborted, .. } = &mut *self.state();
        prepared.append(committed);
        prepared.append(aborted);
    }

    /// Returns the numbers of prepared and of committed transactions.
    pub(super) fn counts(&self) -> (usize, usize) {
        let state = self.state();
        (state.prepared.len(), state.committed.len())
    }

    async fn reach(&self) -> Result<MutexGuard<'_, State>, ResourceError> {
        let health = {
            let mut state = self.state();
            state.calls += 1;
            if state.generation == self.generation { state.health } else { Health::Failing }
        };
        match health {
            Health::Working => Ok(self.state()),
            Health::Failing => Err("the connection is refused".into()),
            Health::Hanging => std::future::pending().await,
            Health::Slow => {
                tokio::time::sleep(Duration::from_secs(1)).await;
                Ok(self.state())
            }
        }
    }
}

impl Resource for Database {
    type Work = Vote;

    async fn prepare(&self, transaction: &str, vote: Vote) -> Result<(), ResourceError> {
        self.state().calls += 1;
        match vote {
            Vote::Yes => {
                let mut state = self.state();
                assert!(!state.committed.contains(transaction), "a name is used twice");
                assert!(state.prepared.insert(transaction.to_owned()), "a name is used twice");
                Ok(())
            }
            Vote::No => Err("the balance is too low".into()),
            Vote::Panic => panic!("the resource has a bug"),
            Vote::Hang => std::future::pending().await,
            Vote::Manual => {
                let (answer, result) = oneshot::channel();
                self.state().request = Some(Request { transaction: transaction.to_owned(), answer: Some(answer) });
                result.await?
            }
        }
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        let mut state = self.reach().await?;
        if let Some(transaction) = state.prepared.take(transaction) {
            state.committed.insert(transaction);
        }
        Ok(())
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        let mut state = self.reach().await?;
        if let Some(transaction) = state.prepared.take(transaction) {
            state.aborted.insert(transaction);
        }
        Ok(())
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        if self.state().generation == self.generation {
            self.listings.notify_waiters();
        }
        Ok(self.reach().await?.prepared.iter().cloned().collect())
    }
}

/// Returns options with small segments on this disk. No timer fires unless a test waits for it.
pub(super) fn options(disk: &SimulatedDisk) -> Options {
    let mut options = Options::default();
    options.timeout = TIMEOUT;
    options.retry_interval = TIMEOUT / 2;
    options.wal.file_system = Arc::new(disk.clone());
    options.wal.segment_bytes = 512;
    options
}

/// Waits until all tasks and the log have nothing to do. The clock must be paused.
pub(super) async fn settle() {
    tokio::time::sleep(Duration::from_millis(1)).await;
}

pub(super) const TIMEOUT: Duration = Duration::from_hours(1);
