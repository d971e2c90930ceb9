//! A run in words and values, for messages, files and the explorer.

use super::candidates::MAX_CANDIDATES;
use super::code::Code;
use super::graph::Graph;
use super::kinds::kind_name;
use super::record::{Call, Cause, Manner, Mismatch, MoveId, Panicked, Record};
use crate::report::page::Place;
use proofmark_check::internal::{OMITTED_STATE, debug_line};
use proofmark_check::text::{abridge, count, duration};
use proofmark_check::{AnyState, Step, state_text};
use proofmark_vocabulary::{Change, Describe, Message, Model, Scene, Value};

/// A run, with the simplest behaviour of the model that explains it.
#[derive(Clone, Debug)]
pub struct Transcript {
    /// The model's initial state.
    pub initial: Value,
    /// The model's processes, if it names any.
    pub processes: Vec<String>,
    /// The messages that are in flight in the initial state.
    pub initial_messages: Vec<Message>,
    /// The creation of the code, and then each request. If the last one has failed, it has what the model expects.
    pub steps: Vec<TranscriptStep>,
}

/// The creation of the code, or a request.
#[derive(Clone, Debug)]
pub struct TranscriptStep {
    /// The `Debug` text of the requested action; `None` for the creation.
    pub request: Option<String>,
    /// The kind of the requested action.
    pub kind: Option<String>,
    /// The names and the `Debug` texts of the code's values that were compared. A result has the name `result`. A
    /// comparison that has failed is the last.
    pub observed: Vec<(String, String)>,
    /// The model's steps. Their words have remarks, such as `(internal)`.
    pub moves: Vec<Step>,
    /// The process and the messages of each of those steps.
    pub scenes: Vec<Scene>,
    /// The model's state afterwards.
    pub state: Value,
}

/// The reason why a run ends at its last step.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The broken rule.
    pub rule: Rule,
    /// The name of the comparison or invariant, or else the kind of the last action.
    pub evidence: String,
    /// One line that says what is wrong.
    pub headline: String,
    /// The text of an error or a panic, or advice.
    pub message: Option<String>,
    /// The line of that error or panic.
    pub(super) place: Option<Place>,
    /// The backtrace of a panic, if `RUST_BACKTRACE` asks for it.
    pub backtrace: Option<String>,
    /// The nearest of the states that a failed comparison has rejected.
    pub allowed: Vec<Allowed>,
    /// Number of further such states.
    pub(super) more_allowed: usize,
}

/// A rule for runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// The code's results and values agree with the model.
    Agreement,
    /// The code returns no error for an enabled action.
    NoError,
    /// The code does not panic.
    NoPanic,
    /// Each call of the code returns.
    NoHang,
    /// The code neither aborts, exits nor allocates without limit.
    NoAbort,
    /// The code refuses forbidden actions.
    Refusal,
    /// The model keeps its own invariant, which is the evidence.
    Invariant,
    /// No rule is broken, but the run cannot be judged.
    Undecided,
}

/// A state that the model allows after the last step.
#[derive(Clone, Debug)]
pub struct Allowed {
    /// The model's actions for that step, in words.
    pub actions: Vec<String>,
    /// The state.
    pub state: Value,
    /// The fields that differ: `before` is the code's value, and `after` the model's. It is empty for a relation.
    pub differences: Vec<Change>,
}

impl Rule {
    /// Returns the name in saved files.
    pub fn name(self) -> &'static str {
        match self {
            Self::Agreement => "the code must agree with the model",
            Self::NoError => "the code must return no error",
            Self::NoPanic => "the code must not panic",
            Self::NoHang => "the code must not hang",
            Self::NoAbort => "the code must not end its process",
            Self::Refusal => "the code must refuse forbidden actions",
            Self::Invariant => "the model must keep its invariants",
            Self::Undecided => "the run must be decidable",
        }
    }
}

