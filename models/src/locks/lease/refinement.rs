//! With sequencers, the operations that the resource accepts refine mutual exclusion.

use super::{LeaseLock, State};
use proofmark_model_parts::Map;
use proofmark_model_problems::mutual_exclusion::{self, Mode, MutualExclusion};
use proofmark_vocabulary::{BitSet, Refinement};

/// Maps the resource's view to mutual exclusion. A client becomes the holder when the resource accepts the first
/// operation of its grant, and stays the holder until it accepts one of another grant. The holder's sequencer is the
/// number of earlier grants that the resource has served. Accepting a stale operation would lower the sequencer, which
/// the specification forbids.
pub(super) struct HoldsAtTheResource(MutualExclusion);

impl HoldsAtTheResource {
    pub(super) fn new(m: &LeaseLock) -> Self {
        Self(MutualExclusion { clients: m.clients, generations: m.requests + m.budget.duplicates, bug: None })
    }

    /// Returns the client that the resource served last, and the position of its grant among all that were served.
    fn holder(s: &State) -> Option<(usize, u8)> {
        let last = s.resource.last;
        let by = s.all_requests().find(|by| last > 0 && s.requests[by.request].generation == last)?;
        let before = s.resource.served.iter().filter(|&served| served < last.into()).count();
        Some((by.client, before as u8))
    }
}

impl Refinement for HoldsAtTheResource {
    type Concrete = State;
    type Event = super::Action;
    type Spec = MutualExclusion;

    fn spec(&self) -> &MutualExclusion {
        &self.0
    }

    fn abstraction(&self, s: &State) -> mutual_exclusion::State {
        let Some((client, sequencer)) = Self::holder(s) else { return mutual_exclusion::State::default() };
        mutual_exclusion::State {
            sequencer: Map::default().with(client, Some(sequencer)),
            exclusive: BitSet::new().with(client),
            last_exclusive: (s.resource.served.len() as u8).checked_sub(1),
            last_shared: None,
        }
    }

    fn reads_same(&self, before: &State, after: &State) -> bool {
        before.resource == after.resource && before.requests == after.requests
    }

    /// The previous holder releases in the same step, even if it is the same client.
    fn witness(&self, before: &State, _: &super::Action, after: &State) -> Vec<mutual_exclusion::Action> {
        let ended = Self::holder(before).map(|(client, _)| mutual_exclusion::Action::Release(client));
        let begun = Self::holder(after).map(|(client, _)| mutual_exclusion::Action::Acquire(client, Mode::Exclusive));
        ended.into_iter().chain(begun).collect()
    }
}
