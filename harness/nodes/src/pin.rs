//! Saves a failure, and repeats it.
//!
//! The file is a counterexample of the kind `nodes`. The action of its first step is a [`Header`], and that of each other
//! step is a [`Numbered`] event, both as JSON. The recovery follows from the events, so it is not stored.

use crate::checker::{FailureKind, Purpose, model};
use crate::event::{Event, Numbered, RANDOM_LIMIT};
use crate::run::{Context, Failed, Job, Source};
use crate::shrink::{MAX_REPETITIONS, Shrunk};
use crate::test::Test;
use crate::world::Setup;
use crate::{Fault, report};
use proofmark_check::counterexample_file::{self, SCHEMA};
use proofmark_check::{Counterexample, Options, Step};
use proofmark_engine::internal::search::request;
use proofmark_engine::internal::store::{read_pin, save_pin};
use proofmark_vocabulary::Value;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

/// The conditions under which the events have failed.
#[derive(Serialize, Deserialize)]
struct Header {
    version: u32,
    nodes: usize,
    seed: u64,
    /// The names of the specifications, by the indices in the events.
    specifications: Vec<String>,
    /// The [features] of the test that the failure relies on.
    needs: Vec<String>,
    is_flaky: bool,
}

/// Saves a failure, and returns the lines about its file.
pub(crate) fn save(test: &Test, failed: &Failed, is_flaky: bool) -> String {
    let setup = failed.trace.setup;
    // Of the user's own rules, a failure needs only the one that it breaks. Any of them may panic or hang.
    let is_rule = matches!(failed.failure.kind, FailureKind::Safety | FailureKind::Liveness);
    let needs_rule = |name: &str| !is_rule || name == failed.failure.rule || name == model::RULE;
    let header = Header {
        version: VERSION,
        nodes: setup.servers,
        seed: setup.seed,
        specifications: test.specifications.iter().map(|specification| specification.name.clone()).collect(),
        needs: features(test, |fault| has_fault(failed, fault), needs_rule, failed.counts.stops > 0),
        is_flaky,
    };
    let steps = std::iter::once(step(&header)).chain(failed.events().iter().map(step)).collect();
    let found = Counterexample { steps, back_to: None, explanation: Some(failed.failure.headline()) };
    let (id, saved) = counterexample_file::keep(&request(KIND, &Options::default()), &failed.failure.rule, KIND, found);
    save_pin(&id, &saved)
}

/// Repeats a pin, and returns the report unless it passes.
pub(crate) fn replay(context: &Arc<Context>, file: &Path) -> Result<(), String> {
    let test = &context.test;
    let shown = file.display();
    let (header, mut events) = read(file).map_err(|error| format!("cannot use the pin {shown}: {error}"))?;
    let lacks = |missing: &str| {
        report::vacuous(&format!("the pin {shown} tests nothing: it needs {missing}\nRemove it, or pin a new failure."))
    };
    adapt(test, &header, &mut events).map_err(|missing| lacks(&missing))?;
    let mut may_lack_crash = !test.may_crash.is_empty() && events.iter().any(is_crash);

    let exact = Job::replay(Setup { servers: header.nodes, seed: header.seed }, &events).told();
    // After a change of the code, the messages that matter may be sent by other events.
    let loose = Job { source: Source::LooseTrace(events), ..exact.clone() };
    let runs = if header.is_flaky { MAX_REPETITIONS } else { 2 };
    for job in [exact, loose].into_iter().cycle().take(runs) {
        let run = context.perform_one(job);
        may_lack_crash &= run.counts.faults[Fault::Restart as usize] == 0;
        if let Some(failed) = run.failed
            && context.known(&failed.failure).is_none()
        {
            let shrunk = Shrunk { failed, is_flaky: header.is_flaky, is_cut_short: false };
            return Err(format!("{}\npinned in: {shown}", report::text(test, &shrunk)));
        }
    }

    if may_lack_crash { Err(lacks("a crash that `may_crash` allows")) } else { Ok(()) }
}

