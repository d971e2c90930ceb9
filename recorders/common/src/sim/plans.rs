//! The plans that the simulators can run, and the plan of a seed.

use super::NODES;
use proofmark_scenario::{Fault, FaultKind, Nemesis, Plan, Rng};

/// The host that stands for the node that leads when a fault starts.
pub(super) const LEADER: &str = "leader";

/// The name of a [`FaultKind::Command`]: while it lasts, its hosts may crash inside calls of their storage.
pub(super) const CRASH_IN_CALL: &str = "crash-in-call";

/// The name of a [`FaultKind::Command`]: while it lasts, its hosts may remove themselves from the members as leaders.
pub const LEADER_REMOVAL: &str = "leader-removal";

pub(super) const CRASH: &str = "crash";

/// The kinds that the nemesis draws, with their names in plans.
const DRAWN: [(FaultKind, &str); 7] = [
    (FaultKind::Crash, CRASH),
    (FaultKind::Partition, "partition"),
    (FaultKind::OneWayPartition, "one-way-partition"),
    (FaultKind::Delay, "delay"),
    (FaultKind::Loss, "loss"),
    (FaultKind::Duplication, "duplication"),
    (FaultKind::SlowDisk, "slow-disk"),
];

/// A run has one plan of the nemesis for this number of timeouts, so a longer run has more faults.
const TIMEOUTS_FOR_A_PLAN: u64 = 9;

/// The times to which the faults of a seed are scaled.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    /// The longest election timeout.
    pub timeout_ms: u64,
    /// The length of the phase with faults.
    pub duration_ms: u64,
    /// The longest delay of a slow disk.
    pub disk_delay_ms: u64,
}

/// Returns the plan of a seed. It overlays several plans of the [`Nemesis`], so that most runs have each kind of fault.
pub(super) fn plan_of(seed: u64, timing: Timing) -> Plan {
    let Timing { timeout_ms, duration_ms, .. } = timing;
    let mut nemesis = Nemesis::new(&nodes(), &[""; 0]);
    nemesis.kinds = DRAWN.map(|(kind, _)| kind).to_vec();
    nemesis.timeout_ms = timeout_ms;
    nemesis.duration_ms = duration_ms;
    let mut rng = Rng::of(seed, &[]);
    let plans = duration_ms.div_ceil(TIMEOUTS_FOR_A_PLAN * timeout_ms);
    let mut faults: Vec<_> = (0..plans).flat_map(|_| nemesis.unstructured(rng.next_u64()).faults).collect();
    for fault in &mut faults {
        adapt(fault, timing, &mut rng);
    }
    let of_leader = faults.iter().filter(|fault| fault.hosts == [LEADER]);
    let crashes: Vec<_> = of_leader.filter_map(|fault| crash_after(fault, timing, &mut rng)).collect();
    faults.extend(crashes);
    // The calls that matter most, such as the installation of a snapshot, are too rare for a short fault to meet one.
    if duration_ms > 0 && !rng.one_in(5) {
        faults.push(command(CRASH_IN_CALL, duration_ms));
    }
    faults.sort_by_key(|fault| fault.start_ms);
    Plan::new(seed, duration_ms, faults)
}

/// Returns a command that lasts as long as the faults do, on all nodes.
pub(super) fn command(name: &str, duration_ms: u64) -> Fault {
    let mut fault = Fault::new(FaultKind::Command, 0, duration_ms);
    name.clone_into(&mut fault.name);
    fault.hosts = nodes();
    fault
}

/// Returns the names of the faults that [`plan_of`] draws.
pub(super) fn drawn_names() -> impl Iterator<Item = &'static str> {
    DRAWN.into_iter().map(|(_, name)| name).chain([CRASH_IN_CALL])
}

/// Returns the name by which a test excludes a fault of a valid plan.
pub(super) fn name_of(fault: &Fault) -> &'static str {
    match DRAWN.into_iter().find(|(kind, _)| *kind == fault.kind) {
        Some((_, name)) => name,
        None if fault.name == LEADER_REMOVAL => LEADER_REMOVAL,
        None => CRASH_IN_CALL,
    }
}

