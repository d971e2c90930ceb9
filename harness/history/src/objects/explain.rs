//! Explains violations in sentences.

use super::spec::{Action, token};
use super::{Completion, Step, unique_queue, unique_writes};
use crate::{Anomaly, Outcome, RecordedHistory, Value};

/// Explains why a register with unique values is not linearizable.
pub(super) fn register(
    history: &RecordedHistory,
    steps: &[Step<Action>],
    &unique_writes::Evidence { conflict, ref shown }: &unique_writes::Evidence,
) -> Anomaly {
    use unique_writes::Conflict;
    let label = |step: u32| history.label(steps[step as usize].index);
    let has_cas = shown.iter().any(|&step| matches!(steps[step as usize].action, Action::Cas(..)));
    let conclusion = match conflict {
        Conflict::Unwritten if has_cas => "No write that may have taken effect has the old value of the `cas`.",
        Conflict::Unwritten => "No write that may have taken effect has this value.",
        Conflict::Circular => "No write leads to this value, only a circle of `cas` that need each other's values.",
        Conflict::Fork => "Two `cas` replaced the same value, which the register had only once.",
        Conflict::Early if has_cas => "A value was seen before the operation that writes it was invoked.",
        Conflict::Early => "The read completed before the write was invoked.",
        Conflict::Reversed { earlier, later } => &format!(
            "The register had each value only once, so the chain of `cas` puts {} before {}, but it was invoked too \
             late.",
            label(earlier),
            label(later)
        ),
        Conflict::Stale { stale, newer, root } => {
            let source = root.map_or("the initial value".to_owned(), |root| format!("the value of {}", label(root)));
            let verb = if has_cas { "depends on" } else { "is" };
            let is_write = matches!(steps[newer as usize].action, Action::Write(_));
            let event = if is_write { "had overwritten it" } else { "had seen a later write" };
            let (stale, newer) = (label(stale), label(newer));
            &format!(
                "The result at {stale} is stale: it {verb} {source}, but {newer} {event} before {stale} was invoked."
            )
        }
    };
    let shown: Vec<_> = shown.iter().map(|&step| steps[step as usize].index).collect();
    let listed = listed(history, &shown);
    let shown = listed.operations.clone();
    listed.sentence(conclusion, &shown)
}

/// Explains why the result of a dequeue from a queue with unique values is impossible.
pub(super) fn queue(
    history: &RecordedHistory,
    steps: &[Step<Action>],
    dequeue: u32,
    conflict: &unique_queue::Conflict,
) -> Anomaly {
    use unique_queue::Conflict;
    let index = |step: u32| steps[step as usize].index;
    let at = history.label(index(dequeue));
    let (mut shown, stays) = match conflict {
        Conflict::Unwritten => (vec![], &[][..]),
        Conflict::Early { enqueue } => (vec![*enqueue], &[][..]),
        Conflict::Twice { enqueue, other } => (vec![*enqueue, *other], &[][..]),
        Conflict::Overtook { enqueue, stays } => (vec![*enqueue], &stays[..]),
        Conflict::NotEmpty { stays } => (vec![], &stays[..]),
    };
    let conclusion = match conflict {
        Conflict::Unwritten => "No enqueue that may have taken effect has this value.",
        Conflict::Early { .. } => "The dequeue completed before the enqueue was invoked.",
        Conflict::Twice { .. } => "The value was enqueued once, but dequeued twice.",
        Conflict::Overtook { .. } => &format!("The result at {at} overtook an earlier value that was in the queue."),
        Conflict::NotEmpty { .. } => &format!("The queue had a value at each instant of {at}, which found it empty."),
    };
    let last = &stays[stays.len().saturating_sub(SHOWN_VALUES)..];
    shown.extend(last.iter().flat_map(|stay| [Some(stay.enqueue), stay.dequeue]).flatten().chain([dequeue]));
    let mut anomaly = listed(history, &shown.into_iter().map(index).collect::<Vec<_>>());
    if last.len() < stays.len() {
        let text = format!("The violation involves {} more values, which are not shown.", stays.len() - last.len());
        anomaly = anomaly.sentence(text, &[]);
    }
    let leftovers: Vec<_> = stays.iter().filter(|stay| stay.is_leftover).collect();
    if let Some((leftover, earlier)) = leftovers.split_last() {
        let enqueue = index(leftover.enqueue);
        let count = earlier.len();
        let text = match (history.label(enqueue), count) {
            (label, 0) => format!("No dequeue returned the value of {label}, and no unanswered one came in time."),
            (label, _) => format!(
                "No dequeue returned the value of {label}, nor {count} of the earlier values. An unanswered dequeue \
                 can remove only one of them, and too few came in time."
            ),
        };
        anomaly = anomaly.sentence(text, &[enqueue]);
    }
    anomaly.sentence(conclusion, &[index(dequeue)])
}

/// Explains that the operations in `shown` have no valid order, whichever others took effect.
pub(super) fn reduced(history: &RecordedHistory, shown: &[usize], culprit: usize) -> Anomaly {
    let label = history.label(culprit);
    let text = format!("No order explains the result at {label}, whichever of the other operations took effect.");
    listed(history, shown).sentence(text, &[culprit])
}

/// Like [`reduced`], for a violation that repeating unanswered operations would hide.
pub(super) fn exhausted(history: &RecordedHistory, shown: &[usize], culprit: usize) -> Anomaly {
    let text = "Too few unanswered operations are left for it, since each takes effect at most once.";
    reduced(history, shown, culprit).sentence(text, &[culprit])
}

