//! Checks the promise that a crash may lose the latest commits, but leaves a prefix of them.
//!
//! The promise is known as buffered durable linearizability. The object is a set on one node, and each `add` has its
//! own element. An element is *known* once its `add` or a read that has it completes, and *lost* if a read that begins
//! later lacks it. Each lost element needs a crash that can have removed it:
//!
//! 1. after the last operation that shows it, and before the read that lacks it;
//! 2. before each later `add` whose element that read has, since the crash would have removed that one too;
//! 3. no later than the first crash after it was known, since an element that survives a crash is on the disk.
//!
//! An operation or a crash may take effect at any time in its interval, so an overlap never causes a violation.

#[cfg(test)]
mod tests;

use crate::record::{InjectedFault, seconds, span};
use proofmark_history::durability::{DIRTY_READ, LOST_ELEMENT};
use proofmark_history::{Anomaly, CheckResult, Outcome, RecordedHistory, Validity, Value};
use proofmark_scenario::FaultKind;
use std::collections::HashMap;
use std::time::Duration;

/// An end of the node that may lose commits. The node is down at some time from `start` to `end`.
#[derive(Clone, Copy, Debug)]
struct Crash {
    start: Duration,
    end: Duration,
    /// `Crash` for a power loss, or `Kill` if the page cache survives.
    kind: FaultKind,
}

/// An operation with its interval. One with an unknown outcome never ends.
#[derive(Clone, Copy)]
struct Call {
    index: usize,
    start: Duration,
    end: Duration,
}

struct Element {
    add: Call,
    /// Of the `add` and the reads that have the element, the first to end and the last to start.
    first_witness: Call,
    last_witness: Call,
    loss: Option<Loss>,
}

#[derive(Clone, Copy)]
struct Loss {
    /// The first read that lacks the element although it is known.
    read: Call,
    /// Of the later elements in that read, the position of the one that was known first.
    survivor: Option<usize>,
}

/// Takes the result of the workload's checker, and judges its losses anew. `mildest` is the test's `prefix_after`, and
/// `stops` are the times at which the node has ended after an error of its disk.
pub(crate) fn allow_prefix(
    mildest: FaultKind,
    stops: Vec<Duration>,
    faults: &[InjectedFault],
    history: &RecordedHistory,
    checked: CheckResult,
) -> CheckResult {
    let mut crashes = Vec::new();
    for &InjectedFault { ref fault, start, end, .. } in faults {
        if fault.kind == FaultKind::Crash || fault.kind == mildest {
            let end = if start < end { end } else { start + MAX_KILL_TIME };
            crashes.push(Crash { start, end, kind: fault.kind });
        }
    }
    if mildest == FaultKind::Kill {
        crashes.extend(stops.into_iter().map(|at| Crash { start: at, end: at, kind: FaultKind::Kill }));
    }
    crashes.sort_by_key(|crash| crash.start);
    check(history, &crashes, checked)
}

/// Takes the crashes in the order of their starts.
fn check(history: &RecordedHistory, crashes: &[Crash], mut result: CheckResult) -> CheckResult {
    result.anomalies.retain(|anomaly| ![LOST_ELEMENT, DIRTY_READ, STALE_READ].contains(&anomaly.name.as_str()));

    let elements = follow_elements(history);
    let mut losses: Vec<_> = elements.iter().filter_map(|element| Some((element, element.loss?))).collect();
    losses.sort_by_key(|(element, loss)| (element.add.end == Duration::MAX, loss.read.end));
    let mut anomalies = losses.iter().filter_map(|&(element, loss)| element.judge(loss, &elements, crashes, history));
    if let Some(mut first) = anomalies.next() {
        let further = anomalies.count();
        if further > 0 {
            first = first.sentence(format!("Further losses that `prefix_after` does not allow: {further}."), &[]);
        }
        result.anomalies.insert(0, first);
    }
    if result.validity() != Validity::Valid {
        return result;
    }

    // The empty history is a prefix of any other.
    for kind in [FaultKind::Crash, FaultKind::Kill] {
        let mut of_kind = crashes.iter().filter(|crash| crash.kind == kind).peekable();
        if of_kind.peek().is_some() && !of_kind.any(|crash| elements.iter().any(|element| element.survives(crash))) {
            return CheckResult::vacuous(format!(
                "No element was seen to survive a {kind}, so a store that keeps nothing would pass too. Let the store \
                 sync more often, or lower the clients' `interval`."
            ));
        }
    }
    let known = elements.iter().filter(|element| element.first_witness.end < Duration::MAX).count();
    result.notes.push(format!("Of {known} elements, {} were lost as `prefix_after` allows.", losses.len()));
    result
}

