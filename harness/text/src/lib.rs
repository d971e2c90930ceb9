//! Turns bytes into text for every reader of proofmark, parses durations, and checks that JSON fits into memory before
//! it is parsed. Users' tests build this crate, so it has few dependencies.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! A text is UTF-8, unless a byte-order mark says that it is UTF-16. No encoding is guessed. The mark is removed, and
//! CR LF and CR become LF.

#![forbid(unsafe_code)]

mod decoder;
mod duration;
mod parsed_size;

pub use decoder::{DecodeError, Decoder, decode, normalize};
pub use duration::{parse_duration, parse_positive_duration};
pub use parsed_size::check as check_parsed_size;
