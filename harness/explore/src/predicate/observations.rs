//! Remarks on constants that a predicate compares with values that never equal them.
//!
//! In CEL, `tm_state == "Comitted"` and `tm_state == 1` are simply false, so a search would find no state and no error.

use super::comparisons::{Comparison, Selector, comparisons};
use super::{Predicate, Variables};
use cel::objects::{Key, Map};
use cel::{Context, Value};
use proofmark_base::text::abridge;
use proofmark_input::names::is_misspelling;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The comparisons of a predicate whose constants have not occurred yet.
pub(crate) struct Observations(Vec<Observation>);

/// The values that one constant was compared with.
struct Observation {
    comparison: Comparison,
    /// The first distinct values, by their text in CEL.
    values: BTreeMap<String, Value>,
    types: BTreeSet<&'static str>,
    /// The fields of the records that lack a field of the path, by the index of that field in the path.
    other_fields: BTreeMap<usize, BTreeSet<String>>,
}

impl Observations {
    /// Returns the observations before the first state. `kinds` are the model's kinds of action.
    pub(crate) fn new(predicate: &Predicate, kinds: &[&str]) -> Self {
        let context = Context::with_env(Arc::clone(&predicate.environment));
        let all = comparisons(predicate.program.expression(), &context).into_iter().map(|comparison| Observation {
            comparison,
            values: BTreeMap::new(),
            types: BTreeSet::new(),
            other_fields: BTreeMap::new(),
        });
        let mut observations = Self(all.collect());

        for &kind in kinds {
            observations.add(&Variables::from([("kind".to_owned(), kind.into())]));
        }
        observations
    }

    /// Records the values of a state, and drops the comparisons whose constants are among them.
    pub(crate) fn add(&mut self, variables: &Variables) {
        self.0.retain_mut(|observation| {
            let first = match observation.comparison.path.first() {
                Some(Selector::Field(name)) => variables.get(name),
                Some(Selector::Size) => return !observation.add_size(),
                _ => None,
            };
            !first.is_some_and(|value| observation.add(value, 1))
        });
    }

    /// Drops the numbers and booleans that have the right type. After a path was found, their absence is no surprise.
    pub(crate) fn forget_numbers(&mut self) {
        self.0.retain(|observation| {
            !(matches!(type_name(&observation.comparison.constant), NUMBER | BOOLEAN) && observation.has_right_type())
        });
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether a constant has another type than its values, or is one of them with a typing mistake.
    pub(crate) fn suggest_mistake(&self) -> bool {
        self.0.iter().any(Observation::suggests_mistake)
    }

    /// Returns a remark for each constant that has not occurred.
    pub(crate) fn remarks(&self) -> Vec<String> {
        let mut remarks = Vec::new();
        for remark in self.0.iter().filter_map(Observation::remark) {
            if !remarks.contains(&remark) {
                remarks.push(remark);
            }
        }
        remarks
    }
}

impl Observation {
    /// Records the parts of a value that the path selects from index `depth` on. Returns whether one is the constant.
    fn add(&mut self, value: &Value, depth: usize) -> bool {
        let Some(selector) = self.comparison.path.get(depth) else {
            self.types.insert(type_name(value));
            if self.values.len() < MAX_VALUES {
                self.values.entry(source(value)).or_insert_with(|| value.clone());
            }
            return *value == self.comparison.constant;
        };

        let next = depth + 1;
        match (selector, value) {
            (Selector::Field(name), Value::Map(record)) => {
                if let Some(field) = field(record, name) {
                    return self.add(field, next);
                }
                self.other_fields.entry(depth).or_default().extend(record.map.keys().map(ToString::to_string));
                false
            }
            (&Selector::Index(index), Value::List(items)) => items.get(index).is_some_and(|item| self.add(item, next)),
            (Selector::Members | Selector::AnyIndex, Value::List(items)) => {
                items.iter().any(|item| self.add(item, next))
            }
            (Selector::Members, Value::Map(record)) => record.map.keys().any(|key| self.add(&key.into(), next)),
            (Selector::AnyIndex, Value::Map(record)) => record.map.values().any(|field| self.add(field, next)),
            _ => false,
        }
    }

    /// Records a size of unknown value. Returns whether it may be the constant.
    fn add_size(&mut self) -> bool {
        self.types.insert(NUMBER);
        self.has_right_type()
    }

    fn has_right_type(&self) -> bool {
        self.types.contains(type_name(&self.comparison.constant))
    }

    fn suggests_mistake(&self) -> bool {
        if self.types.is_empty() {
            let missing = self.missing_field();
            return missing.is_some_and(|(name, others)| others.iter().any(|other| is_misspelling(name, other)));
        }

        let wanted = spelling(&self.comparison.constant);
        !self.has_right_type() || self.values.values().any(|value| is_probably_meant(&wanted, &spelling(value)))
    }

    /// Returns the last field of the path that was looked for in vain, and the fields that its records have.
    fn missing_field(&self) -> Option<(&str, &BTreeSet<String>)> {
        let (&depth, others) = self.other_fields.last_key_value()?;
        let Selector::Field(name) = &self.comparison.path[depth] else { return None };
        Some((name, others))
    }

