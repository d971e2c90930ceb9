//! A server of unique tickets. Its file grows by a byte for each ticket, and the new length is the ticket's number.

#![cfg(test)]

use proofmark_sim::fs::File;
use proofmark_sim::net::{TcpListener, TcpStream};
use proofmark_sim::{FaultKind, Plan, Reply, Simulation, Verdict, workload};
use std::cell::Cell;
use std::io;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// A run in which the server without syncs has issued a ticket twice.
const DUPLICATE: &str = include_str!("duplicate-ticket.json");
/// A run with each kind of fault.
const EVERY_KIND: &str = include_str!("every-kind.json");

async fn serve(syncs: bool, issued: &Cell<u64>) -> io::Result<()> {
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
        proofmark_sim::reached("issues a ticket");
        issued.set(issued.get() + 1);
        _ = stream.write_u64(file.metadata().await?.len()).await;
    }
}

fn simulation(syncs: bool) -> Simulation {
    let simulation = Simulation::new(move |cluster| {
        let issued = Rc::new(Cell::new(0));
        let seen = Rc::clone(&issued);
        cluster.server("desk", async move || serve(syncs, &issued).await);
        let connect = async |_| Ok(());
        cluster.clients(2, workload::unique_ids(), connect, async |(), _| {
            let Ok(mut stream) = TcpStream::connect("desk:4000").await else { return Ok(Reply::fail("closed")) };
            Ok(Reply::ok(stream.read_i64().await?))
        });
        cluster.final_check("a ticket is issued", move || if seen.get() > 0 { Ok(()) } else { Err("none is".into()) });
    });
    simulation.timeout(Duration::from_millis(50))
}

#[test]
fn tickets_are_unique() {
    simulation(true).seeds(5).pin(DUPLICATE).assert_ok();
}

#[test]
fn a_missing_sync_is_found_and_shrunk() {
    let report = simulation(false).faults([FaultKind::Crash]).seeds(20).run();
    assert_eq!(report.rule(), Some("duplicate-id"), "{report}");
    assert_eq!(report.plan().unwrap().faults.len(), 1, "{report}");
}

#[test]
fn the_saved_failure_replays() {
    let report = simulation(false).replay(&Plan::from_json(DUPLICATE).unwrap()).unwrap();
    assert_eq!((report.verdict(), report.rule()), (Verdict::Violated, Some("duplicate-id")), "{report}");
}

#[test]
fn the_saved_faults_of_each_kind_fire() {
    let plan = Plan::from_json(EVERY_KIND).unwrap();
    let report = simulation(true).replay(&plan).unwrap();
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
    // The server sends no datagrams, and a crash would have to meet its short time between a write and the sync.
    for fault in plan.faults.iter().filter(|fault| !matches!(fault.kind, FaultKind::Loss | FaultKind::TornWrite)) {
        assert!(report.fired(fault.kind) > 0, "{fault} has not fired: {report}");
    }
}
