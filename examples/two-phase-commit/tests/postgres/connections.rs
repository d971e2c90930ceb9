//! Connections are limited, do not outlive their calls, and all reach one database.

use super::{Server, TOTAL, config, confirm, deposit, refusal, server, still_waits, until_sessions};
use proofmark_impl::coordinator::Resource;
use proofmark_impl::coordinator::postgres::tokio_postgres::Config;
use proofmark_impl::coordinator::postgres::{Error, Postgres};

#[tokio::test]
async fn connections_are_limited_and_reach_one_database() {
    let (Some(server), Some(other)) = (server(), server()) else { return };
    waiting_work(&server).await;
    exhausted_pool(&server).await;
    address_of_another_server(&server, &other).await;
    super::guide::transfers(&server, &other).await;
}

async fn waiting_work(server: &Server) {
    // Only a cancellation ends these waits.
    let database = Postgres::new(config(server).options("-c lock_timeout=1h").clone()).max_open_transactions(1);
    database.prepare("holder", deposit(1)).await.unwrap();
    still_waits(database.prepare("dropped", deposit(10)), until_sessions(server, WAITS, 1)).await;
    until_sessions(server, WAITS, 0).await;

    // The waiter has the only connection for work.
    let release = async {
        until_sessions(server, WAITS, 1).await;
        assert_eq!(database.prepared().await?, ["holder"]);
        database.commit("holder").await
    };
    tokio::try_join!(database.prepare("waiter", deposit(100)), release).unwrap();
    database.commit("waiter").await.unwrap();
    assert_eq!(server.query(TOTAL), [101]);
}

async fn exhausted_pool(server: &Server) {
    let database = Postgres::new(config(server)).max_open_transactions(1);
    let open = database.begin().await.unwrap();
    assert_eq!(open.query_one("SHOW lock_timeout", &[]).await.unwrap().get::<_, &str>(0), "10s");

    tokio::time::pause();
    assert!(matches!(database.begin().await, Err(Error::Exhausted { limit: 1, .. })));
    tokio::time::resume();
    open.rollback().await;
    database.begin().await.unwrap().rollback().await;
}

/// The second host is no standby of the first, but has the same users and a database of the same name.
async fn address_of_another_server(server: &Server, other: &Server) {
    let mut config: Config = config(server);
    let password = str::from_utf8(config.get_password().unwrap()).unwrap();
    other.execute(&format!("ALTER USER clerk PASSWORD '{password}'"));
    config.host("127.0.0.1").port(other.port());

    let database = Postgres::new(config);
    database.prepare("first", deposit(1000)).await.unwrap();
    server.crash();
    assert!(matches!(refusal(database.commit("first").await), Error::OtherDatabase { .. }));
    assert!(matches!(refusal(database.prepared().await), Error::OtherDatabase { .. }));

    server.start();
    confirm(&database, "first").await;
    assert_eq!(server.query(TOTAL), [1101]);
}

const WAITS: &str = "wait_event_type = 'Lock'";
