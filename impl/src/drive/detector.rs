//! The failure detector that runs next to a service.

use super::Network;
use super::timers::Timers;
use crate::failure_detector::{Change, Config, Detector, Join, Message, Settings, Status, Timer};
use crate::replicated::Service;
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time, Wait};
use std::collections::BTreeSet;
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
    /// The members that the detector holds dead, but whose probes may only be waiting behind large messages.
    doubtful: BTreeSet<NodeId>,
}

impl Hosted {
    pub(super) fn start(id: NodeId, settings: Settings, messages: mpsc::Receiver<(NodeId, Message)>) -> Self {
        let (detector, effects) = Detector::recover(&Config::new(id, []).with_settings(settings), &[]);
        Self {
            detector,
            settings,
            effects,
            timers: Timers::new(),
            messages,
            start: Instant::now(),
            doubtful: BTreeSet::new(),
        }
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
                // That would read as if the node had left the service.
                Output::Reply(Change { status: Status::Removed, .. }) => {}
                Output::Reply(Change { node, status: Status::Dead }) => drop(self.doubtful.insert(node)),
                Output::Reply(Change { node, status }) => {
                    self.doubtful.remove(&node);
                    changes.push((node, status));
                }
            }
        }

        let shortest_silence = self.settings.suspicion.least;
        let is_silent = |node: &NodeId| network.since_progress(*node).is_none_or(|time| time >= shortest_silence);
        changes.extend(self.doubtful.extract_if(.., is_silent).map(|node| (node, Status::Dead)));
        for (node, status) in &changes {
            tracing::info!("failure detector: node {node} is {status}");
        }
        changes.into_iter().map(|(node, status)| (node, status == Status::Dead)).collect()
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
