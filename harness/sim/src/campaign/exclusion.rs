//! Names the call of `without` that excludes the faults of a failure, in case the program need not survive them.

use crate::campaign::report::{ShownRun, Tally};
use crate::campaign::run::Run;
use crate::kernel::event::{Event, EventKind};
use proofmark_scenario::FaultKind::{self, Crash, GracefulStop, Kill};
use std::collections::BTreeSet;

/// Returns a sentence with that call. `allowed` are the kinds that the test has not excluded yet.
///
/// Only a shrunk failure has one: another plan has faults that it does not need, and `without` does not affect a pin.
pub(super) fn advise(shown: &ShownRun, allowed: &[FaultKind], tally: &Tally) -> Option<String> {
    let run = &shown.run;
    let has_advice = run.failure.as_ref()?.panic.as_ref().is_some_and(|panic| panic.follows_disk_error);
    if shown.shrunk_from.is_none() || has_advice {
        return None;
    }

    let call = |kinds: &[FaultKind]| {
        let kinds = kinds.iter().filter(|kind| allowed.contains(kind));
        let names: Vec<_> = kinds.map(|kind| format!("FaultKind::{kind:?}")).collect();
        format!("`.without([{}])`", names.join(", "))
    };
    let needed: Vec<_> = (0..run.fired.len()).filter(|&index| run.fired[index]).collect();

    let restarts = needed.iter().map(|&index| &run.plan.faults[index]).filter(|fault| fault.kind.restarts());
    let restarted: BTreeSet<_> = restarts.flat_map(|fault| &fault.hosts).map(String::as_str).collect();
    if !restarted.is_empty() && !restarted.iter().any(|name| has_used_disk(run, name)) {
        let hosts = restarted.into_iter().collect::<Vec<_>>().join(", ");
        let call = call(&ENDS_OF_PROCESSES);
        return Some(format!("{hosts} wrote no file. If the program keeps its data only in memory, add {call}."));
    }

    // A crash would stand in for a kill, and so would a graceful stop for which no process listens.
    let stops_kill = !run.killing_stops.is_empty() || !tally.has_listened();
    let call_for = |kind| match kind {
        Kill if stops_kill => call(&ENDS_OF_PROCESSES),
        Kill => call(&[Crash, Kill]),
        _ => call(&[kind]),
    };
    let kinds: BTreeSet<_> = needed.iter().map(|&index| run.actual_kind(index)).collect();
    let calls: Vec<_> = kinds.into_iter().map(call_for).collect();
    match calls.as_slice() {
        [] => None,
        [call] => Some(format!("If the program need not survive this kind of fault, add {call}.")),
        _ => Some(format!("If the program need not survive one of these kinds of fault, add {}.", calls.join(" or "))),
    }
}

fn has_used_disk(run: &Run, name: &str) -> bool {
    let is_of_host = |event: &Event| event.host.is_some_and(|host| run.hosts[host] == name);
    run.events.iter().any(|event| matches!(event.kind, EventKind::Disk { .. }) && is_of_host(event))
}

const ENDS_OF_PROCESSES: [FaultKind; 3] = [Crash, Kill, GracefulStop];
