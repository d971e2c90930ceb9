//! Hands the turn from one real thread to the next. Every thread but one waits at its own gate.

use super::search::Execution;
use super::state::{MAIN, Next, State, Status, Thread};
use super::steps::{Access, Change, Chooser, Point, ThreadSet};
use super::trace::{Event, Recorder};
use crate::explorer::{Body, Plan, Task, visible, worker};
use crate::failure::{Failure, Kind};
use crate::schedule::Choice;
use proofmark_base::lock;
use proofmark_hooks::{self as hooks, AtomicKind, Prologue, WaitResult};
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{fs, io, mem, ops};

/// Runs one execution on new threads. It never returns if the execution fails.
pub(super) fn execute(plan: &Plan<'_>, chooser: Chooser, body: Body) -> Execution {
    let mut state = lock(&STATE);
    let mut previous = state.take();
    if let Some(recorder) = previous.as_mut().and_then(|previous| previous.recorder.take()) {
        *lock(&FINISHED_RECORDER) = Some(recorder);
    }
    *state = Some(State::new(plan, chooser, previous));

    let end = Arc::clone(&Running(state).within_capacity().end);
    start(Box::new(move || body()));
    end.wait();
    with_state(|state| Execution {
        steps: mem::take(&mut state.steps),
        atomics: state.atomics,
        unseen_writes: mem::take(&mut state.unseen_writes.addresses),
    })
}

pub(super) fn with_state<R>(function: impl FnOnce(&mut State) -> R) -> R {
    function(&mut Running::new())
}

pub(super) fn take_recorder() -> Option<Recorder> {
    lock(&STATE).as_mut()?.recorder.take().or_else(|| lock(&FINISHED_RECORDER).take())
}

/// Starts the threads of the scenario, and waits for them.
pub(super) fn parallel(tasks: Vec<Task>) {
    if tasks.is_empty() {
        return;
    }
    let mut state = Running::new();
    // A real thread starts only at its first turn, and so need not be woken for that.
    for (thread, task) in state.threads[MAIN + 1..].iter_mut().zip(tasks) {
        thread.unblock();
        thread.unstarted = Some(task);
    }
    state.block(Status::AwaitingScenario, None);
}

pub(super) fn begin_call() {
    let mut state = Running::new();
    state.running().spins = 0;
    state.turn.restart(0);
    state.idle_expiries = 0;
    state.running().has_accessed = false;
    // A switch before the first call equals a later start of the thread.
    if mem::replace(&mut state.running().has_called, true) {
        state.reach(Point::Call, None);
    }
}

/// Lets the other threads run, since this one spins.
pub(super) fn give_way() {
    Running::new().give_way();
}

pub(super) fn access_value(value: u64, is_write: bool) {
    // The object may have passed the value to a thread that the scheduler does not control.
    if !is_scheduled() {
        return;
    }
    // The ID of a value is no valid address, so it cannot be taken for an atomic.
    let access = Access { address: value as usize, is_write };
    let event = Event::Value { address: access.address, is_write };
    let mut state = Running::new().reach(Point::Before { access, is_first: false }, Some(event));
    state.record(event);
    state.reach(Point::After { access, change: Change::Other }, Some(Event::Continues));
}

pub(super) fn record_panic() {
    // If our own code has panicked, this thread may hold the lock.
    if is_scheduled()
        && let Ok(state) = STATE.try_lock()
    {
        Running(state).record(Event::Panics);
    }
}

/// Waits until the object's own threads have nothing left to do. Returns false if a notification comes first.
pub(super) fn settle() -> bool {
    let mut state = Running::new();
    if !state.has_threads_of_object() {
        return true;
    }
    state.idle_expiries = 0;
    let notifications = state.notifications;
    state.block(Status::Settling, None).notifications == notifications
}

pub(super) fn notify(address: usize) {
    let mut state = Running::new();
    state.notifications += 1;
    state.wake(address, 1);
    for thread in state.threads.iter_mut().filter(|thread| thread.status == Status::Settling) {
        thread.unblock();
    }
    // Otherwise our executor ends the futures that are stuck.
    if state.is_branching {
        state.record(Event::WakesTask);
    }
}

pub(super) fn await_notification(address: usize) {
    let mut state = Running::new();
    state.record(Event::Pending);
    state.block(Status::Waiting { address, step: 0 }, None);
}

