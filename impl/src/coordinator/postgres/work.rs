//! The two kinds of work, and the transaction in which both are prepared.

use super::Error;
use super::connector::SETTINGS;
use super::pool::{Connection, Pool};
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;
use tokio_postgres::Client;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::ToSql;

/// A database's part of a transaction. Statements and open transactions convert to it with `into`.
#[derive(Debug)]
pub enum Work {
    /// Statements that run in order when the branch is prepared. The first error aborts the transaction.
    Statements(Vec<Statement>),
    /// A transaction from [`begin`](super::Postgres::begin) of the same resource.
    Transaction(Transaction),
}

impl From<Statement> for Work {
    fn from(statement: Statement) -> Self {
        Self::Statements(vec![statement])
    }
}

impl<const N: usize> From<[Statement; N]> for Work {
    fn from(statements: [Statement; N]) -> Self {
        Self::Statements(statements.into())
    }
}

impl From<Vec<Statement>> for Work {
    fn from(statements: Vec<Statement>) -> Self {
        Self::Statements(statements)
    }
}

impl From<Transaction> for Work {
    fn from(transaction: Transaction) -> Self {
        Self::Transaction(transaction)
    }
}

/// One SQL statement with its parameters.
#[derive(Debug)]
#[must_use = "a statement does nothing until it is part of a branch"]
pub struct Statement {
    text: String,
    parameters: Vec<Box<dyn ToSql + Send + Sync>>,
    expected_rows: Option<u64>,
}

impl Statement {
    /// Returns a statement whose parameters are written `$1`, `$2` and so on.
    pub fn new(text: impl Into<String>) -> Self {
        Self { text: text.into(), parameters: Vec::new(), expected_rows: None }
    }

    /// Adds the value of the next parameter.
    pub fn bind(mut self, value: impl ToSql + Send + Sync + 'static) -> Self {
        self.parameters.push(Box::new(value));
        self
    }

    /// Aborts the transaction unless the statement changes or returns exactly this many rows.
    ///
    /// In SQL, an `UPDATE` that finds no row succeeds.
    pub fn expect_rows(mut self, rows: u64) -> Self {
        self.expected_rows = Some(rows);
        self
    }

    async fn execute(&self, client: &Client) -> Result<(), Error> {
        let parameters: Vec<_> = self.parameters.iter().map(|value| &**value as &(dyn ToSql + Sync)).collect();
        let actual = client.execute(&self.text, &parameters).await?;
        match self.expected_rows {
            Some(expected) if expected != actual => Err(Error::Rows { statement: self.text.clone(), expected, actual }),
            _ => Ok(()),
        }
    }
}

/// An open transaction, which has the methods of a [`Client`], such as `query` and `execute`.
///
/// Only a coordinator can commit it: a `COMMIT` fails and rolls it back. Dropping it rolls it back too.
#[must_use = "a transaction is rolled back unless it becomes a branch"]
pub struct Transaction {
    connection: Connection,
}

impl Transaction {
    /// Discards the transaction. Unlike a drop, this keeps the connection for later transactions.
    pub async fn rollback(self) {
        // Otherwise the connection is closed, which also rolls back.
        if self.batch_execute(&format!("ROLLBACK; {RESET}; {SETTINGS}")).await.is_ok() {
            self.connection.release();
        }
    }

    pub(super) async fn begin(connection: Connection) -> Result<Self, Error> {
        connection.client().batch_execute(BEGIN).await?;
        Ok(Self { connection })
    }

    pub(super) fn belongs_to(&self, pool: &Arc<Pool>) -> bool {
        self.connection.belongs_to(pool)
    }

    pub(super) async fn run(self, statements: &[Statement]) -> Result<Self, Error> {
        for statement in statements {
            if let Err(error) = statement.execute(&self).await {
                self.rollback().await;
                return Err(error);
            }
        }
        Ok(self)
    }

    /// Prepares the transaction under a quoted name.
    ///
    /// Deferred triggers run first, with the work's settings. Those are then reset: they could weaken the wait for the
    /// standbys, give the transaction to a role for which the resource cannot finish it, and reach later work.
    pub(super) async fn prepare(self, name: &str) -> Result<(), Error> {
        let statements = format!(
            "CLOSE proofmark_guard; SET CONSTRAINTS ALL IMMEDIATE; {RESET}; {SETTINGS}; PREPARE TRANSACTION {name}"
        );
        let Err(error) = self.connection.execute_durably(&statements).await else {
            self.connection.release();
            return Ok(());
        };

        self.rollback().await;
        Err(match error.code() {
            Some(&SqlState::IN_FAILED_SQL_TRANSACTION) => Error::Failed,
            Some(&SqlState::INVALID_CURSOR_NAME) => Error::Ended,
            _ => error,
        })
    }
}

impl Deref for Transaction {
    type Target = Client;

    fn deref(&self) -> &Client {
        self.connection.client()
    }
}

impl fmt::Debug for Transaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Transaction").finish_non_exhaustive()
    }
}

/// The cursor exists for as long as this transaction does. `COMMIT` evaluates it, and fails because no setting has that
/// name. `PREPARE TRANSACTION` refuses any open cursor `WITH HOLD`.
const BEGIN: &str = "BEGIN READ WRITE; DECLARE proofmark_guard CURSOR WITH HOLD FOR \
    SELECT current_setting('only the coordinator may commit this transaction')";

/// `RESET ALL` omits the user and the role.
const RESET: &str = "RESET SESSION AUTHORIZATION; RESET ROLE; RESET ALL";
