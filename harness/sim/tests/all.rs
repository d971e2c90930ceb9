//! The integration tests.

mod aim;
mod clients;
mod counter;
#[cfg(all(feature = "crash-points", target_os = "linux", target_env = "gnu"))]
mod crash_points;
mod defaults;
mod determinism;
mod disks;
mod environment;
mod exclusions;
mod faults;
mod files;
mod gaps;
#[cfg(all(feature = "hooks", target_os = "linux", target_env = "gnu"))]
mod hooks;
#[path = "../../check/tests/imports.rs"]
mod imports;
mod no_clients;
mod pins;
mod search;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod sizes;
mod sockets;
mod statics;
mod stops;
mod stored;
#[cfg(feature = "trace")]
mod trace;
#[cfg(all(feature = "axum", feature = "tonic"))]
mod transports;
mod verdicts;

use proofmark_sim::history::{CheckResult, HistoryError, Limits, RecordedHistory};
use proofmark_sim::internal::GAP_OF_PLATFORM;
use proofmark_sim::net::TcpStream;
use proofmark_sim::{Cluster, Plan, Reply, Report, Request, Rng, Simulation, Value, Verdict, Workload, workload};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// A workload of reads whose history has a fixed result.
struct Reads(CheckResult);

impl Workload for Reads {
    fn generate(&mut self, _: usize, _: &mut Rng) -> Request {
        Request::new("read", Value::NIL, Value::NIL)
    }

    fn check(&self, _: &RecordedHistory, _: &Limits) -> Result<CheckResult, HistoryError> {
        Ok(self.0.clone())
    }
}

/// Returns a simulation with the default settings, which can also pass on a platform such as ARM64.
fn simulate(setup: impl Fn(&mut Cluster) + Send + Sync + 'static) -> Simulation {
    Simulation::new(setup).accept(GAP_OF_PLATFORM)
}

/// Returns a simulation of the server `a`, whose client succeeds without it.
fn serving(main: impl AsyncFn() -> io::Result<()> + Clone + Send + Sync + 'static) -> Simulation {
    let simulation = simulate(move |cluster| {
        cluster.server("a", main.clone());
        add_idle_client(cluster);
    });
    simulation.timeout(TIMEOUT)
}

/// Like [`serving`], for a server that is idle after its start.
fn starting(start: impl AsyncFn() -> io::Result<()> + Clone + Send + Sync + 'static) -> Simulation {
    serving(async move || {
        start().await?;
        forever().await
    })
}

/// Runs a simulation, whose verdict must be *ok*.
#[track_caller]
fn passes(simulation: &Simulation) -> Report {
    let report = simulation.run();
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
    report
}

/// Adds a client of the counter at `a:1`, which connects for each request.
fn add_counter_client(cluster: &mut Cluster) {
    let connect = async |_| Ok(());
    cluster.clients(1, workload::counter(), connect, async |(), request| {
        let mut stream = TcpStream::connect("a:1").await?;
        stream.write_i64(request.value.as_int().unwrap_or(0)).await?;
        Ok(Reply::ok(stream.read_i64().await?))
    });
}

/// Adds a client that succeeds without the servers.
fn add_idle_client(cluster: &mut Cluster) {
    cluster.clients(1, Reads(CheckResult::valid()), async |_| Ok(()), async |(), _| Ok(Reply::ok(0)));
}

/// Returns a plan of 200 ms. Each fault is its kind, its start, its end and its other fields in JSON.
fn plan(seed: u64, faults: &[(&str, u64, u64, &str)]) -> Plan {
    let faults = faults.iter().map(|(kind, start, end, rest)| {
        let comma = if rest.is_empty() { "" } else { "," };
        format!(r#"{{"kind":"{kind}","start_ms":{start},"end_ms":{end}{comma}{rest}}}"#)
    });
    let faults = faults.collect::<Vec<_>>().join(",");
    Plan::from_json(&format!(r#"{{"version":5,"seed":{seed},"duration_ms":200,"faults":[{faults}]}}"#)).unwrap()
}

async fn sleep(millis: u64) {
    tokio::time::sleep(Duration::from_millis(millis)).await;
}

async fn forever() -> io::Result<()> {
    std::future::pending().await
}

const TIMEOUT: Duration = Duration::from_millis(40);
