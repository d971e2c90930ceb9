//! Drives a [`Session`]: sends its requests, and renews its lease.

use super::{Error, POLL, Result, Status, call, clock};
use crate::drive::Refusal;
use crate::locks::service::{Bug, Request, Response, Session, Ticket};
use crate::{Planted, kv};
use parking_lot::Mutex;
use proofmark_core::Time;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, sleep, sleep_until};

pub(super) struct Keeper {
    pub(super) cluster: kv::Client,
    pub(super) session: Mutex<Session>,
    /// The runtime for the releases of dropped guards.
    pub(super) runtime: Handle,
    /// Notified when an answer has changed the status.
    changed: Notify,
    pub(super) planted: Planted<Bug>,
}

/// The reaction to a call that the cluster has not completed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnTimeout {
    Fail,
    Retry,
}

impl Keeper {
    pub(super) fn new(cluster: kv::Client, session: Session, planted: Planted<Bug>) -> Self {
        Self { cluster, session: Mutex::new(session), runtime: Handle::current(), changed: Notify::new(), planted }
    }

    /// Renews the lease until the session is lost, or closes it when the client is dropped.
    pub(super) async fn run(self: Arc<Self>, dropped: oneshot::Receiver<()>) {
        tokio::select! {
            biased;
            _ = dropped => drop(self.close().await),
            () = self.renew() => {}
        }
    }

    async fn renew(&self) {
        loop {
            let (due, request) = self.with_session(|session, now| (session.next_renewal(), session.keep_alive(now)));
            let Some(request) = request else { return };
            if clock::now() < due {
                clock::nap(due).await;
            } else if self.send(request).await.is_err() {
                mutate!(self, RenewalsEndAtTimeout => return);
                sleep(clock::NAP).await;
            }
        }
    }

    pub(super) async fn close(&self) -> Result<()> {
        let (was_lost, request) =
            self.with_session(|session, now| (session.status(now) == Status::Lost, session.close()));
        self.changed.notify_waiters();
        // The holders of a lost session may have left requests under way, so its locks keep their lock-delay.
        if was_lost { Ok(()) } else { self.send(request).await.map(drop) }
    }

    /// Sends the request of an attempt until it has a final answer.
    pub(super) async fn complete(&self, ticket: Ticket, on_timeout: OnTimeout) -> Result<Response> {
        let exchange = async {
            loop {
                let Some(request) = self.with_session(|session, now| session.request(now, ticket)) else {
                    return Ok(if self.status() == Status::Lost { Response::SessionEnded } else { Response::Over });
                };
                let next_poll = Instant::now() + POLL;
                match self.send(request).await {
                    Ok(Response::Queued(_)) => sleep_until(next_poll).await,
                    denied @ Err(Error::Cluster(kv::ClientError::Refused(Refusal::Denied(_)))) => return denied,
                    Err(Error::Cluster(_)) if on_timeout == OnTimeout::Retry => sleep_until(next_poll).await,
                    result => return result,
                }
            }
        };
        tokio::select! {
            biased;
            result = exchange => result,
            _ = self.until(|status| status == Status::Lost) => Err(Error::SessionLost),
        }
    }

    pub(super) async fn send(&self, request: Request) -> Result<Response> {
        let sent = clock::now();
        let response = call(&self.cluster, request.clone()).await?;
        let has_changed = self.with_session(|session, now| {
            let before = session.status(now);
            session.receive(now, sent, &request, &response);
            session.status(now) != before
        });
        if has_changed {
            self.changed.notify_waiters();
        }
        Ok(response)
    }

    pub(super) fn status(&self) -> Status {
        self.with_session(|session, now| session.status(now))
    }

    pub(super) fn time_left(&self) -> Duration {
        self.with_session(|session, now| match session.status(now) {
            Status::Held if now < session.safe_until() => session.safe_until() - now,
            _ => Duration::ZERO,
        })
    }

    /// Waits while the session is in jeopardy.
    pub(super) async fn until_held(&self) -> Result<()> {
        match self.until(|status| status != Status::Jeopardy).await {
            Status::Held => Ok(()),
            _ => Err(Error::SessionLost),
        }
    }

    /// Waits for a status, and returns it.
    pub(super) async fn until(&self, is_awaited: impl Fn(Status) -> bool) -> Status {
        loop {
            let changed = self.changed.notified();
            let (status, next) = self.with_session(|session, now| match session.status(now) {
                Status::Held if now < session.safe_until() => (Status::Held, session.safe_until()),
                status => (status, now + clock::NAP),
            });
            if is_awaited(status) {
                return status;
            }
            tokio::select! {
                biased;
                () = changed => {}
                () = clock::nap(next) => {}
            }
        }
    }

    /// Reads the clock under the mutex, so that no thread sees an earlier time after another has seen a later one.
    fn with_session<T>(&self, step: impl FnOnce(&mut Session, Time) -> T) -> T {
        let mut session = self.session.lock();
        step(&mut session, clock::now())
    }
}
