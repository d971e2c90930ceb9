//! The measurements of a run: the nodes' reports, compared with what really happened.

use super::contender::{Report, Verdict};
use super::scenario::{RECOVERY, Scenario, WARM_UP};
use std::collections::{HashMap, HashSet};
use std::time::Duration;

/// The measurements of one or more runs, after their warm-up.
#[derive(Default, PartialEq)]
pub struct Outcome {
    pub detections: Vec<Detection>,
    /// The false suspicions of paused and of healthy members, then the false deaths of both. An incarnation counts
    /// once, however many nodes accuse it.
    pub mistakes: [u64; 4],
    pub messages: u64,
    pub bytes: usize,
    /// The sum of the times for which the nodes have not crashed.
    pub node_time: Duration,
}

/// The seconds from a crash until nodes hold the member dead. They are infinite if the run ends before that.
#[derive(PartialEq)]
pub struct Detection {
    pub first: f64,
    /// The time for all survivors that did not pause before their verdict, if there are any.
    pub unpaused: Option<f64>,
    /// The time for all survivors.
    pub all: f64,
}

pub struct Recorder<'a> {
    scenario: &'a Scenario,
    outcome: Outcome,
    accusations: HashSet<Report>,
    /// The time since which an observer holds a member dead, by observer and member.
    dead_since: HashMap<(u16, u16), Duration>,
}

impl Outcome {
    pub fn add(&mut self, other: Self) {
        self.detections.extend(other.detections);
        self.mistakes.iter_mut().zip(other.mistakes).for_each(|(sum, count)| *sum += count);
        self.messages += other.messages;
        self.bytes += other.bytes;
        self.node_time += other.node_time;
    }
}

impl<'a> Recorder<'a> {
    pub fn new(scenario: &'a Scenario) -> Self {
        Self { scenario, outcome: Outcome::default(), accusations: HashSet::new(), dead_since: HashMap::new() }
    }

    pub fn count_message(&mut self, now: Duration, bytes: usize) {
        if now >= WARM_UP {
            self.outcome.messages += 1;
            self.outcome.bytes += bytes;
        }
    }

    pub fn record(&mut self, now: Duration, observer: u16, report: Report) {
        let Report { member, verdict, .. } = report;
        if self.scenario.crashes.contains_key(&member) {
            if verdict == Verdict::Dead {
                self.dead_since.entry((observer, member)).or_insert(now);
            } else {
                self.dead_since.remove(&(observer, member));
            }
        }
        let is_new = verdict != Verdict::Alive && self.accusations.insert(report);
        if is_new && now >= WARM_UP && !self.scenario.has_crashed(member, now) {
            let is_healthy = !self.scenario.is_paused(member, now.saturating_sub(RECOVERY), now);
            self.outcome.mistakes[2 * usize::from(verdict == Verdict::Dead) + usize::from(is_healthy)] += 1;
        }
    }

    pub fn finish(self) -> Outcome {
        let Scenario { nodes, crashes, end, .. } = self.scenario;
        let detections = crashes.iter().map(|(&member, &crash)| self.detection(member, crash)).collect();
        let node_time = (0..*nodes).map(|node| crashes.get(&node).unwrap_or(end).saturating_sub(WARM_UP)).sum();
        Outcome { detections, node_time, ..self.outcome }
    }

    fn detection(&self, member: u16, crash: Duration) -> Detection {
        let mut detection = Detection { first: f64::INFINITY, unpaused: None, all: 0.0 };
        for observer in (0..self.scenario.nodes).filter(|node| !self.scenario.crashes.contains_key(node)) {
            let verdict = self.dead_since.get(&(observer, member)).copied();
            let delay = verdict.map_or(f64::INFINITY, |time| time.saturating_sub(crash).as_secs_f64());
            detection.first = detection.first.min(delay);
            detection.all = detection.all.max(delay);
            if !self.scenario.is_paused(observer, crash, verdict.unwrap_or(self.scenario.end)) {
                detection.unpaused = Some(detection.unpaused.map_or(delay, |others| others.max(delay)));
            }
        }
        detection
    }
}
