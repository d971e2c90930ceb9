//! Declares the constants of a model, one on each line, and the combinations of them that it refuses.

use proofmark_vocabulary::{Constant, ConstantError, Domain};

/// Returns a whole number from `least` to `most`.
pub const fn number(name: &'static str, least: usize, most: usize, about: &'static str) -> Constant {
    Constant { name, domain: Domain::Integer((least as u64).cast_signed(), (most as u64).cast_signed()), about }
}

/// Returns a constant that is true or false.
pub const fn switch(name: &'static str, about: &'static str) -> Constant {
    Constant { name, domain: Domain::Boolean, about }
}

/// Returns a choice of words.
pub const fn choice(name: &'static str, words: &'static [&'static str], about: &'static str) -> Constant {
    Constant { name, domain: Domain::Choice(words), about }
}

/// Checks combinations of constants. A conflict consists of whether it applies, and of its explanation.
///
/// # Errors
/// The explanation of the first conflict that applies.
pub fn refuse(conflicts: &[(bool, &str)]) -> Result<(), ConstantError> {
    conflicts.iter().find(|(applies, _)| *applies).map_or(Ok(()), |(_, text)| Err(ConstantError::new(*text)))
}
