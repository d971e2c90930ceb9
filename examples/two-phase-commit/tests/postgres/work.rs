//! Work takes effect only through a commit of its prepared transaction.

use super::{Server, TOTAL, config, deposit, entry, refusal, server};
use proofmark_impl::coordinator::Resource;
use proofmark_impl::coordinator::postgres::tokio_postgres::error::SqlState;
use proofmark_impl::coordinator::postgres::{Error, Postgres, Statement, Work};

#[tokio::test]
async fn mistakes_in_the_work_change_nothing() {
    let Some(server) = server() else { return };
    // With one connection, each case also shows that the one before has left it clean.
    let database = Postgres::new(config(&server)).max_open_transactions(1);

    failed_statements(&database).await;
    work_that_ends_its_transaction(&database).await;
    transaction_of_another_resource(&database, &server).await;
    dropped_transaction(&database).await;
    assert!(matches!(refusal(database.prepare("it's", deposit(1)).await), Error::InvalidName { .. }));
    assert_eq!(server.query(TOTAL), [0]);
    assert_eq!(server.query("SELECT count(*) FROM pg_prepared_xacts"), [0]);

    savepoint_after_an_error(&database).await;
    settings_of_the_work(&database, &server).await;
    assert_eq!(server.query(TOTAL), [11]);
    serializable_transactions(&server).await;
}

async fn failed_statements(database: &Postgres) {
    let transaction = database.begin().await.unwrap();
    transaction.batch_execute(DEPOSIT).await.unwrap();
    transaction.batch_execute("SELECT 1 / 0").await.unwrap_err();
    assert!(matches!(refusal(database.prepare("failed", transaction.into()).await), Error::Failed));

    let overdraft = refusal(database.prepare("overdraft", deposit(-1)).await);
    assert_eq!(overdraft.code(), Some(&SqlState::CHECK_VIOLATION));
    assert!(overdraft.to_string().contains("violates check constraint"), "{overdraft}");

    let deferred = refusal(database.prepare("deferred", statements(&["INSERT INTO entries VALUES (1), (1)"])).await);
    assert_eq!(deferred.code(), Some(&SqlState::UNIQUE_VIOLATION));

    let work = [Statement::new(DEPOSIT), Statement::new("DELETE FROM entries").expect_rows(1)];
    let no_row = refusal(database.prepare("no_row", work.into()).await);
    assert_eq!(no_row.to_string(), "`DELETE FROM entries` has affected 0 rows instead of 1");
}

async fn work_that_ends_its_transaction(database: &Postgres) {
    for end in ["COMMIT", "END", "COMMIT AND CHAIN", "PREPARE TRANSACTION 'own'", "ROLLBACK", "ROLLBACK AND CHAIN"] {
        database.prepare("last", statements(&[DEPOSIT, end])).await.expect_err(end);
        database.prepare("middle", statements(&[DEPOSIT, end, DEPOSIT])).await.expect_err(end);
        database.prepare("again", statements(&[DEPOSIT, end, "BEGIN", DEPOSIT])).await.expect_err(end);

        // This program ignores all errors.
        let transaction = database.begin().await.unwrap();
        for statement in [DEPOSIT, end, DEPOSIT] {
            let _ = transaction.batch_execute(statement).await;
        }
        let error = refusal(database.prepare("open", transaction.into()).await);
        assert!(matches!(error, Error::Ended), "{end}: {error}");
    }

    let error = refusal(database.prepare("script", statements(&["BEGIN", DEPOSIT, "COMMIT"])).await);
    assert!(error.to_string().contains("only the coordinator may commit"), "{error}");
}

async fn transaction_of_another_resource(database: &Postgres, server: &Server) {
    let other = Postgres::new(config(server).dbname("postgres").clone());
    let transaction = database.begin().await.unwrap();
    transaction.batch_execute(DEPOSIT).await.unwrap();
    assert!(matches!(refusal(other.prepare("swapped", transaction.into()).await), Error::OtherResource));

    // A resource for another database of the server neither lists this one's transactions nor confirms their commits.
    database.prepare("elsewhere", deposit(1)).await.unwrap();
    assert_eq!(other.prepared().await.unwrap(), [""; 0]);
    other.commit("elsewhere").await.unwrap_err();
    database.abort("elsewhere").await.unwrap();
}

async fn dropped_transaction(database: &Postgres) {
    database.begin().await.unwrap().batch_execute(DEPOSIT).await.unwrap();
    database.prepare("after_drop", deposit(0)).await.unwrap();
    database.commit("after_drop").await.unwrap();
}

async fn savepoint_after_an_error(database: &Postgres) {
    let transaction = database.begin().await.unwrap();
    transaction.batch_execute(&format!("{DEPOSIT}; SAVEPOINT before; SELECT 1 / 0")).await.unwrap_err();
    transaction.batch_execute("ROLLBACK TO before").await.unwrap();
    database.prepare("recovered", transaction.into()).await.unwrap();
    database.commit("recovered").await.unwrap();
}

/// Only the role that has prepared a transaction can finish it.
async fn settings_of_the_work(database: &Postgres, server: &Server) {
    server.execute("CREATE ROLE tenant ROLE clerk");
    database.prepare("role", statements(&["SET ROLE tenant", "SET search_path = nowhere"])).await.unwrap();
    database.commit("role").await.unwrap();

    database.prepare("later", entry(10)).await.unwrap();
    database.commit("later").await.unwrap();
}

/// Two transactions each read what the other writes.
async fn serializable_transactions(server: &Server) {
    let database = Postgres::new(config(server).options("-c default_transaction_isolation=serializable").clone());
    let first = database.begin().await.unwrap();
    let second = database.begin().await.unwrap();
    first.batch_execute(&format!("TABLE entries; {DEPOSIT}")).await.unwrap();
    second.batch_execute("TABLE account; INSERT INTO entries VALUES (20)").await.unwrap();

    database.prepare("first", first.into()).await.unwrap();
    let error = refusal(database.prepare("second", second.into()).await);
    assert_eq!(error.code(), Some(&SqlState::T_R_SERIALIZATION_FAILURE));
}

fn statements(texts: &[&str]) -> Work {
    texts.iter().copied().map(Statement::new).collect::<Vec<_>>().into()
}

const DEPOSIT: &str = "UPDATE account SET balance = balance + 1";
