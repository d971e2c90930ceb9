//! The faults of a run. They depend only on the seed, so all contenders get the same ones.

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

/// The size of a cluster and of its runs.
pub struct Size {
    pub nodes: u16,
    pub seeds: u64,
    /// The number of nodes that crash in each run. They never restart.
    pub crashes: usize,
    pub crash_times: Range<Duration>,
    pub end: Duration,
}

pub struct Scenario {
    pub seed: u64,
    pub nodes: u16,
    /// The probability that a packet is lost.
    pub loss: f64,
    /// The pauses of each node, in order and without overlaps.
    pub pauses: Vec<Vec<Range<Duration>>>,
    pub crashes: BTreeMap<u16, Duration>,
    pub end: Duration,
}

impl Scenario {
    pub fn new(size: &Size, seed: u64) -> Self {
        let mut random = SmallRng::seed_from_u64(seed);
        let mut pauses: Vec<_> = (0..size.nodes).map(|_| draw_pauses(&mut random, size.end)).collect();
        let mut crashes = BTreeMap::new();
        while crashes.len() < size.crashes {
            crashes.insert(random.random_range(0..size.nodes), random.random_range(size.crash_times.clone()));
        }
        // A pause just before a crash would give the detector a head start.
        for (&node, &crash) in &crashes {
            pauses[usize::from(node)].retain(|pause| pause.end + RECOVERY < crash);
        }
        Self { seed, nodes: size.nodes, loss: LOSS, pauses, crashes, end: size.end }
    }

    pub fn has_crashed(&self, node: u16, now: Duration) -> bool {
        self.crashes.get(&node).is_some_and(|&crash| crash <= now)
    }

    /// Returns whether a node is paused at any time from `from` to `to`. The end of a pause counts, because the node
    /// then takes the events that have waited.
    pub fn is_paused(&self, node: u16, from: Duration, to: Duration) -> bool {
        self.pauses[usize::from(node)].iter().any(|pause| pause.start <= to && from <= pause.end)
    }
}

/// Draws the pauses of one node. Each kind is a Poisson process, and a pause that begins during another is dropped.
fn draw_pauses(random: &mut SmallRng, end: Duration) -> Vec<Range<Duration>> {
    let mut pauses = Vec::new();
    for (mean_gap, length) in PAUSES {
        let mut start = Duration::ZERO;
        loop {
            start += mean_gap.mul_f64(-(1.0 - random.random::<f64>()).ln());
            if start >= end {
                break;
            }
            pauses.push(start..start + random.random_range(length.clone()));
        }
    }
    pauses.sort_by_key(|pause| pause.start);
    pauses.dedup_by(|later, earlier| later.start <= earlier.end);
    pauses
}

const LOSS: f64 = 0.05;
/// The range of a message's delay.
pub const LATENCY: Range<Duration> = Duration::from_micros(500)..Duration::from_millis(5);
/// The greatest payload of a packet, as in foca's configuration.
pub const PACKET_BYTES: usize = 1_400;
/// The short and the long pauses: the mean time between two at one node, and the range of their length.
const PAUSES: [(Duration, Range<Duration>); 2] = [
    (Duration::from_mins(10), Duration::from_millis(500)..Duration::from_secs(3)),
    (Duration::from_hours(1), Duration::from_secs(5)..Duration::from_secs(30)),
];
/// The time after a pause in which an accusation is attributed to the pause.
pub const RECOVERY: Duration = Duration::from_secs(10);
/// The start of a run, in which nothing is counted. It is as long as the longest pause.
pub const WARM_UP: Duration = Duration::from_secs(30);
