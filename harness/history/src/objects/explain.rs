//! Explains violations in sentences.

use super::Step;
use super::unique_writes::Conflict;
use crate::{Anomaly, Outcome, RecordedHistory};

/// Explains why a register with unique writes is not linearizable.
pub(super) fn conflict<A>(history: &RecordedHistory, steps: &[Step<A>], conflict: &Conflict) -> Anomaly {
    let (shown, conclusion) = match conflict {
        Conflict::Unwritten { read } => (vec![*read], "No write that may have taken effect has this value."),
        Conflict::Early { read, write } => (vec![*read, *write], "The read completed before the write was invoked."),
        Conflict::Cycle(shown) => (shown.clone(), "Each of the two values must have come before the other."),
    };
    let shown: Vec<_> = shown.into_iter().map(|step| steps[step].0).collect();
    listed(history, &shown).sentence(conclusion, &shown)
}

/// Explains a violation that `shown` have, whichever other operations took effect.
pub(super) fn reduced(history: &RecordedHistory, shown: &[usize], culprit: usize) -> Anomaly {
    let label = history.label(culprit);
    let text = format!("No order explains the result at {label}, whichever of the other operations took effect.");
    listed(history, shown).sentence(text, &[culprit])
}

/// Points to a violation that could not be reduced to a few operations.
pub(super) fn unreduced(history: &RecordedHistory, shown: &[usize], culprit: usize) -> Anomaly {
    let text = format!(
        "The operations have no valid order, and the search got no further than {}. The violation could not be reduced \
         to a few operations, so its cause may be among those that are not shown.",
        history.label(culprit)
    );
    listed(history, shown).sentence(text, &[culprit])
}

/// Explains that a get shows `first` before `second`, which may be the get itself, against the order of real time.
pub(super) fn reversed(history: &RecordedHistory, get: usize, first: usize, second: usize) -> Anomaly {
    let [at, early, late] = [get, first, second].map(|index| history.label(index));
    let text = format!("The result at {at} shows that {early} took effect before {late}, but it was invoked too late.");
    listed(history, &[get, first, second]).sentence(text, &[get])
}

/// Explains that a get lacks the text of `missing`, although it has that of an `earlier` operation or no put at all.
pub(super) fn missing(history: &RecordedHistory, get: usize, missing: usize, earlier: Option<usize>) -> Anomaly {
    let reason = earlier.map_or("it begins with the text of no put".to_owned(), |earlier| {
        format!("it has the earlier text of {}", history.label(earlier))
    });
    let [at, lost] = [get, missing].map(|index| history.label(index));
    let text = format!("The result at {at} lacks the text of {lost}. No later put explains that, since {reason}.");
    listed(history, &[get, missing, earlier.unwrap_or(get)]).sentence(text, &[get])
}

/// Explains a violation of a lock by counting up to the completion of `overdue`, if that is possible. Acquisitions and
/// releases alternate. Deleting operations would not help: where clients always wait, each earlier one matters.
pub(super) fn surplus(history: &RecordedHistory, indices: &[usize], overdue: usize) -> Option<Anomaly> {
    let operations = history.operations();
    let function = operations[overdue].function();
    let (opposite, allowed, rule) = match function {
        "acquire" => ("release", 1, "So two processes held the lock at once."),
        "release" => ("acquire", 0, "So a free lock was released."),
        _ => return None,
    };
    let end = super::returned(history, overdue)?;
    let all = |name| indices.iter().copied().filter(move |&index| operations[index].function() == name);
    let mut same: Vec<_> = all(function).filter_map(|index| Some((super::returned(history, index)?, index))).collect();
    same.retain(|&(position, _)| position <= end);
    same.sort_unstable();
    let others: Vec<_> = all(opposite).filter(|&index| operations[index].invoked() < end).collect();
    (same.len() > others.len() + allowed).then(|| {
        let shown: Vec<_> = same.iter().rev().take(2).map(|last| last.1).chain(others.last().copied()).collect();
        let (label, succeeded, possible) = (history.label(overdue), same.len(), others.len());
        let text = format!(
            "Up to {label}, the count of successful `{function}` is {succeeded}, and that of `{opposite}` is at most \
             {possible}. {rule}"
        );
        listed(history, &shown).sentence(text, &[overdue])
    })
}

/// Returns an anomaly with a sentence for each operation, in the order of their invocations.
fn listed(history: &RecordedHistory, shown: &[usize]) -> Anomaly {
    let mut shown = shown.to_vec();
    shown.sort_unstable();
    shown.dedup();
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
