//! Checks a set to which elements are only added.

use super::{Affected, Checker, Indexed, Witness, acknowledged_at};
use crate::durability::{self, Objects, Reads};
use crate::result::Halt;
use crate::{Anomaly, Operation, Outcome, RecordedHistory, Value};
use foldhash::fast::FixedState;
use std::collections::{BTreeMap, HashMap};

/// An element of a set.
struct Element {
    value: Value,
    /// The position of its first `add`.
    invoked: usize,
    adds: usize,
    is_acknowledged: bool,
    /// The first completion that shows it to be in the set.
    known: Option<Witness>,
    /// Number of reads up to the last that has it.
    seen: usize,
    /// The last read that lacks it and is followed by one that has it.
    missed: Option<usize>,
}

impl Element {
    /// Records an operation that shows the element to be in the set, if it succeeded and is the first to complete.
    fn add_witness(&mut self, index: usize, operation: &Operation) {
        if let Some(position) = acknowledged_at(operation)
            && self.known.is_none_or(|known| position < known.position)
        {
            self.known = Some(Witness { position, index });
        }
    }
}

impl Checker<'_> {
    pub(super) fn check_set(&mut self, reads: &[Indexed<'_>], adds: &[Indexed<'_>]) -> Result<(), Halt> {
        let mut numbers: HashMap<&Value, usize, FixedState> = HashMap::default();
        let mut elements = Vec::new();
        let affected =
            |element: &Value| Affected::Element { key: reads[0].operation.key().clone(), element: element.clone() };
        for &Indexed { index, operation: add } in adds {
            self.poller.poll()?;
            let number = *numbers.entry(add.input()).or_insert(elements.len());
            if number == elements.len() {
                let value = add.input().clone();
                elements.push(Element {
                    value,
                    invoked: add.invoked(),
                    adds: 0,
                    is_acknowledged: false,
                    known: None,
                    seen: 0,
                    missed: None,
                });
            }
            elements[number].adds += 1;
            elements[number].is_acknowledged |= add.outcome() == Outcome::Ok;
            elements[number].add_witness(index, add);
        }
        for (before, &Indexed { index, operation: read }) in reads.iter().enumerate() {
            let items = read.output().items();
            if items.is_none() && !read.output().is_nil() {
                return Err(self.refuse(index, "a read returns a list or a set"));
            }
            for item in items.into_iter().flatten() {
                self.poller.poll()?;
                let element = numbers.get(&item).map(|&number| &mut elements[number]);
                let Some(element) = element.filter(|element| Some(element.invoked) < acknowledged_at(read)) else {
                    self.report_on(affected(&item), "unexpected-element", [index], |[read]| {
                        format!("The read at {read} has {}, which no add could have put there.", item.brief())
                    });
                    continue;
                };
                if element.seen > before && element.adds == 1 {
                    self.report_on(affected(&item), "duplicate-element", [index], |[read]| {
                        format!("The read at {read} has {} more than once, but it was added once.", item.brief())
                    });
                }
                if element.seen < before {
                    element.missed = Some(before - 1);
                }
                element.seen = before + 1;
                element.add_witness(index, read);
            }
        }
        self.report_missing(&elements, reads);
        Ok(())
    }

    /// Reports the elements of a set that a read lacks although they were known before it.
    fn report_missing(&mut self, elements: &[Element], reads: &[Indexed<'_>]) {
        let mut stale = 0;
        let mut unread = 0;
        let mut lost = BTreeMap::<_, Vec<_>>::new();
        for element in elements {
            let Some(Witness { position: known, index: witness }) = element.known else { continue };
            let is_absent = element.seen < reads.len();
            let Some(missed) = (if is_absent { Some(reads.len() - 1) } else { element.missed }) else { continue };
            let Indexed { index, operation: read } = reads[missed];
            if read.invoked() < known {
                unread += usize::from(is_absent);
            } else if is_absent || self.options.linearizable {
                let name = match (is_absent, element.is_acknowledged) {
                    (true, true) => durability::LOST_ELEMENT,
                    (true, false) => durability::DIRTY_READ,
                    (false, _) => "stale-read",
                };
                let affected = Affected::Element { key: read.key().clone(), element: element.value.clone() };
                let history = self.history;
                self.report_on(affected, name, [witness, index], |_| {
                    missing_element(history, &element.value, witness, index)
                });
                if is_absent {
                    lost.entry(name).or_default().push((&element.value, Witness { position: known, index: witness }));
                }
            } else {
                stale += 1;
            }
        }
        for (name, lost) in lost {
            self.explain_first_loss(name, &lost, reads[reads.len() - 1].index);
        }
        if stale > 0 {
            self.count("Elements that stale reads lack, but that were not lost", stale);
        }
        if unread > 0 {
            let reason = format!("Elements that were added too late for the last read, and may be lost: {unread}.");
            self.result.undecided.get_or_insert(reason);
        }
    }

    /// Takes the elements that `proof`, the last read of a set, lacks. Explains the one whose loss shows first, unless
    /// another set shows a loss earlier.
    fn explain_first_loss(&mut self, name: &str, lost: &[(&Value, Witness)], proof: usize) {
        let Some(anomaly) = self.result.anomalies.iter_mut().find(|anomaly| anomaly.name == name) else { return };
        let history = self.history;
        let reads = self.reads.get_or_insert_with(|| Reads::of(Objects::Sets, history.operations(), self.limits));
        let elements: Vec<_> = lost.iter().map(|&(element, witness)| (element, witness.position)).collect();
        let onset = reads.first_without_element(proof, &Value::NIL, &elements);
        let (first, (element, witness)) = onset.map_or((proof, lost[0]), |it| (it.read.index, lost[it.lost]));
        if anomaly.first_read.is_some_and(|known| known < first) {
            return;
        }
        let mut explained = Anomaly::new(name)
            .sentence(missing_element(history, element, witness.index, first), &[witness.index, first]);
        if first != proof {
            let text = format!("The last read, at {}, still lacks it.", history.label(proof));
            explained = explained.sentence(text, &[proof]);
        }
        if name == durability::DIRTY_READ {
            explained =
                explained.sentence("Its add was never acknowledged, so the first read saw uncommitted data.", &[]);
        }
        *anomaly = Anomaly { first_read: Some(first), ..explained };
    }

    /// Turns the dirty reads into a note if acknowledged elements are lost too, since both tend to have one cause.
    pub(super) fn demote_dirty_reads(&mut self) {
        let position = |name| self.result.anomalies.iter().position(|anomaly| anomaly.name == name);
        if let (Some(_), Some(dirty)) = (position(durability::LOST_ELEMENT), position(durability::DIRTY_READ)) {
            self.result.anomalies.remove(dirty);
            let count = self.extents.remove(dirty).len();
            self.count("Further elements that were read and are gone, but were never acknowledged", count);
        }
    }
}

/// Returns the sentence that a read lacks an element, although an earlier `witness` has added or read it.
fn missing_element(history: &RecordedHistory, element: &Value, witness: usize, read: usize) -> String {
    let verb = if durability::is_add(history.operations()[witness].function()) { "added" } else { "read" };
    let [at, read] = [witness, read].map(|index| history.label(index));
    format!("The element {} was {verb} at {at}, but the later read at {read} lacks it.", element.brief())
}
