//! A judgement for people.

use super::behaviour;
use super::output::{BAD, DOUBT, FAINT, GOOD, Output, STRONG, plain, plain_lines};
pub(super) use crate::report::format::partly_tested;
use crate::report::format::{
    self, bytes, changes, count, duration, plural, probability, rate, reason_and_state, reservations,
};
use anstyle::Style;
use proofmark_check::Undecided;
use proofmark_check::verdict::{JudgedProperty, Judgement, KeptCounterexample, PropertyVerdict, Verdict};
use proofmark_engine::internal::verdict::{BOUNDARY_ADVICE, incomplete};
use proofmark_registry::Case;
use proofmark_vocabulary::Value;
use std::fmt::Write as _;

/// Additions of the command line to a judgement.
#[derive(Default)]
pub(super) struct Extra {
    /// Names of the bound's properties that the user has left out.
    pub(super) skipped: Vec<&'static str>,
    /// Lines below the figures.
    pub(super) remarks: Vec<String>,
    /// Whether the steps of each action are shown even if all were taken.
    pub(super) shows_coverage: bool,
    /// Further fields of the JSON line.
    pub(super) json: serde_json::Map<String, serde_json::Value>,
    /// The error, if a process was lost.
    pub(super) lost: Option<String>,
}

impl Extra {
    pub(super) fn with_json(name: &str, value: &impl serde::Serialize) -> Self {
        let field = serde_json::to_value(value).ok().map(|value| (name.to_owned(), value));
        Self { json: field.into_iter().collect(), ..Self::default() }
    }

    /// Returns the clause that follows the verdict if properties were skipped.
    fn skipped_clause(&self) -> String {
        match self.skipped.len() {
            0 => String::new(),
            number => format!("; {} skipped", plural(number, "property was", "properties were")),
        }
    }
}

/// Returns everything that qualifies an *ok*, each as a clause.
pub(super) fn all_reservations(judgement: &Judgement) -> Vec<String> {
    let mut all = reservations(judgement);
    if judgement.comparison.has_warning() {
        all.push(judgement.comparison.to_string());
    }
    all
}

/// The whole of a judgement: figures, properties, every failure's trace, the verdict.
pub(super) fn block(out: &mut Output, program: &str, judgement: &Judgement, extra: &Extra) {
    out.line(format_args!("{STRONG}{}{STRONG:#}{}", title(judgement), constants(judgement)));
    out.line(format_args!("  {}", figures(judgement)));
    for line in judgement.traversal.remark().map(ToOwned::to_owned).into_iter().chain(remarks(judgement)) {
        out.line(format_args!("  {line}"));
    }
    for line in judgement.comparison.lines().iter().chain(&extra.remarks) {
        out.line(format_args!("  {}", plain(line)));
    }
    if !judgement.properties.is_empty() {
        out.line("");
    }
    let width = judgement.properties.iter().map(|property| plain(&property.name).chars().count()).max().unwrap_or(0);
    for property in &judgement.properties {
        let (style, word) = verdict_of(property);
        let (name, kind) = (plain(&property.name), property.kind);
        out.line(format_args!("  {style}{word:8}{style:#}  {name:width$}  {FAINT}{kind}{FAINT:#}"));
    }
    for name in &extra.skipped {
        out.line(format_args!("  {DOUBT}{:8}{DOUBT:#}  {}", "skipped", plain(name)));
    }
    let misses_action = !judgement.vacuities.is_empty() && judgement.actions.iter().any(|action| action.generated == 0);
    if misses_action || extra.shows_coverage && !judgement.actions.is_empty() {
        coverage(out, judgement);
    }
    failures(out, program, &judgement.properties.iter().collect::<Vec<_>>());
    for property in &judgement.undecided {
        undecided(out, property);
    }
    out.line("");
    out.line(format_args!("  {}{}", verdict(judgement), extra.skipped_clause()));
}

/// Prints a judgement in one line, and the counterexamples of unexpected failures.
///
/// A violation comes with the command `again`, which reproduces it on any machine.
pub(super) fn brief(out: &mut Output, program: &str, judgement: &Judgement, width: usize, again: &str) {
    let title = title(judgement);
    let (style, word) = style_of(judgement.verdict);
    out.line(format_args!(
        "{style}{word:10}{style:#}  {title:width$}  {} states, depth {}, {}",
        count(judgement.distinct),
        count(judgement.depth),
        duration(judgement.seconds)
    ));
    for property in judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Expected) {
        out.line(expected_failure(property));
    }
    if judgement.verdict == Verdict::Ok {
        for clause in partly_tested(judgement) {
            out.line(format_args!("{:12}{}", "", plain(&clause)));
        }
        return;
    }
    let violated = judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Violated);
    failures(out, program, &violated.collect::<Vec<_>>());
    if judgement.verdict == Verdict::Violated {
        out.line(format_args!("  {FAINT}reproduce:{FAINT:#} {again}"));
    }
    out.line(format_args!("  {}", verdict(judgement)));
}

