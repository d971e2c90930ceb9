//! A shard: its state, its inputs, and the commands that it serves.

use super::{
    ArcId, Bug, Config, Entry, Handoff, Key, Message, Outgoing, Phase, Published, Record, Role, Route, Settings,
    Ticket, TooLarge, View, records,
};
use crate::replicated::{StateMachine, size};
use proofmark_core::{Core, Effects, Input, Never, NodeId, Time, Wait};
use std::collections::BTreeMap;

/// A node that stores arcs. Its requests are the views, in order; it ignores all but the next one.
///
/// Whether a command is a [query](StateMachine::query) must not depend on the state. Queries leave no trace, so a late
/// duplicate of one could otherwise take effect as a write.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Shard<S: StateMachine> {
    pub(super) id: NodeId,
    pub(super) settings: Settings,
    /// All views, by their numbers.
    ///
    /// Invariant: there is at least one, and each has an owner for each of `arcs`.
    pub(super) views: Vec<View>,
    pub(super) arcs: Vec<ArcState<S>>,
}

/// An arc at one shard.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct ArcState<S: StateMachine> {
    /// The shard's role.
    pub role: Role,
    /// The handoff to the owner in the next view, until the switch.
    ///
    /// Invariant: there is one only in the phase `Serving`, and only if the next view names another owner.
    pub outgoing: Option<Outgoing>,
    /// The keys.
    ///
    /// Invariant: there are none in the phase `Away`.
    pub entries: BTreeMap<Key, Entry<S>>,
}

pub(super) type Outbox<'a, S> = crate::replicated::Outbox<'a, Shard<S>>;

impl<S: StateMachine + Default> Core for Shard<S> {
    type Config = Config;
    type Message = Message<S>;
    type Record = Record<S>;
    type Request = Published;
    type Reply = Never;
    /// The retry of an arc.
    type Timer = ArcId;

    fn recover(config: &Config, records: &[Record<S>]) -> (Self, Effects<Self>) {
        let mut shard = Self { id: config.id, settings: config.settings, views: Vec::new(), arcs: Vec::new() };
        let mut effects = Effects::none();
        let out = &mut Outbox::new(Time::default(), &mut effects);
        if records.is_empty() {
            out.write(Record::View(config.first.clone()));
            shard.load(&Record::View(config.first.clone()));
        }
        for record in records {
            shard.load(record);
        }
        for arc in shard.arc_ids() {
            mutate!(shard.settings, OldOwnerReturns => shard.reclaim(arc));
            shard.schedule(arc, out);
        }
        shard.advance_all(out);
        if cfg!(debug_assertions) && shard.settings.planted.is_none() {
            shard.check_invariants(None);
        }
        (shard, effects)
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        let out = &mut Outbox::new(now, &mut effects);
        let is_checked = cfg!(debug_assertions) && self.settings.planted.is_none();
        let named = if is_checked { self.named_arc(&input) } else { None };
        match input {
            Input::Receive { from, message } => self.receive(from, message, out),
            Input::Request(Published { number, view }) => {
                if number == self.newest() + 1 && view.owners().len() == self.arcs.len() {
                    out.write(Record::View(view.clone()));
                    self.views.push(view);
                    self.advance_all(out);
                }
            }
            Input::Fired(arc) if usize::from(arc) < self.arcs.len() => self.retry(arc, out),
            Input::Fired(_) => {}
        }
        if is_checked {
            self.check_invariants(named);
        }
        effects
    }

    fn compact(records: &mut Vec<Record<S>>) {
        records::compact(records);
    }
}

impl<S: StateMachine + Default> Shard<S> {
    /// Returns the views that it knows, by their numbers.
    pub fn views(&self) -> &[View] {
        &self.views
    }

    /// Returns the number of the newest view that it knows.
    pub fn newest(&self) -> u64 {
        self.views.len() as u64 - 1
    }

    /// Returns all arcs of the cluster, as this shard has them.
    pub fn arcs(&self) -> &[ArcState<S>] {
        &self.arcs
    }

    /// Returns whether it serves exactly the arcs of its newest view, and has no other keys. Aborts need not be
    /// confirmed: their receivers may never return.
    pub fn is_settled(&self) -> bool {
        let newest = self.newest();
        self.arc_ids().zip(&self.arcs).all(|(arc, state)| {
            let owns = self.owner(Handoff { arc, view: newest }) == self.id;
            if owns { state.role.is(Phase::Serving, newest) } else { state.role.phase == Phase::Away }
        })
    }

    /// Returns records that can replace all that it has written.
    pub fn checkpoint(&self) -> Vec<Record<S>> {
        let mut records: Vec<_> = self.views.iter().cloned().map(Record::View).collect();
        for (arc, state) in self.arc_ids().zip(&self.arcs) {
            records.push(Record::Role(arc, state.role.clone()));
            records.extend(state.entries.iter().map(|(key, entry)| Record::Entry(arc, key.clone(), entry.clone())));
        }
        records
    }

