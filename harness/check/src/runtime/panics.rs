//! Catches panics. They are reported as internal errors, and never mistaken for a verdict.

use proofmark_base::lock;
use proofmark_base::panic_hook::{Hook, Recorder, catch_with};
use proofmark_base::panic_text::{message_of, panic_text, place_of};
use serde::{Deserialize, Serialize};
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Mutex;

/// Installs a hook that records the messages of panics instead of printing them amid other output. With
/// `RUST_BACKTRACE` set, they are printed as well, with the backtrace.
pub fn install() {
    static RECORDER: Recorder = Recorder::new(record);
    RECORDER.install();
}

fn record(panic: &PanicHookInfo<'_>, print: &Hook) {
    let is_verbose = std::env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0");
    if is_verbose && !EXPECTED.get() {
        print(panic);
    }

    let place = format!(" ({})", place_of(panic));
    if ISOLATED.get() {
        PLACE.set(Some(place));
    } else if !EXPECTED.get() {
        // The first panic is the cause; later ones come from threads that depend on it.
        lock(&FIRST_PANIC).get_or_insert((message_of(panic.payload()).to_owned(), place));
    }
}

/// Runs `work`.
///
/// # Errors
/// If `work` panics: the message of the panic, and its place.
pub fn catch<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    panic::catch_unwind(AssertUnwindSafe(work)).map_err(|payload| {
        let message = lock(&FIRST_PANIC).take();
        let text = panic_text(payload.as_ref()).map(str::to_owned);
        match (message, text) {
            // The panic was passed on with its context in front of the message.
            (Some((message, place)), Some(text)) if text.ends_with(&message) => text + &place,
            (Some((message, place)), _) => message + &place,
            (None, _) => message_of(payload.as_ref()).to_owned(),
        }
    })
}

/// A panic that was caught by [`isolate`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Caught {
    message: String,
    /// Source position; `None` without the hook of [`install`].
    place: Option<String>,
}

/// Runs `work` and catches a panic within it. [`catch`] reports that panic only if it is passed on.
///
/// # Errors
/// If `work` panics.
pub fn isolate<T>(work: impl FnOnce() -> T) -> Result<T, Caught> {
    catch_with(&ISOLATED, true, work)
        .map_err(|payload| Caught { message: message_of(payload.as_ref()).to_owned(), place: PLACE.take() })
}

/// Runs `work`, or returns `None` if it panics. That is no error, so the hook of [`install`] never prints it.
pub(crate) fn tolerate<T>(work: impl FnOnce() -> T) -> Option<T> {
    catch_with(&EXPECTED, true, work).ok()
}

impl Caught {
    /// Panics again, with `context` in front of the message.
    ///
    /// # Panics
    /// Always.
    pub fn pass_on(self, context: &str) -> ! {
        let Self { message, place } = self;
        let text = format!("{context}{message}");
        if let Some(place) = place {
            *lock(&FIRST_PANIC) = Some((message, place));
        }
        panic!("{text}")
    }
}

/// Message and place of the first panic.
static FIRST_PANIC: Mutex<Option<(String, String)>> = Mutex::new(None);

thread_local! {
    /// Whether this thread is within [`isolate`].
    static ISOLATED: Cell<bool> = const { Cell::new(false) };
    /// Whether this thread is within [`tolerate`].
    static EXPECTED: Cell<bool> = const { Cell::new(false) };
    /// Source position of the last panic within [`isolate`].
    static PLACE: RefCell<Option<String>> = const { RefCell::new(None) };
}
