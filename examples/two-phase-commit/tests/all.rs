//! Runs both programs.

#![cfg(unix)]

mod bank;
mod memory;
