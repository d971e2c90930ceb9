//! The parts of a saved failure that do not depend on its tool: its name, its size and its encoding.
//!
//! Users edit and share these files, so a reader accepts any line endings, and refuses a file that would fill the memory.

use proofmark_input::text::{check_parsed_size, decode};
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

/// Returns the text of a pin or a fault plan.
///
/// # Errors
/// With a clause that says why it cannot be read.
pub fn read_text(file: &Path) -> Result<String, String> {
    let mut bytes = Vec::new();
    File::open(file)
        .and_then(|file| file.take(MAX_PIN_BYTES + 1).read_to_end(&mut bytes))
        .map_err(|error| error.to_string())?;
    if bytes.len() as u64 > MAX_PIN_BYTES {
        return Err(format!("it is larger than {} MiB", MAX_PIN_BYTES >> 20));
    }

    let text = decode(&bytes).map_err(|error| error.to_string())?;
    check_parsed_size(&text).map_err(|reason| format!("it {reason}"))?;
    Ok(text)
}

/// Returns whether [`read_text`] would refuse a file with this text because of its size.
pub fn is_too_large_for_pin(text: &str) -> bool {
    text.len() as u64 > MAX_PIN_BYTES || check_parsed_size(text).is_err()
}

/// Returns whether a name can be typed on a command line, and be part of a file's name.
pub fn is_valid_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    !name.is_empty() && !name.starts_with(['-', '.']) && name.chars().all(is_allowed)
}

/// Size of the largest file that can be read.
pub const MAX_PIN_BYTES: u64 = 64 << 20;
