//! The checks in which one transaction runs at a time. Each leaves no transaction prepared.

use super::RestartFunction;
use super::promise::Promise;
use super::subject::{Checked, Subject, Transaction};
use crate::coordinator::{Resource, ResourceError};
use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

pub(super) async fn commit<R: Resource>(subject: &Subject<'_, R>) -> Checked {
    subject.begin_check();
    let transaction = subject.prepare(Promise::Prepares).await?;
    subject.expect_total(Promise::Hides).await?;
    subject.expect_listed(&transaction, Promise::Lists).await?;

    subject.commit(&transaction, Promise::Commits).await?;
    subject.expect_total(Promise::Commits).await?;
    subject.expect_unlisted(&transaction, Promise::ListsOnlyPrepared).await?;

    subject.commit_again(&transaction, Promise::CommitsOnce).await?;
    subject.expect_total(Promise::CommitsOnce).await?;

    subject.abort(&transaction, Promise::IgnoresUnprepared).await?;
    subject.expect_total(Promise::IgnoresUnprepared).await
}

pub(super) async fn abort<R: Resource>(subject: &Subject<'_, R>) -> Checked {
    subject.begin_check();
    let transaction = subject.prepare(Promise::Prepares).await?;
    subject.abort(&transaction, Promise::Aborts).await?;
    subject.expect_total(Promise::Aborts).await?;
    subject.expect_unlisted(&transaction, Promise::Aborts).await?;

    subject.abort(&transaction, Promise::IgnoresUnprepared).await?;
    commit_unprepared(subject, &transaction).await;
    subject.expect_total(Promise::IgnoresUnprepared).await?;
    commit_another(subject, Promise::Aborts).await
}

pub(super) async fn failing_work<R: Resource>(subject: &Subject<'_, R>) -> Checked {
    for (function, number) in subject.functions.failing_work.iter().zip(1..) {
        subject.begin_check();
        let work = subject.guard(function.call(&subject.resource, 0)).await.map_err(|error| {
            subject.violation(Promise::Setup, format!("failing work {number} must be returned, but: {error}"))
        })?;

        let transaction = subject.new_transaction();
        let prepare = async { subject.resource.prepare(&transaction.name, work).await };
        if subject.call(&format!("prepare({transaction}, failing work {number})"), prepare).await.is_ok() {
            let problem = "`prepare` has succeeded, so the other resources would commit".to_owned();
            return Err(subject.violation(Promise::Refuses, problem));
        }
        subject.abandon(&transaction, Promise::IgnoresUnprepared).await?;
        subject.expect_total(Promise::Refuses).await?;
        commit_another(subject, Promise::Refuses).await?;
    }
    Ok(())
}

/// Calls for unknown and for finished transactions arrive while another is prepared.
pub(super) async fn other_names<R: Resource>(subject: &Subject<'_, R>) -> Checked {
    subject.begin_check();
    let finished = subject.prepare(Promise::Prepares).await?;
    subject.commit(&finished, Promise::Commits).await?;
    let prepared = subject.prepare(Promise::Prepares).await?;

    let unknown = subject.new_transaction();
    commit_unprepared(subject, &unknown).await;
    subject.abort(&unknown, Promise::IgnoresUnprepared).await?;
    subject.commit_again(&finished, Promise::CommitsOnce).await?;
    subject.expect_total(Promise::IgnoresUnprepared).await?;
    subject.expect_listed(&prepared, Promise::IgnoresUnprepared).await?;

    subject.commit(&prepared, Promise::IgnoresUnprepared).await?;
    subject.expect_total(Promise::IgnoresUnprepared).await
}

/// An abort overtakes its prepare. The resource may refuse the prepare, or else must list it, so that it is aborted.
pub(super) async fn late_prepare<R: Resource>(subject: &Subject<'_, R>) -> Checked {
    subject.begin_check();
    let transaction = subject.new_transaction();
    subject.abort(&transaction, Promise::IgnoresUnprepared).await?;
    if subject.try_prepare(&transaction).await.is_ok() {
        subject.expect_listed(&transaction, Promise::Lists).await?;
    }

    subject.abandon(&transaction, Promise::Aborts).await?;
    subject.expect_total(Promise::Aborts).await?;
    commit_another(subject, Promise::Aborts).await
}

/// A commit that has timed out is still running when it is repeated.
pub(super) async fn overlapping_commits<R: Resource>(subject: &Subject<'_, R>) -> Checked {
    subject.begin_check();
    let transaction = subject.prepare(Promise::Prepares).await?;
    subject.record(format!("two calls of commit({transaction}) start"));
    tokio::try_join!(
        subject.commit(&transaction, Promise::CommitsOnce),
        subject.commit_again(&transaction, Promise::CommitsOnce)
    )?;
    subject.expect_total(Promise::CommitsOnce).await
}

