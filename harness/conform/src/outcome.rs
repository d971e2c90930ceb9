//! Results of conformance checks.

pub use crate::mismatch::FoundDivergence;
pub use proofmark_base::Verdict as ConformVerdict;

use crate::counts::Counts;
use crate::interleave::{self, CaseResult};
use crate::sim::{Fault, FaultCounts};
use proofmark_base::Verdict;
use proofmark_check::internal::compact;
use proofmark_check::text::count;
use proofmark_check::verdict::{self, JudgedProperty, Judgement, PropertyVerdict};
use proofmark_check::{Counterexample, LEFT, PENDING};
use proofmark_vocabulary::Link;
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

/// The entry of [`Conformance::left_out`] for the steps of the code that were not compared with the model.
pub(crate) const UNJUDGED: &str = "the model has no room for numbers this large";

/// Result of one link for one system. Serialised, it is a line of `conform --format json`.
#[derive(Clone, Debug, Serialize)]
pub struct Conformance {
    /// The system.
    pub system: String,
    /// The link.
    pub link: Link,
    /// The bug planted in the code, by its mutant's name.
    pub mutant: Option<String>,
    /// The verdict. It is *diverged* if the model does not allow a step, and *violated* if another property fails. It is
    /// *vacuous* if some action of the model was never witnessed.
    #[serde(serialize_with = "interleave::verdict_name")]
    pub verdict: Verdict,
    /// Number of runs that were checked. It counts the bounds of refinement, the paths of model-driven tests, and the
    /// cases of concurrent code.
    pub runs: usize,
    /// Number of steps of the code that were checked. For concurrent code, it counts interleavings.
    pub steps: u64,
    /// Number of steps that each kind of the model's actions explained.
    pub witnessed: BTreeMap<&'static str, u64>,
    /// The kinds of the model's actions that no step was explained by. For concurrent code, these are the public
    /// functions that no case called.
    pub unwitnessed: Vec<&'static str>,
    /// Number of comparisons of each field of the model's state. Refinement compares whole states at every step.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub compared: BTreeMap<&'static str, u64>,
    /// Number of times that each simulated fault fired.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub fired: BTreeMap<Fault, u64>,
    /// Number of the model's steps that the code intentionally never takes, for each reason.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub left_out: BTreeMap<&'static str, u64>,
    /// Result of each case of concurrent code. In JSON, the field `limits` follows: see [`interleave::limits`].
    #[serde(flatten, skip_serializing_if = "Vec::is_empty", serialize_with = "cases_and_limits")]
    pub cases: Vec<CaseResult>,
    /// The first step that the model does not allow, or else the first claim of the code that fails.
    pub divergence: Option<FoundDivergence>,
    /// Duration in seconds.
    pub seconds: f64,
}

impl Conformance {
    /// Returns a result with the verdict *ok* and no findings.
    pub fn new(system: &str, link: Link, runs: usize, steps: u64) -> Self {
        Self {
            system: system.to_owned(),
            link,
            mutant: None,
            verdict: Verdict::Ok,
            runs,
            steps,
            witnessed: BTreeMap::new(),
            unwitnessed: Vec::new(),
            compared: BTreeMap::new(),
            fired: BTreeMap::new(),
            left_out: BTreeMap::new(),
            cases: Vec::new(),
            divergence: None,
            seconds: 0.0,
        }
    }

    /// Records how often each of the faults that the system can have has fired.
    pub(crate) fn count_faults(&mut self, faults: &[Fault], fired: &FaultCounts) {
        self.fired = compact::collect(faults.iter().map(|&fault| (fault, fired.of(fault))));
    }

