//! Finds the promises of a simulation that its runs have not checked.

use crate::campaign::report::Tally;
use crate::campaign::self_test;
use crate::campaign::simulation::Simulation;
use crate::kernel::system;
use proofmark_base::gaps::Gap;
use proofmark_scenario::FaultKind;
use proofmark_scenario::run::kind_name;
use std::path::Path;

proofmark_base::gap_kinds! {
    ASSUMED_STEP = "assumed-step", Incomplete,
        "Record these steps. If the program records every step, call `Cluster::trace_without_assumed_steps`.";
    DISCARDED_WRITES = "discarded-writes", Incomplete,
        "Let the code open the file itself. If it is only a log, name it in the test's `real_files`.";
    NO_HOOKS = "no-hooks", Incomplete,
        "The hooks need the feature `hooks` and Linux with glibc. Elsewhere, make sure that the program uses the \
         simulator's replacements: see docs/reference/simulated-hosts.md.";
    NO_PREEMPTION = "no-preemption", Incomplete,
        "Update proofmark. If the program needs no preemption, call `preemption(false)`.";
    NO_SYSTEM_CALL_TRAP = "no-system-call-trap", Incomplete,
        "The trap needs x86-64 and Linux 5.11. Elsewhere, make sure that the code makes all its calls through libc, \
         as rustix does with `RUSTFLAGS='--cfg rustix_use_libc'`.";

    INEFFECTIVE_FAULT = "ineffective-fault", Vacuous,
        "Check that the program uses what the fault affects while the faults last, or exclude it with `without`.";
    MOSTLY_VACUOUS = "mostly-vacuous", Vacuous,
        "Check that requests succeed early in a run, and that `timeout` is the longest timeout of the program.";
    REPLACED_FAULT = "replaced-fault", Vacuous,
        "List all kinds in one call of `faults`, or exclude the unwanted ones with `without`.";
    VACUOUS_PIN = "vacuous-pin", Vacuous,
        "The pin no longer tests anything. Plant its bug again and save a new plan, or remove it.";
}

/// Returns the gaps of any set of runs, even of a single one.
pub(super) fn of_runs(simulation: &Simulation, tally: &Tally) -> Vec<Gap> {
    let mut gaps: Vec<_> = of_machine(has(Support::Hooks), system::sees_raw_calls).into_iter().collect();
    if simulation.preempts && !has(Support::Preemption) {
        gaps.push(NO_PREEMPTION.gap("this version of tokio does not let the simulator preempt tasks"));
    }
    gaps.extend(tally.discarded.first().map(|path| of_discarded_writes(path)));
    for action in tally.assumed_steps.keys() {
        gaps.push(ASSUMED_STEP.gap_of(action, format!("the traces fit the model only with assumed steps `{action}`")));
    }
    gaps
}

/// Returns the further gaps of a whole test, with its pins and its seeds.
pub(super) fn of_search(simulation: &Simulation, tally: &Tally) -> Vec<Gap> {
    let mut gaps: Vec<_> = of_vacuous_runs(tally).into_iter().collect();
    gaps.extend(of_idle_kinds(simulation, tally).into_iter().map(|(_, gap)| gap));
    for kind in simulation.replaced_kinds() {
        let name = kind_name(kind);
        gaps.push(REPLACED_FAULT.gap_of(&name, format!("a later call of `faults` has dropped `{name}`")));
    }
    for seed in &tally.vacuous_pins {
        gaps.push(VACUOUS_PIN.gap_of(&seed.to_string(), format!("the pinned plan of seed {seed} is vacuous")));
    }
    gaps
}

/// Returns a gap if the runs that tested something are fewer than half of those that the test has asked for.
pub(super) fn of_vacuous_runs(tally: &Tally) -> Option<Gap> {
    let Tally { searched, tested, .. } = tally;
    let gap = || MOSTLY_VACUOUS.gap(format!("{} of its {searched} runs were vacuous", searched - tested));
    (tally.missing_runs() > 0).then(gap)
}

/// Returns the kinds of fault that should have had an effect on the seeds, but had none, each with its gap.
///
/// A kind needs no effect if the program gives it no occasion, as with datagram loss under TCP, unless the test has
/// named it.
pub(super) fn of_idle_kinds(simulation: &Simulation, tally: &Tally) -> Vec<(FaultKind, Gap)> {
    let gap_of = |&kind: &FaultKind| {
        let name = kind_name(kind);
        let is_named = simulation.listed.contains(&kind);
        if tally.fired(kind) > 0 || !(is_named || has_occasion(kind, simulation, tally)) {
            return None;
        }
        let lacks_listener = kind == FaultKind::GracefulStop && !tally.has_listened();
        let reason = if lacks_listener { NO_LISTENER.to_owned() } else { format!("no `{name}` had an effect") };
        Some((kind, INEFFECTIVE_FAULT.gap_of(&name, reason)))
    };
    if tally.searched == 0 { Vec::new() } else { simulation.kinds.iter().filter_map(gap_of).collect() }
}

/// Returns the gap of code that has overwritten a real file.
pub(crate) fn of_discarded_writes(path: &Path) -> Gap {
    DISCARDED_WRITES.gap(format!("the writes to the real {} were discarded", path.display()))
}

/// Returns the gap of a machine on which some calls of a host are real, and go unnoticed.
pub(crate) fn of_machine(has_hooks: bool, sees_raw_calls: fn() -> bool) -> Option<Gap> {
    if !has_hooks {
        let reason = "this build has no hooks, so any use of real clocks, files, sockets or threads went unnoticed";
        return Some(NO_HOOKS.gap(reason));
    }
    let reason = "this system cannot trap system calls, so those that bypass libc were not simulated";
    (!sees_raw_calls()).then(|| NO_SYSTEM_CALL_TRAP.gap(reason))
}

