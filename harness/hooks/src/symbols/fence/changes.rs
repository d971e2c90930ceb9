//! Decides about the real calls that change files. Each check returns the error of a call that it refuses.

use super::creations::{self, Creation};
use super::lineage::{self, Thread};
use super::{FENCES, State, is_in_use, lock, unobserved, waits};
use crate::symbols::mappings::create_memory_file;
use crate::{At, Change, Escape, outside};
use libc::c_int;
use std::cell::Cell;
use std::io::{self, ErrorKind};
use std::os::fd::IntoRawFd;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::{Duration, UNIX_EPOCH};
use std::{fs, thread};

/// Checks a call that opens a file for a change. It may return a descriptor whose data is discarded.
pub(crate) fn check_open(at: At<'_>, creates: bool, only_writes: bool) -> Option<io::Result<c_int>> {
    let (fence, path) = protected_path(at, creates)?;
    unobserved(|| {
        if !only_writes || lineage::current().taint.is_some() || !path.is_file() {
            return Some(Err(refuse(&fence, &path)));
        }
        // Nothing links this thread to a host. It may only report progress, which is no reason to fail the test.
        fence.note_discarded(&path);
        Some(create_memory_file().map(|(file, _)| file.into_raw_fd()))
    })
}

/// Checks a call that changes what is at a path, or may create something there.
fn check_path(at: At<'_>, creates: bool) -> Option<io::Error> {
    let (fence, path) = protected_path(at, creates)?;
    unobserved(|| Some(refuse(&fence, &path)))
}

/// Returns the fence that forbids such a call, with the absolute path. Otherwise notes whose file it is.
fn protected_path(at: At<'_>, creates: bool) -> Option<(Arc<State>, PathBuf)> {
    let thread = lineage::current();
    if !creates && thread.is_trusted() {
        return None;
    }
    unobserved(|| {
        let path = resolve(at)?;
        let is_new = path.symlink_metadata().is_err();
        if is_new && !creates {
            return None;
        }
        if let Some(fence) = protector(&path, is_new) {
            return Some((fence, path));
        }
        if is_new {
            creations::add(path);
        } else if !thread.is_trusted() && (!is_in_use() || fences_of(thread).is_empty()) {
            creations::adopt(path);
        }
        None
    })
}

pub(crate) fn check_change(at: At<'_>, change: Change<'_>) -> Option<io::Error> {
    match change {
        // `create_dir_all` also makes this call for a directory that exists.
        Change::CreateDirectory if unobserved(|| resolve(at)?.metadata().ok()).is_some() => None,
        Change::CreateDirectory => check_path(at, true),
        Change::Rename(to) | Change::Link(to) => check_path(at, false).or_else(|| check_path(to, true)),
        Change::RemoveDirectory | Change::RemoveFile | Change::Resize(_) | Change::Attributes => check_path(at, false),
    }
}

/// Checks a call that a host could not make.
pub(crate) fn check_escape(escape: Escape<'_>) -> Option<io::Error> {
    if !may_be_restricted() {
        return None;
    }
    match escape {
        Escape::File(_, path) => check_path(At { directory: None, path }, true),
        Escape::Real(call, descriptor) => check_descriptor(call, descriptor),
        Escape::Program => unobserved(|| {
            let fence = Arc::clone(&lock(&FENCES)[lineage::current().taint?]);
            if !has_work_from(&fence) {
                return None;
            }
            fence.note_refused("start another program");
            Some(ErrorKind::PermissionDenied.into())
        }),
        Escape::Directory | Escape::Socket | Escape::Unsupported(..) => None,
    }
}

/// Checks a call that changes the file of a real descriptor. It does not allocate for a pipe or a socket, to which
/// signal handlers write.
fn check_descriptor(call: &str, descriptor: c_int) -> Option<io::Error> {
    if !may_be_restricted() || descriptor <= libc::STDERR_FILENO || file_type(descriptor)? != libc::S_IFREG {
        return None;
    }
    unobserved(|| {
        let path = target(descriptor).filter(|path| path.exists())?;
        let fence = protector(&path, false)?;
        if !matches!(call, "write" | "writev") {
            return Some(refuse(&fence, &path));
        }
        // The thread may only write a log, which is no reason to fail the test.
        if appends(descriptor) {
            return None;
        }
        fence.note_discarded(&path);
        Some(ErrorKind::PermissionDenied.into())
    })
}

/// Returns whether a `write` to a real file would keep all its data.
pub(super) fn appends(descriptor: c_int) -> bool {
    outside(|| {
        // The size comes first, since another thread may append meanwhile.
        let Ok(metadata) = fs::metadata(format!("/proc/self/fd/{descriptor}")) else { return false };
        // SAFETY: The call takes only numbers.
        let position = unsafe { libc::lseek(descriptor, 0, libc::SEEK_CUR) };
        // SAFETY: The command has no argument.
        let flags = unsafe { libc::fcntl(descriptor, libc::F_GETFL) };
        flags & libc::O_APPEND != 0 || u64::try_from(position).is_ok_and(|position| position >= metadata.len())
    })
}

