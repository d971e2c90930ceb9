//! The invariants that the fields of a shard state, checked after each step in builds with debug assertions.

use super::{ArcId, ArcState, Handoff, Message, Phase, Shard};
use crate::replicated::StateMachine;
use proofmark_core::Input;

impl<S: StateMachine + Default> Shard<S> {
    /// Checks the arc that an input has named, since there can be thousands. Without one, it checks all.
    pub(super) fn check_invariants(&self, named: Option<ArcId>) {
        let newest = &self.views[self.newest() as usize];
        assert!(newest.owners().len() == self.arcs.len(), "a view has another number of arcs");
        match named {
            Some(arc) if usize::from(arc) < self.arcs.len() => self.check_arc(arc),
            Some(_) => {}
            None => self.arc_ids().for_each(|arc| self.check_arc(arc)),
        }
    }

    /// Returns the arc that an input is about. A new view is about all of them.
    pub(super) fn named_arc(&self, input: &Input<Self>) -> Option<ArcId> {
        match input {
            Input::Request(_) => None,
            Input::Fired(arc) => Some(*arc),
            Input::Receive { message, .. } => Some(match message {
                Message::Request { key, .. } | Message::Answer { key, .. } | Message::Refused { key, .. } => {
                    self.views[0].arc_of(key)
                }
                Message::Copy { handoff, .. }
                | Message::Receipt { handoff, .. }
                | Message::Switch(handoff)
                | Message::Installed(handoff)
                | Message::Abort(handoff)
                | Message::GaveUp(handoff) => handoff.arc,
            }),
        }
    }

    fn check_arc(&self, arc: ArcId) {
        let ArcState { role, outgoing, entries } = self.arc(arc);
        let newest = self.newest();
        assert!(role.view <= newest, "an arc is in an unknown view");
        assert!(role.phase != Phase::Receiving || role.view > 0, "an arc is received in the first view");
        assert!(role.phase != Phase::Away || entries.is_empty(), "an arc is away, but has keys");
        assert!(role.aborts.last().is_none_or(|&view| view <= role.view), "a future handoff is aborted");
        assert!(role.given_up == 0 || role.given_up < newest, "a handoff was given up without a later view");
        if let Some(outgoing) = outgoing {
            assert!(role.phase == Phase::Serving, "an arc is handed off, but not served");
            let next = Handoff { arc, view: role.view + 1 };
            assert!(next.view <= newest && self.owner(next) != self.id, "a handoff has no receiver");
            outgoing.check_invariants();
        }
    }
}
