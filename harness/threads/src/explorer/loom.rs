//! All interleavings up to a number of preemptions, explored by loom.

use super::capabilities::{Capabilities, RaceCheck, Strategy, Threading};
use super::{Body, Cell, Explorer, Plan, Runner, STACK_BYTES, Sample, SelfTest, Signal, Task, Trace, Tracer, loom_log};
use crate::explorer::{Extent, Options};
use crate::failure::Kind;
use loom::cell::UnsafeCell;
use loom::sync::{Condvar, Mutex};
use loom::thread;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

pub(crate) static LOOM: Explorer = Explorer {
    place: "under loom",
    remedy: "The object must use the atomics and locks of loom 0.7. Most crates need RUSTFLAGS=\"--cfg loom\" for \
             that, and some also their feature `loom`.",
    alias: None,
    legend: None,
    capabilities: Capabilities {
        threading: Threading::Coroutines,
        strategy: Strategy::Exhaustive,
        race_check: RaceCheck::Cells,
        max_threads: 3,
        has_weak_memory: true,
        ..Capabilities::BASIC
    },
    runner: &Loom,
    tracer: &Loom,
    self_test: Some(&Loom),
};

struct Loom;

impl Runner for Loom {
    fn explore(&self, &Plan { options, threads, .. }: &Plan<'_>, body: Body) -> Extent {
        let is_abandoned = search(options, threads, options.preemptions, None, Arc::clone(&body));
        if is_abandoned {
            search(options, threads, 1, None, body);
        } else if threads > 1 && options.runs_beyond_bound() > 0 {
            search(options, threads, options.preemptions.saturating_add(1), Some(options.runs_beyond_bound()), body);
        }
        Extent { has_lower_bound: is_abandoned, ..Extent::default() }
    }

    fn parallel(&self, tasks: Vec<Task>) {
        // `unpark` synchronises as `join` does, but adds no interleavings.
        let running = Arc::new(AtomicUsize::new(tasks.len()));
        for task in tasks {
            let running = Arc::clone(&running);
            let parent = thread::current();
            let run = move || {
                task();
                running.fetch_sub(1, Ordering::Relaxed);
                parent.unpark();
            };
            // loom passes the size on as a number of words.
            thread::Builder::new()
                .stack_size(STACK_BYTES / size_of::<usize>())
                .spawn(run)
                .expect("loom returns no error");
        }
        while running.load(Ordering::Relaxed) > 0 {
            thread::park();
        }
    }

    fn ticker(&self, synchronises: bool) -> Box<dyn Fn() + Send + Sync> {
        if synchronises {
            let clock = loom::sync::atomic::AtomicUsize::new(0);
            return Box::new(move || _ = clock.fetch_add(1, Ordering::AcqRel));
        }
        // loom tries all orders of these notifications, which synchronise nothing. A relaxed atomic would, together with
        // the object's fences. Without any tick, loom misses orders, since it remembers only the last load of an atomic.
        let unheard = Condvar::new();
        Box::new(move || unheard.notify_one())
    }

    fn yield_now(&self) {
        thread::yield_now();
    }

    fn signal(&self) -> Box<dyn Signal> {
        Box::<Counter>::default()
    }

    fn stop_branching(&self) {
        loom::skip_branch();
    }

    fn cell(&self) -> Option<Box<dyn Cell>> {
        Some(Box::new(UnsafeCell::new(())))
    }
}

impl Tracer for Loom {
    fn accesses(&self) -> u64 {
        loom_log::branches()
    }

    fn has_yielded(&self) -> bool {
        loom_log::yields() > 0
    }

    fn start_trace(&self, now: Box<dyn Fn() -> usize + Send>) {
        loom_log::start_trace(now);
    }

    fn take_trace(&self) -> Trace {
        loom_log::take_trace()
    }
}

