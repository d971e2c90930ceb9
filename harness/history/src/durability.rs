//! Finds acknowledged updates that a final read lacks.
//!
//! Most consistency levels allow a stale read, so a lost write looks like one. A read that is marked as final was made
//! after the system had time to converge, and has no such excuse.

use crate::{Anomaly, CheckResult, Operation, Outcome, RecordedHistory, Value};
use foldhash::fast::FixedState;
use std::cell::LazyCell;
use std::collections::{BTreeMap, HashMap, HashSet};

/// The objects of a workload whose checker allows stale reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Objects {
    /// Sets with `add` and `read`.
    Sets,
    /// Lists, with steps that append to them and read them.
    Lists,
    /// Registers, with steps that write and read them.
    Registers,
    /// Accounts with `transfer` and `read`. All of them start with the same balance.
    Accounts,
}

/// The updates of a history that have taken effect or may have, by object.
pub struct Updates {
    objects: Objects,
    /// An object is the pair of its operation's key and its own name.
    by_object: HashMap<[Value; 2], Vec<Update>, FixedState>,
}

struct Update {
    operation: usize,
    value: Value,
    invoked: usize,
    /// The position of the completion, if that is `ok`. For an element of a set, a read that has it counts too.
    acknowledged: Option<usize>,
}

/// Something that a read lacks.
enum Loss<'a> {
    /// An update of an object. The value is the one that a register has instead.
    Update(&'a Update, Value, Option<Value>),
    /// The name and the balance of an account, and the least and the greatest balance that the transfers allow.
    Balance(Value, i128, [i128; 2]),
}

impl Updates {
    /// Collects the updates among some operations.
    pub fn of(objects: Objects, operations: &[Operation]) -> Self {
        let mut by_object = HashMap::<_, Vec<_>, _>::default();
        for (index, operation) in operations.iter().enumerate().filter(|(_, it)| it.outcome() != Outcome::Fail) {
            let acknowledged = operation.completed().filter(|_| operation.outcome() == Outcome::Ok);
            for (object, value) in writes(objects, operation) {
                let update = Update { operation: index, value, invoked: operation.invoked(), acknowledged };
                by_object.entry([operation.key().clone(), object]).or_default().push(update);
            }
        }
        let mut updates = Self { objects, by_object };
        for operation in operations.iter().filter(|it| it.outcome() == Outcome::Ok) {
            updates.observe(operation);
        }
        updates
    }

    /// Takes a successful operation. The checker of a set requires an element that a read has seen in all later reads.
    pub fn observe(&mut self, read: &Operation) {
        if self.objects != Objects::Sets || read.function() != "read" {
            return;
        }
        let elements = LazyCell::new(|| elements(read.output()));
        for add in self.by_object.get_mut(&[read.key().clone(), Value::NIL]).into_iter().flatten() {
            if add.acknowledged.is_none() && elements.contains(&add.value) {
                add.acknowledged = read.completed();
            }
        }
    }

    /// Returns whether a successful read lacks an update that was acknowledged before it, and that no later one can
    /// have replaced.
    pub fn are_lacking_from(&self, read: &Operation) -> bool {
        !self.losses(read).is_empty()
    }

    fn losses(&self, read: &Operation) -> Vec<Loss<'_>> {
        let of = |object: &Value| self.by_object.get(&[read.key().clone(), object.clone()]).map_or(&[][..], |it| it);
        let is_owed = |update: &&Update| update.acknowledged.is_some_and(|position| position < read.invoked());
        if self.objects == Objects::Accounts {
            return self.wrong_balances(read);
        }
        let seen = match self.objects {
            Objects::Sets if read.function() == "read" => vec![(Value::NIL, read.output().clone())],
            Objects::Sets => Vec::new(),
            _ => steps(read.output(), true).collect(),
        };
        let mut losses = Vec::new();
        for (object, value) in seen {
            let owed = of(&object).iter().filter(is_owed);
            if self.objects == Objects::Registers {
                // An unanswered write may take effect at any time, so it can replace any other.
                let writer = of(&object).iter().find(|update| update.value == value);
                let replaced = if value.is_nil() { Some(0) } else { writer.and_then(|it| Some(it.acknowledged? + 1)) };
                let lost = owed.filter(|update| replaced.is_some_and(|position| position <= update.invoked));
                losses.extend(lost.map(|update| Loss::Update(update, object.clone(), Some(value.clone()))));
            } else {
                let elements = elements(&value);
                let lost = owed.filter(|update| !elements.contains(&update.value));
                losses.extend(lost.map(|update| Loss::Update(update, object.clone(), None)));
            }
        }
        losses
    }

    /// Compares each balance with the sums of its transfers. An account that the read omits has the balance 0.
    fn wrong_balances(&self, read: &Operation) -> Vec<Loss<'_>> {
        let Some(balances) = read.output().entries().filter(|_| read.function() == "read") else { return Vec::new() };
        let number = |value| crate::invariants::whole_number(value).map_or(0, i128::from);
        let used = self.by_object.iter().filter(|([key, _], _)| key == read.key());
        let mut accounts: BTreeMap<_, _> =
            used.map(|([_, name], transfers)| (name.clone(), (0, &transfers[..]))).collect();
        for (account, balance) in balances {
            accounts.entry(account_name(account)).or_default().0 = number(balance);
        }
        let total: i128 = accounts.values().map(|(balance, _)| balance).sum();
        let wrong = accounts.iter().filter_map(|(name, &(balance, transfers))| {
            let mut range = [total / accounts.len() as i128; 2];
            for transfer in transfers {
                let amount = number(&transfer.value);
                let is_certain = transfer.acknowledged.is_some_and(|position| position < read.invoked());
                range[0] += if is_certain { amount } else { amount.min(0) };
                range[1] += if is_certain { amount } else { amount.max(0) };
            }
            (balance < range[0] || balance > range[1]).then(|| Loss::Balance(name.clone(), balance, range))
        });
        wrong.collect()
    }
}

