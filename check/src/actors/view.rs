//! Unpacks states for the properties and the boundary, which read Stateright's own type.

use super::parts::Parts;
use super::state::PackedState;
use super::{CheckableActor, CheckableHistory};
use stateright::actor::{ActorModelState, Network};
use std::collections::hash_map::Entry;

/// The state that one thread has unpacked last. The next one is nearly always a close relative, so only the
/// differences are copied.
pub(super) struct View<A: CheckableActor, H> {
    packed: PackedState,
    whole: ActorModelState<A, H>,
    /// Histories that were in the view before, by their numbers. Swapping one in is far cheaper than cloning it.
    spare: Vec<Option<(u32, H)>>,
    /// For each message, the copies that are to be added to the network. All are zero between two calls.
    surplus: Vec<isize>,
}

impl<A: CheckableActor, H: CheckableHistory> View<A, H> {
    /// Returns a view that starts with this state in both forms.
    pub(super) fn new((packed, whole): (PackedState, ActorModelState<A, H>)) -> Self {
        Self { packed, whole, spare: vec![None; SPARE_HISTORIES], surplus: Vec::new() }
    }

    /// Returns a state in Stateright's form.
    #[inline]
    pub(super) fn unpack(&mut self, parts: &Parts<A, H>, state: &PackedState) -> &ActorModelState<A, H> {
        if self.packed != *state {
            self.move_to(parts, state);
        }
        &self.whole
    }

    fn move_to(&mut self, parts: &Parts<A, H>, state: &PackedState) {
        for (&old, &new) in self.packed.locals().iter().zip(state.locals()) {
            if old != new {
                parts.locals.get(new).copy_to(&mut self.whole);
            }
        }
        if self.packed.history != state.history {
            let slot = |history: u32| history as usize % SPARE_HISTORIES;
            let spare = self.spare[slot(state.history)].take_if(|(number, _)| *number == state.history);
            let new = spare.map_or_else(|| parts.histories.get(state.history).clone(), |(_, history)| history);
            let old = std::mem::replace(&mut self.whole.history, new);
            self.spare[slot(self.packed.history)] = Some((self.packed.history, old));
        }
        self.move_network(parts, state);
        self.packed.assign(state);
    }

    fn move_network(&mut self, parts: &Parts<A, H>, state: &PackedState) {
        let envelope = |message: u32| parts.envelope(message).to_cloned_msg();
        let (old, new) = differing(self.packed.messages(), state.messages());
        match &mut self.whole.network {
            Network::UnorderedDuplicating(set, last) => {
                for_each_change(&mut self.surplus, old, new, |message, surplus| {
                    if surplus > 0 {
                        set.insert(envelope(message))
                    } else {
                        set.remove(&envelope(message))
                    };
                });
                if self.packed.last != state.last {
                    *last = state.last.map(envelope);
                }
            }
            Network::UnorderedNonDuplicating(counts) => {
                for_each_change(&mut self.surplus, old, new, |message, surplus| {
                    match counts.entry(envelope(message)) {
                        Entry::Vacant(entry) => drop(entry.insert(surplus.unsigned_abs())),
                        Entry::Occupied(mut entry) => match entry.get().wrapping_add_signed(surplus) {
                            0 => drop(entry.remove()),
                            count => drop(entry.insert(count)),
                        },
                    }
                });
            }
            Network::Ordered(channels) => {
                let channel = |message: &u32| parts.events.get(*message).channel;
                let queues = |state| PackedState::messages(state).chunk_by(|one, other| channel(one) == channel(other));
                let mut old = queues(&self.packed).peekable();
                for queue in queues(state) {
                    let key = channel(&queue[0]);
                    while let Some(emptied) = old.next_if(|old| channel(&old[0]) < key) {
                        channels.remove(&channel(&emptied[0]));
                    }
                    if old.next_if(|old| channel(&old[0]) == key) != Some(queue) {
                        let messages = channels.entry(key).or_default();
                        messages.clear();
                        messages.extend(queue.iter().map(|&message| parts.envelope(message).msg.clone()));
                    }
                }
                old.for_each(|emptied| drop(channels.remove(&channel(&emptied[0]))));
            }
        }
    }
}

/// Returns two lists without the beginning and the end that they have in common.
fn differing<'a>(old: &'a [u32], new: &'a [u32]) -> (&'a [u32], &'a [u32]) {
    let start = old.iter().zip(new).take_while(|(old, new)| old == new).count();
    let (old, new) = (&old[start..], &new[start..]);
    let end = old.iter().rev().zip(new.iter().rev()).take_while(|(old, new)| old == new).count();
    (&old[..old.len() - end], &new[..new.len() - end])
}

/// Calls `change` for each message of which `new` has more or fewer copies than `old`, with the difference.
fn for_each_change(surplus: &mut Vec<isize>, old: &[u32], new: &[u32], mut change: impl FnMut(u32, isize)) {
    for (messages, sign) in [(old, -1), (new, 1)] {
        for &message in messages {
            if surplus.len() <= message as usize {
                surplus.resize(message as usize + 1, 0);
            }
            surplus[message as usize] += sign;
        }
    }
    for &message in old.iter().chain(new) {
        match std::mem::take(&mut surplus[message as usize]) {
            0 => {}
            copies => change(message, copies),
        }
    }
}

const SPARE_HISTORIES: usize = 1024;
