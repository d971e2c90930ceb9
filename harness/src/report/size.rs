//! The result of `check --explain-size`, as tables for a terminal and as a page with charts.

use crate::report::format::{capitalised, count, plural};
use askama::Template;
use proofmark_check::size::Size;

/// The figures of one model, in words and tables.
#[non_exhaustive]
pub struct Explanation {
    /// The model and its bound.
    pub title: String,
    /// Clauses on which states the figures cover.
    pub scope: Vec<String>,
    /// The tables that have rows.
    pub tables: Vec<Table>,
}

/// A table with a bar in each row.
#[non_exhaustive]
pub struct Table {
    /// Headings of the names and of the figures.
    pub head: Vec<&'static str>,
    /// The rows.
    pub rows: Vec<Row>,
    /// A clause on the rows that were left out, if any.
    pub omitted: Option<String>,
    title: &'static str,
    about: &'static str,
}

/// A row of a [`Table`].
#[non_exhaustive]
pub struct Row {
    /// The name and the figures.
    pub cells: Vec<String>,
    /// Length of the bar, from 0 to 1.
    pub bar: f64,
    /// Advice; may be empty.
    pub advice: &'static str,
}

impl Explanation {
    /// Describes the figures of a model.
    pub fn new(title: String, size: &Size) -> Self {
        let (states, depth) = (plural(size.states as usize, "state", "states"), count(size.levels.len() as u64));
        let mut scope = match &size.cut {
            None => vec![format!("the figures cover all {states}, to depth {depth}")],
            Some(cut) => vec![
                format!("the figures cover only the {states} to depth {depth} ({cut})"),
                "deeper states may differ; --max-states, --max-depth or --timeout set another limit".to_owned(),
            ],
        };
        if size.distinguishable < size.states {
            let shown = count(size.distinguishable);
            scope.push(format!("the model hides some variables; the visible ones give {shown} states"));
        }
        let tables = [multipliers(size), variables(size), actions(size), levels(size)];
        Self { title, scope, tables: tables.into_iter().filter(|table| !table.rows.is_empty()).collect() }
    }

    fn sentences(&self) -> String {
        self.scope.iter().map(|clause| capitalised(clause) + ".").collect::<Vec<_>>().join(" ")
    }
}

/// Returns a page with the tables and bar charts of some models.
///
/// # Panics
/// Never: the template is compiled in and formats only what is already text.
pub fn page(program: &str, models: &[Explanation]) -> String {
    Page { program, models }.render().expect("every field of the page is text")
}

#[derive(Template)]
#[template(path = "size.html")]
struct Page<'a> {
    program: &'a str,
    models: &'a [Explanation],
}

impl Table {
    /// Keeps the first rows, and scales their bars to the longest.
    fn new(title: &'static str, about: &'static str, head: &[&'static str], rows: impl Iterator<Item = Row>) -> Self {
        let mut rows: Vec<_> = rows.collect();
        let more = rows.len().saturating_sub(MOST_ROWS);
        rows.truncate(MOST_ROWS);
        let longest = rows.iter().map(|row| row.bar).fold(f64::MIN_POSITIVE, f64::max);
        for row in &mut rows {
            row.bar /= longest;
        }
        let omitted = (more > 0).then(|| format!("and {} more; --format json lists all", count(more as u64)));
        Self { head: head.to_vec(), rows, omitted, title, about }
    }
}

fn multipliers(size: &Size) -> Table {
    let rows = size.multipliers.iter().map(|multiplier| {
        let factor = size.states as f64 / multiplier.states_without as f64;
        let cells = vec![multiplier.name.to_owned(), count(multiplier.states_without), format!("{factor:.2}")];
        Row { cells, bar: factor.ln(), advice: multiplier.remedy }
    });
    let about = "Features of actor models that add states. They overlap, so their factors do not multiply.";
    Table::new("Multipliers", about, &["multiplier", "states without it", "factor"], rows)
}

fn variables(size: &Size) -> Table {
    let rows = size.variables.iter().map(|variable| {
        let factor = size.distinguishable as f64 / variable.states_without as f64;
        let figures = [count(variable.values), count(variable.states_without), format!("{factor:.2}")];
        Row { cells: [variable.name.clone()].into_iter().chain(figures).collect(), bar: factor.ln(), advice: "" }
    });
    let about = "A variable with a factor of 1 follows from the others. The bars show the logarithm of the factor.";
    Table::new("Variables", about, &["variable", "values", "states without it", "factor"], rows)
}

fn actions(size: &Size) -> Table {
    let rows = size.actions.iter().map(|kind| {
        let cells = vec![kind.name.clone(), count(kind.steps), count(kind.new_states)];
        Row { cells, bar: kind.new_states as f64, advice: "" }
    });
    let about = "A state counts for the action that reached it first.";
    Table::new("Actions", about, &["action", "steps", "new states"], rows)
}

fn levels(size: &Size) -> Table {
    let per_row = size.levels.len().div_ceil(MOST_ROWS).max(1);
    let mut total = 0;
    let rows = size.levels.chunks(per_row).enumerate().map(|(at, levels)| {
        let (first, last) = (at * per_row + 1, at * per_row + levels.len());
        let depth = if first == last { first.to_string() } else { format!("{first}-{last}") };
        let new: u64 = levels.iter().sum();
        total += new;
        Row { cells: vec![depth, count(total), count(new)], bar: new as f64 / levels.len() as f64, advice: "" }
    });
    let about = "The bars show the new states per level. While they grow, the end of the search is not in sight.";
    Table::new("Growth by depth", about, &["depth", "all states", "new states"], rows)
}

/// Number of rows of a table.
const MOST_ROWS: usize = 16;
