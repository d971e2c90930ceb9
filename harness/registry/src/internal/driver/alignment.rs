//! Aligns a run of a driver with its model, for the explorer's view of code.

use proofmark_conform::alignment::{AlignedEvent, AlignedInstance, AlignedRun, AlignmentVerdict};
use proofmark_conform::trace::{AllowedState, Difference};
use proofmark_engine::internal::link::{Allowed, Failure, Rule, Transcript, TranscriptStep};
use proofmark_vocabulary::{Scene, Value};
use std::collections::BTreeMap;

/// Returns a run with one event for each request. `failure` is that of its last step.
pub fn align(transcript: &Transcript, failure: Option<&Failure>) -> AlignedRun {
    // The creation is an event only if something happens there, so that the numbers are usually those of the terminal.
    let steps = match &transcript.steps[..] {
        [creation, requests @ ..] if creation.moves.is_empty() && !requests.is_empty() => requests,
        all => all,
    };
    let last = steps.len() - 1;
    let mut events = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let instance = match failure {
            Some(failure) if index == last && failure.rule != Rule::Invariant => unexplained(step, failure),
            _ => explained(step),
        };
        events.push(AlignedEvent {
            event: step.request.clone().unwrap_or_else(|| "create".to_owned()),
            scene: Scene { process: Some(0), ..Scene::default() },
            instances: vec![instance],
        });
    }

    AlignedRun {
        nodes: vec!["code".to_owned()],
        instances: vec![("model".to_owned(), transcript.initial.clone())],
        events,
        verdict: failure.map_or(AlignmentVerdict::Explained, |failure| verdict(failure, last)),
    }
}

fn verdict(failure: &Failure, index: usize) -> AlignmentVerdict {
    let Failure { headline, .. } = failure;
    let reason = failure.message.as_ref().map_or_else(|| headline.clone(), |message| format!("{headline}: {message}"));
    match failure.rule {
        Rule::Invariant => AlignmentVerdict::Wrong(reason),
        Rule::Undecided => AlignmentVerdict::Undecided(None, reason),
        _ => AlignmentVerdict::Diverges(index, reason),
    }
}

fn explained(step: &TranscriptStep) -> AlignedInstance {
    let actions = step.moves.iter().filter_map(|taken| taken.action.clone()).collect();
    let model = Some(step.state.clone());
    AlignedInstance { instance: 0, code: fields(&step.observed), actions, model, allowed: Vec::new() }
}

fn unexplained(step: &TranscriptStep, failure: &Failure) -> AlignedInstance {
    // The values before the failed comparison agree. A flaky run may have recorded none.
    let failed = usize::from(!failure.allowed.is_empty());
    let (agreeing, rest) = step.observed.split_at(step.observed.len().saturating_sub(failed));

    let allowed = failure.allowed.iter().filter_map(|allowed| allowed_state(allowed, rest.first())).collect();
    AlignedInstance { instance: 0, code: fields(agreeing), actions: Vec::new(), model: None, allowed }
}

/// Returns a state with its differences. A relation has none, so it needs the name and the text of the rejected value.
fn allowed_state(allowed: &Allowed, rejected: Option<&(String, String)>) -> Option<AllowedState> {
    let shown = |value: &Option<Value>| value.clone().unwrap_or_else(|| "absent".into());
    let mut differences = Vec::new();
    for change in &allowed.differences {
        differences.push(Difference::of_field(&change.path, shown(&change.before), shown(&change.after)));
    }
    if differences.is_empty() {
        let (name, text) = rejected?;
        let wanted = "a value that the relation allows".into();
        differences.push(Difference::of_field(name, Value::Text(text.clone()), wanted));
    }
    Some(AllowedState { actions: allowed.actions.clone(), value: allowed.state.clone(), differences })
}

/// Returns the compared values by name. A name that is used again gets a number.
fn fields(observed: &[(String, String)]) -> BTreeMap<String, Value> {
    let mut fields = BTreeMap::new();
    for (index, (name, text)) in observed.iter().enumerate() {
        let earlier = observed[..index].iter().filter(|(other, _)| other == name).count();
        let name = if earlier == 0 { name.clone() } else { format!("{name} ({})", earlier + 1) };
        fields.insert(name, Value::Text(text.clone()));
    }
    fields
}