    fn remark(&self) -> Option<String> {
        let Comparison { subject, is_membership, constant, .. } = &self.comparison;
        if self.types.is_empty() {
            let (name, others) = self.missing_field()?;
            let nearest = most_similar(name, others.iter().map(|other| (other.clone(), other.as_str())));
            let missing = format!("In the searched states, `{subject}` never finds a field `{name}`.");
            return Some(missing + &advice(nearest, "fields", others.iter().map(String::as_str).collect()));
        }

        let constant_text = abridge(&source(constant), MAX_CHARACTERS);
        let problem = if self.has_right_type() {
            let verb = if *is_membership { "never contains" } else { "is never" };
            format!("In the searched states, `{subject}` {verb} `{constant_text}`.")
        } else {
            let subject = if *is_membership { format!("each member of `{subject}`") } else { format!("`{subject}`") };
            let types = self.types.iter().copied().collect::<Vec<_>>().join(" or ");
            format!("`{constant_text}` is {}, but in the searched states {subject} is {types}.", type_name(constant))
        };

        let mut sorted: Vec<_> = self.values.iter().collect();
        sorted.sort_by_key(|(_, value)| integer(value));
        let texts = sorted.into_iter().map(|(text, _)| text.as_str()).collect();
        Some(problem + &advice(self.nearest(), "values", texts))
    }

    /// Returns the text of the value that is most like the constant. The list of integers needs no such hint.
    fn nearest(&self) -> Option<&str> {
        let constant = &self.comparison.constant;
        if integer(constant).is_some() && self.has_right_type() {
            return None;
        }
        most_similar(&spelling(constant), self.values.iter().map(|(text, value)| (spelling(value), text.as_str())))
    }
}

/// Returns whether `written` is the first words of a value's spelling, or that spelling with a typing mistake.
fn is_probably_meant(written: &str, spelling: &str) -> bool {
    let is_beginning = spelling.strip_prefix(written).is_some_and(|rest| !rest.starts_with(char::is_alphanumeric));

    // Texts that differ in a number, such as those of actions, are not misspelt.
    let digits = |text: &str| text.replace(|c: char| !c.is_ascii_digit(), "");
    is_beginning || is_misspelling(written, spelling) && digits(written) == digits(spelling)
}

/// Returns the sentences that suggest the nearest value or field, and list those that occur.
fn advice(nearest: Option<&str>, plural: &str, mut all: Vec<&str>) -> String {
    let question = nearest.map_or_default(|text| format!(" Did you mean `{}`?", abridge(text, MAX_CHARACTERS)));
    if all.is_empty() {
        return question;
    }

    let verb = if all.len() > LISTED { "include" } else { "are" };
    all.truncate(LISTED);
    let quoted: Vec<_> = all.into_iter().map(|text| format!("`{}`", abridge(text, MAX_CHARACTERS))).collect();
    format!("{question} The {plural} that occur {verb} {}.", quoted.join(", "))
}

/// Returns the text of the candidate whose spelling is most like `wanted`, if any is alike.
fn most_similar<'a>(wanted: &str, candidates: impl Iterator<Item = (String, &'a str)>) -> Option<&'a str> {
    let wanted = wanted.to_lowercase();
    let scored = candidates.map(|(spelling, text)| {
        let spelling = spelling.to_lowercase();
        let floor = if is_probably_meant(&wanted, &spelling) { MIN_SIMILARITY } else { 0.0 };
        (strsim::jaro_winkler(&wanted, &spelling).max(floor), text)
    });

    // `min_by` keeps the first of equally similar candidates.
    scored.filter(|(score, _)| *score >= MIN_SIMILARITY).min_by(|a, b| b.0.total_cmp(&a.0)).map(|(_, text)| text)
}

/// Returns a value as the page shows it, such as `Prepared(0)`, which users are apt to put in quotes.
fn spelling(value: &Value) -> String {
    match value {
        Value::String(text) => text.to_string(),
        Value::Map(record) => match (field(record, "tag"), field(record, "value")) {
            (Some(tag), Some(content)) => format!("{}({})", spelling(tag), spelling(content)),
            _ => source(value),
        },
        _ => source(value),
    }
}

/// Returns the text of a value in CEL.
fn source(value: &Value) -> String {
    match value {
        Value::String(text) => format!("{text:?}"),
        Value::List(items) => format!("[{}]", items.iter().map(source).collect::<Vec<_>>().join(", ")),
        Value::Map(record) => {
            let entry = |(key, value): (&Key, &Value)| format!("{}: {}", source(&key.into()), source(value));
            let mut entries: Vec<_> = record.map.iter().map(entry).collect();
            entries.sort();
            format!("{{{}}}", entries.join(", "))
        }
        scalar => super::shown(scalar),
    }
}

fn field<'a>(record: &'a Map, name: &str) -> Option<&'a Value> {
    record.map.get(&Key::from(name))
}

fn integer(value: &Value) -> Option<i64> {
    if let Value::Int(integer) = value { Some(*integer) } else { None }
}

fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Bool(_) => BOOLEAN,
        Value::Int(_) | Value::UInt(_) | Value::Float(_) => NUMBER,
        Value::String(_) => "a string",
        Value::List(_) => "a list",
        Value::Map(_) => "a record",
        Value::Null => "null",
        _ => "of another type",
    }
}

const BOOLEAN: &str = "a boolean";
const NUMBER: &str = "a number";
/// Number of distinct values among which the nearest is sought.
const MAX_VALUES: usize = 500;
/// Number of values that a remark lists.
const LISTED: usize = 12;
/// Length of a value in a remark.
const MAX_CHARACTERS: usize = 100;
/// Jaro-Winkler similarity from which a value is suggested.
const MIN_SIMILARITY: f64 = 0.75;
