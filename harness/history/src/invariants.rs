//! Checks invariants of Jepsen's workloads. Only a linearizable counter needs a search.

mod counter;
mod eventual_counter;
pub(crate) mod kafka;
mod long_fork;
mod observed;
mod set;
#[cfg(test)]
mod tests;
pub(crate) mod total_queue;

use crate::durability::{self, FinalReads, Objects, Reads};
use crate::limits::Poller;
use crate::recorded::Flag;
use crate::result::{Halt, Problem};
use crate::{Anomaly, CheckResult, Gap, HistoryError, Limits, Operation, Outcome, RecordedHistory, Validity, Value};
use foldhash::fast::FixedState;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// A workload with its invariant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Invariant {
    /// The last `read` has each element whose `add` completed before it, and none that was not added.
    Set,
    /// No `read` has an element that was not added, and the last has each that was added or read before it.
    SetFull,
    /// Each `read` lies between the lowest and the highest sum that the `add`s allow. The counter starts at 0.
    Counter,
    /// Each `read` of all balances has the same total, and no balance is negative.
    Bank,
    /// No two `generate`s return the same value.
    UniqueIds,
    /// Each key is written once, and each `read` returns a fixed group of keys. Of two reads of a group, one has seen
    /// all writes that the other has.
    LongFork,
    /// Each value of an `enqueue` comes out in a `dequeue` or a `drain`, and no other does. The queue may reorder and
    /// repeat values.
    TotalQueue,
    /// Each `send` appends one record to a partition of a log, at an offset on which all clients agree. A consumer
    /// gets the records in order and without gaps from `poll`, and from the beginning from `read`.
    Kafka,
    /// As [`SetFull`](Self::SetFull), and the final `read` of each node has every message of a `broadcast`.
    Broadcast,
    /// As [`PnCounter`](Self::PnCounter), without negative amounts.
    GCounter,
    /// Each final `read` returns the sum of the acknowledged `add`s and some of the unanswered ones. Other reads may
    /// return anything.
    PnCounter,
}

/// Options of the invariants.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// The total of the bank's balances. The default is that of the first read.
    pub total: Option<i64>,
    /// Whether the bank allows negative balances.
    pub negative_balances: bool,
    /// Whether `set-full` rejects a read that lacks an element which later reads have again, and whether the reads of
    /// a `counter` must fit one order of its adds. `broadcast` is like `set-full`.
    pub linearizable: bool,
}

impl Invariant {
    /// All invariants.
    pub const ALL: &[Self] = &[
        Self::Set,
        Self::SetFull,
        Self::Counter,
        Self::Bank,
        Self::UniqueIds,
        Self::LongFork,
        Self::TotalQueue,
        Self::Kafka,
        Self::Broadcast,
        Self::GCounter,
        Self::PnCounter,
    ];

    /// Returns Jepsen's name, such as `set-full`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Set => "set",
            Self::SetFull => "set-full",
            Self::Counter => "counter",
            Self::Bank => "bank",
            Self::UniqueIds => "unique-ids",
            Self::LongFork => "long-fork",
            Self::TotalQueue => "total-queue",
            Self::Kafka => "kafka",
            Self::Broadcast => "broadcast",
            Self::GCounter => "g-counter",
            Self::PnCounter => "pn-counter",
        }
    }

    /// Returns the main function whose results are checked, and the main function that changes the object.
    fn functions(self) -> [&'static str; 2] {
        match self {
            Self::Set | Self::SetFull | Self::Counter | Self::GCounter | Self::PnCounter => ["read", "add"],
            Self::Bank => ["read", "transfer"],
            Self::UniqueIds => ["generate"; 2],
            Self::LongFork => ["read", "write"],
            Self::TotalQueue => ["dequeue", "enqueue"],
            Self::Kafka => ["poll", "send"],
            Self::Broadcast => ["read", "broadcast"],
        }
    }

    fn is_update(self, function: &str) -> bool {
        match self {
            Self::Set | Self::SetFull | Self::Broadcast => durability::is_add(function),
            _ => function == self.functions()[1],
        }
    }
}

