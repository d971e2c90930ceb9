//! Lets root run a command as the user `nobody`, on Linux.
//!
//! A user namespace only shows the command other IDs, so its files and its tracer work as before. Where that is denied,
//! as in Docker, the command really changes its user, and keeps the capabilities that give it root's files.

use crate::helper;
use crate::namespace;
use rustix::process::{Gid, Uid, geteuid};
use rustix::thread::{self, CapabilitiesSecureBits, CapabilitySet};
use std::os::unix::fs::lchown;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::{fs, io};

/// Returns whether an unprivileged command must really change its user.
pub(crate) fn must_switch() -> bool {
    // Only a process of its own can try, since there is no way back from a namespace that is half set up.
    static IS_DENIED: LazyLock<bool> = LazyLock::new(|| {
        let probe = |program| Command::new(program).arg(helper::USER_PROBE).stderr(Stdio::null()).status();
        helper::program().and_then(probe).is_ok_and(|status| !status.success())
    });
    geteuid().is_root() && *IS_DENIED
}

/// Returns whether this program may trace an unprivileged command.
pub(crate) fn can_be_traced() -> bool {
    !must_switch() || thread::capabilities(None).is_ok_and(|sets| sets.effective.contains(CapabilitySet::SYS_PTRACE))
}

/// Makes `nobody` the owner of a directory and its contents. Servers check that they own their data.
pub(crate) fn hand_over(path: &Path) -> io::Result<()> {
    lchown(path, Some(NOBODY), Some(NOBODY))?;
    if fs::symlink_metadata(path)?.is_dir() {
        for entry in fs::read_dir(path)? {
            hand_over(&entry?.path())?;
        }
    }
    Ok(())
}

/// Moves this process into a user namespace in which it is `nobody`.
pub(crate) fn enter_namespace() -> io::Result<()> {
    namespace::become_user(NOBODY, NOBODY)
}

/// Changes the user of this process, which must have only one thread. See `capabilities(7)`.
pub(super) fn switch() -> io::Result<()> {
    // Otherwise the change would clear the capabilities, and `access` would ignore them.
    thread::set_capabilities_secure_bits(
        thread::capabilities_secure_bits()? | CapabilitiesSecureBits::NO_SETUID_FIXUP,
    )?;
    thread::set_thread_groups(&[])?;
    thread::set_thread_gid(Gid::from_raw(NOBODY))?;
    thread::set_thread_uid(Uid::from_raw(NOBODY))?;

    // Only ambient capabilities outlive the start of a program, and they must be inheritable.
    let mut sets = thread::capabilities(None)?;
    sets.inheritable = sets.permitted & (CapabilitySet::DAC_OVERRIDE | CapabilitySet::FOWNER);
    thread::set_capabilities(None, sets)?;
    for capability in sets.inheritable {
        thread::configure_capability_in_ambient_set(capability, true)?;
    }
    Ok(())
}

const NOBODY: u32 = 65_534;
