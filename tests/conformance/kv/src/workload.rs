//! The clients of a run, without I/O. Each has one operation at a time, and chooses the next from the answers so far.

mod auditor;
mod keys;
mod leases;
mod members;
mod refusals;
mod tenant;
mod transactions;

pub(crate) use members::is_settled;
pub(crate) use tenant::Tenant;

use crate::Load;
use crate::recording::{Operation, violation};
use proofmark_conform::outcome::FoundDivergence;
use proofmark_conform::sim::SimRng;
use proofmark_core::NodeId;
use proofmark_impl::kv::{Limits, Request};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

/// The behaviour of a client.
pub(crate) trait Workload {
    /// Returns a pause and the request after it, or `None` if the client has finished.
    fn next(&mut self, last: Option<&Operation>, faults_are_over: bool) -> Option<(Duration, Request)>;

    /// Returns the time after which the client gives an operation up, if it ever does.
    fn timeout(&self) -> Option<Duration> {
        None
    }

    /// Returns whether the client gives an operation up as failed once nodes have refused all its copies.
    fn accepts_refusal(&self) -> bool {
        false
    }

    /// Returns whether the client tries the nodes one after the other. Random choices can take any time to find one.
    fn tries_nodes_in_turn(&self) -> bool {
        false
    }

    /// Returns whether the client only waits for the end of a lease.
    fn awaits_expiry(&self) -> bool {
        false
    }

    /// Returns the nodes that the client has removed. Once it has finished, they can be stopped for good.
    fn removed(&self) -> &[NodeId] {
        &[]
    }
}

/// The nodes of a run.
pub(crate) struct Nodes {
    pub(crate) founders: BTreeMap<NodeId, String>,
    /// A node that runs, but is not a member yet.
    pub(crate) spare: Option<(NodeId, String)>,
    /// Only in a simulation may a client remove all voters but one, and set URLs. A real node resets its URL when it
    /// starts.
    pub(crate) is_simulated: bool,
}

/// Returns the clients of a run. `pace` is the usual limit of the pause between two reads or writes of a client.
pub(crate) fn clients(seed: u64, load: Load, nodes: &Nodes, pace: Duration) -> Vec<Box<dyn Workload>> {
    let keys = keys::draw_keys(&mut SimRng::of(seed, "keys"));
    let client = |number: usize| -> Box<dyn Workload> {
        let mut rng = SimRng::of(seed, &format!("client {number}"));
        let pace = pace * pick(&mut rng, &[2, 3, 4, 4, 6, 12]) / 4;
        match number {
            0..4 => Box::new(keys::Writer::new(number, rng, pace, keys)),
            4..6 => Box::new(keys::Watcher::new(rng, pace, number == 5)),
            6..8 => Box::new(leases::Holder::new(rng, nodes)),
            8 => Box::new(members::Operator::new(rng, nodes)),
            9 => Box::new(refusals::Prober::new(rng, load)),
            _ => Box::new(auditor::Auditor::new(rng, nodes)),
        }
    };
    if load == Load::Store { 0..11 } else { 8..10 }.map(client).collect()
}

/// Draws the limits of the store. The smallest quota has room for five keys or leases, and the largest for all. The
/// history has at most 30 events.
pub(crate) fn limits(seed: u64) -> Limits {
    let rng = &mut SimRng::of(seed, "limits");
    let quota_bytes = pick(rng, &[1_400, 2_200, 3_500]) + rng.below(600);
    Limits { quota_bytes, history_bytes: pick(rng, &[0, 2_000, 7_000, 7_000]) + rng.below(1_000) }
}

/// Returns the violation of a run that has not ended in time, given the clients that have not finished.
pub(crate) fn stalled(unfinished: &[(usize, &dyn Workload)], limit: Duration) -> FoundDivergence {
    let clients: Vec<_> = unfinished.iter().map(|(number, _)| number).collect();
    let (property, observed) = if unfinished.is_empty() {
        (PROGRESS, "a member lacks the latest revision".to_owned())
    } else if unfinished.iter().all(|(_, client)| client.awaits_expiry()) {
        (LEASES_END, format!("the leases of clients {clients:?} still exist"))
    } else {
        (PROGRESS, format!("clients {clients:?} have not finished"))
    };
    violation(property, format_args!("{observed}, {limit:?} after the last fault"))
}

/// Returns the violation of a run in which some clients of the lock service have not got each lock in time.
pub(crate) fn starved(clients: usize, limit: Duration) -> FoundDivergence {
    violation(LOCKS_FREED, format_args!("{clients} of the clients still wait, {limit:?} after the last fault"))
}

/// Returns a random time below a limit.
pub(crate) fn below(rng: &mut SimRng, limit: Duration) -> Duration {
    Duration::from_nanos(rng.below(limit.as_nanos() as u64))
}

/// Returns a random whole number of milliseconds in a range.
pub(crate) fn millis(rng: &mut SimRng, range: RangeInclusive<u64>) -> Duration {
    Duration::from_millis(range.start() + rng.below(range.end() - range.start() + 1))
}

/// Returns a random item of a list that is not empty.
pub(crate) fn pick<T: Clone>(rng: &mut SimRng, items: &[T]) -> T {
    items[rng.below(items.len() as u64) as usize].clone()
}

pub(crate) const PROGRESS: &str = "the cluster recovers after faults";
const LOCKS_FREED: &str = "every client gets each lock after faults";
pub(crate) const LEASES_END: &str = "leases end";
pub(crate) const SURVIVES_OUTAGE: &str = "a lease whose client keeps renewing survives an outage";
pub(crate) const ENDS_UNDER_ELECTIONS: &str = "a dead holder's lease ends under repeated elections";

/// Identifiers that no lease has.
pub(crate) const NO_LEASES: [u64; 3] = [0, 1 << 40, u64::MAX];
