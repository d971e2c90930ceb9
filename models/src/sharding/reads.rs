//! Snapshot reads of all keys, one arc at a time: the read concern "snapshot" of sharded `MongoDB`.

use super::{ARCS, Bug, Guard, NODES, Phase, Role, Sharding, State};
use proofmark_model_parts::Few;

/// The read in progress. Its snapshot is the state at its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Read {
    /// The arcs that have not been read.
    pub left: Few,
    /// The router that reads.
    pub router: u8,
    /// The router's view at the start.
    pub view: u8,
    /// The view of each arc at the start: a history variable, which stands for the timestamps of its owners.
    pub versions: [u8; ARCS],
    /// The owner of each arc at the start: a history variable.
    pub holders: [u8; ARCS],
    /// The writes that were acknowledged before the start.
    pub due: Few,
}

impl Read {
    /// Returns whether a read is in progress.
    pub const fn is_under_way(self) -> bool {
        !self.left.is_empty()
    }

    /// Returns whether the arc has not been read yet.
    pub const fn lacks(self, arc: usize) -> bool {
        self.left.contains(arc)
    }
}

impl Sharding {
    pub(super) fn begin_read(&self, s: &State, router: usize) -> State {
        let mut read = Read {
            left: Few::below(self.arcs),
            router: router as u8,
            view: s.routers[router],
            due: s.acknowledged,
            ..Read::default()
        };
        for arc in 0..self.arcs {
            (read.versions[arc], read.holders[arc]) = s.version(arc);
        }
        State { read, begun: s.begun + 1, ..*s }
    }

    /// Reads an arc at the snapshot, from the old versions that its node keeps. The node refuses if it did not own the
    /// arc then.
    pub(super) fn read_arc(&self, s: &State, arc: usize) -> Result<State, Guard> {
        let (node, named) = self.reads_at(s, arc);
        let role = s.roles[node][arc];
        self.require_up(s, node)?;
        self.require(role.serves() && role.version() == named, Guard::ReadsSameView)?;
        let held = role.version() == usize::from(s.read.versions[arc]);
        let is_trusted = self.bug == Some(Bug::SnapshotPairedWithNewView) && named > s.read.view.into();
        self.require(held || is_trusted, Guard::HeldAtSnapshot)?;
        let had = usize::from(s.read.holders[arc]) == node;
        let found = |write: usize| had && self.shown(s, node, write % self.keys).contains(write);
        let of_arc = |&write: &usize| self.arc_of(write % self.keys) == arc;
        let missed = s.read.due.iter().filter(of_arc).any(|write| !found(write));
        let mut after = State { missed: s.missed || missed, ..*s };
        after.read.left = s.read.left.without(arc);
        if !after.read.is_under_way() {
            after.read = Read::default();
        }
        Ok(after)
    }

    /// Returns the writes of a key that a read sees: the durable ones.
    pub(super) fn shown(&self, s: &State, node: usize, key: usize) -> Few {
        if self.bug == Some(Bug::ReadsUnsynced) { s.data[node][key] } else { s.disk[node][key] }
    }

    /// Returns the node to which the read of an arc is sent, and the view that the read names.
    pub(super) fn reads_at(&self, s: &State, arc: usize) -> (usize, usize) {
        let router = usize::from(s.read.router);
        let named = if self.bug == Some(Bug::SnapshotPairedWithNewView) { s.routers[router] } else { s.read.view };
        (s.owner(named.into(), arc), named.into())
    }
}

impl State {
    /// Returns the arc's view and its owner, or `u8::MAX` for both if it has no owner.
    fn version(&self, arc: usize) -> (u8, u8) {
        let has = |role: Role| role.serves() || role.phase == Phase::Frozen;
        let nodes = (0..NODES).map(|node| (self.roles[node][arc], node)).filter(|(role, _)| has(*role));
        nodes.map(|(role, node)| (role.version() as u8, node as u8)).max().unwrap_or((u8::MAX, u8::MAX))
    }
}
