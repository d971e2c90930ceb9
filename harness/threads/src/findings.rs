//! The distinct failures of a search that continues after the first.

use crate::failure::{Failure, Kind};
use crate::scenario::Scenario;

#[derive(Default)]
pub(crate) struct Findings {
    /// The first, and so the smallest, scenario of each cause.
    found: Vec<(Scenario, Failure)>,
}

impl Findings {
    /// Adds a failure, unless an earlier one seems to have the same cause.
    pub(crate) fn add(&mut self, scenario: &Scenario, failure: Failure) {
        let mut same_kind =
            self.found.iter().map(|(_, earlier)| earlier).filter(|earlier| earlier.kind == failure.kind);
        let is_new = same_kind.clone().count() < MAX_OF_ONE_KIND
            && same_kind.all(|earlier| earlier.causes != failure.causes && earlier.causes.is_disjoint(&failure.causes));
        if is_new {
            self.found.push((scenario.clone(), failure));
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.found.is_empty()
    }

    /// Returns one failure that describes all, the worst first. `explain` shrinks one, and returns its smallest
    /// scenario. `finish` completes the text of each that is shown.
    pub(crate) fn into_failure(
        mut self,
        explain: impl Fn(&Scenario, Failure) -> (Scenario, Failure),
        finish: impl Fn(&Scenario, Failure) -> Failure,
    ) -> Option<Failure> {
        self.found.sort_by_key(|(_, failure)| failure.kind.rank());
        let mut explained: Vec<(Scenario, Failure)> = Vec::new();
        for (scenario, failure) in self.found.into_iter().take(MAX_SHOWN) {
            let (smallest, failure) = explain(&scenario, failure);
            let is_repeated = |(other, earlier): &(Scenario, Failure)| {
                let has_same_calls = other.before == smallest.before && other.threads == smallest.threads;
                let has_same_causes = !failure.causes.is_empty() && earlier.causes == failure.causes;
                earlier.kind == failure.kind && (has_same_calls || has_same_causes)
            };
            if !explained.iter().any(is_repeated) {
                explained.push((smallest, failure));
            }
        }

        let has_wrong_result = explained.iter().any(|(_, failure)| failure.kind == Kind::NotLinearizable);
        let mut failures = explained.into_iter().map(|(scenario, failure)| finish(&scenario, failure));
        let mut worst = failures.next()?;
        for failure in failures {
            worst.text = format!("{}\n\nIt also {}: {}", worst.text, failure.kind.verdict(), failure.text);
            worst.written = worst.written.max(failure.written);
        }
        if has_wrong_result {
            worst.text += "\n\nIf a wrong result is harmless, as a cache miss may be, add `without_result_check()` \
                           after its operation.";
        }
        Some(worst)
    }
}

const MAX_OF_ONE_KIND: usize = 3;
const MAX_SHOWN: usize = 5;
