//! Computes paths that cover every edge of a finite graph, so that the code can be driven through every step of its
//! model.

pub use proofmark_check::internal::{Path, cover};
