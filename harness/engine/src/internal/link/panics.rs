//! Records the panics of runs instead of printing them, since shrinking causes hundreds.

use super::code::Pending;
use super::record::Cause;
use proofmark_check::internal::panic_text;
use std::any::Any;
use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::RefCell;
use std::fmt::Write as _;
use std::io::{self, Write as _};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Once;
use std::task::Poll;

/// The panics of the run on this thread.
#[derive(Default)]
struct Panics {
    /// Whether one of the user's closures is being polled.
    is_in_call: bool,
    wants_backtrace: bool,
    /// The last panic in such a closure. The closure may catch it.
    of_call: Option<String>,
    /// The first panic anywhere else, such as in a spawned task.
    other: Option<String>,
}

thread_local! {
    static PANICS: RefCell<Option<Panics>> = const { RefCell::new(None) };
}

/// Performs a run. Returns the message of a panic that [`call`] has not caught.
pub(super) fn record<T>(wants_backtrace: bool, run: impl FnOnce() -> T) -> Result<T, String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let print = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            if update(|panics| panics.add(panic)).is_none() {
                print(panic);
            }
        }));
    });

    PANICS.set(Some(Panics { wants_backtrace, ..Panics::default() }));
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    let other = PANICS.take().and_then(|panics| panics.other);
    result.map_err(|payload| message(other, &*payload))
}

/// Awaits one of the user's closures. A panic ends here, so the code is not dropped while the thread unwinds, where a
/// second panic would abort the process.
pub(super) async fn call<T>(mut pending: Pending<'_, T>) -> Result<T, Cause> {
    std::future::poll_fn(|context| {
        if let Some(cause) = of_other_task() {
            return Poll::Ready(Err(cause));
        }

        update(|panics| panics.is_in_call = true);
        let polled = panic::catch_unwind(AssertUnwindSafe(|| pending.as_mut().poll(context)));
        let recorded = update(|panics| {
            panics.is_in_call = false;
            panics.of_call.take()
        });
        match polled {
            Ok(poll) => poll.map_err(|error| Cause::Error(error.to_string())),
            Err(payload) => Poll::Ready(Err(Cause::Panic(message(recorded.flatten(), &*payload)))),
        }
    })
    .await
}

/// Returns the panic of another task of the run, which its runtime has caught.
pub(super) fn of_other_task() -> Option<Cause> {
    let text = update(|panics| panics.other.take())??;
    Some(Cause::Panic(format!("in another task: {text}")))
}

impl Panics {
    fn add(&mut self, panic: &PanicHookInfo<'_>) {
        let mut text = panic_text(panic.payload()).unwrap_or(WITHOUT_TEXT).to_owned();
        if ABORTS.contains(&text.as_str()) {
            let cause = self.of_call.as_ref().or(self.other.as_ref()).map_or("", String::as_str);
            let _ = writeln!(io::stderr(), "the code under test aborts the process with a {text}: {cause}");
        }

        if let Some(place) = panic.location() {
            let _ = write!(text, " ({place})");
        }
        if self.wants_backtrace {
            let backtrace = Backtrace::capture();
            if backtrace.status() == BacktraceStatus::Captured {
                let _ = write!(text, "{BACKTRACE}{}", frames_of_code(&backtrace.to_string()));
            }
        }

        if self.is_in_call {
            self.of_call = Some(text);
        } else {
            self.other.get_or_insert(text);
        }
    }
}

/// Returns the frames of a backtrace between the machinery of the panic and that of the run.
fn frames_of_code(backtrace: &str) -> String {
    let lines: Vec<_> = backtrace.lines().collect();
    let Some(first) = lines.iter().position(|line| line.contains("core::panicking::")) else {
        return backtrace.to_owned();
    };
    let length = lines[first..].iter().take_while(|line| !line.contains("proofmark_engine::internal::")).count();
    lines[first..first + length].join("\n")
}

/// Changes the record of this thread. Returns `None` if the thread has no run.
fn update<T>(change: impl FnOnce(&mut Panics) -> T) -> Option<T> {
    PANICS.try_with(|panics| panics.borrow_mut().as_mut().map(change)).ok().flatten()
}

/// Returns the recorded text of a panic. There is none if a test has replaced the hook, or for `resume_unwind`.
fn message(recorded: Option<String>, payload: &(dyn Any + Send)) -> String {
    recorded.unwrap_or_else(|| panic_text(payload).unwrap_or(WITHOUT_TEXT).to_owned())
}

/// The text between the message of a panic and its backtrace.
pub(super) const BACKTRACE: &str = "\nstack backtrace of the code:\n";

const WITHOUT_TEXT: &str = "a panic without a text";

/// The messages with which the standard library aborts. No report can follow them.
const ABORTS: [&str; 2] = ["panic in a destructor during cleanup", "panic in a function that cannot unwind"];
