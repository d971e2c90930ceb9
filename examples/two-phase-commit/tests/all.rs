//! Runs both programs, and tests the Postgres resource and the ready test of resources.

#![cfg(unix)]

mod bank;
mod contract;
mod memory;
mod postgres;
