//! Explains violations in sentences.

use super::Step;
use super::unique_writes::Conflict;
use crate::{Anomaly, Outcome, RecordedHistory};

/// Explains why a register with unique writes is not linearizable.
pub(super) fn conflict(history: &RecordedHistory, steps: &[Step], conflict: &Conflict) -> Anomaly {
    let (shown, conclusion) = match conflict {
        Conflict::Unwritten { read } => (vec![*read], "No write that may have taken effect has this value."),
        Conflict::Early { read, write } => (vec![*read, *write], "The read completed before the write was invoked."),
        Conflict::Cycle(shown) => (shown.clone(), "Each of the two values must have come before the other."),
    };
    let shown: Vec<_> = shown.into_iter().map(|step| steps[step].0).collect();
    listed(history, &shown).sentence(conclusion, &shown)
}

/// Explains that no order includes the operation `overdue`.
pub(super) fn stuck(history: &RecordedHistory, shown: &[usize], overdue: usize) -> Anomaly {
    let text = format!("No order of the operations explains the result at {}.", history.label(overdue));
    listed(history, shown).sentence(text, &[overdue])
}

/// Returns an anomaly with a sentence for each operation. They must be in the order of their invocations.
fn listed(history: &RecordedHistory, shown: &[usize]) -> Anomaly {
    shown.iter().fold(Anomaly::new("not-linearizable"), |anomaly, &index| {
        let operation = &history.operations()[index];
        let outcome = match operation.outcome() {
            Outcome::Ok => "completed",
            Outcome::Fail => "failed",
            Outcome::Info => "may have taken effect",
        };
        let earlier = shown.iter().filter_map(|&other| Some((super::returned(history, other)?, other)));
        let after = earlier.filter(|&(position, _)| position < operation.invoked()).max();
        let after = after.map(|(_, other)| format!(" It was invoked after {} completed.", history.label(other)));
        let text = format!("At {}, `{operation}` {outcome}.{}", history.label(index), after.unwrap_or_default());
        anomaly.sentence(text, &[index])
    })
}
