//! Tests of the checker and of the links, through the public API.

mod answers;
mod asymmetric_mutants;
mod common;
mod engines_agree;
mod mutex;
mod one_node;
mod partial_hash;
mod protocol;
mod sim;
mod tally;
mod testing;
