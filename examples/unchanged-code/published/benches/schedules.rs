//! Schedules a second of the scheduler and of shuttle, for the same object and scenario.
//!
//! This is a test function, since `Threads` starts its child processes through the test harness.

use proofmark_testing::threads::{Threads, Value};
use std::time::Instant;

/// The mutexes of std and shuttle have the same methods, but no common trait.
macro_rules! stack {
    ($explorer:ident, $mutex:ty) => {
        Threads::$explorer(|| <$mutex>::new(Vec::<Value>::new()))
            .operation("push", |stack, call| stack.lock().unwrap().push(call.value()))
            .operation("pop", |stack, _| stack.lock().unwrap().pop())
    };
}

#[test]
fn schedules_a_second() {
    for scenario in SCENARIOS {
        let mut ours = Vec::new();
        let mut shuttle = Vec::new();
        for _ in 0..ROUNDS {
            // The scheduler chooses the number of schedules, and shuttle runs as many.
            let measurement = measure(stack!(scheduled, std::sync::Mutex<_>), scenario);
            ours.push(measurement.rate);
            shuttle.push(measure(stack!(shuttle, shuttle::sync::Mutex<_>).runs(measurement.schedules), scenario).rate);
        }

        let ours = median(ours);
        let shuttle = median(shuttle);
        println!("{scenario:?}: scheduler {ours:.0}/s, shuttle {shuttle:.0}/s, ratio {:.2}", ours / shuttle);
    }
}

struct Measurement {
    schedules: usize,
    /// Schedules a second, including the start of the child process and the check of the histories.
    rate: f64,
}

fn measure<T>(test: Threads<T>, scenario: &str) -> Measurement {
    let test = test.pin(scenario).max_calls(0).random_scenarios(0, 0).processes(1);
    let start = Instant::now();
    let schedules = u32::try_from(test.assert_ok().interleavings).unwrap();
    Measurement { schedules: schedules as usize, rate: f64::from(schedules) / start.elapsed().as_secs_f64() }
}

fn median(mut rates: Vec<f64>) -> f64 {
    rates.sort_by(f64::total_cmp);
    rates[rates.len() / 2]
}

/// The scheduler searches the first systematically, and the second at random.
const SCENARIOS: [&str; 2] = ["; push, pop | push, pop | pop;", "; push, pop, push | pop, push, pop | push, pop;"];
const ROUNDS: usize = 3;
