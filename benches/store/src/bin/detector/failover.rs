//! The time for which the store and the lock service are unavailable after the crash of their leader.

mod cluster;

use anyhow::{Context, Result};
use cluster::Cluster;
use proofmark_bench_runner::options::{Runs, Scratch};
use proofmark_bench_runner::{Measurement, json};
use proofmark_core::NodeId;
use proofmark_impl::kv::{Client, ClientOptions, Protocol};
use proofmark_impl::locks::client as locks;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

#[derive(clap::Args)]
#[command(mut_arg("runs", |runs| runs.default_value("8")))]
pub struct Options {
    #[command(flatten)]
    runs: Runs,
    #[command(flatten)]
    scratch: Scratch,
}

/// The seconds from a crash until a new leader is known, a put has succeeded, and a lock is acquired.
type Delays = [f64; 3];

pub fn run(options: &Options) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    for protocol in [Protocol::Raft, Protocol::Paxos] {
        let (mut with, mut without) = (Vec::new(), Vec::new());
        for _ in 0..options.runs.get() {
            for (probe_period, rounds) in [(None, &mut with), (Some(Duration::ZERO), &mut without)] {
                let mut cluster = Cluster::start(protocol, probe_period, options.scratch.create()?);
                let measured = runtime.block_on(async { timeout(ROUND_LIMIT, measure(&mut cluster)).await });
                // The failure of a node explains that of a client.
                cluster.stop()?;
                let delays = measured.context("the cluster did not elect a leader in time")??;
                eprintln!("{protocol}, probe period {probe_period:?}: {delays:.3?}");
                rounds.push(delays);
            }
        }
        print("proofmark", protocol, &with);
        print("proofmark, without the detector", protocol, &without);
    }
    Ok(())
}

/// Crashes the leader while clients are connected to it. They send their requests at once, and retry by themselves.
async fn measure(cluster: &mut Cluster) -> Result<Delays> {
    let store = Client::new(cluster.addresses(), ClientOptions::default());
    store.put("key", "before").await?;
    let session = locks::Client::connect(cluster.addresses(), locks::Options::default()).await?;
    session.lock("before").await?.release().await?;
    // The random part keeps the crash independent of heartbeats and probes.
    sleep(SETTLING.mul_f64(rand::random_range(1.0..1.5))).await;
    let old = leader(cluster, None).await;

    let crash = Instant::now();
    cluster.crash(old)?;
    let elapsed = || crash.elapsed().as_secs_f64();
    let (elected, put, locked) = tokio::join!(
        async {
            leader(cluster, Some(old)).await;
            elapsed()
        },
        async { store.put("key", "after").await.map(|_| elapsed()) },
        async { session.lock("after").await.map(|_| elapsed()) },
    );
    Ok([elected, put?, locked?])
}

/// Polls a running node until it names a leader other than `old`.
async fn leader(cluster: &Cluster, old: Option<NodeId>) -> NodeId {
    let client = Client::new(cluster.addresses().take(1), ClientOptions::default());
    loop {
        let leader = client.status().await.ok().and_then(|status| status.log.leader);
        match leader {
            Some(leader) if Some(leader) != old => return leader,
            _ => sleep(POLL).await,
        }
    }
}

fn print(subject: &str, protocol: Protocol, rounds: &[Delays]) {
    for (column, event) in ["a new leader", "the first put", "the first lock"].into_iter().enumerate() {
        let (params, metric) = (json!({ "protocol": protocol.to_string() }), format!("seconds until {event}"));
        let delays = rounds.iter().map(|delays| delays[column]).collect();
        Measurement::of("detector/failover", subject, params, &metric, delays).print();
    }
}

/// The shortest time in which the cluster runs undisturbed before the crash.
const SETTLING: Duration = Duration::from_secs(1);
const POLL: Duration = Duration::from_millis(5);
const ROUND_LIMIT: Duration = Duration::from_mins(1);
