//! `JUnit` XML, for tools that show test results.
//!
//! | Suite | Cases |
//! | --- | --- |
//! | a model at a bound | each property, and a skipped case for those not selected; whether the search was exhaustive; whether it was not vacuous, with the reservations as its output |
//! | a system | each link |
//! | mutants | each mutant and link |
//! | reservations | a skipped case for the checks that were left out; a case with the other reservations as its output |
//! | run | only if the run was not completed: a failure that says so |
//!
//! A case passes if its result is the expected one: an expected failure of a property passes, an incomplete search fails.
//! After a search has stopped at its first violation, the cases that it has not decided are skipped.
//! The reason of a failure is in the attribute `message` and in the content, because GitLab shows the content alone.
//!
//! The XML fits `junit-10.xsd` of Jenkins's xUnit plugin, which rejects unknown attributes. That schema allows `file` on a
//! suite but not on a case, so only the content of a violated property names its place.

use super::view::{BehaviourView, LinkView, SystemView, expectation};
use super::{Checked, Report, Run, format};
use proofmark_check::verdict::{JudgedProperty, PropertyVerdict};
use proofmark_registry::mutants::{MutantResult, MutantVerdict};
use quick_junit::{NonSuccessKind, Property, TestCase, TestCaseStatus, TestSuite};
use std::time::Duration;

/// Returns the XML. The same report gives the same text.
///
/// # Panics
/// Never: the document is built and written in memory.
pub fn xml(report: &Report) -> String {
    let mut suites: Vec<_> = report.checks.iter().map(|check| suite(report, check)).collect();
    suites.extend(SystemView::all(report).iter().map(|system| system_suite(report, system)));
    if !report.mutants.is_empty() {
        let mut suite = TestSuite::new("mutants");
        suite.set_time(seconds(report.mutants.iter().map(|mutant| mutant.seconds).sum()));
        suite.add_test_cases(report.mutants.iter().map(|mutant| mutant_case(report, mutant)));
        suites.push(suite);
    }
    suites.extend(reservations_suite(report));
    document(&report.run, suites)
}

fn reservations_suite(report: &Report) -> Option<TestSuite> {
    const NAME: &str = "reservations";
    let mut suite = TestSuite::new(NAME);
    if !report.left_out.is_empty() {
        let message = format!("left out: {}", report.left_out.join("; "));
        suite.add_test_case(skipped_case(NAME, "checks that were left out", &message));
    }

    let clauses: Vec<_> = report.reservations.iter().map(|reservation| reservation.clause.as_str()).collect();
    if !clauses.is_empty() {
        let mut case = case(NAME, "reservations about the results", None);
        case.set_system_out(printable(&clauses.join("\n")));
        suite.add_test_case(case);
    }
    if suite.test_cases.is_empty() { None } else { Some(suite) }
}

/// Returns the XML of the suites, with one more if the run was not completed.
pub(crate) fn document(run: &Run, suites: impl IntoIterator<Item = TestSuite>) -> String {
    let mut document = quick_junit::Report::new(run.program.as_str());
    document.set_time(seconds(run.seconds));
    document.add_test_suites(suites);
    if let Some(undone) = &run.undone {
        let mut suite = TestSuite::new("run");
        let failure = Failure::new("incomplete", format!("incomplete: {undone}"));
        suite.add_test_case(case("run", "came to its end", Some(failure)));
        document.add_test_suite(suite);
    }
    document.test_suites.iter_mut().for_each(complete_times);

    // `quick_junit` always counts the skipped cases on the root element, where the schema has no such attribute.
    let xml = document.to_string().expect("a document in memory can be written");
    xml.replacen(&format!(" skipped=\"{}\"", document.skipped), "", 1)
}

/// Gives zero to each case without a time of its own, and the sum of its cases to such a suite.
fn complete_times(suite: &mut TestSuite) {
    let times = suite.test_cases.iter_mut().map(|case| *case.time.get_or_insert_default());
    let total = times.fold(Duration::ZERO, Duration::saturating_add);
    suite.time.get_or_insert(total);
}

/// Names the file that a suite tests.
pub(crate) fn set_file(suite: &mut TestSuite, file: &str) {
    suite.extra.insert("file".into(), printable(file).into());
}

fn suite(report: &Report, check: &Checked) -> TestSuite {
    let judgement = &check.judgement;
    let mut suite = TestSuite::new(printable(&check.title()));
    suite.set_time(seconds(judgement.seconds));
    let violated = judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Violated);
    if let Some(place) = violated.chain(&judgement.properties).find_map(|property| property.stated.as_ref()) {
        set_file(&mut suite, &place.file);
    }
    suite.add_property(Property::new("command", printable(&report.command(check))));
    if !check.purpose.is_empty() {
        suite.add_property(Property::new("purpose", printable(&check.purpose)));
    }
    for (name, value) in &judgement.constants {
        suite.add_property(Property::new(format!("constant.{name}"), printable(&value.to_string())));
    }
    let counts = [("distinct", judgement.distinct), ("generated", judgement.generated)];
    let counts = counts.into_iter().chain(judgement.known_depth().map(|depth| ("depth", depth)));
    suite.add_properties(counts.map(|(name, count)| Property::new(name, count.to_string())));

    suite.add_test_cases(judgement.properties.iter().map(|property| property_case(report, check, property)));
    if let Some(options) = report.selection() {
        let reason = format!("not checked because of {options}");
        let mut case = skipped_case(&check.title(), "properties that were not selected", &reason);
        case.status.set_description(printable(&check.purpose));
        suite.add_test_case(case);
    }
    suite.add_test_case(search_case(check));
    let vacuities = judgement.vacuities.join("; ");
    let vacuous = (!vacuities.is_empty()).then(|| Failure::new("vacuous", format!("vacuous: {vacuities}")));
    let mut not_vacuous = case(&check.title(), "not vacuous", vacuous);
    let reservations = format::reservations(judgement);
    if !reservations.is_empty() {
        not_vacuous.set_system_out(printable(&reservations.join("\n")));
    }
    suite.add_test_case(not_vacuous);
    suite
}

