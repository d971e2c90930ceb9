//! Sentences about a verdict, which tests, the command line and reports share.

use super::gaps::{Gap, PARTLY_TESTED};
use super::steps::plain;
use proofmark_check::text::{count, plural};
use proofmark_check::verdict::{JudgedProperty, Judgement, PropertyVerdict};
use proofmark_check::{LEFT, PENDING};

/// Returns the reason why a check is *incomplete*.
pub fn incomplete(judgement: &Judgement) -> String {
    if let Some(cut) = &judgement.cut {
        let has_failure = properties(judgement, PropertyVerdict::Expected).next().is_some();
        let found = if has_failure { "only expected failures" } else { "no violation" };
        let advice = if judgement.comparison.favours_fingerprints { FINGERPRINTS } else { "" };
        return format!("{}; {found} found so far{advice}", plain(cut));
    }
    let unknown = properties(judgement, PropertyVerdict::Unknown).map(|property| property.name.as_str());
    format!("this engine does not check {}", plain(&unknown.collect::<Vec<_>>().join(", ")))
}

/// Returns the reservation about the steps that leave the boundary, if any do.
pub fn boundary_reservation(judgement: &Judgement) -> Option<String> {
    if judgement.left_boundary == 0 {
        return None;
    }
    let steps = plural(judgement.left_boundary as usize, "step leaves", "steps leave");
    Some(format!("{steps} the model's boundary; nothing beyond it was checked"))
}

/// Returns a reservation for each property that holds, but is still pending in a behaviour that leaves the boundary.
pub fn partly_tested(judgement: &Judgement) -> Vec<String> {
    let clauses = properties(judgement, PropertyVerdict::Holds).filter_map(|property| {
        let left = count(*property.witnessed.get(LEFT)?);
        let pending = plural(*property.witnessed.get(PENDING)? as usize, "state", "states");
        let name = &property.name;
        Some(format!("{name}: partly tested; {left} of the {pending} in which it is pending lead out of the boundary"))
    });
    clauses.collect()
}

/// Returns a gap for each property that is [partly tested](partly_tested), unless the model trusts its boundary for it.
pub fn gaps(judgement: &Judgement, is_trusted: &dyn Fn(&str) -> bool) -> Vec<Gap> {
    properties(judgement, PropertyVerdict::Holds)
        .filter(|JudgedProperty { name, witnessed, .. }| witnessed.contains_key(LEFT) && !is_trusted(name))
        .map(|JudgedProperty { name, .. }| {
            PARTLY_TESTED.gap_of(name, format!("the model's boundary leaves `{name}` only partly tested"))
        })
        .collect()
}

fn properties(judgement: &Judgement, verdict: PropertyVerdict) -> impl Iterator<Item = &JudgedProperty> {
    judgement.properties.iter().filter(move |property| property.verdict == verdict)
}

/// The remedies for a property that the boundary leaves undecided.
pub const BOUNDARY_ADVICE: &str = "This is likely a bug that the boundary hides. If the property only needs \
    more steps, widen the boundary, or accept the doubt with `trust_boundary` of `Adapted`, `Actors` or \
    `PlainModel`, or with `Describe::trusts_boundary`.";

const FINGERPRINTS: &str = "; the search kept all states, and needs less memory with `Config::fingerprints` or \
                            `--fingerprint 64`";
