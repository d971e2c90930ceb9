//! A limited set of connections.
//!
//! General pools take a connection back when it is dropped. This one closes it, because the call that dropped it may
//! have left a transaction open or a statement running.

use super::Error;
use super::connector::{Connector, Session};
use parking_lot::Mutex;
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;
use tokio_postgres::Client;

pub(super) struct Pool {
    connector: Arc<Connector>,
    limit: u16,
    /// Each connection that is in use or closing has a permit.
    permits: Arc<Semaphore>,
    /// Sessions that are outside any transaction, and have no running statement.
    idle: Mutex<Vec<Session>>,
}

/// A connection that one caller uses. It is closed unless that caller releases it.
pub(super) struct Connection {
    pool: Arc<Pool>,
    /// This is `None` only while the connection is dropped.
    held: Option<(Session, OwnedSemaphorePermit)>,
}

impl Pool {
    pub(super) fn new(connector: &Arc<Connector>, limit: u16) -> Arc<Self> {
        let permits = Arc::new(Semaphore::new(limit.into()));
        Arc::new(Self { connector: Arc::clone(connector), limit, permits, idle: Mutex::default() })
    }

    /// Returns an idle connection or a new one.
    ///
    /// The wait has a limit, since callers that hold connections of two pools could otherwise wait for each other.
    pub(super) async fn take(self: &Arc<Self>) -> Result<Connection, Error> {
        let waited = self.connector.timeout();
        let Ok(Ok(permit)) = timeout(waited, Arc::clone(&self.permits).acquire_owned()).await else {
            return Err(Error::Exhausted { limit: self.limit, waited });
        };
        let session = match self.take_idle() {
            Some(session) => session,
            None => self.connector.connect().await?,
        };
        Ok(Connection { pool: Arc::clone(self), held: Some((session, permit)) })
    }

    fn take_idle(&self) -> Option<Session> {
        let mut idle = self.idle.lock();
        idle.retain(|session| !session.client.is_closed());
        idle.pop()
    }
}

impl Connection {
    pub(super) fn client(&self) -> &Client {
        &self.session().client
    }

    pub(super) fn belongs_to(&self, pool: &Arc<Pool>) -> bool {
        Arc::ptr_eq(&self.pool, pool)
    }

    /// Runs statements, and succeeds only if the synchronous standbys have what they committed or prepared.
    pub(super) async fn execute_durably(&self, statements: &str) -> Result<(), Error> {
        self.client().batch_execute(statements).await?;
        if self.session().has_cancelled_wait() { Err(Error::NotReplicated) } else { Ok(()) }
    }

    /// Gives the connection back. It must be outside any transaction, and have its original settings.
    pub(super) fn release(mut self) {
        if let Some((session, _permit)) = self.held.take_if(|(session, _)| !session.has_cancelled_wait()) {
            self.pool.idle.lock().push(session);
        }
    }

    fn session(&self) -> &Session {
        &self.held.as_ref().expect("a connection has its session until it is dropped").0
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        if let Some((session, permit)) = self.held.take() {
            session.close(permit);
        }
    }
}
