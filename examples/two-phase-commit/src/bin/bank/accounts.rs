//! The accounts of one database.

use proofmark_impl::coordinator::postgres::tokio_postgres::{Client, Config, NoTls};
use proofmark_impl::coordinator::postgres::{Error, Postgres, Statement, Work};

/// Returns one half of a transfer.
pub(crate) fn change(transfer: i64, account: i32, amount: i64) -> Work {
    let update = Statement::new("UPDATE accounts SET balance = balance + $1 WHERE id = $2").bind(amount).bind(account);
    let record = Statement::new("INSERT INTO transfers VALUES ($1)").bind(transfer);
    [update.expect_rows(1), record].into()
}

pub(crate) async fn total(bank: &Postgres) -> Result<i64, Error> {
    let transaction = bank.begin().await?;
    let total = transaction.query_one("SELECT sum(balance)::bigint FROM accounts", &[]).await?.get(0);
    transaction.rollback().await;
    Ok(total)
}

pub(crate) async fn connect(config: &Config) -> Result<Client, Error> {
    let (client, connection) = config.connect(NoTls).await?;
    tokio::spawn(connection);
    Ok(client)
}

/// Returns whether a database has committed a transfer, or `None` if it has no tables.
pub(crate) async fn has_transfers(client: &Client) -> Result<Option<bool>, Error> {
    if !client.query_one("SELECT to_regclass('transfers') IS NOT NULL", &[]).await?.get::<_, bool>(0) {
        return Ok(None);
    }
    Ok(Some(client.query_one("SELECT EXISTS (TABLE transfers)", &[]).await?.get(0)))
}

/// Opens the accounts of a database that has none. This involves one database, so it needs no coordinator.
pub(crate) async fn create(client: &Client) -> Result<(), Error> {
    client.batch_execute(TABLES).await?;
    let accounts = "INSERT INTO accounts SELECT generate_series(0, $1 - 1), $2::bigint \
        WHERE NOT EXISTS (TABLE accounts)";
    client.execute(accounts, &[&ACCOUNTS, &BALANCE]).await?;
    Ok(())
}

pub(crate) const ACCOUNTS: i32 = 100;
/// The opening balance of each account.
pub(crate) const BALANCE: i64 = 1_000;

/// The table `transfers` tells whether a transfer has committed, also if its caller never learned that.
const TABLES: &str = "
    CREATE TABLE IF NOT EXISTS accounts (id integer PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0));
    CREATE TABLE IF NOT EXISTS transfers (id bigint PRIMARY KEY)";
