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

/// Explains a violation of a lock by counting up to the completion of `overdue`, if that is possible. Acquisitions and
/// releases alternate. Deleting operations would not help: where clients always wait, each earlier one matters.
pub(super) fn surplus(history: &RecordedHistory, steps: &[Step], overdue: usize) -> Option<Anomaly> {
    let operations = history.operations();
    let function = operations[overdue].function();
    let (opposite, allowed, rule) = match function {
        "acquire" => ("release", 1, "So two processes held the lock at once."),
        "release" => ("acquire", 0, "So a free lock was released."),
        _ => return None,
    };
    let end = super::returned(history, overdue)?;
    let all = |name| steps.iter().map(|step| step.0).filter(move |&index| operations[index].function() == name);
    let mut same: Vec<_> = all(function).filter_map(|index| Some((super::returned(history, index)?, index))).collect();
    same.retain(|&(position, _)| position <= end);
    same.sort_unstable();
    let others: Vec<_> = all(opposite).filter(|&index| operations[index].invoked() < end).collect();
    (same.len() > others.len() + allowed).then(|| {
        let mut shown: Vec<_> = same.iter().rev().take(2).map(|last| last.1).chain(others.last().copied()).collect();
        shown.sort_unstable();
        let (label, succeeded, possible) = (history.label(overdue), same.len(), others.len());
        let text = format!(
            "Up to {label}, the count of successful `{function}` is {succeeded}, and that of `{opposite}` is at most \
             {possible}. {rule}"
        );
        listed(history, &shown).sentence(text, &[overdue])
    })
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
