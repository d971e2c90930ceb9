//! The states that a server's disk can have after a crash.
//!
//! The trace shows when the application takes a `Ready`, but not when it has stored it. With asynchronous storage
//! writes, several can be pending. They reach the disk in order, and the crash can interrupt one of them.

use proofmark_model_raft_rules::Log;
use std::collections::VecDeque;

/// The latest states that a server has handed to its disk.
#[derive(Default)]
pub(super) struct Storage {
    /// Number of the server's `Ready` events so far.
    readies: u64,
    writes: VecDeque<Write>,
    /// Number of the latest `Ready` that was dropped from `writes`.
    dropped: Option<u64>,
    /// Number of the latest `Ready` with a promise that was received.
    promised: u64,
}

/// A term, and the server that has the vote in it.
pub(super) type TermAndVote = (u64, Option<usize>);

struct Write {
    /// Number of the last `Ready` with this state. The commit index is not part of it, since it need not be synced.
    ready: u64,
    vote: TermAndVote,
    /// The log, or each that it can be if an earlier restart has left that open.
    logs: Vec<Log>,
}

/// The logs that a server can have after a crash.
pub(super) struct Recovered {
    /// The possible logs, the most recent first. They have the same length.
    pub(super) logs: Vec<Log>,
    /// Number of the latest `Ready` that can have survived whole.
    pub(super) kept: u64,
}

impl Storage {
    /// Returns the number of the `Ready` that carries what the server sends now.
    pub(super) const fn next_ready(&self) -> u64 {
        self.readies + 1
    }

    /// Notes a `Ready`, with the state of the server.
    pub(super) fn write<'a>(&mut self, vote: TermAndVote, logs: impl Iterator<Item = &'a Log> + Clone) {
        self.readies += 1;
        if let Some(last) = self.writes.back_mut()
            && last.vote == vote
            && last.logs.iter().map(Log::terms).eq(logs.clone().map(Log::terms))
        {
            last.ready = self.readies;
            return;
        }
        if self.writes.len() == KEPT_WRITES {
            self.dropped = self.writes.pop_front().map(|write| write.ready);
        }
        self.writes.push_back(Write { ready: self.readies, vote, logs: logs.cloned().collect() });
    }

    /// Notes that a promise in a `Ready` was received.
    pub(super) fn promise(&mut self, ready: u64) {
        self.promised = self.promised.max(ready);
    }

    /// Returns the logs that fit what a server shows after a crash, or `None` if its writes cannot have left that.
    pub(super) fn recover(&self, vote: TermAndVote, last_index: u64) -> Option<Recovered> {
        let mut found: Option<Recovered> = None;
        let mut add = |kept: u64, log: &Log| {
            let mut log = Log::of_terms(log.terms().iter().copied());
            log.truncate(last_index);
            let found = found.get_or_insert_with(|| Recovered { logs: Vec::new(), kept });
            found.kept = found.kept.max(kept);
            if !found.logs.contains(&log) {
                found.logs.push(log);
            }
        };
        for (at, write) in self.writes.iter().enumerate().rev() {
            for log in write.logs.iter().filter(|log| write.vote == vote && log.last_index() == last_index) {
                add(write.ready, log);
            }
            // The crash has interrupted this write. The log has changed in part, and the hard state wholly or not at
            // all.
            let before = at.checked_sub(1).map(|before| &self.writes[before]);
            let Some(before) = before.filter(|before| vote == before.vote || vote == write.vote) else { continue };
            for (new, old) in write.logs.iter().flat_map(|new| before.logs.iter().map(move |old| (new, old))) {
                let fits = |log: &&Log| (new.common(old)..=log.last_index()).contains(&last_index);
                [new, old].into_iter().filter(fits).for_each(|log| add(before.ready, log));
            }
        }
        found
    }

    /// Returns whether a write that is no longer remembered can still be the last one on the disk.
    pub(super) fn may_have_forgotten(&self) -> bool {
        self.dropped >= Some(self.promised)
    }

    /// Forgets all writes, once a restart has shown the state of the disk.
    pub(super) fn clear(&mut self) {
        *self = Self { readies: self.readies, ..Self::default() };
    }
}

/// Number of different states of a server that are remembered.
pub(super) const KEPT_WRITES: usize = 128;