/// Returns the line that names an expected failure and its counterexample, below a verdict.
pub(super) fn expected_failure(property: &JudgedProperty) -> String {
    let kept = property.counterexample.as_ref();
    let shown = kept.map_or_default(|kept| format!("  {FAINT}{}{FAINT:#}", kept.id));
    format!("{:12}{DOUBT}fails, as expected{DOUBT:#}: {}{shown}", "", plain(&property.name))
}

/// The arguments that check a case again.
pub(super) fn again(case: &Case) -> String {
    let set = case.constants.iter().filter(|(name, value)| {
        case.bound.constants.iter().all(|(of_bound, usual)| of_bound != name || usual != *value)
    });
    let changes = changes(set, case.mutant.as_deref());
    let check = ["check", case.model, "--bound", case.bound.name].map(ToOwned::to_owned);
    check.into_iter().chain(changes).collect::<Vec<_>>().join(" ")
}

/// Prints the verdict in one line, and the reservations about an *ok*.
pub(super) fn quiet(out: &mut Output, judgement: &Judgement, extra: &Extra) {
    out.line(format_args!("{}: {}{}", title(judgement), verdict(judgement), extra.skipped_clause()));
    if judgement.verdict == Verdict::Ok {
        for clause in all_reservations(judgement) {
            out.line(format_args!("  {}", plain(&clause)));
        }
    }
}

/// Returns the model, its bound and its planted bug.
pub(crate) fn title(judgement: &Judgement) -> String {
    format::title(&judgement.model, &judgement.bound, judgement.mutant.as_deref())
}

fn constants(judgement: &Judgement) -> String {
    let text: Vec<_> =
        judgement.constants.iter().map(|(name, value): (_, &Value)| format!("{name} = {value}")).collect();
    if text.is_empty() { String::new() } else { format!(": {}", text.join(", ")) }
}

pub(super) fn figures(judgement: &Judgement) -> String {
    let Judgement { distinct, generated, seconds, peak_memory_bytes, symmetry, .. } = judgement;
    let what = match (*symmetry, *distinct) {
        (true, 1) => "orbit of states",
        (true, _) => "orbits of states",
        (false, 1) => "distinct state",
        (false, _) => "distinct states",
    };
    let mut text = format!(
        "{} {what}, {} generated, {}{}, {}",
        count(*distinct),
        count(*generated),
        judgement.known_depth().map_or_default(|depth| format!("depth {}, ", count(depth))),
        duration(*seconds),
        bytes(*peak_memory_bytes)
    );
    // A rate over a few milliseconds is noise.
    if *seconds >= 0.1 {
        let _ = write!(text, ", {} generated/s", rate(*generated, *seconds));
    }
    text
}

/// Returns the remarks that qualify the figures.
fn remarks(judgement: &Judgement) -> Vec<String> {
    let mut remarks = Vec::new();
    if judgement.engine != "native" {
        remarks.push(format!("engine: {}", judgement.engine));
    }
    remarks.extend(reservations(judgement).iter().map(|clause| plain(clause)));
    if judgement.collision_probability >= REPORTING_THRESHOLD {
        let p = probability(judgement.collision_probability);
        remarks.push(format!("probability of a missed state: {p}"));
    }
    remarks
}

fn coverage(out: &mut Output, judgement: &Judgement) {
    out.line("");
    let knows_new = judgement.actions.iter().any(|action| action.distinct.is_some());
    out.line(if knows_new {
        "  steps of each action, and how many led to new states"
    } else {
        "  steps of each action"
    });
    let width = judgement.actions.iter().map(|action| action.name.len()).max().unwrap_or(0);
    for action in &judgement.actions {
        let new = action.distinct.map_or_default(|new| format!("  {:>12}", count(new)));
        out.line(format_args!("    {:width$}  {:>12}{new}", action.name, count(action.generated)));
    }
}

