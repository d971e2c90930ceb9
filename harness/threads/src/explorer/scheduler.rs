//! Unchanged code on real threads, of which only one runs at a time.
//!
//! The compiler turns each atomic access into a call (`harness/threads/instrument`), and `proofmark-hooks` redirects
//! futexes, threads, clocks and random numbers. Threads can switch at all of these. Each execution has new threads, and
//! so new thread-locals. A thread is hidden from the scheduler except while it runs the object's code.
//!
//! | Module | Job |
//! | --- | --- |
//! | `turns` | receives the hooks, and hands the turn from one real thread to the next |
//! | `state` | knows which threads can run, and picks one |
//! | `steps`, `spin` | the points of an execution, and the detection of spin loops |
//! | `search`, `needs`, `unseen` | choose the schedules of a scenario |
//! | `trace` | describes an execution for a report |

mod needs;
mod search;
mod spin;
mod state;
mod steps;
mod trace;
mod turns;
mod unseen;

use super::capabilities::{Capabilities, RaceCheck, Strategy, Threading};
use super::{Body, Explorer, Plan, Probe, Runner, Sample, SelfTest, Signal, Task, Trace, Tracer};
use crate::explorer::{Clock, Extent, Options};
use crate::failure::Kind;
use crate::schedule::Schedule;
use proofmark_base::lock;
use proofmark_hooks as hooks;
use std::ops::Range;
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};
use std::{mem, thread};

pub(crate) static SCHEDULER: Explorer = Explorer {
    place: "under the scheduler",
    remedy: "The scheduler switches threads at Rust's atomics, locks, parking and sleeps. It does not see C code, \
             assembly or I/O, and a thread that waits there stops all others.",
    alias: Some("test-threads"),
    legend: Some(NAMES),
    capabilities: Capabilities {
        threading: Threading::Turns,
        strategy: Strategy::Adaptive,
        race_check: RaceCheck::Pauses,
        fails_weak_exchanges: true,
        sees_std: true,
        detects_spins: true,
        has_schedules: true,
        continues_after_bugs: true,
        stops_at_time_limit: true,
        ..Capabilities::BASIC
    },
    runner: &Scheduler,
    tracer: &Scheduler,
    self_test: Some(&Scheduler),
};

struct Scheduler;

impl Runner for Scheduler {
    fn explore(&self, plan: &Plan<'_>, body: Body) -> Extent {
        hooks::stay_on_processor();
        lock(&SCHEDULES).clear();
        turns::forget_doubt();
        let mut clock = Clock::Unread;
        let extent = search::run(plan, DEADLINE.get().copied(), &mut |chooser| {
            let execution = turns::execute(plan, chooser, Arc::clone(&body));
            lock(&SCHEDULES).push(turns::with_state(|state| state.schedule.clone()));
            clock = clock.max(turns::with_state(|state| state.use_of_clock()));
            execution
        });
        Extent { clock, ..extent }
    }

    fn parallel(&self, tasks: Vec<Task>) {
        turns::parallel(tasks);
    }

    fn ticker(&self, _: bool) -> Box<dyn Fn() + Send + Sync> {
        Box::new(turns::begin_call)
    }

    fn signal(&self) -> Box<dyn Signal> {
        Box::<Counter>::default()
    }

    fn yield_now(&self) {
        turns::give_way();
    }

    fn pause(&self, value: u64, is_write: bool) {
        turns::access_value(value, is_write);
    }

    fn settle(&self) -> bool {
        turns::settle()
    }

    fn ignore(&self, address: usize) {
        turns::with_state(|state| state.ignored.push(address));
    }

    fn stop_branching(&self) {
        turns::with_state(|state| state.is_branching = false);
    }

    fn prepare_command(&self, command: &mut Command) {
        // glibc then overwrites new and freed memory, so that a use after free has an effect.
        command.env("GLIBC_TUNABLES", "glibc.malloc.perturb=165:glibc.malloc.tcache_count=0");
    }

    fn prepare_process(&self, weak_exchanges: &[Range<isize>], time_left: Option<Duration>) {
        hooks::catch_crashes();
        hooks::fail_weak_exchanges(weak_exchanges);
        // The self-test always runs to its end, and no other thread could end its deadlock.
        if let Some(time_left) = time_left {
            turns::note_foreign_threads();
            if let Some(deadline) = Instant::now().checked_add(time_left) {
                DEADLINE.get_or_init(|| deadline);
            }
        }
    }
}

