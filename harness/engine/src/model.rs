//! The test of a model's own properties, for `check!`, `checker!` and `drive!`. Nothing here is generic over the model.

mod bound;
pub(crate) mod discovery;
pub mod failure;
mod given_path;
pub(crate) mod model_failure;
pub(crate) mod model_test;
pub mod search;
