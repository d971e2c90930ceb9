//! Draws the plan of a seed: that of the shared generator, and what only this simulator adds to it.

use proofmark_scenario::{Fault, FaultKind, Nemesis, Plan, Rng, odds};
use std::mem::take;

/// Returns the plan of a seed. It may still aim at the leader.
pub(crate) fn draw(nemesis: &Nemesis, seed: u64, allows_preemption: bool) -> Plan {
    let mut plan = nemesis.plan(seed);
    plan.skips_idle_time = proofmark_hooks::IS_AVAILABLE;
    let mut rng = Rng::of(seed, &[ADDITIONS]);
    plan.preemption = rng.chance(odds::PREEMPTION) && allows_preemption;
    let fails_disks = rng.chance(odds::FAILING_DISKS_AT_RESTARTS) && nemesis.kinds.contains(&FaultKind::FailingDisk);
    if rng.chance(odds::LAST_RESTARTS) {
        plan.faults.extend(last_restarts(nemesis, &mut rng));
    }
    if fails_disks {
        fail_disks_at_restarts(&mut plan, nemesis, &mut rng);
    }
    plan.fine_preemption = plan.preemption && rng.chance(odds::FINE_PREEMPTION);
    plan.faults.sort_by_key(|fault| fault.start_ms);
    plan
}

/// Draws a few quick restarts of all servers at the end of the faults. The servers have stored the most by then, and
/// none can make up for what the others fail to recover. Each further restart meets what a recovery has left.
fn last_restarts(nemesis: &Nemesis, rng: &mut Rng) -> Vec<Fault> {
    // A graceful stop may take longer than all of them.
    let kinds: Vec<_> =
        [FaultKind::Crash, FaultKind::Kill].into_iter().filter(|it| nemesis.kinds.contains(it)).collect();
    let longest_ms = nemesis.timeout_ms / 8;
    let count = 1 + rng.below(MOST_LAST_RESTARTS);
    let mut start_ms = nemesis.duration_ms;
    let earlier = |_| {
        let end_ms = start_ms.checked_sub(1 + rng.below(longest_ms))?;
        start_ms = end_ms.checked_sub(1 + rng.below(longest_ms))?;
        let mut fault = Fault::new(*rng.pick(&kinds)?, start_ms, end_ms);
        fault.hosts.clone_from(&nemesis.servers);
        Some(fault)
    };
    (0..count).map_while(earlier).collect()
}

/// Lets disks fail just before half of the crashes, and during most restarts. Independent faults seldom meet either: a
/// recovery reads its files at once, and the next sync hides one that has failed.
fn fail_disks_at_restarts(plan: &mut Plan, nemesis: &Nemesis, rng: &mut Rng) {
    let timeout_ms = nemesis.timeout_ms;
    let mut added = Vec::new();
    for restart in plan.faults.iter_mut().filter(|fault| fault.kind.restarts()) {
        let failing_disk = |start_ms, end_ms| {
            let mut fault = Fault::new(FaultKind::FailingDisk, start_ms, end_ms);
            fault.hosts.clone_from(&restart.hosts);
            fault
        };
        if restart.end_ms < plan.duration_ms && rng.chance(odds::FAILING_DISK_IN_RECOVERY) {
            let end_ms = restart.end_ms + 1 + rng.below(timeout_ms / 8);
            let mut fault = failing_disk(restart.end_ms, end_ms.min(plan.duration_ms));
            // If half of all calls fail, a recovery never gets to its later ones.
            nemesis.refine_disk_fault(&mut fault, &mut Rng::of(plan.seed, &[ADDITIONS, restart.end_ms]));
            added.push(fault);
        }
        if restart.kind == FaultKind::Crash && restart.start_ms > 0 && rng.chance(odds::FAILING_DISK_BEFORE_CRASH) {
            let start_ms = restart.start_ms.saturating_sub(1 + rng.below(timeout_ms / 2));
            let mut fault = failing_disk(start_ms, restart.start_ms);
            // The aim changes the victims of this fault and of all later ones.
            fault.leader = take(&mut restart.leader);
            added.push(fault);
        }
    }
    plan.faults.extend(added);
}

const MOST_LAST_RESTARTS: u64 = 4;
/// The key of the random stream.
const ADDITIONS: u64 = u64::MAX - 17;
