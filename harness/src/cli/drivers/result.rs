//! The result of a driver as text, as JSON, and for the reports.

use crate::cli::conform::{self, Shown};
use crate::cli::output::plain_lines;
use crate::cli::session::Session;
use crate::cli::{Failure, interrupt};
use crate::report::DriverDetails;
use crate::report::format::{self, count, duration, plural};
use proofmark_base::Verdict;
use proofmark_check::source_location::Place;
use proofmark_conform::links;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_engine::driver::Coverage;
use proofmark_engine::internal::link::{Divergence, Link, Outcome, Rule};
use proofmark_registry::internal::driver;
use serde_json::json;
use std::time::Duration;

/// The result of a driver.
pub(super) struct DriverResult<'a> {
    /// The part that every link has.
    pub(super) found: Conformance,
    details: DriverDetails,
    outcome: &'a Outcome,
}

impl<'a> DriverResult<'a> {
    pub(super) fn new(link: &Link, outcome: &'a Outcome, time: Duration) -> Self {
        let coverage = &outcome.coverage;
        let (verdict, reason) = verdict_and_reason(outcome);
        let mut found =
            Conformance::new(link.name(), links::Link::ModelDrivenTests, coverage.runs as usize, coverage.steps);
        found.verdict = verdict;
        found.seconds = time.as_secs_f64();
        // These few names must be static, and a process runs each driver once.
        found.witnessed = coverage.actions.iter().map(|(kind, times)| (&*kind.clone().leak(), *times)).collect();

        let mut details = DriverDetails {
            place: Place { file: link.place().file().to_owned(), line: Some(link.place().line() as usize) },
            seed: link.options().seed,
            coverage: extent(coverage),
            is_complete: coverage.is_complete,
            reservations: coverage.reservations.clone(),
            reason,
            failure: None,
        };
        if let Some(divergence) = &outcome.divergence {
            found.divergence = Some(summarise(link, divergence));
            details.failure = Some(divergence.text());
            // A failure ends the search, so the gaps in its coverage say nothing.
            details.reservations.clear();
            // A run that hangs cannot count its transitions.
            if divergence.failure.rule == Rule::NoHang {
                details.coverage.insert_str(0, "at least ");
            }
        }
        Self { found, details, outcome }
    }

    /// Prints the result, and adds it to the reports.
    pub(super) fn record(mut self, session: &mut Session<'_>, shown: Shown) -> Result<(), Failure> {
        if session.json() {
            session.json_line(&self.object())?;
        } else {
            self.print(session, shown);
        }
        self.details.place = self.details.place.within_repository();
        session.report.add_driver(&self.found.system, self.details);
        session.report.conformances.push(self.found);
        Ok(())
    }

    fn object(&self) -> serde_json::Value {
        let Coverage { transitions, taken, excluded, refused, is_complete, .. } = &self.outcome.coverage;
        let DriverDetails { place, seed, reservations, reason, .. } = &self.details;
        let mut object = json!(self.found);
        object["driver"] = json!({
            "transitions": transitions, "taken": taken, "excluded": excluded, "refused": refused,
            "complete": is_complete, "seed": seed, "place": place, "reason": reason, "reservations": reservations,
        });
        if let Some(divergence) = &self.outcome.divergence {
            object["driver"]["remarks"] = json!(divergence.remarks);
        }
        object
    }

    fn print(&self, session: &mut Session<'_>, shown: Shown) {
        let Self { found, details, .. } = self;
        let is_quiet = session.global.quiet;
        let out = &mut session.out;
        let style = conform::style_of(found.verdict);
        out.line(format_args!(
            "{style}{:10}{style:#}  {}, {}: {}, {}, {}",
            format::conformance(found.verdict),
            found.system,
            found.link.name(),
            details.coverage,
            format::judged(found.link, found.steps),
            duration(found.seconds)
        ));

        let explanation = details.failure.as_ref().filter(|_| !is_quiet).or(details.reason.as_ref());
        for line in explanation.into_iter().chain(&details.reservations).flat_map(|text| text.lines()) {
            out.line(format_args!("{:12}{}", "", plain_lines(line)));
        }
        if let Some(divergence) = &found.divergence {
            out.line(format_args!("{:12}where: {}, with {}", "", details.place, divergence.at));
            conform::show_commands(out, &session.program, &divergence.id);
        } else if shown == Shown::Each && !is_quiet {
            conform::details(out, found);
        }
    }
}

fn verdict_and_reason(outcome: &Outcome) -> (ConformVerdict, Option<String>) {
    let verdict = match outcome.verdict {
        _ if let Some(divergence) = &outcome.divergence => driver::verdict_of(divergence),
        Verdict::Ok => return (ConformVerdict::Ok, None),
        Verdict::Violated => ConformVerdict::Violated,
        Verdict::Vacuous => ConformVerdict::Vacuous,
        _ if interrupt::requested() && !interrupt::by_user() && outcome.wrong_model().is_none() => {
            return (ConformVerdict::Incomplete, Some("the time limit of --timeout was reached".to_owned()));
        }
        _ => ConformVerdict::Incomplete,
    };
    (verdict, Some(outcome.reason.clone()))
}

/// Returns the numbers of transitions, refusals and runs in words.
fn extent(coverage: &Coverage) -> String {
    let transitions = |number: u64| plural(number as usize, "transition", "transitions");
    let mut parts = vec![match coverage.transitions {
        Some(all) => format!("{} of {}", count(coverage.taken), transitions(all)),
        None => transitions(coverage.taken),
    }];
    if coverage.refused > 0 {
        parts.push(plural(coverage.refused as usize, "refusal", "refusals"));
    }
    parts.push(plural(coverage.runs as usize, "run", "runs"));
    parts.join(", ")
}

fn summarise(link: &Link, divergence: &Divergence) -> FoundDivergence {
    let (at, seed) = match &divergence.pinned_in {
        Some(file) => (format!("the pin {}", file.display()), None),
        None => (format!("seed {}", link.options().seed), Some(link.options().seed)),
    };
    let (id, _) = divergence.saved(link.name());
    let steps = &divergence.transcript.steps;
    FoundDivergence {
        at,
        seed,
        property: driver::property_of(divergence).to_owned(),
        evidence: divergence.failure.evidence.clone(),
        id,
        event: steps.last().and_then(|step| step.request.clone()),
        explanation: Some(divergence.explanation()),
        events: steps.len() - 1,
        ..FoundDivergence::default()
    }
}