/// Notes whether the test has started threads before its check. The caller must be the test's own thread.
pub(super) fn note_foreign_threads() {
    let ours = if std::thread::current().name() == Some("main") { 1 } else { 2 };
    let all = fs::read_dir("/proc/self/task").map_or(0, Iterator::count);
    HAS_FOREIGN_THREADS.store(all > ours, Ordering::Relaxed);
}

pub(super) fn forget_doubt() {
    if let Some(state) = &mut *lock(&STATE) {
        state.has_left_timer = false;
    }
}

/// Returns the reason why a thread might still have woken a future or dropped a value, if there is one.
pub(super) fn doubt() -> Option<&'static str> {
    if with_state(|state| state.has_left_timer) {
        Some(TIMER_LEFT)
    } else if HAS_FOREIGN_THREADS.load(Ordering::Relaxed) {
        Some(FOREIGN_THREADS)
    } else {
        None
    }
}

struct Hooks;

impl hooks::Scheduler for Hooks {
    fn before_atomic(&self, address: usize, kind: AtomicKind, is_weak: bool) -> bool {
        let mut state = Running::new();
        state.atomics += 1;
        if state.ignored.contains(&address) {
            return false;
        }
        if !state.turn.grants_step() {
            state = state.give_way();
        }
        if state.turn.is_repeating(address, kind == AtomicKind::Load) {
            state.reach(Point::Silent, None);
            return false;
        }

        let access = Access { address, is_write: kind != AtomicKind::Load };
        let is_first = !mem::replace(&mut state.running().has_accessed, true);
        state = state.reach(Point::Before { access, is_first }, Some(Event::Intends { address, kind }));
        let fails = is_weak && state.pass(Point::WeakExchange).is_some();
        if fails {
            state.record(Event::FailsSpuriously);
        }
        fails
    }

    fn after_atomic(&self, address: usize, kind: AtomicKind, old: u64, new: u64) {
        let mut state = Running::new();
        if state.ignored.contains(&address) {
            return;
        }
        state.unseen_writes.note_access(address, old, new);
        let is_load = kind == AtomicKind::Load;
        let is_repeated = old == new && state.turn.is_repeating(address, is_load);
        state.turn.note_access(address, is_load, old != new);
        if !is_repeated {
            state.record(Event::Atomic { address, kind, old, new });
            // A write of the same value has no effect without weak memory.
            let access = Access { address, is_write: old != new };
            let change = match (old, new) {
                (0, 1..) => Change::FromZero,
                (1.., 0) => Change::ToZero,
                _ => Change::Other,
            };
            state.reach(Point::After { access, change }, Some(Event::Continues));
        }
    }

    fn wait(&self, futex: &AtomicU32, expected: u32, timeout: Option<Duration>) -> WaitResult {
        let address = futex.as_ptr().addr();
        if futex.load(Ordering::SeqCst) != expected {
            return WaitResult::Changed;
        }

        let mut state = Running::new();
        if state.pass(Point::Wait(address)).is_some() {
            state.record(Event::WakesSpuriously { address });
            return WaitResult::Woken;
        }
        state.record(Event::Waits { address });
        let step = state.steps.len();
        let mut state = state.block(Status::Waiting { address, step }, timeout);
        if state.running().has_expired { WaitResult::Expired } else { WaitResult::Woken }
    }

    fn wake(&self, address: usize, count: usize) -> usize {
        let access = Access { address, is_write: true };
        let before = Point::Before { access, is_first: false };
        let mut state = Running::new().reach(before, Some(Event::IntendsWake { address }));
        let woken = state.wake(address, count);
        state.record(Event::Wakes { address, woken });
        state.reach(Point::After { access, change: Change::Other }, Some(Event::Continues));
        woken
    }

    fn spawn(&self, create: &mut dyn FnMut(Prologue) -> io::Result<u64>) -> io::Result<()> {
        let mut thread = Thread::new(Status::Ready);
        let gate = Arc::clone(&thread.gate);
        thread.id = Some(create(Box::new(move || {
            gate.wait();
            enter();
            stay_visible();
        }))?);

        let mut state = Running::new();
        state.threads.push(thread);
        let mut state = state.within_capacity();
        state.record(Event::Spawns);
        // The new thread may read what this one writes next, even without an atomic.
        state.reach(Point::Call, Some(Event::Continues));
        Ok(())
    }

