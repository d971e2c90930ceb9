//! The random choices that hold for a whole run.
//!
//! Each run omits many kinds of event and has others in excess, since one kind of event often hides the effect of
//! another (Groce et al., *Swarm Testing*, 2012).

use crate::nodes::test::Test;
use fastrand::Rng;

#[derive(Clone)]
pub(crate) struct Plan {
    pub(crate) rates: Rates,
    /// The weight of each specification's requests among those of the same purpose.
    pub(super) weights: Vec<usize>,
    /// Whether messages arrive in the order in which they were sent, also on different links.
    pub(super) is_oldest_first: bool,
    /// Whether a likely leader's messages to itself, which may stand for its disk, arrive after all others.
    pub(super) has_slow_disks: bool,
    /// The factor for the length of phases that wait for a signal. Some protocols need many steps for a decision.
    pub(super) stretch: usize,
    /// The seed of each phase.
    pub(crate) phases: Vec<u64>,
    /// Present if the phases are a [contest](super::contest). It is the plan that follows if they decide nothing.
    pub(super) after_contest: Option<Box<Plan>>,
}

/// Probabilities, in thousandths.
#[derive(Clone, Copy)]
pub(crate) struct Rates {
    // For each step.
    pub(super) request: u32,
    pub(super) call: u32,
    pub(super) early_timer: u32,
    pub(super) crash: u32,
    pub(super) batch: u32,
    pub(super) late_message: u32,
    /// A message arrives across the partition.
    pub(super) straggler: u32,

    // For each message.
    pub(super) loss: u32,
    pub(super) duplication: u32,
    pub(super) delay: u32,
    pub(super) restart_after_answer: u32,

    // For each step in which no message can arrive.
    pub(super) idle_request: u32,
    pub(super) common_time: u32,

    // For each signal.
    pub(super) restart_at_signal: u32,
    pub(super) request_at_signal: u32,
    pub(super) read_at_decision: u32,

    // For each phase.
    pub(super) partition: u32,
    pub(super) bare_quorum: u32,
    pub(super) exclude_focus: u32,
    pub(super) end_at_signal: u32,
    pub(super) slow_node: u32,
    pub(super) last_request: u32,
    /// Two nodes time out at once.
    pub(super) rivals: u32,
    pub(super) crash_focus: u32,
    pub(super) pause_focus: u32,
    pub(super) stop: u32,
    pub(super) lose_backlog: u32,
}

impl Plan {
    pub(crate) fn draw(rng: &mut Rng, test: &Test) -> Self {
        let ordinary = Self::draw_ordinary(rng, test.specifications.len());
        if !test.log.is_single || rng.u32(..RUNS_PER_ORDINARY_RUN) == 0 {
            return ordinary;
        }
        Self {
            rates: Rates::draw(rng).for_contest(rng),
            phases: (0..pick(rng, &[8, 16])).map(|_| rng.u64(..)).collect(),
            after_contest: Some(Box::new(ordinary.clone())),
            ..ordinary
        }
    }

    fn draw_ordinary(rng: &mut Rng, specifications: usize) -> Self {
        let mut rates = Rates::draw(rng);
        let mut phases = pick(rng, &[2, 4, 8, 12, 20]);
        let mut stretch = pick(rng, &[2, 2, 6]);
        match rng.u32(..9) {
            0..2 => rates = rates.for_changes_of_leader(rng),
            2 => rates = rates.for_steady_work(),
            3..7 => {
                // These runs are short, since every node can win only while the logs are alike.
                phases = pick(rng, &[2, 3, 6]);
                stretch = 1;
                rates = rates.for_contested_elections(rng);
            }
            _ => {}
        }

        Self {
            rates,
            weights: (0..specifications).map(|_| pick(rng, &[0, 1, 1, 4])).collect(),
            is_oldest_first: rng.u32(..4) == 0,
            has_slow_disks: rng.bool(),
            stretch,
            phases: (0..phases).map(|_| rng.u64(..)).collect(),
            after_contest: None,
        }
    }
}

