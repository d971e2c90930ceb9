//! Tests of the search engines.

mod collisions;
mod large;
mod simulate;
