//! Makes a valid history undecided if it has gaps that the user has not accepted.

use crate::report::format::capitalised;
use proofmark_conform::gaps::{self, Accepted, Gap};
use proofmark_conform::history::{CheckResult, HistoryError, RecordedHistory, Validity};

/// Judges the gaps of a result. `check` checks another history in the same way.
pub(super) fn judge(
    history: &mut RecordedHistory,
    result: &mut CheckResult,
    accepted: &Accepted,
    check: &dyn Fn(&RecordedHistory) -> Result<CheckResult, HistoryError>,
) {
    if result.validity() != Validity::Valid {
        return;
    }
    let found = result.take_gaps().into_iter().chain(history.take_gaps());
    let mut gaps: Vec<_> = found.map(|(gap, sentence)| gaps::history::of(gap, &sentence)).collect();
    gaps.extend(unknown_order(history, check));

    let sentence = |line: &str| format!("{}.", capitalised(line).trim_end_matches('.'));
    let lines: Vec<_> = match accepted.check(&gaps) {
        Ok(lines) => lines.iter().map(|line| sentence(line)).collect(),
        Err(refusal) => {
            let mut lines = refusal.text.lines().map(sentence);
            result.undecided = lines.next();
            lines.collect()
        }
    };
    result.notes.splice(..0, lines);
}

/// Returns a gap if the verdict depends on the order of a process's operations that have the same times.
fn unknown_order(
    history: &RecordedHistory,
    check: &dyn Fn(&RecordedHistory) -> Result<CheckResult, HistoryError>,
) -> Option<Gap> {
    let is_valid = check(&history.in_order_of_rows()?).is_ok_and(|result| result.validity() == Validity::Valid);
    let reason = "some operations of one process have the same `call` and `return`, and the history was not shown to \
                  be valid with them in the order of their rows";
    (!is_valid).then(|| gaps::history::UNCHECKED_ORDER.gap(reason))
}
