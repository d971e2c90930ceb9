//! Predicates over states, which users write in CEL, the Common Expression Language.
//!
//! The fields of a state are variables. Write `state["that name"]` for a field whose name is not a CEL identifier, and
//! `state` for a state that is not a record. `properties["agreement"]` is the value of that property in the state.
//! `action` and `kind` describe the step that led to the state. A set is the sorted list of its members.

mod comparisons;
mod expression;
mod observations;

pub(crate) use observations::Observations;

use super::RequestError;
use cel::objects::{Key, Map};
use cel::{Context, Env, Program};
use expression::Expression;
use proofmark_check::state_space::{Edge, StateId, Truth, Walk};
use proofmark_check::state_text::{is_of_actors, with_names};
use proofmark_registry::InputError;
use proofmark_vocabulary::Value;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

/// A predicate, or any other expression over a state.
pub struct Predicate {
    program: Program,
    /// The standard library.
    environment: Arc<Env>,
    text: String,
    /// The names that the expression uses.
    names: Box<Expression>,
}

/// The values of an expression's variables in one state.
type Variables = BTreeMap<String, cel::Value>;

// The environment holds boxed functions, but is never changed, so a panic cannot leave it inconsistent.
impl std::panic::UnwindSafe for Predicate {}
impl std::panic::RefUnwindSafe for Predicate {}

impl Predicate {
    /// Compiles an expression.
    ///
    /// # Errors
    /// If it is invalid, is too long, or calls a function that CEL lacks.
    pub fn compile(text: &str) -> Result<Self, String> {
        if text.len() > MAX_LENGTH {
            return Err(format!("a predicate has at most {MAX_LENGTH} characters; this one has {}", text.len()));
        }
        let environment = Arc::new(Env::stdlib());
        let program = environment.compile(text).map_err(|wrong| wrong.to_string())?;
        let names = Box::new(Expression::of(program.expression(), &environment)?);
        Ok(Self { program, environment, text: text.to_owned(), names })
    }

    /// Returns whether the expression uses `action` or `kind`.
    pub fn asks_action(&self) -> bool {
        self.uses("action") || self.uses("kind")
    }

    fn uses(&self, name: &str) -> bool {
        self.names.variables.contains(name)
    }

    /// Rejects a variable, field or property that no state has. Checks the first state and then a sample of others,
    /// since states may have different fields.
    ///
    /// # Errors
    /// If there is such a variable. The error names it.
    pub fn refuse_unknown(&self, walk: &mut Walk) -> Result<(), RequestError> {
        self.refuse_unknown_properties(walk)?;
        let names = &self.names;
        let mut known: BTreeSet<String> = BUILT_IN_VARIABLES.iter().map(ToString::to_string).collect();
        let asked: BTreeSet<String> = names.variables.difference(&names.types).chain(&names.fields).cloned().collect();
        let mut look = |walk: &Walk, states: usize| {
            for id in 0..walk.met().min(states) {
                let value = walk.value(id);
                if let Value::Record(fields) = with_fields(&value).unwrap_or(value) {
                    known.extend(fields.into_keys());
                }
                if asked.is_subset(&known) {
                    return true;
                }
            }
            asked.is_subset(&known)
        };
        if look(walk, 1) {
            return Ok(());
        }
        walk.look_around(SAMPLED_STATES);
        if look(walk, SAMPLED_STATES) {
            return Ok(());
        }
        let unknown = asked.difference(&known).next().cloned().unwrap_or_default();
        Err(InputError::unknown("field of the state", &unknown, known.iter().map(String::as_str)).into())
    }

    fn refuse_unknown_properties(&self, walk: &Walk) -> Result<(), RequestError> {
        let Some(&first) = walk.initial().first().filter(|_| !self.names.properties.is_empty()) else { return Ok(()) };
        let known: BTreeSet<_> = walk.truths(first).iter().map(key_of).collect();
        match self.names.properties.difference(&known).next() {
            Some(unknown) => {
                let known = known.iter().map(String::as_str);
                Err(InputError::unknown("property of single states", unknown, known).into())
            }
            None => Ok(()),
        }
    }

    /// Returns the variables that the expression uses, in a state. `by` is the step that reached it, if any.
    pub(crate) fn variables(&self, walk: &Walk, id: StateId, by: Option<(StateId, Edge)>) -> Variables {
        let mut variables = Variables::new();
        let value = walk.value(id);
        let parsed = with_fields(&value);
        let named = parsed.as_ref().unwrap_or(&value);
        if let Value::Record(fields) = named {
            for (name, field) in fields.iter().filter(|(name, _)| self.uses(name)) {
                variables.insert(name.clone(), converted(field));
            }
        }
        if self.uses("state") {
            // The state of a plain model stays a text, unless the expression asks for its fields.
            let is_text = matches!(value, Value::Text(_)) && self.names.fields.is_empty() && !self.names.tests_fields;
            variables.insert("state".to_owned(), converted(if is_text { &value } else { named }));
        }
        if self.uses("properties") {
            let truths = walk.truths(id);
            let entries = truths.iter().map(|truth| (Key::from(key_of(truth)), cel::Value::Bool(truth.holds)));
            variables.insert("properties".to_owned(), map(entries.collect()));
        }
        if self.asks_action() {
            let (action, kind) = by.map_or_else(Default::default, |(before, edge)| walk.action(before, edge));
            variables.insert("action".to_owned(), action.into());
            variables.insert("kind".to_owned(), kind.unwrap_or_default().into());
        }
        variables
    }

