//! A shell that keeps the fence closed if `fence` is killed and its command has closed the inherited descriptor.
//!
//! The watchdog has a session of its own, since a command under `sudo` survives a kill of the group or the session of
//! `fence`. Only unsafe code could call `setsid` between `fork` and `exec`, so it begins as a process of this program.
//! Without Linux's `/proc`, it has only a group of its own.

use crate::signals::{THIS_PROGRAM, waiting_shell};
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};

pub(super) struct Watchdog(Child);

impl Watchdog {
    /// Starts a watchdog, which inherits the fence's lock.
    pub(super) fn start() -> io::Result<Self> {
        if !Path::new(THIS_PROGRAM).exists() {
            let mut shell = waiting_shell(&format!("{WAIT_FOR_FENCE}; {WAIT_WITHOUT_PROC}"));
            shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
            return shell.process_group(0).spawn().map(Self);
        }
        let mut program = Command::new(THIS_PROGRAM);
        program.arg0(NAME).args(&ARGUMENTS[1..]);
        let mut watchdog = Self(program.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?);
        // Its output closes when it has left the session.
        io::copy(&mut watchdog.0.stdout.take().expect("it has a pipe"), &mut io::sink())?;
        Ok(watchdog)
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
    Err(waiting_shell(&format!("{WAIT_FOR_FENCE}; {WAIT_WITH_PROC}")).arg(NAME).stdout(Stdio::null()).exec())
}

/// The last argument of the shell, by which `lock` recognises it.
pub(crate) const NAME: &str = "fence-watchdog";
const ARGUMENTS: [&str; 3] = [NAME, "fence", "--watchdog"];
/// The second `read` returns when `fence` is gone.
const WAIT_FOR_FENCE: &str = "trap '' HUP INT TERM; read -r command || exit; read -r end";
/// The state `Z` marks a process that has ended.
const WAIT_WITH_PROC: &str =
    r#"while read -r stat < "/proc/$command/stat"; do case ${stat##*) } in Z*) exit; esac; sleep 0.1; done"#;
/// `kill` fails for a process of another user, and Linux's `ps` fails without `/proc`.
const WAIT_WITHOUT_PROC: &str = r#"while kill -0 "$command" || ps -p "$command"; do sleep 0.1; done"#;