/// Checks each key of a history, and reports the first anomaly of each kind and counts the others.
///
/// A [final read](crate::HistoryBuilder::mark_final) must have all acknowledged updates. The result is
/// [vacuous](CheckResult::is_vacuous) unless a read and an update succeeded, or two `generate`.
///
/// # Errors
/// If an operation does not belong to the workload.
pub fn check(
    history: &RecordedHistory,
    invariant: Invariant,
    options: &Options,
    limits: &Limits,
) -> Result<CheckResult, HistoryError> {
    let result = check_by_positions(history, invariant, options, limits)?;
    let needs_order = !matches!(invariant, Invariant::Bank | Invariant::UniqueIds);
    if !needs_order || result.validity() != Validity::Valid {
        return Ok(result);
    }
    // A client that misses its own update shows that in a round which keeps its order.
    for round in 1..history.rounds() {
        let other = history.in_round(round);
        let found = check_by_positions(&other, invariant, options, limits)?;
        if found.validity() != Validity::Valid && !found.is_vacuous() {
            return Ok(other.restore(found));
        }
    }
    Ok(result)
}

fn check_by_positions(
    history: &RecordedHistory,
    invariant: Invariant,
    options: &Options,
    limits: &Limits,
) -> Result<CheckResult, HistoryError> {
    let result = CheckResult::valid();
    let mut checker = Checker {
        history,
        options,
        limits,
        poller: limits.poller(),
        result,
        extents: Vec::new(),
        counts: BTreeMap::new(),
        reads: None,
        has_noted_accounts: false,
    };
    let mut unread = None;
    for (key, indices) in history.by_key() {
        if let Err(reason) = limits.advance(indices.len() as u64) {
            checker.result.undecided = Some(reason);
            break;
        }
        let operations = indices.into_iter().map(|index| Indexed { index, operation: &history.operations()[index] });
        let has_read = match checker.check_key(invariant, &operations.collect::<Vec<_>>()) {
            Ok(has_read) => has_read,
            Err(Halt::Refused(error)) => return Err(error),
            Err(Halt::LimitReached) => {
                checker.result.undecided = limits.advance(0).err();
                break;
            }
        };
        if !has_read {
            let [read, _] = invariant.functions();
            let of_key = if key.is_nil() { String::new() } else { format!(" of the key {}", key.brief()) };
            unread.get_or_insert_with(|| format!("No `{read}`{of_key} succeeded"));
        }
    }
    checker.demote_dirty_reads();
    let result = observed::mark_if_vacuous(checker.finish(), history, invariant, options, unread);
    let add_losses = |result, objects| FinalReads::of(history, objects).add_losses(result, limits);
    Ok(match invariant {
        Invariant::Set | Invariant::SetFull => add_losses(result, Objects::Sets),
        Invariant::Broadcast => check_final_reads_of_nodes(result, history, limits),
        // If no read has ever seen an update, the client is more likely at fault than the system.
        _ if result.is_vacuous() => result,
        Invariant::Bank if result.anomalies.is_empty() => add_losses(result, Objects::Accounts),
        Invariant::LongFork => add_losses(result, Objects::Registers),
        Invariant::Bank
        | Invariant::Counter
        | Invariant::GCounter
        | Invariant::PnCounter
        | Invariant::UniqueIds
        | Invariant::TotalQueue
        | Invariant::Kafka => result,
    })
}

