//! Decides whether a history without anomalies could have shown one. If not, it is *vacuous*.

use crate::{CheckResult, Gap, Outcome, RecordedHistory, Validity};

/// The observations in a history of reads and updates.
#[derive(Clone, Copy, Default)]
pub(crate) struct Observations {
    has_read: bool,
    /// Whether an update is known to have taken effect, because it succeeded or was read.
    has_update: bool,
    /// Whether a read returned anything but the initial state.
    has_read_update: bool,
}

impl Observations {
    /// Adds a successful read.
    pub(crate) fn read(&mut self, is_initial: bool) {
        self.has_read = true;
        self.has_update |= !is_initial;
        self.has_read_update |= !is_initial;
    }

    /// Adds a successful update.
    pub(crate) fn update(&mut self) {
        self.has_update = true;
    }

    /// Returns whether no further operation can add anything.
    pub(crate) fn are_complete(self) -> bool {
        self.has_read_update
    }

    /// Requires a read and an update. `update` is the word for an update, such as `write`.
    pub(crate) fn mark_if_vacuous(self, result: CheckResult, history: &RecordedHistory, update: &str) -> CheckResult {
        let missing = match (self.has_read, self.has_update) {
            (false, _) => Some("No read succeeded".to_owned()),
            (true, false) => Some(format!("No {update} is known to have changed anything")),
            (true, true) => None,
        };
        let mut result = mark_if_vacuous(result, history, missing);
        if result.validity() == Validity::Valid && !self.has_read_update {
            result.add_gap(Gap::UnseenUpdates, format!("No read saw any {update}, so the history shows little."));
        }
        result
    }
}

/// Makes a valid result vacuous if an observation is missing, and adds a gap if few operations succeeded. `missing` is
/// a clause such as `No read succeeded`.
pub(crate) fn mark_if_vacuous(
    mut result: CheckResult,
    history: &RecordedHistory,
    missing: Option<String>,
) -> CheckResult {
    if result.validity() != Validity::Valid {
        return result;
    }
    let all = history.operations().len();
    let succeeded = history.operations().iter().filter(|operation| operation.outcome() == Outcome::Ok).count();
    let missing = match (all, succeeded) {
        (0, _) => Some("The history has no operations".to_owned()),
        (_, 0) => Some("No operation succeeded".to_owned()),
        _ => missing,
    };
    if let Some(missing) = missing {
        return CheckResult {
            notes: result.notes,
            ..CheckResult::vacuous(format!("{missing}, so nothing was checked."))
        };
    }
    if succeeded * FEW < all {
        let note = format!("Only {succeeded} of {all} operations succeeded, so the history shows little.");
        result.add_gap(Gap::FewSuccesses, note);
    }
    result
}

/// A history has a gap if fewer than one in this many operations succeeded.
const FEW: usize = 10;

#[cfg(test)]
mod tests;
