//! The library's Postgres resource, on real servers.
//!
//! A server takes a second to create, so each test runs several cases on one.

mod connections;
mod contract;
mod failover;
mod guide;
mod identity;
mod plain;
#[cfg(feature = "tls")]
mod tls;
mod work;

use proofmark_impl::coordinator::postgres::tokio_postgres::Config;
use proofmark_impl::coordinator::postgres::{Error, Postgres, Statement, Work};
use proofmark_impl::coordinator::{Resource, ResourceError};
use proofmark_test_support::{PATIENCE, Postgres as Server};
use std::time::Duration;
use tempfile::TempDir;
use tokio::time::{sleep, timeout};

/// Starts a server with one account and an empty list of entries. Both belong to a user without privileges.
fn server() -> Option<Server> {
    let server = Server::create(TempDir::new().unwrap(), "bank")?;
    let config: Config = server.url().parse().unwrap();
    let password = str::from_utf8(config.get_password().unwrap()).unwrap();
    server.execute(&format!(
        "CREATE USER clerk PASSWORD '{password}';
         CREATE TABLE account (balance bigint CHECK (balance >= 0)); INSERT INTO account VALUES (0);
         CREATE TABLE entries (amount bigint UNIQUE DEFERRABLE INITIALLY DEFERRED);
         ALTER TABLE account OWNER TO clerk; ALTER TABLE entries OWNER TO clerk"
    ));
    Some(server)
}

fn config(server: &Server) -> Config {
    let mut config: Config = server.url().parse().unwrap();
    config.user("clerk").connect_timeout(PATIENCE);
    config
}

/// Returns work that locks the account.
fn deposit(amount: i64) -> Work {
    Statement::new("UPDATE account SET balance = balance + $1").bind(amount).expect_rows(1).into()
}

/// Returns work that does not wait for other transactions.
fn entry(amount: i64) -> Work {
    Statement::new("INSERT INTO entries VALUES ($1)").bind(amount).into()
}

/// Returns the sum of the account and the entries.
async fn total(database: &Postgres) -> Result<i64, ResourceError> {
    let transaction = database.begin().await?;
    let total = transaction.query_one(TOTAL, &[]).await?.get(0);
    transaction.rollback().await;
    Ok(total)
}

fn refusal<T: std::fmt::Debug>(result: Result<T, ResourceError>) -> Error {
    *result.unwrap_err().downcast().unwrap()
}

/// Waits until this many of the user's sessions meet a condition. Unlike `wait_until`, it lets the runtime work.
async fn until_sessions(server: &Server, condition: &str, count: i64) {
    let query = format!("SELECT count(*) FROM pg_stat_activity WHERE usename = 'clerk' AND {condition}");
    let wait = async {
        while server.query(&query) != [count] {
            sleep(PAUSE).await;
        }
    };
    timeout(PATIENCE, wait).await.unwrap_or_else(|_| panic!("waited in vain for {count} sessions with {condition}"));
}

/// Repeats a commit until it succeeds, as the coordinator does.
async fn confirm(resource: &impl Resource, transaction: &str) {
    let repeat = async {
        while resource.commit(transaction).await.is_err() {
            sleep(PAUSE).await;
        }
    };
    timeout(PATIENCE, repeat).await.expect("the commit succeeds");
}

/// Runs a call until another future has finished, and requires that the call is still waiting then.
async fn still_waits<T: std::fmt::Debug>(call: impl Future<Output = T>, until: impl Future<Output = ()>) {
    tokio::select! {
        result = call => panic!("the call has returned {result:?}"),
        () = until => {}
    }
}

const TOTAL: &str = "SELECT (balance + (SELECT coalesce(sum(amount), 0) FROM entries))::bigint FROM account";
const PAUSE: Duration = Duration::from_millis(20);
