//! The variation of the clients' requests in one run.

use crate::{Plan, Rng, odds};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The way in which the clients use the workload during the faults. By default they use all of it, at an even pace.
///
/// A bug shows only to a client that asks the right server for the right key at the right time. Writers soon all wait
/// for a timeout, and a change of one key among several is rarely read in time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Traffic {
    /// Whether all requests have the same key, if the workload has several.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub one_key: bool,
    /// Names of the clients that only read, if the workload allows that.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub readers: Vec<String>,
    /// The start and the end of each time in which the clients do not rest, in milliseconds and in their order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub bursts: Vec<[u64; 2]>,
    /// The time until which the simulator's observers rest longer if their server keeps refusing them.
    #[serde(skip_serializing_if = "crate::fault::is_zero")]
    pub backoff_until_ms: u64,
}

impl Traffic {
    /// Draws the traffic for the faults of a plan. The first `writers` clients do not become readers.
    pub(crate) fn draw(plan: &Plan, clients: &[String], writers: usize, timeout_ms: u64, rng: &mut Rng) -> Self {
        let mut traffic = Self { one_key: rng.chance(odds::ONE_KEY), ..Self::default() };
        if rng.chance(odds::READERS) {
            let mut readers = clients.get(writers..).unwrap_or_default().to_vec();
            rng.shuffle(&mut readers);
            let most = clients.len() as u64 / 2;
            readers.truncate((1 + rng.below(most)).min(most) as usize);
            readers.sort();
            traffic.readers = readers;
        }
        if rng.chance(odds::BURSTS) {
            traffic.bursts = bursts_around(plan, (timeout_ms / 16).clamp(SHORTEST_REACH_MS, LONGEST_REACH_MS));
        }
        traffic
    }

    /// Returns the time until the next burst, which is 0 during one, or `None` if no burst follows.
    pub fn until_burst(&self, now_ms: u64) -> Option<u64> {
        let next = self.bursts.partition_point(|&[_, end_ms]| end_ms <= now_ms);
        self.bursts.get(next).map(|[start_ms, _]| start_ms.saturating_sub(now_ms))
    }

    /// Ends the backoff at a time, and replaces the later bursts by one of two timeouts.
    pub(crate) fn hurry(&mut self, time_ms: u64, timeout_ms: u64) {
        // A burst shortens the rests before it, which must not change the run before that time.
        let start_ms = time_ms + timeout_ms / 4;
        self.move_times(|time_ms| time_ms.min(start_ms));
        self.bursts.push([start_ms, start_ms + 2 * timeout_ms]);
        self.backoff_until_ms = self.backoff_until_ms.min(time_ms);
    }

    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the reason why a plan of this duration cannot have this traffic, if there is one.
    pub(crate) fn problem(&self, clients: &[String], duration_ms: u64) -> Option<String> {
        if let Some(name) = self.readers.iter().find(|name| !clients.contains(name)) {
            return Some(format!("the plan's readers include `{name}`, but the test has no such client"));
        }
        if self.backoff_until_ms > duration_ms {
            return Some("the plan's `backoff_until_ms` must lie within its duration".to_owned());
        }
        let is_valid = self.bursts.as_flattened().iter().chain([&duration_ms]).is_sorted()
            && self.bursts.iter().all(|[start_ms, end_ms]| start_ms < end_ms);
        let rule = "the plan's bursts must end after their starts, follow each other, and lie within its duration";
        (!is_valid).then(|| rule.to_owned())
    }

    /// Moves the end of the backoff and the bursts, and removes the bursts that become empty.
    pub(crate) fn move_times(&mut self, new_time: impl Fn(u64) -> u64) {
        if self.backoff_until_ms > 0 {
            self.backoff_until_ms = new_time(self.backoff_until_ms);
        }
        self.bursts.retain_mut(|burst| {
            *burst = burst.map(&new_time);
            burst[0] < burst[1]
        });
    }
}

/// Writes a phrase such as `the clients use one key; client-1 only reads`.
impl fmt::Display for Traffic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts = Vec::from_iter(self.one_key.then(|| "the clients use one key".to_owned()));
        match &self.readers[..] {
            [] => {}
            [name] => parts.push(format!("{name} only reads")),
            names => parts.push(format!("{} only read", names.join(", "))),
        }
        match self.bursts[..] {
            [] => {}
            [[start_ms, end_ms]] => parts.push(format!("a burst of requests from {start_ms} to {end_ms} ms")),
            _ => parts.push(format!("{} bursts of requests", self.bursts.len())),
        }
        if self.backoff_until_ms > 0 {
            parts.push(format!("refused observers back off until {} ms", self.backoff_until_ms));
        }
        f.write_str(&parts.join("; "))
    }
}

/// Returns bursts from `reach_ms` before each start and end of a fault until as long after it.
fn bursts_around(plan: &Plan, reach_ms: u64) -> Vec<[u64; 2]> {
    let faults = plan.faults.iter().filter(|fault| !fault.kind.lasts_whole_run());
    let mut times: Vec<_> = faults.flat_map(|fault| [fault.start_ms, fault.end_ms]).collect();
    times.sort_unstable();
    let mut bursts: Vec<[u64; 2]> = Vec::new();
    for time_ms in times {
        let start_ms = time_ms.saturating_sub(reach_ms);
        let end_ms = time_ms.saturating_add(reach_ms).min(plan.duration_ms);
        match bursts.last_mut() {
            Some([_, latest_end_ms]) if *latest_end_ms >= start_ms => *latest_end_ms = end_ms,
            _ => bursts.push([start_ms, end_ms]),
        }
    }
    bursts
}

/// A burst must leave time for a few requests before a fault, and must not fill the history.
const SHORTEST_REACH_MS: u64 = 16;
const LONGEST_REACH_MS: u64 = 100;
