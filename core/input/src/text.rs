//! Turns bytes into text for every reader of proofmark, parses durations, and checks that JSON fits into memory before
//! it is parsed. Users' tests build this module, so it has few dependencies.
//!
//! A text is UTF-8, unless a byte-order mark says that it is UTF-16. No encoding is guessed. The mark is removed, and
//! CR LF and CR become LF.

mod decoder;
mod duration;
mod parsed_size;

pub use decoder::{DecodeError, Decoder, decode, normalize};
pub use duration::{parse_duration, parse_positive_duration};
pub use parsed_size::check as check_parsed_size;
