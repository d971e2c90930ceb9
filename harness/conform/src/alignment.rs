//! Aligns a run of the code with its model, event by event, for display in the explorer.

use crate::explain::{Call, Step, TakenStep, explain, moments};
use crate::mismatch::{AllowedState, Difference};
use proofmark_check::internal::compact;
use proofmark_vocabulary::{Describe, Scene, Value};
use std::collections::BTreeMap;
use std::hash::Hash;

/// A run of the code, with the model's steps for each event.
#[derive(Clone, Debug)]
pub struct AlignedRun {
    /// Names of the nodes or callers.
    pub nodes: Vec<String>,
    /// The instances of the model that the run is about, each with the state in which it begins.
    pub instances: Vec<(String, Value)>,
    /// The events, in the order of the run.
    pub events: Vec<AlignedEvent>,
    /// Whether the model explains them.
    pub verdict: AlignmentVerdict,
}

/// Whether the model explains a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AlignmentVerdict {
    /// The model explains every event.
    Explained,
    /// The model does not allow the event with this index, for this reason.
    Diverges(usize, String),
    /// The check reached a limit, for this reason. Holds the index of the unexplained event, if there is one.
    Undecided(Option<usize>, String),
    /// The history is linearizable. Its events were not aligned with a model.
    Ordered,
    /// The run fails for a reason that belongs to no single event.
    Wrong(String),
}

/// An event of the code.
#[derive(Clone, Debug)]
pub struct AlignedEvent {
    /// Description of the event.
    pub event: String,
    /// The acting process and its messages.
    pub scene: Scene,
    /// The model's steps for each instance that the event concerns.
    pub instances: Vec<AlignedInstance>,
}

/// The effect of an event on one instance of the model.
#[derive(Clone, Debug)]
pub struct AlignedInstance {
    /// Index of the instance.
    pub instance: usize,
    /// The fields that the node determines afterwards, or the call or response, by name.
    pub code: BTreeMap<String, Value>,
    /// The actions that explain the event; empty for a stuttering step or an unexplained event.
    pub actions: Vec<String>,
    /// The model's state afterwards; `None` if the event is unexplained.
    pub model: Option<Value>,
    /// The states that the model allows instead, nearest first. Empty if the event is explained.
    pub allowed: Vec<AllowedState>,
}

/// An invocation or a response, for display.
#[derive(Clone, Debug)]
pub struct HistoryEvent {
    /// Index of the caller.
    pub caller: usize,
    /// Description of the event.
    pub event: String,
    /// The operation or the response.
    pub says: Value,
    /// Whether it is a response.
    pub responds: bool,
}

/// Aligns a history of concurrent calls with the model. `recorded` has its events in order, and `calls` its calls as
/// [`explain`] takes them.
///
/// If a response is unexplained, `others` gets the index of its call. It returns the alternative responses, each with
/// the calls of the history that ends with it. Those that the model allows are shown in the same order, with the steps
/// that differ from the displayed behaviour.
pub fn align_history<M>(
    model: &M,
    callers: Vec<String>,
    recorded: Vec<HistoryEvent>,
    calls: &[Call<M>],
    others: impl FnOnce(usize) -> Vec<(Value, Vec<Call<M>>)>,
) -> AlignedRun
where
    M: Describe,
    M::State: Clone + Eq + Hash,
    M::Action: Clone,
{
    let initial =
        model.init_states().first().map_or_else(|| Value::Record(BTreeMap::new()), |state| model.value(state));
    let (steps, stuck) = match explain(model, calls) {
        Ok(steps) => (steps, None),
        Err(unexplained) => (unexplained.steps, Some(unexplained.call)),
    };
    let index = |call| moments(calls).iter().position(|moment| *moment == (call, true));
    let stuck = stuck.and_then(|call| Some((call, index(call)?)));
    let (explained, mut others) = (stuck.map_or(recorded.len(), |(_, index)| index), Some(others));
    let mut at = initial.clone();
    let mut events = Vec::with_capacity(recorded.len());
    for (moment, recorded) in recorded.into_iter().enumerate() {
        let instance = if moment < explained {
            let (actions, state) = taken_before(model, calls, &steps, moment);
            at = state.map_or(at, |state| model.value(state));
            Some(aligned_instance(&recorded, actions, Some(at.clone()), Vec::new()))
        } else if let Some(((call, _), others)) = stuck.zip(others.take()) {
            let allowed = others(call).into_iter().filter_map(|(answer, calls)| {
                let instead = explain(model, &calls).ok()?;
                let actions = differing_steps(model, &steps, &instead, &calls, moment);
                let value = instead.last().map_or_else(|| initial.clone(), |taken| model.value(&taken.state));
                let differences = vec![Difference::of_field(ANSWER, recorded.says.clone(), answer)];
                Some(AllowedState { actions, value, differences })
            });
            let allowed = allowed.collect();
            Some(aligned_instance(&recorded, Vec::new(), None, allowed))
        } else {
            None
        };
        events.push(event(recorded, instance));
    }
    let verdict = stuck.map_or(AlignmentVerdict::Explained, |(_, index)| {
        AlignmentVerdict::Diverges(index, "the model does not allow this response".to_owned())
    });
    AlignedRun { nodes: callers, instances: vec![("model".to_owned(), initial)], events, verdict }
}

