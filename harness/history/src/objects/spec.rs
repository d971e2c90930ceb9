//! The meaning of the models' operations.

use super::decide::Finite;
use super::{Model, Options};
use crate::evidence::Observations;
use crate::result::Problem;
use crate::{Operation, Outcome, RecordedHistory, Sequential, Value};
use std::collections::BTreeMap;
use std::sync::Arc;

/// An operation together with its result.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Action {
    Read(Value),
    Write(Value),
    Cas(Value, Value),
    /// A failed compare-and-set, which saw another value than this.
    Differs(Value),
    Append(Value),
    /// Reads and writes, each with its key. A search shares them, since there may be millions.
    Transaction(Arc<Vec<(Value, Action)>>),
    /// A client takes a fenced lock, and gets a token unless it is pending. The client is `nil` if it is unknown.
    Acquire(Value, Option<i64>),
    Release(Value),
    Enqueue(Value),
    Dequeue(Value),
}

/// A value of a register.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Cell<'a> {
    /// The key of the register, if it is one of a multi-register.
    pub(super) register: Option<&'a Value>,
    pub(super) value: &'a Value,
}

impl Action {
    /// Returns the values that it reads from registers.
    pub(super) fn reads(&self) -> Vec<Cell<'_>> {
        self.cells(Spec::needed)
    }

    /// Returns the values that it writes to registers.
    pub(super) fn writes(&self) -> Vec<Cell<'_>> {
        self.cells(Spec::written)
    }

    /// Returns its meaning before its response, or `None` if it only reads.
    pub(super) fn without_result(self) -> Option<Self> {
        match self {
            Self::Read(_) | Self::Differs(_) => None,
            Self::Transaction(mut parts) => {
                Arc::make_mut(&mut parts).retain(|(_, part)| !matches!(part, Self::Read(_)));
                Some(Self::Transaction(parts))
            }
            Self::Acquire(client, _) => Some(Self::Acquire(client, None)),
            Self::Dequeue(_) => Some(Self::Dequeue(Value::NIL)),
            Self::Write(_) | Self::Cas(..) | Self::Append(_) | Self::Release(_) | Self::Enqueue(_) => Some(self),
        }
    }

    /// Adds what it shows of a register or a string, given that it has taken effect.
    pub(super) fn observe(&self, initial: &Value, observations: &mut Observations) {
        if let Self::Read(seen) | Self::Cas(seen, _) = self {
            observations.read(seen == initial);
        }
        match self {
            Self::Differs(expected) => observations.read(expected != initial),
            Self::Write(value) | Self::Cas(_, value) | Self::Append(value) if value != initial => observations.update(),
            Self::Transaction(parts) => {
                for (_, part) in parts.iter() {
                    part.observe(initial, observations);
                }
            }
            _ => {}
        }
    }

    fn cells(&self, value: fn(&Self) -> Option<&Value>) -> Vec<Cell<'_>> {
        match self {
            Self::Transaction(parts) => {
                parts.iter().filter_map(|(key, it)| Some(Cell { register: Some(key), value: value(it)? })).collect()
            }
            _ => value(self).map(|value| Cell { register: None, value }).into_iter().collect(),
        }
    }
}

/// Gives the operations of a history their meaning.
pub(super) struct Rules<'a> {
    model: Model,
    pub(super) options: &'a Options,
    /// For a fenced lock, the client of each process, or `nil` if it is unknown.
    clients: Vec<Value>,
}

impl<'a> Rules<'a> {
    pub(super) fn of(history: &RecordedHistory, model: Model, options: &'a Options) -> Self {
        let clients = if model == Model::FencedLock { clients(history) } else { Vec::new() };
        Self { model, options, clients }
    }

