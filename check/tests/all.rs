//! Tests of the search engines.

mod actors;
mod boundary;
mod collisions;
mod fairness;
mod imports;
mod large;
mod large_states;
mod simulate;
mod symmetry;
