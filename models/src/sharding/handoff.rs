//! The handoff of an arc, from the next view to the clean-up, and its abort.

use super::properties::is_giving;
use super::{Bug, Guard, NODES, Phase, Sharding, State};
use proofmark_model_parts::Few;

impl Sharding {
    /// Moves an arc to the next view: the node keeps it, or begins to hand it off.
    pub(super) fn advance(&self, s: &State, node: usize, arc: usize) -> Result<State, Guard> {
        self.require_up(s, node)?;
        let kept = usize::from(s.roles[node][arc].view);
        let waits = || s.has_aborted(kept, arc) && s.down.contains(s.owner(kept, arc));
        self.require(self.bug != Some(Bug::AbortWaits) || !waits(), Guard::Up)?;
        if self.bug == Some(Bug::HandoffsSerialised) {
            self.require(!s.roles.into_iter().flatten().any(is_giving), Guard::NotOnItsWay)?;
        }

        let view = s.roles[node][arc].view + 1;
        let phase = if s.owner(view.into(), arc) == node { Phase::Serving } else { Phase::Handing };
        Ok(s.with_role(node, arc, phase, view))
    }

    /// Copies only durable writes; otherwise a crash of the donor would leave the receiver with more than the donor
    /// has, and the newer of two copies would be unknown.
    pub(super) fn copy(&self, s: &State, node: usize, key: usize) -> Result<State, Guard> {
        self.require_up(s, node)?;
        let arc = self.arc_of(key);
        let view = usize::from(s.roles[node][arc].view);
        let mut after = *s;
        after.copies[view] |= 1 << (self.content(key, self.to_copy(s, node, key)) * NODES + s.owner(view, arc));
        Ok(after)
    }

    /// Stores a copy. The first one tells the receiver of the handoff. The receipt is sent once the copy is durable, so
    /// with an asynchronous disk this action is taken again after the sync.
    pub(super) fn receive(&self, s: &State, node: usize, view: usize, content: usize) -> Result<State, Guard> {
        let (key, writes) = self.of_content(content);
        let arc = self.arc_of(key);
        let role = s.roles[node][arc];
        self.require_up(s, node)?;
        let is_expected = usize::from(role.view) < view || role.is(Phase::Receiving, view);
        self.require(is_expected, Guard::Expected)?;
        self.require(writes.len() >= s.data[node][key].len(), Guard::NewerCopy)?;
        let mut after = s.with_role(node, arc, Phase::Receiving, view as u8);
        after.data[node][key] = writes;
        self.write_down(&mut after, node, key);
        if after.disk[node][key] == writes || self.bug == Some(Bug::CopiesInMemory) {
            after.receipts[view] |= 1 << (content * NODES + node);
        }
        Ok(after)
    }

    /// Counts a receipt of the current handoff. Earlier ones do not count, since the receiver may have deleted their
    /// data.
    pub(super) fn count(&self, s: &State, node: usize, view: usize, content: usize) -> Result<State, Guard> {
        let (key, writes) = self.of_content(content);
        self.require_up(s, node)?;
        self.require(usize::from(s.roles[node][self.arc_of(key)].view) == view, Guard::SameHandoff)?;
        self.require(writes == s.data[node][key], Guard::CurrentCopy)?;
        let mut after = *s;
        after.counted[node] = s.counted[node].with(key);
        Ok(after)
    }

    /// Freezes the arc when little is left to copy; that is the donor's choice, so no guard requires it.
    pub(super) fn freeze(&self, s: &State, node: usize, arc: usize) -> Result<State, Guard> {
        self.require_up(s, node)?;
        Ok(s.with_role(node, arc, Phase::Frozen, s.roles[node][arc].view))
    }

    /// Transfers the arc to the receiver. The donor persists the switch before it sends it, so no crash undoes it.
    pub(super) fn switch(&self, s: &State, node: usize, arc: usize) -> Result<State, Guard> {
        self.require_up(s, node)?;
        self.require(self.keys_of(arc).all(|key| s.counted[node].contains(key)), Guard::AllCounted)?;
        let view = s.roles[node][arc].view;
        let mut after = s.with_role(node, arc, Phase::Switched, view);
        after.switches[usize::from(view)] |= 1 << (arc * NODES + s.owner(view.into(), arc));
        after.counted[node] = self.keys_of(arc).fold(s.counted[node], Few::without);
        Ok(after)
    }

