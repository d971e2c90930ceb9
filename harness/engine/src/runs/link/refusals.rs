//! The errors with which the code refuses a forbidden action.
//!
//! `perform` returns the errors of the test's own code too. If the code wrongly accepts an action, and the test then
//! fails to decode the reply, that looks like a refusal. So the test must name the code's errors.

use crate::runs::error::Error;
use proofmark_base::lock;
use proofmark_check::text::abridge;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

/// The treatment of refusals in all runs of a link.
#[derive(Clone, Default)]
pub(crate) struct Refusals {
    /// Parts of the texts of the errors that are refusals.
    pub(crate) expected: Vec<String>,
    /// Some errors of a test that expects none. Its runs go on after them, so that the report can list them.
    unnamed: Arc<Mutex<BTreeSet<String>>>,
}

impl Refusals {
    /// Returns whether a run can go on after this error for a forbidden action. The place of the error does not count,
    /// since the name of a file may contain any word.
    pub(super) fn include(&self, error: &Error) -> bool {
        self.expected.is_empty() || self.expected.iter().any(|part| error.text.contains(part))
    }

    /// Notes an error after which a run has gone on.
    pub(super) fn note(&self, error: &Error) {
        // A simulated machine must not wait for another one.
        if self.expected.is_empty()
            && let Ok(mut unnamed) = self.unnamed.try_lock()
        {
            unnamed.insert(abridge(&error.to_string(), MAX_CHARACTERS));
            if unnamed.len() > MAX_ERRORS {
                unnamed.pop_last();
            }
        }
    }

    /// Returns the reason why the test cannot pass, with advice, if it names no error but the code has returned some.
    pub(super) fn unnamed(&self) -> Option<String> {
        let unnamed = lock(&self.unnamed);
        let first = unnamed.first()?;
        // This is usually the name of a variant, or the first word of a message.
        let word = first.split(|character: char| !character.is_alphanumeric()).find(|word| !word.is_empty());
        let errors: String = unnamed.iter().flat_map(|error| ["\n  ", error]).collect();
        Some(format!(
            "the test lacks `refuses_with`, so it cannot tell a refusal from an error of its own\n\
             Forbidden actions ended with errors such as these:{errors}\n\
             Name a part of each error that is a refusal, as in `.refuses_with({:?})`.",
            word.unwrap_or(first)
        ))
    }
}

const MAX_ERRORS: usize = 5;
const MAX_CHARACTERS: usize = 300;
