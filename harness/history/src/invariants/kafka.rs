//! Checks a partitioned log with offsets, in the format of `jepsen.tests.kafka` and Maelstrom, without transactions.
//!
//! The first pass collects the records that sends and polls show, and compares them with each other. The second
//! follows each client through the partitions. Offsets may be sparse, so only a known record makes a gap a skip.

mod clients;
mod steps;

use super::{Affected, Checker, Indexed, Witness};
use crate::durability::LOST_WRITE;
use crate::limits::{LimitReached, Poller};
use crate::result::Halt;
use crate::{Outcome, Value};
use foldhash::fast::FixedState;
use std::collections::{BTreeMap, HashMap, HashSet};
pub(crate) use steps::{asked_for, polled, sent};

/// The partitions by their names, which Jepsen calls keys.
type Log = BTreeMap<Value, Partition>;

#[derive(Default)]
struct Partition {
    /// The first value that was seen at each offset, with the index of the operation that shows it.
    offsets: BTreeMap<i64, (Value, usize)>,
    /// The records that were sent. Boxes keep the table small, which matters when it doubles near the memory limit.
    records: HashMap<Value, Box<Record>, FixedState>,
}

/// The operations with one value of a partition.
#[derive(Default)]
struct Record {
    /// The position of the `send` that did not fail.
    invoked: Option<usize>,
    /// The index of a `send` that failed.
    failed: Option<usize>,
    /// The first completion that shows it to be in the log.
    known: Option<Witness>,
    /// Its offsets, each with the index of the first operation that shows it. At most two are kept.
    offsets: Vec<(i64, usize)>,
    is_polled: bool,
}

/// A record as a successful operation shows it.
struct Sighting<'a> {
    by: Indexed<'a>,
    partition: &'a Value,
    offset: Option<i64>,
    value: &'a Value,
}

/// A record that is known to have been in the log, and the operation that proves its loss.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Loss {
    proof: usize,
    /// The index of the operation that has sent or polled it.
    witness: usize,
    partition: Value,
    value: Value,
    /// The offset that `proof` passes over, unless it is a final read that just lacks the record.
    offset: Option<i64>,
}

