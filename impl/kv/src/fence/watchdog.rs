//! A shell that keeps the fence closed if `fence` is killed and its command has closed the inherited descriptor.
//!
//! The watchdog has a session of its own, since a command under `sudo` survives when `lock` kills all that is left in
//! the session of `fence`. Only unsafe code could call `setsid` between `fork` and `exec`, so it begins as a process of
//! this program. It needs Linux's `/proc`, and does not exist elsewhere.

use crate::signals::{THIS_PROGRAM, shell};
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

pub(super) struct Watchdog(Child);

impl Watchdog {
    /// Starts a watchdog, which inherits the fence's lock. Returns `None` if the system has no `/proc`.
    pub(super) fn start() -> Option<Self> {
        let mut program = Command::new(THIS_PROGRAM);
        program.arg0(ARGUMENTS[0]).args(&ARGUMENTS[1..]);
        let mut watchdog =
            Self(program.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().ok()?);
        // Its output closes when it has left the session.
        io::copy(&mut watchdog.0.stdout.take()?, &mut io::sink()).ok()?;
        Some(watchdog)
    }

    /// Names the process that the watchdog waits for.
    pub(super) fn watch(&self, command: i32) {
        // If the watchdog was killed, this process still holds the lock.
        let _ = self.0.stdin.as_ref().expect("it has a pipe").write_all(format!("{command}\n").as_bytes());
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// Becomes the shell if this process was started as a watchdog, and otherwise does nothing.
pub(crate) fn exec_if_watchdog() -> io::Result<()> {
    if !std::env::args_os().eq(ARGUMENTS) {
        return Ok(());
    }
    nix::unistd::setsid()?;
    Err(shell(SCRIPT).stdout(Stdio::null()).exec())
}

const ARGUMENTS: [&str; 3] = ["fence-watchdog", "fence", "--watchdog"];
/// The second `read` returns when `fence` is gone. The state `Z` marks a process that has ended.
const SCRIPT: &str = r#"trap '' HUP INT TERM; read -r command || exit; read -r end
while read -r stat < "/proc/$command/stat"; do case ${stat##*) } in Z*) exit; esac; sleep 0.1; done"#;
