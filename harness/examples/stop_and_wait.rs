//! A complete protocol in one file: its model, its code, and how the code is compared with the model.
//!
//! Stop-and-wait: a sender numbers its items, and sends each again until the receiver acknowledges it. The network
//! loses, repeats and reorders messages, and nodes crash. There is no last item, so the links compare single steps.
//!
//! ```sh
//! cargo run --release -p proofmark-harness --example stop_and_wait -- conform
//! ```

use proofmark_core::{Core, Effects, Input, NodeId, Time, Wait};
use proofmark_harness::links::{CodeMutant, Link};
use proofmark_harness::registry::Registry;
use proofmark_harness::steps::{Envelope, Event, Node as Held, Protocol, Run, Scenario, TAKES_ALL, bound};
use proofmark_vocabulary::{
    Bound, Catalogued, Constant, ConstantError, Constants, Describe, Domain, Model, Mutant, Property, Scene, Value,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::process::ExitCode;
use std::time::Duration;

// The model.

/// The constants of the model.
struct StopAndWait {
    /// The number of items.
    items: u8,
}

/// The variables of the model. Items are numbered from 1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    /// The item that the sender has begun to send last.
    sent: u8,
    /// The last item of which the sender knows that it has arrived.
    acknowledged: u8,
    /// The last item that the receiver has passed on.
    delivered: u8,
    /// Every message that was ever sent. Each can arrive at any time, and again.
    network: BTreeSet<Message>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    /// The sender begins to send the next item.
    Send,
    /// The sender sends its item again.
    Resend,
    /// The receiver receives an item.
    Deliver(u8),
    /// The sender receives an acknowledgement.
    Acknowledge(u8),
    /// The sender restarts, and does not know whether its last item has arrived.
    Forget,
}

impl Model for StopAndWait {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.push(if state.sent == state.acknowledged { Action::Send } else { Action::Resend });
        actions.extend(state.network.iter().map(|message| match *message {
            Message::Item(item) => Action::Deliver(item as u8),
            Message::Acknowledgement(item) => Action::Acknowledge(item as u8),
        }));
        actions.push(Action::Forget);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut after = state.clone();
        match action {
            Action::Send if state.sent == self.items => return None,
            Action::Send => after.sent += 1,
            Action::Deliver(item) if item == state.delivered + 1 => after.delivered = item,
            Action::Acknowledge(item) if item == state.sent => after.acknowledged = item,
            Action::Forget => after.acknowledged = state.sent.saturating_sub(1),
            _ => {}
        }
        match action {
            Action::Send | Action::Resend => drop(after.network.insert(Message::Item(after.sent.into()))),
            Action::Deliver(item) => drop(after.network.insert(Message::Acknowledgement(item.into()))),
            Action::Acknowledge(_) | Action::Forget => {}
        }
        Some(after)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("an item is acknowledged when it has arrived", |_, state: &State| {
                state.acknowledged <= state.delivered && state.delivered <= state.sent
            }),
            Property::sometimes("all items arrive", |model, state: &State| state.acknowledged == model.items),
        ]
    }
}

impl Describe for StopAndWait {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Send", "Resend", "Deliver", "Acknowledge", "Forget"]
    }

    fn action_kind(&self, action: &Action) -> usize {
        match action {
            Action::Send => 0,
            Action::Resend => 1,
            Action::Deliver(_) => 2,
            Action::Acknowledge(_) => 3,
            Action::Forget => 4,
        }
    }

    fn action_in_words(&self, action: &Action) -> String {
        match action {
            Action::Send => "the sender sends the next item".to_owned(),
            Action::Resend => "the sender sends its item again".to_owned(),
            Action::Deliver(item) => format!("item {item} arrives"),
            Action::Acknowledge(item) => format!("the acknowledgement of item {item} arrives"),
            Action::Forget => "the sender restarts".to_owned(),
        }
    }

    fn value(&self, state: &State) -> Value {
        Value::record([
            ("sent", i64::from(state.sent).into()),
            ("acknowledged", i64::from(state.acknowledged).into()),
            ("delivered", i64::from(state.delivered).into()),
            ("network", Value::set(state.network.iter().map(|message| Value::Text(format!("{message:?}"))))),
        ])
    }

    fn processes(&self) -> Vec<String> {
        vec!["sender".to_owned(), "receiver".to_owned()]
    }

    fn scene(&self, _: &State, action: &Action, _: &State) -> Scene {
        Scene::at(if matches!(action, Action::Deliver(_)) { RECEIVER.index() } else { SENDER.index() })
    }
}

