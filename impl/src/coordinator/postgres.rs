//! A Postgres database as a [`Resource`]. `docs/libraries/resources.md` shows how to use it.
//!
//! # Design
//!
//! Postgres reports success in several cases in which a resource has not kept its promise:
//!
//! - `PREPARE TRANSACTION` prepares nothing in a failed transaction, or outside any. So each transaction starts with a
//!   cursor, and closes it before it is prepared. That fails in both cases.
//! - The work may run `COMMIT`. The cursor is `WITH HOLD`, so a commit must evaluate it, and its query fails. All other
//!   transactions of the session are read-only by default, so the work's later writes fail too.
//! - A standby or another server lacks the prepared transactions. So each connection must reach a primary, with the
//!   same database as the first connection. That database is the resource's identity, which the coordinator compares
//!   across restarts.
//! - A cancelled wait for a synchronous standby ends with only a warning. That warning counts as an error.
//! - A transaction can be finished on the primary while its standby has it prepared. So if a transaction is not found,
//!   the call commits a write, which waits until the standby has all earlier records.

mod connector;
mod error;
mod pool;
mod work;

pub use error::Error;
/// The client library, whose types occur in this module's interface.
pub use tokio_postgres;
pub use work::{Statement, Transaction, Work};

use super::{Resource, ResourceError};
use connector::Connector;
use pool::Pool;
use std::fmt;
use std::sync::Arc;
use tokio_postgres::config::SslMode;
use tokio_postgres::error::SqlState;
use tokio_postgres::tls::{MakeTlsConnect, TlsConnect};
use tokio_postgres::{Config, NoTls, Socket};

/// One database of a Postgres server, whose `max_prepared_transactions` must be above zero.
///
/// The resource connects when it is first used, and again after a failure. It keeps settings in its sessions, so a
/// proxy must not share those with other clients.
pub struct Postgres {
    connector: Arc<Connector>,
    /// The connections for work.
    working: Arc<Pool>,
    /// The connections that finish and list transactions. Work that waits for a lock cannot take them, so it never
    /// blocks the call that would release the lock.
    reserved: Arc<Pool>,
}

impl Postgres {
    /// Returns a resource that connects without TLS. A [`Config`] can be parsed from a URL.
    ///
    /// Of several hosts, it uses the one that accepts writes. `connect_timeout` is 5 s unless `config` sets it.
    pub fn new(config: Config) -> Self {
        Self::with_pools(Arc::new(Connector::new(config, NoTls)), MAX_OPEN_TRANSACTIONS)
    }

    /// Returns a resource that connects with TLS, and refuses a server without it unless `sslmode` is `disable`.
    ///
    /// `tls` is any connector for `tokio-postgres`, and decides which certificates are valid.
    pub fn with_tls<T>(mut config: Config, tls: T) -> Self
    where
        T: MakeTlsConnect<Socket, Stream: Send, TlsConnect: Send> + Clone + Send + Sync + 'static,
        <T::TlsConnect as TlsConnect<Socket>>::Future: Send,
    {
        if config.get_ssl_mode() == SslMode::Prefer {
            config.ssl_mode(SslMode::Require);
        }
        Self::with_pools(Arc::new(Connector::new(config, tls)), MAX_OPEN_TRANSACTIONS)
    }

    /// Limits the transactions that are open and not yet prepared. The default is 16.
    ///
    /// Each needs a connection, and up to as many more connections finish and list transactions.
    ///
    /// # Panics
    ///
    /// Panics if `limit` is zero.
    #[must_use]
    pub fn max_open_transactions(self, limit: u16) -> Self {
        assert!(limit > 0, "`max_open_transactions` must be at least 1");
        Self::with_pools(self.connector, limit)
    }

