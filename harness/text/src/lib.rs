//! Turns bytes into text for every reader of proofmark, and checks that JSON fits into memory before it is parsed.
//!
//! A text is UTF-8, unless a byte-order mark says that it is UTF-16. No encoding is guessed. The mark is removed, and
//! CR LF and CR become LF.

#![forbid(unsafe_code)]

mod decoder;
mod parsed_size;

pub use decoder::{DecodeError, Decoder, decode, normalize};
pub use parsed_size::check as check_parsed_size;
