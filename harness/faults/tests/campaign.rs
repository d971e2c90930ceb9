//! Campaigns with several clusters. The tests choose the flaw of each run, and so play the part of the load.

use crate::fixtures::{events, plan_of, set};
use proofmark_faults::internal::{Campaign, Event, Executor, Jobs, shrink};
use proofmark_faults::{Error, Plan, Run, SecondChance, Test, Watch};
use proofmark_scenario::FaultKind;
use serde_json::json;
use std::num::NonZero;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Barrier, Mutex};
use std::thread;
use std::time::Duration;
use tempfile::NamedTempFile;

/// Gives the runs these flaws in the order of their starts, and all further runs the last.
struct Script {
    flaws: &'static [&'static str],
    accepted: &'static [&'static str],
    /// The first two runs wait for each other.
    meeting: Barrier,
    running: AtomicUsize,
    /// The number of other runs at the start of each.
    others: Mutex<Vec<usize>>,
}

/// Ends the flaw of a server once it has missed the limit of its recovery.
struct Load<'a> {
    watch: &'a dyn Watch,
    file: Mutex<Option<NamedTempFile>>,
}

#[test]
fn a_cluster_that_stays_stuck_alone_is_reported_without_a_repetition() {
    needs_python!();
    for (flaws, events) in [(&["read-only", "none"], &["ok", "recovery"][..]), (&["read-only"; 2], &["recovery"])] {
        let script = Script::new(flaws);
        assert_eq!(script.events(|_| {}), events);
        assert_eq!(*script.others.lock().unwrap(), [0, 1]);
    }
}

#[test]
fn a_late_recovery_is_followed_by_the_final_reads() {
    needs_python!();
    assert_eq!(run_slowly("none", &plan(), &()).unwrap().report.rule(), Some("recovery"));
    assert_eq!(run_slowly("forgets", &plan(), &()).unwrap().report.rule(), Some("lost-element"));
}

#[test]
fn a_violation_that_does_not_repeat_alone_makes_the_campaign_incomplete() {
    needs_python!();
    let script = Script { accepted: &["unconfirmed-violation:exit"], ..Script::new(&[SLOW, "none"]) };
    let incomplete = "incomplete: If this is intended, add `--accept unconfirmed-violation:recovery`.";
    assert_eq!(script.events(|_| {}), ["ok", "ok", "ok", incomplete, "ok"]);
    assert_eq!(*script.others.lock().unwrap(), [0, 1, 0, 0, 0]);
}

#[test]
fn a_failure_that_repeats_alone_is_reported_once() {
    needs_python!();
    let script = Script { accepted: &["unconfirmed-violation"], ..Script::new(&[SLOW]) };
    assert_eq!(script.events(|_| {}), ["recovery"]);
    assert_eq!(*script.others.lock().unwrap(), [0, 1, 0]);
}

#[test]
fn a_failed_start_is_repeated_alone() {
    needs_python!();
    assert_eq!(Script::new(&[NO_START, "none"]).events(|_| {}), ["ok", "set aside: error", "ok"]);
    assert_eq!(Script::new(&[NO_START]).events(|_| {}), ["error"]);
}

#[test]
fn an_unconfirmed_violation_that_is_accepted_is_set_aside_however_often_it_occurs() {
    needs_python!();
    let flaws = &[SLOW, SLOW, "none", "none", "none", SLOW, "none"];
    let script = Script { accepted: &["unconfirmed-violation:recovery"], ..Script::new(flaws) };
    let mut events = script.events(|campaign| campaign.max_runs = Some(4));
    events.retain(|event| event != "ok");
    assert_eq!(events, ["set aside: incomplete"; 3]);
}

#[test]
fn an_anomaly_cancels_the_other_runs_and_is_not_repeated() {
    needs_python!();
    let script = Script::new(&[ENDLESS, "forgets"]);
    assert_eq!(script.events(|campaign| campaign.max_runs = None), ["lost-element"]);
    assert_eq!(script.others.lock().unwrap().len(), 2);
}

#[test]
fn a_campaign_that_keeps_going_reports_each_distinct_failure_once() {
    needs_python!();
    let mut events = Script::new(&["forgets", "checks", "forgets", "checks"]).events(|campaign| {
        campaign.keeps_going = true;
        campaign.max_runs = Some(4);
    });
    events.sort();
    assert_eq!(events, ["exit", "lost-element"]);
}

#[test]
fn a_run_that_outlasts_the_time_is_set_aside() {
    needs_python!();
    let mut events = Script::new(&[ENDLESS, "none"]).events(|campaign| campaign.time = Some(Duration::from_secs(4)));
    // On a slow machine, the other run needs longer too.
    events.retain(|event| event != "overtime");
    assert_eq!(events, ["set aside: incomplete", "ok"]);
}

#[test]
fn too_short_a_time_is_announced_before_the_only_run() {
    needs_python!();
    let script = Script { meeting: Barrier::new(1), ..Script::new(&["none"]) };
    assert_eq!(script.events(|campaign| campaign.time = Some(Duration::from_millis(1))), ["overtime", "ok"]);
}

