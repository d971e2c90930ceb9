//! The link between the code and the design.

use super::model::{Action, Design, State};
use super::register::{Register, answers};
use super::replica::{BACKUP, Message, PRIMARY, Replica, Request};
use proofmark_harness::node::{Never, NodeId};
use proofmark_harness::steps::{Described, Envelope, Event, Node, PlainModel, Protocol, Run, Scenario};
use proofmark_harness::vocabulary::{ConstantError, Constants};

impl PlainModel for Design {
    const NAME: &str = "primary-backup";
    const ACTIONS: &[&str] = &["Write", "Resend", "Store", "Commit", "CrashPrimary"];

    fn nodes(&self) -> usize {
        2
    }

    fn node(&self, action: &Action) -> Option<NodeId> {
        Some(if matches!(action, Action::Store(_)) { BACKUP } else { PRIMARY })
    }
}

#[derive(Clone)]
pub struct PrimaryBackup;

impl Protocol for PrimaryBackup {
    type Core = Replica;
    type Model = Described<Design>;
    type Bug = Never;

    const NAME: &str = "primary-backup";
    const RUN_PROPERTIES: &[&str] = &["linearizable"];

    fn new(_: &Constants, _: Option<Never>) -> Result<Self, ConstantError> {
        Ok(Self)
    }

    fn model(&self) -> Described<Design> {
        Described(Design)
    }

    fn scenario(&self) -> Scenario<Replica> {
        let requests = vec![(PRIMARY, Request::Write { value: 1 }), (BACKUP, Request::Read { id: 1 })];
        Scenario::new(vec![PRIMARY, BACKUP])
            .requests(requests, |_, _| true)
            .crashes(1)
            .within(|replica: &Replica| replica.version <= 3)
            .numbered(|request, number| match request {
                Request::Write { .. } => Request::Write { value: number },
                Request::Read { .. } => Request::Read { id: number },
            })
    }

    fn holds(&self, state: &mut State, id: NodeId, node: &Node<Replica>) {
        let replica = node.core_or_recovered(&id);
        if id == PRIMARY {
            (state.written, state.committed) = (replica.version, replica.committed);
        } else {
            state.stored = replica.version;
        }
    }

    fn sends(&self, state: &mut State, sent: &Envelope<Message>) {
        match sent.message {
            Message::Update { version, .. } => state.updates.insert(version),
            Message::Ack { version } => state.acks.insert(version),
        };
    }

    fn explanations(&self, from: &State, event: &Event<Replica>, _: &[Envelope<Message>]) -> Vec<Vec<Action>> {
        let actions = match event {
            Event::Request(PRIMARY, Request::Write { .. }) => vec![Action::Write],
            Event::Fire(..) => vec![Action::Resend],
            Event::Crash(PRIMARY) => vec![Action::CrashPrimary],
            Event::Receive(received) => match received.message {
                Message::Update { version, .. } => vec![Action::Store(version)],
                Message::Ack { version } if version == from.written => vec![Action::Commit(version)],
                Message::Ack { .. } => vec![],
            },
            _ => vec![],
        };
        vec![actions]
    }

    fn judge_run(&self, run: &Run<Replica>) -> Result<(), (&'static str, String)> {
        run.check_linearizable(&Register, answers).map_err(|why| ("linearizable", why))
    }
}
