//! Durations and sizes on the command line. A value that probably means something else than its author thinks is
//! refused, with the cause.

use crate::names::InputError;
use bytesize::ByteSize;

pub use crate::text::{parse_duration, parse_positive_duration};

/// Parses a size such as `512M` or `4GiB`, and returns its bytes. A number without a unit is a number of bytes. Up to
/// `ambiguous_up_to`, it is refused, because its author may have thought of a larger unit.
///
/// # Errors
/// If it is malformed or ambiguous, or less than 1 kB.
pub fn parse_size(text: &str, ambiguous_up_to: u64) -> Result<u64, InputError> {
    let text = text.trim();
    let is_bare_fraction = text.contains('.') && !text.ends_with(char::is_alphabetic);
    let Some(size) = text.parse::<ByteSize>().ok().filter(|_| !is_bare_fraction) else {
        return Err(InputError::new("write a number with a unit, such as 512M or 4GiB, or a number of bytes"));
    };
    let problem = match size.as_u64() {
        0 => "a size of 0 can hold nothing, and does not mean no limit; write a size such as 512MiB".to_owned(),
        bytes if bytes <= ambiguous_up_to && text.parse::<u64>().is_ok() => {
            format!("without a unit, this would mean only {bytes} bytes; add the unit, such as {bytes}MiB")
        }
        bytes @ ..SMALLEST => format!("{bytes} bytes are too few; the size must be at least 1kB"),
        bytes => return Ok(bytes),
    };
    Err(InputError::new(problem))
}

/// The smallest size, in bytes.
const SMALLEST: u64 = 1_000;

#[cfg(test)]
mod tests;
