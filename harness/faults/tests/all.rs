//! The integration tests, in one executable.

#[cfg(unix)]
macro_rules! needs_python {
    () => {
        if !crate::surroundings::has_python() {
            return;
        }
    };
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
macro_rules! needs_python_and_ptrace {
    () => {
        needs_python!();
        if !proofmark_test_support::has_ptrace() {
            return;
        }
    };
}

#[cfg(unix)]
mod campaign;
#[cfg(unix)]
mod cluster;
#[cfg(unix)]
mod config;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod defaults;
#[cfg(unix)]
mod examples;
#[cfg(unix)]
mod fixtures;
#[path = "../../check/tests/imports.rs"]
mod imports;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod machine;
#[cfg(unix)]
mod network;
#[cfg(unix)]
mod pacing;
#[cfg(unix)]
mod process;
#[cfg(unix)]
mod promises;
#[cfg(unix)]
mod puppet;
#[cfg(unix)]
mod run;
#[cfg(unix)]
mod single;
#[cfg(unix)]
mod surroundings;

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
#[test]
fn the_tests_of_disks_and_clocks_are_reported_as_skipped() {
    assert!(!proofmark_test_support::has_ptrace());
}
