//! The receiver's side of a handoff. Each answer leaves after the records that it confirms.

use super::shard::Outbox;
use super::{ArcState, Bug, Entry, Handoff, Key, Message, Phase, Record, Shard, Span};
use crate::replicated::{MAX_COUNTER, StateMachine};
use proofmark_core::NodeId;
use std::collections::BTreeMap;

impl<S: StateMachine + Default> Shard<S> {
    /// The first copy begins the handoff here. Keys that are left from an earlier one are harmless: keys are never
    /// deleted, so the donor has each in the same or a later version.
    pub(super) fn handle_copy(
        &mut self,
        from: NodeId,
        handoff: Handoff,
        span: Option<Span>,
        copies: BTreeMap<Key, Entry<S>>,
        out: &mut Outbox<S>,
    ) {
        if copies.values().any(|copy| copy.version > MAX_COUNTER) {
            return;
        }
        let settings = self.settings;
        let ArcState { role, entries, .. } = self.arc(handoff.arc);
        let is_later = role.view < handoff.view && role.phase != Phase::Serving;
        let is_expected = is_later || role.is(Phase::Receiving, handoff.view);
        let mut is_overtaken =
            copies.iter().any(|(key, copy)| entries.get(key).is_some_and(|own| own.version > copy.version))
                || span.iter().flat_map(|span| span.of(entries)).any(|(key, _)| !copies.contains_key(key));
        mutate!(settings, OldCopyApplies => is_overtaken = false);
        if !is_expected || handoff.view <= role.given_up || is_overtaken {
            return;
        }
        if is_later {
            self.set_role(handoff, Phase::Receiving, out);
            self.schedule(handoff.arc, out);
        }
        let versions = copies.iter().map(|(key, copy)| (key.clone(), copy.version)).collect();
        let entries = &mut self.arc_mut(handoff.arc).entries;
        for (key, copy) in copies {
            let mut must_write = entries.get(&key).is_none_or(|own| own.version != copy.version);
            mutate!(settings, CopiesInMemory => must_write = false);
            if must_write {
                out.write(Record::Entry(handoff.arc, key.clone(), copy.clone()));
            }
            entries.insert(key, copy);
        }
        out.send(from, Message::Receipt { handoff, span, versions });
    }

    /// A repeated switch is confirmed again, even if the arc has moved on.
    pub(super) fn handle_switch(&mut self, from: NodeId, handoff: Handoff, out: &mut Outbox<S>) {
        if self.arc(handoff.arc).role.is(Phase::Receiving, handoff.view) {
            self.set_role(handoff, Phase::Serving, out);
            self.advance_all(out);
        }
        if self.arc(handoff.arc).role.view >= handoff.view {
            out.send(from, Message::Installed(handoff));
        }
    }

    /// The abort may overtake the first copy, so it is remembered.
    pub(super) fn handle_abort(&mut self, from: NodeId, handoff: Handoff, out: &mut Outbox<S>) {
        let role = &mut self.arc_mut(handoff.arc).role;
        let is_receiving = role.is(Phase::Receiving, handoff.view);
        if is_receiving || role.given_up < handoff.view {
            role.given_up = role.given_up.max(handoff.view);
            if is_receiving {
                role.phase = Phase::Gone;
            }
            out.write(Record::Role(handoff.arc, role.clone()));
            self.schedule(handoff.arc, out);
        }
        out.send(from, Message::GaveUp(handoff));
    }
}
