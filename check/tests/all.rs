//! Tests of the search engines.

mod actors;
mod collisions;
mod large;
mod large_states;
mod simulate;
