//! Tests of the search engines.
//!
//! These are optimised, which takes seconds for each model. Tests that search few states are in `harness/tests`.

mod actors;
mod automatic;
mod collisions;
mod depth_first;
mod heap_states;
mod imports;
mod large;
mod large_states;
mod prefixes;
mod shared_memory;
mod symmetry;
