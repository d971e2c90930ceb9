//! Tests of the lock table against its model.

mod eventual;
mod public_api;
