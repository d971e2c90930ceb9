//! A detector as a service of its own.

use super::{Config, Detector, Join, Member, Message, Timer};
use crate::replicated::{self, Operation, Response, Service, nested};
use proofmark_core::{Core, Effects, Input, Never, NodeId, Time};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A detector that the driver can run, for programs that need members but no replicated log. It answers each command
/// with its members.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Agent(Detector);

/// A command to an agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Command {
    /// Returns the members.
    Members,
    /// Also sends a [`Join`] to a node.
    Join(NodeId),
}

impl Core for Agent {
    type Config = Config;
    type Message = Message;
    type Record = Never;
    type Request = Operation<Command>;
    type Reply = Response<BTreeMap<NodeId, Member>>;
    type Timer = Timer;

    fn recover(config: &Config, records: &[Never]) -> (Self, Effects<Self>) {
        let (detector, effects) = Detector::recover(config, records);
        (Self(detector), without_changes(effects))
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let mut step = |input| without_changes(self.0.step(now, input));
        match input {
            Input::Receive { from, message } => step(Input::Receive { from, message }),
            Input::Fired(timer) => step(Input::Fired(timer)),
            Input::Request(Operation { id, command }) => {
                let effects = match command {
                    Command::Members => Effects::none(),
                    Command::Join(node) => step(Input::Request(Join(node))),
                };
                effects.reply(Response::Done { id, output: self.0.members().collect() })
            }
        }
    }
}

impl Service for Agent {
    type Command = Command;
    type Output = BTreeMap<NodeId, Member>;

    fn submit(&mut self, now: Time, operations: impl IntoIterator<Item = Self::Request>, effects: &mut Effects<Self>) {
        operations.into_iter().for_each(|operation| self.step_into(now, Input::Request(operation), effects));
    }

    fn writes(&self, _: &Command) -> bool {
        false
    }

    fn status(&self) -> replicated::Status {
        replicated::Status::default()
    }

    fn checkpoint(&mut self, _: Time, _: &mut Effects<Self>) -> Vec<Never> {
        Vec::new()
    }

    fn hand_over(&mut self, _: Time, _: &[NodeId], _: &mut Effects<Self>) -> bool {
        false
    }
}

fn without_changes(of_detector: Effects<Detector>) -> Effects<Agent> {
    let mut effects = Effects::none();
    nested::pass_on(of_detector, &mut effects, |timer| timer, |_, _| {});
    effects
}
