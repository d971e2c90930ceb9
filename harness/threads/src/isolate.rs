//! Explores a program on a thread of its own, which is abandoned if it panics, hangs or takes too much memory.
//!
//! Unwinding through an explorer may abort the process, so a thread that panics never leaves the panic hook.

use crate::diagnosis;
use crate::execution::{Log, Pass, Program, Record};
use crate::explorer::worker::{Worker, abandon};
use crate::explorer::{self, Explorer, Extent, Options, Plan, RaceCheck};
use crate::failure::{Failure, Kind};
use crate::gaps::UNCHECKED_WRITE;
use crate::output;
use crate::protocol::Report;
use crate::schedule::Schedule;
use crate::test::Test;
use crate::value;
use proofmark_base::lock;
use proofmark_base::panic_text::panic_text;
use proofmark_check::memory;
use proofmark_check::text::{bytes, duration};
use std::collections::{BTreeSet, HashMap};
use std::sync::mpsc::Receiver;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;
use std::{mem, panic, process, thread};

/// The result of one pass over a program.
#[derive(Default)]
pub(crate) struct Exploration {
    pub executions: u64,
    /// Number of executions in this process before the first of these.
    pub earlier_executions: u64,
    /// The distinct histories of finished executions, each with the number of its first one.
    pub histories: HashMap<Vec<Record>, u64>,
    /// The calls in the middle of which another thread has run.
    pub interrupted: BTreeSet<usize>,
    /// The calls in which the explorer could switch threads.
    pub interruptible: BTreeSet<usize>,
    /// The calls before or after the threads that have read the explorer's clock.
    pub clock_readers: BTreeSet<usize>,
    /// The calls that have used a `Value` that lives both before and after them.
    pub value_users: BTreeSet<usize>,
    /// The calls that have used such a value in the same execution as another thread.
    pub value_sharers: BTreeSet<usize>,
    pub extent: Extent,
    /// The schedule of each execution, if the explorer has schedules.
    pub schedules: Vec<Schedule>,
    pub has_yielded: bool,
    /// The reason why a lost wakeup or a leak would prove nothing.
    pub doubt: Option<&'static str>,
    /// The reason why the last execution did not finish, and its history.
    pub failure: Option<(Failure, Vec<Record>)>,
    current: Option<Arc<Log>>,
}

/// Sets the panic hook of a child process. The calling thread must be the one that calls [`explore`].
pub(crate) fn catch_panics(explorer: &'static Explorer) {
    let judge = thread::current().id();
    panic::set_hook(Box::new(move |panic| {
        let _hidden = explorer::hide();
        // The coroutines of loom and shuttle end with a panic. Their own hook hides it, unless this one has replaced that.
        if panic_text(panic.payload()).is_none()
            && !panic.payload().is::<Failure>()
            && panic.location().is_some_and(|place| place.file().contains("generator"))
        {
            return;
        }

        let failure = diagnosis::of_panic(panic, &explorer.capabilities);
        if thread::current().id() == judge {
            let failure = Failure::new(Kind::Unusable, format!("the specification panics: {}", failure.text));
            Report { failure: Some(failure), ..Report::default() }.send();
            process::exit(0);
        }
        explorer.tracer.trace_panic();
        abandon(failure);
    }));
}

/// Runs a program in all interleavings. The explorer traces the execution with the number `traced`.
pub(crate) fn explore(program: &Arc<Program>, pass: &Pass, traced: Option<u64>) -> Exploration {
    let test = program.test;
    let shared =
        Arc::new(Mutex::new(Exploration { earlier_executions: output::executions(), ..Exploration::default() }));
    let threads = if matches!(pass, Pass::Alone(_)) { 0 } else { program.threads.len() };
    let body = {
        let program = Arc::clone(program);
        let pass = pass.clone();
        let shared = Arc::clone(&shared);
        Arc::new(move || {
            program.execute(&pass, begin_execution(&program, &shared, traced));
            if test.explorer.tracer.has_yielded() {
                lock(&shared).has_yielded = true;
            }
        })
    };
    let state = Arc::clone(&shared);
    let program = Arc::clone(program);
    let worker = Worker::start(move || {
        let plan = Plan {
            calls: program.after.start,
            schedule: program.schedule.as_ref(),
            purpose: program.purpose,
            ..Plan::new(&test.options, threads)
        };
        let extent = test.explorer.runner.explore(&plan, body);
        finish_execution(&program, &state);
        extent
    });
    let end = supervise(test, &shared, &worker.ended);

    let mut exploration = mem::take(&mut *lock(&shared));
    exploration.doubt = test.explorer.tracer.doubt();
    exploration.schedules = test.explorer.tracer.take_schedules();
    match end {
        Ok(()) => {
            exploration.extent = worker.result();
            // A thread of std takes a lock as it ends, for which a scheduled one must not wait. Under the other
            // explorers, it runs the destructors of the object's thread-locals, and may never end.
            if test.capabilities().sees_std {
                let _ = worker.thread.join();
            }
        }
        Err(mut failure) => {
            let history = exploration.current.take().map_or_default(|log| log.history());
            failure.evidence.part_of_output = Some(exploration.earlier_executions + exploration.executions);
            exploration.failure = Some((failure, history));
        }
    }
    exploration
}

