//! Gives the code under test the simulator's sockets and clock.

use proofmark_impl::drive::host::{self, Host, IoFuture, Listener, Stream};
use proofmark_sim::FaultKind;
use proofmark_sim::net::{TcpListener, TcpStream};
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::time::Duration;

/// Makes the nodes and clients of this thread deterministic. All hosts are of one of these kinds.
pub(crate) fn install(seed: u64, kinds: &'static [Simulated]) {
    fastrand::seed(seed);
    host::simulate(&kinds[fastrand::usize(..kinds.len())]);
}

/// A kind of host.
pub(crate) struct Simulated {
    /// The time of a sync without a fault.
    pub(crate) sync_ms: RangeInclusive<u64>,
    /// The time from which a sync outlasts the run.
    pub(crate) hangs_at: Option<Duration>,
}

pub(crate) struct Listening(pub(crate) TcpListener);

impl Host for Simulated {
    fn connect<'a>(&self, address: &'a str) -> IoFuture<'a, Box<dyn Stream>> {
        Box::pin(async move { Ok(Box::new(TcpStream::connect(address).await?) as _) })
    }

    fn bind<'a>(&self, address: &'a str) -> IoFuture<'a, Box<dyn Listener>> {
        Box::pin(async move { Ok(Box::new(Listening(TcpListener::bind(address).await?)) as _) })
    }

    fn sync_time(&self) -> Duration {
        if self.hangs_at.is_some_and(|time| time <= proofmark_sim::now()) {
            return Duration::from_hours(1);
        }
        let slowness_ms = proofmark_sim::disk_fault(FaultKind::SlowDisk).map_or(0, |fault| fault.amount_ms);
        Duration::from_millis(fastrand::u64(*self.sync_ms.start()..=self.sync_ms.end() + slowness_ms))
    }

    fn uptime(&self) -> Duration {
        proofmark_sim::now()
    }
}

impl Listener for Listening {
    fn accept(&self) -> IoFuture<'_, (Box<dyn Stream>, SocketAddr)> {
        Box::pin(async { self.0.accept().await.map(|(stream, from)| (Box::new(stream) as _, from)) })
    }
}

pub(crate) const FAST_DISK: Simulated = Simulated { sync_ms: 1..=3, hangs_at: None };
pub(crate) const SLOW_DISK: Simulated = Simulated { sync_ms: 1..=30, hangs_at: None };
