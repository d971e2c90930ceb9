//! Draws the plan of a seed: that of the shared generator, and what only this simulator adds to it.

use proofmark_scenario::{Fault, FaultKind, Nemesis, Plan, Rng, odds};
use std::mem::take;

/// Returns the kinds of fault that the simulator can inject.
pub(crate) fn all_kinds() -> Vec<FaultKind> {
    use FaultKind::{DiscardingSync, Duplication, GracefulStop, Pause, WallClockJump};
    [FaultKind::DEFAULT, &[Pause, GracefulStop, WallClockJump, DiscardingSync, Duplication]].concat()
}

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

/// Takes the duplication of datagrams out of the kinds of a generator, unless it has no others, and draws these faults
/// of a seed. They enter the plan at the first datagram, so that they displace no faults of a program without any.
pub(crate) fn take_duplications(nemesis: &mut Nemesis, seed: u64) -> Vec<Fault> {
    if nemesis.kinds.len() == 1 || !nemesis.kinds.contains(&FaultKind::Duplication) {
        return Vec::new();
    }
    nemesis.kinds.retain(|&kind| kind != FaultKind::Duplication);

    let mut duplicating = nemesis.clone();
    duplicating.kinds = vec![FaultKind::Duplication];
    let mut rng = Rng::of(seed, &[ADDITIONS, u64::MAX]);
    if rng.chance(odds::DUPLICATIONS) { duplicating.unstructured(rng.next_u64()).faults } else { Vec::new() }
}

/// Adds disk faults to a run for the kinds that have not fired. Some programs write only when they start or stop, so a
/// disk fault accompanies each graceful stop, and each restart if syncs are to discard their data.
pub(crate) fn aim_at_restarts(plan: &mut Plan, nemesis: &Nemesis) {
    use FaultKind::{DiscardingSync, FailingDisk, FullDisk, GracefulStop, SlowDisk};
    let discards = nemesis.kinds.contains(&DiscardingSync);
    let kinds: Vec<_> = [FailingDisk, FullDisk, SlowDisk].into_iter().filter(|it| nemesis.kinds.contains(it)).collect();
    let mut rng = Rng::of(plan.seed, &[ADDITIONS, u64::MAX - 1]);

    let mut added = Vec::new();
    if discards && plan.faults.iter().all(|fault| fault.kind != DiscardingSync) {
        added.push(Fault::new(DiscardingSync, 0, 0));
    }
    for restart in plan.faults.iter().filter(|it| it.kind == GracefulStop || discards && it.kind.restarts()) {
        let Some(&kind) = rng.pick(&kinds) else { break };
        let end_ms = plan.duration_ms.min(restart.end_ms + nemesis.timeout_ms / 8);
        let mut fault = Fault::new(kind, restart.start_ms, end_ms);
        fault.hosts.clone_from(&restart.hosts);
        fault.amount_ms = if kind == SlowDisk { nemesis.timeout_ms / 8 } else { 0 };
        nemesis.refine_disk_fault(&mut fault, &mut rng);
        added.push(fault);
    }
    plan.faults.extend(added);
    plan.faults.sort_by_key(|fault| fault.start_ms);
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
