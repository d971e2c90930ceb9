//! Two Postgres servers with default durability and without replicas. One has the even accounts, and one the odd ones.
//!
//! The client coordinates two-phase commit. It does not log its decision, as a real coordinator would have to. The
//! module `logged` has ours, which does.

mod logged;

use super::bank::{ACCOUNTS, Bank, Change, OPENING_BALANCE};
use anyhow::{Context, Result, ensure};
use proofmark_bench_runner::options::Scratch;
use proofmark_test_support::reserve_ports;
use std::fmt::Display;
use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use tempfile::TempDir;
use tokio::try_join;
use tokio_postgres::{Client, Config, NoTls, SimpleQueryMessage};

/// Two running servers. Dropping them stops the processes and deletes their files.
pub struct Servers([Server; 2]);

/// A server that listens only on loopback.
struct Server {
    programs: PathBuf,
    directory: TempDir,
    is_root: bool,
    port: u16,
    password: String,
}

/// A client with a connection to each server.
#[derive(Clone)]
pub struct Coordinator {
    connections: Arc<[Client; 2]>,
    /// The identifier of its prepared transaction. It has only one at a time.
    id: u16,
}

/// Returns the directory with the programs of the latest version that Debian's packages have installed.
pub fn find() -> Option<PathBuf> {
    let versions = fs::read_dir("/usr/lib/postgresql").ok()?.flatten();
    versions.map(|version| version.path().join("bin")).filter(|bin| bin.join("initdb").exists()).max()
}

impl Servers {
    /// Starts new servers.
    pub fn start(programs: &Path, scratch: &Scratch) -> Result<Self> {
        Ok(Self([Server::start(programs, scratch)?, Server::start(programs, scratch)?]))
    }

    /// Connects some clients. The first one creates the tables.
    pub async fn connect(&self, clients: u16) -> Result<Vec<Coordinator>> {
        let ([even, odd], mut coordinators) = (&self.0, Vec::new());
        for id in 0..clients {
            coordinators.push(Coordinator {
                connections: Arc::new([connect(&even.config()).await?, connect(&odd.config()).await?]),
                id,
            });
        }
        Ok(coordinators)
    }
}

impl Server {
    fn start(programs: &Path, scratch: &Scratch) -> Result<Self> {
        let directory = scratch.create()?;
        let is_root = fs::metadata(&directory)?.uid() == 0;
        let password: String = std::iter::repeat_with(fastrand::alphanumeric).take(24).collect();
        fs::set_permissions(&directory, Permissions::from_mode(0o700))?;
        fs::write(directory.path().join("password"), &password)?;
        if is_root {
            chown(&directory, Some(NOBODY), None)?;
            chown(directory.path().join("password"), Some(NOBODY), None)?;
        }
        let port = reserve_ports(1);
        let server = Self { programs: std::path::absolute(programs)?, directory, is_root, port, password };
        server.run("initdb", &["-D", "data", "-U", "bench", "--auth", "password", "--pwfile", "password"])?;
        let options = format!("-h 127.0.0.1 -p {port} -k '' -c max_prepared_transactions=100");
        server.run("pg_ctl", &["start", "-D", "data", "-l", "log", "-o", &options])?;
        Ok(server)
    }

    /// Runs one of Postgres's programs. They refuse to run as root.
    fn run(&self, program: &str, arguments: &[&str]) -> Result<()> {
        let program = self.programs.join(program);
        let mut command = Command::new(&program);
        if self.is_root {
            command.uid(NOBODY);
        }
        let output = command.args(arguments).current_dir(&self.directory).env_clear().output().with_context(|| {
            let advice = "check --postgresql; as root, the user `nobody` must be able to enter --directory";
            format!("cannot run {} ({advice})", program.display())
        })?;
        ensure!(output.status.success(), "{} failed: {}", program.display(), String::from_utf8_lossy(&output.stderr));
        Ok(())
    }

    fn config(&self) -> Config {
        let mut config = Config::new();
        config.host("127.0.0.1").port(self.port).user("bench").password(&self.password).dbname("postgres");
        config
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.run("pg_ctl", &["stop", "-D", "data", "-m", "immediate"]);
    }
}

impl Coordinator {
    async fn prepare(&self, account: u16, statement: String) -> Result<bool> {
        prepare(&self.connections[usize::from(account % 2)], &statement, self.id).await
    }

    /// Ends both prepared transactions at once.
    async fn finish(&self, commits: bool) -> Result<bool> {
        let query = format!("{} PREPARED '{}'", if commits { "COMMIT" } else { "ROLLBACK" }, self.id);
        try_join!(self.connections[0].batch_execute(&query), self.connections[1].batch_execute(&query))?;
        Ok(commits)
    }
}

impl Bank for Coordinator {
    async fn open(&self) -> Result<()> {
        for (first, connection) in self.connections.iter().enumerate() {
            let accounts = format!("generate_series({first}, {}, 2)", ACCOUNTS - 1);
            connection.batch_execute(&format!("INSERT INTO accounts SELECT {accounts}, {OPENING_BALANCE}")).await?;
        }
        Ok(())
    }

    async fn change_if(&self, changes: [Change; 2], balances: [i64; 2]) -> Result<bool> {
        let [even, odd] = [0, 1].map(|index| {
            let Change { account, amount } = changes[index];
            self.prepare(account, format!("change_if({account}, {amount}, {})", balances[index]))
        });
        self.finish(try_join!(even, odd)? == (true, true)).await
    }

    /// Takes the row locks in the order of the servers, since neither would detect a deadlock across both.
    async fn change(&self, changes: [Change; 2]) -> Result<()> {
        for Change { account, amount } in changes {
            let exists = self.prepare(account, format!("change({account}, {amount})")).await?;
            ensure!(exists, "account {account} is missing");
        }
        self.finish(true).await.map(drop)
    }

    async fn balances(&self) -> Result<Vec<i64>> {
        let mut accounts: Vec<(i32, i64)> = Vec::new();
        for connection in self.connections.iter() {
            let rows = connection.query("SELECT id, balance FROM accounts", &[]).await?;
            accounts.extend(rows.iter().map(|row| (row.get(0), row.get(1))));
        }
        accounts.sort_unstable();
        Ok(accounts.into_iter().map(|(_, balance)| balance).collect())
    }
}

async fn connect(config: &Config) -> Result<Client> {
    let (client, connection) = config.connect(NoTls).await?;
    tokio::spawn(connection);
    client.batch_execute(SETUP).await?;
    Ok(client)
}

/// Executes a statement and prepares its transaction, in one round trip. Returns whether it has changed a row.
async fn prepare(client: &Client, statement: &str, transaction: impl Display) -> Result<bool> {
    let query = format!("BEGIN; EXECUTE {statement}; PREPARE TRANSACTION '{transaction}'");
    let results = client.simple_query(&query).await?;
    Ok(matches!(results[..], [_, SimpleQueryMessage::CommandComplete(1), _]))
}

/// The free space lets an update stay in its page, and leave the index alone.
const SETUP: &str = "
    CREATE TABLE IF NOT EXISTS accounts (id integer PRIMARY KEY, balance bigint NOT NULL) WITH (fillfactor = 50);
    SET enable_seqscan = off;
    PREPARE change (integer, bigint) AS UPDATE accounts SET balance = balance + $2 WHERE id = $1;
    PREPARE change_if (integer, bigint, bigint) AS
        UPDATE accounts SET balance = balance + $2 WHERE id = $1 AND balance = $3";
const NOBODY: u32 = 65_534;
