//! Faults of the network, from a seed.

use proofmark_conform::sim::SimRng;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Faults of the network between recorded nodes. Its clones are the same network.
///
/// The seed decides what happens to each message. It repeats a whole run only if all else in the run is repeated too, as
/// in [`Simulation`](crate::Simulation).
#[derive(Clone)]
pub struct Faults(Arc<Mutex<Plan>>);

struct Plan {
    dice: SimRng,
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
        let plan = Plan { dice: SimRng::of(seed, "network"), rates, cut: BTreeSet::new(), counts: Counts::default() };
        Self(Arc::new(Mutex::new(plan)))
    }

    /// Changes the rates.
    pub fn set(&self, rates: Rates) {
        self.plan().rates = rates;
    }

    /// Cuts the way from one node to another.
    pub fn cut(&self, from: impl Display, to: impl Display) {
        self.plan().cut.insert((from.to_string(), to.to_string()));
    }

    /// Lets all messages through again.
    pub fn heal(&self) {
        self.plan().cut.clear();
    }

    /// Returns the numbers of faults so far.
    pub fn counts(&self) -> Counts {
        self.plan().counts
    }

    pub(crate) fn draw(&self, from: &Value, to: &Value) -> Fate {
        let plan = &mut *self.plan();
        let [from, to] = [from, to].map(|node| node.as_str().map_or_else(|| node.to_string(), ToOwned::to_owned));
        let [there, back] = [(from.clone(), to.clone()), (to, from)].map(|way| plan.cut.contains(&way));
        plan.counts.cut += u64::from(there || back);
        let Rates { lost, duplicated, delay } = plan.rates;
        let [loses_request, loses_answer, is_duplicated] =
            [lost, lost, duplicated].map(|rate| rate > 0 && plan.dice.per_mille(rate));
        plan.counts.lost += u64::from(loses_request || loses_answer);
        plan.counts.duplicated += u64::from(is_duplicated);
        // A call that fails at once would be repeated for ever on a clock that stands still.
        let delays = [(); 2].map(|()| Duration::from_millis(if delay > 0 { 1 + plan.dice.below(delay) } else { 0 }));
        Fate { loses_request: loses_request || there, loses_answer: loses_answer || back, is_duplicated, delays }
    }

    fn plan(&self) -> MutexGuard<'_, Plan> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