    /// Opens a transaction, in which you can read and write before you give it to the coordinator.
    ///
    /// The transaction has the session's `default_transaction_isolation`, and takes its first snapshot now.
    ///
    /// # Errors
    ///
    /// Fails if the database cannot be reached, or if no connection becomes free within `connect_timeout`.
    pub async fn begin(&self) -> Result<Transaction, Error> {
        Transaction::begin(self.working.take().await?).await
    }

    fn with_pools(connector: Arc<Connector>, limit: u16) -> Self {
        let working = Pool::new(&connector, limit);
        let reserved = Pool::new(&connector, limit);
        Self { connector, working, reserved }
    }

    /// Returns the transaction in which the work is done.
    async fn perform(&self, work: Work) -> Result<Transaction, Error> {
        match work {
            Work::Statements(statements) => self.begin().await?.run(&statements).await,
            Work::Transaction(open) if open.belongs_to(&self.working) => Ok(open),
            Work::Transaction(_) => Err(Error::OtherResource),
        }
    }

    /// Runs `COMMIT PREPARED` or `ROLLBACK PREPARED`, and succeeds once the synchronous standbys have the outcome.
    async fn finish(&self, command: &str, transaction: &str) -> Result<(), Error> {
        let statement = format!("{command} {}", quote(transaction)?);
        let connection = self.reserved.take().await?;
        let mut result = connection.execute_durably(&statement).await;

        // Only this error means that the transaction is not prepared. An earlier call may have finished it, and lost
        // its wait for the standby to a timeout or to a restart of the server.
        if result.as_ref().is_err_and(|error| error.code() == Some(&SqlState::UNDEFINED_OBJECT)) {
            result = connection.execute_durably(AWAIT_STANDBYS).await;
        }
        if result.is_ok() {
            connection.release();
        }
        result
    }

    /// Returns the database that all connections reach. Only the first call may have to connect.
    async fn identify(&self) -> Result<String, Error> {
        if self.connector.identity().is_none() {
            self.reserved.take().await?.release();
        }
        Ok(self.connector.identity().expect("the first connection sets the identity").to_owned())
    }

    async fn list(&self) -> Result<Vec<String>, Error> {
        let connection = self.reserved.take().await?;
        let rows = connection.client().query_typed(LIST, &[]).await?;
        connection.release();
        Ok(rows.iter().map(|row| row.try_get(0)).collect::<Result<_, _>>()?)
    }
}

/// Each error is an [`Error`].
impl Resource for Postgres {
    type Work = Work;

    async fn prepare(&self, transaction: &str, work: Work) -> Result<(), ResourceError> {
        let name = quote(transaction)?;
        Ok(self.perform(work).await?.prepare(&name).await?)
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        Ok(self.finish("COMMIT PREPARED", transaction).await?)
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        Ok(self.finish("ROLLBACK PREPARED", transaction).await?)
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        Ok(self.list().await?)
    }

    /// Names the database and the system identifier of its server, which a standby shares.
    async fn identity(&self) -> Result<Option<String>, ResourceError> {
        Ok(Some(self.identify().await?))
    }
}

impl fmt::Debug for Postgres {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // `Config` hides its password.
        f.debug_tuple("Postgres").field(self.connector.config()).finish()
    }
}

/// Returns a transaction's name as a literal. The statements of two-phase commit take no parameters.
fn quote(name: &str) -> Result<String, Error> {
    if name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
        Ok(format!("'{name}'"))
    } else {
        Err(Error::InvalidName { name: name.to_owned() })
    }
}

/// Commits a record that changes no table, and that any user may write. A commit waits for the standbys only if its
/// transaction has written to the log, so taking a transaction ID would not be enough.
const AWAIT_STANDBYS: &str =
    "BEGIN READ WRITE; SELECT pg_catalog.pg_logical_emit_message(true, 'proofmark', ''); COMMIT";

/// The view has the transactions of all databases, but a session can finish only those of its own.
const LIST: &str = "SELECT gid FROM pg_catalog.pg_prepared_xacts WHERE database = current_database()";

const MAX_OPEN_TRANSACTIONS: u16 = 16;