/// Waits until an exploration ends, hangs or takes too much memory.
fn supervise(test: &Test, shared: &Mutex<Exploration>, ended: &Receiver<Result<(), Failure>>) -> Result<(), Failure> {
    let timeout = test.options.run_timeout;
    let interval = MAX_CHECK_INTERVAL.min(timeout / MIN_CHECKS_PER_TIMEOUT);
    // A busy machine can delay a pause too. Where that would fail the test, a pause gets as much time as a hang.
    let may_block = test.accepted.includes(&UNCHECKED_WRITE.gap(""));
    let max_pause = if may_block { timeout.min(MAX_PAUSE) } else { timeout };
    let mut executions = 0;
    let mut idle_time = Duration::ZERO;
    loop {
        if let Ok(end) = ended.recv_timeout(interval) {
            // Many short explorations can fill the memory too.
            return end.and_then(|()| check_memory(&test.options));
        }

        if let Some(signal) = test.explorer.tracer.crash() {
            return Err(Failure::new(Kind::Abort, format!("a thread crashes with {signal}")));
        }

        check_memory(&test.options)?;

        let previous = mem::replace(&mut executions, lock(shared).executions);
        idle_time = if previous == executions { idle_time + interval } else { Duration::ZERO };
        if idle_time >= max_pause
            && let Some(failure) = diagnosis::of_pause(test.capabilities())
        {
            return Err(failure);
        }
        if idle_time >= timeout {
            let time = duration(timeout.as_secs_f64());
            let message = format!("an interleaving hangs: it has not ended after {time} (`run_timeout`)");
            return Err(Failure::new(Kind::Hang, message));
        }
    }
}

fn check_memory(options: &Options) -> Result<(), Failure> {
    let limit = memory_limit(options);
    if memory::resident() <= limit {
        return Ok(());
    }
    let message = format!(
        "a process needs more than {} (`max_memory`). A call may allocate without limit, or leak memory in each \
         interleaving.",
        bytes(limit)
    );
    Err(Failure::new(Kind::Incomplete, message))
}

fn memory_limit(options: &Options) -> u64 {
    // A child process runs only one check.
    static DEFAULT: OnceLock<u64> = OnceLock::new();
    let default = || {
        let free = memory::safe_share().unwrap_or(u64::MAX) / options.processes as u64;
        MAX_MEMORY.min(free.saturating_add(memory::resident()))
    };
    options.max_memory.unwrap_or_else(|| *DEFAULT.get_or_init(default))
}

fn begin_execution(program: &Program, shared: &Mutex<Exploration>, traced: Option<u64>) -> Arc<Log> {
    // Only now has the explorer dropped the statics and thread-locals of the previous execution.
    finish_execution(program, shared);
    value::reset(program.test.explorer);

    let mut exploration = lock(shared);
    let pauses_writes = match program.test.capabilities().race_check {
        RaceCheck::Cells => false,
        RaceCheck::AlternatePauses => exploration.executions % 2 == 1,
        RaceCheck::Pauses => true,
    };
    let log = Arc::new(Log::new(program.calls.len(), pauses_writes));
    exploration.current = Some(Arc::clone(&log));
    exploration.executions += 1;
    output::begin_execution();
    if traced == Some(exploration.executions) {
        let log = Arc::clone(&log);
        program.test.explorer.tracer.start_trace(Box::new(move || log.now()));
    }
    log
}

fn finish_execution(program: &Program, shared: &Mutex<Exploration>) {
    let Some(log) = lock(shared).current.clone() else { return };
    value::check_for_leaks();

    let mut exploration = lock(shared);
    let number = exploration.executions;
    exploration.histories.entry(log.history()).or_insert(number);
    exploration.clock_readers.extend(&*lock(&log.clock_readers));
    // A switch in our own pause does not show that the explorer sees the object.
    if !(log.pauses_writes && program.test.capabilities().shares_thread()) {
        exploration.interrupted.extend(&*lock(&log.interrupted));
        exploration.interruptible.extend(&*lock(&log.interruptible));
        let users = lock(&log.value_users);
        exploration.value_users.extend(&*users);
        if users.windows(2).any(|pair| program.thread_of(pair[0]) != program.thread_of(pair[1])) {
            exploration.value_sharers.extend(&*users);
        }
    }
}

/// A hang needs several checks without progress, so that a process that was suspended is not taken for one.
const MIN_CHECKS_PER_TIMEOUT: u32 = 10;
/// A thread can fill some hundred megabytes in this time.
const MAX_CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// Time after which a pause in a write is taken to block all threads, if the test accepts that.
const MAX_PAUSE: Duration = Duration::from_secs(1);
const MAX_MEMORY: u64 = 4 << 30;
