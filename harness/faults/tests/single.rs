//! Tests of a program that answers requests on its standard input, and that may lose its latest commits.

use crate::fixtures::parse;
use proofmark_faults::{Error, Plan, Report, Verdict};

/// Runs one fault of a kind. Each of the pauses around it waits for an update, however slow the machine is.
fn run(kind: &str, variables: &[(&str, &str)]) -> Result<Report, Error> {
    let fault = |index: u64| {
        let kind = if index == 4 { kind } else { "pause" };
        let start = 2 * index;
        format!(r#"{{"kind":"{kind}","start_ms":{start},"end_ms":{},"hosts":["n1"],"when_serving":true}}"#, start + 1)
    };
    let faults = (0..7).map(fault).collect::<Vec<_>>().join(",");
    let plan = Plan::from_json(&format!(r#"{{"version":3,"seed":1,"duration_ms":20,"faults":[{faults}]}}"#)).unwrap();
    Ok(parse(FILE, variables)?.run(&plan, &())?.report)
}

#[test]
fn a_node_is_asked_again_after_a_restart_and_a_late_answer_is_dropped() {
    needs_python!();
    let report = run("kill", &[("flaw", "late"), ("timeout", "100ms")]).unwrap();
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
    assert!(report.json()["errors"].to_string().contains("the node did not answer in time"), "{report}");
    assert!(report.page().contains("a banner, which is no answer"));
}

#[test]
fn a_malformed_answer_is_an_error() {
    needs_python!();
    let error = run("kill", &[("flaw", "repr")]).unwrap_err().to_string();
    assert!(error.contains("n1 has written `{'type'"), "{error}");
}

#[test]
fn an_exit_is_reported_with_its_cause() {
    needs_python!();
    let report = run("kill", &[("flaw", "exit")]).unwrap();
    assert!(report.rule() == Some("exit") && report.to_string().contains("n1: panic: no index"), "{report}");
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn only_the_named_faults_may_lose_commits_and_they_must_leave_a_prefix() {
    needs_python_and_ptrace!();
    for (kind, prefix_after, flaw, expected) in [
        ("crash", "none", "none", "lost-element"),
        ("crash", "crash", "none", "ok"),
        ("crash", "crash", "hole", "not-a-prefix"),
        ("crash", "crash", "empty", "vacuous"),
        ("kill", "crash", "empty", "lost-element"),
        ("kill", "kill", "hole", "not-a-prefix"),
    ] {
        let report = run(kind, &[("prefix_after", prefix_after), ("flaw", flaw)]).unwrap();
        assert_eq!(report.rule().unwrap_or(report.verdict().name()), expected, "{report}");
    }
}

#[test]
fn settings_that_cannot_work_are_refused() {
    for (old, new, prefix_after, cause) in [
        ("[client]", "[client]\ncount = 2", "none", "these clients do not take `count`"),
        ("[client]", "[observers]\n[client]", "none", "observers are processes"),
        ("[faults]", "[faults]\nkinds = ['partition']", "none", "`partition` has no target"),
        ("'set'\nlinearizable = true", "'lock'", "none", "needs clients that can be replaced"),
        ("'set'", "'counter'", "crash", "only the workload `set`"),
        ("count = 1", "count = 2", "crash", "only on one node"),
        ("true", "false", "crash", "allows no stale reads"),
    ] {
        let error = parse(&FILE.replacen(old, new, 1), &[("prefix_after", prefix_after)]).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

const FILE: &str = "
variables = { flaw = 'none', prefix_after = 'none', timeout = '20s' }

[nodes]
count = 1
start = ['python3', '-S', 'embedded.py', '{dir}/set', '{flaw}']
requests = 'stdin'

[client]
timeout = '{timeout}'

[workload]
name = 'set'
linearizable = true
prefix_after = '{prefix_after}'

[faults]
timeout = '5s'
quiet = '0s'
";
