//! A command that is a child of `lock`, and of which only the process group is known. This needs `--allow-escapes`.

use crate::signals::waiting_shell;
use crate::{Result, cannot_run};
use nix::errno::Errno;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use rustix::process::{WaitOptions, waitpgid, waitpid};
use std::ffi::OsString;
use std::io::{self, Write};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

pub(super) struct Group {
    /// The command, and so its group.
    pub(super) id: Pid,
    /// A shell that kills the group when its input ends, so even if this process is killed.
    watchdog: Child,
}

impl Group {
    pub(super) fn start(command: &[OsString], environment: &[(&str, OsString)]) -> Result<Self> {
        let mut shell = waiting_shell(WATCHDOG);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let watchdog = shell.process_group(0).spawn().map_err(|error| cannot_run("/bin/sh".as_ref(), &error))?;

        let mut program = Command::new(&command[0]);
        program.args(&command[1..]).envs(environment.iter().cloned()).process_group(0);
        let id = program.spawn().map_err(|error| cannot_run(&command[0], &error))?.id().cast_signed();
        // If the watchdog was killed, this process still watches the group.
        let _ = watchdog.stdin.as_ref().expect("it has a pipe").write_all(format!("{id}\n").as_bytes());
        Ok(Self { id: Pid::from_raw(id), watchdog })
    }

    /// Returns the next wait status of the command, if it has stopped or ended.
    pub(super) fn status(&self) -> io::Result<Option<ExitStatus>> {
        let status = waitpid(Some(self.leader()), WaitOptions::NOHANG | WaitOptions::UNTRACED)?;
        Ok(status.map(|(_, status)| ExitStatus::from_raw(status.as_raw())))
    }

    /// Kills the group, and waits until it is empty. It is safe to cancel.
    pub(super) async fn kill(&self) {
        while killpg(self.id, Signal::SIGKILL) != Err(Errno::ESRCH) {
            tokio::time::sleep(POLL).await;
            while let Ok(Some(_)) = waitpgid(self.leader(), WaitOptions::NOHANG) {}
        }
    }

    /// Returns whether the group has members, and none of them accepts signals.
    pub(super) fn refuses_signals(&self) -> bool {
        killpg(self.id, None) == Err(Errno::EPERM)
    }

    fn leader(&self) -> rustix::process::Pid {
        rustix::process::Pid::from_raw(self.id.as_raw()).expect("the ID of a process is positive")
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        // A panic leaves the group to the watchdog.
        if !std::thread::panicking() {
            let _ = self.watchdog.kill().and_then(|()| self.watchdog.wait());
        }
    }
}

const WATCHDOG: &str = r#"trap '' HUP INT TERM; read -r group || exit; read -r end; kill -s KILL -- "-$group""#;
const POLL: Duration = Duration::from_millis(5);
