//! A node: one of the two roles.

use super::{Coordinator, CoordinatorConfig, Message, Participant, ParticipantConfig, Record, Reply, Request, Timer};
use crate::Planted;
use proofmark_core::{Core, Effects, Input, Time};

/// The configuration of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Config {
    /// The configuration of a coordinator.
    Coordinator(CoordinatorConfig),
    /// The configuration of a participant.
    Participant(ParticipantConfig),
}

/// A coordinator or a participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Node {
    /// A coordinator, which decides.
    Coordinator(Coordinator),
    /// A participant, which votes and applies the operations.
    Participant(Participant),
}

impl Core for Node {
    type Config = Config;
    type Message = Message;
    type Record = Record;
    type Request = Request;
    type Reply = Reply;
    type Timer = Timer;

    fn recover(config: &Config, records: &[Record]) -> (Self, Effects<Self>) {
        let (node, effects) = match config {
            Config::Coordinator(config) => {
                let (coordinator, effects) = Coordinator::recover(config, records);
                (Node::Coordinator(coordinator), effects)
            }
            Config::Participant(config) => {
                let (participant, effects) = Participant::recover(config, records);
                (Node::Participant(participant), effects)
            }
        };
        if cfg!(debug_assertions) {
            node.check_invariants();
        }
        (node, effects)
    }

    /// An input for the other role changes nothing.
    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        let effects = match (&mut *self, input) {
            (Node::Coordinator(node), Input::Receive { from, message }) => node.receive(from, message),
            (Node::Coordinator(node), Input::Request(request)) => node.begin(request),
            (Node::Coordinator(node), Input::Fired(Timer::Votes(transaction))) => node.handle_vote_timeout(transaction),
            (Node::Coordinator(node), Input::Fired(Timer::Resend(transaction))) => node.resend(transaction),
            (Node::Participant(node), Input::Receive { message, .. }) => node.receive(message),
            (Node::Participant(node), Input::Fired(Timer::Inquire(transaction))) => node.inquire(transaction),
            (Node::Coordinator(_), Input::Fired(Timer::Inquire(_)))
            | (Node::Participant(_), Input::Request(_) | Input::Fired(Timer::Votes(_) | Timer::Resend(_))) => {
                Effects::none()
            }
        };
        if cfg!(debug_assertions) {
            self.check_invariants();
        }
        effects
    }

    fn compact(records: &mut Vec<Record>) {
        super::compaction::compact(records, Planted::none());
    }
}

impl Node {
    fn check_invariants(&self) {
        match self {
            Node::Coordinator(node) if node.config.planted.is_none() => node.check_invariants(),
            Node::Participant(node) if node.config.planted.is_none() => node.check_invariants(),
            _ => {}
        }
    }
}
