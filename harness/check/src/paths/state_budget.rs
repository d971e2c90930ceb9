//! Limits the size of the displayed states of a behaviour.
//!
//! A behaviour keeps all its actions, since they are enough to replay it. It keeps its first and its last states, as
//! many as fit. The budget is fixed and does not follow the memory limit, so that the ID of a counterexample is the
//! same on every machine.

use crate::model::{AnyAction, AnyModel, AnyState};
use crate::results::{OMITTED_STATE, Step};
use proofmark_vocabulary::{Describe, Value};

/// Returns the displayed form of a test's behaviour, which has `length` states and ends in `last`.
pub fn describe_steps(
    model: &AnyModel,
    length: usize,
    last: &AnyState,
    steps: &mut dyn Iterator<Item = (Option<&AnyAction>, AnyState)>,
) -> Vec<Step> {
    let budget = StateBudget::new(length, &model.value(last));
    let displayed = display_states(steps, Some(budget), |state| model.value(state));
    displayed.map(|step| Step::with_value(model, step.action, step.value)).collect()
}

/// Displays the states of a behaviour, one at a time from its start. Without a budget, none is omitted.
pub(super) fn display_states<'a>(
    steps: impl Iterator<Item = (Option<&'a AnyAction>, AnyState)>,
    mut budget: Option<StateBudget>,
    display: impl Fn(&AnyState) -> Value,
) -> impl Iterator<Item = DisplayedStep<'a>> {
    steps.enumerate().map(move |(index, (action, state))| {
        let (value, total_bytes) = match &mut budget {
            Some(budget) => (budget.admit(index, &|| display(&state)), budget.total_bytes),
            None => (display(&state), 0),
        };
        DisplayedStep { action, state, value, total_bytes }
    })
}

/// A state of a behaviour, with the action that leads there.
pub(super) struct DisplayedStep<'a> {
    pub(super) action: Option<&'a AnyAction>,
    pub(super) state: AnyState,
    /// The displayed state, or the placeholder of an omitted one.
    pub(super) value: Value,
    /// An estimate of the size of all states so far, including the omitted ones. It is 0 without a budget.
    pub(super) total_bytes: usize,
}

/// Selects the states that a behaviour keeps, while it is described from its start.
pub(super) struct StateBudget {
    /// Number of states in the behaviour.
    length: usize,
    /// The index of the state at which [`TAIL_BYTES`] become available.
    tail: usize,
    bytes_left: usize,
    /// The size of the latest state that was displayed, which stands in for those that are not.
    latest_bytes: usize,
    total_bytes: usize,
}

impl StateBudget {
    /// Returns the budget for a behaviour with this number of states, and this last one.
    pub(super) fn new(length: usize, last: &Value) -> Self {
        let tail = length.saturating_sub(TAIL_BYTES / bytes(last));
        Self { length, tail, bytes_left: HEAD_BYTES, latest_bytes: 0, total_bytes: 0 }
    }

    /// Returns the state with this index, or the placeholder of an omitted one. Calls `display` only if there is room.
    fn admit(&mut self, index: usize, display: &dyn Fn() -> Value) -> Value {
        if index == self.tail {
            self.bytes_left += TAIL_BYTES;
        }
        // The last step shows the violation, so it has both its states.
        let is_wanted = self.bytes_left > 0 || index + 2 >= self.length;
        let state = if is_wanted { Some(display()) } else { None };
        self.latest_bytes = state.as_ref().map_or(self.latest_bytes, bytes);
        self.bytes_left = self.bytes_left.saturating_sub(self.latest_bytes);
        self.total_bytes = self.total_bytes.saturating_add(self.latest_bytes);
        state.map_or_else(|| OMITTED_STATE.into(), unless_too_large)
    }
}

/// Returns a state, or the placeholder of an omitted one if it is too large to show.
pub(super) fn unless_too_large(state: Value) -> Value {
    if bytes(&state) <= MAX_STATE_BYTES { state } else { OMITTED_STATE.into() }
}

/// Returns an estimate of the memory that a value occupies.
fn bytes(value: &Value) -> usize {
    let content = match value {
        Value::Boolean(_) | Value::Integer(_) => 0,
        Value::Text(text) => text.len(),
        Value::Set(members) => members.iter().map(bytes).sum(),
        Value::List(elements) => elements.iter().map(bytes).sum(),
        Value::Record(fields) => fields.iter().map(|(name, field)| name.len() + bytes(field)).sum(),
        Value::Variant(tag, content) => tag.len() + bytes(content),
    };
    VALUE_BYTES + content
}

/// Room for the first states of a behaviour, and for its last ones.
const HEAD_BYTES: usize = 16 << 20;
const TAIL_BYTES: usize = 4 << 20;

/// Size of the largest state that is kept. To show the changes of a text takes about twenty times its size.
const MAX_STATE_BYTES: usize = 4 << 20;

/// Memory for a value without its content, with its share of the collection that holds it.
const VALUE_BYTES: usize = 64;
