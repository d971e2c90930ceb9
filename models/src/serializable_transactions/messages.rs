//! The messages, and which of them can still have an effect.

use super::shard::{find, insert};
use super::{AttemptId, Branch, Outcome, Phase, Request, Shard, Value, Work};
use std::sync::Arc;

/// A message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Message {
    /// A client's request to its coordinator. A retry is the same message.
    Request(Request),
    /// The answer to the request with this ID.
    Answer(Value, Outcome),
    /// The coordinator needs no more votes for its attempts before this one. An implementation sends it as a part of
    /// other messages.
    Horizon(AttemptId),
    /// A message between an attempt's coordinator and this participant, which may be the same shard.
    About(AttemptId, u8, Body),
}

/// The contents of a message about an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Body {
    /// Asks the participant for its lock and its vote.
    Prepare {
        /// The participant's part of the request.
        work: Work,
        /// Whether it waits for the lock, instead of voting no.
        waits: bool,
    },
    /// The participant has its lock, and has read this value.
    Yes(Value),
    /// The participant has no lock.
    No,
    /// Tells the participant to execute the write of this branch, if any, and to release its lock.
    Finish(Option<Branch>),
    /// The participant has logged the commit.
    Acknowledge,
    /// The participant asks for the outcome.
    Inquire,
}

/// A set of messages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Messages(Vec<Message>);

impl Messages {
    /// Adds a message.
    pub fn insert(&mut self, message: Message) {
        insert(&mut self.0, message);
    }

    /// Removes the messages for which `keeps` is false.
    pub fn retain(&mut self, keeps: impl Fn(Message) -> bool) {
        self.0.retain(|message| keeps(*message));
    }

    /// Returns whether it has a message.
    pub fn contains(&self, message: Message) -> bool {
        self.0.binary_search(&message).is_ok()
    }

    /// Returns all messages.
    pub fn iter(&self) -> impl Iterator<Item = Message> {
        self.0.iter().copied()
    }

    /// Returns the answers to a request.
    pub(super) fn answers(&self, request: Value) -> impl Iterator<Item = Outcome> {
        self.iter().filter_map(move |message| match message {
            Message::Answer(id, outcome) if id == request => Some(outcome),
            _ => None,
        })
    }

    /// Returns the work of each prepare of an attempt for a participant, and whether it waits.
    pub(super) fn prepares(&self, attempt: AttemptId, participant: usize) -> impl Iterator<Item = (Work, bool)> {
        self.iter().filter_map(move |message| match message {
            Message::About(id, to, Body::Prepare { work, waits }) if (id, to.into()) == (attempt, participant) => {
                Some((work, waits))
            }
            _ => None,
        })
    }
}

impl Message {
    /// Returns false if the message can never change a shard again, not even through other messages.
    pub(super) fn is_useful(self, shards: &[Arc<Shard>]) -> bool {
        match self {
            Self::Request(_) | Self::Answer(..) => true,
            Self::Horizon(AttemptId { coordinator, epoch, number }) => {
                shards.iter().any(|shard| shard.horizons[usize::from(coordinator)] < (epoch, number))
            }
            Self::About(id, i, body) => {
                let (coordinator, i) = (&shards[usize::from(id.coordinator)], usize::from(i));
                let awaits = |attempt: super::Attempt| attempt.phase == Phase::Voting && attempt.votes[i].is_none();
                let is_awaited = || coordinator.attempt(id).is_some_and(awaits);
                let is_decided = || find(&coordinator.decisions, &id).is_some();
                match body {
                    Body::Prepare { .. } => !shards[i].has_ended(id) || is_awaited(),
                    Body::Yes(_) | Body::No => is_awaited(),
                    Body::Finish(Some(_)) | Body::Acknowledge => is_decided(),
                    Body::Finish(None) | Body::Inquire => !shards[i].has_ended(id),
                }
            }
        }
    }
}
