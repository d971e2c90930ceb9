//! The same statements on the same servers, through our coordinator, which logs its decisions.

use super::super::bank::{Bank, Change};
use super::{Servers, connect, prepare};
use anyhow::{Result, ensure};
use parking_lot::Mutex;
use proofmark_impl::coordinator::{
    Branch, Committed, Coordinator, Error, Options, Participant, Resource, ResourceError, Resources,
};
use std::fmt;
use std::path::Path;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config};

/// A client of the one coordinator.
#[derive(Clone)]
pub struct Logged {
    coordinator: Coordinator,
    databases: [Participant<Database>; 2],
    /// Creates and reads the accounts.
    auditor: super::Coordinator,
}

/// A server with a pool of connections.
struct Database {
    config: Config,
    idle: Mutex<Vec<Client>>,
}

/// The refusal of a statement that has changed no row.
#[derive(Debug)]
struct NoRow;

impl Servers {
    /// Opens a coordinator with its log in `directory`, and connections for this many clients.
    pub async fn coordinate(&self, directory: &Path, clients: u16) -> Result<Logged> {
        let auditor = self.connect(1).await?.remove(0);
        let mut resources = Resources::new();
        let databases = [("even", &self.0[0]), ("odd", &self.0[1])]
            .map(|(name, server)| resources.add(name, Database { config: server.config(), idle: Mutex::default() }));
        for database in databases.iter().map(Participant::resource) {
            // One more is for listings.
            for _ in 0..=clients {
                let client = connect(&database.config).await?;
                database.idle.lock().push(client);
            }
        }
        Ok(Logged {
            coordinator: Coordinator::open(directory, &resources, Options::default()).await?,
            databases,
            auditor,
        })
    }
}

impl Logged {
    pub async fn close(self) -> Result<()> {
        Ok(self.coordinator.close().await?)
    }

    fn branch(&self, account: u16, statement: String) -> Branch {
        self.databases[usize::from(account % 2)].branch(statement)
    }
}

impl Bank for Logged {
    async fn open(&self) -> Result<()> {
        self.auditor.open().await
    }

    async fn change_if(&self, changes: [Change; 2], balances: [i64; 2]) -> Result<bool> {
        let branches = [0, 1].map(|index| {
            let Change { account, amount } = changes[index];
            self.branch(account, format!("change_if({account}, {amount}, {})", balances[index]))
        });
        match self.coordinator.commit(branches).await {
            Err(Error::Aborted { cause, .. }) if cause.is::<NoRow>() => Ok(false),
            result => ensure_finished(&result?).map(|()| true),
        }
    }

    async fn change(&self, changes: [Change; 2]) -> Result<()> {
        let branches =
            changes.map(|Change { account, amount }| self.branch(account, format!("change({account}, {amount})")));
        ensure_finished(&self.coordinator.commit_in_order(branches).await?)
    }

    async fn balances(&self) -> Result<Vec<i64>> {
        self.auditor.balances().await
    }
}

impl Resource for Database {
    type Work = String;

    async fn prepare(&self, transaction: &str, statement: String) -> Result<(), ResourceError> {
        let client = self.take().await?;
        let has_changed = prepare(&client, &statement, transaction).await?;
        self.idle.lock().push(client);
        if has_changed { Ok(()) } else { Err(NoRow.into()) }
    }

    async fn commit(&self, transaction: &str) -> Result<(), ResourceError> {
        self.finish(&format!("COMMIT PREPARED '{transaction}'")).await
    }

    async fn abort(&self, transaction: &str) -> Result<(), ResourceError> {
        self.finish(&format!("ROLLBACK PREPARED '{transaction}'")).await
    }

    async fn prepared(&self) -> Result<Vec<String>, ResourceError> {
        let client = self.take().await?;
        let rows = client.query("SELECT gid FROM pg_prepared_xacts", &[]).await?;
        self.idle.lock().push(client);
        Ok(rows.iter().map(|row| row.get(0)).collect())
    }
}

impl Database {
    async fn take(&self) -> Result<Client> {
        let idle = self.idle.lock().pop();
        match idle {
            Some(client) => Ok(client),
            None => connect(&self.config).await,
        }
    }

    async fn finish(&self, statement: &str) -> Result<(), ResourceError> {
        let client = self.take().await?;
        let result = client.batch_execute(statement).await;
        self.idle.lock().push(client);
        match result {
            Err(error) if error.code() != Some(&SqlState::UNDEFINED_OBJECT) => Err(error.into()),
            _ => Ok(()),
        }
    }
}

impl fmt::Display for NoRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the account is missing, or has another balance")
    }
}

impl std::error::Error for NoRow {}

/// The other client waits for both commits too.
fn ensure_finished(committed: &Committed) -> Result<()> {
    ensure!(committed.unfinished.is_empty(), "a commit has failed at {:?}", committed.unfinished);
    Ok(())
}
