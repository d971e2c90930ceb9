//! Tests of the search engines.

mod actors;
mod boundary;
mod collisions;
mod depth_first;
mod fairness;
mod heap_states;
mod imports;
mod large;
mod large_states;
mod simulate;
mod symmetry;
