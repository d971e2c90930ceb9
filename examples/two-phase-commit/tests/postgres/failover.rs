//! The resource confirms only what a synchronous standby has.

use super::plain::Plain;
use super::{Server, config, confirm, entry, refusal, server, still_waits, until_sessions};
use proofmark_impl::coordinator::postgres::{Error, Postgres, Statement};
use proofmark_impl::coordinator::{Resource, ResourceError};
use proofmark_test_support::wait_until;
use tempfile::TempDir;

#[tokio::test]
async fn a_confirmed_commit_survives_a_failover() {
    let Some(primary) = server() else { return };
    let standby = primary.create_standby(TempDir::new().unwrap());
    primary.execute("ALTER SYSTEM SET synchronous_standby_names = walreceiver");
    primary.execute("SELECT pg_reload_conf()");
    let synchronous = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'";
    wait_until("a synchronous standby", || primary.query(synchronous) == [1]);

    // The standby is the first host, and the user's settings would skip the wait and hide its warning.
    let mut both = config(&standby);
    both.host("127.0.0.1").port(primary.port()).options("-c synchronous_commit=local -c client_min_messages=error");
    let database = Postgres::new(both);
    database.prepare("cancelled", entry(1)).await.unwrap();
    database.prepare("restarted", entry(2)).await.unwrap();
    let plain = Plain(config(&primary));
    plain.prepare("plain", plain.run("BEGIN; INSERT INTO entries VALUES (3)").await.unwrap()).await.unwrap();

    a_standby_is_refused(&standby).await;
    cancelled_waits(&database, &primary, &standby).await;

    // The primary commits two transactions that its standby lacks. After its restart, nothing waits for those.
    standby.crash();
    let commits = async { tokio::join!(database.commit("restarted"), plain.commit("plain")) };
    let crash = async {
        until_sessions(&primary, WAITS, 2).await;
        primary.crash();
    };
    still_waits(commits, crash).await;
    primary.start();
    assert_eq!(primary.query(ENTRIES), [1, 2, 3]);

    plain.commit("plain").await.unwrap();
    still_waits(confirm(&database, "restarted"), until_sessions(&primary, WAITS, 1)).await;

    // The standby takes over. It lacks the commit that the plain statement has confirmed.
    primary.crash();
    standby.start();
    standby.promote();
    assert_eq!(standby.query(ENTRIES), [1]);
    confirm(&database, "restarted").await;
    assert_eq!(standby.query(ENTRIES), [1, 2]);
    assert_eq!(standby.query("SELECT count(*) FROM pg_prepared_xacts WHERE gid = 'plain'"), [1]);
}

async fn a_standby_is_refused(standby: &Server) {
    assert_eq!(Plain(config(standby)).prepared().await.unwrap(), [""; 0], "a standby hides what is prepared");

    let database = Postgres::new(config(standby));
    for result in [
        database.prepared().await.map(drop),
        database.commit("cancelled").await,
        database.abort("cancelled").await,
        database.prepare("refused", entry(4)).await,
    ] {
        let error = refusal(result);
        assert!(error.to_string().contains("does not allow writes"), "{error}");
    }
}

/// The server answers a cancelled wait with success. The commit is confirmed only when the standby has returned.
async fn cancelled_waits(database: &Postgres, primary: &Server, standby: &Server) {
    standby.crash();
    let unreplicated = Statement::new("SET LOCAL synchronous_commit = off");
    assert_unconfirmed(database.prepare("unreplicated", unreplicated.into()), primary).await;
    assert_unconfirmed(database.abort("unreplicated"), primary).await;
    assert_unconfirmed(database.commit("cancelled"), primary).await;
    assert_eq!(primary.query(ENTRIES), [1]);
    assert_unconfirmed(database.commit("cancelled"), primary).await;

    // A call that times out leaves no process on the server.
    still_waits(database.commit("cancelled"), until_sessions(primary, WAITS, 1)).await;
    until_sessions(primary, WAITS, 0).await;

    standby.start();
    database.commit("cancelled").await.unwrap();
}

/// Cancels the wait of a call, as an operator or `statement_timeout` does.
async fn assert_unconfirmed(call: impl Future<Output = Result<(), ResourceError>>, primary: &Server) {
    let cancel = async {
        until_sessions(primary, WAITS, 1).await;
        primary.execute(&format!("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE {WAITS}"));
    };
    let (result, ()) = tokio::join!(call, cancel);
    assert!(matches!(refusal(result), Error::NotReplicated));
}

const WAITS: &str = "wait_event = 'SyncRep'";
const ENTRIES: &str = "SELECT amount FROM entries ORDER BY amount";
