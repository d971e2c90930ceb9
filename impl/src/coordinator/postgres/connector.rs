//! Opens connections to one database, and runs their sockets.

use super::Error;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{OwnedSemaphorePermit, oneshot};
use tokio::time::{sleep, timeout};
use tokio_postgres::config::TargetSessionAttrs;
use tokio_postgres::tls::{MakeTlsConnect, TlsConnect};
use tokio_postgres::{AsyncMessage, Client, Config, Connection, Socket};

pub(super) struct Connector {
    config: Config,
    /// Hides the type of the TLS connector.
    open: Box<dyn Fn(Config) -> Opening + Send + Sync>,
    /// The database that the first connection has reached.
    identity: OnceLock<String>,
}

type Opening = Pin<Box<dyn Future<Output = Result<Session, Error>> + Send>>;

/// A connection with the settings of [`SETTINGS`]. Dropping it cancels its statements, and closes it.
pub(super) struct Session {
    pub(super) client: Client,
    /// Whether the server has ever given up a wait for a synchronous standby in this session.
    has_cancelled_wait: Arc<AtomicBool>,
    /// Tells the socket's task that the session is dropped.
    closing: oneshot::Sender<OwnedSemaphorePermit>,
}

impl Connector {
    pub(super) fn new<T>(mut config: Config, tls: T) -> Self
    where
        T: MakeTlsConnect<Socket, Stream: Send, TlsConnect: Send> + Clone + Send + Sync + 'static,
        <T::TlsConnect as TlsConnect<Socket>>::Future: Send,
    {
        // A primary cannot become a standby without a restart, so one check for each connection is enough.
        config.target_session_attrs(TargetSessionAttrs::ReadWrite);
        if config.get_connect_timeout().is_none() {
            config.connect_timeout(CONNECT_TIMEOUT);
        }

        let open = move |config| -> Opening { Box::pin(Session::open(config, tls.clone())) };
        Self { config, open: Box::new(open), identity: OnceLock::new() }
    }

    pub(super) fn config(&self) -> &Config {
        &self.config
    }

    pub(super) fn identity(&self) -> Option<&str> {
        self.identity.get().map(String::as_str)
    }

    pub(super) fn timeout(&self) -> Duration {
        self.config.get_connect_timeout().copied().unwrap_or(CONNECT_TIMEOUT)
    }

    pub(super) async fn connect(&self) -> Result<Session, Error> {
        let session = (self.open)(self.config.clone()).await?;
        session.client.batch_execute(SETTINGS).await?;

        let found: String = session.client.query_one(IDENTITY, &[]).await?.try_get(0)?;
        let expected = self.identity.get_or_init(|| found.clone());
        if found != *expected {
            return Err(Error::OtherDatabase { expected: expected.clone(), found });
        }
        Ok(session)
    }
}

impl Session {
    async fn open<T>(config: Config, tls: T) -> Result<Self, Error>
    where
        T: MakeTlsConnect<Socket, Stream: Send, TlsConnect: Send> + Clone + Send + Sync + 'static,
        <T::TlsConnect as TlsConnect<Socket>>::Future: Send,
    {
        let (client, connection) = config.connect(tls.clone()).await?;
        let has_cancelled_wait = Arc::default();
        let (closing, closed) = oneshot::channel();

        let token = client.cancel_token();
        let cancel = async move {
            // An idle connection closes during the first pause. The server ignores a request that overtakes its
            // statement, so it is repeated.
            loop {
                sleep(CANCEL_INTERVAL).await;
                let _ = token.cancel_query(tls.clone()).await;
            }
        };
        tokio::spawn(run_socket(exchange(connection, Arc::clone(&has_cancelled_wait)), closed, cancel));
        Ok(Self { client, has_cancelled_wait, closing })
    }

    pub(super) fn has_cancelled_wait(&self) -> bool {
        self.has_cancelled_wait.load(Ordering::Acquire)
    }

    /// Closes the session, and keeps its place in the pool until the server has ended its statements.
    pub(super) fn close(self, permit: OwnedSemaphorePermit) {
        let _ = self.closing.send(permit);
    }
}

/// Runs a connection until it ends.
///
/// A server that waits for a lock or a standby does not notice that its client has gone. Without `cancel`, each call
/// that times out would leave a process there, with its locks, until the server has no connection left.
async fn run_socket(
    exchange: impl Future<Output = ()>,
    closed: oneshot::Receiver<OwnedSemaphorePermit>,
    cancel: impl Future<Output = ()>,
) {
    let mut exchange = pin!(exchange);
    let _permit = tokio::select! {
        () = &mut exchange => return,
        permit = closed => permit,
    };
    tokio::select! {
        _ = timeout(CLOSE_TIMEOUT, exchange) => {}
        () = cancel => {}
    }
}

/// Sends requests and delivers responses, until the connection fails, or its client is dropped and has all responses.
///
/// A warning precedes the response of its statement, so the flag is set before the caller gets that.
async fn exchange<S>(mut connection: Connection<Socket, S>, has_cancelled_wait: Arc<AtomicBool>)
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    while let Some(message) = poll_fn(|context| connection.poll_message(context)).await {
        match message {
            // This warning has no SQLSTATE of its own, and its text is translated.
            Ok(AsyncMessage::Notice(notice)) if notice.routine() == Some("SyncRepWaitForLSN") => {
                has_cancelled_wait.store(true, Ordering::Release);
            }
            Ok(_) => {}
            Err(error) => {
                tracing::debug!(cause = %Error::from(error), "a connection to PostgreSQL has ended");
                return;
            }
        }
    }
}

/// The settings of each session, in this order:
///
/// 1. Work cannot write after its transaction has ended.
/// 2. The server sends its warnings.
/// 3. Commits wait until the synchronous standbys have synced them, whatever the default of the server or the user.
/// 4. A deadlock across servers ends, also before its transactions reach the coordinator.
pub(super) const SETTINGS: &str = "SET default_transaction_read_only = on; \
    SET client_min_messages = warning; \
    SELECT set_config('synchronous_commit', \
        CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END, false); \
    SELECT set_config('lock_timeout', '10s', false) WHERE current_setting('lock_timeout') = '0'";

/// `initdb` chooses the system identifier, and standbys inherit it. Logs store this text, so it must never change.
const IDENTITY: &str = "SELECT format('the database %s of the system %s', current_database(), system_identifier) \
    FROM pg_catalog.pg_control_system()";

/// Half of the coordinator's default timeout, so that a call can still reach the second of two hosts.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const CANCEL_INTERVAL: Duration = Duration::from_millis(100);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);
