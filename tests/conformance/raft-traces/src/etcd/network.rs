//! The messages that were sent, and the promises that they make about their senders' disks.
//!
//! The library traces a response when it queues it. The application may send it only after it has synced the `Ready`
//! that carries it. So a response is lost if a crash loses that `Ready`, and nobody may receive it.

use super::event::{Id, Message};
use std::collections::{HashMap, VecDeque};

/// The latest messages between each two servers.
#[derive(Default)]
pub(super) struct Network {
    links: HashMap<(Id, Id), Link>,
    /// The latest promises of each server, with the number of the `Ready` that carries each.
    promises: HashMap<Id, VecDeque<(u64, Message)>>,
}

/// A message that was sent.
#[derive(Clone, Copy)]
pub(super) struct Sent {
    /// Number of the sender's first `Ready` that carries it and was not lost.
    pub(super) ready: u64,
    /// The term of the sender's last entry, as the model has it.
    pub(super) last_term: u64,
    /// Whether a crash has lost each `Ready` that carried it.
    pub(super) is_lost: bool,
    is_received: bool,
}

/// Two generations of messages. When `recent` is full, it replaces `older`.
#[derive(Default)]
struct Link {
    recent: HashMap<Message, Sent>,
    older: HashMap<Message, Sent>,
    /// The greatest [`age`] of a message that was dropped.
    forgotten: Option<(u64, u64)>,
}

impl Network {
    pub(super) fn send(&mut self, message: Message, ready: u64, last_term: u64) {
        let link = self.links.entry((message.from, message.to)).or_default();
        let earlier = link.recent.remove(&message).or_else(|| link.older.remove(&message));
        let earlier = earlier.filter(|sent| !sent.is_lost);
        if link.recent.len() == KEPT_MESSAGES {
            link.forgotten = link.forgotten.max(link.older.keys().map(age).max());
            link.older = std::mem::take(&mut link.recent);
        }
        link.recent.insert(message, earlier.unwrap_or(Sent { ready, last_term, is_lost: false, is_received: false }));
        if earlier.is_none() && message.is_promise() {
            let promises = self.promises.entry(message.from).or_default();
            if promises.len() == KEPT_MESSAGES {
                promises.pop_front();
            }
            promises.push_back((ready, message));
        }
    }

    /// Notes that a message is received. Returns `None` if it is not known to be sent.
    pub(super) fn receive(&mut self, message: &Message) -> Option<Sent> {
        let sent = self.links.get_mut(&(message.from, message.to))?.get_mut(message)?;
        sent.is_received = true;
        Some(*sent)
    }

    /// Returns whether a message may have been sent so long ago that it was dropped.
    pub(super) fn may_have_forgotten(&self, message: &Message) -> bool {
        self.links.get(&(message.from, message.to)).is_some_and(|link| link.forgotten >= Some(age(message)))
    }

    /// Notes that a server has lost each `Ready` after the one numbered `kept`. Returns the lost promises that were
    /// received.
    pub(super) fn lose_promises(&mut self, server: Id, kept: u64) -> Vec<Message> {
        let promises = self.promises.entry(server).or_default();
        let mut broken = Vec::new();
        while let Some((_, message)) = promises.pop_back_if(|(ready, _)| *ready > kept) {
            if let Some(sent) = self.links.get_mut(&(server, message.to)).and_then(|link| link.get_mut(&message)) {
                sent.is_lost = true;
                broken.extend(sent.is_received.then_some(message));
            }
        }
        broken
    }
}

impl Link {
    fn get_mut(&mut self, message: &Message) -> Option<&mut Sent> {
        self.recent.get_mut(message).or_else(|| self.older.get_mut(message))
    }
}

/// Returns a value that tends to grow with the time at which a message is sent.
fn age(message: &Message) -> (u64, u64) {
    (message.term, message.index.max(message.commit))
}

/// Number of different messages from one server to another that are remembered at least.
pub(super) const KEPT_MESSAGES: usize = 4096;