fn failures(out: &mut Output, program: &str, properties: &[&JudgedProperty]) {
    for (at, property) in properties.iter().enumerate() {
        if let Some(kept) = &property.counterexample {
            // One behaviour often violates several properties; a reader wants to see it once.
            let same = properties[..at].iter().find(|earlier| {
                let earlier = earlier.counterexample.as_ref().map(|kept| &kept.behaviour);
                earlier.is_some_and(|seen| seen.steps == kept.behaviour.steps && seen.back_to == kept.behaviour.back_to)
            });
            failure(out, program, property, kept, same.map(|earlier| earlier.name.as_str()));
        }
    }
}

fn failure(
    out: &mut Output,
    program: &str,
    property: &JudgedProperty,
    kept: &KeptCounterexample,
    same_as: Option<&str>,
) {
    let JudgedProperty { name, kind, verdict, stated, .. } = property;
    let (style, how) = match verdict {
        PropertyVerdict::Expected => (DOUBT, "fails, as expected"),
        _ => (BAD, "is violated"),
    };
    out.line("");
    out.line(format_args!("  {style}{}{style:#} {how} ({kind}):", plain(name)));
    let explanation = kept.behaviour.explanation.as_deref().map(reason_and_state);
    if let Some((reason, _)) = &explanation {
        out.line(format_args!("  {}", plain_lines(reason)));
    }
    if let Some(earlier) = same_as {
        out.line(format_args!("    see the steps of {}", plain(earlier)));
    } else {
        behaviour::show(out, 4, &kept.behaviour.steps, kept.behaviour.back_to);
    }
    if let Some((_, Some(state))) = explanation {
        out.line(format_args!("  {FAINT}state of the specification:{FAINT:#} {}", plain_lines(state)));
    }
    if let Some(place) = stated {
        out.line(format_args!("  {FAINT}stated in:{FAINT:#} {place}"));
    }
    out.line(format_args!("  {FAINT}replay:{FAINT:#}    {program} replay {}", kept.id));
    out.line(format_args!("  {FAINT}explore:{FAINT:#}   {program} explore --at {} --open", kept.id));
}

fn undecided(out: &mut Output, Undecided { property, steps, .. }: &Undecided) {
    out.line("");
    out.line(format_args!("  {DOUBT}{}{DOUBT:#} is out of reach after these steps:", plain(property)));
    behaviour::show(out, 4, steps, None);
    out.line(format_args!("  {BOUNDARY_ADVICE}"));
}

/// Returns the verdict in a sentence; an unknown result is never *ok*.
pub(super) fn verdict(judgement: &Judgement) -> String {
    let (style, word) = style_of(judgement.verdict);
    let message = match judgement.verdict {
        Verdict::Ok => holds(judgement),
        Verdict::Vacuous => plain(&judgement.vacuities.join("; ")),
        Verdict::Incomplete => incomplete(judgement),
        Verdict::Violated => {
            let violated: Vec<_> = named(judgement, PropertyVerdict::Violated).collect();
            let rest = if judgement.complete { "" } else { "; the search stopped before the end" };
            format!("{}{rest}", plain(&violated.join(", ")))
        }
    };
    format!("{style}{word}{style:#}: {message}")
}

fn holds(judgement: &Judgement) -> String {
    let held = named(judgement, PropertyVerdict::Holds).count();
    let failed = named(judgement, PropertyVerdict::Expected).count();
    let held = plural(held, "property holds", "properties hold");
    match failed {
        0 => format!("{held} within the bound"),
        _ => format!("{held}, {} as expected", plural(failed, "fails", "fail")),
    }
}

fn named(judgement: &Judgement, verdict: PropertyVerdict) -> impl Iterator<Item = &str> {
    judgement
        .properties
        .iter()
        .filter(move |property| property.verdict == verdict)
        .map(|property| property.name.as_str())
}

fn verdict_of(property: &JudgedProperty) -> (Style, &'static str) {
    match property.verdict {
        PropertyVerdict::Holds => (GOOD, "holds"),
        PropertyVerdict::Violated => (BAD, "violated"),
        PropertyVerdict::Expected => (DOUBT, "expected"),
        PropertyVerdict::Unmet => (BAD, "unmet"),
        PropertyVerdict::Unknown => (DOUBT, "unknown"),
    }
}

fn style_of(verdict: Verdict) -> (Style, &'static str) {
    let style = match verdict {
        Verdict::Ok => GOOD,
        Verdict::Vacuous | Verdict::Incomplete => DOUBT,
        Verdict::Violated => BAD,
    };
    (style, format::verdict(verdict))
}

/// The least probability of a collision that a reader hears of.
const REPORTING_THRESHOLD: f64 = 1e-9;