/// Returns the case for the search itself. It has the whole time, since one search judges all properties.
fn search_case(check: &Checked) -> TestCase {
    const NAME: &str = "explored exhaustively";
    let judgement = &check.judgement;
    let mut case = match &judgement.cut {
        Some(cut) if !judgement.complete && check.has_failed_fast() => skipped_case(&check.title(), NAME, cut),
        Some(cut) if !judgement.complete => {
            case(&check.title(), NAME, Some(Failure::new("incomplete", format!("incomplete: {cut}"))))
        }
        _ => case(&check.title(), NAME, None),
    };
    case.set_time(seconds(judgement.seconds));
    case
}

fn system_suite(report: &Report, system: &SystemView) -> TestSuite {
    let mut suite = TestSuite::new(printable(&format!("code of {}", system.title)));
    if let Some(driver) = report.drivers.get(&system.title) {
        set_file(&mut suite, &driver.place.file);
    }
    suite.add_test_cases(system.links.iter().map(|link| link_case(system, link)));
    suite
}

fn link_case(system: &SystemView, link: &LinkView) -> TestCase {
    let failure = (!link.mark.tone.is_good()).then(|| {
        let message = format!("{}: {}", link.mark.words, link.findings.join("; "));
        Failure { kind: format::conformance(link.verdict), message, description: link.explanation() }
    });
    let mut case = case(&format!("links of {}", system.title), &link.id, failure);
    case.set_time(seconds(link.took));
    if !link.reservations.is_empty() {
        case.set_system_out(printable(&link.reservations.join("\n")));
    }
    case
}

pub(crate) struct Failure {
    pub(crate) kind: &'static str,
    pub(crate) message: String,
    pub(crate) description: String,
}

impl Failure {
    fn new(kind: &'static str, message: String) -> Self {
        Self { kind, message, description: String::new() }
    }
}

pub(crate) fn case(class: &str, name: &str, failure: Option<Failure>) -> TestCase {
    let status = failure.map_or_else(TestCaseStatus::success, |failure| {
        let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
        let Failure { kind, message, description } = failure;
        let content = if description.is_empty() { message.clone() } else { format!("{message}\n{description}") };
        status.set_type(kind).set_message(printable(&message)).set_description(printable(&content));
        status
    });
    let mut case = TestCase::new(printable(name), status);
    case.set_classname(printable(class));
    case
}

fn skipped_case(class: &str, name: &str, reason: &str) -> TestCase {
    let mut status = TestCaseStatus::skipped();
    status.set_message(printable(reason)).set_description(printable(reason));
    let mut case = TestCase::new(printable(name), status);
    case.set_classname(printable(class));
    case
}

/// Escapes characters that XML 1.0 forbids as in Rust, such as `\u{0}`, and other control characters: `quick_junit`
/// takes these for terminal escapes and removes them, some with the text that follows.
pub(crate) fn printable(text: &str) -> String {
    let mut printable = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\n' => printable.push(c),
            '\t' => printable += "    ",
            '\u{fffe}' | '\u{ffff}' => printable.extend(c.escape_unicode()),
            c if c.is_control() => printable.extend(c.escape_default()),
            c => printable.push(c),
        }
    }
    printable
}

fn property_case(report: &Report, check: &Checked, property: &JudgedProperty) -> TestCase {
    let verdict = format::property(property.verdict);
    let told = BehaviourView::new(report, check, property, "").map(|behaviour| behaviour.to_string());
    let failed = |kind| {
        let mut failure = Failure::new(kind, format!("{} ({}): {verdict}", property.name, property.kind));
        failure.description = told.clone().unwrap_or_default();
        Some(failure)
    };
    let failure = match property.verdict {
        PropertyVerdict::Holds | PropertyVerdict::Expected => None,
        PropertyVerdict::Violated => failed("violated"),
        PropertyVerdict::Unmet => failed("vacuous"),
        PropertyVerdict::Unknown if check.has_failed_fast() => {
            return skipped_case(&check.title(), &property.name, &check.doubt().unwrap_or_default());
        }
        PropertyVerdict::Unknown => {
            failed("incomplete").map(|failure| Failure { description: check.doubt().unwrap_or_default(), ..failure })
        }
    };
    let mut case = case(&check.title(), &property.name, failure);
    if property.verdict == PropertyVerdict::Expected {
        let mut output = "Expected failure at this bound.".to_owned();
        if let Some(told) = told {
            output += "\n";
            output += &told;
        }
        case.set_system_out(printable(&output));
    }
    case
}

fn mutant_case(report: &Report, mutant: &MutantResult) -> TestCase {
    let verdict = format::mutant(mutant.verdict);
    let failure = (!mutant.foreseen).then(|| {
        let mut failure = Failure::new(verdict, format!("{verdict}: {}", expectation(mutant)));
        failure.description = format!("{}\nReproduce: {}\n", mutant.lesson, report.mutant_command(mutant));
        failure
    });
    let class = format!("mutants of {}, link {}", mutant.target, mutant.link.code());
    let mut case = case(&class, &mutant.mutant, failure);
    case.set_time(seconds(mutant.seconds));
    if mutant.foreseen && mutant.verdict != MutantVerdict::Killed {
        case.set_system_out("This check is expected to miss the mutant.");
    }
    case
}

pub(crate) fn seconds(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}
