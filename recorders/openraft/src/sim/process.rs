//! The process of a store, from `open` to the crash: a runtime of its own, on which its calls run.
//!
//! The simulation stands still while a call runs, so the call may sleep or wait for threads without changing the run.
//! A call can be suspended after a number of *steps*, for another call or a crash. A step is a completed operation of
//! tokio, such as a sleep, a lock or a receive. The number of polls would not do: it depends on the speed of threads.
//! Steps are counted with tokio's budget for cooperative scheduling, of which each such operation takes one unit.

use proofmark_raft_runs::sim::{lock, message_of};

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, mpsc};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};
use tokio::task::{coop, spawn_blocking, yield_now};
use tokio::time::{sleep, timeout};

/// The runtime of a store, and its suspended calls.
pub(super) struct Process {
    suspended: Vec<Call>,
    runtime: Runtime,
    shared: Arc<Shared>,
}

/// A call of a store.
pub(super) struct Call {
    pub(super) number: u64,
    pub(super) method: Method,
    pub(super) future: Pin<Box<dyn Future<Output = ()> + Send>>,
}

/// The kind of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Method {
    Open,
    Crash,
    SaveVote,
    SaveCommitted,
    Append,
    Truncate,
    Purge,
    ReadLog,
    Apply,
    BuildSnapshot,
    InstallSnapshot,
    ReadSnapshot,
    /// Any other call that changes nothing.
    Read,
}

/// The reason why a call does not return.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Failure {
    Panic(String),
    Hang(Duration),
}

/// State that all processes of a run share.
pub(super) struct Shared {
    /// Whether a thread outside tokio's pool has woken a call.
    uses_threads: AtomicBool,
    /// Whether a call has had to wait for a suspended one. From then on, calls do not overlap.
    holds_locks: AtomicBool,
    /// The real time after which a call counts as hanging.
    limit: Duration,
    /// The waker of the running call. A thread wakes it regularly, so that it notices the limit.
    running: Arc<Mutex<Option<Waker>>>,
    /// Ends that thread when it is dropped.
    _watchdog: mpsc::Sender<()>,
}

impl Process {
    pub(super) fn new(shared: &Arc<Shared>) -> std::io::Result<Self> {
        let runtime = Builder::new_current_thread().enable_all().start_paused(true).thread_name(POOL).build()?;
        Ok(Self { suspended: Vec::new(), runtime, shared: Arc::clone(shared) })
    }

    /// Runs a new call for some steps, or to its end. Returns whether it has ended.
    pub(super) fn begin(&mut self, call: Call, steps: Option<u64>) -> Result<bool, Failure> {
        let is_serial = self.shared.holds_locks.load(Relaxed);
        let comes_first = |other: &Call| is_serial || call.method.reads_after(other.method);
        while let Some(at) = self.suspended.iter().position(comes_first) {
            let other = self.suspended.remove(at);
            self.run(other, None)?;
        }
        self.run(call, steps)
    }

    /// Continues a call, unless it was ended for the sake of another. Returns whether it has ended.
    pub(super) fn resume(&mut self, number: u64, steps: Option<u64>) -> Result<bool, Failure> {
        let Some(at) = self.suspended.iter().position(|call| call.number == number) else { return Ok(true) };
        let call = self.suspended.remove(at);
        self.run(call, steps)
    }

    pub(super) fn is_in_call(&self) -> bool {
        !self.suspended.is_empty()
    }

    /// Drops the suspended calls, then the parts of the store with `drop_parts`, then all tasks.
    pub(super) fn kill(self, drop_parts: impl FnOnce()) -> Result<(), Failure> {
        let Self { suspended, runtime, shared } = self;
        let dropped = catch_unwind(AssertUnwindSafe(|| {
            let _context = runtime.enter();
            drop(suspended);
            drop_parts();
        }));
        runtime.shutdown_timeout(shared.limit);
        dropped.map_err(|panic| Failure::Panic(message_of(&*panic).to_owned()))
    }

    fn run(&mut self, call: Call, steps: Option<u64>) -> Result<bool, Failure> {
        let Self { suspended, runtime, shared } = self;
        let ran =
            catch_unwind(AssertUnwindSafe(|| runtime.block_on(shared.bounded(shared.drive(call, steps, suspended)))));
        ran.map_err(|panic| Failure::Panic(message_of(&*panic).to_owned()))?.ok_or(Failure::Hang(shared.limit))
    }
}

