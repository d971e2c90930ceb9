//! Decides a register or a queue without a search, if no value is written twice.

use super::prefix::Prefix;
use super::spec::Action;
use super::{Model, Refutation, Step, explain, returned, unique_queue, unique_writes};
use crate::Value;
use foldhash::fast::FixedState;
use std::collections::HashMap;

/// The result for a key with unique values. The numbers are indices of steps.
pub(super) enum Finding {
    Valid,
    Register(unique_writes::Evidence),
    Queue { dequeue: u32, conflict: unique_queue::Conflict },
}

/// A step that reads a value, writes one, does both or, if it does not name a value, neither. An enqueue writes, and a
/// dequeue reads.
///
/// Values are numbered densely. 0 is the initial one, which nobody writes. Times are distinct and positive.
#[derive(Clone, Copy, Debug)]
pub(super) struct Access {
    pub(super) call: u32,
    /// [`NEVER`] if it is unanswered.
    pub(super) returned: u32,
    pub(super) read: Option<u32>,
    pub(super) written: Option<u32>,
}

/// Checks the operations with these indices. Returns `None` if they must be searched.
pub(super) fn check(
    history: &Prefix,
    model: Model,
    initial: &Value,
    indices: &[usize],
    action: &dyn Fn(usize) -> Option<Action>,
) -> Option<Finding> {
    match model {
        Model::Kv if indices.iter().any(|&index| history.operations()[index].function() == "append") => None,
        Model::Register | Model::CasRegister | Model::Kv => {
            let (accesses, values) = accesses(history, initial, indices, action)?;
            match unique_writes::conflict(&accesses, values) {
                Some(evidence) => Some(Finding::Register(evidence)),
                // A failed `cas` does not tell which value it saw, so only a search can place it.
                None => accesses.iter().all(Access::has_value).then_some(Finding::Valid),
            }
        }
        Model::Queue => {
            let (accesses, values) = accesses(history, &Value::NIL, indices, action)?;
            let found = unique_queue::conflict(&accesses, values);
            Some(found.map_or(Finding::Valid, |(dequeue, conflict)| Finding::Queue { dequeue, conflict }))
        }
        Model::MultiRegister | Model::Mutex | Model::FencedLock => None,
    }
}

impl Finding {
    pub(super) fn refutation(&self, history: &Prefix, steps: &[Step<Action>]) -> Option<Refutation> {
        match self {
            Self::Valid => None,
            Self::Register(evidence) => Some(explain::register(history, steps, evidence)),
            Self::Queue { dequeue, conflict } => Some(explain::queue(history, steps, *dequeue, conflict)),
        }
    }
}

impl Access {
    pub(super) fn has_value(&self) -> bool {
        self.read.is_some() || self.written.is_some()
    }
}

/// Returns an access for each step and the number of values, or `None` if a value is written twice or an action is of
/// another kind.
fn accesses(
    history: &Prefix,
    initial: &Value,
    indices: &[usize],
    action: &dyn Fn(usize) -> Option<Action>,
) -> Option<(Vec<Access>, usize)> {
    let mut numbers =
        Numbers { small: vec![None; 2 * indices.len()], others: HashMap::default(), is_written: Vec::new() };
    numbers.write(initial.clone());
    let mut accesses = Vec::with_capacity(indices.len());
    for (index, action) in indices.iter().filter_map(|&index| Some((index, action(index)?))) {
        let returned = returned(history, index).map_or(NEVER, |position| position as u32 + 1);
        let (read, written) = match action {
            Action::Dequeue(_) if returned == NEVER => (None, None),
            Action::Differs(_) => (None, None),
            Action::Read(value) | Action::Dequeue(value) => (Some(numbers.read(value)), None),
            Action::Write(value) | Action::Enqueue(value) => (None, Some(numbers.write(value)?)),
            Action::Cas(old, new) => (Some(numbers.read(old)), Some(numbers.write(new)?)),
            _ => return None,
        };
        accesses.push(Access { call: history.operations()[index].invoked() as u32 + 1, returned, read, written });
    }
    Some((accesses, numbers.is_written.len()))
}

/// Numbers values in the order of their appearance.
struct Numbers {
    /// The numbers of small integers. Most tests count their values up, and a hash table would miss the cache for each.
    small: Vec<Option<u32>>,
    others: HashMap<Value, Option<u32>, FixedState>,
    /// Whether the value with each number was written.
    is_written: Vec<bool>,
}

impl Numbers {
    fn read(&mut self, value: Value) -> u32 {
        let small = value.as_int().and_then(|int| self.small.get_mut(usize::try_from(int).ok()?));
        *small.unwrap_or_else(|| self.others.entry(value).or_default()).get_or_insert_with(|| {
            self.is_written.push(false);
            self.is_written.len() as u32 - 1
        })
    }

    /// Returns `None` if the value was written before.
    fn write(&mut self, value: Value) -> Option<u32> {
        let number = self.read(value);
        (!std::mem::replace(&mut self.is_written[number as usize], true)).then_some(number)
    }
}

/// The return time of an unanswered operation.
pub(super) const NEVER: u32 = u32::MAX;
