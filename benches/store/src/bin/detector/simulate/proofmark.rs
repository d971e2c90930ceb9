//! Our detector in the simulator.

use super::contender::{Contender, Output, Outputs, Report, Verdict};
use proofmark_core::{self as core, Core, Effects, Input, MemoryLog, NodeId, Time};
use proofmark_impl::failure_detector::{Change, Config, Detector, Message, Settings, Status, Timer};
use rand::RngExt;
use rand::rngs::SmallRng;
use std::collections::BTreeMap;
use std::time::Duration;

pub struct Node {
    detector: Detector,
    random: SmallRng,
    /// The serial number of each armed timer. An event with another number was cancelled or replaced.
    armed: BTreeMap<Timer, u64>,
    serial: u64,
}

impl Contender for Node {
    type Settings = Settings;
    type Message = Message;
    type Timer = (Timer, u64);

    fn start(id: u16, nodes: u16, settings: &Settings, random: SmallRng, out: &mut Outputs<Self>) -> Self {
        let config = Config::new(NodeId(id), (0..nodes).map(NodeId)).with_settings(*settings);
        let (detector, effects) = Detector::recover(&config, &[]);
        let mut node = Self { detector, random, armed: BTreeMap::new(), serial: 0 };
        node.translate(effects, out);
        node
    }

    fn receive(&mut self, now: Duration, from: u16, message: Message, out: &mut Outputs<Self>) {
        let effects = self.detector.step(Time::default() + now, Input::Receive { from: NodeId(from), message });
        self.translate(effects, out);
    }

    fn fire(&mut self, now: Duration, (timer, serial): Self::Timer, out: &mut Outputs<Self>) {
        if self.armed.get(&timer) == Some(&serial) {
            self.armed.remove(&timer);
            let effects = self.detector.step(Time::default() + now, Input::Fired(timer));
            self.translate(effects, out);
        }
    }
}

impl Node {
    fn translate(&mut self, effects: Effects<Detector>, out: &mut Outputs<Self>) {
        for output in effects.release(&mut MemoryLog::new()).expect("a log in memory cannot fail") {
            match output {
                core::Output::Send { to, message } => {
                    // As in foca's header, the sender is part of the packet.
                    let packet = (self.detector.id(), &message);
                    let bytes = postcard::serialized_size(&packet).expect("a message can be encoded");
                    out.push(Output::Send { to: to.0, message, bytes });
                }
                core::Output::Arm { timer, wait } => {
                    self.serial += 1;
                    self.armed.insert(timer, self.serial);
                    let after = self.random.random_range(wait.least..=wait.most);
                    out.push(Output::Arm { timer: (timer, self.serial), after });
                }
                core::Output::Disarm(timer) => drop(self.armed.remove(&timer)),
                core::Output::Reply(change) => out.push(Output::Report(self.report(change))),
            }
        }
    }

    fn report(&self, Change { node, status }: Change) -> Report {
        let verdict = match status {
            Status::Alive => Verdict::Alive,
            Status::Suspect => Verdict::Suspect,
            Status::Dead | Status::Removed => Verdict::Dead,
        };
        let incarnation = self.detector.member(node).expect("a changed member is known").incarnation;
        Report { member: node.0, incarnation, verdict }
    }
}
