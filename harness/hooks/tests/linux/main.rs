//! Compares the simulated kernel with Linux.

#![cfg(all(target_os = "linux", target_env = "gnu"))]
#![expect(unsafe_code, reason = "the tests call the C library as C programs do")]

mod allocator;
mod crash_points;
mod differential;
mod directory_streams;
mod disks;
mod mappings;
mod support;
mod unhooked;
