//! A lock that was granted.

use super::keeper::OnTimeout;
use super::{Client, Error, Result, Status, failure};
use crate::kv::ClientError;
use crate::locks::service::{Phase, Request, Response, Ticket};
use crate::replicated::Bytes;
use std::fmt;
use std::time::Duration;

/// A lock that was granted. Dropping it releases the lock in the background, so a program that is about to exit should
/// call [`Self::release`] instead.
///
/// Even right after [`Self::status`] has returned *held*, the thread may be paused for longer than the lease. Give
/// [`Self::sequencer`] to a [fence](crate::locks::fence) to be safe from that.
#[must_use = "the lock is released when this is dropped"]
pub struct Guard {
    client: Client,
    ticket: Ticket,
    sequencer: u64,
    data: Bytes,
    writes: u64,
}

impl Guard {
    pub(super) fn new(client: Client, ticket: Ticket) -> Self {
        Self { client, ticket, sequencer: 0, data: Bytes::new(), writes: 0 }
    }

    pub(super) fn grant(&mut self, sequencer: u64, data: Bytes) {
        (self.sequencer, self.data) = (sequencer, data);
    }

    /// Returns the fencing token. Of two holders whose modes conflict, the later one has the greater.
    pub fn sequencer(&self) -> u64 {
        self.sequencer
    }

    /// Returns whether the lock is held. It reads the clock, so it is right after any pause, and without a network.
    pub fn status(&self) -> Status {
        self.client.status()
    }

    /// Returns the time until the lock is in jeopardy, if no renewal succeeds. It is zero unless the lock is held.
    pub fn time_left(&self) -> Duration {
        self.client.keeper.time_left()
    }

    /// Waits until the lock is in jeopardy or lost, and returns which.
    pub async fn endangered(&self) -> Status {
        self.client.keeper.until(|status| status != Status::Held).await
    }

    /// Waits while the lock is in jeopardy.
    ///
    /// # Errors
    /// If it is lost.
    pub async fn recovered(&self) -> Result<()> {
        self.client.keeper.until_held().await
    }

    /// Returns the lock's data, as of the grant or the last successful write.
    pub fn data(&self) -> &Bytes {
        &self.data
    }

    /// Replaces the lock's data, which stays until a holder replaces it again. Empty data takes no space.
    ///
    /// # Errors
    /// If the lock is shared or lost, or the data has more than 1 KiB. After [`ClientError::Unknown`], the write may
    /// still take effect, but not after a later write or the release. After [`Error::SessionLost`], it may have taken
    /// effect before the session ended.
    pub async fn set_data(&mut self, data: impl Into<Bytes>) -> Result<()> {
        self.writes += 1;
        let data = data.into();
        self.recovered().await?;
        let write = Request::Write { ticket: self.ticket, number: self.writes, data: data.clone() };
        match self.client.keeper.send(write).await? {
            Response::Done => self.data = data,
            Response::Over => return Err(Error::Invalid("only an exclusive holder can write data".to_owned())),
            other => return Err(failure(&other)),
        }
        Ok(())
    }

    /// Releases the lock, and waits until the service has confirmed that.
    ///
    /// # Errors
    /// If the session was lost before, or the cluster has not confirmed the release. In that case it continues in the
    /// background, so the error is [`ClientError::Unknown`].
    pub async fn release(self) -> Result<()> {
        self.client.keeper.session.lock().release(self.ticket);
        match self.client.keeper.complete(self.ticket, OnTimeout::Fail).await {
            Ok(Response::Over) => Ok(()),
            Ok(other) => Err(failure(&other)),
            Err(Error::Cluster(error)) => Err(ClientError::into_unknown(error).into()),
            Err(error) => Err(error),
        }
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        let (keeper, ticket) = (&self.client.keeper, self.ticket);
        let mut session = keeper.session.lock();
        session.release(ticket);
        let is_over = *session.phase(ticket) == Phase::Over;
        drop(session);
        if !is_over {
            let client = self.client.clone();
            keeper.runtime.spawn(async move { client.keeper.complete(ticket, OnTimeout::Retry).await });
        }
    }
}

impl fmt::Debug for Guard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Guard")
            .field("sequencer", &self.sequencer)
            .field("status", &self.status())
            .finish_non_exhaustive()
    }
}
