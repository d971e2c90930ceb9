//! Finds acknowledged updates that a final read lacks.
//!
//! Most consistency levels allow a stale read, so a lost write looks like one. A read that is marked as final was made
//! after the system had time to converge, and has no such excuse.

mod onset;

use crate::invariants::{kafka, total_queue};
use crate::limits::{LimitReached, Poller};
use crate::step::Step;
use crate::{Anomaly, CheckResult, Limits, Operation, Outcome, RecordedHistory, Value};
use foldhash::fast::FixedState;
pub(crate) use onset::Reads;
use std::cell::LazyCell;
use std::collections::{BTreeMap, HashMap, HashSet};

/// The objects of a workload whose checker allows stale reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Objects {
    /// Sets with `add` or `broadcast`, and `read`.
    Sets,
    /// Lists, with steps that append to them and read them.
    Lists,
    /// Registers, with steps that write and read them.
    Registers,
    /// Accounts with `transfer` and `read`. All of them start with the same balance.
    Accounts,
    /// The partitions of a log, with `send`, `poll`, and a `read` of all of them from their beginnings.
    Logs,
    /// A queue with `enqueue`, `dequeue` and `drain`. A broker may hide a value for a while after a failed delivery.
    Queues,
}

/// The updates of a history that have taken effect or may have, by object.
pub struct Updates {
    objects: Objects,
    /// The value of a register before its first write.
    initial: Value,
    /// An object is the pair of its operation's key and its own name.
    by_object: HashMap<[Value; 2], Vec<Update>, FixedState>,
    /// For logs, the position of each record among the updates of its object. A poll has only a few of them.
    records: HashMap<([Value; 2], Value), usize, FixedState>,
    /// For a queue, the acknowledged values that have not come out, and the number of unanswered `dequeue`s.
    undelivered: HashSet<Value, FixedState>,
    unanswered: usize,
}

struct Update {
    operation: usize,
    value: Value,
    invoked: usize,
    /// The position of the completion, if that is `ok`. For a set or a log, a read that has it counts too.
    acknowledged: Option<usize>,
}

/// Something that a read lacks.
enum Loss<'a> {
    /// An update of an object. The value is the one that a register has instead.
    Update(&'a Update, Value, Option<Value>),
    /// The name of an account, and its wrong balance.
    Balance(Value, Balance),
}

/// The balance of an account in a read.
#[derive(Clone, Copy)]
struct Balance {
    found: i128,
    /// The least and the greatest balance that the transfers allow.
    allowed: [i128; 2],
    /// The balance before all transfers.
    initial: i128,
}

impl Updates {
    /// Collects the updates among some operations.
    pub fn of(objects: Objects, operations: &[Operation]) -> Self {
        without_limits(|poller| Self::collect(objects, operations, poller))
    }

    fn collect(objects: Objects, operations: &[Operation], poller: &Poller) -> Result<Self, LimitReached> {
        let mut by_object = HashMap::<_, Vec<_>, FixedState>::default();
        for (index, operation) in operations.iter().enumerate().filter(|(_, it)| it.outcome() != Outcome::Fail) {
            let acknowledged = if operation.outcome() == Outcome::Ok { operation.completed() } else { None };
            for (object, value) in writes(objects, operation) {
                poller.poll()?;
                let update = Update { operation: index, value, invoked: operation.invoked(), acknowledged };
                by_object.entry([operation.key().clone(), object]).or_default().push(update);
            }
        }
        let mut records = HashMap::default();
        if objects == Objects::Logs {
            for (object, sends) in &by_object {
                records.extend(sends.iter().enumerate().map(|(at, send)| ((object.clone(), send.value.clone()), at)));
            }
        }
        let of_queue = |function, outcome| {
            let operations = if objects == Objects::Queues { operations } else { &[] };
            operations.iter().filter(move |it| it.function() == function && it.outcome() == outcome)
        };
        let undelivered = of_queue("enqueue", Outcome::Ok).map(|enqueue| enqueue.input().clone()).collect();
        let unanswered = of_queue("dequeue", Outcome::Info).count();
        let mut updates = Self { objects, initial: Value::NIL, by_object, records, undelivered, unanswered };
        for operation in operations.iter().filter(|it| it.outcome() == Outcome::Ok) {
            updates.try_observe(operation, poller)?;
        }
        Ok(updates)
    }

    /// Takes a successful operation. The checkers of sets and logs require what a read has seen in later reads too.
    pub fn observe(&mut self, read: &Operation) {
        without_limits(|poller| self.try_observe(read, poller));
    }

