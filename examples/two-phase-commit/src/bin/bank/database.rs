//! A Postgres database with accounts, as a resource. Its server needs `max_prepared_transactions` above zero.

use proofmark_impl::coordinator::{Resource, ResourceError};
use std::sync::Mutex;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config, NoTls};

pub(crate) struct Database {
    config: Config,
    /// Connections that are not in a transaction. The pool has no limit, because transactions that wait for a row could
    /// otherwise take all connections, and block the commit that would unlock it.
    ///
    /// A call owns its connection, so one that times out closes it.
    idle: Mutex<Vec<Client>>,
}

/// One half of a transfer.
pub(crate) struct Change {
    pub(crate) transfer: i64,
    pub(crate) account: i32,
    pub(crate) amount: i64,
}

impl Resource for Database {
    type Work = Change;

    async fn prepare(&self, transaction: &str, change: Change) -> Result<(), ResourceError> {
        let client = self.connect().await?;
        let result = apply_and_prepare(&client, transaction, change).await;
        if result.is_ok() || client.batch_execute("ROLLBACK").await.is_ok() {
            self.release(client);
        }
        result.map_err(explain)
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        self.finish(&format!("COMMIT PREPARED '{transaction}'")).await
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        self.finish(&format!("ROLLBACK PREPARED '{transaction}'")).await
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        let client = self.connect().await?;
        let query = "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()";
        let rows = client.query(query, &[]).await.map_err(explain)?;
        self.release(client);
        Ok(rows.iter().map(|row| row.get(0)).collect())
    }
}

impl Database {
    /// Connects to a database, and opens its accounts if it has none.
    pub(crate) async fn open(url: &str) -> Result<Self, ResourceError> {
        let database = Self { config: url.parse().map_err(explain)?, idle: Mutex::default() };
        if database.config.get_dbname().is_none() {
            return Err("each URL must name its database".into());
        }

        let client = database.connect().await?;
        client.batch_execute(TABLES).await.map_err(explain)?;
        let accounts = "INSERT INTO accounts SELECT generate_series(0, $1 - 1), 1000 WHERE NOT EXISTS (TABLE accounts)";
        client.execute(accounts, &[&ACCOUNTS]).await.map_err(explain)?;
        database.release(client);
        Ok(database)
    }

    pub(crate) fn name(&self) -> String {
        self.config.get_dbname().unwrap_or_default().to_owned()
    }

    pub(crate) async fn total(&self) -> Result<i64, ResourceError> {
        let client = self.connect().await?;
        Ok(client.query_one("SELECT sum(balance)::bigint FROM accounts", &[]).await.map_err(explain)?.get(0))
    }

    async fn finish(&self, statement: &str) -> Result<(), ResourceError> {
        let client = self.connect().await?;
        match client.batch_execute(statement).await {
            // Only this error means that the transaction is not prepared. Another says that it is busy.
            Err(error) if error.code() != Some(&SqlState::UNDEFINED_OBJECT) => return Err(explain(error)),
            _ => self.release(client),
        }
        Ok(())
    }

    async fn connect(&self) -> Result<Client, ResourceError> {
        while let Some(client) = self.idle.lock().unwrap().pop() {
            if !client.is_closed() {
                return Ok(client);
            }
        }
        let (client, connection) = self.config.connect(NoTls).await.map_err(explain)?;
        tokio::spawn(connection);
        // The server does not notice that a client has given up while its statement waits for a lock.
        client.batch_execute("SET lock_timeout = '10s'").await.map_err(explain)?;
        Ok(client)
    }

    fn release(&self, client: Client) {
        self.idle.lock().unwrap().push(client);
    }
}

/// Stops at the first error. After one, `PREPARE TRANSACTION` would roll back and still report success.
async fn apply_and_prepare(client: &Client, transaction: &str, change: Change) -> Result<(), tokio_postgres::Error> {
    let Change { transfer, account, amount } = change;
    client.batch_execute("BEGIN").await?;
    let update = "UPDATE accounts SET balance = balance + $1 WHERE id = $2 RETURNING id";
    client.query_one(update, &[&amount, &account]).await?;
    client.execute("INSERT INTO transfers VALUES ($1)", &[&transfer]).await?;
    client.batch_execute(&format!("PREPARE TRANSACTION '{transaction}'")).await
}

/// Adds the cause of an error to its message, which names only its kind.
#[expect(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
fn explain(error: tokio_postgres::Error) -> ResourceError {
    match (error.as_db_error(), std::error::Error::source(&error)) {
        (Some(refusal), _) => refusal.message().into(),
        (None, Some(cause)) => format!("{error}: {cause}").into(),
        (None, None) => error.to_string().into(),
    }
}

pub(crate) const ACCOUNTS: i32 = 100;

/// The table `transfers` tells whether a transfer has committed, also if its caller never learned that.
const TABLES: &str = "
    CREATE TABLE IF NOT EXISTS accounts (id integer PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0));
    CREATE TABLE IF NOT EXISTS transfers (id bigint PRIMARY KEY)";
