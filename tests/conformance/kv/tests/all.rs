//! Simulations of `replicated::Server`, on which the store builds.

mod checkpoints;
mod clients;
