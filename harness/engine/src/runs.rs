//! The runs of the user's code, which may panic, hang or end its process. Nothing here is generic over that code.

pub(crate) mod coverage;
pub(crate) mod error;
mod isolation;
pub mod link;
pub mod pool;
