//! Tests of the checker and of the links, through the public API.

mod answers;
mod asymmetric_mutants;
mod boundary;
mod common;
mod drivers;
mod engines_agree;
mod explore_macro;
mod fairness;
mod partial_hash;
mod protocol;
mod random_walks;
mod sim;
mod tally;
mod testing;

#[rustfmt::skip]
#[allow(clippy::all, clippy::pedantic, reason = "a released program is never edited")]
#[path = "../../tests/released/f218c26/program/src/mutex/mod.rs"]
mod mutex;
