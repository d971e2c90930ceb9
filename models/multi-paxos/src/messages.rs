//! Messages, and the removal of those that nobody can use.

use super::{Ballot, Configuration, Role, Server, Slot, State, Value, Vote};
use std::sync::Arc;

/// A message. Those of an acceptor are for the ballot's proposer, and those of the proposer for all servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Message {
    /// The ballot.
    pub ballot: Ballot,
    /// The sender.
    pub from: u8,
    /// The contents.
    pub body: Body,
}

/// The contents of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Body {
    /// Phase 1a: the ballot has begun.
    Prepare,
    /// Phase 1b: the acceptor promises, and has no vote after this slot.
    Promise(Slot),
    /// Phase 1b: the acceptor's vote for a slot.
    Report(Slot, Vote),
    /// Phase 2a.
    Proposal(Slot, Value),
    /// The leader's snapshot up to a slot, with the configuration after it.
    Snapshot(Slot, Configuration),
    /// A number that implies all lower ones.
    UpTo(Count, u16),
}

/// The meaning of the number in [`Body::UpTo`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Count {
    /// Phase 2b: the acceptor's [`Server::accepted`].
    Accepted,
    /// The slots that the leader knows to be chosen.
    Chosen,
    /// The rounds of reads that the leader has begun.
    Reads,
    /// The rounds that the acceptor has confirmed.
    Confirmed,
}

/// A set of messages, without those that others imply.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Messages(Vec<Message>);

impl Message {
    /// Returns a message of a ballot's proposer.
    pub fn of_proposer(ballot: Ballot, body: Body) -> Self {
        Self { ballot, from: ballot.proposer, body }
    }
}

impl Messages {
    /// Adds a message.
    pub fn insert(&mut self, message: Message) {
        if self.contains(message) {
            return;
        }
        if let Body::UpTo(count, _) = message.body {
            let body = Body::UpTo(count, self.count(message.ballot, message.from, count));
            self.0.retain(|other| *other != Message { body, ..message });
        }
        self.0.insert(self.0.partition_point(|other| *other < message), message);
    }

    /// Whether the set has a message, or one that implies it.
    pub fn contains(&self, message: Message) -> bool {
        match message.body {
            Body::UpTo(count, number) => self.count(message.ballot, message.from, count) >= number,
            _ => self.0.binary_search(&message).is_ok(),
        }
    }

    /// Returns the messages.
    pub fn iter(&self) -> impl Iterator<Item = Message> {
        self.0.iter().copied()
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the last slot that an acceptor's promise names.
    pub fn promise(&self, ballot: Ballot, from: u8) -> Option<Slot> {
        if let Body::Promise(last) = self.first(ballot, from, Body::Promise(0))? { Some(last) } else { None }
    }

    /// Returns the vote that an acceptor has reported for a slot.
    pub fn report(&self, ballot: Ballot, from: u8, slot: Slot) -> Option<Vote> {
        match self.first(ballot, from, Body::Report(slot, Vote::default()))? {
            Body::Report(found, vote) if found == slot => Some(vote),
            _ => None,
        }
    }

    pub(super) fn count(&self, ballot: Ballot, from: u8, count: Count) -> u16 {
        match self.first(ballot, from, Body::UpTo(count, 0)) {
            Some(Body::UpTo(found, number)) if found == count => number,
            _ => 0,
        }
    }

    /// Returns a sender's first message in a ballot that is not less than `body`.
    fn first(&self, ballot: Ballot, from: u8, body: Body) -> Option<Body> {
        let found = self.0.get(self.0.partition_point(|other| *other < Message { ballot, from, body }))?;
        (found.ballot == ballot && found.from == from).then_some(found.body)
    }
}

impl State {
    /// Removes the messages that can never change a server again.
    pub(super) fn prune(&mut self) {
        self.network.0.retain(|message| is_useful(&self.servers, message));
        for i in 0..self.servers.len() {
            if !self.servers[i].unsent.is_empty() {
                let useful =
                    self.servers[i].unsent.iter().filter(|message| is_useful(&self.servers, message)).collect();
                Arc::make_mut(&mut self.servers[i]).unsent = Messages(useful);
            }
        }
    }
}

/// A proposer never returns to a ballot or a phase, and durable promises never decrease.
fn is_useful(servers: &[Arc<Server>], message: &Message) -> bool {
    let proposer = &servers[usize::from(message.ballot.proposer)];
    let role = if proposer.memory.promised == message.ballot { proposer.role } else { Role::Follower };
    match message.body {
        Body::Promise(_) => role == Role::Candidate,
        Body::Report(slot, _) => role == Role::Candidate && slot > proposer.chosen,
        Body::UpTo(Count::Accepted, slot) => role != Role::Follower && slot > proposer.chosen,
        Body::UpTo(Count::Reads | Count::Confirmed, round) => {
            matches!(role, Role::Leader { rounds, reading: true, .. } if rounds == round)
        }
        Body::Prepare | Body::Proposal(..) | Body::Snapshot(..) | Body::UpTo(Count::Chosen, _) => {
            (0..).zip(servers).any(|(i, server)| i != message.from && server.durable().promised <= message.ballot)
        }
    }
}
