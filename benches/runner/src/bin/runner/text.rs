//! The results as text for a terminal, or as Markdown.

use crate::compare::{Change, Comparison};
use crate::groups::{self, Group};
use crate::run::Run;
use proofmark_bench_runner::Measurement;
use std::fmt::Write as _;

/// Returns each group of measurements with bars and ratios.
pub fn table(measurements: &[Measurement]) -> String {
    let mut text = String::new();
    for group in groups::of(measurements) {
        let _ = writeln!(text, "{}: {}", group.title(), group.direction());
        let width = group.members.iter().map(|member| member.label().chars().count()).max().unwrap_or(0);
        for member in &group.members {
            let length = member.median / group.scale() * f64::from(BAR);
            let bar: String = (1..=BAR).map(|at| if length + 0.5 >= f64::from(at) { '#' } else { ' ' }).collect();
            let [median, low, high] = [member.median, member.low, member.high].map(figure);
            let (subject, ratio) = (member.label(), ratio(&group, member).unwrap_or_default());
            let _ = writeln!(text, "  {subject:width$}  {bar}  {median:>10}  {low} to {high}{ratio}");
        }
    }
    text
}

/// Returns a Markdown table for each group of measurements.
pub fn markdown(measurements: &[Measurement]) -> String {
    let mut text = String::new();
    for group in groups::of(measurements) {
        let _ = writeln!(text, "| {} | median | range | ratio |\n| --- | --- | --- | --- |", group.title());
        for member in &group.members {
            // Markdown would take angle brackets for HTML.
            let subject = member.label().replace('<', r"\<");
            let [median, low, high] = [member.median, member.low, member.high].map(figure);
            let ratio = ratio(&group, member).unwrap_or_default();
            let _ = writeln!(text, "| {subject} | {median} | {low} to {high} | {} |", ratio.trim_start());
        }
        text.push('\n');
    }
    text
}

/// Returns the ratio to our main subject, such that more is better for us.
fn ratio(group: &Group<'_>, member: &Measurement) -> Option<String> {
    let ours = group.main().filter(|ours| ours.subject != member.subject)?;
    let quotient = if member.is_higher_better() { "proofmark / it" } else { "it / proofmark" };
    Some(format!("  {quotient} = {}", figure(groups::lead(ours, member)?)))
}

/// Returns the suites that are incomplete, and the result of the comparison.
pub fn summary(run: &Run, comparison: Option<&Comparison<'_>>) -> String {
    let mut text = String::from("\n");
    let mut incomplete: Vec<_> = run.skipped.iter().map(|skipped| skipped.bench.as_str()).collect();
    incomplete.dedup();
    if !incomplete.is_empty() {
        let _ = writeln!(text, "Skipped or incomplete: {}", incomplete.join(", "));
    }
    for Change { now, title, evidence, .. } in comparison.into_iter().flat_map(Comparison::regressions) {
        let _ = writeln!(text, "Regression in {title}: {}: {evidence}", now.label());
    }
    text + &comparison.map_or_else(|| NO_BASELINE.to_owned(), Comparison::summary) + "\n"
}

/// Formats a number with three significant digits and a metric prefix.
pub fn figure(value: f64) -> String {
    let (scaled, unit) = match value {
        f64::INFINITY => return "∞".to_owned(),
        1e9.. => (value / 1e9, " G"),
        1e6.. => (value / 1e6, " M"),
        1e3.. => (value / 1e3, " k"),
        _ => (value, ""),
    };
    let decimals = [100.0, 10.0, 1.0, 0.1, 0.01, 0.001].iter().filter(|&&limit| 0.0 < scaled && scaled < limit).count();
    format!("{scaled:.decimals$}{unit}")
}

pub const NO_BASELINE: &str = "There is no saved run to compare with.";
const BAR: u8 = 30;

#[test]
fn figures_have_three_significant_digits() {
    let figures = [0.0, 0.003_14, 0.0271, 0.5, 3.4, 17.25, 683.9, 123_456.0, f64::INFINITY];
    assert_eq!(figures.map(figure), ["0", "0.00314", "0.0271", "0.500", "3.40", "17.2", "684", "123 k", "∞"]);
}
