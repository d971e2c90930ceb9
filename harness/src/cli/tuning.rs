//! Settings of the process for a search that spills.

use proofmark_check::Options;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::env;
use std::os::unix::process::CommandExt;
use std::process::Command;

/// Prepares the process. This may start the program again in the same process, so nothing may have happened yet.
pub(super) fn prepare(options: &Options) {
    allow_many_files();
    restart_with_frugal_allocator(options);
}

/// Raises the limit on open files, which is 256 on some systems. Each run of fingerprints is one.
fn allow_many_files() {
    let limit = getrlimit(Resource::Nofile);
    let current = limit.current.map(|now| now.max(4096).min(limit.maximum.unwrap_or(u64::MAX)));
    // Most searches need far fewer.
    let _ = setrlimit(Resource::Nofile, Rlimit { current, ..limit });
}

/// mimalloc keeps freed memory for a second, and on huge pages. That costs tens of megabytes per thread, which count
/// against `--memory`. Without unsafe code, only its environment variables change this, and it reads them at the start.
fn restart_with_frugal_allocator(options: &Options) {
    let Some(program) = env::current_exe().ok().filter(|_| env::var_os(PURGE_DELAY).is_none()) else { return };
    let (mut command, mut arguments) = (Command::new(program), env::args_os());
    command.arg0(arguments.next().unwrap_or_default()).args(arguments).env(PURGE_DELAY, "10");
    if options.memory.is_some_and(|limit| limit < (4 + options.threads as u64) * (64 << 20)) {
        command.env("MIMALLOC_ALLOW_THP", "0");
    }
    // It returns only if it fails, and then the search merely has less room.
    let _ = command.exec();
}

/// The milliseconds after which mimalloc returns freed memory.
const PURGE_DELAY: &str = "MIMALLOC_PURGE_DELAY";