/// Requires every message of a broadcast in each final read, including those that Maelstrom marks.
fn check_final_reads_of_nodes(mut result: CheckResult, history: &RecordedHistory, limits: &Limits) -> CheckResult {
    let finals = history.operations().iter().enumerate().filter(|(_, read)| is_final(read));
    let last_of_process: BTreeMap<_, _> = finals.map(|(index, read)| (read.process(), index)).collect();
    if last_of_process.is_empty() {
        let note = "No read is marked as final, so only the last read must have every message, and not each node.";
        result.add_gap(Gap::NoFinalReads, note);
    }
    if let Some(index) = last_of_process.into_values().find(|&at| history.operations()[at].outcome() != Outcome::Ok) {
        let at = history.label(index);
        result.undecided.get_or_insert(format!("The final read at {at} has no result, so its node may lack messages."));
    }
    FinalReads { is_final, ..FinalReads::of(history, Objects::Sets) }.add_losses(result, limits)
}

/// Returns whether a read has our mark of a final read, or that of Maelstrom.
fn is_final(read: &Operation) -> bool {
    read.is_final() || read.has_flag(Flag::Final)
}

/// An operation with its index in the history. Lists of them are in the order of their invocations.
#[derive(Clone, Copy)]
struct Indexed<'a> {
    index: usize,
    operation: &'a Operation,
}

struct Checker<'a> {
    history: &'a RecordedHistory,
    options: &'a Options,
    limits: &'a Limits,
    poller: Poller,
    result: CheckResult,
    /// For each anomaly, the elements or operations that an anomaly of its kind affects, up to [`MAX_EXTENT`].
    extents: Vec<BTreeSet<Affected>>,
    /// The subject of each note that is shared by all keys, with the index of the note and the sum of its counts.
    counts: BTreeMap<&'static str, (usize, usize)>,
    /// The reads of all sets. They are collected when the first loss is found.
    reads: Option<Reads<'a>>,
    /// Whether a note names two reads of a bank that have different accounts. Only the first such pair gets one.
    has_noted_accounts: bool,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Affected {
    Element { key: Value, element: Value },
    Record { key: Value, partition: Value, value: Value },
    Operation(usize),
}

/// The completion of an `add` of an element, or of a `read` that has it.
#[derive(Clone, Copy)]
struct Witness {
    position: usize,
    index: usize,
}

