//! Makes sure that `lock` can find and signal each process of its command, unless a flag accepts the risk.

use crate::{Result, usage};
use std::ffi::OsStr;

#[derive(clap::Args)]
pub(super) struct Confinement {
    /// Let the command change its user, as with `sudo`, although it can then run on after the lock is lost
    #[arg(long)]
    allow_user_change: bool,
    /// Run on a system other than Linux, or without /proc, although processes can then escape and outlast the lock
    #[arg(long)]
    allow_escapes: bool,
}

impl Confinement {
    /// Restricts the programs that this thread starts, or refuses to run this one.
    #[cfg(target_os = "linux")]
    pub(super) fn apply(&self, program: &OsStr) -> Result {
        use crate::signals::own_status;
        use std::path::Path;

        const CAP_KILL: u64 = 1 << 5;
        const CAP_SETUID: u64 = 1 << 7;

        if !super::descendants::Descendants::are_visible() {
            self.accept_escapes("without its own /proc", "mount /proc")?;
        }
        let (effective, permitted) = own_status().map_or((0, 0), |status| (status.capeff, status.capprm));
        // With `CAP_KILL`, as root has it, no user is out of reach.
        if self.allow_user_change || effective & CAP_KILL != 0 {
            return Ok(());
        }

        // `no_new_privs` only keeps a process from gaining capabilities.
        if permitted & CAP_SETUID != 0 {
            return Err(usage(
                "the command could change its user (CAP_SETUID), and `lock` could not stop it then (no CAP_KILL); \
                 grant CAP_KILL, drop CAP_SETUID, or accept the risk with --allow-user-change",
            ));
        }
        // These would fail anyway, but with a message that does not mention `lock`.
        let name = Path::new(program).file_name().unwrap_or_default();
        if let Some(name) = ["sudo", "su", "doas", "pkexec"].into_iter().find(|known| name == *known) {
            return Err(usage(format!(
                "`lock` could not stop a command under `{name}` when the lock is lost; \
                 run `lock` itself under `{name}`, or accept the risk with --allow-user-change"
            )));
        }
        Ok(nix::sys::prctl::set_no_new_privs().map_err(std::io::Error::from)?)
    }

    /// Refuses to run a program, unless it may escape. Nothing keeps it from changing its user either.
    #[cfg(not(target_os = "linux"))]
    pub(super) fn apply(&self, _program: &OsStr) -> Result {
        self.accept_escapes("on this system", "use Linux")
    }

    fn accept_escapes(&self, place: &str, remedy: &str) -> Result {
        if self.allow_escapes {
            return Ok(());
        }
        Err(usage(format!(
            "{place}, `lock` can stop only the command's process group, so other processes could outlast the lock; \
             {remedy}, or accept the risk with --allow-escapes"
        )))
    }
}
