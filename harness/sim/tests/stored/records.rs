//! Plans of versions 5 and 6, with a server of unique tickets. The first sector of its file has the number of tickets,
//! and a record for each follows.

use super::{assert_catches, plan};
use proofmark_sim::{Durability, Error, Reply, Simulation, violation, workload};
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::{Duration, Instant};
use std::{io, thread};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// Each plan is named after the field with which it shows its bug.
#[test]
fn the_plans_catch_their_bugs() {
    for (file, bug) in [
        ("d6af6282/reordering.json", Bug::SyncsOnce),
        ("d6af6282/free-bytes.json", Bug::IgnoresShortWrite),
        ("d6af6282/failing-call.json", Bug::StartsAfresh),
        ("d6af6282/fine-preemption.json", Bug::SpawnsEarly),
    ] {
        assert_catches(file, "duplicate-id", simulation(Some(bug)).pin_seeds(0), &simulation(None));
    }
}

#[test]
fn the_plan_decides_whether_instants_differ() {
    let simulation = simulation(Some(Bug::TrustsInstants));
    let mut plan = plan("d6af6282/fine-preemption.json");
    assert_eq!(simulation.replay(&plan).unwrap().rule(), None);

    plan.distinct_instants = false;
    assert_eq!(simulation.replay(&plan).unwrap().rule(), Some("equal-instants"));
}

#[test]
fn no_write_is_short_within_the_free_bytes() {
    let mut plan = plan("d6af6282/free-bytes.json");
    plan.faults[0].free_bytes = Some(1 << 20);
    assert_eq!(simulation(Some(Bug::IgnoresShortWrite)).replay(&plan).unwrap().rule(), None);
}

#[test]
fn only_the_chosen_call_fails() {
    let mut plan = plan("d6af6282/failing-call.json");
    plan.faults[0].failing_call = Some(1);
    assert_eq!(simulation(Some(Bug::StartsAfresh)).replay(&plan).unwrap().rule(), None);
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    /// Counts a record before it is durable.
    SyncsOnce,
    /// Takes a part of a record for the whole.
    IgnoresShortWrite,
    /// Starts again at 1 if the last record cannot be read.
    StartsAfresh,
    /// Starts a thread before its input is ready.
    SpawnsEarly,
    /// Assumes that no two readings of the clock are equal.
    TrustsInstants,
}

fn issue(bug: Option<Bug>) -> io::Result<u64> {
    let file = File::options().create(true).read(true).write(true).truncate(false).open("/tickets")?;
    let read = |offset| {
        let mut bytes = [0; 8];
        file.read_at(&mut bytes, offset).map(|_| u64::from_be_bytes(bytes))
    };
    let count = read(0)?;
    let last_record = 4_096 + 8 * count;
    let ticket = match read(last_record) {
        Err(_) if bug == Some(Bug::StartsAfresh) => 1,
        last => last? + 1,
    };

    let written = file.write_at(&ticket.to_be_bytes(), last_record + 8)?;
    if written < 8 && bug != Some(Bug::IgnoresShortWrite) {
        return Err(io::ErrorKind::StorageFull.into());
    }
    if bug != Some(Bug::SyncsOnce) {
        file.sync_data()?;
    }
    file.write_all_at(&(count + 1).to_be_bytes(), 0)?;
    file.sync_data()?;
    Ok(ticket)
}

/// Passes a ticket through another thread, which may read it too soon.
fn hand_over(ticket: u64) -> u64 {
    let input = AtomicU64::new(1);
    thread::scope(|scope| {
        let reader = scope.spawn(|| input.load(SeqCst));
        input.store(ticket, SeqCst);
        reader.join().unwrap()
    })
}

async fn serve(bug: Option<Bug>) -> io::Result<()> {
    if bug == Some(Bug::TrustsInstants) && Instant::now().elapsed().is_zero() {
        violation("equal-instants", "the clock has not advanced");
    }

    let listener = TcpListener::bind("0.0.0.0:4000").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        if let Ok(ticket) = issue(bug) {
            let ticket = if bug == Some(Bug::SpawnsEarly) { hand_over(ticket) } else { ticket };
            _ = stream.write_u64(ticket).await;
        }
    }
}

async fn take_ticket() -> Result<Reply, Error> {
    Ok(Reply::ok(TcpStream::connect("desk:4000").await?.read_i64().await?))
}

fn simulation(bug: Option<Bug>) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        cluster.server("desk", async move || serve(bug).await);
        cluster.clients(1, workload::unique_ids(), async |_| Ok(()), async |(), _| take_ticket().await);
        cluster.observers(async |_| Ok(()), async |(), _| take_ticket().await);
    });
    simulation.operation_timeout(Duration::from_millis(30)).durability(Durability::Ext4).atomic_sectors(true)
}
