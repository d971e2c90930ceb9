//! Follows each process through the partitions, as a producer and as a consumer.

use super::steps::{self, Batch};
use super::{Log, Loss, describe};
use crate::invariants::{Checker, Indexed};
use crate::limits::LimitReached;
use crate::recorded::Flag;
use crate::{Operation, Outcome, Value};
use foldhash::fast::FixedState;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Bound;

/// The last offset that a process has got in a partition.
#[derive(Clone, Copy)]
struct Last {
    offset: i64,
    /// The index of the operation that returned it.
    index: usize,
}

type LastOffsets = HashMap<Value, Last, FixedState>;

/// The known position of a consumer.
#[derive(Default)]
struct Consumer {
    /// Whether the system chooses its partitions, and so may move it at any time.
    is_subscribed: bool,
    /// The index of the operation that has put it at the beginning of the partitions that `polled` lacks.
    rewound: Option<usize>,
    /// The partitions that it has held ever since, if an `assign` has followed. It may be anywhere in the others.
    held: Option<BTreeSet<Value>>,
    polled: LastOffsets,
    /// The index of its last failed `poll`. A client may fail to commit records that it has already taken.
    failed: Option<usize>,
    /// Whether a failed `poll` leaves it where it is, as the workload with `rewind` requires.
    stays_after_failure: bool,
}

impl Consumer {
    /// Takes an `assign` that does not seek. The consumer stays where it is in each partition that it keeps.
    fn assign(&mut self, assign: &Operation, operations: &[Operation]) {
        if self.is_subscribed {
            *self = Self::default();
        }
        self.polled = steps::assigned(assign).filter_map(|partition| self.polled.remove_entry(&partition)).collect();
        if let Some(rewind) = self.rewound {
            let held = self.held.take().unwrap_or_else(|| steps::assigned(&operations[rewind]).collect());
            self.held = Some(steps::assigned(assign).filter(|partition| held.contains(partition)).collect());
        }
    }

    /// Returns the index of the operation that has put it at the beginning of a partition.
    fn rewound_in(&self, partition: &Value) -> Option<usize> {
        if self.held.as_ref().is_none_or(|held| held.contains(partition)) { self.rewound } else { None }
    }
}

struct Follower<'a, 'b> {
    checker: &'a mut Checker<'b>,
    log: &'a Log,
    /// The acknowledged records that nobody has polled, and that no consumer has passed over so far. Each has its
    /// partition, its offset, its value and the index of its `send`.
    unseen: BTreeMap<(&'a Value, i64), Vec<(&'a Value, usize)>>,
    losses: Vec<Loss>,
}

impl Checker<'_> {
    /// Reports the clients that skip or go back. Returns the records that a consumer passes over and nobody polls.
    pub(super) fn follow_clients(&mut self, operations: &[Indexed<'_>], log: &Log) -> Result<Vec<Loss>, LimitReached> {
        let mut follower = Follower::new(self, log)?;
        let mut producers: HashMap<usize, LastOffsets, FixedState> = HashMap::default();
        let mut consumers: HashMap<usize, Consumer, FixedState> = HashMap::default();
        // A new process may have inherited the subscription of the one that it replaces.
        let mut has_subscriptions = false;
        for &Indexed { index, operation } in operations {
            follower.checker.poller.poll()?;
            has_subscriptions |= operation.function() == "subscribe";
            let unknown = || Consumer { is_subscribed: has_subscriptions, ..Consumer::default() };
            let consumer = consumers.entry(operation.process()).or_insert_with(unknown);
            let batches = steps::polled(operation).unwrap_or_default();
            match (operation.function(), operation.outcome()) {
                ("send", Outcome::Ok) => follower.send(producers.entry(operation.process()).or_default(), index)?,
                ("poll", Outcome::Ok) => follower.poll(consumer, index, batches)?,
                ("poll", Outcome::Fail) => consumer.failed = (!consumer.stays_after_failure).then_some(index),
                ("read", Outcome::Ok) => {
                    follower.poll(&mut Consumer { rewound: Some(index), ..Consumer::default() }, index, batches)?;
                }
                ("assign", Outcome::Ok) if !operation.has_flag(Flag::SeekToBeginning) => {
                    consumer.assign(operation, follower.checker.history.operations());
                }
                ("assign", Outcome::Fail) => {}
                (function @ ("assign" | "rewind"), Outcome::Ok) => {
                    let stays_after_failure = function == "rewind";
                    *consumer = Consumer { rewound: Some(index), stays_after_failure, ..Consumer::default() };
                }
                ("poll" | "assign" | "rewind" | "subscribe" | "crash", _) => *consumer = unknown(),
                _ => {}
            }
        }
        Ok(follower.losses)
    }
}