impl Rates {
    fn draw(rng: &mut Rng) -> Self {
        Self {
            request: pick(rng, &[0, 20, 50, 150]),
            call: pick(rng, &[0, 10, 30, 100]),
            early_timer: pick(rng, &[0, 20, 100, 250]),
            crash: pick(rng, &[0, 0, 5, 30]),
            batch: pick(rng, &[0, 0, 50, 200]),
            late_message: pick(rng, &[5, 30, 100]),
            straggler: pick(rng, &[0, 0, 20]),
            loss: pick(rng, &[0, 0, 10, 100]),
            duplication: pick(rng, &[0, 0, 50, 300]),
            delay: pick(rng, &[0, 0, 50, 200]),
            restart_after_answer: 0,
            idle_request: pick(rng, &[50, 200, 500]),
            common_time: pick(rng, &[0, 300, 900]),
            restart_at_signal: pick(rng, &[0, 0, 0, 50, 300]),
            request_at_signal: pick(rng, &[0, 300, 700]),
            read_at_decision: pick(rng, &[300, 1000]),
            partition: pick(rng, &[300, 800, 800]),
            bare_quorum: pick(rng, &[300, 700]),
            exclude_focus: 800,
            end_at_signal: pick(rng, &[0, 500, 900]),
            slow_node: pick(rng, &[0, 500]),
            last_request: pick(rng, &[0, 300, 800]),
            rivals: pick(rng, &[0, 0, 500]),
            crash_focus: pick(rng, &[0, 0, 200, 600]),
            pause_focus: pick(rng, &[0, 300]),
            stop: pick(rng, &[0, 0, 150]),
            lose_backlog: pick(rng, &[0, 500, 900]),
        }
    }

    /// Deep bugs need several changes of leader at exact moments, and other faults would disturb those.
    fn for_changes_of_leader(self, rng: &mut Rng) -> Self {
        Self {
            request: 0,
            call: 0,
            early_timer: 0,
            crash: 0,
            batch: 0,
            loss: 0,
            delay: 0,
            late_message: self.late_message / 4,
            restart_at_signal: 0,
            partition: 1000,
            bare_quorum: 1000,
            end_at_signal: 1000,
            lose_backlog: pick(rng, &[500, 1000]),
            ..self
        }
    }

    /// Leases, snapshots and changes of members need a cluster that works well between its faults.
    fn for_steady_work(self) -> Self {
        Self {
            early_timer: 0,
            crash: 0,
            loss: self.loss / 4,
            delay: self.delay / 4,
            idle_request: 500,
            common_time: 1000,
            restart_at_signal: 0,
            request_at_signal: 700,
            rivals: 0,
            stop: 0,
            ..self
        }
    }

    /// A forgotten vote or promise shows only if a rival's request arrives soon afterwards.
    fn for_contested_elections(self, rng: &mut Rng) -> Self {
        Self {
            early_timer: pick(rng, &[20, 100]),
            delay: pick(rng, &[100, 300]),
            late_message: pick(rng, &[50, 200]),
            restart_after_answer: pick(rng, &[0, 100, 250]),
            request_at_signal: 700,
            end_at_signal: 1000,
            exclude_focus: 300,
            rivals: 900,
            crash_focus: 500,
            stop: 0,
            lose_backlog: 0,
            ..self
        }
    }

    /// The phases of a contest start its attempts, so few other requests and timers may disturb them.
    fn for_contest(self, rng: &mut Rng) -> Self {
        Self {
            request: pick(rng, &[0, 0, 20]),
            early_timer: pick(rng, &[0, 0, 20]),
            delay: pick(rng, &[0, 100, 300]),
            late_message: pick(rng, &[30, 100, 200]),
            restart_after_answer: pick(rng, &[0, 100, 250]),
            idle_request: 500,
            common_time: pick(rng, &[0, 300]),
            request_at_signal: 0,
            partition: pick(rng, &[500, 1000]),
            end_at_signal: pick(rng, &[500, 800]),
            rivals: pick(rng, &[0, 300]),
            crash_focus: pick(rng, &[0, 200, 600]),
            stop: self.stop / 4,
            lose_backlog: pick(rng, &[0, 500, 900]),
            ..self
        }
    }
}

pub(super) fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.usize(..choices.len())]
}

pub(super) fn happens(rng: &mut Rng, thousandths: u32) -> bool {
    thousandths > 0 && rng.u32(..1000) < thousandths
}

/// If the nodes decide one value, one run in this many is no contest. Those long runs take about a third of the steps.
const RUNS_PER_ORDINARY_RUN: u32 = 16;
