//! Plans of version 1, with a server of unique tickets. Its file grows by a byte for each ticket, and the new length is
//! the ticket's number.

use super::{assert_catches, plan};
use proofmark_sim::fs::File;
use proofmark_sim::net::{TcpListener, TcpStream};
use proofmark_sim::{FaultKind, Reply, Simulation, Verdict, workload};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

#[test]
fn a_plan_catches_the_missing_sync() {
    let broken = simulation(false).pin_seeds(0);
    assert_catches("ee811736/duplicate-ticket.json", "duplicate-id", broken, &simulation(true));
}

#[test]
fn the_faults_of_each_kind_fire() {
    let plan = plan("ee811736/every-kind.json");
    let report = simulation(true).replay(&plan).unwrap();
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");

    // The server sends no datagrams, and a crash would have to meet its short time between a write and the sync.
    for fault in plan.faults.iter().filter(|fault| !matches!(fault.kind, FaultKind::Loss | FaultKind::TornWrite)) {
        assert!(report.fired(fault.kind) > 0, "{fault} has not fired: {report}");
    }
}

fn simulation(syncs: bool) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        cluster.server("desk", async move || serve(syncs).await);
        let connect = async |_| Ok(());
        cluster.clients(2, workload::unique_ids(), connect, async |(), _| {
            let Ok(mut stream) = TcpStream::connect("desk:4000").await else { return Ok(Reply::fail("closed")) };
            Ok(Reply::ok(stream.read_i64().await?))
        });
    });
    simulation.operation_timeout(Duration::from_millis(50))
}

async fn serve(syncs: bool) -> io::Result<()> {
    let mut file = File::options().create(true).append(true).open("/tickets").await?;
    File::open("/").await?.sync_all().await?;
    let listener = TcpListener::bind("0.0.0.0:4000").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        file.write_all(b".").await?;
        file.flush().await?;
        if syncs {
            file.sync_data().await?;
        }
        _ = stream.write_u64(file.metadata().await?.len()).await;
    }
}