impl Transcript {
    /// Returns the run with the behaviour that ends at `tip`. If the states of a long run are large, a placeholder
    /// replaces those in its middle.
    pub(super) fn new(graph: &Graph, record: &Record, tip: Option<MoveId>) -> Self {
        let model = &graph.model;
        let mut state = graph.state(record.initial).clone();
        let initial = model.value(&state);
        let initial_messages = model.initial_messages(&state);
        let mut remaining: Vec<_> = record.moves_back_from(tip).collect();

        let mut unread = &record.observations[..];
        let mut bytes = 0;
        let mut steps = Vec::new();
        for number in 0..=record.requests.len() {
            let is_omitted = bytes > MAX_BYTES && number > END_STEPS && number + END_STEPS < record.requests.len();
            let value = |state: &AnyState| {
                if is_omitted { Value::Text(OMITTED_STATE.to_owned()) } else { model.value(state) }
            };
            let request = number.checked_sub(1).map(|index| &record.requests[index]);
            let count = unread.iter().take_while(|seen| seen.step == number).count();
            let observed = unread.split_off(..count).unwrap_or_default().iter();
            let results: Vec<_> =
                observed.clone().filter(|seen| seen.name.is_none()).map(|seen| &*seen.value).collect();

            let mut moves = Vec::new();
            let mut scenes = Vec::new();
            while let Some(next) = remaining.pop_if(|next| next.step == number) {
                let action = record.action_of(next);
                let before = state.clone();
                if !matches!(next.manner, Manner::Refused | Manner::Ignored) {
                    state = model.next_state(&state, action.clone()).expect("a model is deterministic");
                }
                scenes.push(model.scene(&before, action, &state));

                let mut words = model.action_in_words(action);
                match (next.manner, request) {
                    (Manner::Internal, _) => words += " (internal)",
                    (Manner::Refused, _) => words += " (forbidden)",
                    (Manner::Ignored, _) => words += " (ignored)",
                    (Manner::Chosen, Some(request)) => {
                        words = format!("{words} (chosen for {})", model.action_in_words(request));
                    }
                    _ => {}
                }
                if next.manner != Manner::Internal && !results.is_empty() {
                    words = format!("{words}; the code returns {}", abridge(&results.join(", "), SHORT));
                }
                let kind = Some(kind_name(model, action));
                moves.push(Step { action: Some(words), kind, state: value(&state) });
            }

            let last = moves.last().map_or_else(|| value(&state), |taken| taken.state.clone());
            bytes += match &last {
                Value::Text(text) => text.len(),
                other => other.to_string().len(),
            };
            steps.push(TranscriptStep {
                request: request.map(|request| debug_line(request)),
                kind: request.map(|request| kind_name(model, request)),
                observed: observed.map(|seen| (name_of(seen.name.as_ref()).to_owned(), seen.value.clone())).collect(),
                moves,
                scenes,
                state: last,
            });
        }
        Self { initial, processes: model.processes(), initial_messages, steps }
    }

    /// Returns the model's behaviour, from its initial state.
    pub fn behaviour(&self) -> Vec<Step> {
        let initial = Step { action: None, kind: None, state: self.initial.clone() };
        std::iter::once(initial).chain(self.steps.iter().flat_map(|step| step.moves.clone())).collect()
    }
}

/// Describes a run that has a cause.
pub(super) fn describe(graph: &Graph, code: &Code, record: &Record, cause: &Cause) -> (Transcript, Failure) {
    let last = record.requests.last();
    let request = last.map_or_else(|| "`create`".to_owned(), |request| abridge(&debug_line(request), MAX_REQUEST));
    let when = match record.call {
        Call::Create | Call::Perform => format!("in {request}"),
        Call::Background => format!("in the background, after {request}"),
        Call::Agree => format!("in `agree`, after {request}"),
        Call::Drop => format!("when it is dropped, after {request}"),
    };
    let new = |rule, headline, message: Option<&str>| Failure {
        rule,
        evidence: last.map_or_else(|| "create".to_owned(), |request| kind_name(&graph.model, request)),
        headline,
        message: message.map(str::to_owned),
        place: cause.place(),
        backtrace: None,
        allowed: Vec::new(),
        more_allowed: 0,
    };

    let failure = match cause {
        Cause::Differs(mismatch) => {
            return compare(graph, record, mismatch, new(Rule::Agreement, headline(mismatch, &request), None));
        }
        Cause::BeyondBoundary(cause) => {
            let (transcript, failure) = describe(graph, code, record, cause);
            let headline = format!("{}, unless the code has left the boundary", failure.headline);
            let message = failure.message.map_or_else(String::new, |message| message + "\n") + BOUNDARY_ADVICE;
            return (transcript, Failure { rule: Rule::Undecided, headline, message: Some(message), ..failure });
        }
        Cause::Error(error) => {
            new(Rule::NoError, format!("the code returns an error {when}"), Some(&error.to_string()))
        }
        Cause::Panic(Panicked { text, .. }) if code.lacks_runtime(text) => {
            let message = format!("{}\n{RUNTIME_ADVICE}", text.lines().next().unwrap_or_default());
            new(Rule::Undecided, format!("the code needs a tokio runtime {when}"), Some(&message))
        }
        Cause::Fatal(fatal) => new(Rule::NoAbort, format!("the code {} {when}", fatal.kind), Some(&fatal.message)),
        Cause::Panic(Panicked { text, backtrace, .. }) => {
            let failure = new(Rule::NoPanic, format!("the code panics {when}"), Some(text));
            Failure { backtrace: backtrace.clone(), ..failure }
        }
        Cause::Hang(timeout) => {
            let limit = duration(timeout.as_secs_f64());
            let message = format!("The call did not return within {limit}. If it is only slow, raise `step_timeout`.");
            new(Rule::NoHang, format!("the code hangs {when}"), Some(&message))
        }
        Cause::Accepted => {
            let headline = format!("the code accepts {request}, which the model forbids");
            new(Rule::Refusal, headline, Some("`perform` must return an error for it."))
        }
        Cause::Violates(name) => {
            let headline = format!("the model's own invariant `{name}` is false after {request}");
            Failure { evidence: (*name).to_owned(), ..new(Rule::Invariant, headline, None) }
        }
        Cause::TooManyStates => {
            let headline = format!("more than {} states may explain {request}", count(MAX_CANDIDATES as u64));
            let advice = if record.is_generated {
                GENERATED_ADVICE
            } else {
                "Bound the internal steps in the model, or compare more in `agree`."
            };
            new(Rule::Undecided, headline, Some(advice))
        }
    };
    (Transcript::new(graph, record, record.tip), failure)
}

