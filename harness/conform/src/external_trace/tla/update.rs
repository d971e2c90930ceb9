//! The operators with which a TLA+ trace records the changes of a variable.

use super::format::value_of;
use super::matching::{BAG, Matcher, is_empty};
use proofmark_vocabulary::Value;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;
use std::fmt;

/// A change of a variable, or of the part of it at a path.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(super) struct Update {
    op: Operator,
    #[serde(deserialize_with = "values")]
    pub(super) path: Vec<Value>,
    #[serde(deserialize_with = "values")]
    pub(super) args: Vec<Value>,
}

/// The operators of the module `TVOperators`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
enum Operator {
    Init,
    InitRec,
    Update,
    UpdateRec,
    Unchanged,
    AddElement,
    AddElements,
    RemoveElement,
    Clear,
    #[serde(alias = "AddToBag")]
    AddElementToBag,
    #[serde(alias = "RemoveFromBag")]
    RemoveElementFromBag,
    ClearBag,
    AppendElement,
    SetKey,
    ResetKey,
    Add,
    Sub,
}

impl Update {
    /// Returns whether the update has all arguments that its operator takes.
    pub(super) fn has_its_arguments(&self) -> bool {
        let needed = match self.op {
            Operator::Init | Operator::InitRec | Operator::Unchanged | Operator::Clear | Operator::ClearBag => 0,
            Operator::SetKey => 2,
            _ => 1,
        };
        self.args.len() >= needed
    }

    /// Returns the keys that select the part that is updated.
    pub(super) fn keys(&self) -> impl Iterator<Item = &Value> {
        let has_key = matches!(self.op, Operator::SetKey | Operator::ResetKey);
        self.path.iter().chain(self.args.first().filter(|_| has_key))
    }

    /// Applies the update to a variable of the model. The result mixes the model's values with recorded ones, so it
    /// must be compared by [`Matcher::matches`]. Returns `None` if the variable has no such part, or another type.
    pub(super) fn apply(&self, matcher: &Matcher, variable: &mut Value, initial: Option<&Value>) -> Option<()> {
        let initial = || {
            let mut initial = initial?.clone();
            self.path.iter().try_fold(&mut initial, |value, key| part(matcher, value, key)).cloned()
        };
        if let (Operator::Update, [path @ .., key]) = (self.op, &self.path[..]) {
            let parent = path.iter().try_fold(variable, |value, key| part(matcher, value, key))?;
            return set(matcher, parent, key, self.args.first()?.clone());
        }
        let target = self.path.iter().try_fold(variable, |value, key| part(matcher, value, key))?;
        match (self.op, &self.args[..], target) {
            (Operator::Unchanged, ..) => {}
            (Operator::Init | Operator::InitRec, _, target) => *target = initial()?,
            (Operator::Update, [value, ..], target) => *target = value.clone(),
            (Operator::UpdateRec, [Value::Record(fields), ..], target) => {
                for (key, value) in fields {
                    // A field that the record does not have is ignored.
                    if let Some(field) = part(matcher, target, &key.as_str().into()) {
                        *field = value.clone();
                    }
                }
            }
            (Operator::SetKey, [key, value, ..], target) => set(matcher, target, key, value.clone())?,
            (Operator::ResetKey, [key, ..], target) => *part(matcher, target, key)? = "none".into(),
            (Operator::Clear | Operator::ClearBag, _, target) => *target = Value::set::<Value>([]),
            (Operator::AddElement, [member, ..], Value::Set(members)) => drop(members.insert(member.clone())),
            (Operator::AddElements, [Value::List(added), ..], Value::Set(members)) => members.extend(added.clone()),
            (Operator::RemoveElement, [member, ..], Value::Set(members)) => {
                members.retain(|other| !matcher.matches(member, other));
            }
            (Operator::AddElementToBag, [member, ..], target) => bag(target)?.push(member.clone()),
            (Operator::RemoveElementFromBag, [member, ..], target) => {
                let members = bag(target)?;
                members.iter().position(|other| matcher.matches(member, other)).map(|at| members.remove(at));
            }
            (Operator::AppendElement, [member, ..], Value::List(members)) => members.push(member.clone()),
            (Operator::AppendElement, [member, ..], target) if is_empty(target) => {
                *target = Value::list([member.clone()]);
            }
            (Operator::Add, [Value::Integer(more), ..], Value::Integer(sum)) => *sum = sum.checked_add(*more)?,
            (Operator::Sub, [Value::Integer(less), ..], Value::Integer(sum)) => *sum = sum.checked_sub(*less)?,
            _ => return None,
        }
        Some(())
    }
}

/// Reads like `[rm-0] Update(prepared)`.
impl fmt::Display for Update {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.path.iter().try_for_each(|key| write!(f, "[{key}]"))?;
        let arguments: Vec<_> = self.args.iter().map(ToString::to_string).collect();
        write!(f, " {:?}({})", self.op, arguments.join(", "))
    }
}

fn values<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Value>, D::Error> {
    Ok(Vec::deserialize(from)?.into_iter().map(value_of).collect())
}

/// Returns the field or member of a value that a key stands for.
fn part<'a>(matcher: &Matcher, value: &'a mut Value, key: &Value) -> Option<&'a mut Value> {
    match value {
        Value::Record(fields) => {
            let name = matcher.field(&key.to_string(), fields)?.clone();
            fields.get_mut(&name)
        }
        Value::List(members) => members.get_mut(matcher.index(key)?),
        Value::Variant(tag, content) if tag == "Some" => part(matcher, content, key),
        _ => None,
    }
}

/// Sets a field or member. A map of the model may omit keys for which a function in TLA+ has a value.
fn set(matcher: &Matcher, parent: &mut Value, key: &Value, value: Value) -> Option<()> {
    if let Some(part) = part(matcher, parent, key) {
        *part = value;
        return Some(());
    }
    if matches!(parent, Value::Set(members) if members.is_empty()) {
        // The `Debug` text of an empty map is that of an empty set.
        *parent = Value::Record(BTreeMap::new());
    }
    let Value::Record(fields) = parent else { return None };
    fields.insert(key.to_string(), value);
    Some(())
}

/// Returns the members of a bag, which the model must keep as a list.
fn bag(value: &mut Value) -> Option<&mut Vec<Value>> {
    if matches!(value, Value::List(_)) {
        *value = Value::Variant(BAG.to_owned(), Box::new(value.clone()));
    } else if is_empty(value) {
        *value = Value::Variant(BAG.to_owned(), Box::new(Value::List(Vec::new())));
    }
    let Value::Variant(tag, members) = value else { return None };
    let Value::List(members) = &mut **members else { return None };
    (tag == BAG).then_some(members)
}
