//! Catches panics. They are reported as internal errors, and never mistaken for a verdict.

use serde::{Deserialize, Serialize};
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe};
use std::sync::{Mutex, PoisonError};

/// Keeps what panics say from now on, instead of printing it in the middle of everything else. With
/// `RUST_BACKTRACE` set it is printed as well, with the backtrace.
pub fn install() {
    let print = panic::take_hook();
    let wordy = std::env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0");
    panic::set_hook(Box::new(move |panic| {
        if wordy && !EXPECTED.get() {
            print(panic);
        }
        let place = panic.location().map_or_else(String::new, |place| format!(" ({place})"));
        if ISOLATED.get() {
            PLACE.set(Some(place));
            return;
        }
        let said = panic.payload_as_str().unwrap_or(WITHOUT_TEXT).to_owned();
        // The first panic is the cause; others are threads that miss it.
        SAID.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert((said, place));
    }));
}

/// Runs `work`.
///
/// # Errors
/// If `work` panics: the message of the panic, and its place.
pub fn catch<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    panic::catch_unwind(AssertUnwindSafe(work)).map_err(|payload| {
        let said = SAID.lock().unwrap_or_else(PoisonError::into_inner).take();
        let text = text_of(payload.as_ref());
        match (said, text) {
            // Whoever passed it on has said more: where it comes from.
            (Some((said, place)), Some(text)) if text.ends_with(&said) => text + &place,
            (Some((said, place)), _) => said + &place,
            (None, text) => text.unwrap_or_else(|| WITHOUT_TEXT.to_owned()),
        }
    })
}

/// A panic that was caught by [`isolate`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Caught {
    said: String,
    /// Source position; `None` without the hook of [`install`].
    place: Option<String>,
}

/// Runs `work` and catches a panic within it. [`catch`] reports that panic only if it is passed on.
///
/// # Errors
/// If `work` panics.
pub fn isolate<T>(work: impl FnOnce() -> T) -> Result<T, Caught> {
    let outer = ISOLATED.replace(true);
    let done = panic::catch_unwind(AssertUnwindSafe(work));
    ISOLATED.set(outer);
    done.map_err(|payload| {
        let said = text_of(payload.as_ref()).unwrap_or_else(|| WITHOUT_TEXT.to_owned());
        Caught { said, place: PLACE.take() }
    })
}

/// Runs `work`, or returns `None` if it panics. That is no error, so the hook of [`install`] never prints it.
pub(crate) fn tolerate<T>(work: impl FnOnce() -> T) -> Option<T> {
    let outer = EXPECTED.replace(true);
    let done = isolate(work).ok();
    EXPECTED.set(outer);
    done
}

impl Caught {
    /// Panics again, with `context` in front of the message.
    ///
    /// # Panics
    /// Always.
    pub fn pass_on(self, context: &str) -> ! {
        let Self { said, place } = self;
        let text = format!("{context}{said}");
        if let Some(place) = place {
            *SAID.lock().unwrap_or_else(PoisonError::into_inner) = Some((said, place));
        }
        panic!("{text}")
    }
}

fn text_of(payload: &(dyn std::any::Any + Send)) -> Option<String> {
    let text = payload.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| payload.downcast_ref::<String>().cloned())
}

const WITHOUT_TEXT: &str = "a panic without a text";

/// Message and place of the first panic.
static SAID: Mutex<Option<(String, String)>> = Mutex::new(None);

thread_local! {
    /// Whether this thread is within [`isolate`].
    static ISOLATED: Cell<bool> = const { Cell::new(false) };
    /// Whether this thread is within [`tolerate`].
    static EXPECTED: Cell<bool> = const { Cell::new(false) };
    /// Source position of the last panic within [`isolate`].
    static PLACE: RefCell<Option<String>> = const { RefCell::new(None) };
}