fn headline(mismatch: &Mismatch, request: &str) -> String {
    match &mismatch.name {
        Some(name) => format!("`{name}` disagrees with the model after {request}"),
        None => format!("the result of {request} disagrees with the model"),
    }
}

/// Adds the nearest candidates to a failure, and returns the run with the nearest one.
fn compare(graph: &Graph, record: &Record, mismatch: &Mismatch, mut failure: Failure) -> (Transcript, Failure) {
    let name = name_of(mismatch.name.as_ref());
    let mut candidates = Vec::new();
    for (tip, expected) in &mismatch.candidates {
        candidates
            .push((*tip, expected.as_ref().map_or_else(Vec::new, |model| differences(name, &mismatch.code, model))));
    }
    candidates.sort_by_key(|(_, differences)| differences.len());
    let nearest = Transcript::new(graph, record, candidates[0].0);

    if let Some(name) = &mismatch.name {
        failure.evidence.clone_from(name);
    }
    if candidates[0].1.is_empty() {
        let state = match &nearest.steps[record.requests.len()].state {
            Value::Text(text) => on_one_line(text),
            value => value.to_string(),
        };
        let code = on_one_line(&mismatch.code);
        failure.message = Some(format!("The relation is false.\n  code:  {code}\n  model: {state}"));
    }
    for (tip, differences) in candidates {
        if failure.allowed.len() == MAX_ALLOWED || failure.allowed.iter().any(|shown| shown.differences == differences)
        {
            failure.more_allowed += 1;
            continue;
        }
        let model = &graph.model;
        let moves = record.moves_back_from(tip).take_while(|taken| taken.step == record.requests.len());
        let mut actions: Vec<_> = moves.map(|taken| model.action_in_words(record.action_of(taken))).collect();
        actions.reverse();
        let state = model.value(&record.state_at(model, graph.state(record.initial), tip));
        failure.allowed.push(Allowed { actions, state, differences });
    }
    (nearest, failure)
}

/// Returns the fields in which two unequal values differ, from their texts. There is at least one.
pub(super) fn differences(name: &str, code: &str, model: &str) -> Vec<Change> {
    let mut changes = state_text::changes(code, model).unwrap_or_default();
    let code = on_one_line(code);
    let model = on_one_line(model);
    let is_short_list = code.starts_with('[') && code.len().max(model.len()) <= SHORT;
    if changes.is_empty() || is_short_list {
        changes =
            vec![Change { path: String::new(), before: Some(Value::Text(code)), after: Some(Value::Text(model)) }];
    }
    for change in &mut changes {
        let dot = if change.path.is_empty() || change.path.starts_with('[') { "" } else { "." };
        change.path = format!("{name}{dot}{}", change.path);
    }
    changes
}

pub(super) fn on_one_line(text: &str) -> String {
    debug_line(&format_args!("{text}"))
}

pub(super) fn name_of(comparison: Option<&String>) -> &str {
    comparison.map_or("result", String::as_str)
}

/// Number of steps at each end of a run that always have their states.
const END_STEPS: usize = 60;
/// Length of the texts of a run's states, after which only those of its last steps are kept.
const MAX_BYTES: usize = 4 << 20;
/// Length of a value that can be read at a glance.
const SHORT: usize = 60;
/// Number of characters of a request that a headline shows.
const MAX_REQUEST: usize = 1_000;
const MAX_ALLOWED: usize = 3;
const BOUNDARY_ADVICE: &str =
    "Internal steps beyond the boundary might explain this. Change the boundary so that only requests leave it.";
pub(super) const RUNTIME_ADVICE: &str = "Runs cannot use the runtime of `#[tokio::test]`. Start the code's tasks in \
    `create`, and give each run a runtime:\n\
    .runtime(|run| tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(run))";
pub(super) const GENERATED_ADVICE: &str = "With `generate`, runs ignore `within_boundary`.\n\
    Bound the internal steps in `actions` or `next_state` instead, or compare more in `agree`.";