    fn load(&mut self, record: &Record<S>) {
        match record {
            Record::View(view) => {
                if self.views.is_empty() {
                    let phase = |&owner| if owner == self.id { Phase::Serving } else { Phase::Away };
                    let roles = view.owners().iter().map(|owner| Role { phase: phase(owner), ..Role::default() });
                    self.arcs = roles.map(|role| ArcState { role, ..ArcState::default() }).collect();
                }
                self.views.push(view.clone());
            }
            Record::Role(arc, role) => {
                self.arc_mut(*arc).role = role.clone();
                if role.phase == Phase::Away {
                    self.arc_mut(*arc).entries.clear();
                }
            }
            Record::Entry(arc, key, entry) => drop(self.arc_mut(*arc).entries.insert(key.clone(), entry.clone())),
        }
    }

    /// A message about a view that the shard does not know yet is dropped. Its sender repeats it.
    fn receive(&mut self, from: NodeId, message: Message<S>, out: &mut Outbox<S>) {
        let arcs = self.arcs.len();
        let newest = self.newest();
        let knows = |handoff: Handoff| usize::from(handoff.arc) < arcs && handoff.view <= newest;
        match message {
            Message::Request { key, ticket, view, command } => self.serve(from, key, ticket, view, &command, out),
            Message::Copy { handoff, span, entries } if knows(handoff) => {
                self.handle_copy(from, handoff, span, entries, out);
            }
            Message::Receipt { handoff, span, versions } if knows(handoff) => {
                self.handle_receipt(handoff, span, &versions, out);
            }
            Message::Switch(handoff) if knows(handoff) => self.handle_switch(from, handoff, out),
            Message::Installed(handoff) if knows(handoff) => self.handle_installed(handoff, out),
            // An abort needs a view after its own.
            Message::Abort(handoff) if knows(handoff) && handoff.view < newest => self.handle_abort(from, handoff, out),
            Message::GaveUp(handoff) if knows(handoff) => self.handle_gave_up(handoff, out),
            _ => {}
        }
    }

    /// Executes a command if the shard serves its arc in the view that the router names.
    fn serve(&mut self, from: NodeId, key: Key, ticket: Ticket, view: u64, command: &S::Command, out: &mut Outbox<S>) {
        let arc = self.views[0].arc_of(&key);
        let ArcState { role, outgoing, entries } = self.arc(arc);
        let mut is_frozen = outgoing.as_ref().is_some_and(Outgoing::is_frozen);
        mutate!(self.settings, WritesWhileFrozen => is_frozen = false);
        let mut is_same_view = role.view == view;
        mutate!(self.settings, ViewIgnored => is_same_view = true);
        let serves = role.phase == Phase::Serving && !is_frozen && is_same_view;
        let mut reads = serves;
        mutate!(self.settings, OldOwnerReads => reads |= matches!(role.phase, Phase::Switched | Phase::Gone));
        let blank = Entry { version: 0, state: S::default(), last_writes: BTreeMap::new() };
        let entry = entries.get(&key).unwrap_or(&blank);
        let result = if reads && let Some(output) = entry.state.query(command) {
            if size(&output) <= self.settings.entry_bytes { Ok(output) } else { Err(TooLarge) }
        } else if !serves {
            return out.send(from, Message::Refused { key, route: self.later_route(arc, view) });
        } else {
            let mut last_write = entry.last_writes.get(&from);
            mutate!(self.settings, RepeatsApply => last_write = None);
            match last_write {
                // The router has moved on.
                Some((last, _)) if *last > ticket => return,
                Some((last, result)) if *last == ticket => result.clone(),
                _ => {
                    let entry = self.applied(&key, entry, (from, ticket), command);
                    let result = entry.last_writes[&from].1.clone();
                    self.write(arc, key.clone(), entry, out);
                    result
                }
            }
        };
        out.send(from, Message::Answer { key, ticket, result });
    }

    /// Returns an entry after a write. A refusal is remembered too, or a duplicate could succeed later.
    fn applied(&self, key: &Key, old: &Entry<S>, (from, ticket): (NodeId, Ticket), command: &S::Command) -> Entry<S> {
        let mut entry = Entry { version: old.version + 1, ..old.clone() };
        let output = entry.state.apply(command);
        entry.last_writes.insert(from, (ticket, Ok(output)));
        if size(&(key, &entry)) > self.settings.entry_bytes {
            entry.state.clone_from(&old.state);
            entry.last_writes.insert(from, (ticket, Err(TooLarge)));
        }
        entry
    }

    fn write(&mut self, arc: ArcId, key: Key, entry: Entry<S>, out: &mut Outbox<S>) {
        out.write(Record::Entry(arc, key.clone(), entry.clone()));
        self.mark_dirty(arc, &key);
        self.arc_mut(arc).entries.insert(key, entry);
    }