/// A part of the simulator that depends on the build.
#[derive(Clone, Copy, PartialEq)]
enum Support {
    Hooks,
    Preemption,
}

fn has(support: Support) -> bool {
    // Our tests always enable the hooks, and have a tokio that can be preempted.
    #[cfg(test)]
    if tests::MISSING.get() == Some(support) {
        return false;
    }
    match support {
        Support::Hooks => proofmark_hooks::IS_AVAILABLE,
        Support::Preemption => !self_test::findings().cannot_preempt,
    }
}

fn has_occasion(kind: FaultKind, simulation: &Simulation, tally: &Tally) -> bool {
    use FaultKind::{ClockDrift, ClockJump, Crash, DiscardingSync, FailingDisk, Kill, Pause};
    match kind {
        Crash | Kill | Pause | ClockJump | FaultKind::WallClockJump => true,
        ClockDrift => simulation.timeout_ms.min(simulation.duration_ms() / 4) >= FIRST_DRIFT_MS,
        DiscardingSync if !simulation.kinds.contains(&FailingDisk) => false,
        _ => tally.occasions.contains(&kind),
    }
}

/// The gap that each simulation has on the platform of this build, whatever its kernel.
pub const GAP_OF_PLATFORM: Option<&str> = match (proofmark_hooks::IS_AVAILABLE, cfg!(target_arch = "x86_64")) {
    (false, _) => Some(NO_HOOKS.name),
    (true, false) => Some(NO_SYSTEM_CALL_TRAP.name),
    (true, true) => None,
};
const NO_LISTENER: &str = "each graceful stop was a kill, since no server has listened with `proofmark_sim::signal`";
/// The time after which a drifting clock has gained its first millisecond.
const FIRST_DRIFT_MS: u64 = 100;

#[cfg(test)]
mod tests {
    use super::{GAP_OF_PLATFORM, Support, of_machine};
    use crate::api::net::{TcpListener, TcpStream};
    use crate::campaign::cluster::Reply;
    use crate::campaign::simulation::Simulation;
    use proofmark_base::Verdict;
    use proofmark_scenario::{FaultKind, workload};
    use std::cell::Cell;
    use std::io;
    use std::time::Duration;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    thread_local! {
        /// The part that the reports on this thread take to be missing.
        pub(super) static MISSING: Cell<Option<Support>> = const { Cell::new(None) };
    }

    /// Serves a counter, which it keeps only in memory.
    async fn serve() -> io::Result<()> {
        let listener = TcpListener::bind("0.0.0.0:7000").await?;
        let mut count = 0;
        loop {
            let (mut stream, _) = listener.accept().await?;
            if let Ok(amount) = stream.read_i64().await {
                count += amount;
                _ = stream.write_i64(count).await;
            }
        }
    }

    /// Returns a test of the counter under one kind of fault. The counter survives a pause, but no kill.
    fn counter(fault: FaultKind) -> Simulation {
        let simulation = Simulation::new(|cluster| {
            cluster.server("counter", serve);
            let connect = async |_| Ok(());
            cluster.clients(2, workload::counter(), connect, async |(), request| {
                let mut stream = TcpStream::connect("counter:7000").await?;
                stream.write_i64(request.value.as_int().unwrap_or(0)).await?;
                Ok(Reply::ok(stream.read_i64().await?))
            });
        });
        simulation.faults([fault]).timeout(Duration::from_millis(40)).seeds(2).shrinking(false)
    }

    /// Requires that a simulation has only this gap, and passes if it accepts that.
    #[track_caller]
    fn has_gap(simulation: Simulation, name: &str, reason: &str) {
        let report = simulation.run();
        let text = report.to_string();
        assert_eq!(report.verdict(), Verdict::Incomplete, "{text}");
        assert!(text.contains(reason), "{text}");
        assert!(text.contains(&format!("\nIf this is intended, add `.accept([{name:?}])`.")), "{text}");

        let accepted = simulation.accept([name]).run();
        assert_eq!(accepted.verdict(), Verdict::Ok, "{accepted}");
        assert!(accepted.to_string().contains(&format!("\n  accepted: {reason}")), "{accepted}");
    }

    #[test]
    fn a_build_without_hooks_has_a_gap_that_hides_no_violation() {
        MISSING.set(Some(Support::Hooks));
        has_gap(counter(FaultKind::Pause), "no-hooks", "this build has no hooks");

        let broken = counter(FaultKind::Kill).run();
        assert_eq!(broken.verdict(), Verdict::Violated, "{broken}");
    }

    #[test]
    fn a_tokio_that_cannot_be_preempted_is_a_gap_unless_the_test_needs_no_preemption() {
        MISSING.set(Some(Support::Preemption));
        let simulation = counter(FaultKind::Pause).accept(GAP_OF_PLATFORM);
        has_gap(simulation.clone(), "no-preemption", "this version of tokio does not let the simulator preempt");

        let report = simulation.preemption(false).run();
        assert_eq!(report.verdict(), Verdict::Ok, "{report}");
    }

    #[test]
    fn a_machine_needs_the_hooks_and_the_trap() {
        assert_eq!(of_machine(false, || false).unwrap().name(), "no-hooks");
        assert_eq!(of_machine(true, || false).unwrap().name(), "no-system-call-trap");
        assert_eq!(of_machine(true, || true), None);
    }
}
