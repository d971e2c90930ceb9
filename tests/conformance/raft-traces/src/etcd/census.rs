//! The facts about a whole trace that the first pass over it collects.

use super::event::{Dependency, EtcdFormat, Event, Id, Kind};
use proofmark_conform::external_trace::{FileError, Format, Input, Place, Stream};
use proofmark_vocabulary::BitSet;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// The servers of a trace, and how much of each it has.
#[derive(Clone, Default)]
pub(super) struct Census {
    /// Every server that an event names.
    pub(super) servers: BTreeMap<Id, Recorded>,
    /// Leader, term and index of the snapshots that are received and that the library has not sent.
    untraced_snapshots: BTreeSet<(Id, u64, u64)>,
    /// The snapshots that the library has sent.
    snapshots: BTreeSet<(Id, u64, u64)>,
}

/// The part of a trace that belongs to one server.
#[derive(Clone, Copy, Default)]
pub(super) struct Recorded {
    pub(super) events: usize,
    pub(super) last_place: Place,
    pub(super) latest_term: u64,
    /// Whether some event receives a message from it.
    pub(super) is_heard: bool,
}

impl Census {
    /// Counts an event, or refuses it if the trace has too many servers.
    pub(super) fn count(&mut self, place: Place, event: &Event) -> Result<(), String> {
        for id in event.servers() {
            self.servers.entry(id).or_default();
        }
        if self.servers.len() > BitSet::<1>::CAPACITY {
            return Err(format!("the trace has more than {} servers, which is the limit", BitSet::<1>::CAPACITY));
        }
        let own = self.servers.entry(event.node).or_default();
        own.events += 1;
        own.last_place = place;
        own.latest_term = own.latest_term.max(event.state.term);
        if let Some(message) = event.received() {
            self.servers.entry(message.from).or_default().is_heard = true;
        }
        if let Some(snapshot) = event.message.filter(|message| message.kind == Kind::Snap) {
            let snapshot = (snapshot.from, snapshot.term, snapshot.entries);
            if event.sent().is_some() {
                self.snapshots.insert(snapshot);
                self.untraced_snapshots.remove(&snapshot);
            } else if !self.snapshots.contains(&snapshot) {
                self.untraced_snapshots.insert(snapshot);
            }
        }
        Ok(())
    }

    /// Finds, for each snapshot that the application has sent on its own, the first event at which its leader has
    /// committed it. This reads the trace again if there are any.
    pub(super) fn place_snapshots(
        &mut self,
        inputs: &[Input<'_>],
    ) -> Result<HashMap<Dependency, Dependency>, FileError> {
        let mut substitutes = HashMap::new();
        if !self.has_untraced_snapshots() {
            return Ok(substitutes);
        }
        Stream::scan(EtcdFormat::default(), inputs, |_, event| {
            if let &[provided @ Dependency::Snapshot { leader, term, index }] = EtcdFormat::sent(&event) {
                let covered = self.untraced_snapshots.extract_if((leader, term, 0)..=(leader, term, index), |_| true);
                substitutes.extend(covered.map(|(.., index)| (Dependency::Snapshot { leader, term, index }, provided)));
            }
            Ok(())
        })?;
        Ok(substitutes)
    }

    /// Returns whether a server receives a snapshot whose place in the causal order is not known.
    pub(super) fn has_untraced_snapshots(&self) -> bool {
        !self.untraced_snapshots.is_empty()
    }

    /// Returns the statement that the trace has no events of some servers, if that is so.
    pub(super) fn missing_servers(&self) -> Option<String> {
        let missing = self.servers.iter().filter(|(_, recorded)| recorded.events == 0);
        let missing: Vec<_> = missing.map(|(id, _)| id.to_string()).collect();
        let names = match missing.as_slice() {
            [] => return None,
            [only] => format!("server {only}"),
            [others @ .., last] => format!("servers {} and {last}", others.join(", ")),
        };
        Some(format!("the trace has no events of {names}; pass the files of all servers"))
    }
}
