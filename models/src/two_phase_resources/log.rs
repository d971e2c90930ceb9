//! The coordinator's log: syncs, checkpoints, and recovery after a crash.

use super::{Bug, History, Id, Kind, Log, State, TwoPhaseResources};
use proofmark_model_parts::mutate;
use std::collections::BTreeMap;

impl TwoPhaseResources {
    /// All written records become durable, and the coordinator sends the commits that waited for that.
    pub(super) fn sync(s: &State) -> State {
        make_durable(s, &s.written)
    }

    /// The coordinator replaces its log with its incarnation, its history, and the commits that some resource has not
    /// acknowledged.
    pub(super) fn checkpoint(&self, s: &State) -> State {
        let mut log = Log { incarnation: s.next.0, commits: s.committed.clone(), ..s.written.clone() };
        mutate!(self, CheckpointDropsIncarnation => log.incarnation = 0);
        mutate!(self, CheckpointDropsPartialCommits => drop_partly_acknowledged(&mut log, s));
        mutate!(self, CheckpointDropsDoubt => log.history.complete_from = Id::default());

        make_durable(s, &log)
    }

    /// The coordinator writes a checkpoint without the acknowledged commits up to `last`. That keeps its log small.
    ///
    /// `actions` lists this action only for a commit in the history.
    pub(super) fn forget(&self, s: &State, last: Id) -> State {
        let mut after = s.clone();
        let history = &mut after.written.history;
        history.commits.retain(|id| *id > last || s.committed.contains_key(id));
        mutate!(self, ForgetsSilently => return self.checkpoint(&after));
        history.doubt_before(Id(last.0, last.1 + 1));

        self.checkpoint(&after)
    }

    /// The coordinator suspects that its log is older than another, and stops presuming aborts in earlier incarnations.
    pub(super) fn doubt(s: &State) -> State {
        let mut after = s.clone();
        after.written.history.doubt_before(Id(s.next.0, 0));
        after
    }

    /// The coordinator crashes and restarts.
    pub(super) fn restart(s: &State) -> State {
        State { crashes: s.crashes + 1, ..Self::recover(s) }
    }

    /// The coordinator loses its undecided transactions and its unsynced records, recovers the commits without an end
    /// record, and writes the record of a new incarnation. A copy may lack later commits of the original, and the same
    /// write records that.
    pub(super) fn recover(s: &State) -> State {
        let incarnation = s.durable.incarnation + 1;
        let after = State {
            next: Id(incarnation, 0),
            undecided: BTreeMap::new(),
            committed: s.durable.commits.clone(),
            written: Log { incarnation, is_copy: false, ..s.durable.clone() },
            ..s.clone()
        };
        if s.durable.is_copy { Self::doubt(&after) } else { after }
    }
}

impl History {
    /// Returns whether the history cannot tell if a transaction has committed.
    pub fn is_unknown(&self, id: Id) -> bool {
        id < self.complete_from && !self.commits.contains(&id)
    }

    fn doubt_before(&mut self, id: Id) {
        self.complete_from = self.complete_from.max(id);
    }
}

/// Makes a log durable, and sends its commits. The commits of the previous durable log are sent too, since a
/// retransmission may have waited for this sync while its transaction ended.
fn make_durable(s: &State, log: &Log) -> State {
    let mut after = State { written: log.clone(), durable: log.clone(), ..s.clone() };
    for (&id, &resources) in s.durable.commits.iter().chain(&log.commits) {
        after.send(Kind::Commit, resources, id);
    }
    after
}

// Code that only planted bugs call.

fn drop_partly_acknowledged(checkpoint: &mut Log, s: &State) {
    checkpoint.commits.retain(|id, awaited| s.written.commits.get(id) == Some(awaited));
}