impl Method {
    /// Returns whether this reads what a suspended call writes. That write may be under way in a thread, so the result
    /// would not repeat.
    fn reads_after(self, other: Self) -> bool {
        match self {
            Self::ReadLog => matches!(other, Self::SaveVote | Self::SaveCommitted | Self::Append | Self::Purge),
            Self::ReadSnapshot => matches!(other, Self::BuildSnapshot | Self::InstallSnapshot),
            _ => false,
        }
    }

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Open => "`open`",
            Self::Crash => "`crash`",
            Self::SaveVote => "`save_vote`",
            Self::SaveCommitted => "`save_committed`",
            Self::Append => "`append`",
            Self::Truncate => "`truncate`",
            Self::Purge => "`purge`",
            Self::ReadLog => "a read of the log",
            Self::Apply => "`apply`",
            Self::BuildSnapshot => "`build_snapshot`",
            Self::InstallSnapshot => "`install_snapshot`",
            Self::ReadSnapshot => "`get_current_snapshot`",
            Self::Read => "a call",
        }
    }
}

impl Shared {
    pub(super) fn new(limit: Duration) -> Arc<Self> {
        let (running, (watchdog, ended)) = (Arc::new(Mutex::new(None::<Waker>)), mpsc::channel());
        let watched = Arc::clone(&running);
        thread::spawn(move || {
            while ended.recv_timeout(limit / 4) == Err(mpsc::RecvTimeoutError::Timeout) {
                lock(&watched).iter().for_each(Waker::wake_by_ref);
            }
        });
        Arc::new(Self { uses_threads: false.into(), holds_locks: false.into(), limit, running, _watchdog: watchdog })
    }

    /// Returns the result of a future, unless it takes more real time than the limit.
    async fn bounded<T>(&self, future: impl Future<Output = T>) -> Option<T> {
        let (mut future, mut begun) = (pin!(future), None);
        poll_fn(|context| {
            if let Poll::Ready(result) = future.as_mut().poll(context) {
                return Poll::Ready(Some(result));
            }
            *lock(&self.running) = Some(context.waker().clone());
            if begun.get_or_insert_with(Instant::now).elapsed() > self.limit {
                Poll::Ready(None)
            } else {
                Poll::Pending
            }
        })
        .await
    }

    /// Runs a call for some steps. Returns whether it has ended; otherwise it is added to the suspended ones.
    async fn drive(self: &Arc<Self>, mut call: Call, mut steps: Option<u64>, suspended: &mut Vec<Call>) -> bool {
        loop {
            let signal = Signal::new(self);
            let waker = Waker::from(Arc::clone(&signal));
            if poll_step(&mut call, &mut Context::from_waker(&waker), &mut steps).is_ready() {
                return true;
            }
            // This renews the budget, and delivers the wake-up of a call that has run out of it.
            yield_now().await;
            while !signal.wait().await {
                if !suspended.is_empty() {
                    // The call probably needs a lock that a suspended one holds.
                    self.holds_locks.store(true, Relaxed);
                    suspended.push(call);
                    finish_all(suspended).await;
                    return true;
                }
            }
            if steps == Some(0) && signal.woken().is_by_runtime {
                // The paused clock advances only when all tasks of `spawn_blocking` have ended.
                sleep(Duration::from_millis(1)).await;
                suspended.push(call);
                return false;
            }
        }
    }
}

/// Polls a call. If its steps are limited, it can take one at most.
fn poll_step(call: &mut Call, context: &mut Context<'_>, steps: &mut Option<u64>) -> Poll<()> {
    let Some(steps) = steps else { return call.future.as_mut().poll(context) };
    while coop::has_budget_remaining() {
        let Poll::Ready(unit) = coop::poll_proceed(context) else { break };
        if *steps > 0 && !coop::has_budget_remaining() {
            // Dropping the last unit returns it to the budget.
            break;
        }
        unit.made_progress();
    }
    let poll = call.future.as_mut().poll(context);
    *steps = steps.saturating_sub(u64::from(!coop::has_budget_remaining()));
    poll
}