/// Describes the steps of `instead` from the point where it departs from `steps`. Names that point if it is before
/// `moment`.
fn differing_steps<M>(
    model: &M,
    steps: &[TakenStep<M::State>],
    instead: &[TakenStep<M::State>],
    calls: &[Call<M>],
    moment: usize,
) -> Vec<String>
where
    M: Describe,
    M::State: Eq,
{
    let is_same = |(one, other): &(&TakenStep<_>, &TakenStep<_>)| {
        (one.before, one.call, one.step, &one.state) == (other.before, other.call, other.step, &other.state)
    };
    let shown: Vec<_> = steps.iter().filter(|taken| taken.before < moment).collect();
    let common = shown.iter().copied().zip(instead).take_while(is_same).count();
    let from = shown[common..].first().into_iter().copied().chain(instead.get(common)).map(|taken| taken.before).min();
    let early = from.filter(|from| *from < moment).map(|from| format!("differs from event {} on", from + 1));
    let words =
        instead[common..].iter().filter_map(|taken| in_words(model, &calls[taken.call].ways[taken.way][taken.step]));
    early.into_iter().chain(words).collect()
}

/// Describes the model's steps just before a moment, and returns the state after them, if there are any.
fn taken_before<'a, M: Describe>(
    model: &M,
    calls: &[Call<M>],
    steps: &'a [TakenStep<M::State>],
    moment: usize,
) -> (Vec<String>, Option<&'a M::State>) {
    let taken = || steps.iter().filter(move |taken| taken.before == moment);
    let in_words = |taken: &TakenStep<_>| in_words(model, &calls[taken.call].ways[taken.way][taken.step]);
    (taken().filter_map(in_words).collect(), taken().last().map(|taken| &taken.state))
}

/// Returns a history for display without a model: its events, and the verdict on the whole.
pub fn unaligned_history(callers: Vec<String>, recorded: Vec<HistoryEvent>, verdict: AlignmentVerdict) -> AlignedRun {
    let events = recorded.into_iter().map(|recorded| event(recorded, None)).collect();
    AlignedRun { nodes: callers, instances: Vec::new(), events, verdict }
}

fn event(recorded: HistoryEvent, instance: Option<AlignedInstance>) -> AlignedEvent {
    AlignedEvent {
        event: recorded.event,
        scene: Scene { process: Some(recorded.caller), ..Scene::default() },
        instances: instance.into_iter().collect(),
    }
}

fn aligned_instance(
    recorded: &HistoryEvent,
    actions: Vec<String>,
    model: Option<Value>,
    allowed: Vec<AllowedState>,
) -> AlignedInstance {
    let field = if recorded.responds { ANSWER } else { CALL };
    AlignedInstance {
        instance: 0,
        code: compact::collect([(field.to_owned(), recorded.says.clone())]),
        actions,
        model,
        allowed,
    }
}

/// Describes the action that a step takes or refuses. Returns `None` for a step that only reads the state.
fn in_words<M: Describe>(model: &M, step: &Step<M>) -> Option<String> {
    match step {
        Step::Takes(action) => Some(model.action_in_words(action)),
        Step::Refuses(action) => Some(format!("not enabled: {}", model.action_in_words(action))),
        Step::Finds(_) => None,
    }
}

impl AlignedRun {
    /// Returns the index of an instance, and adds it if it is new.
    pub(crate) fn instance(&mut self, name: &str, initial: &Value) -> usize {
        let known = self.instances.iter().position(|(known, _)| known == name);
        known.unwrap_or_else(|| {
            self.instances.push((name.to_owned(), initial.clone()));
            self.instances.len() - 1
        })
    }
}

/// Names of the fields for the call and for the response.
const CALL: &str = "call";
const ANSWER: &str = "answer";