    fn try_observe(&mut self, read: &Operation, poller: &Poller) -> Result<(), LimitReached> {
        if self.objects == Objects::Logs {
            self.observe_records(read);
        }
        if self.objects == Objects::Queues {
            for value in total_queue::delivered(read) {
                self.undelivered.remove(&value);
            }
        }
        if self.objects != Objects::Sets || read.function() != "read" {
            return Ok(());
        }
        let Some(adds) = self.by_object.get_mut(&[read.key().clone(), Value::NIL]) else { return Ok(()) };
        let lacking = lacking(adds, |add| add.acknowledged.is_none(), read.output(), poller)?;
        for add in adds.iter_mut().filter(|add| add.acknowledged.is_none() && !lacking.contains(&add.value)) {
            add.acknowledged = read.completed();
        }
        Ok(())
    }

    fn observe_records(&mut self, poll: &Operation) {
        for batch in kafka::polled(poll).into_iter().flatten() {
            let object = [poll.key().clone(), batch.partition];
            let Some(sends) = self.by_object.get_mut(&object) else { continue };
            for (_, value) in batch.records {
                if let Some(&at) = self.records.get(&(object.clone(), value)) {
                    sends[at].acknowledged = sends[at].acknowledged.into_iter().chain(poll.completed()).min();
                }
            }
        }
    }

    /// Returns whether a successful read lacks an update that was acknowledged before it, and that no later one can
    /// have replaced.
    pub fn are_lacking_from(&self, read: &Operation) -> bool {
        self.undelivered.len() > self.unanswered || !without_limits(|poller| self.losses(read, poller)).is_empty()
    }

    fn of_object(&self, read: &Operation, object: &Value) -> &[Update] {
        self.by_object.get(&[read.key().clone(), object.clone()]).map_or(&[], |it| it)
    }

    /// Returns the losses of a read. Those of one object are adjacent.
    fn losses(&self, read: &Operation, poller: &Poller) -> Result<Vec<Loss<'_>>, LimitReached> {
        let is_owed = |update: &Update| update.acknowledged.is_some_and(|position| position < read.invoked());
        if self.objects == Objects::Accounts {
            return self.wrong_balances(read, poller);
        }
        let mut seen = seen_by(self.objects, read);
        if self.objects == Objects::Logs && read.function() == "read" {
            // A partition that the read omits is empty.
            let listed: HashSet<_, FixedState> = seen.iter().map(|(partition, _)| partition.clone()).collect();
            let omitted = self.by_object.keys().filter(|[key, name]| key == read.key() && !listed.contains(name));
            let is_asked_for = kafka::asked_for(read);
            let omitted = omitted.filter(|[_, name]| is_asked_for(name));
            seen.extend(omitted.map(|[_, name]| (name.clone(), Value::NIL)));
        }
        let mut losses = Vec::new();
        for (object, value) in seen {
            let updates = self.of_object(read, &object);
            if self.objects == Objects::Registers {
                let replaced =
                    replaced_from(&value, &self.initial, updates.iter().find(|update| update.value == value));
                for update in updates {
                    poller.poll()?;
                    if is_owed(update) && replaced.is_some_and(|position| position <= update.invoked) {
                        losses.push(Loss::Update(update, object.clone(), Some(value.clone())));
                    }
                }
            } else {
                let lacking = lacking(updates, is_owed, &value, poller)?;
                let lost = updates.iter().filter(|update| is_owed(update) && lacking.contains(&update.value));
                losses.extend(lost.map(|update| Loss::Update(update, object.clone(), None)));
            }
        }
        Ok(losses)
    }

    /// Compares each balance with the sums of its transfers. An account that the read omits has the balance 0.
    fn wrong_balances(&self, read: &Operation, poller: &Poller) -> Result<Vec<Loss<'_>>, LimitReached> {
        let ("read", Some(balances)) = (read.function(), read.output().entries()) else {
            return Ok(Vec::new());
        };
        let used = self.by_object.iter().filter(|([key, _], _)| key == read.key());
        let mut accounts: BTreeMap<_, _> =
            used.map(|([_, name], transfers)| (name.clone(), (0, &transfers[..]))).collect();
        for (account, balance) in balances {
            poller.poll()?;
            accounts.entry(account_name(account)).or_default().0 = number(balance);
        }
        let total: i128 = accounts.values().map(|(balance, _)| balance).sum();
        let mut wrong = Vec::new();
        for (name, &(found, transfers)) in &accounts {
            poller.poll()?;
            let initial = total / accounts.len() as i128;
            let mut allowed = [initial; 2];
            for transfer in transfers {
                let amount = number(&transfer.value);
                let is_certain = transfer.acknowledged.is_some_and(|position| position < read.invoked());
                allowed[0] += if is_certain { amount } else { amount.min(0) };
                allowed[1] += if is_certain { amount } else { amount.max(0) };
            }
            let balance = Balance { found, allowed, initial };
            if balance.is_wrong() {
                wrong.push(Loss::Balance(name.clone(), balance));
            }
        }
        Ok(wrong)
    }
}

