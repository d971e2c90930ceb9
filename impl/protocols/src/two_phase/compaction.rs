//! Compaction of the logs of coordinators and participants.
//!
//! A coordinator needs its last start and the commits that have not ended. A participant needs its transactions in
//! doubt, the writes that are still visible, and its latest outcomes. Recovery drops older outcomes also from a log
//! that has them, so a node recovers the same state whether or not its log was compacted.

use super::{Bug, Decision, Key, Operation, Record, TransactionId};
use crate::Planted;
use proofmark_core::NodeId;
use std::collections::BTreeMap;

/// Removes the records and the operations that recovery does not need. The others keep their order.
pub fn compact(records: &mut Vec<Record>, planted: Planted<Bug>) {
    let mut is_needed = vec![false; records.len()];
    for index in needed_by_coordinator(records) {
        mutate!(in planted, CompactionDropsCommits if matches!(records[index], Record::Committed { .. }) => continue);
        is_needed[index] = true;
    }

    let ParticipantLog { mut in_doubt, mut outcomes, mut writers } = ParticipantLog::read(records);
    mutate!(in planted, CompactionDropsPrepared => in_doubt.clear());
    mutate!(in planted, CompactionKeepsOneOutcome => outcomes = outcomes.pop_last().into_iter().collect());
    mutate!(in planted, CompactionDropsWrites => writers.clear());
    for index in in_doubt.into_values().chain(latest_outcomes(&outcomes)) {
        is_needed[index] = true;
    }
    let mut visible: BTreeMap<usize, Vec<Operation>> = BTreeMap::new();
    for Writer { prepared, finished, put } in writers.into_values() {
        visible.entry(prepared).or_default().push(put.clone());
        is_needed[prepared] = true;
        is_needed[finished] = true;
    }
    for (index, puts) in visible {
        if let Record::Prepared { work, .. } = &mut records[index] {
            *work = puts;
        }
    }

    let mut is_needed = is_needed.into_iter();
    records.retain(|_| is_needed.next() == Some(true));
}

/// Returns the indices of the last start and of the commits that have not ended.
fn needed_by_coordinator(records: &[Record]) -> impl Iterator<Item = usize> {
    let mut started = None;
    let mut committed = BTreeMap::new();
    for (index, record) in records.iter().enumerate() {
        match record {
            Record::Started { .. } => started = Some(index),
            Record::Committed { transaction, .. } => drop(committed.insert(*transaction, index)),
            Record::Ended { transaction } => drop(committed.remove(transaction)),
            Record::Prepared { .. } | Record::Finished { .. } => {}
        }
    }
    started.into_iter().chain(committed.into_values())
}

/// The state of a participant, as indices of the records that it comes from.
#[derive(Default)]
struct ParticipantLog<'a> {
    in_doubt: BTreeMap<TransactionId, usize>,
    outcomes: BTreeMap<TransactionId, usize>,
    writers: BTreeMap<&'a Key, Writer<'a>>,
}

/// The last committed write of a key, with the indices of its transaction's records.
struct Writer<'a> {
    prepared: usize,
    finished: usize,
    put: &'a Operation,
}

impl<'a> ParticipantLog<'a> {
    fn read(records: &'a [Record]) -> Self {
        let mut log = Self::default();
        for (index, record) in records.iter().enumerate() {
            match record {
                Record::Prepared { transaction, .. } => drop(log.in_doubt.insert(*transaction, index)),
                Record::Finished { transaction, decision } => {
                    log.outcomes.insert(*transaction, index);
                    if let Some(prepared) = log.in_doubt.remove(transaction)
                        && let Record::Prepared { work, .. } = &records[prepared]
                        && *decision == Decision::Commit
                    {
                        for put in work.iter().filter(|operation| matches!(operation, Operation::Put(..))) {
                            log.writers.insert(put.key(), Writer { prepared, finished: index, put });
                        }
                    }
                }
                Record::Started { .. } | Record::Committed { .. } | Record::Ended { .. } => {}
            }
        }
        log
    }
}

/// Returns the indices of the outcomes that a participant remembers after a restart.
fn latest_outcomes(outcomes: &BTreeMap<TransactionId, usize>) -> impl Iterator<Item = usize> {
    let horizons = horizons(outcomes);
    let is_kept = move |id: &TransactionId| horizons.get(&id.coordinator).is_none_or(|horizon| id >= horizon);
    outcomes.iter().filter(move |(id, _)| is_kept(id)).map(|(_, &index)| index)
}

/// Returns, for each coordinator with enough outcomes, the oldest transaction whose outcome survives a restart.
///
/// The log does not say which transactions have ended. But a participant may treat any older one as ended, unless it is
/// in doubt about it: it ignores a prepare, which at worst aborts the transaction, and it acknowledges a commit, which
/// it must have prepared and therefore finished.
pub(super) fn horizons<T>(outcomes: &BTreeMap<TransactionId, T>) -> BTreeMap<NodeId, TransactionId> {
    let mut counts: BTreeMap<NodeId, usize> = BTreeMap::new();
    let mut horizons = BTreeMap::new();
    for &transaction in outcomes.keys().rev() {
        let count = counts.entry(transaction.coordinator).or_default();
        *count += 1;
        if *count == KEPT_OUTCOMES {
            horizons.insert(transaction.coordinator, transaction);
        }
    }
    horizons
}

/// Number of outcomes of each coordinator that survive a participant's restart. Any positive number is safe. This one
/// is small enough that simulated runs exceed it.
const KEPT_OUTCOMES: usize = 4;
