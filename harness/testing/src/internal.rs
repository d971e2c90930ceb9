//! Parts for the macros of this crate. They are not public API.

pub mod explorer;

pub use proofmark_engine::internal::{kind, without_search};