impl Loss<'_> {
    fn object(&self) -> &Value {
        let (Self::Update(_, object, _) | Self::Balance(object, _)) = self;
        object
    }
}

impl Balance {
    fn is_wrong(self) -> bool {
        self.found < self.allowed[0] || self.found > self.allowed[1]
    }

    /// Returns whether both can differ from their right balances by the same amount.
    fn can_have_error_of(self, other: Self) -> bool {
        let [own, others] = [self, other].map(|it| it.allowed.map(|bound| bound - it.found));
        own[0] <= others[1] && others[0] <= own[1]
    }

    /// Returns a phrase such as `finds 3 in the account 0, but the transfers allow only 5 to 7`.
    fn describe(self, account: &Value) -> String {
        let [least, greatest] = self.allowed;
        let allowed = if least == greatest { least.to_string() } else { format!("{least} to {greatest}") };
        format!("finds {} in the account {}, but the transfers allow only {allowed}", self.found, account.brief())
    }
}

/// Returns the first read that shows the loss, if the anomaly of this name is the loss of an update. The cause precedes
/// the completion of that read, whereas the final read that proves the loss may come much later.
pub fn first_read_of_loss(result: &CheckResult, anomaly: &str) -> Option<usize> {
    result.anomalies.iter().find(|it| it.name == anomaly)?.first_read
}

/// The final reads of a history.
pub(crate) struct FinalReads<'a> {
    pub(crate) history: &'a RecordedHistory,
    pub(crate) objects: Objects,
    /// The value of a register before its first write.
    pub(crate) initial: Value,
    pub(crate) is_final: fn(&Operation) -> bool,
}

impl<'a> FinalReads<'a> {
    pub(crate) fn of(history: &'a RecordedHistory, objects: Objects) -> Self {
        Self { history, objects, initial: Value::NIL, is_final: Operation::is_final }
    }

    /// Puts an anomaly first if a final read lacks an update, unless the result already has one of that name.
    pub(crate) fn add_losses(&self, mut result: CheckResult, limits: &Limits) -> CheckResult {
        let name = if self.objects == Objects::Sets { LOST_ELEMENT } else { LOST_WRITE };
        let is_new = |name: &str| result.anomalies.iter().all(|anomaly| anomaly.name != name);
        if is_new(name) {
            match self.worst_loss(limits) {
                Ok(Some(anomaly)) if is_new(&anomaly.name) => result.anomalies.insert(0, anomaly),
                Ok(_) => {}
                Err(LimitReached) => result.undecided = result.undecided.or(limits.advance(0).err()),
            }
        }
        result
    }

    /// Explains a loss. The losses of a set are dirty reads unless one of them was acknowledged.
    fn worst_loss(&self, limits: &Limits) -> Result<Option<Anomaly>, LimitReached> {
        if self.objects != Objects::Sets {
            return self.first_loss(LOST_WRITE, limits);
        }
        let Some(dirty_read) = self.first_loss(DIRTY_READ, limits)? else { return Ok(None) };
        Ok(self.first_loss(LOST_ELEMENT, limits)?.or(Some(dirty_read)))
    }

