//! The panics of a run, which its own thread, the code's threads and the supervisor share.
//!
//! A panic fails the run, unless the test accepts it, or it is a refusal or the end of a worker at its closed channel.

use super::record::{Cause, Fatal, FatalKind, Panicked};
use crate::report::steps::plain_lines;
use proofmark_base::lock;
use proofmark_base::panic_text::{message_of, place_of, text_of};
use std::any::Any;
use std::backtrace::{Backtrace, BacktraceStatus};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write as _};
use std::panic::PanicHookInfo;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

/// The treatment of panics in all runs of a link.
#[derive(Clone, Default)]
pub(crate) struct Policy {
    /// Parts of the texts of the panics that the code may catch.
    pub(crate) accepted: Vec<String>,
    /// Whether the program was built with `panic = "abort"`.
    pub(crate) aborts: bool,
    /// The places whose first panic was printed. Shrinking causes hundreds more.
    printed: Arc<Mutex<BTreeSet<String>>>,
    /// Whether the panics at each place are those of a task. It takes milliseconds to read a backtrace.
    is_of_task: Arc<Mutex<BTreeMap<String, bool>>>,
    /// The tags that the runs have given to the code's threads.
    tags: Arc<Mutex<BTreeSet<u64>>>,
    /// The first panic that has ended one of those threads after its run, and that no run reproduces.
    unexplained: Arc<OnceLock<String>>,
}

/// The panics of a run that have not been judged yet.
pub(super) struct Inbox {
    policy: Policy,
    backtraces: Backtraces,
    process: Process,
    panics: Mutex<Vec<Panic>>,
    /// Whether any has arrived, which spares other runs the lock.
    is_used: AtomicBool,
    /// Whether the drop of the code has begun.
    is_closing: AtomicBool,
    /// Whether the code's tasks are running after the drop.
    is_winding_down: AtomicBool,
}

/// The treatment of backtraces. They are slow, so only the runs for a report have them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Backtraces {
    Reported,
    Omitted,
}

/// The process in which the code of a run lives.
pub(super) enum Process {
    /// The test's own. If the code is about to end it, this function reports the run.
    Real(Arc<Report>),
    /// One whose end the test survives.
    Simulated,
}

pub(super) type Report = dyn Fn(Fatal) + Send + Sync;

/// The part of the code that has panicked.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// One of the user's closures, or a task of a runtime that this blocks on.
    Call,
    /// Anything else on the run's thread.
    Task,
    Thread,
}

struct Panic {
    origin: Origin,
    message: String,
    place: String,
    /// The message with its place.
    text: String,
    /// The frames of the code, for the report.
    backtrace: Option<String>,
    /// The frames of a panic within a call. A simulated machine has none, since it cannot read the program's symbols.
    frames: Option<Backtrace>,
}

impl Panic {
    /// Returns the cause for a panic that has not unwound out of the user's closures.
    fn cause(&self, lead: &str) -> Cause {
        Cause::Panic(Panicked { text: format!("{lead}: {}\n{ADVICE}", self.text), ..self.summary() })
    }

    fn summary(&self) -> Panicked {
        Panicked {
            text: self.text.clone(),
            place: Some(self.place.clone()),
            backtrace: self.backtrace.clone(),
            is_in_thread: self.origin == Origin::Thread,
        }
    }
}

impl Policy {
    pub(super) fn accepts(&self, text: &str) -> bool {
        self.accepted.iter().any(|part| text.contains(part))
    }

    pub(super) fn note_tag(&self, tag: u64) {
        lock(&self.tags).insert(tag);
    }

    /// Notes the panic of an ended thread, and returns true, if its tag is that of one of the link's runs.
    pub(super) fn adopt(&self, tag: u64, text: &str) -> bool {
        let is_own = lock(&self.tags).contains(&tag);
        if is_own {
            self.unexplained.get_or_init(|| text.to_owned());
        }
        is_own
    }

    /// Returns the reason why the test cannot pass, with advice, if it has [adopted](Self::adopt) a panic.
    pub(super) fn unexplained(&self) -> Option<String> {
        let text = self.unexplained.get()?;
        Some(format!(
            "a thread of the code has panicked after its run, but no run reproduces that\n  {text}\n\
             To get the steps, make the drop of the code wait for its threads. {ADVICE}"
        ))
    }

