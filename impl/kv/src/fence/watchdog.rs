//! A shell that keeps the fence closed if `fence` is killed and its command has closed the inherited descriptor.
//!
//! It has a process group of its own, since a command under `sudo` survives a `SIGKILL` for the group of `fence`. It
//! needs Linux's `/proc`, and has no effect elsewhere.

use crate::signals::shell;
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{Child, Stdio};

pub(super) struct Watchdog(Child);

impl Watchdog {
    /// Starts a watchdog, which inherits the fence's lock. Returns `None` if the system has no shell.
    pub(super) fn start() -> Option<Self> {
        let mut shell = shell(SCRIPT);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        shell.process_group(0).spawn().ok().map(Self)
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

/// The second `read` returns when `fence` is gone. The state `Z` marks a process that has ended.
const SCRIPT: &str = r#"trap '' HUP INT TERM; read -r command || exit; read -r end
while read -r stat < "/proc/$command/stat"; do case ${stat##*) } in Z*) exit; esac; sleep 0.1; done"#;