impl Checker<'_> {
    /// Checks the operations of one key. Returns whether a read among them succeeded.
    fn check_key(&mut self, invariant: Invariant, operations: &[Indexed<'_>]) -> Result<bool, Halt> {
        let check: fn(&mut Self, &[Indexed<'_>], &[Indexed<'_>]) -> _ = match invariant {
            Invariant::TotalQueue => return self.check_total_queue(operations),
            Invariant::Kafka => return self.check_kafka(operations),
            Invariant::Set => |checker, reads, adds| checker.check_set(&reads[reads.len() - 1..], adds),
            Invariant::SetFull | Invariant::Broadcast => Self::check_set,
            Invariant::Counter => Self::check_counter,
            Invariant::GCounter => Self::check_g_counter,
            Invariant::PnCounter => Self::check_pn_counter,
            Invariant::Bank => |checker, reads, _| checker.check_bank(reads),
            Invariant::UniqueIds => |checker, generated, _| checker.check_unique_ids(generated),
            Invariant::LongFork => Self::check_long_fork,
        };
        let [read, update] = invariant.functions();
        let mut reads = Vec::new();
        let mut updates = Vec::new();
        for &indexed in operations {
            match (indexed.operation.function(), indexed.operation.outcome()) {
                (name, Outcome::Ok) if name == read => reads.push(indexed),
                (name, Outcome::Ok | Outcome::Info) if invariant.is_update(name) => updates.push(indexed),
                (name, _) if name == read || invariant.is_update(name) => {}
                _ => {
                    let known = if read == update { format!("`{read}`") } else { format!("`{read}` and `{update}`") };
                    return Err(self.refuse_function(indexed.index, format!("`{}` has only {known}", invariant.name())));
                }
            }
        }
        if !reads.is_empty() {
            check(self, &reads, &updates)?;
        }
        if matches!(invariant, Invariant::GCounter | Invariant::PnCounter) {
            self.require_final_results(operations);
        }
        Ok(!reads.is_empty())
    }

    fn check_bank(&mut self, reads: &[Indexed<'_>]) -> Result<(), Halt> {
        if reads.len() == 1 && self.options.total.is_none() {
            self.result.add_gap(Gap::UncheckedTotal, "A single read has no total to be compared with.");
        }
        let accounts_of =
            |at: usize| reads[at].operation.output().entries().unwrap_or_default().iter().map(|(name, _)| name);
        if !self.has_noted_accounts
            && let Some(other) = (1..reads.len()).find(|&at| !accounts_of(at).eq(accounts_of(0)))
        {
            let [one, other] = [0, other].map(|at| self.history.label(reads[at].index));
            let note = format!("The reads at {one} and {other} have different accounts. A missing one counts as 0.");
            self.result.notes.push(note);
            self.has_noted_accounts = true;
        }
        let mut first = None;
        for &Indexed { index, operation: read } in reads {
            let accounts = read.output().entries();
            let accounts = accounts.ok_or_else(|| self.refuse(index, "a read returns a map of balances"))?;
            let mut total = 0;
            for (account, balance) in accounts {
                self.poller.poll()?;
                let amount = whole_number(balance);
                if amount.is_none() && !balance.is_nil() {
                    return Err(self.refuse(index, "a balance must be a whole number"));
                }
                total += i128::from(amount.unwrap_or(0));
                if amount.is_none_or(|amount| amount < 0 && !self.options.negative_balances) {
                    self.report(
                        if amount.is_some() { "negative-balance" } else { "invalid-balance" },
                        [index],
                        |[at]| format!("At {at}, the account {} has the balance {}.", account.brief(), balance.brief()),
                    );
                }
            }
            match (self.options.total, *first.get_or_insert((index, total))) {
                (Some(expected), _) if total != expected.into() => self.report("wrong-total", [index], |[read]| {
                    format!("The balances at {read} add up to {total} instead of {expected}.")
                }),
                (None, (first, expected)) if total != expected => {
                    self.report("wrong-total", [first, index], |[a, b]| {
                        format!("The balances add up to {expected} at {a}, but to {total} at {b}.")
                    });
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn check_unique_ids(&mut self, generated: &[Indexed<'_>]) -> Result<(), Halt> {
        let mut seen: HashMap<&Value, usize, FixedState> = HashMap::default();
        for &Indexed { index, operation } in generated {
            self.poller.poll()?;
            if operation.output().is_nil() {
                return Err(self.refuse(index, "its completion must have the ID as its value"));
            }
            if let Some(earlier) = seen.insert(operation.output(), index) {
                self.report("duplicate-id", [earlier, index], |[a, b]| {
                    format!("The ID {} is returned at {a} and at {b}.", operation.output().brief())
                });
            }
        }
        Ok(())
    }

    /// Reports an anomaly that affects the last of its operations.
    fn report<const N: usize>(&mut self, name: &str, operations: [usize; N], sentence: impl Fn([String; N]) -> String) {
        self.report_on(Affected::Operation(operations[N - 1]), name, operations, sentence);
    }

    /// Reports an anomaly, or counts it if one of its kind is known. `sentence` takes the labels of the operations.
    fn report_on<const N: usize>(
        &mut self,
        affected: Affected,
        name: &str,
        operations: [usize; N],
        sentence: impl Fn([String; N]) -> String,
    ) {
        if let Some(known) = self.result.anomalies.iter().position(|known| known.name == name) {
            if self.extents[known].len() < MAX_EXTENT {
                self.extents[known].insert(affected);
            }
        } else {
            let text = sentence(operations.map(|index| self.history.label(index)));
            self.result.anomalies.push(Anomaly::new(name).sentence(text, &operations));
            self.extents.push(BTreeSet::from([affected]));
        }
    }

    /// Adds to the count in a note, so that the report does not grow with the number of keys.
    fn count(&mut self, subject: &'static str, count: usize) {
        let notes = &mut self.result.notes;
        let (index, sum) = self.counts.entry(subject).or_insert_with(|| {
            notes.push(String::new());
            (notes.len() - 1, 0)
        });
        *sum += count;
        notes[*index] = format!("{subject}: {sum}.");
    }

    /// Adds its extent to each anomaly that occurs more than once.
    fn finish(self) -> CheckResult {
        let describe = |affected: &Affected| match affected {
            Affected::Element { key, element } if key.is_nil() => element.brief(),
            Affected::Element { key, element } => format!("{} of key {}", element.brief(), key.brief()),
            Affected::Record { partition, value, .. } => format!("{} of key {}", value.brief(), partition.brief()),
            Affected::Operation(index) => self.history.label(*index),
        };
        let anomalies = self.result.anomalies.into_iter().zip(&self.extents).map(|(anomaly, extent)| {
            let noun = match extent.first() {
                Some(Affected::Element { .. }) => "elements",
                Some(Affected::Record { .. }) => "records",
                _ => "operations",
            };
            let shown = extent.iter().take(SHOWN).map(describe).collect::<Vec<_>>().join(", ");
            match extent.len() {
                0 | 1 => anomaly,
                count @ ..=SHOWN => anomaly.sentence(format!("This affects {count} {noun}: {shown}."), &[]),
                MAX_EXTENT => {
                    anomaly.sentence(format!("This affects at least {MAX_EXTENT} {noun}, such as {shown}."), &[])
                }
                count => anomaly.sentence(format!("This affects {count} {noun}, starting with {shown}."), &[]),
            }
        });
        CheckResult { anomalies: anomalies.collect(), ..self.result }
    }

    fn refuse(&self, index: usize, problem: &str) -> Halt {
        Halt::Refused(HistoryError::operation(self.history, index, problem))
    }

    fn refuse_function(&self, index: usize, known: impl Into<String>) -> Halt {
        Halt::Refused(HistoryError::of_problem(self.history, index, &Problem::UnknownFunction(known.into())))
    }
}

/// Returns an integer, which may be written as text or as a decimal, such as `5.00` or EDN's `5M`.
pub(crate) fn whole_number(value: &Value) -> Option<i64> {
    value.as_int().or_else(|| {
        let written = value.as_text().map_or_else(|| value.to_string(), str::to_owned);
        let number = written.trim_end_matches('M');
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        if fraction.bytes().all(|digit| digit == b'0') { whole.parse().ok() } else { None }
    })
}

/// Returns the position by which an operation has certainly taken effect.
fn acknowledged_at(operation: &Operation) -> Option<usize> {
    if operation.outcome() == Outcome::Ok { operation.completed() } else { None }
}

/// The sums of the positive and of the negative amounts among some adds.
#[derive(Clone, Copy, Default)]
pub(crate) struct Sums {
    positive: i128,
    negative: i128,
}

impl Sums {
    /// Returns the least and the greatest total if these adds are certain. They must be among the `possible` ones.
    pub(crate) fn bounds(self, possible: Self) -> [i128; 2] {
        [self.positive + possible.negative, possible.positive + self.negative]
    }
}

/// Takes amounts at ascending positions, and returns a function that sums those before a position.
pub(crate) fn sums_before(amounts: &[(usize, i64)]) -> impl Fn(usize) -> Sums {
    let mut total = Sums::default();
    let mut sums = vec![total];
    for &(_, amount) in amounts {
        total.positive += i128::from(amount.max(0));
        total.negative += i128::from(amount.min(0));
        sums.push(total);
    }
    move |position| sums[amounts.partition_point(|&(at, _)| at < position)]
}

/// Number of affected elements or operations that a sentence lists.
const SHOWN: usize = 10;
/// Number of them that are counted at most. Telling them apart takes many times the memory that the history does.
const MAX_EXTENT: usize = 100_000;
