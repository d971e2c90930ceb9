//! Commands for installed programs, and their ports.

use proofmark_test_support::{report_missing, reserve_ports};
use std::env;
use std::process::Command;

/// Prepares a program without the user's settings, such as a proxy or the directory of another cluster.
pub(crate) fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    command.env_clear().env("PATH", env::var_os("PATH").unwrap());
    command
}

/// Returns whether a command succeeds. If not, it reports that the program is missing, and fails in CI.
pub(crate) fn is_installed(name: &str, check: &[&str]) -> bool {
    let works = command(check[0]).args(&check[1..]).output().is_ok_and(|output| output.status.success());
    if !works {
        report_missing(name);
    }
    works
}

/// Returns a free port.
pub(crate) fn port() -> u16 {
    reserve_ports(1)
}