    /// Returns whether a panic that is not accepted has ended a task or a thread, on which the code may depend.
    fn is_fatal(&self, panic: &Panic) -> bool {
        if self.accepts(&panic.text) {
            return false;
        }
        match panic.origin {
            Origin::Call => self.is_of_task(panic),
            Origin::Task => true,
            Origin::Thread => !is_at_closed_channel(&panic.message),
        }
    }

    /// Tells the task of a runtime that a call blocks on from a `catch_unwind` of the code's own.
    fn is_of_task(&self, panic: &Panic) -> bool {
        let Some(frames) = &panic.frames else { return false };
        let mut known = lock(&self.is_of_task);
        *known.entry(panic.place.clone()).or_insert_with(|| {
            let frames = frames.to_string();
            TASK_FRAMES.iter().any(|name| frames.contains(name))
        })
    }
}

impl Inbox {
    pub(super) fn new(policy: &Policy, backtraces: Backtraces, process: Process) -> Arc<Self> {
        let policy = policy.clone();
        Arc::new(Self {
            policy,
            backtraces,
            process,
            panics: Mutex::default(),
            is_used: AtomicBool::new(false),
            is_closing: AtomicBool::new(false),
            is_winding_down: AtomicBool::new(false),
        })
    }

    pub(super) fn policy(&self) -> &Policy {
        &self.policy
    }

    /// Adds a panic of the calling thread. `hold` keeps the run from ending, and is dropped once the inbox does that.
    pub(super) fn add(&self, panic: &PanicHookInfo<'_>, origin: Origin, hold: impl Sized) {
        let message = message_of(panic.payload()).to_owned();
        let text = text_of(panic);
        let aborts = self.policy.aborts || !can_unwind(panic);
        let is_late_task = origin == Origin::Task && self.is_winding_down();
        let is_late_thread = origin == Origin::Thread && self.is_closing.load(Relaxed);
        if (is_late_task || is_late_thread) && !aborts && is_channel_error(&message) {
            return;
        }

        // A backtrace is slow. The lock keeps the run from ending meanwhile without this panic.
        let mut panics = self.panics();
        self.is_used.store(true, Relaxed);
        drop(hold);
        let backtrace = if self.backtraces == Backtraces::Reported { backtrace_of_code() } else { None };
        let needs_frames =
            origin == Origin::Call && matches!(self.process, Process::Real(_)) && !self.policy.accepts(&text);
        let frames = if needs_frames { Some(Backtrace::force_capture()) } else { None };
        panics.push(Panic { origin, message, place: place_of(panic), text: text.clone(), backtrace, frames });
        drop(panics);

        if aborts {
            self.report_end(FatalKind::Abort);
        } else if self.is_first_at(place_of(panic)) {
            eprintln!("note: a panic of the code: {}", plain_lines(&text));
        }
    }

    /// Ignores the threads that panic at a closed channel from now on. Many end that way when their owner is dropped.
    pub(super) fn expect_closed_channels(&self) {
        self.is_closing.store(true, Relaxed);
    }

    /// Notes whether the code's tasks are running after the drop. Many of them end at a closed channel then.
    pub(super) fn set_winding_down(&self, is_winding_down: bool) {
        self.is_winding_down.store(is_winding_down, Relaxed);
    }

    pub(super) fn is_winding_down(&self) -> bool {
        self.is_winding_down.load(Relaxed)
    }

    /// Reports that the process is about to end, with the panics that may have led to that.
    pub(super) fn report_end(&self, kind: FatalKind) {
        let texts: Vec<_> = self.panics().iter().map(|panic| panic.text.clone()).collect();
        let message = texts.join("\n");
        // libtest would lose the text of `eprintln!`. This comes first because the report calls the user's model.
        if !message.is_empty() {
            let _ = writeln!(io::stderr(), "the code under test {kind} after a panic: {}", plain_lines(&message));
        }
        if let Process::Real(report) = &self.process {
            let place = self.panics().last().map(|panic| panic.place.clone());
            report(Fatal { kind, message, place });
        }
    }

    /// Removes the panic that has unwound with this payload, and returns it.
    pub(super) fn take_unwound(&self, payload: &(dyn Any + Send)) -> Panicked {
        let message = message_of(payload);
        let mut panics = self.panics();
        // `resume_unwind` does not call the hook.
        let Some(index) = panics.iter().rposition(|panic| panic.message == message) else {
            return Panicked::from(message.to_owned());
        };
        Panicked { is_in_thread: false, ..panics.remove(index).summary() }
    }

