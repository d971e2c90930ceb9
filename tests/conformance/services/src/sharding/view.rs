//! Nodes and messages as parts of the model's state.

use super::Sharding;
use super::member::{Command, List, Member, Message, Part, Record, Request};
use proofmark_conform::cluster::Envelope;
use proofmark_conform::steps::{Node, Protocol};
use proofmark_core::NodeId;
use proofmark_impl::sharding::{self, Handoff, Key, Phase, Published, Route, Shard, Span, View};
use proofmark_model_parts::Few;
use proofmark_models::sharding::{self as model, KEYS, NODES, Role, State};
use std::collections::BTreeMap;

impl Sharding {
    pub(super) fn set_node(&self, state: &mut State, id: NodeId, node: &Node<Member>) {
        if id.0 < self.layout.shards {
            self.set_disk(state, id.index(), node.disk());
            state.down =
                if node.core().is_some() { state.down.without(id.index()) } else { state.down.with(id.index()) };
        }
        match node.core().map(|member| &member.part) {
            Some(Part::Shard(shard)) => self.set_shard(state, id.index(), shard),
            Some(Part::Router(router, _)) => {
                for (number, view) in (0..).zip(router.views().iter().cloned()) {
                    publish(state, &Published { number, view });
                }
                for (arc, route) in router.routes().iter().enumerate() {
                    state.routers[arc] = route.view as u8;
                    publish_route(state, arc, *route);
                }
            }
            Some(Part::Directory(views)) => views.after(0).for_each(|view| publish(state, &view)),
            None => {}
        }
        if node.core().is_none() {
            for record in node.disk() {
                if let Record::Taken(Request::Publish(view)) = record {
                    publish(state, view);
                }
            }
        }
    }

    /// Sets a shard as it would recover from its records.
    fn set_disk(&self, state: &mut State, node: usize, records: &[Record]) {
        let first = |arc| Role::new(if arc == node { model::Phase::Serving } else { model::Phase::Away }, 0);
        (0..self.layout.arcs).for_each(|arc| state.roles[node][arc] = first(arc));
        (state.disk[node], state.counted[node]) = Default::default();
        let mut number = 0;
        for record in records {
            match record {
                Record::Shard(sharding::Record::View(view)) => {
                    publish(state, &Published { number, view: view.clone() });
                    number += 1;
                }
                Record::Shard(sharding::Record::Role(arc, role)) => set_role(state, node, (*arc).into(), role),
                Record::Shard(sharding::Record::Entry(_, key, entry)) => {
                    state.disk[node][self.number_of(key)] = writes(&entry.state);
                }
                _ => {}
            }
        }
        state.data[node] = state.disk[node];
    }

    fn set_shard(&self, state: &mut State, node: usize, shard: &Shard<List>) {
        state.data[node] = [Few::NONE; KEYS];
        for (arc, held) in shard.arcs().iter().enumerate() {
            set_role(state, node, arc, &held.role);
            for (key, entry) in &held.entries {
                state.data[node][self.number_of(key)] = writes(&entry.state);
            }
            if let Some(outgoing) = &held.outgoing {
                let phase = if outgoing.is_frozen() { model::Phase::Frozen } else { model::Phase::Handing };
                state.roles[node][arc] = Role::new(phase, held.role.view as u8 + 1);
                let copied = self.keys_of(arc).filter(|&key| outgoing.is_copied(&self.layout.keys[key]));
                state.counted[node] = state.counted[node].union(copied.collect());
            }
        }
    }

    pub(super) fn add_message(&self, state: &mut State, Envelope { from, to, message }: &Envelope<Message>) {
        let message = match message {
            Message::Views(views) => return views.iter().for_each(|view| publish(state, view)),
            Message::Data(message) => message,
        };
        match message {
            sharding::Message::Request { view, command: Command::Write(write), .. } => {
                state.requests[*view as usize] |= 1 << (usize::from(*write) * NODES + to.index());
            }
            sharding::Message::Answer { result: Ok((Command::Write(write), _)), .. } => {
                state.acknowledged = state.acknowledged.with((*write).into());
            }
            sharding::Message::Refused { key, route: Some(route) } => {
                publish_route(state, self.number_of(key) % self.layout.arcs, *route);
            }
            sharding::Message::Copy { handoff, .. } => {
                for (_, content) in self.copied(message) {
                    state.copies[handoff.view as usize] |= 1 << (content * NODES + to.index());
                }
            }
            sharding::Message::Receipt { handoff, .. } => {
                for (_, content) in self.confirmed(state, *from, *to, message) {
                    state.receipts[handoff.view as usize] |= 1 << (content * NODES + from.index());
                }
            }
            sharding::Message::Switch(handoff) => state.switches[handoff.view as usize] |= bit(*handoff, *to),
            sharding::Message::Installed(handoff) => state.installed[handoff.view as usize] |= bit(*handoff, *from),
            sharding::Message::Abort(handoff) => state.aborts[handoff.view as usize] |= bit(*handoff, *to),
            _ => {}
        }
    }

