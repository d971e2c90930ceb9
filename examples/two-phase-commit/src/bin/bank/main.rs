//! Moves money between the accounts of two Postgres databases. The program and each server may be killed at any time.

mod accounts;

use accounts::{ACCOUNTS, BALANCE};
use proofmark_impl::coordinator::postgres::tokio_postgres::{Client, Config};
use proofmark_impl::coordinator::postgres::{self, Postgres};
use proofmark_impl::coordinator::{
    Coordinator, Error, Options, Participant, Resource, ResourceError, Resources, WrongIdentity,
};
use std::process::ExitCode;
use std::time::Duration;
use tokio::task::JoinSet;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    // The coordinator reports in this way why it has to wait for a server.
    tracing_subscriber::fmt().with_writer(std::io::stderr).init();

    match run().await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn run() -> Result<(), ResourceError> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [directory, first, second, transfers] = &arguments[..] else { return Err(USAGE.into()) };
    let transfers: usize = transfers.parse().map_err(|_| USAGE)?;

    let databases = [Database::connect(first).await?, Database::connect(second).await?];
    open_accounts(&databases).await?;
    let names = databases.each_ref().map(|database| database.name.clone());
    let mut resources = Resources::new();
    let banks = databases.map(|database| resources.add(&database.name, Postgres::new(database.config)));

    let coordinator = Coordinator::open(directory, &resources, Options::default()).await?;
    match coordinator.resolve().await {
        Ok(()) | Err(Error::InDoubt { .. }) => check_nothing_is_prepared(&banks, &names).await?,
        // The names of this program's resources are fixed, so it moves to new databases with a new log.
        Err(Error::WrongIdentity(WrongIdentity { resource, expected, .. })) => {
            return Err(format!("the URL of {resource} must lead to {expected}; {MOVE}").into());
        }
        Err(error) => return Err(error.into()),
    }
    checked_total(&banks).await?;

    let mut clients = JoinSet::new();
    for client in 0..CLIENTS {
        let count = (client..transfers).step_by(CLIENTS).len();
        clients.spawn(make_transfers(coordinator.clone(), banks.clone(), count));
    }
    while let Some(result) = clients.join_next().await {
        result??;
    }

    coordinator.resolve().await?;
    println!("total {}", checked_total(&banks).await?);
    Ok(coordinator.close().await?)
}

struct Database {
    /// The name of the database and of its resource, so that a mix-up of the addresses cannot give it to other data.
    name: String,
    config: Config,
    client: Client,
}

impl Database {
    async fn connect(url: &str) -> Result<Self, ResourceError> {
        let config: Config = url.parse().map_err(postgres::Error::from)?;
        let name = config.get_dbname().ok_or("each URL must name its database")?.to_owned();
        let client = accounts::connect(&config).await.map_err(|error| format!("database {name}: {error}"))?;
        Ok(Self { name, config, client })
    }
}

/// Opens the missing accounts, unless transfers show that a database without them is the wrong one.
async fn open_accounts([first, second]: &[Database; 2]) -> Result<(), ResourceError> {
    if first.name == second.name {
        return Err(format!("both databases are named {}; give them different names", first.name).into());
    }
    for (used, new) in [(first, second), (second, first)] {
        if accounts::has_transfers(&used.client).await? == Some(true)
            && accounts::has_transfers(&new.client).await?.is_none()
        {
            return Err(format!("{} has transfers, but {} has no accounts; check its URL", used.name, new.name).into());
        }
    }
    accounts::create(&first.client).await?;
    Ok(accounts::create(&second.client).await?)
}

/// Returns the money of both banks, and fails if that has changed. No transfer may be under way.
async fn checked_total(banks: &[Participant<Postgres>; 2]) -> Result<i64, ResourceError> {
    let total = accounts::total(banks[0].resource()).await? + accounts::total(banks[1].resource()).await?;
    let expected = 2 * i64::from(ACCOUNTS) * BALANCE;
    if total != expected {
        return Err(format!("the total is {total}, not {expected}; check that the databases belong together").into());
    }
    Ok(total)
}

/// A coordinator leaves a branch alone if its log does not prove the outcome. This program is the only one that moves
/// this money, so such a branch shows that the directory is not the one of its earlier runs, or is an old copy.
async fn check_nothing_is_prepared(banks: &[Participant<Postgres>], names: &[String]) -> Result<(), ResourceError> {
    let mut statements = Vec::new();
    for (bank, database) in banks.iter().zip(names) {
        for branch in bank.resource().prepared().await? {
            let branch = branch.replace('\'', "''");
            statements.push(format!("  in {database}: COMMIT PREPARED '{branch}'; or ROLLBACK PREPARED '{branch}';"));
        }
    }
    if statements.is_empty() { Ok(()) } else { Err(format!("{SETTLE}\n{}", statements.join("\n")).into()) }
}

async fn make_transfers(
    coordinator: Coordinator,
    banks: [Participant<Postgres>; 2],
    count: usize,
) -> Result<(), Error> {
    for _ in 0..count {
        let transfer = fastrand::i64(0..);
        let amount = fastrand::i64(-100..=100);
        let change = |amount| accounts::change(transfer, fastrand::i32(0..ACCOUNTS), amount);

        // All clients lock a row of the first bank before one of the second, so they cannot deadlock.
        match coordinator.commit_in_order([banks[0].branch(change(-amount)), banks[1].branch(change(amount))]).await {
            Ok(_) => println!("committed {transfer}"),
            Err(error @ Error::Aborted { .. }) => {
                println!("aborted {transfer}: {error}");
                tokio::time::sleep(PAUSE_AFTER_ABORT).await;
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

const USAGE: &str = "usage: bank DIRECTORY DATABASE_URL DATABASE_URL NUMBER_OF_TRANSFERS";
const SETTLE: &str = "a transfer is still prepared; give the directory of the run that has begun it.
If that is lost, run one statement of each line below in psql. The branches of one transfer have the same name up to
the last underscore, and need the same outcome. Commit a branch if the other database has committed its transfer, as
its table `transfers` shows, and roll it back if not.";
const MOVE: &str = "correct it, or give a new directory if you have moved the database after a finished run";
const CLIENTS: usize = 8;
const PAUSE_AFTER_ABORT: Duration = Duration::from_millis(100);