#[test]
fn candidates_are_tried_side_by_side() {
    needs_python!();
    let run = test("checks").run(&plan(), &()).unwrap();
    let shrunk = shrink(run, 1, TWO, &Script::new(&["checks"]));
    assert_eq!(shrunk.plan.faults.iter().map(|fault| fault.kind).collect::<Vec<_>>(), [FaultKind::Kill]);
    assert_eq!(shrunk.report.rule(), Some("exit"));
}

impl Script {
    fn new(flaws: &'static [&'static str]) -> Self {
        Self { flaws, accepted: &[], meeting: Barrier::new(2), running: AtomicUsize::new(0), others: Mutex::default() }
    }

    /// Runs a campaign, by default of two runs at once, and returns a phrase for each event.
    fn events(&self, change: impl FnOnce(&mut Campaign<'_>)) -> Vec<String> {
        let mut accepting = test(self.flaws[0]);
        accepting.accept(self.accepted.iter().copied());
        let mut campaign = Campaign {
            test: &accepting,
            plan: Some(plan()),
            first_seed: 0,
            max_runs: Some(2),
            time: None,
            jobs: TWO,
            keeps_going: false,
        };
        change(&mut campaign);

        let events = events(&campaign, self, |event| {
            Some(match event {
                Event::Judged { run, .. } => outcome(run),
                Event::SetAside { result, .. } => format!("set aside: {}", result.map_or("error".to_owned(), outcome)),
                Event::Failed(..) => "error".to_owned(),
                Event::Overtime(_) => "overtime".to_owned(),
                Event::Note(text) | Event::Refused { text, .. } => text,
            })
        });
        assert_eq!(self.running.load(SeqCst), 0);
        events
    }
}

impl Watch for Script {}

impl Executor for Script {
    fn run(&self, plan: &Plan, watch: &dyn Watch) -> Result<Run, Error> {
        let mut others = self.others.lock().unwrap();
        let index = others.len();
        others.push(self.running.fetch_add(1, SeqCst));
        drop(others);
        if index < 2 {
            self.meeting.wait();
        }

        let flaw = self.flaws[index.min(self.flaws.len() - 1)];
        while flaw == ENDLESS && !watch.is_interrupted() {
            thread::sleep(Duration::from_millis(10));
        }
        let result = if flaw == SLOW { run_slowly("none", plan, watch) } else { test(flaw).run(plan, watch) };
        self.running.fetch_sub(1, SeqCst);
        result
    }
}

impl Watch for Load<'_> {
    fn is_interrupted(&self) -> bool {
        self.watch.is_interrupted()
    }

    fn faults_begin(&self) {
        self.watch.faults_begin();
    }

    fn ask_for_second_chance(&self, _rule: &'static str) -> SecondChance {
        self.file.lock().unwrap().take();
        // The campaign is not asked, so that the server has enough time on a busy machine too.
        SecondChance::Pending
    }
}

/// Returns the broken rule or the verdict, with the line that accepts the run's gaps if it has any.
#[expect(clippy::needless_pass_by_value, reason = "it maps results")]
fn outcome(run: Run) -> String {
    let word = run.report.rule().unwrap_or(run.report.verdict().name());
    let text = run.report.to_string();
    let acceptance = text.lines().find(|line| line.contains("--accept"));
    acceptance.map_or(word.to_owned(), |line| format!("{word}: {}", line.trim()))
}

fn run_slowly(flaw: &str, plan: &Plan, watch: &dyn Watch) -> Result<Run, Error> {
    let file = NamedTempFile::new().unwrap();
    let test = test(&format!("{flaw}:{}", file.path().display()));
    test.run(plan, &Load { watch, file: Mutex::new(Some(file)) })
}

fn test(flaw: &str) -> Test {
    let changes: &[_] = if flaw == NO_START { &[("grep", "false")] } else { &[] };
    let is_slow = flaw.contains(':');
    let recovery = if is_slow || flaw == "read-only" { "500ms" } else { "60s" };
    // With stale reads, only the final ones can show a loss.
    let linearizable = if is_slow { "false" } else { "true" };
    set(&[("flaw", flaw), ("linearizable", linearizable), ("recovery", recovery)], changes)
}

fn plan() -> Plan {
    // The kill waits for an update, since a run with only the successes of its recovery may be vacuous.
    let pause = json!({"kind": "pause", "start_ms": 0, "end_ms": 20, "hosts": ["n1"]});
    let kill = json!({"kind": "kill", "start_ms": 300, "end_ms": 320, "hosts": ["n1"], "when_serving": true});
    plan_of(8, 400, &json!([pause, kill]))
}

const TWO: Jobs = Jobs::Fixed(NonZero::new(2).unwrap());
/// Flaws of a run that the server does not know.
const NO_START: &str = "no-start";
const SLOW: &str = "slow";
const ENDLESS: &str = "endless";