    /// Evaluates the expression. Fails if, for example, it asks for a field that the state lacks.
    fn evaluate(&self, variables: Variables) -> Result<cel::Value, String> {
        let mut context = Context::with_env(Arc::clone(&self.environment));
        for (name, value) in variables {
            context.add_variable_from_value(name, value);
        }
        self.program.execute(&context).map_err(|wrong| wrong.to_string())
    }

    fn evaluate_truth(&self, variables: Variables) -> Result<bool, String> {
        match self.evaluate(variables)? {
            cel::Value::Bool(holds) => Ok(holds),
            other => Err(format!("`{}` must be true or false, but is {}", self.text, shown(&other))),
        }
    }

    /// Returns whether the predicate holds in a state.
    ///
    /// # Errors
    /// If it cannot be evaluated there, or is neither true nor false.
    pub fn holds(&self, walk: &Walk, id: StateId, by: Option<(StateId, Edge)>) -> Result<bool, String> {
        self.evaluate_truth(self.variables(walk, id, by))
    }

    /// Like [`Self::holds`], and adds the state to the observations.
    pub(crate) fn holds_observed(
        &self,
        walk: &Walk,
        id: StateId,
        by: Option<(StateId, Edge)>,
        observations: &mut Observations,
    ) -> Result<bool, String> {
        let variables = self.variables(walk, id, by);
        observations.add(&variables);
        self.evaluate_truth(variables)
    }

    /// Returns the value in a state as text, or `not defined` if the evaluation fails.
    pub fn key(&self, walk: &Walk, id: StateId) -> String {
        let value = self.evaluate(self.variables(walk, id, None));
        value.map_or_else(|_| "not defined".to_owned(), |value| shown(&value))
    }
}

/// Returns the key of a claim's predicate in `properties`.
fn key_of(truth: &Truth) -> String {
    let name = truth.claim;
    match truth.predicate {
        "state" => name.to_owned(),
        part => format!("{name}: {part}"),
    }
}

/// Returns a state with the fields that an expression can name, unless it has them already.
fn with_fields(state: &Value) -> Option<Value> {
    match state {
        Value::Text(text) => Some(flattened(with_names(text))),
        state if is_of_actors(state) => Some(flattened(state.clone())),
        _ => None,
    }
}

/// Makes the fields of structs and variants accessible without `.value`. Their name is `tag`, unless a field is.
fn flattened(value: Value) -> Value {
    match value {
        Value::Set(members) => Value::list(members.into_iter().map(flattened)),
        Value::List(members) => Value::list(members.into_iter().map(flattened)),
        Value::Record(fields) => Value::fields(fields.into_iter().map(|(name, field)| (name, flattened(field)))),
        Value::Variant(tag, content) => match (matches!(*content, Value::Record(_)), flattened(*content)) {
            (true, Value::Record(mut fields)) => {
                fields.entry("tag".to_owned()).or_insert(tag.into());
                Value::Record(fields)
            }
            (_, content) => Value::Variant(tag, Box::new(content)),
        },
        scalar => scalar,
    }
}

/// A value as CEL knows it.
fn converted(value: &Value) -> cel::Value {
    let all = |members: &mut dyn Iterator<Item = &Value>| cel::Value::List(Arc::new(members.map(converted).collect()));
    match value {
        Value::Boolean(value) => cel::Value::Bool(*value),
        Value::Integer(value) => cel::Value::Int(*value),
        Value::Text(value) => cel::Value::String(Arc::new(value.clone())),
        Value::Set(members) => all(&mut members.iter()),
        Value::List(members) => all(&mut members.iter()),
        Value::Record(fields) => {
            map(fields.iter().map(|(name, field)| (Key::from(name.clone()), converted(field))).collect())
        }
        Value::Variant(tag, value) => map(HashMap::from([
            (Key::from("tag".to_owned()), cel::Value::String(Arc::new(tag.clone()))),
            (Key::from("value".to_owned()), converted(value)),
        ])),
    }
}

fn map(entries: HashMap<Key, cel::Value>) -> cel::Value {
    cel::Value::Map(Map { map: Arc::new(entries) })
}

/// A value of CEL as a short text, the same for equal ones.
fn shown(value: &cel::Value) -> String {
    match value {
        cel::Value::Bool(value) => value.to_string(),
        cel::Value::Int(value) => value.to_string(),
        cel::Value::UInt(value) => value.to_string(),
        cel::Value::Float(value) => value.to_string(),
        cel::Value::String(value) => value.to_string(),
        cel::Value::List(members) => format!("[{}]", members.iter().map(shown).collect::<Vec<_>>().join(", ")),
        cel::Value::Map(map) => {
            let mut entries: Vec<_> = map.map.iter().map(|(name, value)| format!("{name}: {}", shown(value))).collect();
            entries.sort();
            format!("{{{}}}", entries.join(", "))
        }
        cel::Value::Null => "null".to_owned(),
        other => format!("{other:?}"),
    }
}

/// The most characters of a predicate.
const MAX_LENGTH: usize = 1_000;
/// Variables that are defined in addition to a state's fields.
const BUILT_IN_VARIABLES: [&str; 4] = ["action", "kind", "properties", "state"];
/// Number of states that are searched for a variable before it is rejected.
const SAMPLED_STATES: usize = 5_000;

#[cfg(test)]
mod tests;
