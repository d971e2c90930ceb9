//! Notices calls that would leave the simulation, and says what to do about them.

use super::{Caller, files, paths};
use crate::kernel::fs::blocking;
use crate::kernel::shared::EscapeCause;
use crate::kernel::world;
use proofmark_hooks::{At, Escape, Fence, outside};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// Returns the error of a call, or `None` if it is allowed.
pub(super) fn refuse(escape: Escape<'_>) -> Option<io::Error> {
    Caller::current().filter(|&caller| caller != Caller::Test)?;
    note(match escape {
        Escape::Program => {
            "starts another program, or signals one. Call its code instead, or test with `proofmark faults`.".to_owned()
        }
        Escape::Directory => "calls `chdir`, which would affect all tests. Give the program absolute paths.".to_owned(),
        Escape::Socket => "calls `socket` for neither TCP nor UDP. Use one of those in the test.".to_owned(),
        Escape::Real(_, 1 | 2) => {
            world::peek(|world| world.memory.note_output());
            return None;
        }
        Escape::Real("read", descriptor) => {
            if world::peek(|world| !world.real_logs.is_empty())? {
                check_access(&target(descriptor)?);
            }
            return None;
        }
        Escape::Real(call, descriptor) => {
            let target = target(descriptor).filter(|target| !is_harmless(target))?;
            if matches!(call, "write" | "writev") && may_be_log(descriptor, &target) {
                world::try_with(|world| world.real_logs.insert(target.clone()));
                if Fence::appends(descriptor) {
                    return None;
                }
                world::try_with(|world| _ = world.shared.discarded.set(target));
                return Some(ErrorKind::PermissionDenied.into());
            }
            let remedy = if target.is_absolute() { REAL_FILE } else { REAL_OTHER };
            format!("calls `{call}` for the real {}. {remedy}", target.display())
        }
        Escape::Unsupported(call, descriptor) => {
            let subject = files::path_of(descriptor).map_or("a socket".to_owned(), |it| it.display().to_string());
            format!("calls `{call}` for {subject}. {UNSUPPORTED}")
        }
        Escape::File(call, path) => {
            let path = paths::absolute(At { directory: None, path }).ok().filter(|path| !paths::is_real(path, true))?;
            format!("calls `{call}` for {}. {UNSUPPORTED}", path.display())
        }
    });
    Some(ErrorKind::Unsupported.into())
}

/// Ends the run as incomplete, if a running process is the caller. The text follows the name of its host.
pub(super) fn note(text: impl std::fmt::Display) {
    if let Some(Caller::Process(host)) = Caller::current() {
        world::with(|world| {
            let text = format!("{} {text}", world.roster.names[host]);
            _ = world.shared.escape.set(EscapeCause::Unsupported(text));
        });
    }
}

/// Ends the run if an error comes from the simulator's own limit on files.
pub(crate) fn note_large_file(error: &io::Error) {
    if error.kind() == ErrorKind::FileTooLarge {
        note("needs a file of more than 1 GiB, which is the simulator's limit. Configure smaller files in the test.");
    }
}

/// Ends the run if a host reads or looks up a real file that hosts have written to. Such a file is no mere log, and
/// its data would survive every crash.
pub(super) fn check_access(path: &Path) {
    if world::with(|world| world.real_logs.contains(path)) {
        note(format_args!("uses the real {}, to which a host has written. {REAL_FILE}", path.display()));
    }
}

/// Returns whether a real descriptor is that of a regular file, of which the host has no simulated copy.
fn may_be_log(descriptor: i32, path: &Path) -> bool {
    is_regular_file(descriptor) && world::current_host().is_some() && blocking::find(path).is_err()
}

/// Answers a write that must not reach its real descriptor. A logger may have no way to handle an error, so the data
/// for a file is discarded.
pub(super) fn discard(descriptor: i32, bytes: &[u8]) -> io::Result<usize> {
    if is_regular_file(descriptor) { Ok(bytes.len()) } else { Err(ErrorKind::PermissionDenied.into()) }
}

fn is_regular_file(descriptor: i32) -> bool {
    outside(|| Path::new(&format!("/proc/self/fd/{descriptor}")).is_file())
}

/// Returns the path of a real descriptor, or a text such as `socket:[123]`.
pub(super) fn target(descriptor: i32) -> Option<PathBuf> {
    outside(|| std::fs::read_link(format!("/proc/self/fd/{descriptor}"))).ok()
}

/// Returns whether a write only prints, or is allowed.
fn is_harmless(path: &Path) -> bool {
    let is_output = |standard| target(standard).is_some_and(|it| it == path);
    is_output(1) || is_output(2) || paths::is_real(path, true)
}

const REAL_FILE: &str =
    "Open the file for writing in the host. If it is only a log, name it in the test's `real_files`.";
const REAL_OTHER: &str = "Use TCP, UDP or a channel, and create sockets and runtimes in the host.";
const UNSUPPORTED: &str = "That call is not simulated. Configure the program to do without it, or name a file that \
                           needs no faults in the test's `real_files`.";
pub(super) const OLD_THREAD: &str = "wakes a thread that an ended process has started, such as one of a global pool. \
    Let each server create its own pool. If parallel runs share a slow `LazyLock`, initialise it before the test.";
pub(super) const OLD_DESCRIPTOR: &str = "uses a file or a socket that another process has opened, and that a `static` \
                                         or the test has kept. Open it in each process, or name a log in \
                                         the test's `real_files`.";
pub(super) const BLOCKING_SOCKET: &str = "waits for a blocking socket in a task, which stops all hosts. Use tokio's \
                                          sockets, or `spawn_blocking`.";
pub(super) const NO_NETWORK: &str = "waits for an event that none of its threads will cause. It has a deadlock, or needs \
                                     sockets, which a crash-point test lacks.";
pub(super) const THREAD_OF_SETUP: &str = "wakes a thread that the setup has started. Start it in the server, or before \
                                          the simulation if it only logs.";
pub(super) const MANY_THREADS: &str = "cannot start a thread, since 12,000 have outlived their processes. Let each \
                                       return when its owner is dropped, or run fewer seeds in one test program.";
