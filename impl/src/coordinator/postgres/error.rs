//! The errors of the Postgres resource.

use std::error::Error as _;
use std::time::Duration;
use tokio_postgres::error::SqlState;

/// An error of [`Postgres`](super::Postgres). The cause of an aborted transaction can be downcast to it.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The server has refused a statement, or the connection has failed.
    #[error("{}", explain(.0))]
    Client(tokio_postgres::Error),

    /// A statement of the open transaction has failed, so Postgres has discarded its work.
    #[error("a statement of the transaction has failed; to go on after an error, roll back to a savepoint")]
    Failed,

    /// The work has ended its own transaction.
    #[error("the work has ended its own transaction; remove its COMMIT, ROLLBACK or CLOSE ALL")]
    Ended,

    /// A statement has not affected the number of rows that it expects.
    #[error("`{statement}` has affected {actual} rows instead of {expected}")]
    Rows {
        /// Text of the statement.
        statement: String,
        /// The argument of [`Statement::expect_rows`](super::Statement::expect_rows).
        expected: u64,
        /// Number of rows that the statement has affected.
        actual: u64,
    },

    /// The open transaction belongs to another resource.
    #[error("another resource has begun this transaction; give it to the resource whose `begin` returned it")]
    OtherResource,

    /// The address has led to two different databases.
    #[error("the address now leads to {found}, but first led to {expected}; correct the address")]
    OtherDatabase {
        /// The database of the first connection.
        expected: String,
        /// The database of the refused connection.
        found: String,
    },

    /// All connections have stayed in use.
    #[error("all {limit} connections were in use for {waited:?}; try again, or raise `max_open_transactions`")]
    Exhausted {
        /// Number of connections.
        limit: u16,
        /// The `connect_timeout`.
        waited: Duration,
    },

    /// The statement has taken effect on the primary, but its wait for a synchronous standby was cancelled.
    #[error("the wait for a synchronous standby was cancelled; check that the standby is running")]
    NotReplicated,

    /// A transaction's name is not one that a coordinator gives.
    #[error("the name `{name}` may have only ASCII letters, digits and underscores")]
    InvalidName {
        /// The refused name.
        name: String,
    },
}

impl Error {
    /// Returns the SQLSTATE of the server's error, such as that of a serialization failure.
    pub fn code(&self) -> Option<&SqlState> {
        match self {
            Self::Client(error) => error.code(),
            _ => None,
        }
    }
}

impl From<tokio_postgres::Error> for Error {
    fn from(error: tokio_postgres::Error) -> Self {
        Self::Client(error)
    }
}

/// Returns one line with the cause of an error, whose own message names only its kind.
fn explain(error: &tokio_postgres::Error) -> String {
    match (error.as_db_error(), error.source()) {
        (Some(refusal), _) => match refusal.hint() {
            Some(hint) => format!("{} ({hint})", refusal.message()),
            None => refusal.message().to_owned(),
        },
        (None, Some(cause)) => format!("{error}: {cause}"),
        (None, None) => error.to_string(),
    }
}
