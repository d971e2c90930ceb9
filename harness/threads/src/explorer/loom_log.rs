//! Reads the log of loom 0.7, which alone tells when threads yield, and where they can switch.
//!
//! Its texts are no part of loom's API, and features of tracing can remove them. The self-test notices both.

use super::frames::{self, Frame};
use super::tracer::{Switch, Trace};
use crate::timeline::Site;
use proofmark_base::lock;
use std::backtrace::Backtrace;
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{LazyLock, Mutex};
use tracing::field::Field;
use tracing::span::{Attributes, Id, Record};
use tracing::{Dispatch, Event, Metadata, Subscriber};

/// Reads the log while `work` runs on this thread.
pub(super) fn listen(work: impl FnOnce()) {
    static LISTENER: LazyLock<Dispatch> = LazyLock::new(|| Dispatch::new(Listener));
    tracing::dispatcher::with_default(&LISTENER, work);
}

pub(super) fn begin_execution() {
    YIELDS.store(0, Ordering::Relaxed);
    BRANCHES.store(0, Ordering::Relaxed);
    IS_TRACING.store(false, Ordering::Relaxed);
}

/// Returns the number of yields in the current execution.
pub(super) fn yields() -> usize {
    YIELDS.load(Ordering::Relaxed)
}

/// Returns the number of accesses in the current execution before which loom could switch threads.
pub(super) fn branches() -> u64 {
    BRANCHES.load(Ordering::Relaxed)
}

pub(super) fn start_trace(now: Box<dyn Fn() -> usize + Send>) {
    *lock(&RECORDER) = Some(Recorder { now, thread: None, stops: Vec::new(), accesses: Vec::new() });
    IS_TRACING.store(true, Ordering::Relaxed);
    tracing::callsite::rebuild_interest_cache();
}

pub(super) fn take_trace() -> Trace {
    let Some(recorder) = lock(&RECORDER).take() else { return Trace::default() };
    let switch = |stop: &Stop| {
        let stack = stop.stack.to_string();
        let (method, place) = caller_of_loom(&stack)?;
        Some(Switch {
            thread: stop.thread,
            time: stop.time,
            method,
            place,
            is_in_thread_local: is_in_thread_local(&stack),
        })
    };
    Trace {
        switches: recorder.stops.iter().filter_map(switch).collect(),
        has_doubtful_load: recorder.has_doubtful_load(),
        has_doubtful_store: recorder.has_doubtful_store(),
        lacks_symbols: recorder.stops.first().is_some_and(|stop| !stop.stack.to_string().contains("loom::")),
        ..Trace::default()
    }
}

/// Takes the trace, and returns whether it has a branch, a yield, a switch away from each of two threads, and both
/// kinds of doubtful access. Unlike [`take_trace`], it does not resolve backtraces, which is slow.
pub(super) fn has_seen_each_event() -> bool {
    let Some(recorder) = lock(&RECORDER).take() else { return false };
    let stopped: BTreeSet<_> = recorder.stops.iter().map(|stop| stop.thread).collect();
    branches() > 0
        && yields() > 0
        && stopped == BTreeSet::from([0, 1])
        && recorder.has_doubtful_load()
        && recorder.has_doubtful_store()
}

struct Recorder {
    now: Box<dyn Fn() -> usize + Send>,
    /// The running thread, if it is one of the scenario's.
    thread: Option<usize>,
    stops: Vec<Stop>,
    /// The distinct accesses of the scenario's threads to atomics.
    accesses: Vec<Access>,
}

#[derive(PartialEq)]
struct Access {
    thread: usize,
    atomic: String,
    /// loom's word for it, such as `load`, `store` or `rmw`.
    kind: String,
    is_seq_cst: bool,
}

struct Stop {
    thread: usize,
    time: usize,
    stack: Backtrace,
}

impl Recorder {
    fn record(&mut self, message: &str, event: &Event<'_>) {
        if let Some(next) = message.trim_matches(['~', ' ']).strip_prefix("THREAD ") {
            if let Some(thread) = self.thread
                && self.stops.len() < MAX_STOPS
            {
                self.stops.push(Stop { thread, time: (self.now)(), stack: Backtrace::force_capture() });
            }
            self.thread = next.parse::<usize>().ok().and_then(|id| id.checked_sub(FIRST_THREAD));
        } else if let Some(thread) = self.thread
            && let Some(kind) = message.strip_prefix("Atomic::")
        {
            let is_seq_cst = field(event, "ordering") == "SeqCst" || field(event, "success") == "SeqCst";
            let access = Access { thread, atomic: field(event, "state"), kind: kind.to_owned(), is_seq_cst };
            if !self.accesses.contains(&access) {
                self.accesses.push(access);
            }
        }
    }

