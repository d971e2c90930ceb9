//! Tells a slow link from a silent peer.
//!
//! Heartbeats and answers wait behind large messages. They cannot overtake them, since the consensus protocols take
//! reordering for loss. So the receiver measures the *delay*: the time in which the bytes of a frame keep arriving, but
//! the peer's next ping is overdue. It reports that to the sender in a [`Receipt`], and both postpone their timeouts.
//!
//! The usual time between two pings is no delay. So timeouts still expire on a link that is always saturated.

use super::driver::TICK;
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// A frame from the node that has accepted a peer's connection. Only peers with credentials get these.
#[derive(Serialize, Deserialize)]
pub(super) enum Receipt {
    /// All frames up to the marker have arrived. It also follows the handshake, to show that markers are understood.
    Delivered,
    /// More bytes of an incomplete frame have arrived, with this delay since the last receipt.
    Progress { delay_micros: u32 },
}

/// Measures the delay of one connection, at its receiver.
pub(super) struct Meter {
    pinged_at: Instant,
    read_at: Instant,
    reported_at: Instant,
    unreported: Duration,
}

/// The progress of all connections of a node, in both directions.
#[derive(Default)]
pub(super) struct Transfers {
    /// The time at which a frame to or from each peer was last seen to advance.
    advanced_at: BTreeMap<NodeId, Instant>,
    /// The time of each peer's last delay.
    delayed_at: BTreeMap<NodeId, Instant>,
    /// The delay that the driver has not taken yet. Simultaneous delays count once.
    delay: Duration,
}

impl Meter {
    pub(super) fn new() -> Self {
        let now = Instant::now();
        Self { pinged_at: now, read_at: now, reported_at: now, unreported: Duration::ZERO }
    }

    pub(super) fn record_ping(&mut self) {
        self.pinged_at = self.read_at;
    }

    /// Records that bytes have arrived. If they continue a frame, it returns the delay to report, at a limited rate.
    pub(super) fn record_read(&mut self, continues_frame: bool) -> Option<Duration> {
        let now = Instant::now();
        let previous = std::mem::replace(&mut self.read_at, now);
        if !continues_frame {
            return None;
        }
        let overdue_since = previous.max(self.pinged_at + TICK);
        self.unreported += now.saturating_duration_since(overdue_since);
        if now - self.reported_at < REPORT_PERIOD {
            return None;
        }
        self.reported_at = now;
        Some(std::mem::take(&mut self.unreported).min(LONGEST_GAP))
    }
}

impl Transfers {
    /// Records that a frame to or from a peer has advanced, after a delay that ends now.
    pub(super) fn record(&mut self, peer: NodeId, delay: Duration) {
        let now = Instant::now();
        self.advanced_at.insert(peer, now);
        if delay.is_zero() {
            return;
        }
        let uncounted = self.delayed_at.values().max().map_or(LONGEST_GAP, |last| now - *last);
        self.delay += delay.min(uncounted).min(LONGEST_GAP);
        self.delayed_at.insert(peer, now);
    }

    /// Returns the peers with slow links and the delay since the last call, if there was one.
    pub(super) fn take_delay(&mut self) -> Option<(BTreeSet<NodeId>, Duration)> {
        if self.delay.is_zero() {
            return None;
        }
        self.delayed_at.retain(|_, at| at.elapsed() <= LONGEST_GAP);
        Some((self.delayed_at.keys().copied().collect(), std::mem::take(&mut self.delay)))
    }

    pub(super) fn since_progress(&self, peer: NodeId) -> Option<Duration> {
        self.advanced_at.get(&peer).map(Instant::elapsed)
    }
}

/// The shortest time between two reports of a connection.
const REPORT_PERIOD: Duration = Duration::from_millis(25);
/// The longest time without bytes that counts as a delay. A longer one is an outage.
const LONGEST_GAP: Duration = Duration::from_millis(500);
