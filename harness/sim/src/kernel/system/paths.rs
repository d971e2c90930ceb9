//! Resolves the paths of calls. A host sees the real files under its own, but changes only the latter.

use super::files::find_file;
use super::{Caller, escape, host};
use crate::kernel::fs::blocking;
use crate::kernel::fs::call::Access;
use crate::kernel::fs::disk::Inode;
use crate::kernel::preemption;
use crate::kernel::threads::overtaking;
use crate::kernel::world::{self, World};
use proofmark_hooks::{At, FIRST_DESCRIPTOR, Outcome, outside};
use std::io::{self, ErrorKind};
use std::path::{Component, Path, PathBuf};

/// A path on the disk of a host. Its directory exists.
pub(super) struct Located {
    pub(super) host: usize,
    /// Absolute, and without `.` and `..`.
    pub(super) path: PathBuf,
    pub(super) ending: Ending,
}

/// The end of a path as the program has written it. All but a plain name must be a directory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    Name,
    /// A name and a slash.
    Slash,
    Dot,
    DotDot,
}

impl Located {
    pub(super) fn find(&self) -> io::Result<Inode> {
        let inode = blocking::find(&self.path)?;
        if self.ending == Ending::Name { Ok(inode) } else { inode.expect(true) }
    }

    /// Returns whether the name is taken, by whatever type.
    pub(super) fn exists(&self) -> io::Result<bool> {
        match blocking::find(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
            found => found.map(|_| true),
        }
    }
}

impl Ending {
    fn of(path: &Path) -> Self {
        let bytes = path.as_os_str().as_encoded_bytes();
        match bytes.rsplit(|&byte| byte == b'/').find(|name| !name.is_empty()) {
            Some(b".") => Self::Dot,
            Some(b"..") => Self::DotDot,
            _ if bytes.ends_with(b"/") => Self::Slash,
            _ => Self::Name,
        }
    }

    pub(super) fn has_name(self) -> bool {
        matches!(self, Self::Name | Self::Slash)
    }
}

/// Returns `None` if the call is real. That includes one which only reads a real file that the host has not changed.
pub(super) fn locate(at: At<'_>, changes: bool) -> Outcome<Located> {
    Some(take_over(at, changes)?.and_then(|(host, path)| {
        if at.path.as_os_str().len() >= PATH_MAX {
            return Err(ErrorKind::InvalidFilename.into());
        }
        check_detours(host, at)?;

        let ending = Ending::of(at.path);
        let directory = if ending.has_name() { path.parent().unwrap_or(&path) } else { &path };
        blocking::find(directory)?.expect(true)?;
        Ok(Located { host, path, ending })
    }))
}

/// Returns whether a real call would miss the host's files, or change a real one.
pub(super) fn is_simulated(at: At<'_>, changes: bool) -> bool {
    let caller = Caller::current();
    if matches!(caller, None | Some(Caller::Test)) {
        return false;
    }
    let Ok(path) = absolute(at) else { return true };
    match caller {
        _ if names_simulated_descriptor(&path) => true,
        _ if is_real(&path, changes) => false,
        Some(Caller::Process(host)) if !changes => world::with(|world| world.hosts[host].disk.differs_from_real(&path)),
        _ => changes,
    }
}

/// Returns whether an absolute path leads through a link such as `/proc/self/fd/N`, for a simulated `N`.
fn names_simulated_descriptor(path: &Path) -> bool {
    if !path.starts_with("/proc") && !path.starts_with("/dev/fd") {
        return false;
    }
    let number = path.iter().skip_while(|&name| name != "fd").nth(1);
    number.and_then(|number| number.to_str()?.parse::<i32>().ok()) >= Some(FIRST_DESCRIPTOR)
}

/// Fails unless each `..` in a path follows a directory.
fn check_detours(host: usize, at: At<'_>) -> io::Result<()> {
    let detours: Vec<_> =
        at.path.ancestors().filter(|prefix| prefix.ends_with("..")).filter_map(Path::parent).collect();
    for path in detours.into_iter().rev() {
        let path = absolute(At { path, ..at })?;
        let is_real_file = outside(|| world::with(|world| world.hosts[host].disk.copy_real(&path, false)))?;
        if is_real_file {
            return Err(ErrorKind::NotADirectory.into());
        }
        blocking::find(&path)?.expect(true)?;
    }
    Ok(())
}

/// Returns a path from the root, without `.` and `..`.
pub(super) fn absolute(At { directory, path }: At<'_>) -> io::Result<PathBuf> {
    let mut whole = match directory {
        _ if path.is_absolute() => PathBuf::new(),
        None => std::env::current_dir()?,
        Some(real) if real < FIRST_DESCRIPTOR => escape::target(real).ok_or(ErrorKind::NotFound)?,
        Some(simulated) => directory_path(simulated)?,
    };
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir => _ = whole.pop(),
            _ => whole.push(component),
        }
    }
    Ok(whole)
}

