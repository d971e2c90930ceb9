//! Exit codes.

use super::interrupt;

/// Everything asked for holds.
pub(super) const OK: u8 = 0;
/// A usage error.
pub(super) const USAGE: u8 = 2;
/// A deadlock, where the model forbids it.
pub(super) const DEADLOCK: u8 = 11;
/// Safety is violated.
pub(super) const SAFETY: u8 = 12;
/// Liveness is violated.
pub(super) const LIVENESS: u8 = 13;
/// A limit was reached, or a gap is not accepted.
pub(super) const INCOMPLETE: u8 = 20;
/// Something was not tested.
pub(super) const VACUOUS: u8 = 21;
/// The code diverges from its model.
pub(super) const DIVERGED: u8 = 30;
/// A mutant survived.
pub(super) const SURVIVED: u8 = 31;
/// A count differs from the recorded one, or a benchmark has regressed.
pub(super) const OTHER_COUNTS: u8 = 32;
/// A mistake of this program or of a model: a panic.
pub(super) const INTERNAL: u8 = 70;
/// Ctrl-C.
pub(super) const INTERRUPTED: u8 = 130;

/// The code of two results together: a violation beats a divergence, which beats a surviving mutant, which beats a
/// changed count, which beats an interruption, which beats *incomplete*, which beats *vacuous*.
pub(super) fn worse(one: u8, other: u8) -> u8 {
    let rank = |code: u8| WORST_FIRST.iter().position(|&worst| worst == code).unwrap_or(0);
    if rank(one) <= rank(other) { one } else { other }
}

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

const WORST_FIRST: [u8; 12] = [
    INTERNAL,
    USAGE,
    SAFETY,
    DEADLOCK,
    LIVENESS,
    DIVERGED,
    SURVIVED,
    OTHER_COUNTS,
    INTERRUPTED,
    INCOMPLETE,
    VACUOUS,
    OK,
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_violation_beats_incomplete_which_beats_vacuous() {
        assert_eq!([12, 11, 13, 20, 21, 0].into_iter().reduce(worse), Some(12));
        assert_eq!([13, 0, 11].into_iter().reduce(worse), Some(11));
        assert_eq!([21, 20, 0].into_iter().reduce(worse), Some(20));
        assert_eq!([130, 13].into_iter().reduce(worse), Some(13));
        assert_eq!([20, 130, 21].into_iter().reduce(worse), Some(130));
    }
}