    /// Explains the loss that shows first. For a `lost-element`, only acknowledged updates count.
    fn first_loss(&self, name: &str, limits: &Limits) -> Result<Option<Anomaly>, LimitReached> {
        let Self { history, objects, is_final, .. } = *self;
        let operations = history.operations().iter().enumerate();
        let reads: Vec<_> = operations.filter(|(_, it)| is_final(it) && it.outcome() == Outcome::Ok).collect();
        if reads.is_empty() {
            return Ok(None);
        }

        let poller = &limits.poller();
        let updates =
            Updates { initial: self.initial.clone(), ..Updates::collect(objects, history.operations(), poller)? };
        let all_reads = LazyCell::new(|| Reads::of(objects, history.operations(), limits));
        let mut first: Option<Anomaly> = None;
        let mut examined = HashSet::<_, FixedState>::default();
        let mut lost = HashSet::<_, FixedState>::default();
        let counted: Result<(), LimitReached> = reads.into_iter().try_for_each(|(proof, read)| {
            let mut losses = updates.losses(read, poller)?;
            if name == LOST_ELEMENT {
                let is_ok = |update: &Update| history.operations()[update.operation].outcome() == Outcome::Ok;
                losses.retain(|loss| matches!(loss, Loss::Update(update, ..) if is_ok(update)));
            }
            for losses in losses.chunk_by(|one, other| one.object() == other.object()) {
                if examined.insert((read.key(), losses[0].object().clone())) {
                    let explainer = Explainer { name, history, updates: &updates, reads: &all_reads, proof };
                    let anomaly = explainer.explain(losses);
                    if first.as_ref().is_none_or(|first| anomaly.first_read < first.first_read) {
                        first = Some(anomaly);
                    }
                }
                for loss in losses {
                    poller.poll()?;
                    if let Loss::Update(update, object, _) = loss {
                        lost.insert((update.operation, object.clone(), &update.value));
                    }
                }
            }
            Ok(())
        });

        let Some(mut anomaly) = first else { return counted.map(|()| None) };
        if counted.is_ok() && lost.len() > 1 {
            let what = if name == DIRTY_READ { "such elements" } else { "acknowledged updates" };
            anomaly = anomaly.sentence(format!("The final reads lack {} {what}.", lost.len()), &[]);
        }
        Ok(Some(anomaly))
    }
}

/// Explains the losses of a final read.
struct Explainer<'a> {
    name: &'a str,
    history: &'a RecordedHistory,
    updates: &'a Updates,
    reads: &'a Reads<'a>,
    /// The final read.
    proof: usize,
}

impl Explainer<'_> {
    /// Takes the losses of one object, and explains the one that shows first.
    fn explain(&self, losses: &[Loss<'_>]) -> Anomaly {
        let object = losses[0].object();
        let all = self.updates.of_object(&self.history.operations()[self.proof], object);
        let instead = match &losses[0] {
            Loss::Balance(_, balance) => return self.wrong_balance(object, all, *balance),
            Loss::Update(_, _, instead) => instead.as_ref(),
        };
        let lost = losses.iter().filter_map(|it| if let Loss::Update(update, ..) = it { Some(*update) } else { None });
        let lost: Vec<_> = lost.collect();
        let onset = if instead.is_some() {
            self.reads.first_without_write(self.proof, object, &self.updates.initial, all, &lost)
        } else {
            let elements: Vec<_> = lost.iter().map(|it| (&it.value, it.acknowledged.unwrap_or(usize::MAX))).collect();
            self.reads.first_without_element(self.proof, object, &elements)
        };
        let Some(onset) = onset else { return self.lost_update(object, lost[0], self.proof, instead) };
        let text = format!("The final read at {} still lacks it.", self.history.label(self.proof));
        self.lost_update(object, lost[onset.lost], onset.read.index, instead.and(Some(&onset.read.value)))
            .sentence(text, &[self.proof])
    }

    /// Returns the anomaly of a read that lacks an update. `instead` is the value that it finds in a register.
    fn lost_update(&self, object: &Value, update: &Update, read: usize, instead: Option<&Value>) -> Anomaly {
        let value = update.value.brief();
        let at = self.history.label(update.operation);
        let key = object.brief();
        let kind = if read == self.proof { "final" } else { "later" };
        let later = format!("the {kind} read at {}", self.history.label(read));
        let text = match instead {
            Some(instead) => format!(
                "The write of {value} to key {key} was acknowledged at {at}, but {later} returns the earlier {}.",
                instead.brief()
            ),
            None if self.name == DIRTY_READ => {
                format!(
                    "The element {value} was read, but its add at {at} was never acknowledged, and {later} lacks it."
                )
            }
            None if object.is_nil() => format!("The element {value} was added at {at}, but {later} lacks it."),
            None => format!("The append of {value} to key {key} was acknowledged at {at}, but {later} lacks it."),
        };
        Anomaly { first_read: Some(read), ..Anomaly::new(self.name) }.sentence(text, &[update.operation, read])
    }

    fn wrong_balance(&self, account: &Value, transfers: &[Update], last: Balance) -> Anomaly {
        let first = self.reads.first_wrong_balance(self.proof, account, transfers, last);
        let first_read = Some(first.map_or(self.proof, |(read, _)| read));
        let mut anomaly = Anomaly { first_read, ..Anomaly::new(self.name) };
        if let Some((read, balance)) = first {
            let text = format!("The read at {} {}.", self.history.label(read), balance.describe(account));
            anomaly = anomaly.sentence(text, &[read]);
        }
        let text = format!(
            "The final read at {} {}. A transfer was lost, or was applied twice.",
            self.history.label(self.proof),
            last.describe(account)
        );
        anomaly.sentence(text, &[self.proof])
    }
}