    /// Returns the meaning of an operation, or `None` if it has no effect and shows nothing. The error says what the
    /// model expects.
    pub(super) fn action(&self, operation: &Operation) -> Result<Option<Action>, Problem> {
        let Self { model, options, .. } = *self;
        let input = operation.input();
        let output = operation.output();
        let is_ok = operation.outcome() == Outcome::Ok;
        let has_failed = operation.outcome() == Outcome::Fail;
        let read = |seen: &Value| {
            (is_ok && !(seen.is_nil() && options.nil_reads_anything)).then(|| Action::Read(seen.clone()))
        };
        let client = || named_client(operation).unwrap_or(&self.clients[operation.process()]).clone();
        let action = match (model, operation.function()) {
            (Model::Register | Model::CasRegister, "read") => read(output),
            (Model::Register | Model::CasRegister, "write") => Some(Action::Write(argument(operation)?.clone())),
            (Model::CasRegister, "cas") => {
                let [old, new] = argument(operation)?.as_tuple().ok_or("its value must be [old new]")?;
                if has_failed {
                    return Ok(options.failed_cas_compares.then_some(Action::Differs(old)));
                }
                Some(Action::Cas(old, new))
            }
            (Model::MultiRegister, "txn" | "read" | "write") => {
                let action = transaction(operation.value(), &read)?;
                if is_ok && input != output && transaction(input, &read).is_ok_and(|it| it.writes() != action.writes())
                {
                    return Err(contradiction(operation).into());
                }
                Some(action)
            }
            (Model::Kv, "get") if output.is_nil() => read(output).map(|_| Action::Read("".into())),
            (Model::Kv, "get") if is_ok => Some(Action::Read(text(output)?)),
            (Model::Kv, "get") => None,
            (Model::Kv, "put") => Some(Action::Write(text(input)?)),
            (Model::Kv, "append") => Some(Action::Append(text(input)?)),
            (Model::Mutex, "acquire") => Some(Action::Cas(false.into(), true.into())),
            (Model::Mutex, "release") => Some(Action::Cas(true.into(), false.into())),
            (Model::FencedLock, "acquire") => {
                let expected = "it must return an integer token, or a map with an integer `fence`";
                Some(Action::Acquire(client(), is_ok.then(|| token(operation).ok_or(expected)).transpose()?))
            }
            (Model::FencedLock, "release") => Some(Action::Release(client())),
            (Model::Queue, "enqueue") if input.is_nil() => return Err("nil stands for an empty queue".into()),
            (Model::Queue, "enqueue") => Some(Action::Enqueue(argument(operation)?.clone())),
            (Model::Queue, "dequeue") => Some(Action::Dequeue(output.clone())),
            _ => {
                let known = format!("`{}` has only the functions {}", model.name(), functions(model));
                return Err(Problem::UnknownFunction(known));
            }
        };
        Ok(if has_failed { None } else { action })
    }
}

fn functions(model: Model) -> &'static str {
    match model {
        Model::Register => "`read` and `write`",
        Model::CasRegister => "`read`, `write` and `cas`",
        Model::MultiRegister => "`txn`, `read` and `write`",
        Model::Kv => "`get`, `put` and `append`",
        Model::Mutex | Model::FencedLock => "`acquire` and `release`",
        Model::Queue => "`enqueue` and `dequeue`",
    }
}

/// Returns a value as a string. A cell of CSV is an integer or a Boolean only if it is spelled as one is printed, so
/// this restores its text.
fn text(value: &Value) -> Result<Value, &'static str> {
    if value.as_int().is_some() || value.as_bool().is_some() {
        return Ok(value.to_string().as_str().into());
    }
    value.as_text().map(|_| value.clone()).ok_or("its value must be a string or an integer")
}

/// Returns the argument of an operation, unless its `ok` has another one, or denies its success.
fn argument(operation: &Operation) -> Result<&Value, String> {
    let (input, output) = (operation.input(), operation.output());
    let is_argument =
        input.is_nil() || output.items().is_some() || output.as_int().is_some() && input.items().is_none();
    if operation.outcome() == Outcome::Ok && output != input && (is_argument || output.as_bool() == Some(false)) {
        return Err(contradiction(operation));
    }
    Ok(input)
}

fn contradiction(operation: &Operation) -> String {
    format!("it was invoked with {}, but is `ok` with {}", operation.input().brief(), operation.output().brief())
}

/// Returns the transaction that a value lists. `read` returns the action for a value that was read, if there is one.
pub(super) fn transaction(value: &Value, read: &dyn Fn(&Value) -> Option<Action>) -> Result<Action, &'static str> {
    let expected = "its value must be a list of [read key value] and [write key value]";
    let mut parts = Vec::with_capacity(value.as_mixed_list().map_or(0, <[_]>::len));
    for part in value.items().ok_or(expected)? {
        let [function, key, value] = part.as_tuple().ok_or(expected)?;
        match function.as_text() {
            Some("read" | "r") => {
                if let Some(read) = read(&value) {
                    parts.push((key, read));
                }
            }
            Some("write" | "w") => parts.push((key, Action::Write(value))),
            _ => return Err(expected),
        }
    }
    Ok(Action::Transaction(Arc::new(parts)))
}

/// Returns the client of each process. Jepsen renumbers a process after `info`, but its client may still hold the lock.
/// If no operation names a client, each process is one.
fn clients(history: &RecordedHistory) -> Vec<Value> {
    let mut clients = vec![Value::NIL; history.processes().len()];
    for operation in history.operations() {
        if let Some(client) = named_client(operation) {
            clients[operation.process()] = client.clone();
        }
    }
    if clients.iter().all(Value::is_nil) {
        (0..).take(clients.len()).map(|process: i64| process.into()).collect()
    } else {
        clients
    }
}

