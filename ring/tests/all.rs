//! Tests of placement and of server lists.

mod anchor;
mod bounded;
mod common;
mod list;
mod ring;
mod vectors;