/// Returns whether a write of a host or a tainted thread goes to an `eventfd`, and taints its waiters if so.
pub(crate) fn pass_wake(descriptor: c_int) -> bool {
    // Such a descriptor has no type.
    let is_wake = waits::taint_to_pass().is_some() && file_type(descriptor) == Some(0);
    if is_wake {
        waits::wake_epolls(descriptor);
    }
    is_wake
}

fn may_be_restricted() -> bool {
    is_in_use() && !lineage::current().is_trusted()
}

fn refuse(fence: &State, path: &Path) -> io::Error {
    fence.note_refused(&format!("change the real {}", path.display()));
    ErrorKind::PermissionDenied.into()
}

/// Returns the latest fence that forbids this thread to change a path.
fn protector(path: &Path, is_new: bool) -> Option<Arc<State>> {
    let is_device = (path.starts_with("/dev") && !path.starts_with("/dev/shm")) || path.starts_with("/proc");
    if is_device || !may_be_restricted() {
        return None;
    }

    let thread = lineage::current();
    let fences = fences_of(thread);
    if fences.iter().flat_map(|fence| &fence.named).any(|named| path.starts_with(named)) {
        return None;
    }

    let creation = path.ancestors().skip(usize::from(is_new)).find_map(creations::find);
    fences.into_iter().rfind(|fence| {
        if creation.is_some_and(|creation| is_unrelated(creation, fence)) {
            return false;
        }
        has_work_from(fence) || !(is_new || is_of_suspect(path, creation, thread, fence))
    })
}

/// Returns the fences for which a thread is tainted or suspect.
fn fences_of(thread: Thread) -> Vec<Arc<State>> {
    let mut fences = lock(&FENCES).clone();
    fences.retain(|fence| thread.taint == Some(fence.index) || thread.is_suspect(fence));
    fences
}

/// Returns whether this thread works for the hosts of a fence. It may delay the thread to find that out.
fn has_work_from(fence: &State) -> bool {
    if lineage::current().works_for(fence) {
        return true;
    }
    if !is_awaited(fence) {
        return false;
    }
    lineage::update(|thread| {
        thread.taint = Some(fence.index);
        thread.awaited_by = thread.taint;
    });
    true
}

/// Returns whether something was created for another purpose than the test of a fence.
fn is_unrelated(creation: Creation, fence: &State) -> bool {
    let Creation { creator, tick } = creation;
    // A tainted thread can create only what is unrelated or named.
    creator.taint.is_some() || lineage::other_test(creator.test, fence).is_some() || tick > fence.end.load(SeqCst)
}

/// Returns whether an existing file may be the own file of a suspect thread.
fn is_of_suspect(path: &Path, creation: Option<Creation>, thread: Thread, fence: &State) -> bool {
    if creation.is_some_and(|creation| !creation.creator.is_trusted() || creation.tick > fence.start) {
        return true;
    }
    if creations::is_adopted(path) {
        return true;
    }
    // No hook sees a file that a direct system call creates.
    let birth = path.metadata().and_then(|metadata| metadata.created());
    creations::find(path).is_none() && birth.is_ok_and(|birth| birth >= UNIX_EPOCH + thread.start_time)
}

/// Delays the first change of a suspect thread in a test, and returns whether a host waits for all that time. A
/// tainted thread is delayed again whenever a host waits.
fn is_awaited(fence: &State) -> bool {
    let is_due = DELAYED_BY.get() < Some(fence.index)
        || (lineage::current().taint == Some(fence.index) && fence.waiting_hosts.load(SeqCst) > 0);
    if fence.end.load(SeqCst) != u64::MAX || !is_due {
        return false;
    }
    DELAYED_BY.set(Some(fence.index));
    (0..DELAYS).all(|_| {
        thread::sleep(DELAY);
        fence.waiting_hosts.load(SeqCst) > 0
    })
}

/// Returns an absolute path without symbolic links, or `None` if its directory does not exist.
fn resolve(at: At<'_>) -> Option<PathBuf> {
    let directory = match at.directory {
        Some(descriptor) => target(descriptor)?,
        None => PathBuf::from("."),
    };
    let path = directory.join(at.path);
    path.canonicalize().ok().or_else(|| Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?)))
}

fn target(descriptor: c_int) -> Option<PathBuf> {
    fs::read_link(format!("/proc/self/fd/{descriptor}")).ok()
}

fn file_type(descriptor: c_int) -> Option<libc::mode_t> {
    // SAFETY: The structure has only numbers.
    let mut stat: libc::stat = unsafe { std::mem::zeroed() };
    // SAFETY: The buffer is a local variable.
    let result = outside(|| unsafe { libc::fstat(descriptor, &raw mut stat) });
    if result == 0 { Some(stat.st_mode & libc::S_IFMT) } else { None }
}

thread_local! {
    /// The latest fence that has delayed this thread.
    static DELAYED_BY: Cell<Option<usize>> = const { Cell::new(None) };
}

const DELAY: Duration = Duration::from_millis(100);
const DELAYS: usize = 10;