    /// Returns the pairs of accesses of different threads to one atomic.
    fn conflicts(&self) -> impl Iterator<Item = (&Access, &Access)> {
        let pairs = self.accesses.iter().flat_map(|one| self.accesses.iter().map(move |other| (one, other)));
        pairs.filter(|(one, other)| one.atomic == other.atomic && one.thread != other.thread)
    }

    fn has_doubtful_load(&self) -> bool {
        // The accesses to a single atomic have one order even without `SeqCst`.
        let has_second_atomic = |first: &Access| self.conflicts().any(|(access, _)| access.atomic != first.atomic);
        self.conflicts().any(|(load, write)| {
            load.kind == "load"
                && write.kind != "load"
                && load.is_seq_cst
                && write.is_seq_cst
                && has_second_atomic(load)
        })
    }

    fn has_doubtful_store(&self) -> bool {
        self.conflicts().any(|(one, other)| one.kind == "store" && other.kind == "rmw")
    }
}

struct Listener;

impl Subscriber for Listener {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.is_event()
            && metadata.target().starts_with("loom::")
            && (has_field(metadata, "switch") || IS_TRACING.load(Ordering::Relaxed))
    }

    fn event(&self, event: &Event<'_>) {
        // Branches are so frequent that formatting their message would slow the search.
        if has_field(event.metadata(), "switch") && !has_field(event.metadata(), "thread") {
            BRANCHES.fetch_add(1, Ordering::Relaxed);
            return;
        }

        let message = field(event, "message");
        if message == "yield_now" {
            YIELDS.fetch_add(1, Ordering::Relaxed);
        } else if IS_TRACING.load(Ordering::Relaxed)
            && let Some(recorder) = &mut *lock(&RECORDER)
        {
            recorder.record(&message, event);
        }
    }

    // No span is enabled.
    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}

fn has_field(metadata: &Metadata<'_>, name: &str) -> bool {
    metadata.fields().field(name).is_some()
}

/// Returns the text of a field, which is empty if the event lacks it.
fn field(event: &Event<'_>, name: &str) -> String {
    let mut text = String::new();
    event.record(&mut |field: &Field, value: &dyn Debug| {
        if field.name() == name {
            text = format!("{value:?}");
        }
    });
    text
}

/// Returns the name of the function of loom that the user's code has called, and the frames of that code.
fn user_frames(backtrace: &str) -> Option<(String, Vec<Frame>)> {
    let mut callee = None;
    let mut callers = Vec::new();
    for frame in frames::parse(backtrace) {
        match frame.crate_name() {
            "loom" if callers.is_empty() => callee = Some(frame.name().to_owned()),
            _ if callee.is_none() => {}
            "std" | "core" | "alloc" | "scoped_tls" if callers.is_empty() => {}
            "proofmark_threads" | "generator" => break,
            _ => callers.push(frame),
        }
    }
    Some((callee?, callers))
}

/// Returns the method of loom in a backtrace and the place of its call, unless that belongs to this crate.
fn caller_of_loom(backtrace: &str) -> Option<(String, Site)> {
    let (method, callers) = user_frames(backtrace)?;
    let caller = callers.first()?;
    let text = format!("`{method}` in {}{}", caller.function, caller.place);
    // Only its caller tells the uses of a wrapper apart.
    let text = match callers.get(1) {
        Some(outer) if caller.name().contains(&method) => {
            format!("{text}, called by {}{}", outer.function, outer.place)
        }
        _ => text,
    };
    Some((method, Site { text, line: caller.line() }))
}

fn is_in_thread_local(backtrace: &str) -> bool {
    let is_access = |frame: &Frame| frame.crate_name() == "std" && frame.function.contains("LocalKey");
    user_frames(backtrace).is_some_and(|(_, callers)| callers.iter().any(is_access))
}

static YIELDS: AtomicUsize = AtomicUsize::new(0);
static BRANCHES: AtomicU64 = AtomicU64::new(0);
static IS_TRACING: AtomicBool = AtomicBool::new(false);
static RECORDER: Mutex<Option<Recorder>> = Mutex::new(None);

/// loom's number for the first thread of a scenario.
const FIRST_THREAD: usize = 2;
const MAX_STOPS: usize = 40;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_in_a_wrapper_names_the_line_of_its_caller() {
        let backtrace = "0: <std::thread::local::LocalKey<u8>>::with::<counter::lock::{closure#0}, ()>
                         1: <loom::sync::mutex::Mutex<u8>>::lock
                                at loom/src/sync/mutex.rs:35:9
                         2: counter::lock
                                at src/lib.rs:3:5
                         3: counter::next
                                at src/lib.rs:8:6";
        let text = "`lock` in counter::lock at src/lib.rs:3:5, called by counter::next at src/lib.rs:8:6";
        let (method, site) = caller_of_loom(backtrace).unwrap();
        assert_eq!(
            (method.as_str(), site.text.as_str(), site.line),
            ("lock", text, Some(("src/lib.rs".to_owned(), 3)))
        );
        assert!(!is_in_thread_local(backtrace));
    }
}
