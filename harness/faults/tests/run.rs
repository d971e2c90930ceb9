//! Whole runs, of a server and a client in Python.

use crate::fixtures::{SET, parse, run_stretching, set};
use proofmark_faults::internal::{Executor, Jobs, shrink};
use proofmark_faults::{Error, Plan, Run, Test, Verdict, Watch};
use proofmark_history::{Limits, Outcome, RecordedHistory};
use proofmark_scenario::{Fault, FaultKind};
use std::cell::RefCell;
use std::fs;
use std::path::Path;

/// Collects the progress of a run, and may interrupt it.
#[derive(Default)]
struct Observer {
    text: RefCell<String>,
    last_words: Option<&'static str>,
}

impl Observer {
    fn interrupting_at(words: &'static str) -> Self {
        Self { last_words: Some(words), ..Self::default() }
    }
}

impl Watch for Observer {
    fn is_interrupted(&self) -> bool {
        self.last_words.is_some_and(|words| self.text.borrow().contains(words))
    }

    fn progress(&self, text: &str) {
        self.text.borrow_mut().extend([text, "\n"]);
    }
}

/// Runs each candidate of a shrinker on one test.
struct Runs(Test);

impl Watch for Runs {}

impl Executor for Runs {
    fn run(&self, plan: &Plan, watch: &dyn Watch) -> Result<Run, Error> {
        self.0.run(plan, watch)
    }
}

