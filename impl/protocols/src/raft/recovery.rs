//! The stored commit index, and recovery after the permanent loss of a quorum.

use super::{Batch, Config, Entry, Membership, Payload, Raft, Record};
use proofmark_core::{Core, Part};

/// Returns records that make a server go on with other members, although a quorum of its cluster is lost for ever.
/// Append them to its disk while it is stopped.
///
/// **Commands that the cluster has committed can be lost**, and so can answers that clients have seen: the lost servers
/// may have been the only ones with them. So:
///
/// 1. Stop all servers that are left. None of the lost ones may ever start again, or the cluster has two histories.
/// 2. Choose the server whose log has the latest term and, of several, the most entries ([`Log::last_term`],
///    [`Log::last`]): it has the most commands.
/// 3. Append the records for `members`, usually this server alone, and start it.
/// 4. Erase the disks of the other servers that are left. Add them, and any new ones, under new identifiers by
///    [`Request::SetMembers`].
///
/// [`Log::last_term`]: super::Log::last_term
/// [`Log::last`]: super::Log::last
/// [`Request::SetMembers`]: super::Request::SetMembers
pub fn replace_lost_quorum<C: Part>(config: &Config, records: &[Record<C>], members: Membership) -> Vec<Record<C>> {
    let (server, _) = Raft::recover(config, records);
    // Nobody has led in a term after the latest, as far as this server knows.
    let term = server.term() + 1;
    let entry = Entry { term, payload: Payload::Membership(Box::new(members)) };
    vec![
        Record::Vote { term, voted_for: None },
        Record::Entries { previous: server.log().last(), entries: [entry].into() },
    ]
}

impl<C> Record<C> {
    /// Returns a record that stores a commit index. It must follow the records of the entries up to it.
    pub(super) fn of_commit(index: u64) -> Self {
        Self::Entries { previous: COMMIT_OFFSET + index, entries: Batch::new() }
    }
}

/// Returns the highest commit index in the records, 0 if they have none.
pub(super) fn stored_commit<C>(records: &[Record<C>]) -> u64 {
    let commit = |record: &Record<C>| match record {
        Record::Entries { previous, .. } => previous.checked_sub(COMMIT_OFFSET),
        Record::Vote { .. } | Record::Snapshot { .. } => None,
    };
    records.iter().filter_map(commit).max().unwrap_or(0)
}

/// The number that is added to a commit index in [`Record::Entries`].
const COMMIT_OFFSET: u64 = 1 << 63;
