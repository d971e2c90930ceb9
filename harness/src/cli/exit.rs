//! Exit codes, with their meanings and that of a run that was stopped.

use super::interrupt;
pub(super) use proofmark_base::exit::{
    DEADLOCK, DIVERGED, INCOMPLETE, INTERNAL, INTERRUPTED, LIVENESS, OK, OTHER_COUNTS, SAFETY, SURVIVED, USAGE,
    VACUOUS, worse,
};

/// Returns the code to end with: `code`, unless the user or the time limit of the run stopped it before `all` was done.
pub(super) fn ended(code: u8, all: bool) -> u8 {
    if all { code } else { worse(code, stopped()) }
}

/// Returns the code of a run that was stopped: by the user, or by its time limit.
pub(super) fn stopped() -> u8 {
    if interrupt::by_user() { INTERRUPTED } else { INCOMPLETE }
}

/// Describes an exit code.
pub(super) fn meaning(code: u8) -> &'static str {
    match code {
        OK => "all properties hold within the bounds",
        USAGE => "an input is wrong",
        DEADLOCK => "deadlock",
        SAFETY => "safety violation",
        LIVENESS => "liveness violation",
        INCOMPLETE => "incomplete: no violation was found, but a limit was reached or a gap is not accepted",
        VACUOUS => "vacuous: something was not tested",
        DIVERGED => "the code diverges from its model",
        SURVIVED => "a mutant survived",
        OTHER_COUNTS => "a count differs from the recorded one",
        INTERRUPTED => "interrupted",
        _ => "internal error, or an output could not be written",
    }
}