/// Returns the element of each `add` that has not failed, in the order of the invocations.
fn follow_elements(history: &RecordedHistory) -> Vec<Element> {
    let mut elements = Vec::new();
    let mut positions = HashMap::<&Value, usize>::new();
    let mut reads = Vec::new();
    for (index, operation) in history.operations().iter().enumerate() {
        let call = match (operation.outcome(), span(operation)) {
            (Outcome::Fail, _) => continue,
            (Outcome::Ok, (start, Some(end))) => Call { index, start, end },
            (_, (start, _)) => Call { index, start, end: Duration::MAX },
        };
        if operation.function() == "add" {
            positions.insert(operation.input(), elements.len());
            elements.push(Element { add: call, first_witness: call, last_witness: call, loss: None });
        } else if operation.outcome() == Outcome::Ok {
            reads.push(call);
        }
    }

    reads.sort_by_key(|read| read.end);
    for read in reads {
        let invoked = elements.partition_point(|element| element.add.start <= read.end);
        let items = history.operations()[read.index].output().items().into_iter().flatten();
        let mut is_present = vec![false; invoked];
        for &position in items.filter_map(|item| positions.get(&item)).filter(|&&position| position < invoked) {
            is_present[position] = true;
        }
        observe(&mut elements[..invoked], read, &is_present);
    }
    elements
}

/// Notes which elements a read has, and which it is the first to lack.
fn observe(elements: &mut [Element], read: Call, is_present: &[bool]) {
    // For each position, the element of the read from there on that was known first.
    let mut survivors = vec![None; elements.len() + 1];
    let mut earliest = Duration::MAX;
    for position in (0..elements.len()).rev() {
        survivors[position] = survivors[position + 1];
        let element = &mut elements[position];
        if is_present[position] {
            element.add_witness(read);
            if element.first_witness.end <= earliest {
                earliest = element.first_witness.end;
                survivors[position] = Some(position);
            }
        } else if element.loss.is_none() && element.first_witness.end < read.start {
            let known = element.first_witness.end;
            let later = elements.partition_point(|other| other.add.start <= known);
            elements[position].loss = Some(Loss { read, survivor: survivors[later] });
        }
    }
}

impl Element {
    fn add_witness(&mut self, read: Call) {
        if read.end < self.first_witness.end {
            self.first_witness = read;
        }
        if read.start > self.last_witness.start {
            self.last_witness = read;
        }
    }

    fn survives(&self, crash: &Crash) -> bool {
        self.first_witness.end < crash.start && crash.end < self.last_witness.start
    }

    /// Returns an anomaly unless a crash explains the loss of this element.
    fn judge(&self, loss: Loss, all: &[Self], crashes: &[Crash], history: &RecordedHistory) -> Option<Anomaly> {
        let label = |call: Call| history.label(call.index);
        let value = |element: &Self| history.operations()[element.add.index].input().brief();
        let anomaly = |name: &str, reason: String, evidence: Call| {
            let verb = if self.first_witness.index == self.add.index { "added" } else { "read" };
            let [known, read] = [self.first_witness, loss.read].map(label);
            let text =
                format!("The element {} was {verb} at {known}, but the later read at {read} lacks it.", value(self));
            let anomaly = Anomaly::new(name).sentence(text, &[self.first_witness.index, loss.read.index]);
            Some(anomaly.sentence(reason, &[evidence.index]))
        };
        let last = self.last_witness;
        if loss.read.end < last.start {
            return anomaly(STALE_READ, format!("The read at {} has it again.", label(last)), last);
        }

        let name = if self.add.end < Duration::MAX { LOST_ELEMENT } else { DIRTY_READ };
        let between = || crashes.iter().filter(|crash| last.start <= crash.end && crash.start <= loss.read.end);
        let Some(first) = between().next() else {
            let reason = format!("No fault that may lose commits lies between {} and that read.", label(last));
            return anomaly(name, reason, last);
        };

        // An element that has survived a kill may be only in the page cache.
        let survived_like = |later: &Crash| {
            crashes.iter().find(|crash| self.survives(crash) && [FaultKind::Crash, later.kind].contains(&crash.kind))
        };
        let Some(cause) = between().find(|crash| survived_like(crash).is_none()) else {
            let Crash { kind, start, .. } = *survived_like(first)?;
            let reason = format!("It had survived the {kind} at {}, as {} shows.", seconds(start), label(last));
            return anomaly(name, reason, last);
        };

        let survivor = &all[loss.survivor?];
        if cause.start <= survivor.first_witness.end {
            return None;
        }
        let reason = format!(
            "That read has {}, which was added later, at {}. So the {} at {} has left a hole.",
            value(survivor),
            label(survivor.add),
            cause.kind,
            seconds(cause.start)
        );
        anomaly("not-a-prefix", reason, survivor.add)
    }
}

const STALE_READ: &str = "stale-read";
/// The time within which a kill that is recorded without a duration has taken effect.
const MAX_KILL_TIME: Duration = Duration::from_secs(1);