    pub(super) fn install(&self, s: &State, node: usize, view: usize, arc: usize) -> Result<State, Guard> {
        let message = 1 << (arc * NODES + node);
        self.require_up(s, node)?;
        self.require(s.switches[view] & message != 0, Guard::SwitchSent)?;
        if self.bug == Some(Bug::NewOwnerForgets) {
            // The donor does not repeat a switch that was confirmed, so nothing reminds the new owner.
            self.require(s.installed[view] & message == 0, Guard::SwitchSent)?;
        }
        self.require(s.roles[node][arc].is(Phase::Receiving, view), Guard::Receiving)?;
        let mut after = s.with_role(node, arc, Phase::Serving, view as u8);
        after.installed[view] |= message;
        Ok(after)
    }

    pub(super) fn finish(&self, s: &State, node: usize, arc: usize) -> Result<State, Guard> {
        let view = s.roles[node][arc].view;
        let said = s.installed[usize::from(view)] >> (arc * NODES) & 0xF;
        self.require_up(s, node)?;
        self.require(said != 0, Guard::InstalledSaid)?;
        Ok(s.with_role(node, arc, Phase::Gone, view))
    }

    /// Aborts a handoff. The donor persists that it keeps the arc in this view before it sends the abort, so no switch
    /// can follow. Its receipts are discarded.
    pub(super) fn abort(&self, s: &State, node: usize, arc: usize) -> Result<State, Guard> {
        let view = s.roles[node][arc].view;
        self.require_up(s, node)?;
        self.require(usize::from(view) < s.latest(), Guard::Superseded)?;
        let mut after = s.with_role(node, arc, Phase::Serving, view);
        if self.bug != Some(Bug::AbortUnsaid) {
            after.aborts[usize::from(view)] |= 1 << (arc * NODES + s.owner(view.into(), arc));
        }
        if self.bug != Some(Bug::CountedOverAbort) {
            after.counted[node] = self.keys_of(arc).fold(s.counted[node], Few::without);
        }
        Ok(after)
    }

    /// Ends an aborted handoff at the receiver. The view stays in its record, so that late copies do not restart the
    /// handoff. A receiver that misses the abort moves on with the first copy of a later handoff.
    pub(super) fn give_up(&self, s: &State, node: usize, view: usize, arc: usize) -> Result<State, Guard> {
        self.require_up(s, node)?;
        self.require(s.roles[node][arc].is(Phase::Receiving, view), Guard::Receiving)?;
        self.require(s.aborts[view] >> (arc * NODES + node) & 1 == 1, Guard::AbortSent)?;
        Ok(s.with_role(node, arc, Phase::Gone, view as u8))
    }

    /// Deletes the data; the node keeps its record of the arc.
    pub(super) fn clean_up(&self, s: &State, node: usize, arc: usize) -> Result<State, Guard> {
        let role = s.roles[node][arc];
        // The bug spares only the arcs that the node serves now, and so deletes one that it is receiving.
        let is_pending = role.phase == Phase::Receiving && self.bug != Some(Bug::PendingCleaned);
        self.require_up(s, node)?;
        self.require(!role.serves() && role.phase != Phase::Frozen, Guard::NotOwned)?;
        self.require(!is_pending && role.phase != Phase::Switched, Guard::NotOnItsWay)?;
        let mut after = *s;
        for key in self.keys_of(arc) {
            after.data[node][key] = Few::NONE;
            after.disk[node][key] = Few::NONE;
        }
        if role.phase == Phase::Gone {
            after.roles[node][arc].phase = Phase::Away;
        }
        Ok(after)
    }

    /// Returns the writes that a donor copies for a key.
    #[inline]
    pub(super) fn to_copy(&self, s: &State, node: usize, key: usize) -> Few {
        if self.bug == Some(Bug::CopiesUnsynced) { s.data[node][key] } else { s.disk[node][key] }
    }
}