    fn join(&self, id: u64) {
        let mut state = Running::new();
        if state.threads.iter().any(|thread| thread.id == Some(id) && thread.status != Status::Absent) {
            state.record(Event::Joins);
            state.block(Status::Joining(id), None);
        }
    }

    fn sleep(&self, time: Duration) {
        let mut state = Running::new();
        state.record(Event::Sleeps(time));
        state.block(Status::Sleeping, Some(time));
    }

    fn yield_now(&self) {
        let mut state = Running::new();
        state.turn.note_yield();
        if !state.turn.grants_step() {
            state.give_way();
        }
    }

    fn now(&self, is_wall_clock: bool) -> Duration {
        // The clock stands still, so that no timeout depends on the schedule. But code may spin until a deadline.
        let mut state = Running::new();
        state.clock_reads = state.clock_reads.saturating_add(1);
        if let Some(excess) = state.clock_reads.checked_sub(FREE_CLOCK_READS) {
            let leap = Duration::from_micros(1 << (excess / FREE_CLOCK_READS).min(MAX_LEAP_BITS));
            state.clock = state.clock.saturating_add(leap);
        }
        state.clock.saturating_add(if is_wall_clock { WALL_CLOCK_START } else { MONOTONIC_START })
    }

    fn random(&self, bytes: &mut [u8]) {
        // The bytes of a thread do not depend on the progress of the others.
        let mut state = Running::new();
        state.running().random_draws += 1;
        let seed = state.running().random_draws * ThreadSet::CAPACITY as u64 + state.current as u64;
        fastrand::Rng::with_seed(seed).fill(bytes);
    }
}

