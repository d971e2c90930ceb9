//! Repeats a saved failure.

use super::Link;
use super::context::{Context, Invariants};
use super::divergence::{Divergence, KIND};
use super::experiments::scheduling;
use super::generator::{self, Origin, Wanted};
use super::graph::{Graph, Growth};
use super::job::{Job, Mode};
use super::outcome::{self, Outcome};
use super::plan::Plan;
use super::record::{Pace, Record};
use super::shrink::run_alone;
use super::transcript::{Rule, Transcript};
use crate::report::gaps::{Gap, partial_pin};
use crate::report::store::read_pin;
use proofmark_base::Verdict;
use proofmark_check::counterexample_file::Saved;
use proofmark_check::internal::{MemoryLimit, debug_line};
use proofmark_check::{AnyAction, Watch, state_text};
use proofmark_vocabulary::{Describe, Model};
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

/// The result of repeating a saved failure.
#[derive(Clone, Debug)]
pub enum Replay {
    /// All steps pass, or all before one that the model now disables.
    Passes {
        /// The steps.
        transcript: Transcript,
        /// Whether the failure did not always repeat when it was saved, so that the bug may remain.
        was_flaky: bool,
        /// A clause about the step that the model now disables, if there is one.
        disabled: Option<String>,
        /// The requests.
        path: outcome::Path,
    },
    /// A step fails, not necessarily as it did before. With [`Rule::Undecided`], it cannot be judged.
    Fails(Box<Divergence>),
    /// The steps no longer fit the model or the driver, for this reason. The bug may remain.
    Stale(String),
    /// The user has stopped it.
    Interrupted,
}

/// Repeats a pinned failure, and returns an outcome unless it passes. Then it is added to `paths`, and to `gaps` if
/// it was replayed only in part.
pub(super) fn judge(
    link: &Link,
    file: &Path,
    paths: &mut Vec<outcome::Path>,
    gaps: &mut Vec<Gap>,
    watch: &dyn Watch,
) -> Result<Option<Outcome>, String> {
    let replayed = read_pin(file).and_then(|saved| replay(link, &saved, watch));
    Ok(match replayed.map_err(|error| format!("cannot use the pin {}: {error}", file.display()))? {
        Replay::Passes { path, disabled, .. } => {
            if let Some(clause) = disabled {
                gaps.push(partial_pin(file, &clause));
            }
            paths.push(path);
            None
        }
        Replay::Fails(divergence) => Some(Outcome::of(Divergence { pinned_in: Some(file.to_owned()), ..*divergence })),
        Replay::Stale(reason) => {
            let reason =
                format!("the pin {} tests nothing: {reason}\nRemove it, or pin a new failure.", file.display());
            Some(Outcome::new(Verdict::Vacuous, reason))
        }
        Replay::Interrupted => Some(Outcome::new(Verdict::Incomplete, "it was interrupted")),
    })
}

pub(super) fn replay(link: &Link, saved: &Saved, watch: &dyn Watch) -> Result<Replay, String> {
    if saved.kind != KIND {
        return Err("it is a counterexample of a model, not a failure of the code".to_owned());
    }
    let (first, rest) = saved.steps.split_first().ok_or("it has no steps")?;
    let script: Option<Vec<_>> = rest.iter().map(|step| step.action.clone()).collect();
    let script = script.ok_or("one of its steps has no action")?;
    let mut origins = saved.run.origins.clone();
    if !origins.is_empty() {
        if link.roles.generator.is_none() {
            return Ok(Replay::Stale("its actions are generated, but the driver has no `generate`".to_owned()));
        }
        // The texts decide, so a user may add or remove steps.
        origins.resize(script.len(), Origin::default());
    }

    // With a single initial state, a pin survives a change of the model's variables.
    let graph = Graph::new(&link.model, &link.roles)?;
    let is_saved = |state: &u32| state_text::alike(&link.model.value(graph.state(*state)), &first.state);
    let Some(initial) = (0..graph.initial).find(|state| graph.initial == 1 || is_saved(state)) else {
        return Ok(Replay::Stale("the model no longer has its initial state".to_owned()));
    };

    let context = link.context(graph, Invariants::InAllRuns);
    let job = context.job(initial, Plan::of_script(&script, &origins), 0, Mode::Detailed);
    let mut farthest = Record::default();
    // A failure of crash points needs its faults, so more runs without them would not bring it back.
    let was_flaky = saved.run.is_flaky && saved.run.crash_points.is_none();
    let tries = if was_flaky || !link.roles.is_deterministic() { TRIES } else { 1 };
    for _ in 0..tries {
        let Some(record) = run_at_each_pace(link, &context, &job, watch) else {
            return Ok(Replay::Interrupted);
        };
        if record.cause.is_some() {
            return Ok(Replay::Fails(Box::new(Divergence::new(&context.graph, &context.code, &record))));
        }
        if record.requests.len() >= farthest.requests.len() {
            farthest = record;
        }
        if farthest.requests.len() == script.len() && !was_flaky {
            break;
        }
    }

    let done = farthest.requests.len();
    let mut disabled = None;
    if done < script.len() {
        let reason = match origins.get(done) {
            Some(origin) => staleness_of_generated(&context.graph, saved, &script, origin, &farthest),
            None => staleness(&context, &link.max_memory(), saved, &script, &farthest, watch),
        };
        if watch.interrupted() {
            return Ok(Replay::Interrupted);
        }
        if let Some(reason) = reason {
            return Ok(Replay::Stale(reason));
        }
        disabled = Some(format!("the model now disables step {}, {}", done + 1, script[done]));
    }

    let transcript = Transcript::new(&context.graph, &farthest, farthest.tip);
    let initial = context.graph.state(initial).clone();
    let path = outcome::Path { initial, actions: farthest.requests, is_pinned: true };
    Ok(Replay::Passes { transcript, was_flaky, disabled, path })
}

