//! A protocol's code as the simulator runs it.

use super::node::Writer;
use super::{Event, Node, Protocol, Scenario};
use crate::cluster::{Envelope, RequestFilter, Setup};
use crate::sim::Fault;
use proofmark_core::{Core, Effects, Input, NodeId, Output, Time, Wait};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A node as the simulator runs it. Each time its disk syncs, its whole log is written as one frame, so that a crash
/// leaves all of a step or nothing. It receives its messages to itself in the same step.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Framed<C: Core> {
    id: NodeId,
    node: Node<C>,
    /// Whether the node takes steps while its disk syncs.
    syncs_later: bool,
    /// Whether its disk is syncing.
    is_syncing: bool,
    /// The number of syncs that have begun.
    syncs: u32,
}

/// A timer of a node as the simulator runs it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Alarm<T> {
    /// A timer of the code.
    Timer(T),
    /// The disk has synced.
    Synced,
}

/// The duration of a sync.
const SYNC: Wait = Wait { least: Duration::ZERO, most: Duration::from_millis(30) };
/// The duration of a sync of a stalled disk.
const STALL: Wait = Wait { least: Duration::from_secs(1), most: Duration::from_secs(3) };
/// The number of syncs of which one stalls.
const STALLS: u32 = 16;

impl<C: Core> Core for Framed<C> {
    /// The node, its configuration, and whether it takes steps while its disk syncs.
    type Config = (NodeId, C::Config, bool);
    type Message = C::Message;
    type Record = Vec<C::Record>;
    type Request = C::Request;
    type Reply = C::Reply;
    type Timer = Alarm<C::Timer>;

    fn recover((id, config, syncs_later): &Self::Config, frames: &[Vec<C::Record>]) -> (Self, Effects<Self>) {
        let node = Node::down(frames.last().cloned().unwrap_or_default());
        let mut server = Self { id: *id, node, syncs_later: *syncs_later, is_syncing: false, syncs: 0 };
        let effects = server.change(|node| node.restart(config, *id, &mut Writer::new(*syncs_later), Time::default()));
        (server, effects)
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let (id, syncs_later) = (self.id, self.syncs_later);
        let event = match input {
            Input::Receive { from, message } => Event::Receive(Envelope { from, to: id, message }),
            Input::Request(request) => Event::Request(id, request),
            Input::Fired(Alarm::Timer(timer)) => Event::Fire(id, timer),
            Input::Fired(Alarm::Synced) => {
                self.is_syncing = false;
                Event::Sync(id)
            }
        };
        self.change(|node| node.happen(&event, &mut Writer::new(syncs_later), now))
    }
}

impl<C: Core> Framed<C> {
    /// Changes the node, and returns the effects: a frame if its disk has changed, and its outputs.
    fn change(&mut self, change: impl FnOnce(&mut Node<C>) -> Option<Vec<Output<C>>>) -> Effects<Self> {
        let before = self.node.shared_disk();
        let outputs = change(&mut self.node).unwrap_or_default();
        let mut effects = Effects::none();
        if self.node.shared_disk() != before {
            effects = effects.write(self.node.disk().to_vec());
        }
        for output in outputs {
            effects = match output {
                Output::Send { to, message } => effects.send(to, message),
                Output::Reply(reply) => effects.reply(reply),
                Output::Arm { timer, wait } => effects.arm(Alarm::Timer(timer), wait),
                Output::Disarm(timer) => effects.disarm(Alarm::Timer(timer)),
            };
        }
        if !self.node.is_unsynced() || self.is_syncing {
            return effects;
        }
        self.is_syncing = true;
        self.syncs += 1;
        effects.arm(Alarm::Synced, if self.syncs.is_multiple_of(STALLS) { STALL } else { SYNC })
    }
}

/// Returns the nodes and requests for the simulated run of a seed.
pub(super) fn setup<P: Protocol>(scenario: &Scenario<P::Core>, seed: u64) -> Setup<Framed<P::Core>> {
    let config = |(id, config): (_, &_)| (id, Clone::clone(config), scenario.syncs_later);
    let numbered = scenario.numbered_requests(seed);
    // Clients also ask nodes that refuse.
    let is_possible: RequestFilter<Framed<P::Core>> =
        |framed, request| framed.node.core().is_none_or(|core| P::is_possible(core, request));
    Setup {
        configs: (0..).map(NodeId).zip(&scenario.configs).map(config).collect(),
        at_any_time: numbered.is_none().then_some(is_possible),
        requests: numbered.unwrap_or_else(|| scenario.requests.clone()),
        // `Framed` has records even if the protocol has none.
        crashes: if Fault::of::<P::Core>().any(|fault| fault == Fault::Crash) { u32::MAX } else { 0 },
    }
}
