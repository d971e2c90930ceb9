//! Explains violations in sentences.

use super::prefix::Prefix;
use super::spec::{Action, token};
use super::{Completion, Refutation, Step, unique_queue, unique_writes};
use crate::{Anomaly, Outcome, Value};

/// Explains why a register with unique values is not linearizable.
pub(super) fn register(
    history: &Prefix,
    steps: &[Step<Action>],
    &unique_writes::Evidence { conflict, ref shown, blamed }: &unique_writes::Evidence,
) -> Refutation {
    use unique_writes::Conflict;
    let label = |step: u32| history.label(steps[step as usize].index);
    let has_cas = shown.iter().any(|&step| matches!(steps[step as usize].action, Action::Cas(..)));
    let by_then = by_then(history);
    let conclusion = match conflict {
        Conflict::Unwritten if has_cas => {
            &format!("No write that may have taken effect{by_then} has the old value of the `cas`.")
        }
        Conflict::Unwritten => &format!("No write that may have taken effect{by_then} has this value."),
        Conflict::Circular => "No write leads to this value, only a cycle of `cas` that need each other's values.",
        Conflict::Fork => "Two `cas` replaced the same value, which the register had only once.",
        Conflict::Early if has_cas => "A value was seen before the operation that writes it was invoked.",
        Conflict::Early => "The read completed before the write was invoked.",
        Conflict::Reversed { earlier, later } => &format!(
            "The register had each value only once, so the chain of `cas` puts {} before {}, contrary to real \
             time.",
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
    let listed = listed(history, &shown, steps[blamed as usize].index);
    let shown = listed.anomaly.operations.clone();
    listed.sentence(conclusion, &shown)
}

/// Explains why the result of a dequeue from a queue with unique values is impossible.
pub(super) fn queue(
    history: &Prefix,
    steps: &[Step<Action>],
    dequeue: u32,
    conflict: &unique_queue::Conflict,
) -> Refutation {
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
        Conflict::Unwritten => &format!("No enqueue that may have taken effect{} has this value.", by_then(history)),
        Conflict::Early { .. } => "The dequeue completed before the enqueue was invoked.",
        Conflict::Twice { .. } => "The value was enqueued once, but dequeued twice.",
        Conflict::Overtook { .. } => &format!("The result at {at} overtook an earlier value that was still queued."),
        Conflict::NotEmpty { .. } => &format!("The queue was never empty during {at}, which found it empty."),
    };
    let last = &stays[stays.len().saturating_sub(SHOWN_VALUES)..];
    shown.extend(last.iter().flat_map(|stay| [Some(stay.enqueue), stay.dequeue]).flatten().chain([dequeue]));
    let mut refutation = listed(history, &shown.into_iter().map(index).collect::<Vec<_>>(), index(dequeue));
    if last.len() < stays.len() {
        let text = format!("The violation involves {} more values, which are not shown.", stays.len() - last.len());
        refutation = refutation.sentence(text, &[]);
    }
    let leftovers: Vec<_> = stays.iter().filter(|stay| stay.is_leftover).collect();
    if let Some((leftover, earlier)) = leftovers.split_last() {
        let enqueue = index(leftover.enqueue);
        let count = earlier.len();
        let by_then = by_then(history);
        let text = match (history.label(enqueue), count) {
            (label, 0) => {
                format!("No dequeue returned the value of {label}{by_then}, and no unanswered one began in time.")
            }
            (label, _) => format!(
                "No dequeue returned the value of {label}{by_then}, nor {count} of the earlier values. An unanswered \
                 dequeue can remove only one of them, and too few began in time."
            ),
        };
        refutation = refutation.sentence(text, &[enqueue]);
    }
    refutation.sentence(conclusion, &[index(dequeue)])
}

/// Explains that the operations in `shown` have no valid order, whichever others took effect.
pub(super) fn reduced(history: &Prefix, shown: &[usize], culprit: usize) -> Refutation {
    let label = history.label(culprit);
    let text = format!("No order explains the result at {label}, whichever of the other operations took effect.");
    listed(history, shown, culprit).sentence(text, &[culprit])
}

/// Like [`reduced`], for a violation that repeating unanswered operations would hide.
pub(super) fn exhausted(history: &Prefix, shown: &[usize], culprit: usize) -> Refutation {
    let text = "The unanswered operations cannot explain it, since each takes effect at most once.";
    reduced(history, shown, culprit).sentence(text, &[culprit])
}

/// Adds the values that a register can have held during an operation.
pub(super) fn alternatives(history: &Prefix, refutation: Refutation, values: &[Value]) -> Refutation {
    let culprit = refutation.blamed;
    let values: Vec<_> = values.iter().map(Value::brief).collect();
    let text = format!("During {}, the register can only have held {}.", history.label(culprit), values.join(" or "));
    refutation.sentence(text, &[culprit])
}

/// Adds that an unanswered write took effect, since `reader` saw a value that only it has.
pub(super) fn witnessed(history: &Prefix, refutation: Refutation, write: usize, reader: usize) -> Refutation {
    let [at, seen] = [write, reader].map(|index| history.label(index));
    let operation = &history.operations()[write];
    let state = if operation.outcome() == Outcome::Info { "was unanswered" } else { "completed later" };
    let text = format!("At {at}, `{operation}` {state}, but had taken effect when {seen} read its value.");
    refutation.sentence(text, &[write, reader])
}

/// Names the first response that no order explains, if the explanation is about the result of another operation.
pub(super) fn first_unexplained(history: &Prefix, refutation: Refutation, first: usize) -> Refutation {
    let text = format!("The first response that no order explains is at {}.", history.label(first));
    Refutation { blamed: first, ..refutation }.sentence(text, &[first])
}

/// Adds that the history before the blamed response could not be decided.
pub(super) fn perhaps_not_first(history: &Prefix, refutation: Refutation) -> Refutation {
    let blamed = refutation.blamed;
    let label = history.label(blamed);
    let text = format!("The history before {label} could not be decided, so it may have an earlier violation.");
    refutation.sentence(text, &[blamed])
}

/// Points to a violation that could not be reduced to a few operations.
pub(super) fn unreduced(history: &Prefix, shown: &[usize], culprit: usize) -> Refutation {
    let text = format!(
        "The operations have no valid order, and the search got no further than {}. The violation could not be reduced \
         to a few operations, so its cause may be among those that are not shown.",
        history.label(culprit)
    );
    listed(history, shown, culprit).sentence(text, &[culprit])
}

/// Points to the operations at which every order ends that keeps the order within each process.
pub(super) fn against_process_order(history: &Prefix, shown: &[usize], culprit: usize) -> Refutation {
    let text = format!(
        "Every valid order would put an operation before an earlier one of its process, which returned at the time of \
         its call. The search got no further than {}, and the cause may be among the operations that are not shown.",
        history.label(culprit)
    );
    listed(history, shown, culprit).sentence(text, &[culprit])
}

/// Explains that a get shows `first` before `second`, which may be the get itself, against the order of real time.
pub(super) fn reversed(history: &Prefix, get: usize, first: usize, second: usize) -> Refutation {
    let [at, early, late] = [get, first, second].map(|index| history.label(index));
    let text = format!("The result at {at} shows that {early} took effect before {late}, contrary to real time.");
    listed(history, &[get, first, second], get).sentence(text, &[get])
}

/// Explains that a get lacks the text of `missing`, although it has that of an `earlier` operation or no put at all.
pub(super) fn missing(history: &Prefix, get: usize, missing: usize, earlier: Option<usize>) -> Refutation {
    let reason = earlier.map_or("the result does not begin with the text of a put".to_owned(), |earlier| {
        format!("the result still has the earlier text of {}", history.label(earlier))
    });
    let [at, lost] = [get, missing].map(|index| history.label(index));
    let text = format!("The result at {at} lacks the text of {lost}. No put has overwritten that text: {reason}.");
    listed(history, &[get, missing, earlier.unwrap_or(get)], get).sentence(text, &[get])
}

/// Explains that a get ends where `witness`, another get, shows the text of `append`, which had taken effect before.
pub(super) fn shortened(history: &Prefix, get: usize, witness: usize, append: usize) -> Refutation {
    let [at, shown, lost] = [get, witness, append].map(|index| history.label(index));
    let text =
        format!("The result at {at} is stale: {shown} shows that {lost} had extended it before {at} was invoked.");
    listed(history, &[get, witness, append], get).sentence(text, &[get])
}

/// Explains that two gets show an append after different strings.
pub(super) fn moved(history: &Prefix, gets: [usize; 2], append: usize) -> Refutation {
    let [first, second, once] = [gets[0], gets[1], append].map(|index| history.label(index));
    let place = if gets[0] == gets[1] {
        format!("The result at {first} shows the text of {once} twice")
    } else {
        format!("The results at {first} and {second} show the text of {once} after different strings")
    };
    let text = format!("{place}, but it was appended only once.");
    listed(history, &[gets[0], gets[1], append], later(history, gets)).sentence(text, &gets)
}

/// An append, and a get that shows which string it extended. Both are indices in the history.
#[derive(Clone, Copy)]
pub(super) struct SeenAppend {
    pub(super) append: usize,
    pub(super) get: usize,
}

/// Explains that two appends extend the same string.
pub(super) fn forked(history: &Prefix, one: SeenAppend, other: SeenAppend) -> Refutation {
    let shown = [one.get, other.get, one.append, other.append];
    let [a, b, c, d] = shown.map(|index| history.label(index));
    let text = format!("The results at {a} and {b} show that {c} and {d} both extended the same string.");
    let gets = [one.get, other.get];
    listed(history, &shown, later(history, gets)).sentence(text, &gets)
}

/// Explains that the token of `overdue` does not exceed an earlier one, if that is so.
pub(super) fn old_token(history: &Prefix, indices: &[usize], overdue: usize) -> Option<Refutation> {
    let operations = history.operations();
    let token = |index: usize| if operations[index].function() == "acquire" { token(&operations[index]) } else { None };
    let old = token(overdue)?;
    let (greatest, other) = (indices.iter().filter(|&&index| index != overdue))
        .filter_map(|&index| Some((token(index)?, super::returned(history, index)?, index)))
        .filter(|&(other, returned, _)| other == old || other > old && returned < operations[overdue].invoked())
        .map(|(other, _, index)| (other, index))
        .max()?;
    let [at, earlier] = [overdue, other].map(|index| history.label(index));
    let text = format!("The token {old} at {at} is not greater than the token {greatest} at {earlier}.");
    Some(listed(history, &[other, overdue], overdue).sentence(text, &[overdue]))
}

/// Explains a violation of a lock by counting up to the completion of `overdue`, if that is possible. Acquisitions and
/// releases alternate. Deleting operations would not help: where clients always wait, each earlier one matters.
pub(super) fn surplus(history: &Prefix, indices: &[usize], overdue: usize) -> Option<Refutation> {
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
    Some(listed(history, &shown, overdue).sentence(text, &[overdue]))
}

/// Returns the one of two operations that completed later.
fn later(history: &Prefix, [first, second]: [usize; 2]) -> usize {
    std::cmp::max_by_key(first, second, |&index| super::returned(history, index))
}

/// Returns the words that restrict a statement about all operations to those of a prefix.
fn by_then(history: &Prefix) -> &'static str {
    if history.is_whole() { "" } else { " by then" }
}

/// Returns a refutation with a sentence for each operation, in the order of their invocations.
fn listed(history: &Prefix, shown: &[usize], blamed: usize) -> Refutation {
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
    Refutation { anomaly, blamed }
}

/// Largest number of values that an explanation shows in a queue.
const SHOWN_VALUES: usize = 8;