    /// Removes all panics, and returns the first that fails the run.
    pub(super) fn take_caught(&self) -> Option<Cause> {
        if !self.is_used() {
            return None;
        }
        let panics = std::mem::take(&mut *self.panics());
        if let Some(panic) = panics.iter().find(|panic| self.policy.is_fatal(panic)) {
            let lead = if panic.origin == Origin::Thread { "in another thread" } else { "in another task" };
            return Some(panic.cause(lead));
        }

        // A worker that the code has replaced may reach its closed channel at any time, also after the run.
        let is_caught = |panic: &&Panic| panic.origin == Origin::Call && !self.policy.accepts(&panic.text);
        Some(panics.iter().find(is_caught)?.cause("the code has caught this panic"))
    }

    /// Returns the first panic that is not accepted.
    pub(super) fn first_unaccepted(&self) -> Option<Panicked> {
        self.panics().iter().find(|panic| !self.policy.accepts(&panic.text)).map(Panic::summary)
    }

    /// Returns whether a task or a thread has failed the run, whatever the current call returns.
    pub(super) fn has_failed(&self) -> bool {
        self.panics().iter().any(|panic| panic.origin != Origin::Call && self.policy.is_fatal(panic))
    }

    /// Removes the panics that the user's closures have caught.
    pub(super) fn forgive_calls(&self) {
        self.panics().retain(|panic| panic.origin != Origin::Call || self.policy.is_fatal(panic));
    }

    /// Returns whether no panic can be caught.
    pub(super) fn always_aborts(&self) -> bool {
        self.policy.aborts
    }

    /// Returns whether any panic has arrived. This takes no lock.
    pub(super) fn is_used(&self) -> bool {
        self.is_used.load(Relaxed)
    }

    fn is_first_at(&self, place: String) -> bool {
        // A simulated machine must not wait for another one.
        self.policy.printed.try_lock().is_ok_and(|mut printed| printed.insert(place))
    }

    fn panics(&self) -> MutexGuard<'_, Vec<Panic>> {
        lock(&self.panics)
    }
}

/// Returns whether a message is that of `recv().unwrap()`, with which many workers end once their owner is dropped.
pub(super) fn is_at_closed_channel(message: &str) -> bool {
    message.ends_with(": RecvError")
}

/// Returns whether a panic's message has the error of a closed channel. Many workers end so when their owner is dropped.
pub fn is_channel_error(message: &str) -> bool {
    // The second is the `RecvError` of tokio's broadcast channel.
    CHANNEL_ERRORS.iter().any(|name| message.contains(name)) || message.ends_with(": Closed")
}

/// Reads the field from the `Debug` text, since its method is unstable. If that text changes, a panic that aborts is
/// still printed, but without the steps.
fn can_unwind(panic: &PanicHookInfo<'_>) -> bool {
    !format!("{panic:?}").contains("can_unwind: false")
}

fn backtrace_of_code() -> Option<String> {
    let backtrace = Backtrace::capture();
    if backtrace.status() != BacktraceStatus::Captured {
        return None;
    }
    Some(frames_of_code(&backtrace.to_string()))
}

/// Returns the frames of a backtrace between the machinery of the panic and that of the run.
fn frames_of_code(backtrace: &str) -> String {
    let lines: Vec<_> = backtrace.lines().collect();
    // Before the edition 2021, `panic!` with a literal does not pass through `core`.
    let first_with = |part| lines.iter().position(|line| line.contains(part));
    let Some(first) = first_with("core::panicking::").or_else(|| first_with("std::panicking::begin_panic")) else {
        return backtrace.to_owned();
    };
    let length = lines[first..].iter().take_while(|line| !line.contains("proofmark_engine::runs::")).count();
    lines[first..first + length].join("\n")
}

/// Parts of the frames that poll a task of tokio, or of smol and async-std. They are called through a table, so they
/// survive inlining. With `debug = "line-tables-only"`, only the files identify them.
const TASK_FRAMES: [&str; 5] = [
    "runtime::task::raw::",
    "runtime::task::harness::",
    "runtime/task/harness.rs",
    "async_task::raw::",
    "/async-task-",
];
/// The errors of closed channels, as `unwrap` prints them.
const CHANNEL_ERRORS: [&str; 3] = ["RecvError", "SendError", ": Disconnected"];
const ADVICE: &str =
    "If the code is meant to handle this panic, add `.accept_panic(TEXT)` with a part of its message or file.";