    /// Records how often each kind of action has explained a step and, if `expects_all`, which has not.
    pub(crate) fn count_actions(
        &mut self,
        kinds: &[&'static str],
        seen: BTreeMap<&'static str, u64>,
        expects_all: bool,
    ) {
        self.witnessed = Counts::of_kinds(kinds).0;
        self.witnessed.extend(seen);
        let unused = self.witnessed.iter().filter(|(_, times)| expects_all && **times == 0);
        self.unwitnessed = unused.map(|(&kind, _)| kind).collect();
    }

    /// Returns whether a fault has never fired, or an expected action has explained no step.
    pub(crate) fn lacks_coverage(&self) -> bool {
        self.fired.values().any(|&times| times == 0) || !self.unwitnessed.is_empty()
    }

    /// Returns the result of refinement from the checks of a system's cluster at some bounds. Every step must be a step
    /// of the model or a stuttering step.
    pub fn of_clusters(system: &str, judgements: &[Judgement]) -> Self {
        let mut witnessed: BTreeMap<&'static str, u64> = BTreeMap::new();
        for property in judgements.iter().flat_map(|judgement| &judgement.properties) {
            // The counts of a liveness property are of states, and not of actions.
            for (&kind, count) in property.witnessed.iter().filter(|(kind, _)| ![PENDING, LEFT].contains(kind)) {
                *witnessed.entry(kind).or_default() += count;
            }
        }
        let unwitnessed: Vec<_> = witnessed.iter().filter(|(_, count)| **count == 0).map(|(&kind, _)| kind).collect();
        let refinement_failure =
            judgements.iter().find_map(|judgement| first_violation(judgement, |kind| kind == "refinement"));
        let has_diverged = refinement_failure.is_some();
        let divergence =
            refinement_failure.or_else(|| judgements.iter().find_map(|judgement| first_violation(judgement, |_| true)));
        // A search that ended there says nothing of what it did not come to.
        let unwitnessed = if divergence.is_some() { Vec::new() } else { unwitnessed };
        let any = |verdict| judgements.iter().any(|judgement| judgement.verdict == verdict);
        let verdict = if has_diverged {
            Verdict::Diverged
        } else if any(verdict::Verdict::Violated) {
            Verdict::Violated
        } else if any(verdict::Verdict::Incomplete) {
            Verdict::Incomplete
        } else if any(verdict::Verdict::Vacuous) || !unwitnessed.is_empty() || witnessed.is_empty() {
            Verdict::Vacuous
        } else {
            Verdict::Ok
        };
        let steps = judgements.iter().map(|judgement| judgement.generated).sum();
        Self {
            mutant: judgements.iter().find_map(|judgement| judgement.mutant.clone()),
            verdict,
            witnessed,
            unwitnessed,
            divergence,
            seconds: judgements.iter().map(|judgement| judgement.seconds).sum(),
            ..Self::new(system, Link::Refinement, judgements.len(), steps)
        }
    }

    /// Combines the results of the cases of concurrent code.
    pub fn of_cases(system: &str, mutant: Option<&str>, cases: Vec<CaseResult>, seconds: f64) -> Self {
        let wrong = cases.iter().find(|case| case.verdict == Verdict::Diverged);
        let verdict = cases.iter().map(|case| case.verdict).min().unwrap_or(Verdict::Vacuous);
        let divergence = wrong.map(|case| {
            let interleaving = match case.interleavings {
                0 => "unknown interleaving".to_owned(),
                number => format!("interleaving {}", count(number)),
            };
            let event = format!("{interleaving}, by {}", case.explorer.name());
            let found = FoundDivergence::new(case.evidence.as_deref().unwrap_or_default(), event, case.why.clone());
            FoundDivergence { at: format!("the case {}", case.case), ..found }
        });
        let interleavings = cases.iter().map(|case| case.interleavings).sum();
        let empty = Self::new(system, Link::Interleavings, cases.len(), interleavings);
        Self { mutant: mutant.map(ToOwned::to_owned), verdict, cases, divergence, seconds, ..empty }
    }

    /// Makes the check of interleavings vacuous unless its cases called each of these public functions.
    #[must_use]
    pub fn requiring_calls(mut self, functions: &[&'static str], called: &BTreeSet<String>) -> Self {
        self.unwitnessed = functions.iter().copied().filter(|&function| !called.contains(function)).collect();
        if self.verdict == Verdict::Ok && !self.unwitnessed.is_empty() {
            self.verdict = Verdict::Vacuous;
        }
        self
    }
}

/// Writes the cases, and the limits of their explorers, as fields of the same object.
fn cases_and_limits<S: Serializer>(cases: &[CaseResult], serializer: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Fields<'a> {
        cases: &'a [CaseResult],
        limits: Vec<String>,
    }
    Fields { cases, limits: interleave::limits(cases) }.serialize(serializer)
}

/// Returns the first violated property of a selected kind as a divergence.
fn first_violation(judgement: &Judgement, is_such: impl Fn(&str) -> bool) -> Option<FoundDivergence> {
    let fails = |property: &&JudgedProperty| property.verdict == PropertyVerdict::Violated && is_such(property.kind);
    let property = judgement.properties.iter().find(fails)?;
    let kept = property.counterexample.as_ref()?;
    let Counterexample { steps, explanation, .. } = &kept.behaviour;
    let found = FoundDivergence::new(&property.name, steps.last()?.action.clone(), explanation.clone());
    Some(FoundDivergence { at: judgement.bound.clone(), id: kept.id.clone(), events: steps.len() - 1, ..found })
}
