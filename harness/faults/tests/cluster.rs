//! Runs with aimed faults, graceful stops, commands in the background, observers and the check of progress.

use crate::fixtures::{THREE, log, run_stretching, run_until_stalled, set};
use proofmark_faults::{Plan, Report, Test, Verdict};
use serde_json::json;

/// Returns the linearizable test with some texts replaced.
fn test(flaw: &str, changes: &[(&str, &str)]) -> Test {
    set(&[("flaw", flaw), ("linearizable", "true")], changes)
}

/// Returns a plan whose faults each have a kind, a start, an end, a host and further fields.
fn plan(faults: &[(&str, u64, u64, &str, &str)]) -> Plan {
    let duration_ms = 100 + faults.iter().map(|fault| fault.2).max().unwrap_or(0);
    let faults = faults.iter().map(|(kind, start, end, host, rest)| {
        format!(r#"{{"kind":"{kind}","start_ms":{start},"end_ms":{end},"hosts":["{host}"]{rest}}}"#)
    });
    let faults = faults.collect::<Vec<_>>().join(",");
    Plan::from_json(&format!(r#"{{"version":2,"seed":8,"duration_ms":{duration_ms},"faults":[{faults}]}}"#)).unwrap()
}

fn field_of_faults(report: &Report, field: &str) -> serde_json::Value {
    report.json()["faults"].as_array().unwrap().iter().map(|fault| fault[field].clone()).collect()
}

#[test]
fn a_fault_hits_the_leader_and_later_ones_keep_their_relation_to_it() {
    needs_python!();
    let aimed = plan(&[
        ("pause", 50, 100, "n1", r#","leader":"n1""#),
        ("pause", 150, 200, "n1", ""),
        ("pause", 250, 300, "n3", ""),
    ]);
    let error = test("none", &THREE).run(&aimed, &()).err().unwrap();
    assert!(error.to_string().ends_with("needs a command `role` in the test"), "{error}");
    let run = |role: &str| {
        let table =
            format!("[node.n3]\nrole = ['echo', '{role}']\n[node.n2]\nrole = ['echo', 'not the leader']\n[client]");
        test("none", &[THREE[0], THREE[1], ("[client]", &table)]).run(&aimed, &()).unwrap().report
    };
    let report = run("PRIMARY 7");
    assert_eq!(field_of_faults(&report, "hosts"), json!([["n3"], ["n3"], ["n1"]]), "{report}");
    assert_eq!(field_of_faults(&report, "leader"), json!(["n3", null, null]));
    let report = run("follower");
    assert_eq!(field_of_faults(&report, "hosts"), json!([["n1"], ["n1"], ["n3"]]));
    assert!(report.to_string().contains("hit random nodes. The command of n3 prints `follower`."), "{report}");
}

#[test]
fn a_line_of_a_log_triggers_a_fault_of_its_node_and_enters_the_saved_plan() {
    needs_python!();
    let with_step = |step| plan(&[("kill", 50, 100, "n2", ""), ("kill", 100, 150, "n3", step)]);
    // The faults wait for some timeouts, and a busy machine starts Python slowly.
    let changes = [THREE[0], THREE[1], (r#"timeout = "100ms""#, "timeout = '10s'")];
    let run = test("none", &changes).run(&with_step(r#","step":"process 1 has opened""#), &()).unwrap();
    assert_eq!(field_of_faults(&run.report, "hosts"), json!([["n2"], ["n2"]]), "{}", run.report);
    assert_eq!(log(&run, "n3").lines().count(), 1);
    // Any rare line will do, but the run may let some pass.
    let chatty = "start = ['sh', '-c', 'for i in a b c d e f; do for j in a b c d e f; do \
                  echo phase $i of $j; done; done; exec \"$@\"', 'sh', \"python3\"";
    let changes = [changes[0], changes[1], changes[2], (r#"start = ["python3""#, chatty)];
    let run = test("none", &changes).run(&with_step(r#","step":"*""#), &()).unwrap();
    assert!(run.plan.faults[1].step.starts_with("phase "), "{}", run.plan);
    assert_eq!(field_of_faults(&run.report, "hosts"), json!([["n2"], ["n2"]]), "{}", run.report);
}

#[test]
fn a_fault_whose_step_does_not_come_starts_without_it() {
    needs_python!();
    let test = test("none", &[("[faults]", "[faults]\nsteps = ['elected']")]);
    let plan = plan(&[("pause", 50, 100, "n1", r#","step":"*""#), ("pause", 150, 200, "n1", r#","step":"a typo""#)]);
    let report = test.run(&plan, &()).unwrap().report;
    assert_eq!(field_of_faults(&report, "had_effect"), json!([true, true]));
    assert!(report.to_string().contains("note: No node logged `a typo` within 400ms"), "{report}");
    assert!(report.to_string().contains("faults that met their step: 0 of 2"), "{report}");
}

#[test]
fn a_fault_can_wait_until_the_system_serves_again() {
    needs_python!();
    let slow = r#"start = ["sh", "-c", 'sleep 1; exec "$@"', "sh", "python3""#;
    let test = test("none", &[(r#"start = ["python3""#, slow), (r#"timeout = "100ms""#, "timeout = '10s'")]);
    let plan = plan(&[("kill", 50, 100, "n1", ""), ("pause", 150, 200, "n1", r#","when_serving":true"#)]);
    let faults = &test.run(&plan, &()).unwrap().report.json()["faults"];
    assert!(faults[1]["start_ms"].as_u64().unwrap() >= faults[0]["end_ms"].as_u64().unwrap() + 1_000, "{faults}");
}

#[test]
fn a_pause_can_hit_a_client_that_waits_for_an_answer() {
    needs_python!();
    let pause = |step| ("pause-client", 100, 200, "client-0", step);
    let plan = plan(&[("pause", 50, 1_500, "n1", ""), pause(r#","step":"*""#), pause(r#","step":"acquire""#)]);
    let report = test("none", &[]).run(&plan, &()).unwrap().report;
    assert_eq!(field_of_faults(&report, "had_effect"), json!([true, true, false]), "{report}");
}

#[test]
fn a_graceful_stop_waits_for_the_node_and_is_no_exit() {
    needs_python!();
    let test = test("needs-stop", &[]);
    let verdict = |kind| run_stretching(&test, plan(&[(kind, 300, 310, "n1", "")])).report.verdict();
    assert_eq!([verdict("graceful-stop"), verdict("kill")], [Verdict::Ok, Verdict::Violated]);
    let paused = plan(&[("pause", 250, 400, "n1", ""), ("graceful-stop", 300, 310, "n1", "")]);
    assert_eq!(run_stretching(&test, paused).report.verdict(), Verdict::Ok);
}

#[test]
fn a_node_that_does_not_stop_is_killed_and_the_report_says_why() {
    needs_python!();
    let test = test("none", &[("count = 1", "count = 1\nstop = ['false']")]);
    let report = test.run(&plan(&[("graceful-stop", 50, 100, "n1", "")]), &()).unwrap().report;
    assert_eq!(field_of_faults(&report, "kind"), json!(["graceful-stop", "kill"]));
    assert_eq!(field_of_faults(&report, "had_effect"), json!([false, true]));
    assert!(report.to_string().contains("its command `stop` still fails (exit status: 1)"), "{report}");
}

#[test]
fn an_upgrade_stops_a_node_with_its_command_and_replaces_its_start_for_good() {
    needs_python!();
    let keys = r#"count = 1
        stop = ["touch", "{dir}/poison"]
        upgrade = [
            "sh", "-c", 'rm -f "$1/poison"; echo new version; exec python3 -S set.py server "$0" "$1"',
            "{address}", "{dir}",
        ]
    "#;
    let plan = plan(&[("upgrade", 50, 100, "n1", ""), ("kill", 150, 200, "n1", r#","step":"has opened""#)]);
    let changes = [("count = 1", keys), (r#"timeout = "100ms""#, "timeout = '10s'")];
    let run = test("none", &changes).run(&plan, &()).unwrap();
    assert_eq!(run.report.rule(), None, "{}", run.report);
    let log = log(&run, "n1");
    assert!(log.contains("poisoned") && log.matches("new version").count() == 2, "{log}");
}

#[test]
fn a_command_in_the_background_is_repeated_while_the_plan_goes_on() {
    needs_python!();
    // The command succeeds only after the restart that follows it.
    let start = r#"start = ["sh", "-c", 'echo >> "$0/starts"; exec "$@"', "{dir}", "python3""#;
    let begin = r#"begin = ["sh", "-c", 'test $(wc -l < "$0/starts") = 2', "{dir}"]"#;
    let test = test("none", &[(r#"start = ["python3""#, start), (r#"begin = ["touch", "{dir}/poison"]"#, begin)]);
    let command = ("command", 50, 100, "n1", r#","name":"poison","background":true"#);
    let report = test.run(&plan(&[command, ("kill", 150, 200, "n1", "")]), &()).unwrap().report;
    assert_eq!(report.rule(), None, "{report}");
    let faults = &report.json()["faults"];
    assert!(faults[0]["had_effect"] == true && faults[0]["end_ms"].as_u64() > faults[1]["start_ms"].as_u64());
}

#[test]
fn a_follower_may_refuse_its_observers_but_not_lie_to_them() {
    needs_python!();
    let run = |flaw: &str| {
        let observers = format!(
            r#"[node.n2]
            env = {{ FLAW = "{flaw}" }}
            [observers]
            count = 1
            command = ["python3", "-S", "set.py", "client", "{{address}}", "{{shared}}"]
            [workload]"#
        );
        let test = test("none", &[("count = 1", "count = 2"), THREE[1], ("[workload]", &observers)]);
        run_stretching(&test, plan(&[("pause", 500, 550, "n1", "")])).report
    };
    let report = run("follows");
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
    assert!(report.to_string().contains("): not the leader"), "{report}");
    assert_eq!(report.history().operations().iter().filter(|operation| operation.is_final()).count(), 2);
    assert_eq!(run("none").verdict(), Verdict::Violated);
}

#[test]
fn a_majority_must_make_progress_while_a_node_is_down() {
    needs_python!();
    // The clients know all nodes, but the service depends on the first.
    let knows_all = ("count = 2\nenv = {", "count = 2\nenv = { NODES = '{addresses}',");
    let run = |node, limit: &str| {
        let rule = format!("[faults]\nprogress = '{limit}'");
        let test = test("clings", &[THREE[0], THREE[1], knows_all, ("[faults]", &rule)]);
        test.run(&plan(&[("kill", 100, 500, node, "")]), &()).unwrap()
    };
    // The wait ends with the first update, so a limit that outlasts a stall costs no time.
    let report = run("n2", "60s").report;
    assert_eq!((report.rule(), &report.json()["progress_checks"]), (None, &json!(1)), "{report}");
    let report = run_until_stalled(|limit| run("n1", limit), |run| run.report.rule().is_some()).report;
    assert_eq!((report.verdict(), report.rule()), (Verdict::NotRecovered, Some("progress")), "{report}");
}
