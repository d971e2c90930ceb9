//! The failure detector that runs next to a service.

use super::Network;
use super::timers::Timers;
use crate::failure_detector::{Change, Config, Detector, Join, Message, Settings, Status, Timer};
use crate::replicated::Service;
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time, Wait};
use tokio::sync::mpsc;
use tokio::time::Instant;

/// A detector with its own timers and queue, so that it never waits for the service's disk.
pub(super) struct Hosted {
    detector: Detector,
    settings: Settings,
    /// The effects that are not carried out yet.
    effects: Effects<Detector>,
    timers: Timers<Timer>,
    messages: mpsc::Receiver<(NodeId, Message)>,
    start: Instant,
}

impl Hosted {
    pub(super) fn start(id: NodeId, settings: Settings, messages: mpsc::Receiver<(NodeId, Message)>) -> Self {
        let (detector, effects) = Detector::recover(&Config::new(id, []).with_settings(settings), &[]);
        Self { detector, settings, effects, timers: Timers::new(), messages, start: Instant::now() }
    }

    /// Takes the next message or timer. It is safe to cancel.
    pub(super) async fn take_input(&mut self) {
        // After a pause, the answers that have arrived meanwhile go before their timeouts.
        let input = tokio::select! {
            biased;
            Some((from, message)) = self.messages.recv() => Input::Receive { from, message },
            timer = self.timers.fired() => Input::Fired(timer),
        };
        self.step(input);
    }

    /// Contacts those of the service's members that it has never heard of.
    pub(super) fn join(&mut self, members: impl Iterator<Item = NodeId>) {
        for member in members {
            if self.detector.member(member).is_none() {
                self.step(Input::Request(Join(member)));
            }
        }
    }

    /// Carries out the effects, and returns the members whose status has changed, each with whether it is dead.
    pub(super) fn flush<S: Service>(&mut self, network: &mut dyn Network<S>) -> Vec<(NodeId, bool)> {
        let mut changes = Vec::new();
        for output in std::mem::take(&mut self.effects).release(&mut MemoryLog::new()).unwrap_or_default() {
            match output {
                Output::Send { to, message } => network.send_probe(to, message),
                Output::Arm { timer, wait } => self.timers.arm(timer, Instant::now(), wait),
                Output::Disarm(timer) => self.timers.disarm(&timer),
                Output::Reply(Change { node, status }) => {
                    // That would read as if the node had left the service.
                    if status != Status::Removed {
                        tracing::info!("failure detector: node {node} is {status}");
                        changes.push((node, status == Status::Dead));
                    }
                }
            }
        }
        changes
    }

    /// Returns the wait between the leader's death and an election. The others hear of the death first, and the range
    /// keeps two candidates apart.
    pub(super) fn election_wait(&self) -> Wait {
        let least = 2 * self.settings.gossip_interval;
        Wait { least, most: least + self.settings.period }
    }

    fn step(&mut self, input: Input<Detector>) {
        self.detector.step_into(Time::default() + self.start.elapsed(), input, &mut self.effects);
    }
}
