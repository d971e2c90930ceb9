//! Large jobs, each in a process of its own whose address space is limited.

use crate::{TIMEOUT, add_idle_client, forever, plan, simulate, sleep};
use proofmark_sim::fs::blocking;
use proofmark_sim::net::{TcpListener, TcpStream, UdpSocket};
use proofmark_sim::{Verdict, violation};
use proofmark_test_support::with_address_space;
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// A partition holds all segments for most of the run. Looking at each in each millisecond would take minutes.
#[test]
fn many_hosts_files_and_messages_in_flight_fit_and_leave_a_small_report() {
    const SEGMENTS: usize = 40_000;
    under_a_limit(|| {
        let simulation = simulate(|cluster| {
            cluster.server("a", async || {
                let (mut stream, _) = TcpListener::bind("0.0.0.0:1").await?.accept().await?;
                stream.read_exact(&mut vec![0; SEGMENTS]).await?;
                violation("the end", "all segments have arrived");
                forever().await
            });
            cluster.server("b", async || {
                let mut stream = TcpStream::connect("a:1").await?;
                sleep(10).await;
                for _ in 0..SEGMENTS {
                    stream.write_u8(0).await?;
                }
                forever().await
            });
            for index in 0..28 {
                cluster.server(format!("store-{index}"), async || {
                    (0..200).try_for_each(|name| blocking::write(name.to_string(), [0; 100]))?;
                    forever().await
                });
            }
            add_idle_client(cluster);
        });
        let mut plan = plan(0, &[("partition", 10, 10_000, r#""hosts":["a"],"peers":["b"]"#)]);
        plan.duration_ms = 10_000;
        plan.skips_idle_time = true;
        let report = simulation.timeout(TIMEOUT).replay(&plan).unwrap();
        assert!(report.rule() == Some("the end") && report.to_string().lines().count() < 40, "{report}");

        let directory = tempfile::tempdir().unwrap();
        report.save(directory.path().join("run.json")).unwrap();
        let bytes = directory.path().join("run.html").metadata().unwrap().len();
        assert!(bytes < 8 << 20, "{bytes}");
    });
}

#[test]
fn a_run_that_outgrows_the_memory_is_incomplete() {
    under_a_limit(|| assert_flood_is_incomplete(true));
}

#[test]
fn a_loop_that_outgrows_the_memory_within_a_millisecond_is_incomplete() {
    under_a_limit(|| assert_flood_is_incomplete(false));
}

fn assert_flood_is_incomplete(sleeps: bool) {
    let simulation = simulate(move |cluster| {
        cluster.server("a", async move || -> io::Result<()> {
            let socket = UdpSocket::bind("0.0.0.0:1").await?;
            let datagram = vec![1; 60_000];
            loop {
                for _ in 0..100 {
                    socket.send_to(&datagram, "client-0:1").await?;
                }
                if sleeps {
                    sleep(1).await;
                }
            }
        });
        add_idle_client(cluster);
    });
    let report = simulation.seeds(1).run();
    assert_eq!(report.verdict(), Verdict::Incomplete, "{report}");
    assert!(report.to_string().starts_with("incomplete: the run of seed 0 needs too much memory\n"), "{report}");
}

/// Runs the current test in a process that may map 800 MB.
fn under_a_limit(test: impl FnOnce()) {
    with_address_space(800_000, &[], test);
}
