//! Makes the check of a model incomplete if it has gaps that the user has not accepted.

use proofmark_check::verdict::{Judgement, PropertyVerdict, Verdict};
use proofmark_conform::gaps::{Accepted, Gap};
use proofmark_engine::internal::verdict;
use proofmark_registry::Case;
use proofmark_vocabulary::Describe;

/// Leaves each partly tested property unknown, unless that is accepted. Returns advice if it changes the verdict.
pub(super) fn judge(judgement: &mut Judgement, case: &Case, accepted: &Accepted) -> Option<String> {
    if judgement.verdict != Verdict::Ok {
        return None;
    }
    let mut gaps = verdict::gaps(judgement, &|property| case.subject.model().trusts_boundary(property));
    gaps.retain(|gap| !accepted.includes(gap));
    let refusal = accepted.check(&gaps).err()?;

    for property in &mut judgement.properties {
        let concerns_it = |gap: &Gap| gap.name().split_once(':').is_some_and(|(_, name)| name == property.name);
        if gaps.iter().any(concerns_it) {
            property.verdict = PropertyVerdict::Unknown;
        }
    }
    // Every format shows this one clause, so it also has the option that accepts the gaps.
    let (reason, rest) = refusal.text.split_once('\n').unwrap_or((&refusal.text, ""));
    let (advice, acceptance) = rest.rsplit_once('\n').unwrap_or_default();
    judgement.cut = Some(format!("{reason} ({})", acceptance.replacen("If", "if", 1).trim_end_matches('.')));
    judgement.verdict = Verdict::Incomplete;
    Some(advice.to_owned())
}
