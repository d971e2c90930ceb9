//! What the code did beside its model, event by event: what the explorer shows.

use crate::explain::{Call, Step, TakenStep, explain, moments};
use crate::trace::{AllowedState, Difference};
use proofmark_vocabulary::{Describe, Scene, Value};
use std::collections::BTreeMap;
use std::hash::Hash;

/// A run of the code, each event with what the model makes of it.
#[derive(Clone, Debug)]
pub struct AlignedRun {
    /// The names of the nodes, or of whoever calls.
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
    /// Every event.
    Explained,
    /// Not this one, for this reason.
    Diverges(usize, String),
    /// Perhaps not this one, or not some other, for this reason: not all that is possible was looked at.
    Undecided(Option<usize>, String),
    /// No model steps through its events, but their calls have an order in which they can be.
    Ordered,
    /// Something is wrong that no one event tells.
    Wrong(String),
}

/// An event of the code.
#[derive(Clone, Debug)]
pub struct AlignedEvent {
    /// It in words.
    pub event: String,
    /// Who does what.
    pub scene: Scene,
    /// What the model makes of it, for each instance that it is about.
    pub instances: Vec<AlignedInstance>,
}

/// An event of the code, as one instance of the model.
#[derive(Clone, Debug)]
pub struct AlignedInstance {
    /// Its place among the instances.
    pub instance: usize,
    /// What the node then decides, or what is called and answered, by the names of the fields.
    pub code: BTreeMap<String, Value>,
    /// The actions that explain it; none where it is a stutter, or not explained.
    pub actions: Vec<String>,
    /// The model's state afterwards; none where it is not explained.
    pub model: Option<Value>,
    /// What the model would have allowed, the nearest first, where it is not explained.
    pub allowed: Vec<AllowedState>,
}

/// An invocation or a response, as people see it.
#[derive(Clone, Debug)]
pub struct HistoryEvent {
    /// Who calls, by its place among the callers.
    pub caller: usize,
    /// What happens, in words.
    pub event: String,
    /// What is called, or what is answered.
    pub says: Value,
    /// Whether it is a response.
    pub responds: bool,
}

/// A history of concurrent calls beside the model: what was told at each of its moments, and its calls as [`explain`]
/// takes them.
///
/// Where a response has no explanation, `others` has the answers that there might have been instead of that of the call
/// in this place: each with the calls of the history that ends with it. Those that the model can give are shown, in the
/// same order, with the steps in which their behaviour is another than the one that is shown.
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

/// The steps of a behaviour from where it leaves another one on, in words; where that is before a moment, it is told.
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

/// What the model does just before a moment, in words, and its state then, unless it does nothing.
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

/// A history that no model steps through: what was told at each of its moments, and what was found of the whole.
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
        code: BTreeMap::from([(field.to_owned(), recorded.says.clone())]),
        actions,
        model,
        allowed,
    }
}

/// What the model does, or does not allow; nothing where a call only looks.
fn in_words<M: Describe>(model: &M, step: &Step<M>) -> Option<String> {
    match step {
        Step::Takes(action) => Some(model.action_in_words(action)),
        Step::Refuses(action) => Some(format!("not enabled: {}", model.action_in_words(action))),
        Step::Finds(_) => None,
    }
}

impl AlignedRun {
    /// The place of an instance, a new one if it was not named before.
    pub(crate) fn instance(&mut self, name: &str, initial: &Value) -> usize {
        let known = self.instances.iter().position(|(known, _)| known == name);
        known.unwrap_or_else(|| {
            self.instances.push((name.to_owned(), initial.clone()));
            self.instances.len() - 1
        })
    }
}

/// The fields of what is called and of what is answered.
const CALL: &str = "call";
const ANSWER: &str = "answer";

// Former names, which released programs use.
#[doc(hidden)]
pub use self::{
    AlignedEvent as BesideEvent, AlignedInstance as BesideInstance, AlignedRun as Beside,
    AlignmentVerdict as BesideVerdict, HistoryEvent as Told, align_history as of_history,
    unaligned_history as of_moments,
};
