//! Unpacks states for the properties and the boundary, which read Stateright's own type.

use super::parts::Parts;
use super::state::PackedState;
use super::{CheckableActor, CheckableHistory};
use stateright::actor::{ActorModelState, Network};
use std::sync::Arc;

/// The state that one thread has unpacked last. The next one is nearly always a close relative, so only the
/// differences are copied.
pub(super) struct View<A: CheckableActor, H> {
    packed: PackedState,
    whole: ActorModelState<A, H>,
    histories: Spare<H>,
    actor_states: Spare<Arc<A::State>>,
    /// The number of copies of each message in an unordered network.
    copies: Vec<u32>,
}

/// Parts that were in the view before, by their numbers. Moving one back is far cheaper than cloning a history, and
/// cheaper than changing a reference count that all threads share.
struct Spare<T>(Vec<Option<(u32, T)>>);

impl<A: CheckableActor, H: CheckableHistory> View<A, H> {
    /// Returns a view that starts with this state in both forms.
    pub(super) fn new((packed, whole): (PackedState, ActorModelState<A, H>)) -> Self {
        let mut copies = Vec::new();
        for_each_change(&mut copies, &[], packed.messages(), |_, _| {});
        Self { packed, whole, histories: Spare::new(1 << 10), actor_states: Spare::new(1 << 12), copies }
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
        for (actor, (&old, &new)) in self.packed.locals().iter().zip(state.locals()).enumerate() {
            if old != new {
                self.actor_states
                    .swap(&mut self.whole.actor_states[actor], (old, new), || &parts.locals.get(new).state);
                if parts.has_extras() {
                    parts.locals.get(new).copy_extras_to(&mut self.whole);
                }
            }
        }
        let (old, new) = (self.packed.history, state.history);
        if old != new {
            self.histories.swap(&mut self.whole.history, (old, new), || parts.histories.get(new));
        }
        self.move_network(parts, state);
        self.packed = state.clone();
    }

    fn move_network(&mut self, parts: &Parts<A, H>, state: &PackedState) {
        let envelope = |message: u32| parts.envelope(message).to_cloned_msg();
        let (old, new) = (self.packed.messages(), state.messages());
        match &mut self.whole.network {
            Network::UnorderedDuplicating(set, last) => {
                for_each_change(&mut self.copies, old, new, |message, copies| {
                    if copies > 0 {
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
                for_each_change(&mut self.copies, old, new, |message, copies| {
                    let envelope = envelope(message);
                    if copies > 0 {
                        counts.insert(envelope, copies as usize)
                    } else {
                        counts.remove(&envelope)
                    };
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
                        for &message in queue {
                            messages.push_back(parts.envelope(message).msg.clone());
                        }
                    }
                }
                old.for_each(|emptied| drop(channels.remove(&channel(&emptied[0]))));
            }
        }
    }
}

impl<T: Clone> Spare<T> {
    /// The number of slots must be a power of two.
    fn new(slots: usize) -> Self {
        Self(vec![None; slots])
    }

    /// Replaces the part with the number `old` by that with the number `new`, which `original` returns.
    #[inline]
    fn swap<'a>(&'a mut self, part: &mut T, (old, new): (u32, u32), original: impl FnOnce() -> &'a T) {
        let mask = self.0.len() - 1;
        let spare = self.0[new as usize & mask].take_if(|(number, _)| *number == new);
        let replacement = spare.map_or_else(|| original().clone(), |(_, part)| part);
        self.0[old as usize & mask] = Some((old, std::mem::replace(part, replacement)));
    }
}

/// Turns the numbers of copies from those of one list of messages into those of another, one message at a time, and
/// calls `change` with each new number. It changes few messages if both lists have the same order.
fn for_each_change(copies: &mut Vec<u32>, mut old: &[u32], new: &[u32], mut change: impl FnMut(u32, u32)) {
    let mut add = |copies: &mut [u32], message: u32, more: i32| {
        let count = &mut copies[message as usize];
        *count = count.wrapping_add_signed(more);
        change(message, *count);
    };
    for &message in new {
        if copies.len() <= message as usize {
            copies.resize(message as usize + 1, 0);
        }
        // If the message is still ahead in the old list, all that come before it there are gone.
        let ahead = if copies[message as usize] > 0 { old.iter().position(|&other| other == message) } else { None };
        let Some(place) = ahead else {
            add(copies, message, 1);
            continue;
        };
        for &gone in &old[..place] {
            add(copies, gone, -1);
        }
        old = &old[place + 1..];
    }
    for &gone in old {
        add(copies, gone, -1);
    }
}