impl Checker<'_> {
    /// Returns whether a `poll` or a `read` succeeded.
    pub(super) fn check_kafka(&mut self, operations: &[Indexed<'_>]) -> Result<bool, Halt> {
        let mut log = self.collect_sends(operations)?;
        let mut has_read = false;
        for &by in operations {
            self.poller.poll()?;
            match (by.operation.function(), by.operation.outcome()) {
                ("send", Outcome::Ok) => {
                    let sends = steps::acknowledged(by.operation).ok_or_else(|| self.refuse(by.index, SEND_RESULT))?;
                    for (partition, offset, value) in &sends {
                        self.poller.poll()?;
                        self.add_sighting(&mut log, &Sighting { by, partition, offset: *offset, value });
                    }
                }
                ("poll" | "read", Outcome::Ok) => {
                    has_read = true;
                    for batch in polled(by.operation).ok_or_else(|| self.refuse(by.index, POLL_RESULT))? {
                        for (offset, value) in &batch.records {
                            self.poller.poll()?;
                            let sighting = Sighting { by, partition: &batch.partition, offset: Some(*offset), value };
                            self.add_sighting(&mut log, &sighting);
                        }
                    }
                }
                _ => {}
            }
        }
        let mut losses = self.follow_clients(operations, &log)?;
        losses.extend(lacking_from_final_reads(operations, &log, &self.poller)?);
        self.report_lost_records(losses);

        if has_read && self.result.anomalies.is_empty() {
            self.mention_unseen(&log, operations);
        }
        Ok(has_read)
    }

    /// Makes the verdict undecided if a record was acknowledged but never polled.
    fn mention_unseen(&mut self, log: &Log, operations: &[Indexed<'_>]) {
        let records = log.iter().flat_map(|(name, partition)| partition.records.iter().map(move |it| (name, it)));
        let unseen = records.filter(|(_, (_, record))| !record.is_polled);
        let unseen: Vec<_> = unseen.filter_map(|(name, (value, it))| Some((it.known?.index, name, value))).collect();
        let Some(&(send, name, value)) = unseen.iter().min() else { return };
        self.result.undecided.get_or_insert(format!(
            "Records that were acknowledged but never polled, and may be lost: {}. The first is {}, at {}.",
            unseen.len(),
            describe(name, value),
            self.history.label(send)
        ));
        let is_bare = |it: &&Indexed<'_>| {
            it.operation.outcome() == Outcome::Ok
                && it.operation.output().as_tuple().is_some_and(|[step]| step.as_tuple::<1>().is_some())
        };
        if self.result.notes.is_empty()
            && let Some(poll) = operations.iter().find(is_bare)
        {
            let at = self.history.label(poll.index);
            self.result
                .notes
                .push(format!("The poll at {at} is ok but has no result. Maelstrom's history.txt may have it."));
        }
    }

    /// Collects the invocations of `send`, and refuses functions that do not belong to the workload.
    fn collect_sends(&self, operations: &[Indexed<'_>]) -> Result<Log, Halt> {
        let mut log = Log::new();
        for &Indexed { index, operation } in operations {
            let sends = match operation.function() {
                "send" => sent(operation).ok_or_else(|| self.refuse(index, "a send is [[send KEY VALUE]]"))?,
                "poll" | "read" | "assign" | "rewind" | "subscribe" | "crash" | "debug-topic-partitions" => continue,
                "txn" => return Err(self.refuse(index, "`kafka` does not check transactions; record a run with none")),
                _ => return Err(self.refuse_function(index, FUNCTIONS)),
            };
            for (partition, value) in sends {
                self.poller.poll()?;
                let record = log.entry(partition).or_default().records.entry(value).or_default();
                if operation.outcome() == Outcome::Fail {
                    record.failed = Some(index);
                } else if record.invoked.replace(operation.invoked()).is_some() {
                    return Err(self.refuse(index, "the value was already sent to that key; give each send its own"));
                }
            }
        }
        Ok(log)
    }

    /// Enters a record into the log, and compares it with its sends and with the earlier sightings.
    fn add_sighting(&mut self, log: &mut Log, sighting: &Sighting<'_>) {
        let Sighting { by: Indexed { index, operation }, partition: name, offset, value } = *sighting;
        let affected =
            || Affected::Record { key: operation.key().clone(), partition: name.clone(), value: value.clone() };
        let partition = log.entry(name.clone()).or_default();
        let position = operation.completed().unwrap_or(usize::MAX);
        if let Some(offset) = offset {
            let (first, witness) = partition.offsets.entry(offset).or_insert_with(|| (value.clone(), index));
            if first != value {
                self.report_on(affected(), "inconsistent-offsets", [*witness, index], |[a, b]| {
                    let [name, first, value] = [name, first, value].map(Value::brief);
                    format!("The offset {offset} of key {name} has the value {first} at {a}, but {value} at {b}.")
                });
            }
        }
        let mut unsent = Record::default();
        let record = partition.records.get_mut(value).map_or(&mut unsent, Box::as_mut);
        if record.invoked.is_none_or(|invoked| invoked > position) {
            let found = |at| format!("The {} at {at} returns {}", operation.function(), describe(name, value));
            match record.failed {
                Some(send) => self.report_on(affected(), "G1a", [send, index], |[send, at]| {
                    format!("{}, but its send failed at {send}.", found(at))
                }),
                None => self.report_on(affected(), "unexpected-record", [index], |[at]| {
                    format!("{}, which no send could have put there.", found(at))
                }),
            }
            return;
        }
        record.is_polled |= operation.function() != "send";
        if record.known.is_none_or(|known| position < known.position) {
            record.known = Some(Witness { position, index });
        }
        let is_new = |offset: &i64| record.offsets.iter().all(|(known, _)| known != offset);
        let Some(offset) = offset.filter(|it| record.offsets.len() < 2 && is_new(it)) else { return };
        record.offsets.push((offset, index));
        if let [(first, witness), _] = record.offsets[..] {
            self.report_on(affected(), "duplicate", [witness, index], |[a, b]| {
                let record = describe(name, value);
                format!(
                    "The log has {record} at offset {first} ({a}) and again at offset {offset} ({b}), but it was sent \
                     only once."
                )
            });
        }
    }

    /// Explains the loss that shows first, and counts the others.
    fn report_lost_records(&mut self, mut losses: Vec<Loss>) {
        losses.sort_unstable();
        let operations = self.history.operations();
        for Loss { proof, witness, partition, value, offset } in &losses {
            let key = operations[*proof].key().clone();
            let affected = Affected::Record { key, partition: partition.clone(), value: value.clone() };
            self.report_on(affected, LOST_WRITE, [*witness, *proof], |[known, at]| {
                let [first, later] = [witness, proof].map(|&index| operations[index].function());
                let known = format!("The {first} at {known} shows {} in the log", describe(partition, value));
                match offset {
                    Some(offset) => {
                        format!("{known}, but the {later} at {at} passes over its offset {offset}, and nobody gets it.")
                    }
                    None => format!("{known}, but the final read at {at} lacks it."),
                }
            });
        }
        if let Some(anomaly) = self.result.anomalies.iter_mut().find(|anomaly| anomaly.name == LOST_WRITE) {
            anomaly.first_read = anomaly.first_read.or(losses.first().map(|loss| loss.proof));
        }
    }
}

/// Returns the records that were known to be in the log before a final `read` that lacks them.
fn lacking_from_final_reads(operations: &[Indexed<'_>], log: &Log, poller: &Poller) -> Result<Vec<Loss>, LimitReached> {
    let mut losses = Vec::new();
    for &Indexed { index: proof, operation: read } in operations {
        if !(read.is_final() && read.function() == "read" && read.outcome() == Outcome::Ok) {
            continue;
        }
        let batches = polled(read).unwrap_or_default();
        let found = batches.iter().flat_map(|it| it.records.iter().map(|(_, value)| (&it.partition, value)));
        let found: HashSet<_, FixedState> = found.collect();
        let is_asked_for = asked_for(read);
        for (name, partition) in log.iter().filter(|(name, _)| is_asked_for(name)) {
            for (value, record) in &partition.records {
                poller.poll()?;
                if let Some(known) = record.known.filter(|known| known.position < read.invoked())
                    && !found.contains(&(name, value))
                {
                    let (partition, value) = (name.clone(), value.clone());
                    losses.push(Loss { proof, witness: known.index, partition, value, offset: None });
                }
            }
        }
    }
    Ok(losses)
}

/// Returns a phrase such as `the value 17 of key 3`.
fn describe(partition: &Value, value: &Value) -> String {
    format!("the value {} of key {}", value.brief(), partition.brief())
}

const FUNCTIONS: &str = "`kafka` has only `send`, `poll`, `read`, `assign`, `rewind`, `subscribe` and `crash`";
const SEND_RESULT: &str = "a send returns [[send KEY [OFFSET VALUE]]], with the key and the value of its invocation";
const POLL_RESULT: &str = "a poll or a read returns [[poll {KEY [[OFFSET VALUE] …]}]]";
