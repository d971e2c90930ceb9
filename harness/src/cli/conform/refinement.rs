//! The link of refinement: explores a system's clusters, and combines their judgements into one result.

use super::{Planned, Shown, caught, code_of, excuse_coverage, record_with_gaps};
use crate::cli::args::defaults;
use crate::cli::session::Session;
use crate::cli::{Failure, exit, gaps, interrupt};
use proofmark_check::verdict::{Judgement, Verdict};
use proofmark_check::{Options, counterexample_file};
use proofmark_conform::gaps::{Accepted, Gap};
use proofmark_conform::mismatch::Mismatch;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_registry::{Case, replay};
use std::collections::BTreeMap;

/// Checks refinement by exploring the system's clusters.
pub(super) fn check(
    session: &mut Session<'_>,
    planned: &Planned<'_>,
    shown: Shown,
    accepted: &Accepted,
) -> Result<u8, Failure> {
    // Of broken code the first divergence is what is asked for, and it may have no end of states.
    let options = |case: &Case| Options { fail_fast: true, symmetry: case.takes_symmetry(), ..defaults() };
    let mut judgements: Vec<Judgement> = Vec::new();
    for case in &planned.cases {
        if interrupt::requested() {
            break;
        }
        let judgement = session.explore(&planned.system.cluster, case, &options(case))?;
        if session.is_verbose() && (shown == Shown::Each || judgement.verdict != Verdict::Ok) {
            session.show_briefly(&judgement, 0, case);
        }
        judgements.push(judgement);
    }
    if judgements.len() < planned.cases.len() {
        return Ok(exit::OK);
    }
    let mut found = Conformance::of_clusters(planned.system.name, &judgements);
    let has_witness = found.witnessed.values().any(|&times| times > 0);
    if has_witness && judgements.iter().all(|judgement| judgement.verdict == Verdict::Ok) {
        excuse_coverage(planned.depth, &mut found);
    }
    let of_claims = judgements.iter().map(Judgement::exit_code).reduce(exit::worse).unwrap_or(exit::OK);
    let system = planned.system;
    let code = match found.verdict {
        ConformVerdict::Incomplete | ConformVerdict::Violated => of_claims,
        ConformVerdict::Ok | ConformVerdict::Vacuous => {
            let watcher = session.watcher(system.links.model().to_owned());
            caught(system, || system.links.check_model(&judgements, &mut found, &watcher))?;
            code_of(found.verdict)
        }
        verdict => verdict.exit_code(),
    };
    if let Some(divergence) = &mut found.divergence {
        add_details(divergence, planned, &judgements)?;
    }
    let gaps = if found.verdict == ConformVerdict::Ok { gaps_of(&judgements, &planned.cases) } else { Vec::new() };
    let of_link = record_with_gaps(session, found, system.check_gaps(&gaps, accepted), shown)?;
    Ok(if gaps.is_empty() { code } else { of_link })
}

/// Adds what only a replay of the counterexample tells: the fields that differ, or the step that the code lacks.
fn add_details(
    divergence: &mut FoundDivergence,
    planned: &Planned<'_>,
    judgements: &[Judgement],
) -> Result<(), Failure> {
    let system = planned.system;
    for (judgement, case) in judgements.iter().zip(&planned.cases) {
        let mut kept = counterexample_file::counterexamples(judgement);
        let Some((_, saved)) = kept.find(|(id, _)| *id == divergence.id) else { continue };
        if divergence.explanation.is_none() {
            divergence.explanation = caught(system, || Ok(system.links.missing_step(&saved)))?;
        } else if let Some(found) = caught(system, || Ok(replay::divergence(&case.subject.model(), &saved)))? {
            divergence.mismatch = Mismatch::from(&found);
        }
    }
    Ok(())
}

/// Returns the gaps of the searches, each only once.
fn gaps_of(judgements: &[Judgement], cases: &[Case]) -> Vec<Gap> {
    let all = judgements.iter().zip(cases).flat_map(|(judgement, case)| gaps::of_search(judgement, case));
    let by_name: BTreeMap<_, _> = all.map(|gap| (gap.name(), gap)).collect();
    by_name.into_values().collect()
}
