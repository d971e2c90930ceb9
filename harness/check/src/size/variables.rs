//! Counts the values of each variable, and the states that remain without it.
//!
//! The hash of a state is a sum with a term for each of its parts. Subtracting a variable's terms gives the hash of the
//! state without that variable.

use super::Variable;
use crate::collections::compact;
use foldhash::quality::FixedState;
use proofmark_vocabulary::Value;
use std::cmp::Reverse;
use std::collections::HashMap;
use std::hash::{BuildHasher, Hash};

/// The variables of all states so far.
pub(super) struct Variables {
    /// The whole state first, and each column before those of its parts.
    columns: Vec<Column>,
    states: usize,
}

/// A variable, in all actors or all members of a collection.
#[derive(Default)]
struct Column {
    name: String,
    parent: usize,
    parts: HashMap<String, usize, FixedState>,
    /// Sum of its terms in each state. Missing entries at the end are 0.
    sums: Vec<u64>,
    /// Hashes of its values, each with the first state that has it.
    values: HashMap<u64, usize>,
    /// If it is a list or a map: the hash of its first length or keys.
    shape: Option<u64>,
    /// The first state in which it has another shape. The members of such a collection are no variables.
    changes_shape_in: Option<usize>,
}

impl Variables {
    pub(super) fn new() -> Self {
        Self { columns: vec![Column::default()], states: 0 }
    }

    pub(super) fn add(&mut self, state: &Value) {
        self.variable(Some(0), 0, state);
        self.states += 1;
    }

    pub(super) fn of_first(&self, states: usize) -> Projections<'_> {
        Projections { columns: &self.columns, states }
    }

    /// Records a value in its column, and returns the sum of its terms. `place` is the hash of its exact path.
    fn variable(&mut self, column: Option<usize>, place: u64, value: &Value) -> u64 {
        let sum = self.terms(column, place, value);
        if let Some(column) = column.map(|column| &mut self.columns[column]) {
            column.sums.resize(self.states + 1, 0);
            column.sums[self.states] = column.sums[self.states].wrapping_add(sum);
            column.values.entry(hash(value)).or_insert(self.states);
        }
        sum
    }

    fn terms(&mut self, column: Option<usize>, place: u64, value: &Value) -> u64 {
        let mut sum = 0_u64;
        let mut add = |term| sum = sum.wrapping_add(term);
        match value {
            Value::Variant(name, content) => {
                add(hash((place, name)));
                add(self.terms(column, hash((place, "content")), content));
            }
            Value::Record(fields) => {
                let is_map = !fields.keys().all(|name| is_identifier(name));
                let members = is_map.then(|| self.members(column, hash(fields.keys().collect::<Vec<_>>())));
                for (name, value) in fields {
                    let part = members.unwrap_or_else(|| self.part(column?, without_actor_number(name)));
                    add(self.variable(part, hash((place, name)), value));
                }
            }
            Value::List(values) => {
                add(hash((place, values.len())));
                // A state that is a tuple or an array has no other variables than its members.
                let is_state = column == Some(0) && values.len() <= LONGEST_TUPLE;
                let members = (!is_state).then(|| self.members(column, hash(values.len())));
                for (at, value) in values.iter().enumerate() {
                    let part = members.unwrap_or_else(|| self.part(0, &format!("[{at}]")));
                    add(self.variable(part, hash((place, at)), value));
                }
            }
            _ => add(hash((place, value))),
        }
        sum
    }

    /// Returns the column for the members of a collection, as long as its shape has always been the same.
    fn members(&mut self, column: Option<usize>, shape: u64) -> Option<usize> {
        let collection = &mut self.columns[column?];
        if *collection.shape.get_or_insert(shape) != shape {
            collection.changes_shape_in.get_or_insert(self.states);
        }
        if collection.changes_shape_in.is_some() { None } else { self.part(column?, MEMBERS) }
    }

    /// Returns the column of a part; `None` if there are too many.
    fn part(&mut self, parent: usize, name: &str) -> Option<usize> {
        if let Some(&known) = self.columns[parent].parts.get(name) {
            return Some(known);
        }
        let new = self.columns.len();
        // Some room is left for the fields of the state itself.
        if new >= if parent == 0 { 2 * MOST_COLUMNS } else { MOST_COLUMNS } {
            return None;
        }
        let outer = &mut self.columns[parent];
        outer.parts.insert(name.to_owned(), new);
        let name = match (parent, name.starts_with('[')) {
            (0, true) => format!("state{name}"),
            (0, false) => name.to_owned(),
            (_, true) => format!("{}{name}", outer.name),
            (_, false) => format!("{}.{name}", outer.name),
        };
        self.columns.push(Column { name, parent, ..Column::default() });
        Some(new)
    }
}

