//! The donor's side of a handoff.
//!
//! The donor goes through the keys in order, one batch at a time, while it takes writes. At the last key it freezes:
//! it refuses commands, copies the keys that were written meanwhile, and switches.

use super::shard::Outbox;
use super::{ArcId, ArcState, Bug, Entry, Handoff, Key, Message, Phase, Record, Shard, Span};
use crate::replicated::{StateMachine, size};
use proofmark_core::NodeId;
use std::collections::{BTreeMap, BTreeSet};

/// The progress of a handoff at its donor.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Outgoing {
    /// The first key that no receipt has covered yet. `None` when all are covered.
    cursor: Option<Key>,
    /// The keys that were written after they were copied.
    ///
    /// Invariant: they are before the cursor.
    dirty: BTreeSet<Key>,
    /// The number of retries since the last receipt.
    retries: u32,
}

impl Outgoing {
    /// Returns whether the donor refuses commands.
    pub fn is_frozen(&self) -> bool {
        self.cursor.is_none()
    }

    /// Returns whether the receiver is known to have the current version of a key.
    pub fn is_copied(&self, key: &Key) -> bool {
        self.has_passed(key) && !self.dirty.contains(key)
    }

    fn has_passed(&self, key: &Key) -> bool {
        self.cursor.as_ref().is_none_or(|cursor| key < cursor)
    }

    pub(super) fn note_write(&mut self, key: &Key) {
        if self.has_passed(key) {
            self.dirty.insert(key.clone());
        }
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.dirty.last().is_none_or(|key| self.has_passed(key)), "a key is dirty before it was copied");
    }
}

impl<S: StateMachine + Default> Shard<S> {
    /// Takes each arc that it serves through the views in which it stays here, and begins the handoffs that have room.
    pub(super) fn advance_all(&mut self, out: &mut Outbox<S>) {
        self.advance_after_abort(None, out);
    }

    /// A receiver that seems to be down gets only one retry's time, so the arcs that wait for it move on quickly.
    fn advance_after_abort(&mut self, silent: Option<NodeId>, out: &mut Outbox<S>) {
        let mut running = BTreeMap::<NodeId, usize>::new();
        for handoff in self.arc_ids().filter_map(|arc| self.outgoing(arc)) {
            *running.entry(self.owner(handoff)).or_default() += 1;
        }
        for arc in self.arc_ids() {
            let ArcState { role, outgoing: None, .. } = self.arc(arc) else { continue };
            if role.phase != Phase::Serving || role.view == self.newest() {
                continue;
            }
            let mut later = (role.view + 1..=self.newest()).map(|view| Handoff { arc, view });
            let next = later.find(|&handoff| self.owner(handoff) != self.id);
            let stays_until = next.map_or(self.newest(), |handoff| handoff.view - 1);
            if stays_until > role.view {
                self.set_role(Handoff { arc, view: stays_until }, Phase::Serving, out);
            }
            let Some(receiver) = next.map(|handoff| self.owner(handoff)) else { continue };
            let count = running.entry(receiver).or_default();
            if *count < self.settings.handoffs.get() {
                *count += 1;
                let retries = if silent == Some(receiver) { self.settings.patience } else { 0 };
                self.arc_mut(arc).outgoing = Some(Outgoing { cursor: Some(Key::new()), dirty: [].into(), retries });
                self.send_copy(arc, out);
            }
        }
    }

    fn outgoing(&self, arc: ArcId) -> Option<Handoff> {
        let state = self.arc(arc);
        state.outgoing.as_ref().map(|_| Handoff { arc, view: state.role.view + 1 })
    }

    /// Dirty keys have a share of their own, so that busy keys cannot stop the cursor.
    fn send_copy(&self, arc: ArcId, out: &mut Outbox<S>) {
        let state = self.arc(arc);
        let (Some(handoff), Some(Outgoing { cursor, dirty, .. })) = (self.outgoing(arc), &state.outgoing) else {
            return;
        };
        let mut entries = BTreeMap::new();
        self.add_to_copy(&mut entries, dirty.iter().filter_map(|key| state.entries.get_key_value(key)));
        let span = cursor.clone().map(|start| {
            let end = self.add_to_copy(&mut entries, state.entries.range::<Key, _>(&start..));
            Span { start, end }
        });
        out.send(self.owner(handoff), Message::Copy { handoff, span, entries });
        self.schedule(arc, out);
    }

