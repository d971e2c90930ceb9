//! Shows the states of actor models in Rust's notation, and the messages that a step adds and removes.

use proofmark_vocabulary::{Change, Value};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::{self, Debug};

/// Returns whether a state has the fields that every actor model has.
pub fn is_of_actors(state: &Value) -> bool {
    matches!(state, Value::Record(fields) if fields.contains_key("actor0")) && network(state).is_some()
}

/// Returns the text of `{:#?}` by which states of a plain model or of an actor model are compared; `None` for other
/// states. It omits the network of an actor model: see [`network_changes`].
pub fn debug_text(state: &Value) -> Option<Cow<'_, str>> {
    match state {
        Value::Text(text) => Some(text.into()),
        Value::Record(fields) if is_of_actors(state) => {
            Some(text(fields.iter().filter(|(name, _)| *name != "network")).into())
        }
        _ => None,
    }
}

/// Returns the messages that a step of an actor model removes from the network, as `- (0 → 1: Ping)`, and then those
/// that it adds, with `+`. Each copy counts. The result is empty for other models.
pub fn network_changes(before: &Value, after: &Value) -> Vec<String> {
    let messages = |state| network(state).filter(|_| is_of_actors(state)).unwrap_or_default();
    let (before, after) = (messages(before), messages(after));
    let (mut removed, mut added) = (Vec::new(), after.clone());
    for message in &before {
        match added.iter().position(|other| other == message) {
            Some(kept) => drop(added.remove(kept)),
            None => removed.push(*message),
        }
    }
    // An actor has moved a message to the end of its channel to itself.
    if removed.is_empty()
        && added.is_empty()
        && let Some((&moved, _)) = before.iter().zip(&after).find(|(old, new)| old != new)
    {
        (removed, added) = (vec![moved], vec![moved]);
    }
    let lines = |sign, messages: Vec<_>| messages.into_iter().map(move |message| format!("{sign} {:?}", Rust(message)));
    lines('-', removed).chain(lines('+', added)).collect()
}

/// Like [`Value::changes`], but states of an actor model differ in single fields and messages, in Rust's notation.
pub fn differences(one: &Value, other: &Value) -> Vec<Change> {
    let texts = debug_text(one).zip(debug_text(other)).filter(|_| is_of_actors(one) && is_of_actors(other));
    let mut changes = texts.and_then(|(one, other)| super::changes(&one, &other)).unwrap_or_default();
    changes.extend(network_changes(one, other).iter().map(|line| {
        let message = |sign| line.strip_prefix(sign).map(Value::from);
        Change { path: "network".to_owned(), before: message("- "), after: message("+ ") }
    }));
    // The texts are shortened, so they can be equal although the states are not.
    if changes.is_empty() { one.changes(other) } else { changes }
}

/// Like [`Value::changes`], but the network of an actor model changes as a whole, since its messages change positions.
pub(crate) fn value_changes(before: &Value, after: &Value) -> Vec<Change> {
    let mut changes = before.changes(after);
    let all = changes.len();
    if is_of_actors(before) {
        changes.retain(|change| !change.path.starts_with("network["));
    }
    if changes.len() < all {
        let [before, after] =
            [before, after].map(|state| network(state).map(|all| Value::list(all.into_iter().cloned())));
        changes.push(Change { path: "network".to_owned(), before, after });
    }
    changes
}

/// Returns the fields of a state as `{:#?}` writes a struct.
pub(super) fn text<'a>(fields: impl Iterator<Item = (&'a String, &'a Value)>) -> String {
    let fields = Value::fields(fields.map(|(name, value)| (name, value.clone())));
    format!("State {:#?}", Rust(&fields))
}

fn network(state: &Value) -> Option<Vec<&Value>> {
    let Value::Record(fields) = state else { return None };
    match fields.get("network")? {
        Value::Set(messages) => Some(messages.iter().collect()),
        Value::List(messages) => Some(messages.iter().collect()),
        _ => None,
    }
}

/// A value in Rust's notation, with a message as `0 → 1: Ping`.
struct Rust<'a>(&'a Value);

impl Debug for Rust<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Value::Text(text) if text.is_empty() => f.write_str("\"\""),
            Value::Set(members) => f.debug_set().entries(members.iter().map(Rust)).finish(),
            Value::List(members) => f.debug_list().entries(members.iter().map(Rust)).finish(),
            Value::Record(fields) => {
                let mut map = f.debug_map();
                for (name, value) in fields {
                    map.entry(&format_args!("{name}"), &Rust(value));
                }
                map.finish()
            }
            Value::Variant(name, content) => match &**content {
                Value::Record(fields) if name == "Envelope" && fields.keys().eq(["dst", "msg", "src"]) => {
                    write!(f, "({} → {}: {:?})", fields["src"], fields["dst"], Rust(&fields["msg"]))
                }
                Value::List(members) if name != "Some" && members.len() > 1 => {
                    let mut named = f.debug_tuple(name);
                    members.iter().fold(&mut named, |named, member| named.field(&Rust(member))).finish()
                }
                Value::Record(fields) if name != "Some" => {
                    if let Some(calls) = calls(name, fields) {
                        return Rust(&calls).fmt(f);
                    }
                    let mut named = f.debug_struct(name);
                    fields.iter().fold(&mut named, |named, (name, value)| named.field(name, &Rust(value))).finish()
                }
                content => f.debug_tuple(name).field(&Rust(content)).finish(),
            },
            scalar => write!(f, "{scalar}"),
        }
    }
}

/// Returns the calls that one of Stateright's consistency testers has recorded, without its bookkeeping. `None` for
/// another struct, and for an invalid history.
fn calls(name: &str, fields: &BTreeMap<String, Value>) -> Option<Value> {
    let is_tester = matches!(name, "LinearizabilityTester" | "SequentialConsistencyTester");
    if !is_tester || fields.get("is_valid_history") != Some(&Value::Boolean(true)) {
        return None;
    }
    // An empty map is read as a set.
    let by_actor = |field| if let Some(Value::Record(entries)) = fields.get(field) { Some(entries) } else { None };
    let mut calls: BTreeMap<&String, Vec<String>> = BTreeMap::new();
    for (actor, completed) in by_actor("history_by_thread").into_iter().flatten() {
        let Value::List(completed) = completed else { return None };
        for call in completed {
            let Value::List(call) = call else { return None };
            let [.., operation, result] = call.as_slice() else { return None };
            calls.entry(actor).or_default().push(format!("{:?} returned {:?}", Rust(operation), Rust(result)));
        }
    }
    for (actor, pending) in by_actor("in_flight_by_thread").into_iter().flatten() {
        let operation = match pending {
            Value::List(call) if name == "LinearizabilityTester" => call.last()?,
            operation => operation,
        };
        calls.entry(actor).or_default().push(format!("{:?} pending", Rust(operation)));
    }
    Some(Value::fields(calls.into_iter().flat_map(|(actor, calls)| {
        (1..).zip(calls).map(move |(number, call)| (format!("actor {actor}, call {number}"), call.into()))
    })))
}
