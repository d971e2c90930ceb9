//! Keeps the threads outside of a simulation from changing real files on its behalf.
//!
//! A host can pass work to a runtime or a pool through shared memory, which no hook sees. Withholding the wake would
//! not help, since the work stays in its queue. So the changes of such threads are refused, at two levels:
//!
//! - A thread is *tainted* once a host or a tainted thread has woken or started it. That lasts, since its work may wait
//!   for a timer. It may change only what other tests have created, and what is newer than the end of the test.
//! - A thread that polls or is busy needs no wake. So a thread is *suspect* if it is older than the simulation, and
//!   belongs to the same test or to one that has ended. It may be innocent, so it can also create files of its own.
//!
//! The release of a lock can look like any other wake. So a tainted thread of another test is treated as a suspect
//! while that test runs, until a host waits for it.
//!
//! The threads on which tests run are restricted only while they poll tasks that a host may have given to them.

pub(super) mod changes;
mod creations;
pub(super) mod lineage;
pub(super) mod waits;

use crate::{SYSTEM, outside};
use lineage::Role;
use std::cell::Cell;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

/// The protection of real files from the runs that this thread starts, directly or through other threads.
pub struct Fence(Arc<State>);

/// The facts of a fence, which outlive it. Times are [ticks](tick).
struct State {
    /// The index in [`FENCES`].
    index: usize,
    /// The ID of the test's thread, or `None` for the main thread.
    test: Option<libc::pid_t>,
    start: u64,
    /// `u64::MAX` while the test is under way.
    end: AtomicU64,
    /// The absolute paths that anybody may change.
    named: Vec<PathBuf>,
    /// Number of hosts that wait for a thread outside of their run.
    waiting_hosts: AtomicUsize,
    refusal: Notice,
    discarded: Notice,
}

/// The first thing of one kind that the fence has done to a thread. The test's report explains it, if it comes in time.
/// Otherwise it is printed, since nothing else would explain the thread's error or its lost data.
#[derive(Default)]
struct Notice {
    text: OnceLock<String>,
    is_told: AtomicBool,
}

impl Fence {
    /// Protects all real files but those at or below these absolute paths.
    pub fn new(named: &[PathBuf]) -> Self {
        let mut fences = lock(&FENCES);
        let state = Arc::new(State {
            index: fences.len(),
            test: lineage::begin_test(fences.len()),
            start: tick(),
            end: AtomicU64::new(u64::MAX),
            named: named.to_vec(),
            waiting_hosts: AtomicUsize::new(0),
            refusal: Notice::default(),
            discarded: Notice::default(),
        });
        fences.push(Arc::clone(&state));
        Self(state)
    }

    /// Notes that this thread belongs to a run, so that the simulator alone decides about its calls.
    pub fn admit_thread() {
        lineage::update(|thread| thread.role = Role::Run);
    }

    /// Taints this thread from now on whenever it polls or drops a task. The function must neither lock nor allocate.
    pub fn taint_tasks(&self, is_in_task: fn() -> bool) {
        lineage::taint_tasks(self.0.index, is_in_task);
    }

    /// Returns the first change that the fence of this thread's test has refused, with the remedy.
    pub fn refusal() -> Option<String> {
        State::current()?.refusal.read()
    }

    /// Returns whether a `write` to a real file only appends, as to a log. The fence allows that.
    pub fn appends(descriptor: i32) -> bool {
        changes::appends(descriptor)
    }

    /// Returns a sentence about the first file to which the writes of an outside thread were discarded.
    pub fn discarded(&self) -> Option<String> {
        self.0.discarded.read()
    }
}

impl Drop for Fence {
    fn drop(&mut self) {
        self.0.end.store(tick(), SeqCst);
        self.0.refusal.print();
        self.0.discarded.print();
    }
}

impl State {
    fn current() -> Option<Arc<Self>> {
        let index = lineage::current().fence?;
        unobserved(|| lock(&FENCES).get(index).cloned())
    }

    fn note_refused(&self, attempt: &str) {
        let text = format!(
            "A thread outside of the simulation tried to {attempt}, which was refused. The code may have passed work \
             to a runtime or a pool that it has not started. Let each instance start its own threads, or name files \
             that need no faults in the test's `real_files`."
        );
        self.note(&self.refusal, text);
    }

    fn note_discarded(&self, path: &Path) {
        let text = format!(
            "The writes of a thread outside of the simulation to the real {} are discarded. To keep them, name it in \
             the test's `real_files`.",
            path.display()
        );
        self.note(&self.discarded, text);
    }

    fn note(&self, notice: &Notice, text: String) {
        if notice.text.set(text).is_ok() && self.end.load(SeqCst) != u64::MAX {
            notice.print();
        }
    }
}

impl Notice {
    /// Returns the text for a report.
    fn read(&self) -> Option<String> {
        self.text.get().inspect(|_| self.is_told.store(true, SeqCst)).cloned()
    }

    /// Prints the text unless a report has it. The test has ended, so its capture is gone.
    fn print(&self) {
        if let Some(text) = self.text.get()
            && !self.is_told.swap(true, SeqCst)
        {
            _ = outside(|| io::stderr().write_all(format!("proofmark: {text}\n").as_bytes()));
        }
    }
}

/// Returns whether any simulation has begun. Until then, no thread is restricted.
fn is_in_use() -> bool {
    SYSTEM.get().is_some()
}

/// Returns a number that is higher than all earlier ones, and than 0.
fn tick() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    NEXT.fetch_add(1, SeqCst)
}

/// Calls a function of the fence, whose own calls are real and unchecked. Returns `None` within another such function,
/// and in the child of a `fork`, since the locks may then be held.
fn unobserved<R>(function: impl FnOnce() -> Option<R>) -> Option<R> {
    static PROCESS: AtomicU32 = AtomicU32::new(0);
    if IS_UNOBSERVED.replace(true) {
        return None;
    }
    let result = outside(|| {
        let process = std::process::id();
        let is_child = PROCESS.compare_exchange(0, process, SeqCst, SeqCst).is_err_and(|first| first != process);
        if is_child { None } else { super::keeping_errno(function) }
    });
    IS_UNOBSERVED.set(false);
    result
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// All fences of the program, including those of tests that have ended.
static FENCES: Mutex<Vec<Arc<State>>> = Mutex::new(Vec::new());

thread_local! {
    static IS_UNOBSERVED: Cell<bool> = const { Cell::new(false) };
}
