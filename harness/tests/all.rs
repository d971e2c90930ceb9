//! Tests of the checker and of the links, through the public API.

mod answers;
mod asymmetric_mutants;
mod boundary;
mod child;
mod common;
mod drivers;
mod engines_agree;
mod explore_macro;
mod fairness;
mod mutex;
mod partial_hash;
mod protocol;
mod random_walks;
mod sim;
mod stored;
mod tally;
mod testing;
