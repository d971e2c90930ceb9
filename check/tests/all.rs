//! Tests of the search engines.

mod actors;
mod collisions;
mod fairness;
mod large;
mod large_states;
mod simulate;
