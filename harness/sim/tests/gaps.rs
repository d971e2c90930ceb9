//! A promise that the runs have not checked fails the test, unless further runs check it or the test accepts its gap.

use crate::{Reads, TIMEOUT, forever, passes, plan, sleep};
use proofmark_sim::fs::{File, blocking};
use proofmark_sim::history::CheckResult;
use proofmark_sim::{FaultKind, Reply, Simulation, Verdict, signal};
use std::io::{self, ErrorKind};
use tokio::io::AsyncWriteExt;

fn serving(main: impl AsyncFn() -> io::Result<()> + Copy + Send + Sync + 'static) -> Simulation {
    crate::serving(main).seeds(3)
}

fn idle() -> Simulation {
    serving(forever)
}

/// Requires that a simulation has only this gap, and passes if it accepts that.
#[track_caller]
pub(crate) fn has_gap(simulation: Simulation, verdict: Verdict, name: &str) {
    let report = simulation.run();
    let call = format!("\nIf this is intended, add `.accept([{name:?}])`.");
    assert!(report.verdict() == verdict && report.to_string().contains(&call), "{report}");

    let accepted = passes(&simulation.accept([name]));
    assert!(accepted.to_string().contains("\n  accepted: "), "{accepted}");
}

#[test]
fn all_faults_keeps_an_earlier_exclusion_unless_the_kind_is_named_again() {
    let has_crashes = |simulation: Simulation| simulation.all_faults().seeds(0).run().to_string().contains("crash");
    assert!(has_crashes(idle()));
    assert!(!has_crashes(idle().without([FaultKind::Crash])));
    assert!(has_crashes(idle().without([FaultKind::Crash]).faults([FaultKind::Crash])));
}

#[test]
fn a_later_list_of_faults_may_narrow_an_earlier_one_but_not_replace_it() {
    let swapped = idle().faults([FaultKind::Crash]).faults([FaultKind::Kill]);
    has_gap(swapped.clone(), Verdict::Vacuous, "replaced-fault:crash");
    _ = passes(&swapped.without([FaultKind::Crash]));
    _ = passes(&idle().faults([FaultKind::Kill, FaultKind::Crash]).faults([FaultKind::Kill]));
}

#[test]
fn a_pin_must_change_its_runs() {
    let pinned = |kind| {
        let pin = plan(7, &[(kind, 10, 20, r#""hosts":["a"]"#)]);
        idle().faults([FaultKind::Kill]).pin(&pin.to_json()).pin_seeds(4)
    };
    has_gap(pinned("full-disk"), Verdict::Vacuous, "vacuous-pin:7");
    _ = passes(&pinned("kill"));
}

#[test]
fn a_named_kind_of_fault_must_fire() {
    let kinds = [FaultKind::Kill, FaultKind::SlowDisk];
    has_gap(idle().faults(kinds), Verdict::Vacuous, "ineffective-fault:slow-disk");
    _ = passes(&serving(async || append(false).await).faults(kinds));
}

#[test]
fn a_named_graceful_stop_needs_a_listener() {
    has_gap(idle().faults([FaultKind::GracefulStop]), Verdict::Vacuous, "ineffective-fault:graceful-stop");
    _ = passes(&serving(async || signal::ctrl_c().await).faults([FaultKind::GracefulStop]));
}

#[test]
fn a_default_kind_without_an_occasion_is_only_counted() {
    let report = passes(&idle().seeds(20)).to_string();
    assert!(report.contains("runs: 20,") && report.contains("never fired: torn write, partition,"), "{report}");
}

#[test]
fn further_runs_inject_the_faults_that_the_seeds_have_missed() {
    use FaultKind::{Crash, DiscardingSync, FailingDisk, FullDisk, Kill, SlowDisk};
    for seed in 0..10 {
        let report = passes(&serving(async || append(false).await).seed(seed).seeds(1));
        for kind in [Crash, Kill, SlowDisk, FailingDisk, FullDisk, DiscardingSync] {
            assert!(report.fired(kind) > 0, "{report}");
        }
    }
}

#[test]
fn further_runs_reach_a_program_that_syncs_only_when_it_starts_or_stops() {
    let save = || {
        blocking::write("state", "text")?;
        blocking::File::open("state")?.sync_all()
    };
    let at_start = serving(async move || {
        save()?;
        forever().await
    });
    let at_stop = serving(async move || signal::ctrl_c().await.and_then(|()| save()));
    for simulation in [at_start, at_stop] {
        for seed in 0..3 {
            let report = passes(&simulation.clone().seed(seed));
            assert!(report.fired(FaultKind::DiscardingSync) > 0, "{report}");
        }
    }
}

#[test]
fn a_storage_that_asks_for_faults_gives_them_an_occasion() {
    let asking = serving(async || {
        loop {
            proofmark_sim::disk_fault(FaultKind::FullDisk);
            sleep(5).await;
        }
    });
    assert!(passes(&asking.seeds(1)).fired(FaultKind::FullDisk) > 0);
}

#[test]
fn a_further_run_finds_a_bug_and_its_plan_repeats_it() {
    let faulty = serving(async || append(true).await).seeds(1);
    assert_eq!(passes(&faulty.clone().accept(["ineffective-fault"])).fired(FaultKind::FullDisk), 0);

    let report = faulty.run();
    assert!(report.rule() == Some("panic") && report.to_string().contains("This run was added"), "{report}");
    assert_eq!(faulty.replay(report.plan().unwrap()).unwrap().rule(), Some("panic"));
}

#[test]
fn further_seeds_make_up_for_vacuous_ones_unless_nearly_all_are_vacuous() {
    let observing = |interval: u64| {
        let simulation = crate::simulate(move |cluster| {
            let is_blind = !cluster.seed().is_multiple_of(interval);
            let result = if is_blind { CheckResult::vacuous("It is blind.") } else { CheckResult::valid() };
            cluster.server("a", forever);
            cluster.clients(1, Reads(result), async |_| Ok(()), async |(), _| Ok(Reply::ok(0)));
        });
        simulation.timeout(TIMEOUT).faults([FaultKind::Kill]).seeds(12)
    };
    has_gap(observing(20), Verdict::Vacuous, "mostly-vacuous");
    assert!(passes(&observing(3)).to_string().contains("runs: 16, of which 10 vacuous"));

    // The runs of a pin do not stand in for the seeds.
    let pin = plan(0, &[("kill", 10, 20, r#""hosts":["a"]"#)]).to_json();
    has_gap(observing(u64::MAX).seed(1).pin(&pin).pin_seeds(0), Verdict::Vacuous, "mostly-vacuous");
}

#[test]
fn no_name_accepts_a_violation_or_a_test_without_any_effect() {
    let all = || proofmark_sim::internal::KINDS.iter().map(|kind| kind.name);
    let faulty = serving(async || append(true).await).faults([FaultKind::FullDisk]);
    assert_eq!(faulty.accept(all()).run().verdict(), Verdict::Violated);
    assert_eq!(idle().faults([FaultKind::FullDisk]).accept(all()).run().verdict(), Verdict::Vacuous);
    _ = passes(&idle().accept(all()).accept(["no-such-gap"]));
}

/// Appends to a file for ever, and syncs each change. With the bug, it panics if the disk is full.
async fn append(has_bug: bool) -> io::Result<()> {
    let mut file = File::create("log").await?;
    loop {
        file.write_all(b"entry").await?;
        let written = file.flush().await;
        assert!(!has_bug || !written.as_ref().is_err_and(|error| error.kind() == ErrorKind::StorageFull));
        written?;
        file.sync_all().await?;
        sleep(5).await;
    }
}
