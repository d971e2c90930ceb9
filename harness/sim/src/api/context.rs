//! The functions that code can call during a run.

use crate::kernel::event::EventKind;
use crate::kernel::failure::Failure;
use crate::kernel::world::{current_host, with, with_host};
use proofmark_scenario::run::Rule;
use proofmark_scenario::{Fault, FaultKind, Plan};
use std::fmt::Display;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Returns a random number that the seed decides. Use it for timeouts and IDs, or to seed your own generator.
///
/// # Panics
/// Outside of a simulated server or client.
pub fn random() -> u64 {
    with_host(|world, host| world.rng(host).next_u64())
}

/// Returns the true time since the start of the run, which no fault of a clock changes.
///
/// # Panics
/// Outside of the hosts and checks of a run.
pub fn now() -> Duration {
    Duration::from_millis(with(|world| world.now_ms))
}

/// Replaces `SystemTime::now`, where the [hooks](crate#hooks) are not available. Each run begins on 1 January 2025.
///
/// # Panics
/// Outside of a simulated server or client.
pub fn system_time() -> SystemTime {
    UNIX_EPOCH + with_host(|world, host| world.hosts[host].clock.wall_time(world.now_ms, &world.faults, host))
}

/// Returns the plan of the run, for a rule that depends on the faults.
///
/// A fault that aims at a step is missing until that is [`reached`], except in a replay. So a program that names steps
/// must use only the faults that have started. After this call, no fault aims at the leader or at a sync.
///
/// # Panics
/// Outside of the hosts and checks of a run.
pub fn plan() -> Plan {
    with(|world| {
        world.aiming.leader.stop_aiming();
        world.aiming.sync_crashes = None;
        world.faults.plan.clone()
    })
}

/// Returns the fault of a disk that affects the current server now, if it has one of this kind. Use it to inject faults
/// into a simulated storage of your own.
///
/// The fault counts as fired. After a failing or full disk, the server may exit.
///
/// # Panics
/// Outside of a simulated server or client, or if `kind` is not `SlowDisk`, `FailingDisk` or `FullDisk`.
pub fn disk_fault(kind: FaultKind) -> Option<Fault> {
    let is_error = matches!(kind, FaultKind::FailingDisk | FaultKind::FullDisk);
    assert!(is_error || kind == FaultKind::SlowDisk, "a {kind} is not injected by a disk");
    with_host(|world, host| {
        world.faults.note_occasion(&[kind], host, world.now_ms);
        let fault = world.faults.server_fault(kind, host)?;
        fault.fire();
        let index = fault.index;
        world.hosts[host].has_disk_error |= is_error;
        Some(world.faults.plan.faults[index].clone())
    })
}

/// Reports that a rule is broken. The run ends after the current millisecond, and the first violation counts.
///
/// # Panics
/// Outside of the hosts and checks of a run.
pub fn violation(rule: &str, explanation: impl Display) {
    let failure = Failure::new(Rule::Check(rule.to_owned()), explanation.to_string());
    with(|world| _ = world.test.violation.get_or_insert(failure));
}

/// Adds a line to the events of the current host, which the report shows. Does nothing outside of a simulated host.
pub fn note(text: impl Display) {
    if let Some(host) = current_host() {
        let text = text.to_string();
        with(|world| world.record(host, EventKind::Note(text)));
    }
}

/// Names a step that the current host has reached, such as `"becomes leader"`. Does nothing outside of a host.
///
/// Some seeds then add a fault of this host to their plan, which starts in the next millisecond or soon after. A saved
/// plan has those faults with their times, and gets no others.
pub fn reached(step: &'static str) {
    if let Some(host) = current_host() {
        with(|world| world.reach(host, step));
    }
}
