//! Views, and the state machine that numbers them.

use super::{ArcId, Bug};
use crate::Planted;
use crate::replicated::StateMachine;
use proofmark_core::NodeId;
use proofmark_ring_core::{Member, Ring};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The owner of each arc. Arcs are equal ranges of [`proofmark_ring_core::hash`]. All views of a cluster have the same
/// number of them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct View(Arc<[NodeId]>);

/// The views after the first one, which is part of every shard's configuration and has the number 0.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Views {
    views: Vec<View>,
    #[serde(skip)]
    planted: Planted<Bug>,
}

/// A request to give a view the next number. It fails if another view has taken that number, and may be repeated.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Publish(pub Published);

/// A view with its number.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Published {
    /// The number.
    pub number: u64,
    /// The view.
    pub view: View,
}

impl View {
    /// Returns the view with these owners, one for each arc.
    ///
    /// # Panics
    /// Unless there are 1 to 65,535 arcs.
    pub fn new(owners: impl IntoIterator<Item = NodeId>) -> Self {
        let owners: Arc<[_]> = owners.into_iter().collect();
        assert!((1..=ArcId::MAX.into()).contains(&owners.len()), "a view needs 1 to 65,535 arcs");
        Self(owners)
    }

    /// Places arcs by consistent hashing, so that few move when the ring changes. An arc's key on the ring is its
    /// number, in two bytes, big-endian. `node` names the node of a member.
    ///
    /// # Panics
    /// If `arcs` is 0.
    pub fn of_ring(arcs: ArcId, ring: &Ring, node: impl Fn(&Member) -> NodeId) -> Self {
        Self::new((0..arcs).map(|arc| node(ring.owner(&arc.to_be_bytes()))))
    }

    /// Returns the owner of each arc.
    pub fn owners(&self) -> &[NodeId] {
        &self.0
    }

    /// Returns the arc of a key.
    pub fn arc_of(&self, key: &[u8]) -> ArcId {
        ((u128::from(proofmark_ring_core::hash(key)) * self.0.len() as u128) >> 64) as ArcId
    }

    pub(super) fn owner(&self, arc: ArcId) -> NodeId {
        self.0[usize::from(arc)]
    }
}

impl Views {
    /// Returns a state machine without views, and with a planted bug.
    pub fn with_bug(planted: Planted<Bug>) -> Self {
        Self { views: Vec::new(), planted }
    }

    /// Returns the number of the newest view.
    pub fn newest(&self) -> u64 {
        self.views.len() as u64
    }

    /// Returns the views after a number, in order.
    pub fn after(&self, number: u64) -> impl Iterator<Item = Published> {
        let later = self.views.get(number as usize..).unwrap_or_default();
        (number + 1..).zip(later).map(|(number, view)| Published { number, view: view.clone() })
    }
}

impl StateMachine for Views {
    type Command = Publish;
    /// If the view does not have the number: that of the newest view.
    type Output = Result<(), u64>;

    fn apply(&mut self, Publish(Published { number, view }): &Publish) -> Self::Output {
        mutate!(self, NumberTaken if *number == self.newest() => self.views.pop());
        if *number == self.newest() + 1 {
            self.views.push(view.clone());
        }
        let published = number.checked_sub(1).and_then(|place| self.views.get(place as usize));
        if published == Some(view) { Ok(()) } else { Err(self.newest()) }
    }
}