    /// Makes the sender's disk have as many writes as its receipt claims, so that a false claim is a difference.
    pub(super) fn add_claimed_versions(&self, state: &mut State, sent: &Envelope<Message>) {
        let Message::Data(sharding::Message::Receipt { handoff, span, versions }) = &sent.message else { return };
        for key in self.covered(*handoff, span.as_ref(), versions) {
            let claimed = versions.get(&self.layout.keys[key]).map_or(0, |&version| version as usize);
            let disk = &mut state.disk[sent.from.index()][key];
            if disk.len() != claimed {
                *disk = Few::below(claimed.min(model::WRITES + 1));
            }
        }
    }

    /// Returns the keys of a copy, each with the number of its content.
    pub(super) fn copied(&self, message: &sharding::Message<List>) -> Vec<(usize, usize)> {
        let sharding::Message::Copy { handoff, span, entries } = message else { return Vec::new() };
        let content = |key: usize| entries.get(&self.layout.keys[key]).map_or(Few::NONE, |entry| writes(&entry.state));
        self.covered(*handoff, span.as_ref(), entries)
            .map(|key| (key, self.model().content(key, content(key))))
            .collect()
    }

    /// Returns the keys of a receipt, each with the number of its content.
    ///
    /// A receipt has only versions. A key's writes only grow, so two copies of one version are equal. It therefore has
    /// the content of the node that takes this step, if their versions agree. Otherwise the key is left out.
    pub(super) fn confirmed(
        &self,
        state: &State,
        from: NodeId,
        to: NodeId,
        message: &sharding::Message<List>,
    ) -> Vec<(usize, usize)> {
        let sharding::Message::Receipt { handoff, span, versions } = message else { return Vec::new() };
        let content = |key: usize| {
            let version = versions.get(&self.layout.keys[key]).copied().unwrap_or_default();
            let mut held = [from, to].into_iter().map(|node| state.data[node.index()][key]);
            held.find(|writes| writes.len() as u64 == version).map(|writes| (key, self.model().content(key, writes)))
        };
        self.covered(*handoff, span.as_ref(), versions).filter_map(content).collect()
    }

    pub(super) fn covered<V>(
        &self,
        handoff: Handoff,
        span: Option<&Span>,
        named: &BTreeMap<Key, V>,
    ) -> impl Iterator<Item = usize> {
        self.keys_of(handoff.arc.into()).filter(move |&number| {
            let key = &self.layout.keys[number];
            named.contains_key(key) || span.is_some_and(|span| span.contains(key))
        })
    }

    pub(super) fn keys_of(&self, arc: usize) -> impl Iterator<Item = usize> + use<> {
        (arc..self.layout.keys.len()).step_by(self.layout.arcs)
    }

    pub(super) fn number_of(&self, key: &Key) -> usize {
        self.layout.keys.iter().position(|other| other == key).expect("clients use only the keys of the layout")
    }
}

/// After a switch, a receiver leaves the handoff only by installing the arc. So if it has left, it has sent its
/// confirmation.
pub(super) fn add_earlier_install(state: &mut State, received: &Envelope<Message>) {
    if let Message::Data(sharding::Message::Switch(handoff)) = received.message {
        let (role, view) = (state.roles[received.to.index()][usize::from(handoff.arc)], handoff.view as usize);
        if usize::from(role.view) >= view && !role.is(model::Phase::Receiving, view) {
            state.installed[view] |= bit(handoff, received.to);
        }
    }
}

/// Messages stay in the model's set, so the switch and the aborts that a shard still repeats count as sent.
fn set_role(state: &mut State, node: usize, arc: usize, role: &sharding::Role) {
    let phase = match role.phase {
        Phase::Away => model::Phase::Away,
        Phase::Receiving => model::Phase::Receiving,
        Phase::Serving => model::Phase::Serving,
        Phase::Switched => model::Phase::Switched,
        Phase::Gone => model::Phase::Gone,
    };
    state.roles[node][arc] = Role::new(phase, role.view as u8);
    let to_receiver = |state: &State, view: u64| 1 << (arc * NODES + state.owner(view as usize, arc));
    if role.phase == Phase::Switched {
        state.switches[role.view as usize] |= to_receiver(state, role.view);
    }
    for &view in &role.aborts {
        state.aborts[view as usize] |= to_receiver(state, view);
    }
}

fn publish(state: &mut State, Published { number, view }: &Published) {
    state.published[*number as usize] = 1 << map_of(view);
}

/// Sets one owner in a view. The others stay as they are, or are shard 0 if the view was unknown.
fn publish_route(state: &mut State, arc: usize, Route { view, owner }: Route) {
    let map = state.published[view as usize].max(1).ilog2() as usize;
    state.published[view as usize] = 1 << (map & !(3 << (2 * arc)) | owner.index() << (2 * arc));
}

/// Returns a view as the model numbers it, with two bits for the owner of each arc.
pub(super) fn map_of(view: &View) -> usize {
    view.owners().iter().enumerate().map(|(arc, owner)| owner.index() << (2 * arc)).sum()
}

fn bit(handoff: Handoff, node: NodeId) -> u8 {
    1 << (usize::from(handoff.arc) * NODES + node.index())
}

fn writes(list: &List) -> Few {
    list.0.iter().map(|&write| usize::from(write)).collect()
}
