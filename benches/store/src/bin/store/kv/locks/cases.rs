//! The cases, which are the same for all contenders.

use super::Locker;
use crate::results::Sample;
use crate::{interrupt, load};
use anyhow::{Result, ensure};
use clap::ValueEnum;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::time::sleep;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(super) enum Case {
    /// One client locks and unlocks
    #[value(name = "uncontended-1")]
    One,
    /// 16 clients, each with a lock of its own
    #[value(name = "uncontended-16")]
    Apart,
    /// 16 clients on one lock
    #[value(name = "contended-16")]
    Contended,
    /// The time from the start of a release until the waiter has the lock
    HandOver,
    /// The time from the end of a dead holder's lease until the waiter has the lock
    Recovery,
}

/// A client that locks and unlocks, and verifies that nobody else has its lock.
struct Cycler<L> {
    locker: L,
    name: String,
    is_held: Arc<AtomicBool>,
}

impl Case {
    pub(super) fn counts_cycles(self) -> bool {
        self < Self::HandOver
    }
}

pub(super) async fn run<L: Locker>(cases: &[Case], at: SocketAddr, duration: Duration) -> Result<Vec<(Case, Sample)>> {
    cycles::<L>(at, 16, 16, duration / 10).await?;
    let mut samples = Vec::new();
    for &case in cases {
        let sample = match case {
            Case::One => cycles::<L>(at, 1, 1, duration).await?,
            Case::Apart => cycles::<L>(at, 16, 16, duration).await?,
            Case::Contended => cycles::<L>(at, 16, 1, duration).await?,
            Case::HandOver => of_latencies(hand_overs::<L>(at, duration).await?),
            Case::Recovery => of_latencies(recoveries::<L>(at).await?),
        };
        samples.push((case, sample));
    }
    Ok(samples)
}

async fn cycles<L: Locker>(at: SocketAddr, clients: usize, locks: usize, duration: Duration) -> Result<Sample> {
    let locks: Vec<_> = (0..locks).map(|_| (new_name(), Arc::default())).collect();
    let mut cyclers = Vec::new();
    for (name, is_held) in locks.into_iter().cycle().take(clients) {
        cyclers.push(Cycler { locker: L::connect(at, LONG_LEASE).await?, name, is_held });
    }
    load::run(cyclers.into_iter(), duration).await
}

async fn hand_overs<L: Locker>(at: SocketAddr, duration: Duration) -> Result<Vec<f32>> {
    let (mut holder, mut waiter) = (L::connect(at, LONG_LEASE).await?, L::connect(at, LONG_LEASE).await?);
    let (name, start, mut latencies) = (new_name(), Instant::now(), Vec::new());
    holder.lock(&name).await?;
    while latencies.is_empty() || start.elapsed() < duration {
        interrupt::check()?;
        let release = async {
            sleep(Duration::from_millis(fastrand::u64(20..40))).await;
            let released = Instant::now();
            holder.unlock().await.map(|()| released)
        };
        let (released, granted) = tokio::try_join!(release, granted_at(&mut waiter, &name))?;
        ensure!(granted > released, "two clients hold the lock");
        latencies.push((granted - released).as_secs_f32());
        std::mem::swap(&mut holder, &mut waiter);
    }
    Ok(latencies)
}

/// The holders die at different moments, since etcd looks for expired leases periodically.
async fn recoveries<L: Locker>(at: SocketAddr) -> Result<Vec<f32>> {
    let recover = |pause| async move {
        sleep(pause).await;
        let (name, mut waiter) = (new_name(), L::connect(at, LONG_LEASE).await?);
        let held = name.clone();
        let lease_began = tokio::task::spawn_blocking(move || lock_and_die::<L>(at, &held)).await??;
        let late = granted_at(&mut waiter, &name).await?.checked_duration_since(lease_began + SHORT_LEASE);
        late.map(|late| late.as_secs_f32()).ok_or_else(|| anyhow::anyhow!("the lease has ended early"))
    };
    let tasks = (0..11).map(|holder| recover(holder * Duration::from_millis(137))).collect();
    load::join(tasks, 2 * SHORT_LEASE).await
}

/// Returns a time just before the lease began. The end of the runtime stops the client without a word to its server.
fn lock_and_die<L: Locker>(at: SocketAddr, name: &str) -> Result<Instant> {
    let (runtime, start) = (load::runtime()?, Instant::now());
    let mut holder = runtime.block_on(L::connect(at, SHORT_LEASE))?;
    runtime.block_on(holder.lock(name))?;
    drop(runtime);
    Ok(start)
}

async fn granted_at(locker: &mut impl Locker, name: &str) -> Result<Instant> {
    locker.lock(name).await.map(|()| Instant::now())
}

fn of_latencies(latencies: Vec<f32>) -> Sample {
    let sample = Sample::new(Duration::from_secs(1), latencies);
    Sample { rate: 1e6 / sample.p50, ..sample }
}

fn new_name() -> String {
    format!("lock-{:016x}", fastrand::u64(..))
}

impl<L: Locker> load::Client for Cycler<L> {
    async fn call(&mut self) -> Result<()> {
        self.locker.lock(&self.name).await?;
        ensure!(!self.is_held.swap(true, Ordering::Relaxed), "two clients hold the lock");
        tokio::task::yield_now().await;
        self.is_held.store(false, Ordering::Relaxed);
        self.locker.unlock().await
    }
}

/// Longer than any run, since the clients of the peers renew nothing.
const LONG_LEASE: Duration = Duration::from_mins(10);
/// The shortest lease of etcd with its default settings.
const SHORT_LEASE: Duration = Duration::from_secs(2);
