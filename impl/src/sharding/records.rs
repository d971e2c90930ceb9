//! The durable state of a shard.

use super::{ArcId, Entry, Key, View};
use crate::replicated::StateMachine;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A record of a shard.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Record<S: StateMachine> {
    /// The next view.
    View(View),
    /// The shard's role for an arc. The phase `Away` also deletes the arc's keys, so a clean-up cannot be half done.
    Role(ArcId, Role),
    /// A key of an arc.
    Entry(ArcId, Key, Entry<S>),
}

/// A shard's role for an arc.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Role {
    /// The phase.
    pub phase: Phase,
    /// The view of that phase.
    ///
    /// Invariant: the shard knows it. In the phase `Receiving` it is not the first.
    pub view: u64,
    /// The views of this shard's aborted handoffs whose receivers have not confirmed the abort.
    ///
    /// Invariant: none is after `view`.
    pub aborts: BTreeSet<u64>,
    /// The latest view in which a handoff to this shard was aborted, or 0. Late copies of it are ignored.
    ///
    /// Invariant: unless it is 0, the shard knows a later view.
    pub given_up: u64,
}

/// The phase of an arc at a shard. That a handoff has begun is not durable: after a crash, it begins again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Phase {
    /// The shard has nothing of the arc.
    #[default]
    Away,
    /// It is getting copies.
    Receiving,
    /// It holds the arc.
    Serving,
    /// It has given the arc away, and waits for the receiver to confirm that.
    Switched,
    /// Another shard holds the arc. The keys here wait to be deleted.
    Gone,
}

impl Role {
    pub(super) fn is(&self, phase: Phase, view: u64) -> bool {
        (self.phase, self.view) == (phase, view)
    }
}

/// Keeps the views, the last role for each arc, and the last entry of each key that was not deleted.
pub(super) fn compact<S: StateMachine>(records: &mut Vec<Record<S>>) {
    let (mut roles, mut entries) = (BTreeMap::new(), BTreeMap::<_, BTreeMap<_, _>>::new());
    for record in std::mem::take(records) {
        match record {
            Record::View(_) => records.push(record),
            Record::Role(arc, role) => {
                if role.phase == Phase::Away {
                    entries.remove(&arc);
                }
                roles.insert(arc, role);
            }
            Record::Entry(arc, key, entry) => drop(entries.entry(arc).or_default().insert(key, entry)),
        }
    }
    records.extend(roles.into_iter().map(|(arc, role)| Record::Role(arc, role)));
    for (arc, entries) in entries {
        records.extend(entries.into_iter().map(|(key, entry)| Record::Entry(arc, key, entry)));
    }
}
