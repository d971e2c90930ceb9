//! Varies a pinned plan, so that it still catches its bug after a change has shifted the timing of the run.

use crate::plan::LONGEST_MS;
use crate::{Plan, Rng};

/// Default number of variations of a pin. They miss a bug that one variation in 40 shows with a probability below 1 %.
pub const PIN_SEEDS: u64 = 200;

/// Returns a valid plan's faults with another seed. Each odd `index` also delays them all, by up to four timeouts.
///
/// Shrinking leaves a fault at about the first moment at which it can do harm. If the program then gets slower, the
/// fault comes too early under every seed. The faults keep their lengths and distances, since a test may rely on those.
pub fn variation(pin: &Plan, index: u64, timeout_ms: u64) -> Plan {
    let mut plan = pin.clone();
    plan.seed = pin.seed.wrapping_add(index).wrapping_add(1);
    if index.is_multiple_of(2) {
        return plan;
    }

    // Most changes shift a run only a little, so short delays are likelier.
    let mut rng = Rng::of(plan.seed, &[DELAY_STREAM]);
    let limit_ms = (MAX_DELAY_IN_TIMEOUTS * timeout_ms) >> rng.below(DELAY_SCALES);
    let delay_ms = (1 + rng.below(limit_ms)).min(LONGEST_MS - pin.duration_ms);

    plan.duration_ms += delay_ms;
    plan.traffic.move_times(|time_ms| time_ms + delay_ms);
    for fault in plan.faults.iter_mut().filter(|fault| !fault.kind.lasts_whole_run()) {
        fault.start_ms += delay_ms;
        fault.end_ms += delay_ms;
    }
    plan
}

/// Returns the line of a report that says how a [`variation`] differs from its pin.
pub fn describe_variation(pin: &Plan, variation: &Plan) -> String {
    let delay = match variation.duration_ms - pin.duration_ms {
        0 => String::new(),
        delay_ms => format!(" and a delay of {delay_ms} ms"),
    };
    format!(
        "This is the pinned plan of seed {}, with the seed {}{delay}. To repeat it, replay its plan, not its seed.",
        pin.seed, variation.seed
    )
}

const MAX_DELAY_IN_TIMEOUTS: u64 = 4;
/// Number of limits from which a delay gets one. Each is half of the one before.
const DELAY_SCALES: u64 = 7;
const DELAY_STREAM: u64 = u64::MAX - 6;