/// Returns the token of a successful `acquire`.
pub(super) fn token(operation: &Operation) -> Option<i64> {
    operation.output().get("fence").unwrap_or(operation.output()).as_int()
}

fn named_client(operation: &Operation) -> Option<&Value> {
    operation.output().get("client").or(operation.input().get("client")).filter(|client| !client.is_nil())
}

/// The specification of one key. A fenced lock's state is `[is-held holder token]`.
pub(super) struct Spec {
    pub(super) initial: Value,
    /// The value of a multi-register's keys before their first write.
    unwritten: Value,
    is_register: bool,
}

impl Spec {
    pub(super) fn of(model: Model, options: &Options) -> Self {
        let initial = match model {
            Model::Register | Model::CasRegister => options.initial.clone(),
            Model::MultiRegister => Value::map::<Value, Value>([]),
            Model::Kv => "".into(),
            Model::Mutex => false.into(),
            Model::FencedLock => Value::list([false.into(), Value::NIL, Value::NIL]),
            Model::Queue => Value::list::<Value>([]),
        };
        Self {
            initial,
            unwritten: options.initial.clone(),
            is_register: matches!(model, Model::Register | Model::CasRegister),
        }
    }

    fn after_transaction(&self, state: &Value, parts: &[(Value, Action)], is_pending: bool) -> Option<Value> {
        let mut registers = state.entries()?;
        let find = |registers: &[(Value, Value)], key: &Value| registers.binary_search_by(|(name, _)| name.cmp(key));
        let mut written = BTreeMap::new();
        for (key, part) in parts {
            let stored = || find(registers, key).map_or(&self.unwritten, |at| &registers[at].1);
            match part {
                Action::Write(value) => _ = written.insert(key, value),
                Action::Read(seen) if is_pending || seen == written.get(key).copied().unwrap_or_else(stored) => {}
                _ => return None,
            }
        }
        if written.is_empty() {
            return Some(state.clone());
        }

        // Inserting the writes one at a time would take quadratic time.
        let mut merged = Vec::with_capacity(registers.len() + written.len());
        for (key, value) in written {
            let found = find(registers, key);
            let (Ok(at) | Err(at)) = found;
            merged.extend_from_slice(&registers[..at]);
            registers = &registers[at + usize::from(found.is_ok())..];
            if *value != self.unwritten {
                merged.push((key.clone(), value.clone()));
            }
        }
        merged.extend_from_slice(registers);
        Some(Value::map(merged))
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
            Action::Append(suffix) => Some([state.as_text()?, suffix.as_text()?].concat().as_str().into()),
            Action::Transaction(parts) => self.after_transaction(state, parts, is_pending),
            Action::Acquire(client, token) => {
                let [is_held, _, last] = state.as_tuple()?;
                let token = if is_pending { None } else { *token };
                let is_allowed = !is_held.as_bool()? && (token.is_none() || token > last.as_int());
                is_allowed.then(|| Value::list([true.into(), client.clone(), Value::from(token.or(last.as_int()))]))
            }
            Action::Release(client) => {
                let [is_held, holder, last] = state.as_tuple()?;
                let is_allowed = is_held.as_bool()? && (holder == *client || holder.is_nil() || client.is_nil());
                is_allowed.then(|| Value::list([false.into(), Value::NIL, last]))
            }
            Action::Enqueue(value) => Some(Value::list(state.items()?.chain([value.clone()]))),
            Action::Dequeue(seen) => {
                let mut items = state.items()?;
                let first = items.next().unwrap_or_default();
                (is_pending || first == *seen).then(|| Value::list(items))
            }
        }
    }

    fn only_reads(&self, action: &Action, response: Option<&()>) -> bool {
        match action {
            Action::Transaction(parts) => parts.iter().all(|(_, part)| matches!(part, Action::Read(_))),
            Action::Dequeue(seen) => response.is_some() && seen.is_nil(),
            _ => matches!(action, Action::Read(_) | Action::Differs(_)),
        }
    }
}

/// Not for queues and strings, which grow without a bound.
impl Finite for Spec {
    fn written(action: &Action) -> Option<&Value> {
        if let Action::Write(value) | Action::Cas(_, value) = action { Some(value) } else { None }
    }

    fn needed(action: &Action) -> Option<&Value> {
        if let Action::Read(value) | Action::Cas(value, _) = action { Some(value) } else { None }
    }

    fn has_token(action: &Action) -> bool {
        matches!(action, Action::Acquire(_, Some(_)))
    }

    fn value(&self, state: &Value) -> Option<Value> {
        self.is_register.then(|| state.clone())
    }
}