/// Puts an anomaly first if a final read lacks an update, unless the result already has one of that name.
pub(crate) fn add_losses(mut result: CheckResult, history: &RecordedHistory, objects: Objects) -> CheckResult {
    let name = if objects == Objects::Sets { LOST_ELEMENT } else { "lost-write" };
    let operations = history.operations().iter().enumerate();
    let reads: Vec<_> = operations.filter(|(_, it)| it.is_final() && it.outcome() == Outcome::Ok).collect();
    if reads.is_empty() || result.anomalies.iter().any(|anomaly| anomaly.name == name) {
        return result;
    }
    let updates = Updates::of(objects, history.operations());
    let mut anomaly = None;
    let mut lost = HashSet::<_, FixedState>::default();
    for (index, read) in reads {
        for loss in updates.losses(read) {
            anomaly.get_or_insert_with(|| explain(Anomaly::new(name), history, index, &loss));
            if let Loss::Update(update, object, _) = loss {
                lost.insert((update.operation, object, &update.value));
            }
        }
    }
    if let Some(mut anomaly) = anomaly {
        if lost.len() > 1 {
            anomaly = anomaly.sentence(format!("The final reads lack {} acknowledged updates.", lost.len()), &[]);
        }
        result.anomalies.insert(0, anomaly);
    }
    result
}

fn explain(anomaly: Anomaly, history: &RecordedHistory, read: usize, loss: &Loss<'_>) -> Anomaly {
    let later = history.label(read);
    match loss {
        Loss::Update(update, object, instead) => {
            let value = update.value.brief();
            let at = history.label(update.operation);
            let key = object.brief();
            let text = match instead {
                Some(instead) => format!(
                    "The write of {value} to key {key} was acknowledged at {at}, but the final read at {later} returns \
                     the earlier {}.",
                    instead.brief()
                ),
                None if object.is_nil() => {
                    format!("The element {value} was added at {at}, but the final read at {later} lacks it.")
                }
                None => format!(
                    "The append of {value} to key {key} was acknowledged at {at}, but the final read at {later} \
                     lacks it."
                ),
            };
            anomaly.sentence(text, &[update.operation, read])
        }
        Loss::Balance(account, balance, [least, greatest]) => {
            let allowed = if least == greatest { least.to_string() } else { format!("{least} to {greatest}") };
            let text = format!(
                "The final read at {later} finds {balance} in the account {}, but the transfers allow only {allowed}. \
                 A transfer was lost, or was applied twice.",
                account.brief()
            );
            anomaly.sentence(text, &[read])
        }
    }
}

fn elements(collection: &Value) -> HashSet<Value, FixedState> {
    collection.items().into_iter().flatten().collect()
}

/// Returns the objects that an operation changes, each with the value that it adds or writes.
fn writes(objects: Objects, operation: &Operation) -> Vec<(Value, Value)> {
    match objects {
        Objects::Sets if operation.function() == "add" => vec![(Value::NIL, operation.input().clone())],
        Objects::Sets => Vec::new(),
        Objects::Accounts => {
            let field = |name| operation.input().get(name);
            let amount = field("amount").and_then(Value::as_int).unwrap_or(0);
            let sides = [("from", amount.saturating_neg()), ("to", amount)].into_iter();
            sides.filter_map(|(side, amount)| Some((account_name(field(side)?), amount.into()))).collect()
        }
        Objects::Lists | Objects::Registers => {
            // A client need not repeat the steps of a transaction that only writes.
            let listed =
                if operation.value().as_mixed_list().is_some() { operation.value() } else { operation.input() };
            steps(listed, false).collect()
        }
    }
}

/// Returns the key and the value of each step that reads, or else of each that writes.
pub(crate) fn steps(transaction: &Value, reads: bool) -> impl Iterator<Item = (Value, Value)> {
    let steps = transaction.as_mixed_list().unwrap_or_default().iter().filter_map(Value::as_tuple);
    steps.filter_map(move |[function, key, value]| {
        let is_read =
            ["r", "read"].iter().any(|name| function.as_text().is_some_and(|it| it.eq_ignore_ascii_case(name)));
        (is_read == reads).then_some((key, value))
    })
}

/// Returns the name of an account as text, since JSON has only text as the key of a map.
fn account_name(account: &Value) -> Value {
    account.as_int().map_or_else(|| account.clone(), |number| number.to_string().as_str().into())
}

/// The name of the anomaly of a set that has lost an element.
pub const LOST_ELEMENT: &str = "lost-element";

#[cfg(test)]
mod tests;
