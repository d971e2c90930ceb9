//! Saves a failure, and repeats it.
//!
//! The file is a counterexample of the kind `nodes`, whose steps are the lines of the report. Only its [`NodesRun`],
//! its flakiness and the name of its test are read again.

use crate::nodes::checker::{FailureKind, Purpose, model};
use crate::nodes::clock::MAX_START;
use crate::nodes::event::{Event, Numbered, RANDOM_LIMIT};
use crate::nodes::links::MAX_NODES;
use crate::nodes::run::{Context, Failed, Job, Source};
use crate::nodes::shrink::{MAX_REPETITIONS, Shrunk};
use crate::nodes::test::Test;
use crate::nodes::world::Setup;
use crate::nodes::{Coverage, Fault, page, report};
use proofmark_check::counterexample_file::{self, NodesRun, Run, Saved};
use proofmark_check::{Counterexample, Options, Step};
use proofmark_engine::internal::environment::{Environment, unusable_pin};
use proofmark_engine::internal::page::Files;
use proofmark_engine::internal::search::request;
use proofmark_engine::internal::store::read_pin;
use proofmark_vocabulary::Value;
use serde::Deserialize;
use serde_json::json;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// A pin whose runs have passed.
struct Passed {
    coverage: Coverage,
    was_flaky: bool,
}

/// The reason why a pin does not pass.
enum Refusal {
    /// The report of its failure.
    Fails(String),
    /// A clause about its content.
    Malformed(String),
    /// The part of a test that it needs, and that this one lacks.
    Needs(String),
}

/// Saves a failure and its page.
pub(crate) fn save(test: &Test, shrunk: &Shrunk) -> Files {
    let failed = &shrunk.failed;
    let setup = failed.trace.setup;
    let nodes = NodesRun {
        servers: setup.servers,
        seed: setup.seed,
        clocks: setup.clocks[..setup.servers + test.clients].to_vec(),
        specifications: test.specifications.iter().map(|specification| specification.name.clone()).collect(),
        needs: features(test, Some(failed)),
        events: failed.events().iter().map(|event| json!(event)).collect(),
    };
    let run = Run { test: test.name.clone(), is_flaky: shrunk.is_flaky, nodes: Some(nodes), ..Run::default() };

    // The ID depends on the test and the run, and not on its wording.
    let rule = &failed.failure.rule;
    let identity = format!("{rule} {}", serde_json::to_string(&run).unwrap_or_default());
    let found = Counterexample { steps: Vec::new(), back_to: None, explanation: Some(failed.failure.headline()) };
    let request = request(KIND, &Options::default());
    let id = counterexample_file::id(&request, &identity, &found);
    let (_, saved) = counterexample_file::keep(&request, rule, KIND, found);
    let saved = Saved { steps: readable_steps(failed), ..saved.with_run(run) };
    page::of(test, shrunk).save(&id, &saved)
}

/// Repeats a pin of the test, and returns the report unless it passes.
pub(crate) fn replay_file(context: &Arc<Context>, file: &Path) -> Result<(), String> {
    let shown = file.display();
    let result = read_pin(file).map_err(Refusal::Malformed).and_then(|saved| replay(context, file, &saved));
    result.map(drop).map_err(|refusal| match refusal {
        Refusal::Fails(report) => report,
        Refusal::Malformed(why) => format!("cannot use the pin {shown}: {why}"),
        Refusal::Needs(part) => report::vacuous(&format!(
            "the pin {shown} tests nothing: it needs {part}\nRemove it, or pin a new failure."
        )),
    })
}

/// Repeats the pin that the environment names, if it fits. Returns its coverage if the test ends there, or the report of
/// its failure.
pub(crate) fn replay_requested(context: &Arc<Context>, environment: &Environment) -> Result<Option<Coverage>, String> {
    let Some(pin) = environment.pin_if(|saved| saved.kind == KIND) else { return Ok(None) };
    match replay(context, &pin.file, &pin.saved) {
        Ok(Passed { was_flaky: true, .. }) => {
            pin.did_not_recur();
            Ok(None)
        }
        Ok(Passed { coverage, .. }) => {
            Ok(if pin.passes_in(context.test.name.as_deref()) { Some(coverage) } else { None })
        }
        Err(Refusal::Fails(report)) => Err(report),
        Err(Refusal::Malformed(why)) => Err(unusable_pin(&pin.file, &why)),
        Err(Refusal::Needs(part)) => {
            pin.does_not_fit(&format!("it needs {part}"));
            Ok(None)
        }
    }
}