impl<'a, 'b> Follower<'a, 'b> {
    fn new(checker: &'a mut Checker<'b>, log: &'a Log) -> Result<Self, LimitReached> {
        let mut unseen = BTreeMap::<_, Vec<_>>::new();
        for (name, partition) in log {
            for (value, record) in partition.records.iter().filter(|(_, record)| !record.is_polled) {
                for &(offset, send) in &record.offsets {
                    checker.poller.poll()?;
                    unseen.entry((name, offset)).or_default().push((value, send));
                }
            }
        }
        Ok(Self { checker, log, unseen, losses: Vec::new() })
    }

    fn send(&mut self, producer: &mut LastOffsets, index: usize) -> Result<(), LimitReached> {
        let operation = &self.checker.history.operations()[index];
        for (partition, offset, _) in steps::acknowledged(operation).unwrap_or_default() {
            self.checker.poller.poll()?;
            let Some(offset) = offset else { continue };
            let next = Last { offset, index };
            if let Some(last) = producer.insert(partition.clone(), next).filter(|last| offset <= last.offset) {
                self.report_going_back("send", &partition, last, next);
            }
        }
        Ok(())
    }

    fn poll(&mut self, consumer: &mut Consumer, index: usize, batches: Vec<Batch>) -> Result<(), LimitReached> {
        for Batch { partition, records } in batches {
            let mut last = if consumer.is_subscribed { None } else { consumer.polled.get(&partition).copied() };
            for (offset, _) in records {
                self.checker.poller.poll()?;
                let next = Last { offset, index };
                // The operation since which the position is known.
                let origin = last.map(|last| last.index).or_else(|| consumer.rewound_in(&partition));
                if let Some(last) = last.filter(|last| offset <= last.offset) {
                    self.report_going_back("poll", &partition, last, next);
                } else if let Some(origin) = origin.filter(|&origin| consumer.failed < Some(origin)) {
                    self.check_gap(&partition, origin, last.map(|last| last.offset), next);
                }
                last = Some(next);
            }
            consumer.polled.extend(last.map(|last| (partition, last)));
        }
        Ok(())
    }

    /// Takes a consumer that moves forward to `next`, from an offset or else from the beginning.
    fn check_gap(&mut self, name: &Value, origin: usize, from: Option<i64>, next: Last) {
        let Some((name, partition)) = self.log.get_key_value(name) else { return };
        let Last { offset: to, index } = next;
        let start = from.map_or(i64::MIN, |from| from + 1);
        let Some((skipped, (value, witness))) = partition.offsets.range(start..to).next() else { return };
        let anomaly = if origin == index { "int-poll-skip" } else { "poll-skip" };
        let function = self.checker.history.operations()[index].function();
        self.checker.report(anomaly, [*witness, origin, index], |[witness, before, at]| {
            let start = from.map_or_else(|| "the beginning".to_owned(), |from| format!("offset {from}"));
            let before = if origin == index { String::new() } else { format!(", where {before} left its consumer,") };
            let record = describe(name, value);
            format!(
                "The {function} at {at} goes from {start}{before} to offset {to}. It skips {record}, which {witness} \
                 shows at offset {skipped}."
            )
        });
        let gap = (Bound::Included((name, start)), Bound::Excluded((name, to)));
        while let Some((&key, _)) = self.unseen.range(gap).next()
            && let Some(((_, offset), records)) = self.unseen.remove_entry(&key)
        {
            self.losses.extend(records.into_iter().map(|(value, witness)| Loss {
                proof: index,
                witness,
                partition: name.clone(),
                value: value.clone(),
                offset: Some(offset),
            }));
        }
    }

    /// Reports an offset that does not exceed the last one. `kind` is `send` or `poll`.
    fn report_going_back(&mut self, kind: &str, partition: &Value, last: Last, next: Last) {
        let is_internal = last.index == next.index;
        let anomaly = format!("{}nonmonotonic-{kind}", if is_internal { "int-" } else { "" });
        let function = self.checker.history.operations()[next.index].function();
        self.checker.report(&anomaly, [last.index, next.index], |[before, at]| {
            let earlier = if is_internal { "it".to_owned() } else { format!("the same process, at {before},") };
            format!(
                "The {function} at {at} gets offset {} of key {}, although {earlier} already got offset {}.",
                next.offset,
                partition.brief(),
                last.offset
            )
        });
    }
}
