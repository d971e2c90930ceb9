//! Creates and enters the namespaces of Linux. None of this needs privileges.
//!
//! A process must have only one thread when it changes its user namespace.

use nix::sched::{CloneFlags, setns, unshare};
use rustix::process::{getegid, geteuid};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

/// Moves this process into a new user namespace, in which its user and group have these IDs. It has all capabilities
/// there, until it executes a program.
pub(crate) fn become_user(user: u32, group: u32) -> io::Result<()> {
    let (outer_user, outer_group) = (geteuid().as_raw(), getegid().as_raw());
    unshare(CloneFlags::CLONE_NEWUSER)?;
    fs::write("/proc/self/uid_map", format!("{user} {outer_user} 1"))?;
    // Without privileges, a group can be mapped only after this.
    fs::write("/proc/self/setgroups", "deny")?;
    fs::write("/proc/self/gid_map", format!("{group} {outer_group} 1"))
}

/// Moves this thread into a new network namespace. Returns the files of its user and network namespaces, which exist
/// as long as the thread.
pub(crate) fn create_network() -> io::Result<Vec<PathBuf>> {
    unshare(CloneFlags::CLONE_NEWNET)?;
    let directory = Path::new("/proc").join(fs::read_link("/proc/thread-self")?).join("ns");
    Ok(vec![directory.join("user"), directory.join("net")])
}

/// Moves this thread into the namespaces of these files, in order.
pub(crate) fn enter(files: &[PathBuf]) -> io::Result<()> {
    let files = files.iter().map(File::open).collect::<io::Result<Vec<_>>>()?;
    Ok(files.iter().try_for_each(|file| setns(file, CloneFlags::empty()))?)
}
