//! Moves money between the accounts of two Postgres databases. The program and each server may be killed at any time.

mod accounts;

use accounts::ACCOUNTS;
use proofmark_impl::coordinator::postgres::tokio_postgres::Config;
use proofmark_impl::coordinator::postgres::{self, Postgres};
use proofmark_impl::coordinator::{Coordinator, Error, Options, Participant, Resource, ResourceError, Resources};
use std::process::ExitCode;
use std::time::Duration;
use tokio::task::JoinSet;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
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

    let mut resources = Resources::new();
    let banks = [add_bank(&mut resources, first).await?, add_bank(&mut resources, second).await?];

    let coordinator = Coordinator::open(directory, &resources, Options::default()).await?;
    coordinator.resolve().await?;
    check_no_lost_log(&banks).await?;

    let mut clients = JoinSet::new();
    for client in 0..CLIENTS {
        let count = (client..transfers).step_by(CLIENTS).len();
        clients.spawn(make_transfers(coordinator.clone(), banks.clone(), count));
    }
    while let Some(result) = clients.join_next().await {
        result??;
    }

    coordinator.resolve().await?;
    println!("total {}", accounts::total(banks[0].resource()).await? + accounts::total(banks[1].resource()).await?);
    Ok(coordinator.close().await?)
}

/// Each resource has the name of its database, so a mix-up of the addresses cannot give that name to other data.
async fn add_bank(resources: &mut Resources, url: &str) -> Result<Participant<Postgres>, ResourceError> {
    let config: Config = url.parse().map_err(postgres::Error::from)?;
    let name = config.get_dbname().ok_or("each URL must name its database")?.to_owned();
    accounts::create(&config).await?;
    Ok(resources.add(&name, Postgres::new(config)))
}

/// A coordinator leaves the branches of other logs alone. This program is the only one that moves this money, so such a
/// branch shows that the directory is not the one of its earlier runs.
async fn check_no_lost_log(banks: &[Participant<Postgres>]) -> Result<(), ResourceError> {
    for bank in banks {
        if let Some(name) = bank.resource().prepared().await?.first() {
            return Err(format!("{name} is still prepared; give the directory of the run that has begun it").into());
        }
    }
    Ok(())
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
const CLIENTS: usize = 8;
const PAUSE_AFTER_ABORT: Duration = Duration::from_millis(100);