impl Tracer for Scheduler {
    fn accesses(&self) -> u64 {
        turns::with_state(|state| state.atomics)
    }

    fn clock_reads(&self) -> u32 {
        turns::with_state(|state| state.clock_reads)
    }

    fn has_yielded(&self) -> bool {
        turns::with_state(|state| state.has_spun)
    }

    fn crash(&self) -> Option<&'static str> {
        hooks::crash()
    }

    fn doubt(&self) -> Option<&'static str> {
        turns::doubt()
    }

    fn take_schedules(&self) -> Vec<Schedule> {
        let mut schedules = mem::take(&mut *lock(&SCHEDULES));
        // This is that of an execution which has not finished, if there is one.
        schedules.push(turns::with_state(|state| state.schedule.clone()));
        schedules
    }

    fn start_trace(&self, now: Box<dyn Fn() -> usize + Send>) {
        turns::with_state(|state| state.recorder = Some(trace::Recorder::new(now)));
    }

    fn trace_panic(&self) {
        turns::record_panic();
    }

    fn take_trace(&self) -> Trace {
        turns::take_recorder().map_or_default(trace::Recorder::into_trace)
    }
}

impl SelfTest for Scheduler {
    fn samples(&self) -> &'static [Sample] {
        &[
            Sample { name: "a correct program", failure: None, body: || () },
            Sample { name: "a deadlock", failure: Some(Kind::Deadlock), body: || super::visible(thread::park) },
        ]
    }

    fn find_weak_exchanges(&self) -> Vec<Range<isize>> {
        hooks::find_weak_exchanges()
    }

    fn test_instrumentation(&self, options: &Options, probe: Probe) -> Result<bool, String> {
        if !proofmark_hooks::IS_AVAILABLE {
            return Err("the scheduler needs Linux with glibc, dynamically linked, on x86-64 or ARM64".to_owned());
        }
        // Ours shows that the flags have reached the dependencies too.
        run_probe(options, super::probe::<()>).and_then(|_| run_probe(options, probe))
    }

    fn remedy(&self) -> &'static str {
        "Update proofmark."
    }
}

/// Runs a probe in all its interleavings, and returns whether its weak exchange has failed in one.
fn run_probe(options: &Options, probe: Probe) -> Result<bool, String> {
    let has_failed = Arc::new(AtomicBool::new(false));
    let result = Arc::clone(&has_failed);
    let body = move || {
        let has_failed = Arc::clone(&has_failed);
        turns::parallel(vec![Box::new(move || _ = has_failed.fetch_or(super::visible(probe), Ordering::Relaxed))]);
    };
    Scheduler.explore(&Plan::new(options, 1), Arc::new(body));

    if turns::with_state(|state| state.atomics) == 0 {
        return Err(NOT_INSTRUMENTED.to_owned());
    }
    Ok(result.load(Ordering::Relaxed))
}

#[derive(Default)]
struct Counter {
    count: AtomicUsize,
}

impl Signal for Counter {
    fn notify(&self) {
        self.count.fetch_add(1, Ordering::SeqCst);
        turns::notify(self.count.as_ptr().addr());
    }

    fn wait(&self, seen: usize) -> usize {
        while self.count.load(Ordering::SeqCst) == seen {
            turns::await_notification(self.count.as_ptr().addr());
        }
        self.count.load(Ordering::SeqCst)
    }
}

/// The schedules of the finished executions of the current exploration.
static SCHEDULES: Mutex<Vec<Schedule>> = Mutex::new(Vec::new());
/// The time of the `time_limit`.
static DEADLINE: OnceLock<Instant> = OnceLock::new();

const NAMES: &str =
    "Names such as `a1` stand for atomics, and `p1` for pointers. Accesses that cannot conflict are left out.";
const NOT_INSTRUMENTED: &str = concat!(
    "this build is not instrumented, so the scheduler cannot see atomics. Add this to .cargo/config.toml, and run \
     `cargo test-threads`:\n\n[alias]\ntest-threads = [\"test\", \"--target-dir\", \"target/threads\", \"--config\", \"",
    env!("CARGO_MANIFEST_DIR"),
    "/instrument/config.toml\"]\n\nWith a git dependency, that path changes with each update, so copy the folder into your \
     project.\nIf you did run the alias, then RUSTFLAGS or a `target.*.rustflags` has replaced the flags of that \
     file: add them there. Otherwise, this version of Rust does not support `-Cpasses=tsan`."
);
