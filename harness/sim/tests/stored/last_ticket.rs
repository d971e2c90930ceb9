//! Plans of versions 3 and 4, with a server of unique tickets that keeps the last one in a file.

use super::assert_catches;
use proofmark_sim::{Durability, Error, Reply, Simulation, signal, workload};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::{Arc, Mutex};
use std::time::{Duration, UNIX_EPOCH};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

#[test]
fn the_plans_catch_their_bugs() {
    for (file, bug) in
        [("65fabde5/clock-jump.json", Bug::TrustsClock), ("65fabde5/discarded-write.json", Bug::RetriesSync)]
    {
        assert_catches(file, "duplicate-id", simulation(Some(bug)).pin_seeds(0), &simulation(None));
    }
}

/// The saved run alone does not show the bug, so the pin needs its further seeds.
#[test]
fn a_pin_catches_the_race() {
    assert_catches("65fabde5/race.json", "duplicate-id", simulation(Some(Bug::NoLock)), &simulation(None));
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    /// Takes the time as the ticket.
    TrustsClock,
    /// Trusts a second sync after the first has failed.
    RetriesSync,
    /// Lets another thread run between the read and the write.
    NoLock,
}

fn issue(file: &File, lock: &Mutex<()>, bug: Option<Bug>) -> io::Result<i64> {
    let _guard = if bug == Some(Bug::NoLock) { None } else { Some(lock.lock().unwrap()) };
    let mut last = [0; 8];
    file.read_at(&mut last, 0)?;
    let ticket = match bug {
        Some(Bug::TrustsClock) => UNIX_EPOCH.elapsed().unwrap().as_micros().try_into().unwrap(),
        _ => i64::from_be_bytes(last) + 1,
    };

    file.write_all_at(&ticket.to_be_bytes(), 0)?;
    match file.sync_data() {
        Err(_) if bug == Some(Bug::RetriesSync) => file.sync_data()?,
        result => result?,
    }
    Ok(ticket)
}

async fn serve(bug: Option<Bug>) -> io::Result<()> {
    let file = Arc::new(File::options().create(true).read(true).write(true).truncate(false).open("/last-ticket")?);
    let lock = Arc::new(Mutex::new(()));
    let listener = TcpListener::bind("0.0.0.0:4000").await?;
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let file = Arc::clone(&file);
            let lock = Arc::clone(&lock);
            tokio::spawn(async move {
                let ticket = tokio::task::spawn_blocking(move || issue(&file, &lock, bug)).await??;
                stream.write_i64(ticket).await
            });
        }
    });
    signal::ctrl_c().await
}

async fn take_ticket() -> Result<Reply, Error> {
    Ok(Reply::ok(TcpStream::connect("desk:4000").await?.read_i64().await?))
}

fn simulation(bug: Option<Bug>) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        cluster.server("desk", async move || serve(bug).await);
        cluster.clients(2, workload::unique_ids(), async |_| Ok(()), async |(), _| take_ticket().await);
        cluster.observers(async |_| Ok(()), async |(), _| take_ticket().await);
    });
    simulation
        .operation_timeout(Duration::from_millis(30))
        .all_faults()
        .socket_buffer(1_024)
        .durability(Durability::Ext4)
}
