//! Tests of running nodes, on loopback.

#![cfg(unix)]

mod api;
mod cluster;
mod commands;
mod faults;
mod formats;
mod operations;
mod process;
mod tls;
mod wire;