/// Adapts a fault of the nemesis to Raft.
fn adapt(fault: &mut Fault, timing: Timing, rng: &mut Rng) {
    let is_outage = matches!(fault.kind, FaultKind::Crash | FaultKind::Partition | FaultKind::OneWayPartition);
    let mut length = fault.end_ms - fault.start_ms;
    if is_outage && fault.hosts.len() > 1 && !rng.one_in(4) {
        // A cluster does nothing while several nodes are out, so most such faults hit the leader instead, and often for
        // long enough to replace it. A leader that is cut off may not notice that for a while.
        fault.hosts = vec![LEADER.to_owned()];
        if fault.kind.is_of_network() {
            fault.peers = nodes();
        }
        length += rng.below(4 * timing.timeout_ms);
    } else if is_outage && fault.hosts.len() == 1 {
        // A node that falls far behind needs a snapshot.
        length *= 2;
    } else if matches!(fault.kind, FaultKind::Loss | FaultKind::Duplication | FaultKind::SlowDisk) {
        // The cluster keeps working under these.
        length *= 6;
    }
    fault.end_ms = timing.duration_ms.min(fault.start_ms + length);
    match fault.kind {
        FaultKind::SlowDisk => fault.amount_ms = fault.amount_ms.min(timing.disk_delay_ms),
        // Most links are idle, so the fault covers all of them.
        FaultKind::Duplication => {
            fault.hosts = nodes();
            fault.peers = nodes();
        }
        _ => {}
    }
}

/// Draws a short crash of some nodes, during the election that a fault of the leader causes or just after the former
/// leader returns. Votes and truncations are written then, and only a crash soon after them shows that they are lost.
fn crash_after(fault: &Fault, timing: Timing, rng: &mut Rng) -> Option<Fault> {
    let Timing { timeout_ms, duration_ms, .. } = timing;
    let start_ms = if rng.one_in(2) {
        fault.start_ms + timeout_ms / 2 + rng.below(3 * timeout_ms / 2)
    } else {
        fault.end_ms + rng.below(timeout_ms / 2)
    };
    let mut crash = Fault::new(FaultKind::Crash, start_ms, duration_ms.min(start_ms + 1 + rng.below(timeout_ms / 4)));
    crash.hosts = nodes().into_iter().filter(|_| rng.one_in(2)).collect();
    (start_ms < duration_ms && !crash.hosts.is_empty()).then_some(crash)
}

/// Reads a saved plan, or says why the simulators cannot run it.
pub(super) fn parse(json: &str) -> Result<Plan, String> {
    let plan = Plan::from_json(json).map_err(|error| error.to_string())?;
    let mut kinds = DRAWN.map(|(kind, _)| kind).to_vec();
    kinds.push(FaultKind::Command);
    plan.validate_kinds(&kinds).map_err(|error| error.to_string())?;
    plan.validate_without_disk_model().map_err(|error| error.to_string())?;
    plan.validate_without_aims().map_err(|error| error.to_string())?;
    let mut hosts = nodes();
    hosts.push(LEADER.to_owned());
    plan.validate(&hosts, &[]).map_err(|error| format!("{error}; the hosts are {}", hosts.join(", ")))?;
    for (fault, number) in plan.faults.iter().zip(1..) {
        if fault.kind == FaultKind::Command && fault.name != name_of(fault) {
            let problem = "is a command that this tool cannot inject";
            let known = format!("it has only `{CRASH_IN_CALL}` and `{LEADER_REMOVAL}`");
            return Err(format!("fault {number} of the plan ({fault}) {problem}; {known}"));
        }
    }
    Ok(plan)
}

/// Returns the name of a node in plans.
pub(super) fn host(node: u64) -> String {
    format!("node-{node}")
}

fn nodes() -> Vec<String> {
    (1..=NODES).map(host).collect()
}

#[cfg(test)]
mod tests {
    use super::{Timing, parse, plan_of};

    #[test]
    fn the_plan_of_each_seed_can_be_saved_and_read() {
        for duration_ms in [0, 1, 600] {
            for seed in 0..50 {
                let plan = plan_of(seed, Timing { timeout_ms: 20, duration_ms, disk_delay_ms: 30 });
                assert_eq!(plan.faults.is_empty(), duration_ms == 0);
                assert_eq!(parse(&plan.to_json()), Ok(plan));
            }
        }
    }

    #[test]
    fn an_unsuitable_plan_is_refused_with_the_reason() {
        for (fault, reason) in [
            (r#""kind":"crash","hosts":["a"]"#, "names `a`, but the test has no such server; the hosts are node-1, "),
            (r#""kind":"pause","hosts":["leader"]"#, "is of a kind that this tool cannot inject"),
            (r#""kind":"command","name":"x","hosts":["node-5"]"#, "it has only `crash-in-call`"),
        ] {
            let faults = format!(r#"[{{{fault},"start_ms":1,"end_ms":2}}]"#);
            let error = parse(&format!(r#"{{"version":1,"seed":0,"duration_ms":9,"faults":{faults}}}"#)).unwrap_err();
            assert!(error.contains(reason), "{error}");
        }
    }
}
