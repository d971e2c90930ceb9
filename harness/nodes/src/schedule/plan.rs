//! The random choices that hold for a whole run.
//!
//! Each run omits many kinds of event and has others in excess, since one kind of event often hides the effect of
//! another (Groce et al., *Swarm Testing*, 2012).

use fastrand::Rng;

#[derive(Clone)]
pub(crate) struct Plan {
    pub(crate) rates: Rates,
    /// The weight of each specification's requests among those of the same purpose.
    pub(super) weights: Vec<usize>,
    /// Whether messages arrive in the order in which they were sent, also on different links.
    pub(super) is_oldest_first: bool,
    /// The seed of each phase.
    pub(crate) phases: Vec<u64>,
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

    // For each message.
    pub(super) loss: u32,
    pub(super) duplication: u32,
    pub(super) delay: u32,

    // For each step in which no message can arrive.
    pub(super) idle_request: u32,
    pub(super) common_time: u32,

    // For each signal.
    pub(super) restart_at_signal: u32,
    pub(super) request_at_signal: u32,

    // For each phase.
    pub(super) partition: u32,
    pub(super) bare_quorum: u32,
    pub(super) end_at_signal: u32,
    pub(super) crash_focus: u32,
    pub(super) pause_focus: u32,
    pub(super) stop: u32,
    pub(super) lose_backlog: u32,
}

impl Plan {
    pub(crate) fn draw(rng: &mut Rng, specifications: usize) -> Self {
        let mut rates = Rates {
            request: pick(rng, &[0, 20, 50, 150]),
            call: pick(rng, &[0, 10, 30, 100]),
            early_timer: pick(rng, &[0, 20, 100, 250]),
            crash: pick(rng, &[0, 0, 5, 30]),
            batch: pick(rng, &[0, 0, 50, 200]),
            late_message: pick(rng, &[5, 30, 100]),
            loss: pick(rng, &[0, 0, 10, 100]),
            duplication: pick(rng, &[0, 0, 50, 300]),
            delay: pick(rng, &[0, 0, 50, 200]),
            idle_request: pick(rng, &[50, 200, 500]),
            common_time: pick(rng, &[0, 300, 900]),
            restart_at_signal: pick(rng, &[0, 0, 0, 50, 300]),
            request_at_signal: pick(rng, &[0, 300, 700]),
            partition: pick(rng, &[300, 800, 800]),
            bare_quorum: pick(rng, &[300, 700]),
            end_at_signal: pick(rng, &[0, 500, 900]),
            crash_focus: pick(rng, &[0, 0, 200, 600]),
            pause_focus: pick(rng, &[0, 300]),
            stop: pick(rng, &[0, 0, 150]),
            lose_backlog: pick(rng, &[0, 500, 900]),
        };

        // Deep bugs need several changes of leader at exact moments, and other faults would disturb those.
        if rng.u32(..3) == 0 {
            rates = Rates {
                request: 0,
                call: 0,
                early_timer: 0,
                crash: 0,
                batch: 0,
                loss: 0,
                delay: 0,
                late_message: rates.late_message / 4,
                restart_at_signal: 0,
                partition: 1000,
                bare_quorum: 1000,
                end_at_signal: 1000,
                lose_backlog: pick(rng, &[500, 1000]),
                ..rates
            };
        }

        Self {
            rates,
            weights: (0..specifications).map(|_| pick(rng, &[0, 1, 1, 4])).collect(),
            is_oldest_first: rng.u32(..4) == 0,
            phases: (0..pick(rng, &[2, 4, 8, 12, 20])).map(|_| rng.u64(..)).collect(),
        }
    }
}

pub(super) fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.usize(..choices.len())]
}

pub(super) fn happens(rng: &mut Rng, thousandths: u32) -> bool {
    thousandths > 0 && rng.u32(..1000) < thousandths
}