fn is_crash(numbered: &Numbered) -> bool {
    matches!(numbered.event, Event::Crash { .. } | Event::CrashInStep { .. })
}

fn step(content: &impl Serialize) -> Step {
    Step { action: serde_json::to_string(content).ok(), kind: None, state: Value::Record(BTreeMap::new()) }
}

fn has_fault(failed: &Failed, fault: Fault) -> bool {
    // A run that has not ended has no counts.
    failed.failure.kind == FailureKind::Hang
        || failed.counts.faults[fault as usize] > 0
        || (fault == Fault::Restart && failed.events().iter().any(is_crash))
}

/// Returns the names of the rules, and of the options that decide the effect of events.
/// Pins store them, so they must not change.
fn features(
    test: &Test,
    has_fault: impl Fn(Fault) -> bool,
    needs_rule: impl Fn(&str) -> bool,
    has_stops: bool,
) -> Vec<String> {
    let mut features = vec![format!("`Network::{:?}`", test.network), format!("`clients({})`", test.clients)];
    for fault in Fault::ALL {
        if test.allows(fault) && has_fault(fault) {
            features.push(format!("the fault `{fault:?}`"));
        }
    }
    if has_stops && test.tolerated_failures.is_some() {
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
    if test.log.catches_up_without_requests {
        features.push("`catches_up_without_requests`".to_owned());
    }
    features.push(if test.max_drift.is_some() { "`max_drift`" } else { "clocks without `max_drift`" }.to_owned());
    features
}

fn read(file: &Path) -> Result<(Header, Vec<Numbered>), String> {
    let saved = read_pin(file)?;
    if saved.kind != KIND {
        return Err("it is not a failure of a test of nodes".to_owned());
    }
    let mut actions = saved.steps.iter().map(|step| step.action.as_deref().unwrap_or_default());
    let header: Header = serde_json::from_str(actions.next().unwrap_or_default())
        .map_err(|error| format!("its first step is no header: {error}"))?;
    if saved.schema != SCHEMA || header.version != VERSION {
        return Err("it has another version of the format than this program reads".to_owned());
    }

    let mut events: Vec<Numbered> = Vec::new();
    for (index, action) in (1..).zip(actions) {
        let numbered: Numbered =
            serde_json::from_str(action).map_err(|error| format!("step {index} is no event: {error}"))?;
        let is_in_range = match numbered.event {
            Event::Request { specification, random, .. } => {
                specification < header.specifications.len() && random < RANDOM_LIMIT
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
    Ok((header, events))
}

/// Gives the requests the indices of this test's specifications, or returns what the test lacks.
fn adapt(test: &Test, header: &Header, events: &mut [Numbered]) -> Result<(), String> {
    if !test.sizes.contains(&header.nodes) {
        return Err(format!("{} in `sizes`", header.nodes));
    }
    let features = features(test, |_| true, |_| true, true);
    if let Some(missing) = header.needs.iter().find(|need| !features.contains(need)) {
        return Err(missing.clone());
    }
    let stops = events.iter().filter(|step| matches!(step.event, Event::Stop(node) if node < header.nodes)).count();
    if stops > test.max_stopped(header.nodes) {
        return Err(format!("`tolerated_failures` of {stops} for {} nodes", header.nodes));
    }

    for Numbered { event, .. } in events {
        if event.last_node() >= header.nodes + test.clients {
            return Err(format!("node {}", event.last_node()));
        }
        if let Event::Request { specification, .. } = event {
            let name = &header.specifications[*specification];
            let index = test.specifications.iter().position(|specification| specification.name == *name);
            *specification = index.ok_or_else(|| format!("`{name}`"))?;
        }
    }
    Ok(())
}

const KIND: &str = "nodes";
const VERSION: u32 = 1;
