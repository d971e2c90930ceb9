//! The manual's transfers between two servers.

use super::Server;
use proofmark_impl::coordinator::postgres::{Postgres, Statement};
use proofmark_impl::coordinator::{Coordinator, Options, ResourceError, Resources};
use proofmark_test_support::PATIENCE;
use tempfile::TempDir;

pub(super) async fn transfers(east: &Server, west: &Server) {
    for server in [east, west] {
        server.execute("CREATE TABLE accounts AS SELECT 'alice' AS name, 100::bigint AS balance");
    }
    run(&east.url(), &west.url()).await.unwrap();
    assert_eq!([east, west].map(|server| server.query("SELECT balance FROM accounts")), [[0], [200]]);
}

async fn run(east_url: &str, west_url: &str) -> Result<(), ResourceError> {
    let directory = TempDir::new()?;
    let mut options = Options::default();
    options.timeout = PATIENCE;

    let mut resources = Resources::new();
    let east = resources.add("east", Postgres::new(east_url.parse()?));
    let west = resources.add("west", Postgres::new(west_url.parse()?));
    let coordinator = Coordinator::open(&directory, &resources, options).await?;

    let sql = "UPDATE accounts SET balance = balance + $1 WHERE name = $2";
    let add = |amount: i64| Statement::new(sql).bind(amount).bind("alice").expect_rows(1);
    coordinator.commit([east.branch(add(-70).into()), west.branch(add(70).into())]).await?;

    // The program ignores an error at one server, so neither half may commit.
    let failed = west.resource().begin().await?;
    failed.execute(sql, &[&10_i64, &"alice"]).await?;
    failed.batch_execute("SELECT 1 / 0").await.unwrap_err();
    let error = coordinator.commit([east.branch(add(-10).into()), west.branch(failed.into())]).await.unwrap_err();
    assert!(error.to_string().contains("a statement of the transaction has failed"), "{error}");

    let open = east.resource().begin().await?;
    let rest: i64 = open.query_one("SELECT balance FROM accounts WHERE name = 'alice' FOR UPDATE", &[]).await?.get(0);
    open.execute(sql, &[&-rest, &"alice"]).await?;
    coordinator.commit([east.branch(open.into()), west.branch(add(rest).into())]).await?;

    Ok(coordinator.close().await?)
}
