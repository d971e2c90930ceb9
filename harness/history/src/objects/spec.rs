//! The meaning of the models' operations.

use super::decide::Finite;
use super::{Model, Options};
use crate::{Operation, Outcome, Sequential, Value};
use std::collections::BTreeMap;

/// An operation together with its result.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Action {
    Read(Value),
    Write(Value),
    Cas(Value, Value),
    /// A failed compare-and-set, which saw another value than this.
    Differs(Value),
    Append(Value),
    /// Reads and writes, each with its key.
    Transaction(Vec<(Value, Action)>),
    /// A process takes a fenced lock, and gets a token unless it is pending.
    Acquire(i64, Option<i64>),
    Release(i64),
    Enqueue(Value),
    Dequeue(Value),
}

impl Action {
    /// Returns the meaning of an operation, or `None` if it has no effect and shows nothing. The error says what the
    /// model expects.
    pub(super) fn of(operation: &Operation, model: Model, options: &Options) -> Result<Option<Self>, String> {
        let (input, output, is_ok) = (operation.input(), operation.output(), operation.outcome() == Outcome::Ok);
        let has_failed = operation.outcome() == Outcome::Fail;
        let read =
            |seen: &Value| (is_ok && !(seen.is_nil() && options.nil_reads_anything)).then(|| Self::Read(seen.clone()));
        // A cell of CSV is an integer only if it has exactly these digits, so this restores its text.
        let text = |value: &Value| match value.as_int() {
            Some(int) => Ok(int.to_string().as_str().into()),
            None => value.as_text().map(|_| value.clone()).ok_or("its value must be a string or an integer"),
        };
        let process = i64::from(operation.process() as u32);
        let action = match (model, operation.function()) {
            (Model::Register | Model::CasRegister, "read") => read(output),
            (Model::Register | Model::CasRegister, "write") => Some(Self::Write(input.clone())),
            (Model::CasRegister, "cas") => {
                let [old, new] = input.as_tuple().ok_or("its value must be [old new]")?;
                if has_failed {
                    return Ok(options.failed_cas_compares.then_some(Self::Differs(old)));
                }
                Some(Self::Cas(old, new))
            }
            (Model::MultiRegister, "txn") => {
                let expected = "its value must be a list of [read key value] and [write key value]";
                let mut parts = Vec::new();
                for part in operation.value().items().ok_or(expected)? {
                    let [function, key, value] = part.as_tuple().ok_or(expected)?;
                    match function.as_text() {
                        Some("read" | "r") => parts.extend(read(&value).map(|read| (key, read))),
                        Some("write" | "w") => parts.push((key, Self::Write(value))),
                        _ => return Err(expected.into()),
                    }
                }
                Some(Self::Transaction(parts))
            }
            (Model::Kv, "get") if output.is_nil() => read(output).map(|_| Self::Read("".into())),
            (Model::Kv, "get") if is_ok => Some(Self::Read(text(output)?)),
            (Model::Kv, "get") => None,
            (Model::Kv, "put") => Some(Self::Write(text(input)?)),
            (Model::Kv, "append") => Some(Self::Append(text(input)?)),
            (Model::Mutex, "acquire") => Some(Self::Cas(false.into(), true.into())),
            (Model::Mutex, "release") => Some(Self::Cas(true.into(), false.into())),
            (Model::FencedLock, "acquire") => {
                let token = is_ok.then(|| output.as_int().ok_or("it must return an integer token")).transpose()?;
                Some(Self::Acquire(process, token))
            }
            (Model::FencedLock, "release") => Some(Self::Release(process)),
            (Model::Queue, "enqueue") if input.is_nil() => return Err("nil stands for an empty queue".into()),
            (Model::Queue, "enqueue") => Some(Self::Enqueue(input.clone())),
            (Model::Queue, "dequeue") => Some(Self::Dequeue(output.clone())),
            _ => return Err(format!("the model `{}` has no such function", model.name())),
        };
        Ok(action.filter(|_| !has_failed))
    }
}

/// The specification of one key. A fenced lock's state is `[holder token]`.
pub(super) struct Spec {
    pub(super) initial: Value,
    /// The value of a multi-register's keys before their first write.
    unwritten: Value,
}

impl Spec {
    pub(super) fn of(model: Model, options: &Options) -> Self {
        let initial = match model {
            Model::Register | Model::CasRegister => options.initial.clone(),
            Model::MultiRegister => Value::map::<Value, Value>([]),
            Model::Kv => "".into(),
            Model::Mutex => false.into(),
            Model::FencedLock => Value::list([Value::NIL, Value::NIL]),
            Model::Queue => Value::list::<Value>([]),
        };
        Self { initial, unwritten: options.initial.clone() }
    }
}

impl Sequential for Spec {
    type State = Value;
    type Operation = Action;
    type Response = ();

    fn initial(&self) -> Value {
        self.initial.clone()
    }

    fn after(&self, state: &Value, action: &Action, response: Option<&()>) -> Option<Value> {
        let is_pending = response.is_none();
        match action {
            Action::Read(seen) => (is_pending || seen == state).then(|| state.clone()),
            Action::Write(value) => Some(value.clone()),
            Action::Cas(old, new) => (old == state).then(|| new.clone()),
            Action::Differs(old) => (is_pending || old != state).then(|| state.clone()),
            Action::Append(_) => unreachable!("strings have a specification of their own"),
            Action::Transaction(parts) => {
                let mut registers: BTreeMap<_, _> = state.entries()?.iter().cloned().collect();
                for (key, part) in parts {
                    let value = self.after(registers.get(key).unwrap_or(&self.unwritten), part, response)?;
                    registers.insert(key.clone(), value);
                }
                Some(Value::map(registers.into_iter().filter(|(_, value)| *value != self.unwritten)))
            }
            Action::Acquire(process, token) => {
                let [holder, last] = state.as_tuple()?;
                let token = token.filter(|_| !is_pending);
                let is_allowed = holder.is_nil() && (token.is_none() || token > last.as_int());
                is_allowed.then(|| Value::list([Some(*process), token.or(last.as_int())]))
            }
            Action::Release(process) => {
                let [holder, last] = state.as_tuple()?;
                (holder.as_int() == Some(*process)).then(|| Value::list([Value::NIL, last]))
            }
            Action::Enqueue(value) => Some(Value::list(state.items()?.chain([value.clone()]))),
            Action::Dequeue(seen) => {
                let mut items = state.items()?;
                let first = items.next().unwrap_or_default();
                (is_pending || first == *seen).then(|| Value::list(items))
            }
        }
    }

    fn only_reads(&self, action: &Action, _: Option<&()>) -> bool {
        matches!(action, Action::Read(_) | Action::Differs(_))
    }
}

/// Not for queues, which grow without a bound.
impl Finite for Spec {
    fn written(action: &Action) -> Option<&Value> {
        if let Action::Write(value) | Action::Cas(_, value) = action { Some(value) } else { None }
    }

    fn needed(action: &Action) -> Option<&Value> {
        if let Action::Read(value) | Action::Cas(value, _) = action { Some(value) } else { None }
    }
}