impl Catalogued for StopAndWait {
    type Bug = Infallible;

    const NAME: &'static str = "stop-and-wait-model";
    const ABOUT: &'static str = "A sender that waits for the acknowledgement of each item.";
    const MUTANTS: &'static [Mutant<Infallible>] = &[];

    fn constants() -> Vec<Constant> {
        vec![Constant { name: "items", domain: Domain::Integer(1, 200), about: "how many items there are" }]
    }

    fn bounds() -> Vec<Bound> {
        vec![bound("ci", "three items", &[("items", 3)])]
    }

    fn new(constants: &Constants, _: Option<Infallible>) -> Result<Self, ConstantError> {
        Ok(Self { items: constants.number("items") as u8 })
    }
}

// The code.

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Message {
    Item(u64),
    Acknowledgement(u64),
}

/// A sender or a receiver.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Node {
    Sender { sent: u64, acknowledged: u64, bug: Option<Bug> },
    Receiver { delivered: u64, bug: Option<Bug> },
}

/// A client asks the sender to send the next item. It is refused as long as another is on its way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct SendNext;

/// The receiver passes an item on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Delivered(u64);

/// The time to send an item again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Resend;

/// A bug that can be planted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Bug {
    /// The receiver passes on an item that arrives again.
    DeliversAgain,
    /// The sender sends an item again only once.
    GivesUp,
}

const SENDER: NodeId = NodeId(0);
const RECEIVER: NodeId = NodeId(1);

/// Waits before an item is sent again.
const PATIENCE: Wait = Wait::of(Duration::from_millis(100));

impl Core for Node {
    type Config = (NodeId, Option<Bug>);
    type Message = Message;
    /// The last item that the node has begun to send, or has delivered.
    type Record = u64;
    type Request = SendNext;
    type Reply = Delivered;
    type Timer = Resend;

    fn recover(&(id, bug): &Self::Config, records: &[u64]) -> (Self, Effects<Self>) {
        let last = records.last().copied().unwrap_or_default();
        if id == RECEIVER {
            return (Node::Receiver { delivered: last, bug }, Effects::none());
        }
        let waits = if last > 0 { Effects::none().arm(Resend, PATIENCE) } else { Effects::none() };
        (Node::Sender { sent: last, acknowledged: last.saturating_sub(1), bug }, waits)
    }

    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        match (self, input) {
            (Node::Sender { sent, acknowledged, .. }, Input::Request(SendNext)) if sent == acknowledged => {
                *sent += 1;
                Effects::none().write(*sent).send(RECEIVER, Message::Item(*sent)).arm(Resend, PATIENCE)
            }
            (Node::Sender { sent, bug, .. }, Input::Fired(Resend)) => {
                let again = Effects::none().send(RECEIVER, Message::Item(*sent));
                if *bug == Some(Bug::GivesUp) { again } else { again.arm(Resend, PATIENCE) }
            }
            (
                Node::Sender { sent, acknowledged, .. },
                Input::Receive { message: Message::Acknowledgement(item), .. },
            ) if item == *sent => {
                *acknowledged = item;
                Effects::none().disarm(Resend)
            }
            (Node::Receiver { delivered, bug }, Input::Receive { from, message: Message::Item(item) }) => {
                let acknowledgement = Message::Acknowledgement(item);
                if item == *delivered + 1 {
                    *delivered = item;
                    return Effects::none().write(item).reply(Delivered(item)).send(from, acknowledgement);
                }
                let again = Effects::none().send(from, acknowledgement);
                if *bug == Some(Bug::DeliversAgain) { again.reply(Delivered(item)) } else { again }
            }
            _ => Effects::none(),
        }
    }

    fn compact(records: &mut Vec<u64>) {
        records.drain(..records.len().saturating_sub(1));
    }
}

// How the code is compared with the model.

#[derive(Clone)]
struct Cluster {
    items: u64,
    bug: Option<Bug>,
}

const IN_ORDER: &str = "each item is passed on once, in order";
const ARRIVES: &str = "all items arrive after faults cease";

