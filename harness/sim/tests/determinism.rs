//! The test that a seed gives one run.

use crate::{TIMEOUT, add_idle_client, forever, passes, sleep, starting};
use proofmark_sim::net::{TcpListener, TcpStream, UdpSocket};
use proofmark_sim::{FaultKind, Report, Verdict, note, random};
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

fn run(start: impl AsyncFn() -> io::Result<()> + Copy + Send + Sync + 'static) -> Report {
    starting(start).seeds(3).faults([FaultKind::Kill]).run()
}

#[test]
fn the_first_event_that_differs_is_reported_with_its_first_such_byte() {
    static STARTS: AtomicU64 = AtomicU64::new(0);
    let report = run(async || {
        note(random());
        let bytes = [&[b' '; 99][..], &STARTS.fetch_add(1, Ordering::Relaxed).to_le_bytes()].concat();
        UdpSocket::bind("a:1").await?.send_to(&bytes, "client-0:1").await.map(drop)
    });
    assert_eq!(report.verdict(), Verdict::Nondeterministic);
    let text = report.to_string();
    assert!(text.contains("differs:\n  one run:       0 ms  a sends \" ") && text.contains("`static`"), "{text}");
    assert!(text.contains("They differ first at byte 99. From byte 67 on:"), "{text}");
}

#[test]
fn select_needs_tokio_unstable() {
    let report = run(async || {
        for _ in 0..64 {
            tokio::select! {
                () = async {} => note("left"),
                () = async {} => note("right"),
            }
        }
        Ok(())
    });
    assert_eq!(report.verdict(), if cfg!(tokio_unstable) { Verdict::Ok } else { Verdict::Nondeterministic });
    assert_eq!(report.to_string().contains("RUSTFLAGS='--cfg tokio_unstable'"), !cfg!(tokio_unstable));
}

/// tokio drops the tasks of a killed server in a random order, and each closes a connection to the same peer.
#[test]
fn the_order_in_which_tasks_are_dropped_is_hidden() {
    async fn accept() -> io::Result<()> {
        let listener = TcpListener::bind("0.0.0.0:1").await?;
        loop {
            let (read, write) = listener.accept().await?.0.into_split();
            tokio::spawn(async move { (forever().await, read) });
            tokio::spawn(async move { (forever().await, write) });
        }
    }
    async fn connect(number: u8) {
        loop {
            if let Ok(mut stream) = TcpStream::connect("a:1").await {
                _ = stream.write_all(&vec![0; usize::from(number % 2)]).await;
                note(format_args!("{number}: {:?}", stream.read_u8().await));
            }
            sleep(5).await;
        }
    }
    let simulation = crate::simulate(|cluster| {
        cluster.server("a", accept);
        cluster.server("b", async || {
            (0..12).for_each(|number| _ = tokio::spawn(connect(number)));
            forever().await
        });
        add_idle_client(cluster);
    });
    let faults = [FaultKind::Kill, FaultKind::Crash, FaultKind::Partition];
    _ = passes(&simulation.timeout(TIMEOUT).faults(faults).seeds(200));
}
