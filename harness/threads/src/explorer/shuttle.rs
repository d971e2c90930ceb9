//! Random interleavings, chosen by shuttle.

use super::capabilities::{Capabilities, Threading};
use super::{Body, Explorer, Plan, Runner, STACK_BYTES, Sample, SelfTest, Signal, Task, Tracer};
use crate::explorer::Extent;
use crate::failure::Kind;
use shuttle::scheduler::{PctScheduler, RandomScheduler};
use shuttle::sync::{Condvar, Mutex};
use shuttle::{Config, FailurePersistence, MaxSteps, thread};
use std::sync::Arc;
use std::time::Duration;

pub(crate) static SHUTTLE: Explorer = Explorer {
    place: "under shuttle",
    remedy: "The object must use the atomics and locks of shuttle 0.9: enable the feature or `--cfg` that selects \
             them.",
    alias: None,
    legend: None,
    capabilities: Capabilities { threading: Threading::Coroutines, ..Capabilities::BASIC },
    runner: &Shuttle,
    tracer: &Shuttle,
    self_test: Some(&Shuttle),
};

struct Shuttle;

impl Runner for Shuttle {
    fn explore(&self, &Plan { options, threads, .. }: &Plan<'_>, body: Body) -> Extent {
        let mut config = Config::new();
        config.stack_size = STACK_BYTES;
        config.failure_persistence = FailurePersistence::None;
        config.max_steps = MaxSteps::FailAfter(options.max_branches);
        config.silence_warnings = true;

        // Uniform choices rarely delay a thread for long, so half of the runs use priorities (PCT).
        let runs = if threads == 0 { 1 } else { options.runs };
        let with_priorities = if threads > 1 { runs / 2 } else { 0 };
        let uniform = RandomScheduler::new_from_seed(options.seed, runs - with_priorities);
        let same_body = Arc::clone(&body);
        shuttle::Runner::new(uniform, config.clone()).run(move || same_body());
        if with_priorities > 0 {
            // A search of depth d changes the priorities d - 1 times.
            let depth = usize::from(options.preemptions) + 1;
            let priorities = PctScheduler::new_from_seed(options.seed, depth, with_priorities);
            shuttle::Runner::new(priorities, config).run(move || body());
        }
        Extent::default()
    }

    fn parallel(&self, tasks: Vec<Task>) {
        let threads: Vec<_> = tasks.into_iter().map(thread::spawn).collect();
        for thread in threads {
            thread.join().expect("a panic does not unwind");
        }
    }

    fn ticker(&self, _: bool) -> Box<dyn Fn() + Send + Sync> {
        Box::new(allow_switch)
    }

    fn pause(&self, _: u64, _: bool) {
        allow_switch();
    }

    fn yield_now(&self) {
        thread::yield_now();
    }

    fn signal(&self) -> Box<dyn Signal> {
        Box::<Counter>::default()
    }
}

impl Tracer for Shuttle {
    fn accesses(&self) -> u64 {
        // This also counts the times that the same thread has continued.
        shuttle::current::context_switches() as u64
    }
}

impl SelfTest for Shuttle {
    fn samples(&self) -> &'static [Sample] {
        &[
            Sample { name: "a correct program", failure: None, body: || () },
            Sample { name: "a deadlock", failure: Some(Kind::Deadlock), body: || _ = Counter::default().wait(0) },
            Sample { name: "an endless loop", failure: Some(Kind::Incomplete), body: spin },
        ]
    }
}

/// Unlike `yield_now`, this does not lower the thread's priority.
fn allow_switch() {
    thread::sleep(Duration::ZERO);
}

fn spin() {
    loop {
        thread::yield_now();
    }
}

define_counter!();