impl Protocol for Cluster {
    type Core = Node;
    type Model = StopAndWait;
    type Bug = Bug;

    const NAME: &'static str = "stop-and-wait";
    const ABOUT: &'static str = "A sender that waits for the acknowledgement of each item.";
    const MUTANTS: &'static [CodeMutant<Bug>] = &[
        CodeMutant {
            name: "delivers-again",
            bug: Bug::DeliversAgain,
            bound: "ci",
            expected: &[(Link::ClientHistories, IN_ORDER)],
            lesson: "a message that arrives again is no new one",
        },
        CodeMutant {
            name: "gives-up",
            bug: Bug::GivesUp,
            bound: "ci",
            expected: &[
                (Link::Refinement, TAKES_ALL),
                (Link::ModelDrivenTests, "Resend"),
                (Link::ClientHistories, ARRIVES),
            ],
            lesson: "what can be lost once can be lost twice",
        },
    ];
    const RUN_PROPERTIES: &'static [&'static str] = &[IN_ORDER, ARRIVES];

    fn constants() -> Vec<Constant> {
        StopAndWait::constants()
    }

    fn bounds() -> Vec<Bound> {
        vec![bound("ci", "three items, and a crash", &[("items", 3)])]
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        Ok(Self { items: constants.number("items") as u64, bug })
    }

    /// The nodes, the requests of clients, the number of crashes, and where the search ends.
    fn scenario(&self) -> Scenario<Node> {
        let items = self.items;
        let is_within = move |node: &Node| !matches!(node, Node::Sender { sent, .. } if *sent > items);
        Scenario::new(vec![(SENDER, self.bug), (RECEIVER, self.bug)])
            .requests(vec![(SENDER, SendNext)], |_, _| true)
            .crashes(1)
            .within(is_within)
    }

    fn model(&self) -> StopAndWait {
        StopAndWait { items: 200 }
    }

    /// Sets the variables that a node holds. A node that is down holds what it will recover from its disk.
    fn holds(&self, state: &mut State, node: NodeId, held: &Held<Node>) {
        match held.core_or_recovered(&(node, None)) {
            Node::Sender { sent, acknowledged, .. } => {
                (state.sent, state.acknowledged) = (sent as u8, acknowledged as u8);
            }
            Node::Receiver { delivered, .. } => state.delivered = delivered as u8,
        }
    }

    fn sends(&self, state: &mut State, sent: &Envelope<Message>) {
        state.network.insert(sent.message);
    }

    /// The actions that can explain an event. An empty list allows the node to do nothing.
    fn explanations(&self, from: &State, event: &Event<Node>, _: &[Envelope<Message>]) -> Vec<Vec<Action>> {
        match event {
            Event::Receive(Envelope { message: Message::Item(item), .. }) => vec![vec![Action::Deliver(*item as u8)]],
            Event::Receive(Envelope { message: Message::Acknowledgement(item), .. }) => {
                vec![vec![Action::Acknowledge(*item as u8)]]
            }
            Event::Request(..) if from.sent == from.acknowledged => vec![vec![Action::Send]],
            Event::Fire(..) => vec![vec![Action::Resend]],
            Event::Crash(SENDER) => vec![vec![Action::Forget]],
            _ => vec![Vec::new()],
        }
    }

    /// Judges what the application sees of a simulated run with faults.
    fn judge_run(&self, run: &Run<Node>) -> Result<(), (&'static str, String)> {
        let mut last = 0;
        for Delivered(item) in run.steps().iter().flat_map(|step| &step.replies) {
            // A crash can lose the answer, but not the item.
            if *item <= last {
                return Err((IN_ORDER, format!("item {item} follows item {last}")));
            }
            last = *item;
        }
        match run.nodes()[SENDER.index()].core() {
            Some(Node::Sender { sent, acknowledged, .. }) if sent != acknowledged => {
                Err((ARRIVES, format!("the sender still waits for the acknowledgement of item {sent}")))
            }
            _ => Ok(()),
        }
    }
}

/// The command line over this model and this code.
fn registry() -> Registry {
    Registry::new().protocol::<Cluster>()
}

fn main() -> ExitCode {
    proofmark_harness::cli::main(registry())
}

#[cfg(test)]
#[path = "stop_and_wait/tests.rs"]
mod tests;
