//! The log indexes that a step compares. The model gives the same verdict without the entries between them, which
//! the constant `cut-logs` and a test in `tests/links.rs` check on small logs.

use super::Server;
use proofmark_protocols::raft::{Log, Message, ProgressState, Role};

/// The states and messages of a step.
pub(crate) struct Step<'a> {
    /// The server before and after the step.
    pub(crate) in_memory: [&'a Server; 2],
    /// The same as recovered from its disk, if that syncs late.
    pub(crate) on_disk: &'a [Server],
    /// The messages that the server receives, sends or holds back.
    pub(crate) messages: Vec<&'a Message<u8>>,
}

impl Step<'_> {
    pub(crate) fn servers(&self) -> impl Iterator<Item = &Server> {
        self.in_memory.into_iter().chain(self.on_disk)
    }

    /// Returns the indexes of all snapshots in order, with 0 for a log without one.
    pub(crate) fn snapshots(&self) -> Vec<u64> {
        let sent = self.messages.iter().filter_map(|message| match message {
            Message::InstallSnapshot { index, .. } => Some(*index),
            _ => None,
        });
        sorted(self.servers().map(|server| server.log().start()).chain(sent).collect())
    }

    /// Returns the first index that matters, and those that are compared, in order.
    pub(crate) fn compared(&self, snapshots: &[u64]) -> (u64, Vec<u64>) {
        let mut all = Vec::with_capacity(64);
        self.servers().for_each(|server| add_of_server(server, &mut all));
        self.messages.iter().for_each(|message| add_of_message(message, &mut all));
        for (memory, disk) in self.in_memory.iter().zip(self.on_disk) {
            let common = parting(memory.log(), disk.log());
            all.extend([common, memory.log().last().min(common + 1)]);
        }
        let [before, after] = self.in_memory;
        if matches!(after.role(), Role::Leader(_)) {
            all.extend(before.log().last()..after.log().last());
        }
        let mut first = all.iter().copied().min().unwrap_or_default();
        // In a log of the model, no snapshot ends with the first entry.
        for (age, &start) in snapshots.iter().rev().filter(|&&start| start > 0).enumerate() {
            if first <= start || age == 0 && snapshots.len() > 1 {
                all.extend([start - 1, start]);
                first = first.min(start - 1);
            }
        }
        for server in self.servers() {
            let log = server.log();
            let before_pending = log.membership().0.saturating_sub(1).max(server.commit());
            let asked = [log.last(), before_pending, server.commit(), after.log().start()];
            all.extend(asked.into_iter().map(|index| log.membership_at(index).0).filter(|&at| at > log.start()));
        }
        let first = first.max(1);
        all.retain(|&index| index >= first);
        (first, sorted(all))
    }
}

fn sorted(mut indexes: Vec<u64>) -> Vec<u64> {
    indexes.sort_unstable();
    indexes.dedup();
    indexes
}

/// Returns an index unless it stands for no entry.
fn entry(index: u64) -> Option<u64> {
    (index > 0).then_some(index)
}

/// Adds the indexes that a server compares.
fn add_of_server(server: &Server, all: &mut Vec<u64>) {
    all.push(server.log().last());
    // What a snapshot has replaced is committed.
    all.extend(Some(server.commit()).filter(|&commit| commit > server.log().start()));
    // A server asks whether its latest members are committed.
    all.extend(Some(server.log().membership().0).filter(|&changed| changed > server.commit()));
    all.extend(entry(server.reads().index()).or(server.follower_reads().index()));
    for known in server.role().progress().iter().filter(|known| known.id != server.config().id) {
        all.push(known.next - 1);
        all.extend(entry(known.matched));
        if known.state == ProgressState::Replicate {
            // The window counts these.
            all.extend(known.matched..known.next);
        }
    }
}

/// Adds the indexes that a message is about. An index after which entries follow counts even if it is 0.
fn add_of_message(message: &Message<u8>, all: &mut Vec<u64>) {
    match message {
        Message::PreVote { last, .. } | Message::RequestVote { last, .. } => all.push(*last),
        Message::AppendEntries { previous, entries, commit, .. } => {
            all.extend((*previous..=previous + entries.len() as u64).chain(entry(*commit)));
        }
        Message::Match { index, .. }
        | Message::InstallSnapshot { index, .. }
        | Message::ReadIndexResponse { index, .. } => all.push(*index),
        // The entry after the hint shows whether a later one could have matched.
        Message::Mismatch { index, hint, .. } => all.extend([*index, *hint, (*index).min(hint + 1)]),
        _ => {}
    }
}

/// The index of the last entry that two logs have in common.
fn parting(one: &Log<u8>, other: &Log<u8>) -> u64 {
    let start = one.start().max(other.start());
    if one.term(start) != other.term(start) {
        return one.last().min(other.last()).min(start);
    }
    let same = one.after(start).iter().zip(other.after(start)).take_while(|(one, other)| one == other);
    start + same.count() as u64
}