/// The variables of the first states.
pub(super) struct Projections<'a> {
    columns: &'a [Column],
    pub(super) states: usize,
}

impl Projections<'_> {
    /// Returns the number of states that differ in some variable.
    pub(super) fn states(&self) -> u64 {
        distinct((0..self.states).map(|state| self.columns[0].sum(state)))
    }

    /// Returns the hash of each state without one of its own fields; `None` if there is no such field.
    pub(super) fn without(&self, field: &str) -> Option<impl Iterator<Item = u64>> {
        self.columns[0].parts.get(field).map(|&column| self.remainders(&self.columns[column]))
    }

    pub(super) fn variables(&self) -> Vec<Variable> {
        let columns = self.columns.iter().skip(1).filter(|column| !column.name.ends_with(MEMBERS));
        let counted = columns.filter(|column| self.is_variable(column)).filter_map(|column| {
            let values = column.values.values().filter(|&&first| first < self.states).count() as u64;
            let name = column.name.clone();
            (values > 1).then(|| Variable { name, values, states_without: distinct(self.remainders(column)) })
        });
        let mut variables: Vec<_> = counted.collect();
        compact::sort_by_key(&mut variables, |variable| (variable.states_without, Reverse(variable.values)));
        variables
    }

    fn remainders(&self, column: &Column) -> impl Iterator<Item = u64> {
        (0..self.states).map(|state| self.columns[0].sum(state).wrapping_sub(column.sum(state)))
    }

    /// Returns whether a column is outside all collections whose shape changes.
    fn is_variable(&self, column: &Column) -> bool {
        let parent = &self.columns[column.parent];
        let is_lost = column.name.ends_with(MEMBERS) && parent.changes_shape_in.is_some_and(|at| at < self.states);
        !is_lost && (column.parent == 0 || self.is_variable(parent))
    }
}

impl Column {
    fn sum(&self, state: usize) -> u64 {
        self.sums.get(state).copied().unwrap_or(0)
    }
}

pub(super) fn hash(value: impl Hash) -> u64 {
    FixedState::default().hash_one(value)
}

pub(super) fn distinct(hashes: impl Iterator<Item = u64>) -> u64 {
    let mut hashes: Vec<_> = hashes.collect();
    hashes.sort_unstable();
    hashes.dedup();
    hashes.len() as u64
}

fn is_identifier(name: &str) -> bool {
    !name.starts_with(|c: char| c.is_ascii_digit()) && name.chars().all(|c| c.is_alphanumeric() || c == '_')
}

fn without_actor_number(field: &str) -> &str {
    if field.strip_prefix("actor").is_some_and(|number| number.parse::<usize>().is_ok()) { "actor*" } else { field }
}

/// The step of a path to all members of a collection.
const MEMBERS: &str = "[*]";
/// Number of members up to which a state that is a list has a variable for each.
const LONGEST_TUPLE: usize = 12;
/// Number of columns beyond which no further nested field gets one. Each takes 8 bytes per state.
const MOST_COLUMNS: usize = 128;
