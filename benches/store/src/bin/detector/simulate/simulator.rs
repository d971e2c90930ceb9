//! A discrete-event simulator in virtual time. Steps take no time.

use super::contender::{Contender, Output, Outputs};
use super::outcome::{Outcome, Recorder};
use super::scenario::{LATENCY, PACKET_BYTES, Scenario};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use std::collections::BTreeMap;
use std::time::Duration;

struct Simulator<'a, C: Contender> {
    scenario: &'a Scenario,
    /// The events and their nodes, by time and then by the order in which they were scheduled.
    events: BTreeMap<(Duration, u64), (u16, Event<C>)>,
    scheduled: u64,
    random: SmallRng,
    recorder: Recorder<'a>,
}

enum Event<C: Contender> {
    Message { from: u16, message: C::Message },
    Timer(C::Timer),
}

/// Runs a scenario to its end.
pub fn run<C: Contender>(settings: &C::Settings, scenario: &Scenario) -> Outcome {
    // The scenario has used the seed itself.
    let random = SmallRng::seed_from_u64(!scenario.seed);
    let recorder = Recorder::new(scenario);
    let mut simulator = Simulator { scenario, events: BTreeMap::new(), scheduled: 0, random, recorder };
    let mut nodes: Vec<C> = (0..scenario.nodes).map(|id| simulator.start(id, settings)).collect();
    let mut out = Vec::new();
    while let Some((now, id, event)) = simulator.next_event() {
        let node = &mut nodes[usize::from(id)];
        match event {
            Event::Message { from, message } => node.receive(now, from, message, &mut out),
            Event::Timer(timer) => node.fire(now, timer, &mut out),
        }
        simulator.carry_out(now, id, &mut out);
    }
    simulator.recorder.finish()
}

impl<C: Contender> Simulator<'_, C> {
    /// Starts a node. Its timers begin at a random time in the first second, so that nodes do not probe in step.
    fn start(&mut self, id: u16, settings: &C::Settings) -> C {
        let mut out = Vec::new();
        let node = C::start(id, self.scenario.nodes, settings, SmallRng::from_rng(&mut self.random), &mut out);
        let offset = self.random.random_range(Duration::ZERO..Duration::from_secs(1));
        self.carry_out(offset, id, &mut out);
        node
    }

    /// Returns the next event of a running node. A paused node gets its messages and timers when it resumes, in the
    /// order in which they were due.
    fn next_event(&mut self) -> Option<(Duration, u16, Event<C>)> {
        loop {
            let ((now, _), (id, event)) = self.events.pop_first().filter(|((now, _), _)| *now < self.scenario.end)?;
            match self.scenario.pauses[usize::from(id)].iter().find(|pause| pause.contains(&now)) {
                Some(pause) => self.schedule(pause.end, id, event),
                None if self.scenario.has_crashed(id, now) => {}
                None => return Some((now, id, event)),
            }
        }
    }

    fn carry_out(&mut self, now: Duration, id: u16, out: &mut Outputs<C>) {
        for output in out.drain(..) {
            match output {
                Output::Send { to, message, bytes } => {
                    self.recorder.count_message(now, bytes);
                    // A large message needs several packets, and is lost with any of them.
                    if (0..bytes.div_ceil(PACKET_BYTES)).all(|_| !self.random.random_bool(self.scenario.loss)) {
                        let arrival = now + self.random.random_range(LATENCY);
                        self.schedule(arrival, to, Event::Message { from: id, message });
                    }
                }
                Output::Arm { timer, after } => self.schedule(now + after, id, Event::Timer(timer)),
                Output::Report(report) => self.recorder.record(now, id, report),
            }
        }
    }

    fn schedule(&mut self, due: Duration, id: u16, event: Event<C>) {
        self.scheduled += 1;
        self.events.insert((due, self.scheduled), (id, event));
    }
}