    /// Adds keys to a copy up to the limits, and returns the first one that is left.
    fn add_to_copy<'a>(
        &self,
        copy: &mut BTreeMap<Key, Entry<S>>,
        entries: impl Iterator<Item = (&'a Key, &'a Entry<S>)>,
    ) -> Option<Key> {
        let mut bytes = 0;
        for (count, (key, entry)) in entries.enumerate() {
            if count == self.settings.batch_keys.get() || bytes > self.settings.batch_bytes {
                return Some(key.clone());
            }
            bytes += size(&(key, entry));
            copy.insert(key.clone(), entry.clone());
        }
        None
    }

    /// Only a receipt that brings progress causes the next copy, so duplicates do not multiply.
    pub(super) fn handle_receipt(
        &mut self,
        handoff: Handoff,
        span: Option<Span>,
        versions: &BTreeMap<Key, u64>,
        out: &mut Outbox<S>,
    ) {
        let is_current = self.outgoing(handoff.arc) == Some(handoff);
        let settings = self.settings;
        let ArcState { outgoing, entries, .. } = self.arc_mut(handoff.arc);
        let Some(outgoing) = outgoing.as_mut().filter(|_| is_current) else { return };
        let is_copied = |key: &Key| {
            let mut is_copied = versions.get(key).copied() == entries.get(key).map(|entry| entry.version);
            mutate!(settings, StaleReceiptCounts => is_copied = true);
            is_copied
        };
        let cleaned = versions.keys().filter(|key| is_copied(key) && outgoing.dirty.remove(*key)).count();
        // No copy has an empty range, which could move the cursor back.
        let is_next = |span: &Span| outgoing.cursor.as_ref() == Some(&span.start) && span.contains(&span.start);
        match span.filter(is_next) {
            Some(span) => {
                outgoing.dirty.extend(span.of(entries).map(|(key, _)| key).filter(|key| !is_copied(key)).cloned());
                outgoing.cursor = span.end;
            }
            None if cleaned == 0 => return,
            None => {}
        }
        outgoing.retries = 0;
        if outgoing.is_frozen() && outgoing.dirty.is_empty() {
            self.switch(handoff, out);
        } else {
            self.send_copy(handoff.arc, out);
        }
    }

    /// From here on the arc is the receiver's, whichever side crashes.
    fn switch(&mut self, handoff: Handoff, out: &mut Outbox<S>) {
        self.arc_mut(handoff.arc).outgoing = None;
        self.set_role(handoff, Phase::Switched, out);
        out.send(self.owner(handoff), Message::Switch(handoff));
        self.schedule(handoff.arc, out);
        self.advance_all(out);
    }

    pub(super) fn handle_installed(&mut self, handoff: Handoff, out: &mut Outbox<S>) {
        if self.arc(handoff.arc).role.is(Phase::Switched, handoff.view) {
            self.set_role(handoff, Phase::Gone, out);
        }
    }

    /// Repeats a copy, or aborts the handoff if its receiver seems to be down and a later view tells what to do
    /// instead.
    pub(super) fn retry_copy(&mut self, arc: ArcId, out: &mut Outbox<S>) {
        let Some(handoff) = self.outgoing(arc) else { return };
        let newest = self.newest();
        let settings = self.settings;
        let ArcState { role, outgoing: slot, .. } = self.arc_mut(arc);
        let Some(outgoing) = slot else { return };
        let mut keeps_trying = outgoing.retries < settings.patience || handoff.view == newest;
        mutate!(settings, FrozenForGood if outgoing.is_frozen() => keeps_trying = true);
        if keeps_trying {
            outgoing.retries = settings.patience.min(outgoing.retries + 1);
            return self.send_copy(arc, out);
        }
        *slot = None;
        role.aborts.insert(handoff.view);
        mutate!(settings, AbortUnsaid => role.aborts.remove(&handoff.view));
        self.set_role(handoff, Phase::Serving, out);
        self.advance_after_abort(Some(self.owner(handoff)), out);
    }

    pub(super) fn handle_gave_up(&mut self, Handoff { arc, view }: Handoff, out: &mut Outbox<S>) {
        let role = &mut self.arc_mut(arc).role;
        if role.aborts.remove(&view) {
            out.write(Record::Role(arc, role.clone()));
            self.schedule(arc, out);
        }
    }
}