/// Drops each kind of call at its first wait, then at its second, and so on, as a timeout may.
pub(super) async fn dropped_calls<R: Resource>(subject: &Subject<'_, R>) -> Checked {
    let promise = Promise::SurvivesDrops;
    let resource = &subject.resource;
    for waits in 1..=MAX_WAITS {
        subject.begin_check();
        let committed = subject.prepare(promise).await?;
        let commit = resource.commit(&committed.name);
        let mut has_dropped = drop_at(subject, waits, &format!("commit({committed})"), commit).await;
        subject.commit(&committed, promise).await?;
        subject.expect_total(promise).await?;

        let aborted = subject.prepare(promise).await?;
        has_dropped |= drop_at(subject, waits, &format!("abort({aborted})"), resource.abort(&aborted.name)).await;
        subject.abort(&aborted, promise).await?;

        let abandoned = subject.new_transaction();
        if let Ok(work) = subject.guard(subject.functions.work.call(resource, abandoned.amount)).await {
            let prepare = resource.prepare(&abandoned.name, work);
            has_dropped |= drop_at(subject, waits, &format!("prepare({abandoned})"), prepare).await;
        }
        subject.abandon(&abandoned, promise).await?;
        commit_another(subject, promise).await?;

        if !has_dropped {
            break;
        }
    }
    Ok(())
}

/// Each restart directly follows the call that it tests, since a later call could sync that one's writes.
pub(super) async fn durability<R: Resource>(subject: Subject<'_, R>, restart: &dyn RestartFunction<R>) -> Checked {
    subject.begin_check();
    let identity = subject.identity().await?;
    let committed = subject.prepare(Promise::Prepares).await?;
    let subject = subject.restart(restart).await?;
    subject.expect_listed(&committed, Promise::PreparesDurably).await?;
    subject.expect_total(Promise::PreparesDurably).await?;

    subject.commit(&committed, Promise::PreparesDurably).await?;
    subject.expect_total(Promise::PreparesDurably).await?;
    let subject = subject.restart(restart).await?;
    subject.expect_total(Promise::CommitsDurably).await?;
    subject.expect_unlisted(&committed, Promise::CommitsDurably).await?;
    subject.commit_again(&committed, Promise::CommitsOnce).await?;
    subject.expect_total(Promise::CommitsOnce).await?;

    // An aborted transaction may be prepared again after a restart, because the coordinator then repeats the abort.
    let aborted = subject.prepare(Promise::Prepares).await?;
    subject.abort(&aborted, Promise::Aborts).await?;
    let subject = subject.restart(restart).await?;
    subject.abort(&aborted, Promise::AbortsDurably).await?;
    subject.expect_total(Promise::AbortsDurably).await?;

    let found = subject.identity().await?;
    if found != identity {
        return Err(subject.violation(Promise::KeepsIdentity, format!("it was {identity:?}, and is now {found:?}")));
    }
    subject.sweep().await
}

/// Shows that the calls before have left no lock, and no work that the next transaction would commit.
async fn commit_another<R: Resource>(subject: &Subject<'_, R>, promise: Promise) -> Checked {
    let transaction = subject.prepare(promise).await?;
    subject.commit(&transaction, promise).await?;
    subject.expect_total(promise).await
}

/// Commits a transaction that is neither prepared nor committed. A resource that can tell may answer with an error.
async fn commit_unprepared<R: Resource>(subject: &Subject<'_, R>, transaction: &Transaction) {
    let commit = async { subject.resource.commit(&transaction.name).await };
    let _ = subject.call(&format!("commit({transaction})"), commit).await;
}

/// Runs a call until it has waited this many times. Returns whether it was dropped before its end.
async fn drop_at<R: Resource>(
    subject: &Subject<'_, R>,
    waits: usize,
    description: &str,
    call: impl Future<Output = Result<(), ResourceError>>,
) -> bool {
    let mut call = pin!(call);
    let mut remaining = waits;
    let limited = poll_fn(|context| {
        if let Poll::Ready(result) = call.as_mut().poll(context) {
            return Poll::Ready(result);
        }
        remaining -= 1;
        if remaining == 0 { Poll::Ready(Err(format!("it is dropped at wait {waits}").into())) } else { Poll::Pending }
    });
    let _ = subject.call(description, limited).await;
    remaining == 0
}

const MAX_WAITS: usize = 10;
