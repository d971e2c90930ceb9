//! Makes the check of a model, a link or a counterexample incomplete if it has gaps that the user has not accepted.

use super::output::{DOUBT, plain_lines};
use super::session::Session;
use proofmark_check::verdict::{Judgement, PropertyVerdict, Verdict};
use proofmark_conform::gaps::pin::UNMATCHED_ACTION;
use proofmark_conform::gaps::{Accepted, Gap, Refusal};
use proofmark_conform::outcome::Conformance;
use proofmark_engine::internal::verdict;
use proofmark_registry::Case;
use proofmark_registry::internal::Status;
use proofmark_vocabulary::Describe;
use std::path::Path;

/// Returns the gaps of a search that has found nothing wrong.
pub(super) fn of_search(judgement: &Judgement, case: &Case) -> Vec<Gap> {
    verdict::gaps(judgement, &|property| case.subject.model().trusts_boundary(property))
}

/// Leaves each partly tested property unknown, unless that is accepted. Returns advice if it changes the verdict.
pub(super) fn judge(judgement: &mut Judgement, case: &Case, accepted: &Accepted) -> Option<String> {
    if judgement.verdict != Verdict::Ok {
        return None;
    }
    let mut gaps = of_search(judgement, case);
    gaps.retain(|gap| !accepted.includes(gap));
    let Refusal { reason, advice, remedy, .. } = accepted.check(&gaps).err()?;

    for property in &mut judgement.properties {
        let concerns_it = |gap: &Gap| gap.name() == gap.kind().gap_of(&property.name, "").name();
        if gaps.iter().any(concerns_it) {
            property.verdict = PropertyVerdict::Unknown;
        }
    }
    // Every format shows this one clause, so it also has the option that accepts the gaps.
    judgement.cut = Some(format!("{reason} (if this is intended, add `{remedy}`)"));
    judgement.verdict = Verdict::Incomplete;
    Some(advice)
}

/// Leaves a counterexample undecided if it may pass only because an action was renamed, unless that is accepted.
pub(super) fn judge_counterexample(status: &mut Status, file: &Path, accepted: &Accepted) {
    let Status::Passes { reservation: Some(clause) } = status else { return };
    let gap = UNMATCHED_ACTION.gap_of(&file.file_stem().unwrap_or_default().to_string_lossy(), clause.as_str());
    if let Err(refusal) = accepted.check(&[gap]) {
        *status = Status::Undecided(refusal.text);
    }
}

/// Prints why a link is incomplete, and keeps that for the reports. In JSON, the link's own line has the text.
pub(super) fn report_refusal(session: &mut Session<'_>, found: &Conformance, Refusal { text, .. }: Refusal) {
    if !session.json() {
        for line in text.lines() {
            session.out.line(format_args!("{:12}{}", "", plain_lines(line)));
        }
    }
    session.report.gaps.insert((found.system.clone(), found.link), text);
}

/// Prints the gaps of a link that are accepted, and keeps them for the reports.
pub(super) fn report_accepted(session: &mut Session<'_>, found: &Conformance, lines: &[String]) {
    for line in lines {
        if !session.json() {
            session.out.line(format_args!("{:12}{DOUBT}{}{DOUBT:#}", "", plain_lines(line)));
        }
        let clause = format!("in {}, {}: {line}", found.system, found.link.name());
        session.report.add_reservation_about(&found.system, clause);
    }
}
