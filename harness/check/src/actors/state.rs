//! A state of an actor model as a list of numbers.

use super::digest::Digest;
use super::local::Local;
use super::parts::Parts;
use super::{CheckableActor, CheckableHistory, order};
use smallvec::SmallVec;
use stateright::actor::{ActorModelState, Envelope, Network};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};

/// A state whose parts are in [`Parts`].
#[derive(PartialEq)]
pub(super) struct PackedState {
    /// The sum of the digests of all parts.
    pub(super) digest: Digest,
    pub(super) history: u32,
    /// The message that a duplicating network has delivered last.
    pub(super) last: Option<u32>,
    /// The local state of each actor, followed by the messages in the order of the model's actions. An ordered network
    /// has them by channel, and in each channel by age.
    ///
    /// They are inline if they are few, since a level waits too long to stay in the cache and is then read in sequence.
    numbers: SmallVec<u32, 24>,
    actors: u32,
}

/// The kinds of Stateright's networks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NetworkKind {
    Duplicating,
    NonDuplicating,
    Ordered,
}

/// Changes the messages of a state, and keeps their order and the digest right.
pub(super) struct Messages<'a, A: CheckableActor, H> {
    pub(super) state: &'a mut PackedState,
    pub(super) parts: &'a Parts<A, H>,
    pub(super) kind: NetworkKind,
}

impl PackedState {
    /// Packs a state.
    pub(super) fn of<A: CheckableActor, H: CheckableHistory>(
        parts: &Parts<A, H>,
        whole: &ActorModelState<A, H>,
    ) -> Self {
        let history = parts.histories.intern(whole.history.clone());
        let actors = whole.actor_states.len();
        let numbers: SmallVec<_, _> = (0..actors).map(|actor| parts.local(Local::of(whole, actor))).collect();
        let digest =
            numbers.iter().fold(parts.histories.digest(history), |sum, &local| sum + parts.locals.digest(local));
        let mut state = Self { digest, history, last: None, numbers, actors: actors as u32 };
        let mut messages = Messages { state: &mut state, parts, kind: NetworkKind::of(&whole.network) };
        match &whole.network {
            Network::UnorderedDuplicating(set, last) => {
                for envelope in set {
                    messages.send(parts.message(envelope.clone()));
                }
                if let Some(envelope) = last {
                    messages.remember(parts.message(envelope.clone()));
                }
            }
            Network::UnorderedNonDuplicating(counts) => {
                for (envelope, &count) in counts {
                    let message = parts.message(envelope.clone());
                    (0..count).for_each(|_| messages.send(message));
                }
            }
            Network::Ordered(channels) => {
                for (&(src, dst), queue) in channels {
                    for msg in queue {
                        messages.send(parts.message(Envelope { src, dst, msg: msg.clone() }));
                    }
                }
            }
        }
        state
    }

    #[inline]
    pub(super) fn locals(&self) -> &[u32] {
        &self.numbers[..self.actors as usize]
    }

    /// Replaces a local state. `change` is the difference between their digests.
    #[inline]
    pub(super) fn set_local(&mut self, actor: usize, local: u32, change: Digest) {
        self.numbers[actor] = local;
        self.digest = self.digest + change;
    }

    #[inline]
    pub(super) fn messages(&self) -> &[u32] {
        &self.numbers[self.actors as usize..]
    }
}

impl Clone for PackedState {
    #[inline]
    fn clone(&self) -> Self {
        Self { numbers: SmallVec::from(&self.numbers[..]), ..*self }
    }
}

/// Numbers differ between runs, so only the digest is hashed.
impl Hash for PackedState {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.digest.hash(hasher);
    }
}

impl Debug for PackedState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.digest.fmt(f)
    }
}

impl NetworkKind {
    pub(super) fn of<M: Eq + Hash>(network: &Network<M>) -> Self {
        match network {
            Network::UnorderedDuplicating(..) => Self::Duplicating,
            Network::UnorderedNonDuplicating(_) => Self::NonDuplicating,
            Network::Ordered(_) => Self::Ordered,
        }
    }
}

impl<A: CheckableActor, H: CheckableHistory> Messages<'_, A, H> {
    /// Adds a message.
    #[inline]
    pub(super) fn send(&mut self, message: u32) {
        let (events, messages) = (&self.parts.events, self.state.messages());
        let (event, mut digest) = (events.get(message), events.digest(message));
        let place = if self.kind == NetworkKind::Ordered {
            let end = messages.partition_point(|&other| events.get(other).channel <= event.channel);
            let ahead = messages[..end].iter().rev().take_while(|&&other| events.get(other).channel == event.channel);
            digest = digest.in_role(ahead.count() as u64);
            end
        } else if let Some(place) = messages.iter().position(|&other| other == message) {
            if self.kind == NetworkKind::Duplicating {
                return;
            }
            place
        } else {
            messages.partition_point(|&other| {
                let other = events.get(other);
                other.channel.cmp(&event.channel).then_with(|| order::<A>(&other.action, &event.action)).is_lt()
            })
        };
        self.state.numbers.insert(self.state.actors as usize + place, message);
        self.state.digest = self.state.digest + digest;
    }

    /// Makes a message the one that a duplicating network has delivered last.
    #[inline]
    pub(super) fn remember(&mut self, message: u32) {
        let digest = |last: u32| self.parts.events.digest(last).in_role(0);
        let before = self.state.last.replace(message).map_or_default(digest);
        self.state.digest = self.state.digest - before + digest(message);
    }

    /// Removes one copy of a message. In an ordered network, it must be the first of its channel.
    #[inline]
    pub(super) fn remove(&mut self, message: u32) {
        let (events, state) = (&self.parts.events, &mut *self.state);
        let place = state.messages().iter().position(|&other| other == message).expect("the network has the message");
        state.numbers.remove(state.actors as usize + place);
        if self.kind != NetworkKind::Ordered {
            state.digest = state.digest - events.digest(message);
            return;
        }
        // The role of a message is its place in its channel, and those behind this one move up.
        let channel = events.get(message).channel;
        let behind = state.messages()[place..].iter().take_while(|&&other| events.get(other).channel == channel);
        state.digest = behind.zip(0..).fold(state.digest - events.digest(message).in_role(0), |sum, (&other, role)| {
            let digest = events.digest(other);
            sum - digest.in_role(role + 1) + digest.in_role(role)
        });
    }
}
