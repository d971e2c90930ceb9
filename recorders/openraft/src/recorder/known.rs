//! The state of a node, as far as its recorder knows it.

use super::{Entry, Read, Vote};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The state of a node, as its storage has shown it.
#[derive(Default)]
#[cfg_attr(feature = "v0_9", expect(clippy::struct_excessive_bools, reason = "the flags are independent"))]
pub(super) struct Known {
    pub(super) has_started: bool,
    pub(super) has_crashed: bool,
    /// The parts of the storage that the node has read before its start.
    pub(super) read: BTreeSet<Read>,
    /// The last entry that the state machine contained before the start, and its digest.
    pub(super) machine: Option<(Entry, String)>,
    pub(super) vote: Option<Vote>,
    /// Whether it was leader when it stopped, and no event has shown its role since.
    pub(super) may_lead: bool,
    /// The terms of the entries, each with the index of its last one.
    log: Vec<(Value, u64)>,
    /// The index and the voters of the last configuration that was found or appended.
    pub(super) voters: Option<(u64, Value)>,
    pub(super) commit: u64,
    pub(super) applied: u64,
    /// The index up to which openraft has asked to purge the log.
    #[cfg(feature = "v0_9")]
    pub(super) purged: u64,
    /// Whether the state machine has returned an error, which stops the node.
    #[cfg(feature = "v0_9")]
    pub(super) has_failed: bool,
    pub(super) writes: u64,
}

impl Known {
    pub(super) fn leads(&self, id: &Value) -> bool {
        self.vote.as_ref().is_some_and(|vote| vote.leads && vote.of.as_ref() == Some(id))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.vote.is_none() && self.log.is_empty() && self.machine.is_none()
    }

    /// Combines the log and the state machine that were found. Returns the state that the event `Start` shows.
    pub(super) fn start(&mut self) -> Value {
        if let Some((last, _)) = self.machine.clone() {
            // A crash between the installation of a snapshot and the purge leaves older configurations in the log.
            if self.voters.as_ref().is_none_or(|(index, _)| *index <= last.index) {
                self.voters = last.voters.clone().map(|voters| (last.index, voters));
            }
            self.applied = last.index;
            self.restore(last);
        }
        let mut state = self.end();
        // A damaged log has no such list. Its last entry shows that it is damaged.
        if self.log.is_sorted_by(|one, next| order(&one.0) < order(&next.0)) {
            state["log"] = json!(self.log);
        }
        state["commit_index"] = self.commit.into();
        state["latest_voters"] = self.voters.clone().map_or_else(|| json!([]), |(_, voters)| voters);
        state["current_term"] = self.vote.as_ref().map_or_else(|| 0.into(), |vote| vote.term.clone());
        state
    }

    /// Returns the end of the log, as events show it.
    pub(super) fn end(&self) -> Value {
        let (term, last) = self.log.last().cloned().unwrap_or((0.into(), 0));
        json!({ "last_log_index": last, "last_log_term": term })
    }

    pub(super) fn replace_log(&mut self, entries: &[Entry]) {
        (self.log, self.voters) = (Vec::new(), None);
        for entry in entries {
            self.append(entry);
        }
    }

    pub(super) fn append(&mut self, Entry { index, term, voters }: &Entry) {
        match self.log.last_mut() {
            Some((known, last)) if known == term => *last = *index,
            _ => self.log.push((term.clone(), *index)),
        }
        if let Some(voters) = voters {
            self.voters = Some((*index, voters.clone()));
        }
    }

    pub(super) fn truncate(&mut self, last: u64) {
        let kept = self.log.partition_point(|(_, end)| *end < last);
        self.log.truncate(kept + 1);
        match self.log.last_mut() {
            _ if last == 0 => self.log.clear(),
            Some((_, end)) => *end = (*end).min(last),
            None => {}
        }
    }

    /// Notes that the state machine contains this entry and all before it.
    pub(super) fn restore(&mut self, last: Entry) {
        self.commit = self.commit.max(last.index);
        if self.log.last().is_none_or(|(_, end)| *end < last.index) {
            self.log = vec![(last.term, last.index)];
        }
    }
}

/// Returns the place of a term among all terms.
fn order(term: &Value) -> (u64, i64, &str) {
    let [number, node] = [0, 1].map(|at| term.get(at).unwrap_or(term));
    (number.as_u64().unwrap_or_default(), node.as_i64().unwrap_or_default(), node.as_str().unwrap_or_default())
}
