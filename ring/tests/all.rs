//! Tests of placement and of server lists.

mod anchor;
mod bounded;
mod commands;
mod common;
mod list;
mod ring;
mod vectors;
