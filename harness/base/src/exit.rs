//! Exit codes, and their order of severity. `docs/reference/verdicts.md` lists them.

/// Everything asked for holds.
pub const OK: u8 = 0;
/// A usage error.
pub const USAGE: u8 = 2;
/// A deadlock, where the model forbids it.
pub const DEADLOCK: u8 = 11;
/// Safety is violated.
pub const SAFETY: u8 = 12;
/// Liveness is violated.
pub const LIVENESS: u8 = 13;
/// A limit was reached, or a gap is not accepted.
pub const INCOMPLETE: u8 = 20;
/// Something was not tested.
pub const VACUOUS: u8 = 21;
/// The code diverges from its model.
pub const DIVERGED: u8 = 30;
/// A mutant survived.
pub const SURVIVED: u8 = 31;
/// A count differs from the recorded one, or a benchmark has regressed.
pub const OTHER_COUNTS: u8 = 32;
/// A mistake of this program or of a model: a panic.
pub const INTERNAL: u8 = 70;
/// Ctrl-C.
pub const INTERRUPTED: u8 = 130;

/// The code of two results together: a violation beats a divergence, which beats a surviving mutant, which beats a
/// changed count, which beats an interruption, which beats *incomplete*, which beats *vacuous*.
pub fn worse(one: u8, other: u8) -> u8 {
    let rank = |code: u8| WORST_FIRST.iter().position(|&worst| worst == code).unwrap_or(0);
    if rank(one) <= rank(other) { one } else { other }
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
