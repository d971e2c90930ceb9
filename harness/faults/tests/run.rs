//! Whole runs, of a server and a client in Python.

use proofmark_faults::{Error, Plan, Run, Test, Verdict, Watch};
use proofmark_history::{Limits, Outcome, RecordedHistory};
use proofmark_scenario::{Fault, FaultKind};
use std::cell::Cell;
use std::fs;
use std::path::Path;

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/system/set.toml");

fn test(variables: &[(&str, &str)]) -> Test {
    let variables: Vec<_> = variables.iter().map(|&(name, value)| (name.into(), value.into())).collect();
    Test::read(Path::new(FILE), &variables).unwrap()
}

/// Returns a plan with one fault of each kind, 100 ms apart.
fn plan(kinds: &[FaultKind]) -> Plan {
    let fault = |(&kind, start_ms): (&FaultKind, u64)| {
        let mut fault = Fault::new(kind, start_ms, start_ms + if kind.has_duration() { 200 } else { 0 });
        fault.hosts = vec![if kind == FaultKind::PauseClient { "client-1" } else { "n1" }.into()];
        fault.peers.extend(["client-0", "client-1"].map(String::from).into_iter().filter(|_| kind.is_of_network()));
        fault.name.extend((kind == FaultKind::Command).then_some("poison"));
        fault
    };
    Plan::new(SEED, 100 + 300 * kinds.len() as u64, kinds.iter().zip((100..).step_by(300)).map(fault).collect())
}

fn run(variables: &[(&str, &str)], kinds: &[FaultKind]) -> Result<Run, Error> {
    test(variables).run(&plan(kinds), &())
}

#[test]
fn a_correct_server_passes_and_its_saved_files_can_be_read() {
    let run = run(&[], &[FaultKind::PauseClient, FaultKind::Pause, FaultKind::Kill]).unwrap();
    assert_eq!(run.report.verdict(), Verdict::Ok, "{}", run.report);
    let parent = tempfile::tempdir().unwrap();
    let [first, second] = [(); 2].map(|()| run.save(parent.path(), "set").unwrap());
    assert_ne!(first, second);
    assert_eq!(test(&[]).read_plan(&first.join("plan.json")).unwrap(), run.plan);
    let text = fs::read_to_string(first.join("history.jsonl")).unwrap();
    let (history, _) = RecordedHistory::read(text.as_bytes(), &Limits::default()).unwrap();
    let printed = |history: &RecordedHistory| history.operations().iter().map(ToString::to_string).collect::<Vec<_>>();
    assert_eq!(printed(&history), printed(run.report.history()));
}

#[test]
fn a_lost_write_is_a_violation_whose_plan_shrinks_to_the_kill() {
    let test = test(&[("flaw", "forgets")]);
    let run = test.run(&plan(&[FaultKind::Pause, FaultKind::Kill]), &()).unwrap();
    assert_eq!(run.report.verdict(), Verdict::Violated, "{}", run.report);
    let first = run.report.history().operations().iter().find(|operation| operation.outcome() == Outcome::Ok);
    assert_eq!(first.unwrap().function(), "add");
    let shrunk = run.shrink(1, &(), |plan| test.run(plan, &()));
    assert_eq!(shrunk.plan.faults.iter().map(|fault| fault.kind).collect::<Vec<_>>(), [FaultKind::Kill]);
    assert_eq!(shrunk.report.verdict(), Verdict::Violated);
}

#[test]
fn a_client_that_hangs_or_crashes_leaves_its_outcome_unknown_and_is_replaced() {
    for flaw in ["hangs", "crashes"] {
        let run = run(&[("flaw", flaw), ("timeout", "1s")], &[FaultKind::Pause]).unwrap();
        assert_eq!(run.report.rule(), None, "{}", run.report);
        let history = run.report.history();
        let unknown = history.operations().iter().position(|operation| operation.outcome() == Outcome::Info).unwrap();
        let process = history.operations()[unknown].process();
        assert!(history.operations()[unknown + 1..].iter().all(|operation| operation.process() != process));
        assert!(history.processes().len() > 2);
    }
}

#[test]
fn a_client_that_breaks_the_protocol_is_an_error_and_no_verdict() {
    for (flaw, cause) in [("chatters", "has written `connected`, but it is no JSON"), ("floods", "more than 1 MiB")] {
        let error = run(&[("flaw", flaw)], &[]).err().unwrap().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_node_that_ends_by_itself_is_a_violation() {
    let report = run(&[], &[FaultKind::Command]).unwrap().report;
    assert_eq!(report.verdict(), Verdict::Violated, "{report}");
    assert!(report.to_string().contains("exit status: 3"), "{report}");
}

#[test]
fn a_function_that_never_succeeds_again_is_a_violation() {
    let report = run(&[("flaw", "read-only"), ("recovery", "1s")], &[FaultKind::Kill]).unwrap().report;
    assert_eq!(report.verdict(), Verdict::NotRecovered, "{report}");
    assert!(report.to_string().contains("succeeded within 1s of the last fault"), "{report}");
}

#[test]
fn a_node_that_cannot_start_is_an_error_with_its_log() {
    let text = fs::read_to_string(FILE).unwrap().replace(r#""set.py", "server""#, r#""missing.py", "server""#);
    let error = Test::parse(&text, Path::new(FILE), &[]).unwrap().run(&plan(&[]), &()).err().unwrap().to_string();
    assert!(error.starts_with("n1 has ended before the first fault") && error.contains("missing.py"), "{error}");
}

#[test]
fn an_interruption_ends_a_run_in_the_middle_of_a_fault() {
    struct AtFirstPause(Cell<bool>);
    impl Watch for AtFirstPause {
        fn is_interrupted(&self) -> bool {
            self.0.get()
        }

        fn progress(&self, text: &str) {
            self.0.set(self.0.get() || text.starts_with("pause"));
        }
    }
    let mut plan = plan(&[FaultKind::Pause]);
    (plan.faults[0].end_ms, plan.duration_ms) = (3_600_000, 3_600_000);
    let run = test(&[]).run(&plan, &AtFirstPause(Cell::new(false))).unwrap();
    assert_eq!(run.report.verdict(), Verdict::Interrupted, "{}", run.report);
}

#[test]
fn faults_of_the_network_reach_the_clients_in_both_networks() {
    for network in ["proxies", "namespaces"] {
        let report = run(&[("network", network)], &[FaultKind::Reset]).unwrap().report;
        assert_eq!(report.rule(), None, "{report}");
        let is_broken = report.history().operations().iter().any(|operation| operation.outcome() != Outcome::Ok);
        assert!(is_broken || report.to_string().contains("namespaces are not available"), "{report}");
    }
}

/// With this seed, the first request of each client is an `add`.
const SEED: u64 = 8;