impl SelfTest for Loom {
    fn samples(&self) -> &'static [Sample] {
        &[
            Sample { name: "a correct program", failure: None, body: || () },
            Sample { name: "a deadlock", failure: Some(Kind::Deadlock), body: thread::park },
            Sample { name: "a data race", failure: Some(Kind::Race), body: race },
            Sample { name: "a leak", failure: Some(Kind::Leak), body: || std::mem::forget(loom::sync::Arc::new(())) },
            Sample { name: "an endless loop", failure: Some(Kind::Incomplete), body: spin },
            Sample { name: "an excess of threads", failure: Some(Kind::Incomplete), body: spawn_too_many },
            Sample { name: "`unpark` during `join`", failure: Some(Kind::Incomplete), body: unpark_during_join },
        ]
    }

    fn can_trace(&self, options: &Options) -> bool {
        self.explore(&Plan::new(options, 2), Arc::new(log_each_event));
        loom_log::has_seen_each_event()
    }
}

/// Runs loom. Returns whether the search was abandoned because an interleaving had too many yields.
fn search(options: &Options, threads: usize, preemptions: u8, max_runs: Option<usize>, body: Body) -> bool {
    // Two threads that spin for a third can yield to each other for ever. loom counts no preemption for that, and so
    // tries ever longer interleavings. Once its preemptions are spent, it schedules fairly.
    let can_starve = threads > 2 && preemptions > 1;
    let max_yields = if can_starve { MAX_YIELDS } else { usize::MAX };

    let mut builder = loom::model::Builder::new();
    builder.preemption_bound = Some(preemptions.into());
    builder.max_branches = options.max_branches;
    builder.location = true;
    // loom's environment variables would otherwise end the search unnoticed.
    builder.max_duration = None;
    builder.checkpoint_file = None;
    // loom counts from 1, and compares the count with its limit only at a checkpoint.
    builder.max_permutations = max_runs.map(|runs| runs.saturating_add(1));
    builder.checkpoint_interval = builder.max_permutations.unwrap_or(usize::MAX);

    let result = Arc::new(AtomicBool::new(false));
    let is_abandoned = Arc::clone(&result);
    let execution = move || {
        if is_abandoned.load(Ordering::Relaxed) {
            // loom cannot be stopped, but without new branches it soon runs out of old ones.
            loom::skip_branch();
        }
        loom_log::begin_execution();

        // The size of the first thread's stack cannot be set, so the body gets another.
        let body = Arc::clone(&body);
        Loom.parallel(vec![Box::new(move || body())]);
        if loom_log::yields() > max_yields {
            is_abandoned.store(true, Ordering::Relaxed);
        }
    };
    loom_log::listen(|| builder.check(execution));
    result.load(Ordering::Relaxed)
}

fn race() {
    let cell = Rc::new(UnsafeCell::new(()));
    let same_cell = Rc::clone(&cell);
    thread::spawn(move || same_cell.write());
    thread::yield_now();
    // The panic hook needs this thread's larger stack.
    cell.write();
}

fn spin() {
    loop {
        thread::yield_now();
    }
}

fn spawn_too_many() {
    loom::skip_branch();
    for _ in 0..loom::MAX_THREADS {
        thread::spawn(|| ());
    }
}

fn unpark_during_join() {
    let parent = thread::current();
    let child = thread::spawn(move || {
        parent.unpark();
        thread::yield_now();
    });
    child.join().expect("a panic does not unwind");
}

/// Traces one interleaving of two threads that yield, and that access two atomics in every way.
fn log_each_event() {
    loom::skip_branch();
    loom_log::start_trace(Box::new(|| 0));
    let atomics = Arc::new([0, 0].map(loom::sync::atomic::AtomicUsize::new));
    let task = move || {
        for atomic in &*atomics {
            atomic.fetch_add(1, Ordering::SeqCst);
            atomic.load(Ordering::SeqCst);
            atomic.store(0, Ordering::SeqCst);
        }
        thread::yield_now();
    };
    Loom.parallel(vec![Box::new(task.clone()), Box::new(task)]);
}

impl Cell for UnsafeCell<()> {
    fn read(&self) {
        self.with(|_| ());
    }

    fn write(&self) {
        self.with_mut(|_| ());
    }
}

define_counter!();

/// Number of yields in one interleaving beyond which threads are taken to starve another.
const MAX_YIELDS: usize = 12;