fn test(variables: &[(&str, &str)]) -> Test {
    set(variables, &[])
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

/// Returns a plan with one fault, which lasts longer than any test.
fn endless(kind: FaultKind) -> Plan {
    let mut plan = plan(&[kind]);
    (plan.faults[0].end_ms, plan.duration_ms) = (600_000, 600_000);
    plan
}

fn run(variables: &[(&str, &str)], kinds: &[FaultKind]) -> Result<Run, Error> {
    test(variables).run(&plan(kinds), &())
}

#[test]
fn a_correct_server_passes_and_its_saved_files_can_be_read() {
    needs_python!();
    let run = run_stretching(&test(&[]), plan(&[FaultKind::PauseClient, FaultKind::Pause, FaultKind::Kill]));
    assert_eq!(run.report.verdict(), Verdict::Ok, "{}", run.report);
    let parent = tempfile::tempdir().unwrap();
    let [first, second] = [(); 2].map(|()| run.save(parent.path(), "set").unwrap());
    assert_ne!(first, second);
    assert_eq!(test(&[]).read_plan(&first.join("plan.json")).unwrap(), run.plan);
    let text = fs::read_to_string(first.join("history.jsonl")).unwrap();
    let (history, _) = RecordedHistory::read(text.as_bytes(), &Limits::default()).unwrap();
    let printed = |history: &RecordedHistory| history.operations().iter().map(ToString::to_string).collect::<Vec<_>>();
    assert_eq!(printed(&history), printed(run.report.history()));
    assert_eq!(history.operations().iter().filter(|operation| operation.is_final()).count(), 2);
    assert_eq!(fs::read_to_string(first.join("logs/n1.log")).unwrap().matches(" has opened its data\n").count(), 2);
    run.save_directories(&first).unwrap();
    assert_eq!(fs::read_to_string(first.join("nodes/n1/conf/name")).unwrap(), "n1\n1\n");
}

#[test]
fn a_lagging_replica_may_catch_up_in_a_test_without_faults() {
    needs_python!();
    let file = SET.replace("[faults]", "[faults]\nkinds = []");
    let (without_poison, _) = file.split_once("[fault.poison]").unwrap();
    let test = parse(without_poison, &[("flaw", "lags")]).unwrap();
    let report = run_stretching(&test, test.plan(SEED)).report;
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
}

#[test]
fn a_lost_write_is_a_violation_whose_plan_shrinks_to_the_kill() {
    needs_python!();
    let test = test(&[("flaw", "forgets"), ("linearizable", "true")]);
    let run = test.run(&plan(&[FaultKind::Pause, FaultKind::Kill]), &()).unwrap();
    assert_eq!(run.report.verdict(), Verdict::Violated, "{}", run.report);
    let shown = run.report.to_string();
    assert!(shown.contains(" (client-0 at n1), ok: ") || shown.contains(" (client-1 at n1), ok: "), "{shown}");
    let first = run.report.history().operations().iter().find(|operation| operation.outcome() == Outcome::Ok);
    assert_eq!(first.unwrap().function(), "add");
    let shrunk = shrink(run, 1, Jobs::ONE, &Runs(test));
    assert_eq!(shrunk.plan.faults.iter().map(|fault| fault.kind).collect::<Vec<_>>(), [FaultKind::Kill]);
    assert_eq!(shrunk.report.verdict(), Verdict::Violated);
}

#[test]
fn a_client_that_hangs_or_crashes_leaves_its_outcome_unknown_and_is_replaced() {
    needs_python!();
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
    needs_python!();
    for (flaw, cause) in [("chatters", "has written `connected`, but it is not a JSON"), ("floods", "more than 32 MiB")]
    {
        let error = run(&[("flaw", flaw)], &[]).err().unwrap().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_node_that_ends_by_itself_is_a_violation() {
    needs_python!();
    let report = run(&[], &[FaultKind::Command]).unwrap().report;
    assert_eq!(report.verdict(), Verdict::Violated, "{report}");
    assert!(report.to_string().contains("exit status: 3"), "{report}");
}

#[test]
fn a_function_that_never_succeeds_again_is_a_violation() {
    needs_python!();
    let report = run(&[("flaw", "read-only"), ("recovery", "1s")], &[FaultKind::Kill]).unwrap().report;
    assert_eq!(report.verdict(), Verdict::NotRecovered, "{report}");
    assert!(report.to_string().contains("failed for 1 s without faults"), "{report}");
}

#[cfg(target_os = "linux")]
#[test]
fn a_node_that_waits_for_a_processor_gets_more_time() {
    /// Starts a program that keeps the first processor busy for longer than the limit, and then removes a file.
    struct Rival<'a>(&'a Path, RefCell<Option<proofmark_faults::process::Process>>);

    impl Watch for Rival<'_> {
        fn progress(&self, text: &str) {
            if text == "waiting for the recovery" {
                let script = crate::fixtures::system("rival.py");
                let launch = proofmark_faults::process::Launch::new([Path::new("python3"), &script, self.0]);
                self.1.replace(Some(launch.spawn().unwrap()));
            }
        }
    }

    needs_python!();
    let load = tempfile::NamedTempFile::new().unwrap();
    let test = test(&[("flaw", &format!("yields:{}", load.path().display())), ("recovery", "2s")]);
    let report = test.run(&plan(&[FaultKind::Kill]), &Rival(load.path(), RefCell::default())).unwrap().report;
    assert_eq!(report.rule(), None, "{report}");
    assert!(report.to_string().contains(" s for a processor"), "{report}");
}

#[test]
fn a_node_that_cannot_start_is_an_error_with_its_log() {
    needs_python!();
    let error = set(&[], &[(r#""set.py", "server""#, r#""missing.py", "server""#)]).run(&plan(&[]), &()).err().unwrap();
    let shown = error.to_string();
    assert!(shown.starts_with("n1 has ended before the first fault") && shown.contains("missing.py"), "{error}");
    let parent = tempfile::tempdir().unwrap();
    let saved = error.save(parent.path(), "set", true).unwrap().unwrap();
    assert!(fs::read_to_string(saved.join("logs/n1.log")).unwrap().contains("missing.py"));
    assert!(saved.join("nodes/n1/conf/name").is_file());
}

#[test]
fn an_interruption_ends_a_run_in_the_middle_of_a_fault() {
    needs_python!();
    let run = test(&[]).run(&endless(FaultKind::Pause), &Observer::interrupting_at("pause of")).unwrap();
    assert_eq!(run.report.verdict(), Verdict::Interrupted, "{}", run.report);
}

#[test]
fn a_fault_of_the_user_is_undone_when_the_run_ends_early() {
    needs_python!();
    let directory = tempfile::tempdir().unwrap();
    let undone = directory.path().join("undone");
    let touching = set(&[], &[(r#""{undo}","#, &format!("'touch', '{}',", undone.display()))]);
    for (observer, verdict) in
        [(Observer::default(), Verdict::Violated), (Observer::interrupting_at("`poison` of"), Verdict::Interrupted)]
    {
        assert_eq!(touching.run(&endless(FaultKind::Command), &observer).unwrap().report.verdict(), verdict);
        fs::remove_file(&undone).unwrap();
    }
    let report = test(&[("undo", "false")]).run(&endless(FaultKind::Command), &()).unwrap().report;
    assert!(report.to_string().contains("note: The fault `poison` may not be undone"), "{report}");
}

#[test]
fn a_fault_within_a_kill_has_no_effect_unless_it_outlasts_it() {
    needs_python!();
    let mut plan = plan(&[FaultKind::Kill, FaultKind::Kill, FaultKind::Pause, FaultKind::Kill]);
    for (fault, times) in plan.faults.iter_mut().zip([(100, 400), (150, 400), (200, 300), (250, 500)]) {
        (fault.start_ms, fault.end_ms) = times;
    }
    let observer = Observer::default();
    let report = test(&[]).run(&plan, &observer).unwrap().report;
    let effects = [0, 1, 2, 3].map(|index| report.json()["faults"][index]["had_effect"] == true);
    assert_eq!(effects, [true, false, false, true], "{report}");
    assert!(report.to_string().contains("\n  no effect: pause of n1, at "), "{report}");
    assert_eq!(observer.text.borrow().matches("of n1 (no effect").count(), 2);
}

#[test]
fn a_client_that_clings_to_a_dead_connection_is_replaced() {
    needs_python!();
    let report = run(&[("flaw", "clings")], &[FaultKind::Kill]).unwrap().report;
    assert_eq!(report.rule(), None, "{report}");
}

#[test]
fn a_final_read_may_be_long_and_slower_than_the_timeout() {
    needs_python!();
    let report = run(&[("flaw", "dawdles"), ("timeout", "1s"), ("quiet", "500ms")], &[]).unwrap().report;
    assert_eq!(report.rule(), None, "{report}");
    let reads = &report.json()["functions"]["read"];
    assert!(reads["ok"].as_u64() >= Some(2) && reads["info"].as_u64() >= Some(2), "{report}");
}

#[test]
fn traces_have_the_order_of_their_nodes() {
    needs_python!();
    let nodes = SET.replace("count = 1", "names = ['z', 'a']");
    for (file, directories) in [("{dir}/trace", &["z", "a"][..]), ("{shared}/trace", &["shared.d"])] {
        let source = format!("{nodes}[trace]\nmodel = 'raft'\nfile = '{file}'\n");
        // The nodes have different sets, and only a linearizable test does not wait for them to converge.
        let test = parse(&source, &[("linearizable", "true")]).unwrap();
        let run = test.run(&plan(&[]), &()).unwrap();
        let names: Vec<_> = run.traces.iter().map(|path| path.parent().unwrap().file_name().unwrap()).collect();
        assert_eq!(names, directories);
    }
}

#[cfg(target_os = "linux")]
#[test]
fn without_namespaces_the_other_faults_are_used_and_the_first_line_names_the_rest() {
    needs_python!();
    if crate::surroundings::lacks_namespaces() {
        let (mut test, observer) = (test(&[("network", "namespaces")]), Observer::default());
        let report = test.run(&plan(&[FaultKind::Partition, FaultKind::Pause, FaultKind::Reset]), &observer);
        let shown = report.unwrap().report.to_string();
        assert!(shown.starts_with("incomplete: ") && shown.contains("--allow-missing-faults"), "{shown}");
        assert!(shown.lines().next().unwrap().ends_with(", but without partition, reset"), "{shown}");
        assert!(shown.contains("faults: 1, of which 1 had an effect"), "{shown}");
        assert!(shown.contains("(cannot create a ") || shown.contains("/dev/net/tun cannot be opened"), "{shown}");
        assert!(observer.text.borrow().starts_with("These faults are left out"));
        test.allow_missing_faults();
        assert_eq!(test.run(&plan(&[FaultKind::Partition]), &()).unwrap().report.verdict(), Verdict::Vacuous);
    }
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod with_machines {
    use super::{FaultKind, Verdict, plan, run, run_stretching, set};

    #[test]
    fn only_a_crash_shows_a_missing_sync_and_the_report_names_the_lost_bytes() {
        needs_python_and_ptrace!();
        let report = |flaw, kind| run(&[("flaw", flaw), ("linearizable", "true")], &[kind]).unwrap().report;
        assert_eq!(report("none", FaultKind::Crash).rule(), None);
        assert_eq!(report("never-syncs", FaultKind::Kill).rule(), None);
        let lost = report("never-syncs", FaultKind::Crash);
        assert_eq!(lost.verdict(), Verdict::Violated, "{lost}");
        assert!([lost.to_string(), lost.page()].iter().all(|it| it.contains("n1 lost the bytes 0..")), "{lost}");
    }

    #[test]
    fn a_run_that_cannot_have_these_faults_uses_the_others_and_says_why() {
        needs_python!();
        if crate::surroundings::is_after(&["TMPDIR=/dev/shm"], "true") {
            let shown = run(&[], &[FaultKind::Crash, FaultKind::Pause]).unwrap().report.to_string();
            assert!(shown.starts_with("incomplete: ") && shown.contains(", but without crash\n"), "{shown}");
            assert!(shown.contains("set TMPDIR") && shown.contains("faults: 1, of which 1 had"), "{shown}");
        }
    }

    #[test]
    fn a_node_may_end_or_stop_serving_when_its_disk_fails() {
        needs_python_and_ptrace!();
        let mut plan = plan(&[FaultKind::FailingDisk]);
        (plan.faults[0].end_ms, plan.duration_ms) = (1_500, 1_600);
        for (flaw, note) in [("none", "after a disk error"), ("stays-failed", "since its disk had failed")] {
            let report = run_stretching(&super::test(&[("flaw", flaw)]), plan.clone()).report;
            assert!(report.rule().is_none() && report.to_string().contains(note), "{report}");
        }
    }

    #[test]
    fn only_a_minority_is_damaged_and_the_run_goes_on_without_a_node_that_refuses_its_data() {
        needs_python_and_ptrace!();
        // All three nodes have their own sets, so the history is wrong whatever the faults do.
        let checks = ("[client]", "[node.n1]\nenv = { FLAW = 'checks' }\n[client]");
        let test = set(&[("linearizable", "true")], &[("count = 1", "count = 3"), ("100ms", "2s"), checks]);
        let mut plan = plan(&[FaultKind::Corruption; 3]);
        plan.faults[1].hosts = vec!["n2".to_owned()];
        plan.faults[2].hosts.push("n3".to_owned());
        let report = test.run(&plan, &()).unwrap().report;
        let json = report.json();
        let faults = [0, 1, 2, 3].map(|index| ["kind", "hosts"].map(|field| &json["faults"][index][field]));
        let expected = r#"[["corruption",["n1"]],["kill",["n2"]],["kill",["n1","n3"]],["corruption",["n1"]]]"#;
        assert_eq!(serde_json::to_string(&faults).unwrap(), expected);
        assert!(json["faults"][0]["losses"][0].as_str().unwrap().starts_with("on n1, "), "{json}");
        assert!(report.to_string().contains("with damaged data. The run went on without it."), "{report}");
        let rules: Vec<_> = json["findings"].as_array().unwrap().iter().map(|it| it["rule"].as_str()).collect();
        assert!(!rules.contains(&Some("exit")) && !rules.contains(&Some("recovery")), "{report}");
    }

    #[test]
    fn a_test_can_allow_fewer_damaged_nodes() {
        needs_python_and_ptrace!();
        let changes = [("count = 1", "count = 5"), ("100ms", "2s"), ("[faults]", "[faults]\nmost_damaged = 1")];
        let mut plan = plan(&[FaultKind::Corruption]);
        plan.faults[0].hosts = ["n1", "n2", "n3"].map(String::from).into();
        // The nodes have their own sets, so the verdict does not matter.
        let json = set(&[("recovery", "2s")], &changes).run(&plan, &()).unwrap().report.json();
        let corruption = &json["faults"][1];
        assert!(corruption["kind"] == "corruption" && corruption["hosts"].as_array().unwrap().len() == 1, "{json}");
    }
}

#[test]
fn faults_of_the_network_reach_the_clients_in_both_networks() {
    needs_python!();
    for network in ["proxies", "namespaces"] {
        let report = run(&[("network", network)], &[FaultKind::Reset]).unwrap().report;
        assert_eq!(report.rule(), None, "{report}");
        let is_broken = report.history().operations().iter().any(|operation| operation.outcome() != Outcome::Ok);
        assert!(is_broken || report.to_string().contains("These faults are left out"), "{report}");
    }
}

/// With this seed, the first request of each client is an `add`.
const SEED: u64 = 8;
