//! Real threads.

use super::{Body, Capabilities, Explorer, Plan, Runner, STACK_BYTES, Signal, Task, Tracer};
use crate::explorer::Extent;
use std::hash::{BuildHasher, RandomState};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Condvar, Mutex};
use std::time::Duration;
use std::{hint, thread};

pub(crate) static REAL: Explorer = Explorer {
    place: "on real threads",
    remedy: "On real threads, a deadlock or the lost wakeup of a `blocking` call looks like a hang.",
    alias: None,
    legend: None,
    capabilities: Capabilities { processors: 3, ..Capabilities::BASIC },
    runner: &Real,
    tracer: &Real,
    self_test: None,
};

struct Real;

impl Runner for Real {
    fn explore(&self, &Plan { options, threads, .. }: &Plan<'_>, body: Body) -> Extent {
        let runs = if threads == 0 { 1 } else { options.runs };
        for _ in 0..runs {
            body();
        }
        Extent::default()
    }

    fn parallel(&self, tasks: Vec<Task>) {
        // Waking a thread takes longer than most calls, so the threads spin until all have started.
        let missing = Arc::new(AtomicUsize::new(tasks.len()));
        let mut threads = Vec::new();
        for task in tasks {
            let missing = Arc::clone(&missing);
            let run = move || {
                missing.fetch_sub(1, Ordering::Relaxed);
                while (0..SPINS_PER_YIELD).all(|_| missing.load(Ordering::Relaxed) > 0) {
                    thread::yield_now();
                }
                task();
            };
            threads.push(thread::Builder::new().stack_size(STACK_BYTES).spawn(run).expect("a thread can be started"));
        }
        for thread in threads {
            thread.join().expect("a panic does not unwind");
        }
    }

    fn ticker(&self, _: bool) -> Box<dyn Fn() + Send + Sync> {
        // Random delays vary how the calls overlap.
        let seed = RandomState::new();
        Box::new(move || {
            for _ in 0..seed.hash_one(thread::current().id()) % MAX_DELAY_SPINS {
                hint::spin_loop();
            }
        })
    }

    fn yield_now(&self) {
        thread::yield_now();
    }

    fn pause(&self, _: u64, _: bool) {
        // Unlike a spin, this lets the others run even on one processor.
        thread::sleep(PAUSE);
    }

    fn signal(&self) -> Box<dyn Signal> {
        Box::<Counter>::default()
    }
}

impl Tracer for Real {}

define_counter!();

pub(crate) const PAUSE: Duration = Duration::from_micros(20);
const SPINS_PER_YIELD: usize = 2_000;
const MAX_DELAY_SPINS: u64 = 32;
