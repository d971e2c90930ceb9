//! A plan of version 8, with a server that sends back what it reads, and a client with large requests.

use super::{assert_catches, plan};
use crate::{Reads, TIMEOUT, passes};
use proofmark_sim::history::CheckResult;
use proofmark_sim::net::{TcpListener, TcpStream};
use proofmark_sim::{Reply, Simulation};
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

#[test]
fn the_plan_catches_the_deadlock_only_with_its_buffers() {
    let file = "8bdd6039/socket-buffer.json";
    assert_catches(file, "recovery", simulation(false).pin_seeds(0), &simulation(true));

    // Plans of earlier versions lack the field.
    let mut plan = plan(file);
    plan.socket_buffer = None;
    assert_eq!(simulation(false).replay(&plan).unwrap().rule(), None);
}

#[test]
fn the_default_buffers_show_a_deadlock() {
    let report = simulation(false).run();
    assert_eq!(report.rule(), Some("recovery"), "{report}");
    assert!(report.to_string().contains("call `Simulation::socket_buffer`"), "{report}");
    assert_eq!(report.plan().unwrap().socket_buffer.unwrap().get(), 256 << 10);

    for passing in [simulation(true), simulation(false).socket_buffer(usize::MAX)] {
        _ = passes(&passing.seeds(2).accept(["ineffective-fault"]));
    }
}

fn simulation(reads_meanwhile: bool) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        cluster.server("echo", serve);
        let connect = async |_| Ok(TcpStream::connect("echo:1").await?);
        cluster.clients(1, Reads(CheckResult::valid()), connect, async move |stream, _| {
            let (mut read, mut write) = tokio::io::split(stream);
            let request = vec![0; REQUEST_BYTES];
            let mut answer = request.clone();
            if reads_meanwhile {
                tokio::try_join!(write.write_all(&request), read.read_exact(&mut answer))?;
            } else {
                write.write_all(&request).await?;
                read.read_exact(&mut answer).await?;
            }
            Ok(Reply::ok(0))
        });
    });
    simulation.timeout(TIMEOUT)
}

async fn serve() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:1").await?;
    loop {
        let (mut read, mut write) = listener.accept().await?.0.into_split();
        tokio::spawn(async move { tokio::io::copy(&mut read, &mut write).await });
    }
}

/// This is more than the buffers of both directions hold.
const REQUEST_BYTES: usize = 600 << 10;
