//! The panic hook, which passes each panic of a run to that run's inbox, and all others to the previous hook.

use super::code::Pending;
use super::inbox::{Inbox, Origin};
use super::record::{Cause, FatalKind, Panicked};
use super::thread_tags;
use proofmark_base::panic_hook::{Hook, Recorder, catch_with};
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Arc;
use std::task::Poll;

/// Puts our hook in front of the current one, unless it is there already. A test may replace it at any time.
pub(super) fn install_hook() {
    RECORDER.install();
}

/// Performs a run. Returns a panic that [`call`] has not caught.
pub(super) fn record<T>(inbox: &Arc<Inbox>, run: impl FnOnce() -> T) -> Result<T, Panicked> {
    RUN.with_borrow_mut(|current| current.0 = Some(Arc::clone(inbox)));
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    RUN.with_borrow_mut(|current| current.0 = None);
    result.map_err(|payload| {
        let mut panic = inbox.take_unwound(&*payload);
        if let Some(frames) = panic.backtrace.take() {
            panic.text = format!("{}\nstack backtrace of the code:\n{frames}", panic.text);
        }
        panic
    })
}

/// Calls one of the user's closures. A panic ends here, so the code is not dropped while the thread unwinds, where a
/// second panic would abort the process.
pub(super) fn call<T>(inbox: &Inbox, closure: impl FnOnce() -> T) -> Result<T, Cause> {
    RECORDER.restore();
    ORIGIN.set(Some(Origin::Call));
    let result = panic::catch_unwind(AssertUnwindSafe(closure));
    ORIGIN.set(Some(Origin::Task));
    RECORDER.restore();

    result.map_err(|payload| Cause::Panic(inbox.take_unwound(&*payload)))
}

/// Awaits the future of one of the user's closures. Each poll is a [`call`].
pub(super) async fn complete<T>(inbox: &Inbox, mut pending: Pending<'_, T>) -> Result<T, Cause> {
    std::future::poll_fn(|context| match call(inbox, || pending.as_mut().poll(context)) {
        // The call may wait for the task that has died.
        Ok(Poll::Pending) if inbox.has_failed() => {
            inbox.take_caught().map_or(Poll::Pending, |cause| Poll::Ready(Err(cause)))
        }
        Ok(poll) => poll.map_err(Cause::Error),
        Err(cause) => Poll::Ready(Err(cause)),
    })
    .await
}

/// Calls a function whose panic is no fault, and returns `None` if it panics.
pub(super) fn tolerate<T>(function: impl FnOnce() -> T) -> Option<T> {
    catch_with(&ORIGIN, None, function).ok()
}

fn handle(panic: &PanicHookInfo<'_>, previous: &Hook) {
    let inbox = RUN.try_with(|current| current.borrow().0.clone()).ok().flatten();
    match (inbox, ORIGIN.get()) {
        (Some(inbox), Some(origin)) => inbox.add(panic, origin, ()),
        (Some(inbox), None) if !inbox.always_aborts() => {}
        (Some(_), None) => previous(panic),
        (None, _) => match thread_tags::owner_of(panic) {
            Some((inbox, hold)) => inbox.add(panic, Origin::Thread, hold),
            None => previous(panic),
        },
    }
}

/// The inbox of a thread's run.
struct CurrentRun(Option<Arc<Inbox>>);

impl Drop for CurrentRun {
    /// Only `exit` drops a thread's locals in the middle of a run. With the code 0, it would let all tests pass.
    fn drop(&mut self) {
        if let Some(inbox) = &self.0 {
            inbox.report_end(FatalKind::Exit);
        }
    }
}

static RECORDER: Recorder = Recorder::new(handle);

thread_local! {
    static RUN: RefCell<CurrentRun> = const { RefCell::new(CurrentRun(None)) };
    /// The origin that a panic would now have; `None` within [`tolerate`].
    static ORIGIN: Cell<Option<Origin>> = const { Cell::new(Some(Origin::Task)) };
}
