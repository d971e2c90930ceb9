//! Isolates one leader after another.
//!
//! The hard cases of replication need several short terms in a row, each of which leaves requests unfinished (figure 8
//! of the Raft paper). Faults with fixed times rarely cause that, since elections take a random time. So a chase cuts
//! each leader off as soon as it has answered clients, and lets the previous one return at the same moment.
//!
//! It changes the plan only from the next millisecond on. So the finished plan repeats the run without a chase.

use crate::faults::leader::{LEAST_STREAK, Leader};
use crate::faults::schedule::Schedule;
use proofmark_scenario::{Fault, FaultKind, Nemesis, Rng, odds};

#[derive(Clone)]
pub(crate) struct Chase {
    timeout_ms: u64,
    /// The number of operations in a row after which each later leader is isolated.
    streak: u32,
    /// The latest isolation, once the chase has begun.
    latest: Option<Isolation>,
    /// The server to isolate next.
    next: Option<usize>,
}

#[derive(Clone, Copy)]
struct Isolation {
    server: usize,
    start_ms: u64,
    end_ms: u64,
    /// The end of the whole chase.
    last_ms: u64,
}

impl Chase {
    /// Returns the chase of a seed. One seed in four has one, if the test can have partitions between servers.
    pub(crate) fn of(nemesis: &Nemesis, seed: u64) -> Option<Self> {
        let mut rng = Rng::of(seed, &[CHASE]);
        let is_possible = nemesis.servers.len() > 1 && nemesis.kinds.contains(&FaultKind::Partition);
        let streak = *rng.pick(&[1, 1, 2, LEAST_STREAK])?;
        (is_possible && rng.chance(odds::CHASE)).then_some(Self {
            timeout_ms: nemesis.timeout_ms,
            streak,
            latest: None,
            next: None,
        })
    }

    /// Notes that a server alone has answered this number of operations in a row.
    pub(crate) fn note_streak(&mut self, server: usize, streak: u32, now_ms: u64) {
        let is_due = match self.latest {
            Some(latest) if now_ms >= latest.last_ms => false,
            // An earlier answer is no sign of an election, so the servers would never notice an isolation.
            Some(latest) if now_ms < latest.end_ms => {
                server != latest.server && streak >= self.streak && now_ms >= latest.start_ms + self.timeout_ms / 2
            }
            _ => streak >= LEAST_STREAK,
        };
        if is_due {
            self.next = Some(server);
        }
    }
}

impl Leader {
    /// Isolates a new leader from the next millisecond on, instead of all other faults that the chase would meet.
    pub(crate) fn chase(&mut self, schedule: &mut Schedule, now_ms: u64) {
        let Some(chase) = &mut self.chase else { return };
        let Some(server) = chase.next.take().filter(|&host| host < schedule.servers) else { return };
        let start_ms = now_ms + 1;
        let whole_ms = schedule.plan.duration_ms.min(start_ms + TIMEOUTS_OF_CHASE * chase.timeout_ms);
        let last_ms = chase.latest.map_or(whole_ms, |latest| latest.last_ms);
        let end_ms = last_ms.min(start_ms + TIMEOUTS_OF_ISOLATION * chase.timeout_ms);
        if start_ms >= end_ms {
            return;
        }
        chase.latest = Some(Isolation { server, start_ms, end_ms, last_ms });
        self.stop_aiming_before(last_ms);

        let first = schedule.plan.faults.partition_point(|fault| fault.start_ms < start_ms);
        let after = schedule.plan.faults.partition_point(|fault| fault.start_ms < last_ms);
        for (fault, injection) in schedule.plan.faults[..first].iter_mut().zip(&mut schedule.injections) {
            fault.end_ms = fault.end_ms.min(start_ms);
            injection.end_ms = fault.end_ms;
        }
        // The clients reach both sides, so the old leader collects requests that it cannot complete.
        let mut isolation = Fault::new(FaultKind::Partition, start_ms, end_ms);
        isolation.peers = schedule.names[..schedule.servers].to_vec();
        isolation.hosts = vec![isolation.peers.remove(server)];
        schedule.plan.faults.splice(first..after, [isolation]);
        schedule.inject_from(first);
    }
}

const TIMEOUTS_OF_CHASE: u64 = 10;
/// An isolation ends after this time if no other server takes over.
const TIMEOUTS_OF_ISOLATION: u64 = 5;
/// The key of the random stream.
const CHASE: u64 = u64::MAX - 18;
