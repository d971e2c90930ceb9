//! Behaviours on the terminal.

use super::output::{BAD, FAINT, GOOD, STRONG, plain};
use proofmark_check::Step;
use proofmark_check::steps_text::Format;
use proofmark_engine::internal::steps;

const FORMAT: Format<'static> = Format { strong: &STRONG, faint: &FAINT, removed: &BAD, added: &GOOD, escape: plain };

/// Returns the lines of a behaviour, without indentation.
pub(super) fn lines(steps: &[Step], back_to: Option<usize>) -> Vec<String> {
    steps::lines(&FORMAT, steps, back_to)
}
