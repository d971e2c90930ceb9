//! Tests of the production code.

mod admin;
mod checkpoints;
mod clusters;
mod coordinator;
mod driver;
mod handshakes;
mod listeners;
mod lock_service;
mod nodes;
mod planted;
mod protocol;
mod snapshots;
mod stored;
mod support;
mod versions;
mod wal;