/// Returns the position from which any write replaces a value of a register. There is none for the value of an
/// unanswered write, which may take effect at any time.
fn replaced_from(value: &Value, initial: &Value, writer: Option<&Update>) -> Option<usize> {
    if value == initial { Some(0) } else { Some(writer?.acknowledged? + 1) }
}

fn number(value: &Value) -> i128 {
    crate::invariants::whole_number(value).map_or(0, i128::from)
}

/// Returns the values of the selected updates that a collection lacks.
fn lacking(
    updates: &[Update],
    is_selected: impl Fn(&Update) -> bool,
    collection: &Value,
    poller: &Poller,
) -> Result<HashSet<Value, FixedState>, LimitReached> {
    let mut lacking = HashSet::default();
    for update in updates {
        poller.poll()?;
        if is_selected(update) {
            lacking.insert(update.value.clone());
        }
    }
    for element in collection.items().into_iter().flatten() {
        if lacking.is_empty() {
            break;
        }
        poller.poll()?;
        lacking.remove(&element);
    }
    Ok(lacking)
}

fn without_limits<T>(work: impl FnOnce(&Poller) -> Result<T, LimitReached>) -> T {
    work(&Poller::default()).expect("there is no limit")
}

/// Returns the objects that a successful operation reads, each with the value that it finds.
fn seen_by(objects: Objects, operation: &Operation) -> Vec<(Value, Value)> {
    match objects {
        Objects::Lists | Objects::Registers => steps(operation.output(), true).collect(),
        Objects::Queues => Vec::new(),
        _ if operation.function() != "read" => Vec::new(),
        Objects::Sets => vec![(Value::NIL, operation.output().clone())],
        Objects::Logs => {
            let mut partitions = BTreeMap::<_, Vec<_>>::new();
            for batch in kafka::polled(operation).into_iter().flatten() {
                partitions
                    .entry(batch.partition)
                    .or_default()
                    .extend(batch.records.into_iter().map(|(_, value)| value));
            }
            partitions.into_iter().map(|(partition, values)| (partition, Value::list(values))).collect()
        }
        Objects::Accounts => {
            let balances = operation.output().entries().unwrap_or_default();
            balances.iter().map(|(account, balance)| (account_name(account), balance.clone())).collect()
        }
    }
}

/// Returns the objects that an operation changes, each with the value that it adds or writes.
fn writes(objects: Objects, operation: &Operation) -> Vec<(Value, Value)> {
    match objects {
        Objects::Sets if is_add(operation.function()) => vec![(Value::NIL, operation.input().clone())],
        Objects::Sets | Objects::Queues => Vec::new(),
        Objects::Logs => kafka::sent(operation).unwrap_or_default(),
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

/// Returns whether a function adds an element to a set.
pub(crate) fn is_add(function: &str) -> bool {
    matches!(function, "add" | "broadcast")
}

/// Returns the key and the value of each step that reads, or else of each that writes.
pub(crate) fn steps(transaction: &Value, reads: bool) -> impl Iterator<Item = (Value, Value)> {
    Step::all(transaction)
        .filter(move |step| step.is_read() == reads)
        .map(|step| (step.key.clone(), step.value.clone()))
}

/// Returns the name of an account as text, since JSON has only text as the key of a map.
fn account_name(account: &Value) -> Value {
    account.as_int().map_or_else(|| account.clone(), |number| number.to_string().as_str().into())
}

/// The name of the anomaly of a set that has lost an element.
pub const LOST_ELEMENT: &str = "lost-element";
/// The name of the anomaly of a set that has lost only elements which were read, but never acknowledged.
pub const DIRTY_READ: &str = "dirty-read";
/// The name of the anomaly of any other object that has lost an update.
pub(crate) const LOST_WRITE: &str = "lost-write";

#[cfg(test)]
mod tests;