async fn finish_all(calls: &mut Vec<Call>) {
    poll_fn(|context| {
        calls.retain_mut(|call| call.future.as_mut().poll(context).is_pending());
        if calls.is_empty() { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
}

/// The waker of one poll of a call.
struct Signal {
    woken: Mutex<Woken>,
    changed: Condvar,
    /// The thread of the runtime.
    thread: ThreadId,
    shared: Arc<Shared>,
}

#[derive(Default)]
struct Woken {
    has_happened: bool,
    is_by_runtime: bool,
    waiter: Option<Waker>,
}

impl Signal {
    fn new(shared: &Arc<Shared>) -> Arc<Self> {
        let (thread, shared) = (thread::current().id(), Arc::clone(shared));
        Arc::new(Self { woken: Mutex::default(), changed: Condvar::new(), thread, shared })
    }

    /// Waits some time on the clock of the store, then some real time. Returns whether the call was woken.
    async fn wait(&self) -> bool {
        let uses_threads = self.shared.uses_threads.load(Relaxed);
        // The first is long enough for a sleep, but a timeout around the wait for a thread must not expire.
        let [paused, real] = if uses_threads { [100, 500] } else { [1_000, 20] }.map(Duration::from_millis);
        if uses_threads {
            // Most threads answer at once. This saves the task below.
            drop(
                self.changed.wait_timeout_while(self.woken(), Duration::from_micros(250), |woken| !woken.has_happened),
            );
        }
        if timeout(paused, poll_fn(|context| self.poll(context))).await.is_ok() {
            return true;
        }
        // While this task runs, the clock of the store stands still, and its other tasks go on.
        let (_release, held) = mpsc::channel::<()>();
        let mut alarm = spawn_blocking(move || held.recv_timeout(real));
        poll_fn(|context| match self.poll(context) {
            Poll::Ready(()) => Poll::Ready(true),
            Poll::Pending => Pin::new(&mut alarm).poll(context).map(|_| false),
        })
        .await
    }

    fn poll(&self, context: &Context<'_>) -> Poll<()> {
        let mut woken = self.woken();
        if woken.has_happened {
            return Poll::Ready(());
        }
        woken.waiter = Some(context.waker().clone());
        Poll::Pending
    }

    fn woken(&self) -> MutexGuard<'_, Woken> {
        lock(&self.woken)
    }
}

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        let thread = thread::current();
        let is_by_runtime = thread.id() == self.thread;
        if !is_by_runtime && thread.name() != Some(POOL) {
            self.shared.uses_threads.store(true, Relaxed);
        }
        let mut woken = self.woken();
        woken.has_happened = true;
        woken.is_by_runtime |= is_by_runtime;
        let waiter = woken.waiter.take();
        drop(woken);
        self.changed.notify_one();
        waiter.into_iter().for_each(Waker::wake);
    }
}

/// The name of the threads of `spawn_blocking`.
const POOL: &str = "store-blocking";

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::AtomicU64;
    use tokio::sync::oneshot;

    fn process() -> Process {
        Process::new(&Shared::new(Duration::from_secs(30))).unwrap()
    }

    fn call(number: u64, future: impl Future<Output = ()> + Send + 'static) -> Call {
        Call { number, method: Method::Apply, future: Box::pin(future) }
    }

    #[test]
    fn steps_do_not_depend_on_the_speed_of_a_thread() {
        for is_fast in [true, false] {
            let done = Arc::new(AtomicU64::new(0));
            let counted = Arc::clone(&done);
            let writes = async move {
                for _ in 0..5 {
                    let (sender, receiver) = oneshot::channel();
                    let worker = thread::spawn(move || {
                        thread::sleep(Duration::from_millis(if is_fast { 0 } else { 5 }));
                        sender.send(())
                    });
                    if is_fast {
                        worker.join().unwrap().unwrap();
                    }
                    receiver.await.unwrap();
                    counted.fetch_add(1, Relaxed);
                }
            };
            let mut process = process();
            assert_eq!((process.begin(call(1, writes), Some(2)), done.load(Relaxed)), (Ok(false), 2));
            assert_eq!((process.resume(1, Some(0)), done.load(Relaxed)), (Ok(false), 2));
            assert_eq!((process.resume(1, Some(1)), done.load(Relaxed)), (Ok(false), 3));
            assert_eq!((process.resume(1, None), done.load(Relaxed)), (Ok(true), 5));
        }
    }

    #[test]
    fn a_timeout_around_a_thread_does_not_expire() {
        let write = async {
            let (sender, receiver) = oneshot::channel();
            thread::spawn(move || (thread::sleep(Duration::from_millis(5)), sender.send(())));
            timeout(Duration::from_mins(10), receiver).await.unwrap().unwrap();
        };
        assert_eq!(process().begin(call(1, write), None), Ok(true));
    }

    #[test]
    fn a_suspended_call_that_holds_a_lock_is_finished_for_another() {
        let mutex = Arc::new(tokio::sync::Mutex::new(()));
        let holds = |mutex: Arc<tokio::sync::Mutex<()>>| async move {
            let _held = mutex.lock().await;
            sleep(Duration::from_millis(20)).await;
        };
        let mut process = process();
        assert_eq!(process.begin(call(1, holds(Arc::clone(&mutex))), Some(1)), Ok(false));
        assert_eq!(process.begin(call(2, holds(mutex)), None), Ok(true));
        assert!(!process.is_in_call());
    }

    #[test]
    fn panics_and_hangs_are_failures() {
        let limit = Duration::from_millis(40);
        let mut process = Process::new(&Shared::new(limit)).unwrap();
        assert_eq!(process.begin(call(1, async { panic!("broken") }), None), Err(Failure::Panic("broken".to_owned())));
        assert_eq!(process.begin(call(2, std::future::pending()), None), Err(Failure::Hang(limit)));
    }
}
