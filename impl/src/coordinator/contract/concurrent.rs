//! The check in which many transactions run at once.

use super::promise::Promise;
use super::subject::{Checked, Subject, Transaction};
use crate::coordinator::Resource;
use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// Starts many transactions while one is prepared, and then commits half of them and aborts the others.
///
/// A resource may prepare them, refuse them, or let them wait for the first. In the last case they take all that it has
/// of a limited pool, and it must still finish the first.
pub(super) async fn transactions<R: Resource>(subject: &Subject<'_, R>) -> Checked {
    subject.begin_check();
    let first = subject.prepare(Promise::Prepares).await?;
    let others: Vec<_> = (0..TRANSACTIONS).map(|_| subject.new_transaction()).collect();
    subject.record(format!("{TRANSACTIONS} transactions start"));

    let votes = Votes::default();
    let may_finish = watch::Sender::new(false);
    let finish_first = async {
        votes.settle().await;
        subject.list(Promise::FinishesDespiteWaiters).await?;
        let prepared = votes.prepared.borrow().clone();
        for transaction in prepared.into_iter().chain([&first]) {
            subject.expect_listed(transaction, Promise::Isolates).await?;
        }
        subject.commit(&first, Promise::FinishesDespiteWaiters).await?;
        may_finish.send_replace(true);
        Ok(())
    };
    let run_others = try_join_all(others.iter().map(|other| run(subject, other, &votes, &may_finish)));
    subject.while_sweeping(async { tokio::try_join!(finish_first, run_others) }).await??;

    subject.expect_total(Promise::Isolates).await?;
    for transaction in votes.prepared.take() {
        subject.expect_unlisted(transaction, Promise::Isolates).await?;
    }
    subject.sweep().await
}

#[derive(Default)]
struct Votes<'t> {
    count: Cell<usize>,
    prepared: RefCell<Vec<&'t Transaction>>,
}

impl Votes<'_> {
    /// Waits until all transactions have voted, or the rest seem to wait. Going on too early only tests less.
    async fn settle(&self) {
        while self.count.get() < TRANSACTIONS {
            let before = self.count.get();
            sleep(QUIET_PERIOD).await;
            if self.count.get() == before {
                return;
            }
        }
    }
}

async fn run<'t, R: Resource>(
    subject: &Subject<'_, R>,
    transaction: &'t Transaction,
    votes: &Votes<'t>,
    may_finish: &watch::Sender<bool>,
) -> Checked {
    let first_has_committed = async || drop(may_finish.subscribe().wait_for(|may_finish| *may_finish).await);

    // A timeout would free this transaction's connection, and so hide that it blocks the first one's commit.
    let is_prepared = subject.try_prepare_patiently(transaction, first_has_committed()).await.is_ok();
    votes.count.set(votes.count.get() + 1);
    if is_prepared {
        votes.prepared.borrow_mut().push(transaction);
    }

    first_has_committed().await;
    if !is_prepared {
        subject.abandon(transaction, Promise::FinishesDespiteWaiters).await
    } else if transaction.amount % 2 == 0 {
        subject.commit(transaction, Promise::FinishesDespiteWaiters).await
    } else {
        subject.abort(transaction, Promise::FinishesDespiteWaiters).await
    }
}

/// Runs futures concurrently until all have succeeded or one has failed. They borrow, so they cannot be tasks.
async fn try_join_all(futures: impl Iterator<Item = impl Future<Output = Checked>>) -> Checked {
    let mut running: Vec<_> = futures.map(Box::pin).collect();
    poll_fn(|context| {
        let mut index = 0;
        while let Some(future) = running.get_mut(index) {
            match future.as_mut().poll(context)? {
                Poll::Ready(()) => drop(running.remove(index)),
                Poll::Pending => index += 1,
            }
        }
        if running.is_empty() { Poll::Ready(Ok(())) } else { Poll::Pending }
    })
    .await
}

/// More than the connections of most pools, and fewer than the 100 that Postgres accepts by default.
const TRANSACTIONS: usize = 40;
const QUIET_PERIOD: Duration = Duration::from_millis(100);
