//! The errors with which the code refuses a forbidden action.
//!
//! `perform` returns the errors of the test's own code too. If the code wrongly accepts an action, and the test then
//! fails to decode the reply, that looks like a refusal.

use proofmark_check::text::abridge;
use std::sync::{Arc, Mutex, PoisonError};

/// The treatment of refusals in all runs of a link.
#[derive(Clone, Default)]
pub(crate) struct Refusals {
    /// Parts of the texts of the errors that are refusals. Without any, every error is one.
    pub(crate) expected: Vec<String>,
    /// The text of the first refusal that is probably an error of the test.
    doubtful: Arc<Mutex<Option<String>>>,
}

impl Refusals {
    /// Returns whether an error can be a refusal.
    pub(super) fn include(&self, error: &str) -> bool {
        self.expected.is_empty() || self.expected.iter().any(|part| error.contains(part))
    }

    /// Notes an error that has counted as a refusal.
    pub(super) fn note(&self, error: &str) {
        // A simulated machine must not wait for another one.
        if self.expected.is_empty()
            && DECODING_ERRORS.iter().any(|start| error.starts_with(start))
            && let Ok(mut doubtful) = self.doubtful.try_lock()
        {
            doubtful.get_or_insert_with(|| error.to_owned());
        }
    }

    /// Returns a clause about a doubtful refusal.
    pub(super) fn weakness(&self) -> Option<String> {
        let error = self.doubtful.lock().unwrap_or_else(PoisonError::into_inner).clone()?;
        let error = abridge(&error, MAX_CHARACTERS);
        Some(format!("a decoding error that no `refuses_with` names counted as a refusal: {error}"))
    }
}

/// The starts of the `Debug` texts of decoding errors: those of the standard library, and those with which `serde_json`,
/// postcard, bincode and prost answer an empty or short reply.
const DECODING_ERRORS: [&str; 11] = [
    "ParseIntError",
    "ParseFloatError",
    "ParseBoolError",
    "ParseCharError",
    "Utf8Error",
    "FromUtf8Error",
    "TryFromSliceError",
    "Error(\"EOF while parsing",
    "DeserializeUnexpectedEnd",
    "UnexpectedEnd",
    "DecodeError",
];
const MAX_CHARACTERS: usize = 300;
