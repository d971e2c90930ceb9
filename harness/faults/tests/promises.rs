//! The gaps of a whole campaign. The tests choose the faults of each run, and so play the part of chance.

use crate::fixtures::{embedded, events, plan_of};
use proofmark_faults::internal::{Campaign, Event, Executor, Jobs};
use proofmark_faults::{Error, Plan, Run, Test, Watch};
use serde_json::json;

/// Gives the run of each seed the kind of fault at that index, and all further runs the last.
struct Chance<'a> {
    test: &'a Test,
    kinds: &'a [&'a str],
}

impl Watch for Chance<'_> {}

impl Executor for Chance<'_> {
    fn run(&self, plan: &Plan, watch: &dyn Watch) -> Result<Run, Error> {
        let kind = self.kinds[(plan.seed as usize).min(self.kinds.len() - 1)];
        // Each fault waits for updates, however slow the machine is.
        let faults = [60_000, 120_000].map(|start_ms| {
            json!({
                "kind": kind, "start_ms": start_ms, "end_ms": start_ms + 1, "hosts": ["n1"], "leader": "n1",
                "pace": {"ready": true, "start_after": 10},
            })
        });
        self.test.run(&plan_of(plan.seed, 120_001, &json!(faults)), watch)
    }
}

/// Asks for one run with kills and pauses. Returns the verdict of each run, and the last line of a refusal.
fn verdicts(role: &str, setting: &str, kinds: &[&str], accepted: &[&str]) -> Vec<String> {
    verdicts_of_plan(None, role, setting, kinds, accepted)
}

/// Like [`verdicts`], for a campaign that may take its promises from a written plan.
fn verdicts_of_plan(plan: Option<Plan>, role: &str, setting: &str, kinds: &[&str], accepted: &[&str]) -> Vec<String> {
    let nodes = format!("start = ['python3', '-S', 'embedded.py', '{{dir}}/set', 'none']\nrole = ['echo', '{role}']");
    let test = &embedded(&nodes, &format!("kinds = ['kill', 'pause']\n{setting}"), accepted);
    let campaign =
        Campaign { test, plan, first_seed: 0, max_runs: Some(1), time: None, jobs: Jobs::ONE, keeps_going: false };
    events(&campaign, &Chance { test, kinds }, |event| match event {
        Event::Judged { run, .. } => Some(run.report.verdict().name().to_owned()),
        Event::Refused { verdict, text } => Some(format!("{}: {}", verdict.name(), text.lines().last().unwrap())),
        Event::Failed(_, error) => panic!("{error}"),
        _ => None,
    })
}

#[test]
fn further_runs_close_a_gap() {
    needs_python!();
    assert_eq!(verdicts("leader", "", &["kill", "kill", "pause"], &[]), ["ok"; 3]);
}

#[test]
fn promises_that_no_run_keeps_fail_the_campaign() {
    needs_python!();
    let refusal = "vacuous: If this is intended, add \
                   `--accept ineffective-fault:pause --accept no-leader --accept unchecked-progress`.";
    assert_eq!(verdicts("follower", "progress = '10m'", &["kill"], &[]), ["ok", "ok", "ok", "ok", refusal]);
}

#[test]
fn an_accepted_gap_and_a_short_duration_get_no_further_run() {
    needs_python!();
    assert_eq!(verdicts("leader", "", &["kill"], &["ineffective-fault:pause"]), ["ok"]);
    assert_eq!(verdicts("leader", "duration = '1s'", &["kill"], &[]), ["ok"]);
}

#[test]
fn a_step_of_the_file_that_no_node_logs_fails_the_campaign() {
    needs_python!();
    let steps = "steps = ['a banner', 'a typo']";
    let refusal = "vacuous: If this is intended, add `--accept 'missed-step:a typo'`.";
    assert_eq!(verdicts("leader", steps, &["pause", "kill"], &[]), ["ok", "ok", "ok", "ok", refusal]);
    // The node logs its banner at each start, but only a restart comes after the first fault.
    assert_eq!(verdicts("leader", steps, &["pause", "kill"], &["ineffective-fault", "missed-step:a typo"]), ["ok"; 2]);
}

#[test]
fn a_written_plan_promises_the_steps_that_it_does_not_make_optional() {
    needs_python!();
    let verdicts = |pace: serde_json::Value| {
        let fault =
            json!({"kind": "kill", "start_ms": 0, "end_ms": 1, "hosts": ["n1"], "step": "a typo", "pace": pace});
        verdicts_of_plan(Some(plan_of(0, 1, &json!([fault]))), "follower", "", &["kill"], &[])
    };
    let refusal = "vacuous: If this is intended, add `--accept 'missed-step:a typo'`.";
    assert_eq!(verdicts(json!({})), ["ok", "ok", "ok", "ok", refusal]);
    assert_eq!(verdicts(json!({"step_within": 5})), ["ok"]);
}
