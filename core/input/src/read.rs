//! Reads the text of files that people, editors and other programs have written.
//!
//! Scripts, counterexamples, ITF traces and recorded traces all come through here, whichever command reads them, so
//! every kind of file is accepted in the same forms and has the same limits:
//!
//! | what | how it is read |
//! | --- | --- |
//! | UTF-8, with or without a byte-order mark | as it is |
//! | UTF-16 with a byte-order mark, which Windows calls *Unicode* | decoded |
//! | gzip, with one member or several | decompressed; refused if it is cut off or damaged |
//! | another encoding | refused, with the line and the cause |
//! | lines that end in CR LF or CR | as if they ended in LF |
//! | a pipe or a device | up to the limit |
//! | more than [`LARGEST`] bytes | refused, unread if the size is known; [`Input`](crate::Input) reads more |
//! | JSON whose values would not fit into memory | refused before it is parsed |
//! | JSON that is nested more than 127 levels deep | refused by the parser |

use crate::excerpt::FileError;
use crate::source::Source;
use crate::text::check_parsed_size;
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::fs::{File, Metadata};
use std::io::Read;
use std::path::Path;

/// Largest number of bytes of a file, and of a text that is sent to the explorer.
pub const LARGEST: u64 = 64 << 20;

/// Largest nesting depth of arrays and objects in JSON: the limit of `serde_json`, which protects the stack.
pub(crate) const DEEPEST: usize = 127;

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
    let refuse = |why: String| cannot_read(&path.display().to_string(), &why);
    let (file, metadata) = open(path).map_err(refuse)?;
    if metadata.len() > LARGEST {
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
    whole(Source::new(std::io::Cursor::new(bytes))?)
}

/// Opens anything but a directory.
pub(crate) fn open(path: &Path) -> Result<(File, Metadata), String> {
    let file = File::open(path).map_err(|cause| cause.to_string())?;
    let metadata = file.metadata().map_err(|cause| cause.to_string())?;
    if metadata.is_dir() { Err("it is a directory".to_owned()) } else { Ok((file, metadata)) }
}

/// Returns all the text of a source, up to the limit.
pub(crate) fn whole(mut source: Source<'_>) -> Result<String, String> {
    let mut text = String::new();
    loop {
        let has_more = source.fill(&mut text)?;
        if text.len() as u64 > LARGEST {
            return Err(too_large());
        }
        if !has_more {
            check_parsed_size(&text).map_err(|why| format!("it {why}"))?;
            return Ok(text);
        }
    }
}

pub(crate) fn cannot_read(name: &str, why: &str) -> FileError {
    FileError::new(format!("cannot read {name}: {why}"))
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

#[cfg(test)]
mod tests;
