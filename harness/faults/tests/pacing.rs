//! Runs that are paced by events and checked as they go. Their plans would take hours at the pace of their times.

use crate::fixtures::{THREE, log, plan_of, run_until_stalled, set};
use proofmark_faults::{Plan, Run, SecondChance, Test, Verdict, Watch};
use proofmark_history::{Operation, Outcome};
use serde_json::{Value as Json, json};
use std::cell::RefCell;

const START: &str = r#"start = ["python3","#;
/// The changes that give the set two nodes, of which only the second has clients.
const TWO: [(&str, &str); 2] =
    [("count = 1", "count = 2"), (r#""client", "{address}""#, r#""client", "{n2.address}""#)];
const MINUTE_MS: u64 = 60_000;

/// Ends the faults once the progress has had some texts in their order.
struct EndAfter(RefCell<Vec<&'static str>>);

impl Watch for EndAfter {
    fn progress(&self, text: &str) {
        let mut awaited = self.0.borrow_mut();
        if awaited.first().is_some_and(|words| text.contains(words)) {
            awaited.remove(0);
        }
    }

    fn must_end_faults(&self) -> bool {
        self.0.borrow().is_empty()
    }
}

/// Gives a stalled cluster its second chance at once.
struct Alone;

impl Watch for Alone {
    fn ask_for_second_chance(&self, _rule: &'static str) -> SecondChance {
        SecondChance::Granted
    }
}

/// Returns the test with some texts replaced.
fn test(changes: &[(&str, &str)]) -> Test {
    // Syncs are slow on a busy disk, and no test here loses power.
    set(&[("flaw", "never-syncs")], changes)
}

/// Returns the beginning of a command `start` that runs a script before each restart.
fn before_restart(script: &str) -> String {
    format!(r#"start = ["sh", "-c", 'if [ -e "$0/set" ]; then {script}; fi; exec "$@"', "{{dir}}", "python3","#)
}

/// Returns a plan of short faults of `n1` with the same pace.
fn series(kind: &str, count: u64, gap_ms: u64, pace: &Json) -> Plan {
    let fault = |start_ms: u64| json!({"kind": kind, "start_ms": start_ms, "end_ms": start_ms + 1, "hosts": ["n1"], "pace": pace});
    plan_of(8, count * gap_ms + 1, &(1..=count).map(|number| fault(number * gap_ms)).collect())
}

fn endless(kind: &str) -> Plan {
    series(kind, 1_000, MINUTE_MS, &json!({"ready": true, "start_after": 3}))
}

fn count(run: &Run, is_wanted: impl Fn(&Operation) -> bool) -> usize {
    run.report.history().operations().iter().filter(|it| it.outcome() == Outcome::Ok && is_wanted(it)).count()
}

#[test]
fn a_fault_of_the_next_leader_waits_for_its_election() {
    needs_python!();
    // The third node leads from the third time that it is asked. The first fault asks it once.
    let roles = r#"[node.n2]
        role = ["sh", "-c", 'until [ -s "$0" ]; do sleep 0.01; done; echo leader', "{shared}/asked"]
        [node.n3]
        role = ["sh", "-c", 'echo >>"$0"; [ $(wc -l <"$0") -ge 3 ] && echo leader', "{shared}/asked"]
        [client]"#;
    let test = test(&[THREE[0], THREE[1], ("[client]", roles)]);
    let faults = json!([
        {"kind": "pause", "start_ms": 10, "end_ms": 400, "hosts": ["n2"], "leader": "n2", "pace": {"ready": true}},
        {"kind": "pause", "start_ms": 300, "end_ms": 450, "hosts": ["n1"], "leader": "n1"},
    ]);
    let report = test.run(&plan_of(8, 500, &faults), &()).unwrap().report;
    assert_eq!(report.json()["faults"][1]["leader"], "n3", "{report}");
}

#[test]
fn each_kill_waits_for_a_slow_restart() {
    needs_python!();
    let test = test(&[(START, &before_restart("sleep 0.2"))]);
    let run = test.run(&series("kill", 3, 2, &json!({"ready": true})), &()).unwrap();

    assert_eq!(log(&run, "n1").matches("has opened its data").count(), 4, "{}", run.report);
}

#[test]
fn a_run_in_which_no_restart_finishes_is_vacuous() {
    needs_python!();
    let start = before_restart("sleep 600");
    let test = test(&[(START, &start), TWO[0], TWO[1]]);
    let report = test.run(&series("kill", 55, 100, &json!({})), &()).unwrap().report;
    assert_eq!(report.verdict(), Verdict::Vacuous, "{report}");
    assert!(report.to_string().contains("No restarted node became ready"), "{report}");
}

#[test]
fn an_outage_lasts_for_its_updates() {
    needs_python!();
    let test = test(&[TWO[0], TWO[1], ("100ms", "1m")]);
    let mut plan = series("kill", 1, 1, &json!({"end_after": 150}));
    plan.duration_ms = 60 * MINUTE_MS;
    plan.faults[0].end_ms = plan.duration_ms;
    let run = test.run(&plan, &()).unwrap();
    assert_eq!(run.report.verdict(), Verdict::Ok, "{}", run.report);
    assert!(count(&run, |it| it.function() == "add") >= 150, "{}", run.report);
}

#[test]
fn a_deadline_ends_the_plan_and_is_not_saved() {
    needs_python!();
    let mut plan = endless("pause");
    plan.faults[0].pace.deadline_ms = 60 * MINUTE_MS;
    plan.faults[3].pace.deadline_ms = 1;
    let run = test(&[]).run(&plan, &()).unwrap();
    assert_eq!(run.report.verdict(), Verdict::Ok, "{}", run.report);
    assert_eq!(run.plan.faults, endless("pause").faults[..3]);
    assert_eq!(run.plan.duration_ms, run.plan.faults[2].end_ms);
}

#[test]
fn a_loss_ends_the_faults_and_is_confirmed_by_final_reads() {
    needs_python!();
    let test = set(&[("flaw", "forgets"), ("linearizable", "true")], &[]);
    let run = test.run(&endless("kill"), &()).unwrap();
    assert_eq!(run.report.rule(), Some("lost-element"), "{}", run.report);
    assert!(run.plan.faults.len() < 1_000);
    assert_eq!(count(&run, Operation::is_final), 2);
}

#[test]
fn a_certain_anomaly_ends_the_run_without_final_reads() {
    needs_python!();
    let test = test(&[(START, &before_restart(r#"echo -$$ >> "$0/set""#))]);
    let run = test.run(&endless("kill"), &()).unwrap();
    assert_eq!(run.report.verdict(), Verdict::Violated, "{}", run.report);
    assert_eq!(count(&run, Operation::is_final), 0);
}

#[test]
fn the_faults_resume_if_the_missing_updates_were_only_late() {
    needs_python!();
    let watch = EndAfter(vec!["the faults are suspended", "the faults resume", "pause of", "pause of"].into());
    let run = set(&[("flaw", "starves")], &[]).run(&endless("pause"), &watch).unwrap();
    assert_eq!(run.report.verdict(), Verdict::Ok, "{}", run.report);
    assert!(watch.must_end_faults());
    assert_eq!(count(&run, Operation::is_final), 2);
}

#[test]
fn a_stall_ends_the_faults_only_if_it_breaks_the_rule_of_progress() {
    needs_python!();
    let run = |known: &str, limit: &str| {
        let clients = format!("count = 2\nenv = {{ NODES = '{known}',");
        let test = test(&[
            ("count = 2\nenv = {", &clients),
            THREE[0],
            THREE[1],
            ("[faults]", &format!("[faults]\nprogress = '{limit}'")),
        ]);
        let mut plan = series("kill", 2, MINUTE_MS, &json!({"ready": true, "start_after": 5}));
        plan.faults[0].end_ms += 400;
        test.run(&plan, &Alone).unwrap()
    };

    let summary = |run: &Run| {
        let is_confirmed = run.report.to_string().contains("stuck for another");
        (run.plan.faults.len(), is_confirmed)
    };
    let unasked = run("", "1s");
    assert_eq!((unasked.report.rule(), summary(&unasked)), (None, (2, false)), "{}", unasked.report);
    // The rule alone is no evidence, since a slow restart of the node can break it too.
    let asked = run_until_stalled(|limit| run("{addresses}", limit), |run| summary(run) == (1, true));
    assert_eq!((asked.report.rule(), summary(&asked)), (Some("progress"), (1, true)), "{}", asked.report);
}