/// Returns the current path of an open directory, which may have been renamed.
fn directory_path(descriptor: i32) -> io::Result<PathBuf> {
    let (host, file) = find_file(descriptor).map_err(|_| ErrorKind::NotADirectory)?;
    let number = file.inode().expect(true)?.number;
    Ok(world::with(|world| world.hosts[host].disk.path_of(number)).ok_or(ErrorKind::NotFound)?)
}

/// Returns whether a call for an absolute path is real.
pub(super) fn is_real(path: &Path, changes: bool) -> bool {
    let devices: &[_] = if changes { &OUTPUTS } else { &["/dev", "/proc", "/sys"] };
    let is_device = devices.iter().any(|it| path.starts_with(it))
        && !path.starts_with("/dev/shm")
        && !is_of_simulated_process(path);
    is_device || world::peek(|world| world.options.real_files.iter().any(|it| path.starts_with(it))) == Some(true)
}

/// Returns whether a path is below `/proc/ID`, for the simulated ID of the caller.
fn is_of_simulated_process(path: &Path) -> bool {
    process_of(path).is_some_and(|id| simulated_id() == Some(id))
}

/// Returns whether a path is below `/proc/ID` of a process that a caller with a simulated ID must not see. A torn lock
/// file may name any process, and the verdict must not depend on those of the real machine.
fn is_of_hidden_process(path: &Path) -> bool {
    let Some(id) = process_of(path) else { return false };
    simulated_id().is_some_and(|own| own != id) && u32::try_from(id) != Ok(outside(std::process::id))
}

fn process_of(path: &Path) -> Option<i32> {
    path.strip_prefix("/proc").ok()?.iter().next()?.to_str()?.parse().ok()
}

fn simulated_id() -> Option<i32> {
    world::peek(|world| world.hosts[world.current?].process_id)?
}

/// Copies what a call needs of the real files, and returns the host and the absolute path, unless the call is real.
fn take_over(at: At<'_>, changes: bool) -> Outcome<(usize, PathBuf)> {
    if Caller::current()? == Caller::Test {
        return if changes { absolute(at).ok().and_then(|path| check_change_of_test(&path)) } else { None };
    }
    let located = host()?.and_then(|host| Ok((host, absolute(at)?)));
    let Ok((host, path)) = &located else { return Some(located) };
    if names_simulated_descriptor(path) {
        escape::note("uses /proc/self/fd or /dev/fd for a simulated descriptor. Use that descriptor or its path.");
        return Some(Err(ErrorKind::Unsupported.into()));
    }
    if is_of_hidden_process(path) {
        return Some(Err(ErrorKind::NotFound.into()));
    }
    // The real call would not know that directory.
    let must_copy = at.directory.is_some_and(|directory| directory >= FIRST_DESCRIPTOR);
    if is_real(path, changes) && !must_copy {
        return None;
    }
    escape::check_access(path);
    preemption::switch_threads();
    if changes {
        overtaking::offer(Access::Change, path);
    }
    let copy = |world: &mut World| {
        // The host may change a file of the setup while it reads that through this call's descriptor.
        let with_file = changes || must_copy || world.test.paths.iter().any(|it| path.starts_with(it));
        let disk = &mut world.hosts[*host].disk;
        let is_only_real = disk.copy_real(path, with_file)?;
        if changes {
            disk.reveal(path);
        }
        Ok(is_only_real)
    };
    match outside(|| world::with(copy)).inspect_err(escape::note_large_file) {
        Ok(is_only_real) => (!is_only_real).then_some(located),
        Err(error) => Some(Err(error)),
    }
}

/// Notes a path that the test changes. After the run, it refuses all but those: the state that the test drops may
/// include that of a host, whose destructor means its simulated files.
fn check_change_of_test<T>(path: &Path) -> Outcome<T> {
    let is_allowed = is_real(path, true)
        || world::with(|world| {
            if !world.is_dropping {
                world.test.paths.insert(path.to_owned());
            }
            path.ancestors().any(|it| world.test.paths.contains(it))
        });
    (!is_allowed).then(|| Err(ErrorKind::PermissionDenied.into()))
}

/// The devices to which a host may write.
const OUTPUTS: [&str; 6] = ["/dev/null", "/dev/zero", "/dev/tty", "/dev/pts", "/dev/stdout", "/dev/stderr"];
/// The limit of a path, including its NUL.
const PATH_MAX: usize = 4096;