fn replay(context: &Arc<Context>, file: &Path, saved: &Saved) -> Result<Passed, Refusal> {
    let test = &context.test;
    let (stored, mut events) = read(saved).map_err(Refusal::Malformed)?;
    let is_flaky = saved.run.is_flaky;
    adapt(test, stored, &mut events).map_err(Refusal::Needs)?;
    let mut may_lack_crash = !test.may_crash.is_empty() && events.iter().any(is_crash);
    let is_restricted = test.may_stay_down.is_some() || !test.may_crash.is_empty();
    let mut lacks_stop = is_restricted && events.iter().any(|numbered| matches!(numbered.event, Event::Stop(_)));

    let mut setup = Setup::new(stored.servers, stored.seed);
    setup.clocks[..stored.clocks.len()].copy_from_slice(&stored.clocks);
    let exact = Job::replay(setup, &events).told();
    // After a change of the code, the messages that matter may be sent by other events.
    let loose = Job { source: Source::LooseTrace(events), ..exact.clone() };
    let runs = if is_flaky { MAX_REPETITIONS } else { 2 };
    let mut coverage = Coverage::default();
    for job in [exact, loose].into_iter().cycle().take(runs) {
        let run = context.perform_one(job);
        coverage.runs += 1;
        coverage.steps += run.counts.inputs;
        coverage.decisions += run.decisions as u64;
        may_lack_crash &= run.counts.faults[Fault::Restart as usize] == 0;
        lacks_stop &= run.counts.stops == 0;
        if let Some(failed) = run.failed
            && context.known(&failed.failure).is_none()
        {
            if failed.failure.kind == FailureKind::Memory {
                return Err(Refusal::Fails(report::out_of_memory(&failed.failure)));
            }
            let shrunk = Shrunk { failed, is_flaky, is_cut_short: false };
            context.print_output(&shrunk);
            let lines = page::of(test, &shrunk).save_for_pin(file).lines;
            return Err(Refusal::Fails(format!("{}\n{lines}", report::text(test, &shrunk))));
        }
    }

    if may_lack_crash {
        return Err(Refusal::Needs("a crash that `may_crash` allows".to_owned()));
    }
    if lacks_stop {
        return Err(Refusal::Needs("a permanent crash that `may_stay_down` and `may_crash` allow".to_owned()));
    }
    Ok(Passed { coverage, was_flaky: is_flaky })
}

fn is_crash(numbered: &Numbered) -> bool {
    matches!(numbered.event, Event::Crash { .. } | Event::CrashInStep { .. })
}

/// Returns the steps for a program that shows the file without the test.
fn readable_steps(failed: &Failed) -> Vec<Step> {
    let told = failed.story();
    let omitted = page::omitted(failed, &told);
    let mut steps = Vec::new();
    for (index, entry) in told.entries.iter().enumerate() {
        if !omitted.contains(&index) {
            let event = if index == 0 { "the nodes start" } else { &entry.text };
            let results = entry.results.iter().map(String::as_str);
            steps.push(step(std::iter::once(event).chain(results).collect::<Vec<_>>().join(" => ")));
        } else if index == omitted.start {
            steps.push(step(page::gap(&omitted)));
        }
    }
    steps
}

fn step(action: String) -> Step {
    Step { action: Some(action), kind: None, state: Value::Record(BTreeMap::new()) }
}

fn has_fault(failed: &Failed, fault: Fault) -> bool {
    // A run that has not ended has no counts.
    failed.failure.kind == FailureKind::Hang
        || failed.counts.faults[fault as usize] > 0
        || (fault == Fault::Restart && failed.events().iter().any(is_crash))
}

