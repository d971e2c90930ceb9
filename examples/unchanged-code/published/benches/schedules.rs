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
            ours.push(rate(stack!(scheduled, std::sync::Mutex<_>), scenario));
            shuttle.push(rate(stack!(shuttle, shuttle::sync::Mutex<_>), scenario));
        }

        let ours = median(ours);
        let shuttle = median(shuttle);
        println!("{scenario:?}: scheduler {ours:.0}/s, shuttle {shuttle:.0}/s, ratio {:.2}", ours / shuttle);
    }
}

/// Returns the schedules a second in one child process, including its start and the check of the histories.
fn rate<T>(test: Threads<T>, scenario: &str) -> f64 {
    let test = test.pin(scenario).max_calls(0).random_scenarios(0, 0).processes(1).runs(RUNS);
    let start = Instant::now();
    let coverage = test.run();
    coverage.interleavings as f64 / start.elapsed().as_secs_f64()
}

fn median(mut rates: Vec<f64>) -> f64 {
    rates.sort_by(f64::total_cmp);
    rates[rates.len() / 2]
}

const SCENARIOS: [&str; 2] = ["; push, pop | push, pop;", "; push, pop, push | pop, push, pop | push, pop;"];
const ROUNDS: usize = 3;
const RUNS: usize = 5_000;