/// The state, locked by the thread whose turn it is.
struct Running(MutexGuard<'static, Option<State>>);

impl Running {
    fn new() -> Self {
        Self(lock(&STATE))
    }

    /// Passes a point at which the thread may be preempted. `next` tells the trace what the thread is about to do.
    fn reach(mut self, point: Point, next: Option<Event>) -> Self {
        let Some(Choice::Run(thread)) = self.pass(point) else { return self.within_length() };
        if let Some(next) = next {
            self.record(Event::Pauses);
            self.record(next);
        }
        self.switch_to(thread)
    }

    fn give_way(mut self) -> Self {
        self.pass(Point::Silent);
        let next = self.next_after_spin();
        if next != self.current {
            self.has_spun = true;
            self.record(Event::Spins);
        }
        self.switch_to(next)
    }

    fn block(mut self, status: Status, timeout: Option<Duration>) -> Self {
        let deadline = timeout.map(|timeout| self.clock.saturating_add(timeout.min(MAX_TIMEOUT)));
        let thread = self.running();
        thread.status = status;
        thread.deadline = deadline;
        thread.has_expired = false;
        let next = self.next();
        if let Next::Thread(next) = next {
            return self.switch_to(next);
        }

        // If this is a thread of the object, a later execution may resume it.
        let gate = Arc::clone(&self.running().gate);
        self.end(&next);
        gate.wait();
        Self::new()
    }

    /// Ends an execution in which no thread can run.
    fn end(self, next: &Next) {
        let end = Arc::clone(&self.end);
        drop(self);
        if matches!(next, Next::Deadlock) {
            worker::report(deadlock());
        } else {
            end.open();
        }
    }

    fn switch_to(self, next: usize) -> Self {
        let mut state = self.within_length();
        if next == state.current {
            state.resume(next);
            return state;
        }
        let gate = Arc::clone(&state.running().gate);
        state.hand_over(next);
        gate.wait();
        Self::new()
    }

    fn hand_over(mut self, next: usize) {
        self.resume(next);
        let gate = Arc::clone(&self.running().gate);
        let unstarted = self.running().unstarted.take();
        drop(self);
        match unstarted {
            Some(task) => start(task),
            None => gate.open(),
        }
    }

    fn within_length(self) -> Self {
        if self.is_too_long() {
            self.fail(Failure::new(Kind::Undecided, TOO_LONG));
        }
        self
    }

    fn within_capacity(self) -> Self {
        if self.threads.len() > ThreadSet::CAPACITY {
            self.fail(Failure::new(Kind::Incomplete, TOO_MANY_THREADS));
        }
        self
    }

    fn fail(self, failure: Failure) -> ! {
        drop(self);
        worker::abandon(failure)
    }
}

impl ops::Deref for Running {
    type Target = State;

    fn deref(&self) -> &State {
        self.0.as_ref().expect("an execution has started")
    }
}

impl ops::DerefMut for Running {
    fn deref_mut(&mut self) -> &mut State {
        self.0.as_mut().expect("an execution has started")
    }
}

fn deadlock() -> Failure {
    if HAS_FOREIGN_THREADS.load(Ordering::Relaxed) {
        return Failure::new(Kind::Incomplete, format!("all threads are blocked, but {FOREIGN_THREADS}"));
    }
    Failure::new(Kind::Deadlock, "all threads are blocked")
}

/// Starts the main thread or one of the scenario.
fn start(task: Task) {
    let work = move || {
        enter();
        if let Err(payload) = panic::catch_unwind(AssertUnwindSafe(task)) {
            worker::abandon(worker::of_unwinding(&*payload));
        }
        // The destructors of thread-locals are the object's code.
        stay_visible();
    };
    if let Err(error) = hooks::start_thread(STACK_BYTES, Box::new(work)) {
        worker::abandon(Failure::new(Kind::Incomplete, format!("cannot start a thread: {error}")));
    }
}

/// Begins the first turn of a new thread.
fn enter() {
    /// Ends the thread's last turn. It is the first thread-local of its thread, and so is destroyed last.
    struct Exit;

    impl Drop for Exit {
        fn drop(&mut self) {
            hooks::assign(None);
            let mut state = Running::new();
            state.finish();
            match state.next() {
                Next::Thread(next) => state.hand_over(next),
                next => state.end(&next),
            }
        }
    }

    thread_local!(static EXIT: Exit = const { Exit });
    EXIT.with(|_| ());
    hooks::assign(Some(&Hooks));
}

fn is_scheduled() -> bool {
    visible(|| hooks::scheduled(|_| ())).is_some()
}

fn stay_visible() {
    mem::forget(hooks::set_visible(true));
}

/// Lets one thread pass each time that it is opened. `park` would take the tokens that are meant for the object.
#[derive(Default)]
pub(super) struct Gate {
    is_open: Mutex<bool>,
    opened: Condvar,
}

impl Gate {
    fn open(&self) {
        *lock(&self.is_open) = true;
        self.opened.notify_one();
    }

    fn wait(&self) {
        let is_open = self.opened.wait_while(lock(&self.is_open), |is_open| !*is_open);
        *is_open.unwrap_or_else(PoisonError::into_inner) = false;
    }
}

/// The state of the current or the last execution.
static STATE: Mutex<Option<State>> = Mutex::new(None);
/// The trace of an execution that another has followed.
static FINISHED_RECORDER: Mutex<Option<Recorder>> = Mutex::new(None);
static HAS_FOREIGN_THREADS: AtomicBool = AtomicBool::new(false);

/// The default of std.
const STACK_BYTES: usize = 2 << 20;
const FREE_CLOCK_READS: u32 = 64;
/// One read then advances the clock by about a second.
const MAX_LEAP_BITS: u32 = 20;
/// A longer wait would take the clock beyond the range of `Instant`.
const MAX_TIMEOUT: Duration = Duration::from_secs(1 << 40);
const MONOTONIC_START: Duration = Duration::from_secs(100_000_000);
#[expect(clippy::duration_suboptimal_units, reason = "Unix time is given in seconds")]
const WALL_CLOCK_START: Duration = Duration::from_secs(1_800_000_000);

const TOO_LONG: &str = "an interleaving is longer than `max_branches`, although every thread got its turns. This is a \
                        livelock, or a thread spins or polls for ever. If the calls really need that many steps, raise \
                        the limit.";
const TOO_MANY_THREADS: &str = "an interleaving has more than 64 threads, including those that earlier objects have \
                                left running. Let the object start fewer, and end them when it is dropped.";
const FOREIGN_THREADS: &str = "the test has started other threads before `assert_ok`, which the scheduler does not \
                               control. Start those in the constructor, or not at all.";
const TIMER_LEFT: &str = "a thread of the object still had a timer, after 16 had expired without an effect. Let it tick \
                          more slowly, or turn it off.";
