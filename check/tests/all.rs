//! Tests of the search engines.

mod collisions;
mod fairness;
mod large;
mod simulate;
