//! Tests of all models.

mod catalogue;
mod stateright;
