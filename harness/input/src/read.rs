//! Reads the text of files that people, editors and other programs have written.
//!
//! Scripts, counterexamples, ITF traces and recorded traces all come through here, whichever command reads them, so
//! every kind of file is accepted in the same forms and has the same limits:
//!
//! | what | how it is read |
//! | --- | --- |
//! | UTF-8, with or without a byte-order mark | as it is |
//! | UTF-16 with a byte-order mark, which Windows calls *Unicode* | decoded |
//! | another encoding | refused, with the place or the encoding |
//! | lines that end in CR LF or CR | as if they ended in LF |
//! | a pipe or a device | up to the limit |
//! | more than [`LARGEST`] bytes | refused, without reading them where the size is known |
//! | JSON that is nested more than [`DEEPEST`] levels deep | refused by the parser |

use crate::excerpt::FileError;
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// Largest number of bytes of a file, and of a text that is sent to the explorer.
pub const LARGEST: u64 = 64 << 20;

/// Largest nesting depth of arrays and objects in JSON: the limit of `serde_json`, which protects the stack.
pub const DEEPEST: usize = 127;

/// The format of a text, determined by its first line or its top-level fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A script: anything that is not JSON.
    Script,
    /// Lines of JSON: a recorded trace, of this program or of another.
    Trace,
    /// A counterexample in ITF.
    Itf,
    /// A kept counterexample, or JSON that is none of the others.
    Counterexample,
}

/// Returns the text of a file, a pipe or a device.
///
/// # Errors
/// When it cannot be read, is too large or is not text.
pub fn read(path: &Path) -> Result<String, FileError> {
    let refuse = |why: String| FileError::new(format!("error: cannot read {}: {why}", path.display()));
    let file = File::open(path).map_err(|cause| refuse(cause.to_string()))?;
    let about = file.metadata().map_err(|cause| refuse(cause.to_string()))?;
    if about.is_dir() {
        return Err(refuse("it is a directory".into()));
    }
    if about.len() > LARGEST {
        return Err(refuse(too_large()));
    }
    let mut bytes = Vec::new();
    file.take(LARGEST + 1).read_to_end(&mut bytes).map_err(|cause| refuse(cause.to_string()))?;
    decode(bytes).map_err(refuse)
}

/// Returns the text that these bytes encode, with lines that end in LF.
///
/// # Errors
/// When there are too many, or they are not text in an encoding that is known; says why.
pub fn decode(bytes: Vec<u8>) -> Result<String, String> {
    if bytes.len() as u64 > LARGEST {
        return Err(too_large());
    }
    let text = match bytes.as_slice() {
        [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => return Err(format!("it is UTF-32 text; {SAVE}")),
        [0xff, 0xfe, units @ ..] => utf_16(units, u16::from_le_bytes)?,
        [0xfe, 0xff, units @ ..] => utf_16(units, u16::from_be_bytes)?,
        _ => utf_8(bytes)?,
    };
    Ok(clean(text))
}

/// Returns text that was decoded elsewhere, such as by a browser, without a byte-order mark and with lines that end in
/// LF.
pub fn clean(text: String) -> String {
    let text = match text.strip_prefix('\u{feff}') {
        Some(rest) => rest.to_owned(),
        None => text,
    };
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text }
}

/// Returns the error message for a file above the limit.
pub fn too_large() -> String {
    format!("it is larger than the limit of {} MiB", LARGEST >> 20)
}

impl Kind {
    /// Determines the format of a text. It may still be malformed, which its parser reports.
    pub fn of(text: &str) -> Self {
        /// The fields that tell one kind of JSON from another.
        #[derive(Default, Deserialize)]
        struct Top {
            trace: Option<IgnoredAny>,
            states: Option<IgnoredAny>,
            vars: Option<IgnoredAny>,
        }
        if !text.trim_start().starts_with('{') {
            return Kind::Script;
        }
        let mut values = serde_json::Deserializer::from_str(text).into_iter::<Top>();
        let Some(Ok(first)) = values.next() else { return Self::of_damaged(text) };
        if first.states.is_some() || first.vars.is_some() {
            return Kind::Itf;
        }
        let goes_on = !text[values.byte_offset()..].trim_start().is_empty();
        if first.trace.is_some() || goes_on { Kind::Trace } else { Kind::Counterexample }
    }

    /// The kind whose reader has the most to say of JSON that does not parse.
    fn of_damaged(text: &str) -> Self {
        match text.trim_start().trim_start_matches('{').trim_start() {
            begins if begins.starts_with("\"trace\"") => Kind::Trace,
            begins if begins.starts_with("\"#meta\"") => Kind::Itf,
            _ => Kind::Counterexample,
        }
    }
}

fn utf_8(bytes: Vec<u8>) -> Result<String, String> {
    // Latin letters in UTF-16 have a zero byte each, and no text has one in UTF-8.
    if let Some(at) = bytes.iter().position(|&byte| byte == 0) {
        let line = line_at(&bytes[..at]);
        return Err(format!(
            "line {line} has a NUL character: it is binary, or UTF-16 without a byte-order mark; {SAVE}"
        ));
    }
    String::from_utf8(bytes).map_err(|error| {
        let at = error.utf8_error().valid_up_to();
        let (byte, line) = (error.as_bytes()[at], line_at(&error.as_bytes()[..at]));
        format!("it is not UTF-8 text: line {line} has the byte 0x{byte:02X}; {SAVE}")
    })
}

fn utf_16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, String> {
    let (pairs, rest) = bytes.as_chunks();
    let mut text = String::with_capacity(bytes.len());
    for decoded in char::decode_utf16(pairs.iter().map(|pair| unit(*pair))) {
        match decoded {
            Ok(c) => text.push(c),
            Err(_) => return Err(format!("it is invalid UTF-16 text at line {}; {SAVE}", line_at(text.as_bytes()))),
        }
    }
    if rest.is_empty() { Ok(text) } else { Err("it is UTF-16 text whose last character is incomplete".into()) }
}

/// The number of the line that follows these bytes.
fn line_at(before: &[u8]) -> usize {
    before.split(|&byte| byte == b'\n').count()
}

/// What to do with a file in another encoding.
const SAVE: &str = "save it as UTF-8";

#[cfg(test)]
mod tests;