/// Returns the names of the rules, and of the options that decide the effect of events: those that a failure relies on,
/// or else all. Pins store them, so they must not change.
fn features(test: &Test, failed: Option<&Failed>) -> Vec<String> {
    // Of the user's own rules, a failure needs only the one that it breaks. Any of them may panic or hang.
    let broken_rule = failed
        .filter(|failed| matches!(failed.failure.kind, FailureKind::Safety | FailureKind::Liveness))
        .map(|failed| &failed.failure.rule);
    let needs_rule = |name: &str| name == model::RULE || broken_rule.is_none_or(|broken| name == broken);
    let has_stops = failed.is_none_or(|failed| failed.counts.stops > 0);

    let mut features = vec![format!("`Network::{:?}`", test.network), format!("`clients({})`", test.clients)];
    for fault in Fault::ALL {
        if test.allows(fault) && failed.is_none_or(|failed| has_fault(failed, fault)) {
            features.push(format!("the fault `{fault:?}`"));
        }
    }
    // This name stands for each way of letting nodes stay down.
    if has_stops && (test.states_failures() || test.promises_stops()) {
        features.push("`tolerated_failures`".to_owned());
    }
    for specification in &test.specifications {
        let is_needed = match specification.purpose {
            Purpose::Decisions | Purpose::Reads | Purpose::Leaders => true,
            Purpose::Rule => needs_rule(&specification.name),
            Purpose::Call | Purpose::Witness => false,
        };
        if is_needed {
            features.push(format!("`{}`", specification.name));
        }
    }
    if test.log.is_at_most_once {
        features.push("`at_most_once`".to_owned());
    }
    if test.log.must_catch_up_when_idle() && failed.is_none_or(|failed| failed.failure.is_lag_when_idle) {
        features.push("`catches_up_without_requests`".to_owned());
    }
    features.push(if test.max_drift.is_some() { "`max_drift`" } else { "clocks without `max_drift`" }.to_owned());
    features
}

fn read(saved: &Saved) -> Result<(&NodesRun, Vec<Numbered>), String> {
    let stored = saved.run.nodes.as_ref().ok_or("it is not a failure of a `Nodes` test")?;
    if stored.clocks.len() > MAX_NODES || stored.clocks.iter().any(|&time| time > MAX_START) {
        return Err("its clocks are out of range".to_owned());
    }

    let mut events: Vec<Numbered> = Vec::new();
    for (index, event) in (1..).zip(&stored.events) {
        let numbered =
            Numbered::deserialize(event).map_err(|error| format!("step {index} is not an event: {error}"))?;
        let is_in_range = match numbered.event {
            Event::Request { specification, random, .. } => {
                specification < stored.specifications.len() && random < RANDOM_LIMIT
            }
            Event::Crash { random, .. } | Event::CrashInStep { random, .. } => random < RANDOM_LIMIT,
            _ => true,
        };
        let previous = events.last().map_or(0, |last| last.number);
        if !is_in_range || numbered.number <= previous || numbered.number > u32::MAX / 2 {
            return Err(format!("step {index} has a number that is out of range or out of order"));
        }
        events.push(numbered);
    }
    Ok((stored, events))
}

/// Gives the requests the indices of this test's specifications, or returns what the test lacks.
fn adapt(test: &Test, stored: &NodesRun, events: &mut [Numbered]) -> Result<(), String> {
    if !test.sizes.contains(&stored.servers) {
        return Err(format!("{} in `sizes`", stored.servers));
    }
    let features = features(test, None);
    if let Some(missing) = stored.needs.iter().find(|need| !features.contains(need)) {
        return Err(missing.clone());
    }
    let latest = stored.clocks.iter().copied().max().unwrap_or(0);
    if test.max_offset.is_some_and(|bound| latest > bound) {
        return Err(format!("a `max_offset` of {:?}", Duration::from_nanos(latest)));
    }

    let mut stopped = 0_usize;
    let mut stops = 0;
    for step in &*events {
        match step.event {
            Event::Stop(node) if node < stored.servers => stopped += 1,
            Event::Recall(node) if node < stored.servers => stopped = stopped.saturating_sub(1),
            _ => {}
        }
        stops = stops.max(stopped);
    }
    if stops > test.max_stopped(stored.servers) {
        return Err(format!("`tolerated_failures` of {stops} for {} nodes", stored.servers));
    }

    for Numbered { event, .. } in events {
        if event.last_node() >= stored.servers + test.clients {
            return Err(format!("node {}", event.last_node()));
        }
        if let Event::Request { specification, .. } = event {
            let name = &stored.specifications[*specification];
            let index = test.specifications.iter().position(|specification| specification.name == *name);
            *specification = index.ok_or_else(|| format!("`{name}`"))?;
        }
    }
    Ok(())
}

const KIND: &str = "nodes";
