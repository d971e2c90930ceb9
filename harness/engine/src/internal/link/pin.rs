//! Repeats a saved failure.

use super::divergence::{Divergence, FLAKY, KIND};
use super::graph::Graph;
use super::machine;
use super::plan::Plan;
use super::run::{Context, Mode};
use super::shrink::run_at_each_pace;
use super::transcript::Transcript;
use super::{Link, Verdict};
use proofmark_check::counterexample_file::{SCHEMA, Saved};
use proofmark_check::{Watch, state_text};
use proofmark_vocabulary::Describe;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

/// The result of repeating a saved failure.
#[derive(Clone, Debug)]
pub enum Replay {
    /// All steps pass.
    Passes {
        /// The steps.
        transcript: Transcript,
        /// Whether the failure did not always repeat when it was saved, so that the bug may remain.
        was_flaky: bool,
        /// The requests.
        path: machine::Path,
    },
    /// A step fails, not necessarily as it did before. With [`Rule::Undecided`](super::Rule), it cannot be judged.
    Fails(Box<Divergence>),
    /// The steps cannot be requested any more, for this reason.
    Stale(String),
    /// The user has stopped it.
    Interrupted,
}

/// Repeats a pinned failure, and returns a verdict unless it passes. Then it is added to `paths`.
pub(super) fn judge(
    link: &Link,
    file: &Path,
    paths: &mut Vec<machine::Path>,
    watch: &dyn Watch,
) -> Result<Option<Verdict>, String> {
    let replayed = read(file).and_then(|saved| replay(link, &saved, watch));
    Ok(match replayed.map_err(|error| format!("cannot use the pin {}: {error}", file.display()))? {
        Replay::Passes { path, .. } => {
            paths.push(path);
            None
        }
        Replay::Fails(divergence) => Some(Divergence { pinned_in: Some(file.to_owned()), ..*divergence }.verdict()),
        Replay::Stale(reason) => Some(Verdict::Vacuous(format!(
            "the pin {} tests nothing: {reason}\nRemove it, or pin a new failure.",
            file.display()
        ))),
        Replay::Interrupted => Some(Verdict::Incomplete("it was interrupted".to_owned())),
    })
}

pub(super) fn replay(link: &Link, saved: &Saved, watch: &dyn Watch) -> Result<Replay, String> {
    if saved.schema != SCHEMA {
        return Err(format!("it has version {} of the format, but this program reads version {SCHEMA}", saved.schema));
    }
    if saved.kind != KIND {
        return Err("it is a counterexample of a model, not a failure of the code".to_owned());
    }
    let (first, rest) = saved.steps.split_first().ok_or("it has no steps")?;
    let script: Option<Vec<_>> = rest.iter().map(|step| step.action.clone()).collect();
    let script = script.ok_or("one of its steps has no action")?;

    // With a single initial state, a pin survives a change of the model's variables.
    let graph = Graph::new(&link.model, &link.roles);
    let is_saved = |state: &u32| state_text::alike(&link.model.value(graph.state(*state)), &first.state);
    let Some(initial) = (0..graph.initial).find(|state| graph.initial == 1 || is_saved(state)) else {
        return Ok(Replay::Stale("the model no longer has its initial state".to_owned()));
    };

    let context = Context::new(link, graph, true);
    let job = context.job(initial, Plan::Script(script.clone()), 0, Mode::Detailed);
    let mut farthest = 0;
    let mut passed = None;
    let was_flaky = saved.explanation.iter().flat_map(|text| text.lines()).any(|line| line.starts_with(FLAKY));
    let tries = if was_flaky || !link.roles.is_deterministic() { TRIES } else { 1 };
    for _ in 0..tries {
        let Some(record) = run_at_each_pace(&context, &job, watch) else {
            return Ok(Replay::Interrupted);
        };
        if record.cause.is_some() {
            return Ok(Replay::Fails(Box::new(Divergence::new(&context, &record))));
        }
        farthest = farthest.max(record.requests.len());
        if record.requests.len() == script.len() {
            passed = Some(record);
            if !was_flaky {
                break;
            }
        }
    }

    if let Some(record) = passed {
        let transcript = Transcript::new(&context, &record, record.tip);
        let initial = context.graph.state(initial).clone();
        let path = machine::Path { initial, actions: record.requests, is_pinned: true };
        return Ok(Replay::Passes { transcript, was_flaky, path });
    }
    Ok(Replay::Stale(format!("its step {}, {}, can no longer be requested", farthest + 1, script[farthest])))
}

impl Link {
    /// Returns the pins that can be read, each with the explanation of its failure.
    pub fn pin_explanations(&self) -> impl Iterator<Item = (&Path, String)> {
        self.options.pins.iter().filter_map(|file| Some((file.as_path(), read(file).ok()?.explanation?)))
    }
}

fn read(file: &Path) -> Result<Saved, String> {
    let mut bytes = Vec::new();
    File::open(file)
        .and_then(|file| file.take(MAX_BYTES + 1).read_to_end(&mut bytes))
        .map_err(|error| error.to_string())?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(format!("it is larger than {} MiB", MAX_BYTES >> 20));
    }

    // UTF-16 without a byte order mark can be valid UTF-8, with zeros between the letters.
    let text = str::from_utf8(&bytes).ok().filter(|text| !text.contains('\0')).ok_or("it is not encoded in UTF-8")?;
    serde_json::from_str(text.trim_start_matches('\u{feff}'))
        .map_err(|error| format!("it is no saved failure: {error}"))
}

/// Number of runs in which random code may follow a pin, or fail again.
const TRIES: usize = 100;
const MAX_BYTES: u64 = 64 << 20;