    /// Tells the arc's handoff, if there is one, that a key must be copied again.
    fn mark_dirty(&mut self, arc: ArcId, key: &Key) {
        mutate!(self.settings, WritesUnlogged => return);
        if let Some(outgoing) = &mut self.arc_mut(arc).outgoing {
            outgoing.note_write(key);
        }
    }

    /// Returns the latest view that the arc is known to have reached, if it is after `view`. The newest view would be a
    /// worse hint: while the arc is copied, only its old owner serves it.
    fn later_route(&self, arc: ArcId, view: u64) -> Option<Route> {
        let role = &self.arc(arc).role;
        let reached = role.view - u64::from(role.phase == Phase::Receiving);
        let after_abort = if role.given_up > 0 { role.given_up + 1 } else { 0 };
        let later = Some(reached.max(after_abort).min(self.newest())).filter(|&later| later > view)?;
        Some(Route { view: later, owner: self.owner(Handoff { arc, view: later }) })
    }

    /// Repeats what has had no answer, and deletes what was given away.
    fn retry(&mut self, arc: ArcId, out: &mut Outbox<S>) {
        let Role { mut phase, view, .. } = self.arc(arc).role;
        let handoff = Handoff { arc, view };
        mutate!(self.settings, SwitchNotRepeated if phase == Phase::Switched => phase = Phase::Away);
        mutate!(self.settings, NeverCleansUp if phase == Phase::Gone => phase = Phase::Away);
        mutate!(self.settings, CleansIncoming if phase == Phase::Receiving => self.arc_mut(arc).entries.clear());
        match phase {
            Phase::Serving => self.retry_copy(arc, out),
            Phase::Switched => out.send(self.owner(handoff), Message::Switch(handoff)),
            Phase::Gone => {
                self.arc_mut(arc).entries.clear();
                self.set_role(handoff, Phase::Away, out);
            }
            _ => {}
        }
        for &view in &self.arc(arc).role.aborts {
            out.send(self.owner(Handoff { arc, view }), Message::Abort(Handoff { arc, view }));
        }
        self.schedule(arc, out);
    }

    /// Arms the retry of an arc if it has unfinished work, and disarms it otherwise. An abort is repeated less often,
    /// since its receiver seemed to be down.
    pub(super) fn schedule(&self, arc: ArcId, out: &mut Outbox<S>) {
        let ArcState { role, outgoing, .. } = self.arc(arc);
        let settings = self.settings;
        if outgoing.is_some() || matches!(role.phase, Phase::Switched | Phase::Gone) {
            out.arm(arc, Wait::of(settings.retry));
        } else if !role.aborts.is_empty() {
            out.arm(arc, Wait::of(settings.retry.saturating_mul(settings.patience.max(1))));
        } else {
            mutate!(settings, CleansIncoming => return);
            out.disarm(arc);
        }
    }

    /// Changes the role for an arc, and writes it.
    pub(super) fn set_role(&mut self, Handoff { arc, view }: Handoff, phase: Phase, out: &mut Outbox<S>) {
        let role = &mut self.arc_mut(arc).role;
        let old = role.phase;
        (role.phase, role.view) = (phase, view);
        let role = role.clone();
        mutate!(self.settings, InstallInMemory if (old, phase) == (Phase::Receiving, Phase::Serving) => return);
        mutate!(self.settings, SwitchInMemory if phase == Phase::Switched => return);
        mutate!(self.settings, AbortInMemory if Self::serves_after_abort(old, &role) => return);
        out.write(Record::Role(arc, role));
    }

    /// Returns the receiver of a handoff.
    pub(super) fn owner(&self, Handoff { arc, view }: Handoff) -> NodeId {
        self.views[view as usize].owner(arc)
    }

    pub(super) fn arc_ids(&self) -> impl Iterator<Item = ArcId> + use<S> {
        0..self.arcs.len() as ArcId
    }

    pub(super) fn arc(&self, arc: ArcId) -> &ArcState<S> {
        &self.arcs[usize::from(arc)]
    }

    pub(super) fn arc_mut(&mut self, arc: ArcId) -> &mut ArcState<S> {
        &mut self.arcs[usize::from(arc)]
    }
}

/// Code that only planted bugs call.
impl<S: StateMachine + Default> Shard<S> {
    /// Serves an arc again that was handed to a shard with a greater identifier.
    fn reclaim(&mut self, arc: ArcId) {
        let role = &self.arc(arc).role;
        if role.phase == Phase::Gone && self.id < self.owner(Handoff { arc, view: role.view }) {
            self.arc_mut(arc).role.phase = Phase::Serving;
        }
    }

    fn serves_after_abort(old: Phase, role: &Role) -> bool {
        old != Phase::Receiving && role.phase == Phase::Serving && !role.aborts.is_empty()
    }
}
