//! The coordinator knows each database again after a restart.

use super::{Server, TOTAL, config, deposit, server};
use proofmark_impl::coordinator::postgres::Postgres;
use proofmark_impl::coordinator::{Coordinator, Error, Options, Participant, Resource, Resources, WrongIdentity};
use proofmark_test_support::PATIENCE;
use tempfile::TempDir;
use tokio::time::timeout;

#[tokio::test]
async fn a_resource_keeps_its_database_until_it_gets_a_new_name() {
    let (Some(east), Some(west)) = (server(), server()) else { return };
    let log = TempDir::new().unwrap();
    let bank = Bank::open(&log, [("east", &east), ("west", &west)]).await;
    bank.deposit(1).await.unwrap();
    assert_eq!(bank.databases[1].resource().identity().await.unwrap(), Some(identity(&west)));
    bank.coordinator.close().await.unwrap();

    // One address is wrong, and then both are swapped.
    for (first, second) in [(&east, &east), (&west, &east)] {
        let bank = Bank::open(&log, [("east", first), ("west", second)]).await;
        let refusal = bank.assert_refused().await;
        let (expected, found) = if refusal.resource == "west" { (&west, &east) } else { (&east, &west) };
        assert_eq!((refusal.expected, refusal.found), (identity(expected), Some(identity(found))));
        bank.coordinator.close().await.unwrap();
        assert_eq!([&east, &west].map(|server| server.query(TOTAL)), [[1], [1]]);
    }

    let standby = west.create_standby(TempDir::new().unwrap());
    west.crash();
    standby.promote();
    let bank = Bank::open(&log, [("east", &east), ("west", &standby)]).await;
    bank.deposit(10).await.unwrap();
    bank.finish().await;
    assert_eq!([&east, &standby].map(|server| server.query(TOTAL)), [[11], [11]]);

    // The data moves to a new server, as with a dump.
    let moved = server().unwrap();
    moved.execute("UPDATE account SET balance = 11");
    standby.crash();
    let bank = Bank::open(&log, [("east", &east), ("west", &moved)]).await;
    assert_eq!(bank.assert_refused().await.resource, "west");
    bank.coordinator.close().await.unwrap();

    let bank = Bank::open(&log, [("east", &east), ("west-2", &moved)]).await;
    bank.deposit(100).await.unwrap();
    bank.finish().await;

    // The move does not excuse the next mistake.
    let bank = Bank::open(&log, [("east", &east), ("west-2", &east)]).await;
    assert_eq!(bank.assert_refused().await.resource, "west-2");
    assert_eq!([&east, &moved].map(|server| server.query(TOTAL)), [[111], [111]]);
}

struct Bank {
    coordinator: Coordinator,
    databases: [Participant<Postgres>; 2],
}

impl Bank {
    async fn open(log: &TempDir, servers: [(&str, &Server); 2]) -> Self {
        let mut resources = Resources::new();
        let databases = servers.map(|(name, server)| resources.add(name, Postgres::new(config(server))));
        let mut options = Options::default();
        options.timeout = PATIENCE;
        Self { coordinator: Coordinator::open(log, &resources, options).await.unwrap(), databases }
    }

    async fn deposit(&self, amount: i64) -> Result<(), Error> {
        let branches = self.databases.each_ref().map(|database| database.branch(deposit(amount)));
        self.coordinator.commit(branches).await.map(drop)
    }

    async fn assert_refused(&self) -> WrongIdentity {
        let result = self.deposit(1000).await;
        assert!(matches!(&result, Err(Error::Aborted { cause, .. }) if cause.is::<WrongIdentity>()), "{result:?}");
        match timeout(PATIENCE, self.coordinator.resolve()).await.unwrap() {
            Err(Error::WrongIdentity(refusal)) => refusal,
            resolved => panic!("`resolve` has returned {resolved:?}"),
        }
    }

    async fn finish(self) {
        timeout(PATIENCE, self.coordinator.resolve()).await.unwrap().unwrap();
        self.coordinator.close().await.unwrap();
    }
}

/// Logs store this text, so no release may change it.
fn identity(server: &Server) -> String {
    format!("the database bank of the system {}", server.query("SELECT system_identifier FROM pg_control_system()")[0])
}
