//! `check --explain-size`: why a model has many states.

use super::args::GlobalArgs;
use super::output::{DOUBT, FAINT, Output, STRONG, plain};
use super::session::Session;
use super::{CommandResult, Failure, exit, interrupt};
use crate::report::format::title;
use crate::report::size::{Explanation, Table, page};
use crate::report::write_atomically;
use proofmark_check::size::{self, Size};
use proofmark_check::{Cut, Options};
use proofmark_registry::Case;
use std::time::Duration;

/// Explains the size of each case. No property is checked, so the exit code is never that of *ok*.
pub(super) fn run(session: &mut Session<'_>, cases: &[&Case], mut options: Options) -> CommandResult {
    let GlobalArgs { junit, itf, github, .. } = &session.global;
    if junit.is_some() || itf.is_some() || *github {
        return Err(Failure::Usage("--explain-size checks nothing; leave out --junit, --itf and --github".to_owned()));
    }
    if options.max_states.is_none() && options.max_depth.is_none() && options.timeout.is_none() {
        (options.max_states, options.timeout) = (Some(DEFAULT_STATES), Some(DEFAULT_TIME));
    }
    let mut explanations = Vec::new();
    for case in cases.iter().take_while(|_| !interrupt::requested()) {
        let title = title(case.model, case.bound.name, case.mutant.as_deref());
        let size =
            session.watch(&title, "analysing", |watcher| size::explain(&case.subject.model(), &options, watcher));
        let Some(size) = session.attempt(size) else { continue };
        let mut explanation = Explanation::new(title, &size);
        explanation.scope.extend(options.symmetry.then(|| "symmetric states count as one".to_owned()));
        if session.json() {
            session.json_line(&json(case, &options, &size))?;
        } else {
            show(&mut session.out, &explanation);
        }
        explanations.push(explanation);
    }
    if !session.json() {
        session.out.line(format_args!("{DOUBT}incomplete{DOUBT:#}: --explain-size checks no property"));
    }
    if let Some(file) = session.global.report.as_ref().map(|directory| directory.join("size.html")) {
        write_atomically(&file, page(&session.program, &explanations)).map_err(|why| Failure::Lost(why.to_string()))?;
        if !session.json() {
            session.out.line(format_args!("report: {}", file.display()));
        }
    }
    Ok(session.with_failures(exit::stopped()))
}

/// Returns the hint for a search that has ended at a limit of states, time or memory.
pub(super) fn hint(ended_by: Option<&Cut>) -> Option<String> {
    let is_at_limit = matches!(ended_by, Some(Cut::States(_) | Cut::Timeout(_) | Cut::Memory(_)));
    is_at_limit.then(|| "--explain-size shows which variables and actions make the model large".to_owned())
}

fn json(case: &Case, options: &Options, size: &Size) -> serde_json::Value {
    let constants: std::collections::BTreeMap<_, _> = case.constants.iter().collect();
    serde_json::json!({
        "model": case.model,
        "bound": case.bound.name,
        "constants": constants,
        "mutant": case.mutant,
        "symmetry": options.symmetry,
        "size": size,
    })
}

fn show(out: &mut Output, explanation: &Explanation) {
    out.line(format_args!("{STRONG}{}{STRONG:#}", explanation.title));
    for clause in &explanation.scope {
        out.line(format_args!("  {clause}"));
    }
    for table in &explanation.tables {
        out.line("");
        show_table(out, table);
    }
    out.line("");
}

fn show_table(out: &mut Output, table: &Table) {
    let head: Vec<_> = table.head.iter().map(ToString::to_string).collect();
    let all = || table.rows.iter().map(|row| &row.cells).chain([&head]);
    let width = |column: usize| all().map(|cells| plain(&cells[column]).chars().count()).max().unwrap_or(0);
    let aligned = |cells: &[String]| {
        let padded = cells.iter().enumerate().map(|(column, cell)| match (column, width(column)) {
            (0, width) => format!("{:width$}", plain(cell)),
            (_, width) => format!("{cell:>width$}"),
        });
        padded.collect::<Vec<_>>().join("  ")
    };
    out.line(format_args!("  {FAINT}{}{FAINT:#}", aligned(&head)));
    for row in &table.rows {
        let bar: String =
            (0..BAR).take_while(|&at| f64::from(at) + 0.5 <= row.bar * f64::from(BAR)).map(|_| '█').collect();
        out.line(format!("  {}  {bar}", aligned(&row.cells)).trim_end());
        for line in textwrap::wrap(row.advice, ADVICE_WIDTH).iter().filter(|line| !line.is_empty()) {
            out.line(format_args!("      {line}"));
        }
    }
    if let Some(omitted) = &table.omitted {
        out.line(format_args!("  {FAINT}{omitted}{FAINT:#}"));
    }
}

/// The limits that apply if the command line has none.
const DEFAULT_STATES: u64 = 100_000;
const DEFAULT_TIME: Duration = Duration::from_secs(5);
/// Characters of the longest bar.
const BAR: u8 = 20;
/// Characters in a line of advice.
const ADVICE_WIDTH: usize = 90;