/// Adds the values that a register can have held during an operation.
pub(super) fn alternatives(history: &RecordedHistory, anomaly: Anomaly, culprit: usize, values: &[Value]) -> Anomaly {
    let values: Vec<_> = values.iter().map(Value::brief).collect();
    let text = format!("During {}, the register can only have held {}.", history.label(culprit), values.join(" or "));
    anomaly.sentence(text, &[culprit])
}

/// Adds that an unanswered write took effect, since `reader` saw a value that only it has.
pub(super) fn witnessed(history: &RecordedHistory, anomaly: Anomaly, write: usize, reader: usize) -> Anomaly {
    let [at, seen] = [write, reader].map(|index| history.label(index));
    let operation = &history.operations()[write];
    let text = format!("At {at}, `{operation}` was unanswered, but had taken effect when {seen} read its value.");
    anomaly.sentence(text, &[write, reader])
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
    let reason = earlier.map_or("the result does not begin with the text of a put".to_owned(), |earlier| {
        format!("the result still has the earlier text of {}", history.label(earlier))
    });
    let [at, lost] = [get, missing].map(|index| history.label(index));
    let text = format!("The result at {at} lacks the text of {lost}. No put has overwritten that text: {reason}.");
    listed(history, &[get, missing, earlier.unwrap_or(get)]).sentence(text, &[get])
}

/// Explains that a get ends where `witness`, another get, shows the text of `append`, which had taken effect before.
pub(super) fn shortened(history: &RecordedHistory, get: usize, witness: usize, append: usize) -> Anomaly {
    let [at, shown, lost] = [get, witness, append].map(|index| history.label(index));
    let text =
        format!("The result at {at} is stale: {shown} shows that {lost} had extended it before {at} was invoked.");
    listed(history, &[get, witness, append]).sentence(text, &[get])
}

/// Explains that two gets show an append after different strings.
pub(super) fn moved(history: &RecordedHistory, gets: [usize; 2], append: usize) -> Anomaly {
    let [first, second, once] = [gets[0], gets[1], append].map(|index| history.label(index));
    let place = if gets[0] == gets[1] {
        format!("The result at {first} shows the text of {once} twice")
    } else {
        format!("The results at {first} and {second} show the text of {once} after different strings")
    };
    listed(history, &[gets[0], gets[1], append]).sentence(format!("{place}, but it was appended only once."), &gets)
}

/// An append, and a get that shows which string it extended. Both are indices in the history.
#[derive(Clone, Copy)]
pub(super) struct SeenAppend {
    pub(super) append: usize,
    pub(super) get: usize,
}

/// Explains that two appends extend the same string.
pub(super) fn forked(history: &RecordedHistory, one: SeenAppend, other: SeenAppend) -> Anomaly {
    let shown = [one.get, other.get, one.append, other.append];
    let [a, b, c, d] = shown.map(|index| history.label(index));
    let text = format!("The results at {a} and {b} show that {c} and {d} both extended the same string.");
    listed(history, &shown).sentence(text, &[one.get, other.get])
}

/// Explains that the token of `overdue` does not exceed an earlier one, if that is so.
pub(super) fn old_token(history: &RecordedHistory, indices: &[usize], overdue: usize) -> Option<Anomaly> {
    let operations = history.operations();
    let token = |index: usize| token(&operations[index]).filter(|_| operations[index].function() == "acquire");
    let old = token(overdue)?;
    let (greatest, other) = (indices.iter().filter(|&&index| index != overdue))
        .filter_map(|&index| Some((token(index)?, super::returned(history, index)?, index)))
        .filter(|&(other, returned, _)| other == old || other > old && returned < operations[overdue].invoked())
        .map(|(other, _, index)| (other, index))
        .max()?;
    let [at, earlier] = [overdue, other].map(|index| history.label(index));
    let text = format!("The token {old} at {at} is not greater than the token {greatest} at {earlier}.");
    Some(listed(history, &[other, overdue]).sentence(text, &[overdue]))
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
    let mut same: Vec<_> = all(function).filter_map(|index| Completion::of(history, index)).collect();
    same.retain(|completion| completion.position <= end);
    same.sort_unstable();
    let others: Vec<_> = all(opposite).filter(|&index| operations[index].invoked() < end).collect();
    if same.len() <= others.len() + allowed {
        return None;
    }
    let shown: Vec<_> = same.iter().rev().take(3).map(|last| last.index).chain(others.last().copied()).collect();
    let label = history.label(overdue);
    let succeeded = same.len();
    let possible = others.len();
    let text = format!(
        "Up to {label}, the count of successful `{function}` is {succeeded}, and that of `{opposite}` is at most \
             {possible}. {rule}"
    );
    Some(listed(history, &shown).sentence(text, &[overdue]))
}

/// Returns an anomaly with a sentence for each operation, in the order of their invocations.
fn listed(history: &RecordedHistory, shown: &[usize]) -> Anomaly {
    let mut shown = shown.to_vec();
    shown.sort_unstable();
    shown.dedup();
    let mut anomaly = Anomaly::new("not-linearizable");
    for &index in &shown {
        let operation = &history.operations()[index];
        let outcome = match operation.outcome() {
            Outcome::Ok => "completed",
            Outcome::Fail => "failed",
            Outcome::Info => "may have taken effect",
        };
        let earlier = shown.iter().filter_map(|&other| Completion::of(history, other));
        let after = earlier.filter(|other| other.position < operation.invoked()).max();
        let after = after.map(|other| format!(" It was invoked after {} completed.", history.label(other.index)));
        let label = history.label(index);
        let process = history.processes()[operation.process()].brief();
        let text = format!("At {label}, `{operation}` of process {process} {outcome}.{}", after.unwrap_or_default());
        anomaly = anomaly.sentence(text, &[index]);
    }
    anomaly
}

/// Largest number of values that an explanation shows in a queue.
const SHOWN_VALUES: usize = 8;
