//! Network faults: those that the user sets, and those of the plan of a simulation.

use proofmark_raft_runs::sim::{Plan, Purpose, Schedule, lock};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Network faults between recorded nodes. Its clones are the same network.
///
/// The seed decides what happens to each message. It repeats a whole run only if all else in the run is repeated too, as
/// in [`Simulation`](crate::Simulation).
#[derive(Clone)]
pub struct Faults(Arc<Mutex<State>>);

struct State {
    schedule: Schedule,
    rates: Rates,
    /// Pairs of nodes between which nothing gets through, in that direction.
    cut: BTreeSet<(String, String)>,
    counts: Counts,
}

/// Rates of the faults, for a thousand calls.
#[derive(Clone, Copy, Debug, Default)]
pub struct Rates {
    /// Requests that are lost, and as many answers.
    pub lost: u16,
    /// Requests that arrive twice.
    pub duplicated: u16,
    /// The longest time that a message takes, in milliseconds.
    pub delay: u64,
}

/// Numbers of faults that have happened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counts {
    /// Requests and answers that were lost.
    pub lost: u64,
    /// Requests that arrived twice.
    pub duplicated: u64,
    /// Calls that failed since the network was cut.
    pub cut: u64,
}

/// The way of one call.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Fate {
    pub(crate) loses_request: bool,
    pub(crate) loses_answer: bool,
    pub(crate) is_duplicated: bool,
    /// The time before the request arrives, and that before the answer does.
    pub(crate) delays: [Duration; 2],
}

impl Faults {
    /// Returns a network whose faults a seed decides.
    pub fn new(seed: u64, rates: Rates) -> Self {
        Self::of_schedule(Schedule::new(&Plan::new(seed, 0, Vec::new()), 0), rates)
    }

    /// Returns a network that has the faults of a plan in addition to the rates.
    pub(crate) fn of_schedule(schedule: Schedule, rates: Rates) -> Self {
        Self(Arc::new(Mutex::new(State { schedule, rates, cut: BTreeSet::new(), counts: Counts::default() })))
    }

    /// Changes the rates.
    pub fn set(&self, rates: Rates) {
        lock(&self.0).rates = rates;
    }

    /// Cuts the way from one node to another.
    pub fn cut(&self, from: impl Display, to: impl Display) {
        lock(&self.0).cut.insert((from.to_string(), to.to_string()));
    }

    /// Lets all messages through again.
    pub fn heal(&self) {
        lock(&self.0).cut.clear();
    }

    /// Returns the numbers of faults so far.
    pub fn counts(&self) -> Counts {
        lock(&self.0).counts
    }

    pub(crate) fn draw(&self, from: &Value, to: &Value) -> Fate {
        let State { schedule, rates, cut, counts } = &mut *lock(&self.0);
        let [request, answer] = [[from, to], [to, from]].map(|nodes| {
            // Only a simulation has faults in its plan, and its IDs are numbers.
            let ids = nodes.map(|node| node.as_u64().unwrap_or(0));
            let [from, to] = nodes.map(|node| node.as_str().map_or_else(|| node.to_string(), ToOwned::to_owned));
            let mut transit = schedule.transit(ids[0], ids[1]);
            let mut rng = schedule.rng(Purpose::Latency, &ids);
            transit.is_cut |= cut.contains(&(from, to));
            transit.is_lost |= rng.below(1_000) < u64::from(rates.lost);
            transit.is_duplicated |= rng.below(1_000) < u64::from(rates.duplicated);
            // A call that fails at once would be repeated for ever on a clock that stands still.
            if rates.delay > 0 {
                transit.delay_ms += 1 + rng.below(rates.delay);
            }
            transit
        });
        counts.cut += u64::from(request.is_cut || answer.is_cut);
        counts.lost += u64::from(request.is_lost || answer.is_lost);
        counts.duplicated += u64::from(request.is_duplicated);
        Fate {
            loses_request: request.is_lost || request.is_cut,
            loses_answer: answer.is_lost || answer.is_cut,
            is_duplicated: request.is_duplicated,
            delays: [request.delay_ms, answer.delay_ms].map(Duration::from_millis),
        }
    }
}
