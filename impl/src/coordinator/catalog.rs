//! The identity of a log, and the names of its transactions.
//!
//! A coordinator aborts a prepared transaction that its complete history of commits lacks. So it must never
//! mistake another log's transaction for its own. A name is `2pc_LOG_START_NUMBER_RESOURCE`:
//!
//! | Part | Form | Tells apart |
//! | --- | --- | --- |
//! | `LOG` | 16 hexadecimal digits, drawn when the log is created | two coordinators, or an emptied directory |
//! | `START` | 16 hexadecimal digits, drawn each time the log is opened | the later runs of two copies of a directory |
//! | `NUMBER` | decimal | the transactions of one run |
//! | `RESOURCE` | decimal | the branches of one transaction, which may be on one server |

use crate::two_phase::TransactionId;
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The part of the log that gives names to the core's numbers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Catalog {
    log: u64,
    /// The random number of each incarnation of the core.
    ///
    /// Invariant: it has the current incarnation, and each one with an unacknowledged commit.
    starts: BTreeMap<u64, u64>,
    /// The name of every resource that was ever given. The one at index `i` is the core's node `i + 1`.
    resources: Vec<String>,
}

/// The origin of a prepared transaction.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// This log has issued the name, for this resource.
    ThisLog(TransactionId, NodeId),
    /// A run of this log has issued it, but these files do not have that run. So they may be an older copy.
    OtherRun,
    /// Another log has issued it.
    OtherLog,
    /// The name does not have the form that coordinators give.
    OtherProgram,
}

impl Catalog {
    pub(super) fn new(log: u64) -> Self {
        Self { log, starts: BTreeMap::new(), resources: Vec::new() }
    }

    /// Records a start. The oldest ones are forgotten, unless they are `needed` for a commit.
    pub(super) fn add_start(&mut self, incarnation: u64, random: u64, needed: &BTreeSet<u64>) {
        self.starts.insert(incarnation, random);
        self.starts.retain(|start, _| start + REMEMBERED_STARTS > incarnation || needed.contains(start));
    }

    /// Returns the node of a resource, and assigns one if the name is new. Returns `None` if no node is left.
    pub(super) fn add_resource(&mut self, name: &str) -> Option<NodeId> {
        let index = self.resources.iter().position(|known| known == name).unwrap_or(self.resources.len());
        let node = NodeId(u16::try_from(index + 1).ok()?);
        if index == self.resources.len() {
            self.resources.push(name.to_owned());
        }
        Some(node)
    }

    pub(super) fn resource_name(&self, node: NodeId) -> &str {
        &self.resources[node.index() - 1]
    }

    /// Returns the name of a transaction at a resource.
    pub(super) fn name(&self, transaction: TransactionId, node: NodeId) -> String {
        let start = self.starts[&transaction.incarnation];
        format!("{PREFIX}{:016x}_{start:016x}_{}_{node}", self.log, transaction.number)
    }

    pub(super) fn origin(&self, name: &str) -> Origin {
        match self.parse(name) {
            // The comparison covers the log's identity, and rejects other spellings of the numbers.
            Some((transaction, node)) if self.name(transaction, node) == name => Origin::ThisLog(transaction, node),
            None if name.starts_with(&format!("{PREFIX}{:016x}_", self.log)) => Origin::OtherRun,
            _ if name.starts_with(PREFIX) => Origin::OtherLog,
            _ => Origin::OtherProgram,
        }
    }

    fn parse(&self, name: &str) -> Option<(TransactionId, NodeId)> {
        let mut parts = name.strip_prefix(PREFIX)?.split('_').skip(1);
        let start = u64::from_str_radix(parts.next()?, 16).ok()?;
        let (&incarnation, _) = self.starts.iter().rfind(|(_, known)| **known == start)?;
        let number = parts.next()?.parse().ok()?;
        let node = NodeId(parts.next()?.parse().ok()?);
        Some((TransactionId { coordinator: COORDINATOR, incarnation, number }, node))
    }
}

/// The core's own node.
pub(super) const COORDINATOR: NodeId = NodeId(0);

const PREFIX: &str = "2pc_";

/// The number of starts after which the outcomes of a run are unknown, unless it has an unfinished commit.
const REMEMBERED_STARTS: u64 = 10_000;

#[cfg(test)]
mod tests {
    use super::*;

    fn transaction(incarnation: u64, number: u64) -> TransactionId {
        TransactionId { coordinator: COORDINATOR, incarnation, number }
    }

    fn started(log: u64, start: u64) -> Catalog {
        let mut catalog = Catalog::new(log);
        catalog.add_start(1, start, &BTreeSet::new());
        catalog
    }

    /// XA allows at most 64 bytes for the ID of a transaction.
    #[test]
    fn the_longest_name_has_64_bytes() {
        let catalog = started(u64::MAX, u64::MAX);
        let name = catalog.name(transaction(1, u64::MAX), NodeId(u16::MAX));
        assert_eq!(name.len(), 64);
        assert_eq!(catalog.origin(&name), Origin::ThisLog(transaction(1, u64::MAX), NodeId(u16::MAX)));
    }

    #[test]
    fn only_the_exact_names_of_this_log_are_its_own() {
        let catalog = started(10, 11);
        let name = "2pc_000000000000000a_000000000000000b_7_2";
        assert_eq!(catalog.origin(name), Origin::ThisLog(transaction(1, 7), NodeId(2)));
        assert_eq!(started(12, 11).origin(name), Origin::OtherLog);
        assert_eq!(started(10, 12).origin(name), Origin::OtherRun);
        assert_eq!(catalog.origin(&name.replace("_7", "_07")), Origin::OtherLog);
        assert_eq!(catalog.origin(&format!("{name}_1")), Origin::OtherLog);
        assert_eq!(catalog.origin("payment 7"), Origin::OtherProgram);
    }

    #[test]
    fn an_old_start_is_forgotten_unless_it_has_a_commit() {
        let mut catalog = started(10, 11);
        catalog.add_start(2, 12, &BTreeSet::new());
        catalog.add_start(3, 13, &BTreeSet::new());
        catalog.add_start(2 + REMEMBERED_STARTS, 14, &BTreeSet::from([1]));
        assert_eq!(catalog.starts.into_values().collect::<Vec<_>>(), [11, 13, 14]);
    }
}
