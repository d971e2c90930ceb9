//! The log as records: recovery, checkpoints, and a new start after the loss of a quorum.

use super::{Ballot, Log, Members, Record, Snapshot, StopSign, Value};
use proofmark_core::Part;
use std::collections::BTreeSet;

impl<C: Part> Log<C> {
    /// Returns the log that wrote these records.
    pub fn replay(records: &[Record<C>]) -> Self {
        // Nothing is promised or chosen until the end, so that later votes can replace earlier ones.
        let (mut log, mut promised, mut known) = (Self::new(), Ballot::NONE, 0);
        for record in records {
            match record {
                Record::Promised { ballot, chosen } => (promised, known) = (*ballot, known.max(*chosen)),
                Record::Accepted { ballot, after, values, chosen } => {
                    log.vote(*ballot, *after, values);
                    (promised, known) = (promised.max(*ballot), known.max(*chosen));
                }
                Record::Snapshot(snapshot) if snapshot.slot > log.start() => log.trim(Snapshot::clone(snapshot)),
                Record::Snapshot(_) => {}
            }
        }
        log.learn(known);
        log.promise(promised, log.chosen());
        log
    }

    /// Returns the fewest records of this log, beginning with a snapshot that is not before its own.
    pub(super) fn records(&self, snapshot: Snapshot) -> Vec<Record<C>> {
        let mut after = snapshot.slot;
        let mut records = Vec::from_iter((after > 0).then(|| Record::Snapshot(Box::new(snapshot))));
        for run in self.after(after).chunk_by(|one, next| one.ballot == next.ballot) {
            let values = run.iter().map(|vote| vote.value.clone()).collect();
            records.push(Record::Accepted { ballot: run[0].ballot, after, values, chosen: 0 });
            after += run.len() as u64;
        }
        records.push(self.promise_record());
        records
    }

    pub(super) fn promise_record(&self) -> Record<C> {
        Record::Promised { ballot: self.promised(), chosen: self.chosen() }
    }
}

/// Returns records that make a server continue with other members, although a quorum of its cluster is lost for ever.
/// Append them to its disk while it is stopped. They declare its votes up to the first gap chosen, and drop the later
/// ones, which it has never acknowledged.
///
/// **Chosen commands can be lost**: the lost servers may have been the only ones with them. So:
///
/// 1. Stop all servers that are left. None of the lost ones may ever start again, or the cluster has two histories.
/// 2. Choose the server that knows the most slots to be chosen ([`Log::chosen`]) and, of several, has the most votes.
/// 3. Append the records for `members`, usually this server alone, and start it.
/// 4. Erase the disks of the other servers, and add them under new identifiers.
pub fn replace_lost_quorum<C: Part>(records: &[Record<C>], members: Members) -> Vec<Record<C>> {
    let log = Log::replay(records);
    let votes = log.after(0);
    let stops = votes.iter().filter_map(|vote| vote.value.stop()).chain(log.stop());
    let number = stops.map(|stop| stop.number).max().unwrap_or(0) + 1;
    // A command after a gap may depend on one that was chosen for the gap.
    let kept = log.after(log.chosen()).iter().take_while(|vote| vote.ballot != Ballot::NONE).count();
    let (after, slot) = (log.chosen() + kept as u64, log.last() + 1);
    let stop = StopSign { number, slot, members, outgoing: BTreeSet::new() };
    let values = (after..log.last()).map(|_| Value::NoOp).chain([Value::Stop(Box::new(stop))]).collect();
    vec![Record::Accepted { ballot: log.promised(), after, values, chosen: slot }]
}