/// Performs a run at each pace, since a file has none. Returns the one that fails, or else the longer one.
fn run_at_each_pace(link: &Link, context: &Arc<Context>, job: &Job, watch: &dyn Watch) -> Option<Record> {
    let run = |pace| run_alone(context, Job { pace, ..job.clone() }, context.options.step_timeout, watch);
    let yielding = run(Pace::Yielding)?;
    if scheduling::adapt_to(link, context, &yielding, watch) {
        return run(Pace::Hurried);
    }
    if yielding.cause.is_some() || !context.can_hurry() {
        return Some(yielding);
    }
    let hurried = run(Pace::Hurried)?;
    Some(if hurried.cause.is_some() || hurried.requests.len() > yielding.requests.len() { hurried } else { yielding })
}

/// Returns why a partly replayed pin is stale, or `None` if a guard of the model now rules its failure out.
fn staleness(
    context: &Context,
    max_memory: &MemoryLimit,
    saved: &Saved,
    script: &[String],
    record: &Record,
    watch: &dyn Watch,
) -> Option<String> {
    let done = record.requests.len();
    let reason = |index: usize, clause| format!("its step {}, {}, {clause}", index + 1, script[index]);

    // Many models list only the enabled actions, so other states must show whether an action still exists.
    let start = &context.graph;
    let mut graph = start.starting_at(start.states().to_vec(), Growth::WHOLE);
    graph.explore(context.options.graph_limit(), max_memory, watch);
    let actions: HashMap<_, _> = graph.action_ids().map(|id| (debug_line(graph.action(id)), id)).collect();
    if let Some(index) = (done..script.len()).find(|&index| !actions.contains_key(&script[index])) {
        let clause = if graph.is_whole() {
            "is no longer an action of the model"
        } else {
            "is not an action in the part of the model that was searched"
        };
        return Some(reason(index, clause));
    }

    let action = actions[&script[done]];
    // A forbidden action was disabled all along, and is only no longer tried.
    let was_forbidden = done + 1 == script.len() && saved.property == Rule::Refusal.name();
    if was_forbidden || !graph.usage(action).is_requested || !is_disabled_after(start, record, graph.action(action)) {
        return Some(reason(done, "can no longer be requested"));
    }
    None
}

/// Like [`staleness`], for generated actions. The origin is that of the first step that the run has not taken.
fn staleness_of_generated(
    graph: &Graph,
    saved: &Saved,
    script: &[String],
    origin: &Origin,
    record: &Record,
) -> Option<String> {
    let Graph { model, roles, .. } = graph;
    let done = record.requests.len();
    let reason = |clause| Some(format!("its step {}, {}, {clause}", done + 1, script[done]));

    let state = record.state_after(model, graph.state(record.initial), done);
    let Some(action) = generator::find(roles.generator.as_deref()?, &state, Wanted::Text(&script[done]), origin) else {
        return reason("is no longer among the actions that the strategy generates there");
    };
    let was_forbidden = done + 1 == script.len() && saved.property == Rule::Refusal.name();
    if was_forbidden || model.next_state(&state, action).is_some() {
        return reason("can no longer be requested");
    }
    None
}

/// Returns whether a run ends within the boundary, in a state that does not enable an action.
fn is_disabled_after(graph: &Graph, record: &Record, action: &AnyAction) -> bool {
    let model = &graph.model;
    let state = record.state_after(model, graph.state(record.initial), record.requests.len());
    if !model.within_boundary(&state) {
        return false;
    }

    let mut listed = Vec::new();
    model.actions(&state, &mut listed);
    !listed.contains(action) || model.next_state(&state, action.clone()).is_none()
}

impl Link {
    /// Returns the pins that can be read, each with its content.
    pub fn pins(&self) -> impl Iterator<Item = (&Path, Saved)> {
        self.options.pins.iter().filter_map(|file| Some((file.as_path(), read_pin(file).ok()?)))
    }
}

/// Number of runs in which random code may follow a pin, or fail again.
const TRIES: usize = 100;
