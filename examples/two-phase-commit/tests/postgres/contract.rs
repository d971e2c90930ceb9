//! The ready test passes the library's resource, and catches the plain statements.

use super::plain::Plain;
use super::{TOTAL, config, deposit, server, total};
use crate::contract::failure;
use proofmark_impl::coordinator::ResourceTest;
use proofmark_impl::coordinator::postgres::{Postgres, Work};
use proofmark_test_support::PATIENCE;

#[tokio::test]
async fn statements_that_wait_for_one_row_keep_the_promises_across_crashes() {
    let Some(server) = server() else { return };
    let database = Postgres::new(config(&server)).max_open_transactions(4);
    ResourceTest::new(database, async |_, amount| Ok(deposit(amount)), total)
        .failing_work(async |_| Ok(deposit(-1_000_000)))
        .restart(async |database| {
            server.crash();
            server.start();
            Ok(database)
        })
        .timeout(PATIENCE)
        .run()
        .await;
}

#[tokio::test]
async fn open_transactions_keep_the_promises_but_not_with_the_plain_statements() {
    let Some(server) = server() else { return };
    let work = async |database: &Postgres, amount: i64| {
        let transaction = database.begin().await?;
        transaction.execute("INSERT INTO entries VALUES ($1)", &[&amount]).await?;
        Ok(Work::from(transaction))
    };
    ResourceTest::new(Postgres::new(config(&server)), work, total)
        .failing_work(async |database| {
            let transaction = database.begin().await?;
            transaction.batch_execute(FAILS).await.unwrap_err();
            Ok(transaction.into())
        })
        .timeout(PATIENCE)
        .run()
        .await;

    let plain = || {
        ResourceTest::new(
            Plain(config(&server)),
            async |plain, amount| plain.run(&format!("BEGIN; UPDATE account SET balance = balance + {amount}")).await,
            async |plain| Ok(plain.run("").await?.query_one(TOTAL, &[]).await?.get(0)),
        )
        .timeout(PATIENCE)
    };
    let in_failed_transaction = plain().failing_work(async |plain| {
        let client = plain.run("BEGIN").await?;
        client.batch_execute(FAILS).await.unwrap_err();
        Ok(client)
    });
    let outside_any = plain().failing_work(async |plain| plain.run("BEGIN; ROLLBACK").await);
    for test in [in_failed_transaction, outside_any] {
        let report = failure(test).await;
        assert!(report.starts_with("broken promise: `prepare` fails, and leaves nothing"), "{report}");
    }
}

const FAILS: &str = "INSERT INTO entries VALUES (-1); SELECT 1 / 0";
