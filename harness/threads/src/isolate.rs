//! Explores a program on a thread of its own, which is abandoned if it panics or hangs.
//!
//! Unwinding through an explorer may abort the process, so a thread that panics never leaves the panic hook.

use crate::execution::{Log, Pass, Program, Record};
use crate::protocol::{Failure, Kind, Report};
use crate::{lock, value};
use proofmark_check::internal::panic_text;
use proofmark_check::text::duration;
use proofmark_child::internal::panics::{self, PanicKind};
use proofmark_child::internal::process::{message_of, park_forever};
use std::collections::{BTreeSet, HashMap};
use std::panic::{self, PanicHookInfo};
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex};
use std::{mem, process, thread};

/// The result of one pass over a program.
#[derive(Default)]
pub(crate) struct Exploration {
    pub executions: u64,
    /// The distinct histories of finished executions, each with the number of its first one.
    pub histories: HashMap<Vec<Record>, u64>,
    /// The calls in the middle of which another thread has run.
    pub interrupted: BTreeSet<usize>,
    pub has_lower_bound: bool,
    /// The reason why the last execution did not finish, and its history.
    pub failure: Option<(Failure, Vec<Record>)>,
    current: Option<Arc<Log>>,
}

/// Sets the panic hook of a child process. The calling thread must be the one that calls [`explore`].
pub(crate) fn catch_panics() {
    let judge = thread::current().id();
    panic::set_hook(Box::new(move |panic| {
        // The coroutines of loom and shuttle end with a panic. Their own hook hides it, unless this one has replaced that.
        if panic_text(panic.payload()).is_none()
            && panic.location().is_some_and(|place| place.file().contains("generator"))
        {
            return;
        }

        let failure = failure_of(panic);
        if thread::current().id() == judge {
            let failure = Failure::new(Kind::Unusable, format!("the specification panics: {}", failure.text));
            Report { failure: Some(failure), ..Report::default() }.send();
            process::exit(0);
        }
        if let Some(end) = &*lock(&END) {
            let _ = end.send(Err(failure));
        }
        park_forever();
    }));
}

/// Calls a function that uses an explorer, and returns its result or the meaning of its panic.
pub(crate) fn catch(work: impl FnOnce() -> bool + Send + 'static) -> Result<bool, Failure> {
    let (end, ended) = mpsc::channel();
    *lock(&END) = Some(end.clone());
    thread::spawn(move || end.send(Ok(work())));
    ended.recv().expect("`END` keeps a sender")
}

/// Runs a program in all interleavings. The explorer traces the execution with the number `traced`.
pub(crate) fn explore(program: &Arc<Program>, pass: &Pass, traced: Option<u64>) -> Exploration {
    let test = program.test;
    let shared = Arc::new(Mutex::new(Exploration::default()));
    let (end, ended) = mpsc::channel();
    *lock(&END) = Some(end.clone());

    let threads = if matches!(pass, Pass::Alone(_)) { 0 } else { program.threads.len() };
    let body = {
        let program = Arc::clone(program);
        let pass = pass.clone();
        let shared = Arc::clone(&shared);
        Arc::new(move || program.execute(&pass, begin_execution(&program, &shared, traced)))
    };
    let state = Arc::clone(&shared);
    thread::spawn(move || {
        let has_lower_bound = test.explorer.explore(&test.options, threads, body);
        finish_execution(&state);
        let _ = end.send(Ok(has_lower_bound));
    });

    let timeout = test.options.run_timeout;
    let mut executions = 0;
    let mut idle_checks = 0;
    let end = loop {
        if let Ok(end) = ended.recv_timeout(timeout / CHECKS_PER_TIMEOUT) {
            break end;
        }
        let previous = mem::replace(&mut executions, lock(&shared).executions);
        idle_checks = if previous == executions { idle_checks + 1 } else { 0 };
        if idle_checks == CHECKS_PER_TIMEOUT {
            let time = duration(timeout.as_secs_f64());
            break Err(Failure::new(
                Kind::Hang,
                format!("an interleaving hangs: it has not ended after {time} (`run_timeout`)"),
            ));
        }
    };

    let mut exploration = mem::take(&mut *lock(&shared));
    match end {
        Ok(has_lower_bound) => exploration.has_lower_bound = has_lower_bound,
        Err(failure) => {
            let history = exploration.current.take().map(|log| log.history()).unwrap_or_default();
            exploration.failure = Some((failure, history));
        }
    }
    exploration
}

fn begin_execution(program: &Program, shared: &Mutex<Exploration>, traced: Option<u64>) -> Arc<Log> {
    // Only now has the explorer dropped the statics and thread-locals of the previous execution.
    finish_execution(shared);
    value::reset(program.test.explorer);

    let log = Arc::new(Log::new(program.calls.len()));
    let mut exploration = lock(shared);
    exploration.current = Some(Arc::clone(&log));
    exploration.executions += 1;
    if traced == Some(exploration.executions) {
        let log = Arc::clone(&log);
        program.test.explorer.start_trace(Box::new(move || log.now()));
    }
    log
}

fn finish_execution(shared: &Mutex<Exploration>) {
    let Some(log) = lock(shared).current.clone() else { return };
    value::check_for_leaks();

    let mut exploration = lock(shared);
    let number = exploration.executions;
    exploration.histories.entry(log.history()).or_insert(number);
    exploration.interrupted.extend(&*lock(&log.interrupted));
}

fn failure_of(panic: &PanicHookInfo<'_>) -> Failure {
    let message = message_of(panic);
    let place = panic.location().map(ToString::to_string).unwrap_or_default();
    match panics::evidence_of(&message) {
        PanicKind::Limit if message.contains("exceeded max") => {
            let advice = "Raise it, or make each spin loop yield. If they all do, this may be a livelock.\n\
                          Under loom, a loop that spins on `swap` can also miss a `store` for ever: unlock with `swap`.";
            Failure::new(Kind::Incomplete, format!("an interleaving is longer than `max_branches`. {advice}"))
        }
        PanicKind::Limit => Failure::new(Kind::Incomplete, message),
        PanicKind::Wrong(panics::NO_DEADLOCK) => Failure::new(Kind::Deadlock, "all threads are blocked"),
        PanicKind::Wrong(panics::RACES) => {
            // loom's first two threads only start those of the scenario.
            let rename =
                |text: String, id: usize| text.replace(&format!("thread #{id}"), &format!("thread {}", id - 1));
            Failure::new(Kind::Race, (2..5).fold(message.replace("thread #1", "main thread"), rename))
        }
        PanicKind::Wrong(evidence) if evidence == panics::LEAKS || message.starts_with(value::LEAKED) => {
            Failure::new(Kind::Leak, message)
        }
        PanicKind::Wrong(_) if LOOM_ASSERTIONS.iter().any(|text| message.contains(text)) => {
            Failure::new(Kind::Incomplete, format!("loom cannot model this interleaving: {message} ({place})"))
        }
        PanicKind::Wrong(_) => Failure::new(Kind::Panic, format!("{message} ({place})")),
    }
}

/// Receives the end of the current exploration.
static END: Mutex<Option<Sender<Result<bool, Failure>>>> = Mutex::new(None);

/// A hang needs several checks without progress, so that a process that was suspended is not taken for one.
const CHECKS_PER_TIMEOUT: u32 = 10;
/// Assertions of loom 0.7 that correct code can fail: by unparking a thread that is blocked on something else, or with two
/// stores that loom cannot order.
const LOOM_ASSERTIONS: [&str; 3] =
    ["expected to be able to acquire", "assertion failed: state.notified", "left: VersionVec"];
