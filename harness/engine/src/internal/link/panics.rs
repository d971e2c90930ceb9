//! The panic hook, which passes each panic of a run to that run's inbox, and all others to the previous hook.

use super::code::Pending;
use super::inbox::{Inbox, Origin};
use super::record::Cause;
use super::thread_tags;
use proofmark_child::internal::panic_hook;
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::task::Poll;

/// Puts our hook in front of the current one, unless it is there already. A test may replace it at any time.
pub(super) fn install_hook() {
    panic_hook::change(|is_relied_on| {
        // Even a look at the hook removes it for a moment. Drivers take turns, but simulations run at any time.
        if !is_relied_on || NEWEST_HOOK.load(Relaxed) == 0 {
            put_hook_first();
        }
    });
}

fn put_hook_first() {
    let previous = panic::take_hook();
    if address(&*previous) == NEWEST_HOOK.load(Relaxed) {
        return panic::set_hook(previous);
    }
    let state = HookState { previous };
    let hook: Box<Hook> = Box::new(move |panic| state.handle(panic));
    NEWEST_HOOK.store(address(&*hook), Relaxed);
    panic::set_hook(hook);
}

/// Performs a run. Returns the message of a panic that [`call`] has not caught.
pub(super) fn record<T>(inbox: &Arc<Inbox>, run: impl FnOnce() -> T) -> Result<T, String> {
    RUN.with_borrow_mut(|current| current.0 = Some(Arc::clone(inbox)));
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    RUN.with_borrow_mut(|current| current.0 = None);
    result.map_err(|payload| inbox.take_unwound(&*payload))
}

/// Awaits one of the user's closures. A panic ends here, so the code is not dropped while the thread unwinds, where a
/// second panic would abort the process.
pub(super) async fn call<T>(inbox: &Inbox, mut pending: Pending<'_, T>) -> Result<T, Cause> {
    std::future::poll_fn(|context| {
        restore_hook();
        ORIGIN.set(Some(Origin::Call));
        let polled = panic::catch_unwind(AssertUnwindSafe(|| pending.as_mut().poll(context)));
        ORIGIN.set(Some(Origin::Task));
        restore_hook();

        match polled {
            // The call may wait for the task that has died.
            Ok(Poll::Pending) if inbox.has_failed() => {
                inbox.take_caught().map_or(Poll::Pending, |cause| Poll::Ready(Err(cause)))
            }
            Ok(poll) => poll.map_err(|error| Cause::Error(error.to_string())),
            Err(payload) => Poll::Ready(Err(Cause::Panic(inbox.take_unwound(&*payload)))),
        }
    })
    .await
}

/// Calls a function whose panic is no fault, and returns `None` if it panics.
pub(super) fn tolerate<T>(function: impl FnOnce() -> T) -> Option<T> {
    let outer = ORIGIN.replace(None);
    let result = panic::catch_unwind(AssertUnwindSafe(function));
    ORIGIN.set(outer);
    result.ok()
}

/// Installs our hook again if `set_hook` has dropped it.
fn restore_hook() {
    if NEWEST_HOOK.load(Relaxed) == 0 {
        install_hook();
    }
}

type Hook = dyn Fn(&PanicHookInfo<'_>) + Send + Sync;

struct HookState {
    previous: Box<Hook>,
}

impl HookState {
    fn handle(&self, panic: &PanicHookInfo<'_>) {
        let inbox = RUN.try_with(|current| current.borrow().0.clone()).ok().flatten();
        match (inbox, ORIGIN.get()) {
            (Some(inbox), Some(origin)) => inbox.add(panic, origin),
            (Some(inbox), None) if !inbox.always_aborts() => {}
            (Some(_), None) => (self.previous)(panic),
            (None, _) => match thread_tags::owner_of(panic) {
                Some(inbox) => inbox.add(panic, Origin::Thread),
                None => (self.previous)(panic),
            },
        }
    }
}

impl Drop for HookState {
    fn drop(&mut self) {
        NEWEST_HOOK.store(0, Relaxed);
    }
}

fn address(hook: &Hook) -> usize {
    std::ptr::from_ref(hook).addr()
}

/// The inbox of a thread's run.
struct CurrentRun(Option<Arc<Inbox>>);

impl Drop for CurrentRun {
    /// Only `exit` drops a thread's locals in the middle of a run. With the code 0, it would let all tests pass.
    fn drop(&mut self) {
        if let Some(inbox) = &self.0 {
            inbox.report_end("exits");
        }
    }
}

/// The address of our newest hook; 0 if it may have been dropped.
static NEWEST_HOOK: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static RUN: RefCell<CurrentRun> = const { RefCell::new(CurrentRun(None)) };
    /// The origin that a panic would now have; `None` within [`tolerate`].
    static ORIGIN: Cell<Option<Origin>> = const { Cell::new(Some(Origin::Task)) };
}
