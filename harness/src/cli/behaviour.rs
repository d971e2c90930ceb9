//! Behaviours on the terminal.

use super::output::{BAD, FAINT, GOOD, Output, STRONG, plain};
use proofmark_check::Step;
use proofmark_check::steps_text::Format;
use proofmark_engine::internal::steps;

const FORMAT: Format<'static> = Format { strong: &STRONG, faint: &FAINT, removed: &BAD, added: &GOOD, escape: plain };

/// Prints a behaviour, indented by so many spaces.
pub(super) fn show(out: &mut Output, indent: usize, steps: &[Step], back_to: Option<usize>) {
    for line in steps::lines(&FORMAT, steps, back_to) {
        out.line(format_args!("{:indent$}{line}", ""));
    }
}
