//! The parts of predicates that say something of each, or of each two.

use proofmark_vocabulary::Clause;

/// Returns a clause for each number below `count`; `part` gives its text and its truth.
pub fn each(count: usize, part: impl Fn(usize) -> (String, bool)) -> Vec<Clause> {
    (0..count).map(part).map(|(name, holds)| Clause::new(name, holds)).collect()
}

/// A clause for each two numbers below `count`, the lesser first.
pub fn each_two(count: usize, part: impl Fn(usize, usize) -> (String, bool)) -> Vec<Clause> {
    (0..count).flat_map(|one| each(count - one - 1, |rest| part(one, one + 1 + rest))).collect()
}
