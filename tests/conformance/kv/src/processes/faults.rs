//! Runs the fault plan of a round, and aims most of its faults at the leader. Meanwhile, a client replaces a member.

use super::cluster::{hosts, nodes};
use super::round::{POLL, Round};
use crate::mutants;
use crate::recording::{PAUSE, POWER_LOSS};
use crate::workload::pick;
use proofmark_conform::sim::{self, SimRng};
use proofmark_faults::{ActiveFault, Schedule, Step};
use proofmark_impl::Planted;
use proofmark_impl::drive::Bug;
use proofmark_scenario::run::Aliases;
use proofmark_scenario::{Fault, FaultKind, Nemesis, Plan};
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;
use tokio::time::sleep;

/// Injects the faults of a seed. Afterwards, all nodes run and reach each other.
pub(super) async fn run(round: &Round, seed: u64, mutant: Option<&str>) -> io::Result<()> {
    let (mut plan, mut rng) = (plan(seed, mutant), SimRng::of(seed, "aim"));
    let (mut schedule, mut active) = (Schedule::new(&plan), BTreeMap::new());
    // The time is counted in short sleeps, so that a busy machine does not shorten the faults.
    for now in (0..=plan.duration_ms.div_ceil(POLL.as_millis() as u64)).map(|ticks| POLL * ticks as u32) {
        while let Some(step) = schedule.due(now) {
            match step {
                Step::Begin(index) => {
                    aim(round, &mut plan.faults[index], &mut rng).await;
                    active.insert(index, begin(round, &plan.faults[index])?);
                }
                Step::End(index) => end(round, &plan.faults[index], active.remove(&index).flatten(), &mut rng)?,
            }
        }
        sleep(POLL).await;
    }
    Ok(())
}

/// Returns a plan with each kind of fault. A planted bug gets only the kind that exposes it.
fn plan(seed: u64, mutant: Option<&str>) -> Plan {
    use FaultKind::{Command, Kill, OneWayPartition, Partition, Pause, Reset};
    // A crash of the nodes would restart the lease of a paused holder, and so hide its bug.
    let needs_resets = mutants::planted(mutants::OF_LOCK_CLIENT, mutant) != Planted::none()
        || mutants::planted(mutants::OF_DRIVER, mutant).is(Bug::NoReconnect);
    let (kinds, commands) = match mutant {
        None => (vec![Kill, Pause, Partition, OneWayPartition, Reset, Command], vec![POWER_LOSS, SHUTDOWN]),
        Some(_) if needs_resets => (vec![Reset], vec![]),
        Some(_) => (vec![Command], vec![POWER_LOSS]),
    };
    // Clients are in no partition, so they can ask a leader that is cut off.
    let mut nemesis = Nemesis::new(&nodes(), &[""; 0]);
    (nemesis.kinds, nemesis.timeout_ms) = (kinds, TIMEOUT_MS);
    nemesis.commands = commands.into_iter().map(|name| (name.to_owned(), nodes())).collect();
    nemesis.duration_ms = nemesis.round_ms().max(SHORTEST_MS);
    nemesis.rounds(seed)
}

/// Chooses the hosts of a fault: all for a power loss or a reset. Otherwise a node that is still a member, usually the
/// leader, trades places with the first one on the fault's smaller side.
async fn aim(round: &Round, fault: &mut Fault, rng: &mut SimRng) {
    let (any, wants_leader) = (pick(rng, &round.cluster.borrow().nodes), rng.per_mille(650));
    let view = round.client(LEADER_TIMEOUT).member_list().await.ok();
    let leader = view.and_then(|view| view.log.leader);
    let victim = leader.filter(|_| wants_leader).unwrap_or(any).to_string();
    let side = if (1..fault.hosts.len()).contains(&fault.peers.len()) { &fault.peers } else { &fault.hosts };
    let mut aliases = Aliases::default();
    aliases.assign(&side[0], &victim);
    aliases.apply(fault);
    if fault.kind == FaultKind::Reset {
        (fault.hosts, fault.peers) = (nodes(), hosts());
    } else if fault.name == POWER_LOSS {
        fault.hosts = nodes();
    }
    let kills_leader = fault.kind == FaultKind::Kill && leader.is_some_and(|id| fault.hosts.contains(&id.to_string()));
    if kills_leader || fault.name == POWER_LOSS {
        round.recording.borrow_mut().locks.failovers.push(round.started.elapsed());
    }
}

/// Begins a fault. A graceful shutdown is the only one that the cluster of processes does not know.
fn begin(round: &Round, fault: &Fault) -> io::Result<Option<ActiveFault>> {
    round.note(fault);
    let (mut cluster, mut fault) = (round.cluster.borrow_mut(), fault.clone());
    if fault.name == SHUTDOWN {
        if cluster.shut_down(&fault.hosts[0]) {
            round.recording.borrow_mut().count(SHUTDOWN);
        }
        return Ok(None);
    }
    if fault.name == POWER_LOSS {
        fault.kind = FaultKind::Kill;
    }
    cluster.processes.begin(&fault).map(Some)
}

/// Ends a fault, and counts it if it has had an effect.
fn end(round: &Round, fault: &Fault, active: Option<ActiveFault>, rng: &mut SimRng) -> io::Result<()> {
    let (mut cluster, mut recording) = (round.cluster.borrow_mut(), round.recording.borrow_mut());
    let Some(active) = active else { return cluster.end_shutdown(&fault.hosts[0]) };
    // The messages that a partition has held back are either lost or late.
    if matches!(fault.kind, FaultKind::Partition | FaultKind::OneWayPartition) && rng.per_mille(500) {
        cluster.network.reset(&nodes(), &hosts())?;
    }
    if !cluster.processes.end(active)?.is_empty() {
        match fault.kind {
            FaultKind::Kill => recording.fired.count(sim::Fault::Crash),
            FaultKind::Partition => recording.fired.count(sim::Fault::Partition),
            FaultKind::OneWayPartition => recording.fired.count(sim::Fault::OneWayPartition),
            FaultKind::Pause => recording.count(PAUSE),
            FaultKind::Reset => recording.count(RESET),
            _ => recording.count(POWER_LOSS),
        }
    }
    Ok(())
}

pub(super) const RESET: &str = "connection reset";
pub(super) const SHUTDOWN: &str = "graceful shutdown";

/// The time that scales the faults. It is a little longer than the nodes' election timeouts.
const TIMEOUT_MS: u64 = 250;
/// The length of a plan with only one kind of fault. It leaves time for a lease to expire.
const SHORTEST_MS: u64 = 3_200;
const LEADER_TIMEOUT: Duration = Duration::from_millis(100);
