//! A command in a process group of its own, which does not outlive this process.
//!
//! The command leads the group, so that programs such as `timeout`, which make themselves leaders, stay in it.

use crate::signals::{self, shell};
use crate::{Result, cannot_run, note};
use nix::errno::Errno;
use nix::sys::signal::{SigSet, Signal, kill, killpg};
use nix::unistd::{Pid, getpgrp, tcgetpgrp, tcsetpgrp};
use rustix::process::{WaitOptions, WaitStatus, waitpid};
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tokio::signal::unix;

pub(super) struct Job {
    /// The command, and so its group.
    id: Pid,
    /// A shell that kills the group when its input ends, so even if this process is killed.
    watchdog: Child,
    /// Notified when the command stops or ends.
    changes: unix::Signal,
    end: Option<End>,
    wants_terminal: bool,
}

/// The way in which a command has ended.
#[derive(Clone, Copy)]
pub(super) enum End {
    Exit(i32),
    Signal(i32),
    /// Ctrl-C, which has reached only the command, since it had the terminal.
    CtrlC,
}

impl Job {
    pub(super) fn start(command: &[OsString], environment: [(&str, &str); 2]) -> Result<Self> {
        let (changes, mut shell) = (signals::child_changes()?, shell(WATCHDOG));
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let watchdog = shell.process_group(0).spawn().map_err(|error| cannot_run("/bin/sh".as_ref(), &error))?;
        let child = Command::new(&command[0]).args(&command[1..]).envs(environment).process_group(0).spawn();
        let id = Pid::from_raw(child.map_err(|error| cannot_run(&command[0], &error))?.id().cast_signed());
        let job = Self { id, watchdog, changes, end: None, wants_terminal: false };
        job.watchdog.stdin.as_ref().expect("it has a pipe").write_all(format!("{id}\n").as_bytes())?;
        // With this blocked, a process in the background can write to the terminal and take it back.
        SigSet::from(Signal::SIGTTOU).thread_block().map_err(io::Error::from)?;
        Ok(job)
    }

    /// Signals those processes of the group that permit it. [`Self::check_permission`] tells whether all do.
    pub(super) fn signal(&self, signal: Signal) {
        // The group may be empty.
        let _ = killpg(self.id, signal);
    }

    /// Passes on a signal that this process has received.
    pub(super) fn pass_on(&self, signal: i32) {
        signals::send(-self.id.as_raw(), signal);
        // A command that is stopped would not get it.
        self.signal(Signal::SIGCONT);
    }

    /// Fails with the cause if a live process of the group does not accept signals from this one.
    ///
    /// The result of `killpg` is not enough: on Linux, it succeeds if it reaches any process, such as the shell that
    /// has started `sudo`, and fails for a process of another user that has already ended.
    pub(super) fn check_permission(&self) -> std::result::Result<(), String> {
        let probe = killpg(self.id, None);
        let members = if probe == Err(Errno::ESRCH) { Vec::new() } else { members(self.id) };
        let refusing = members.iter().find(|(id, is_alive)| *is_alive && kill(*id, None) == Err(Errno::EPERM));
        let target = match refusing {
            Some((id, _)) => format!("process {id}"),
            None if members.is_empty() && probe == Err(Errno::EPERM) => format!("process group {}", self.id),
            None => return Ok(()),
        };
        Err(format!("no permission to signal {target}; end it as its user, and run `lock` as that user"))
    }

    /// Waits until the command ends. Meanwhile, it lends it the terminal on demand, and undoes Ctrl-Z, after which no
    /// shell would continue the command. It is safe to cancel.
    pub(super) async fn wait(&mut self) -> io::Result<End> {
        loop {
            if let Some(end) = self.end {
                return Ok(end);
            }
            if self.wants_terminal && pass_terminal(getpgrp(), self.id) {
                self.wants_terminal = false;
                self.signal(Signal::SIGCONT);
            }
            let Some(status) = self.status(WaitOptions::NOHANG | WaitOptions::UNTRACED)? else {
                tokio::select! {
                    _ = self.changes.recv() => {}
                    () = tokio::time::sleep(Duration::from_millis(100)), if self.wants_terminal => {}
                }
                continue;
            };
            match status.stopping_signal().map(Signal::try_from) {
                Some(Ok(Signal::SIGTSTP)) => self.signal(Signal::SIGCONT),
                Some(Ok(Signal::SIGTTIN | Signal::SIGTTOU)) => self.ask_for_terminal(),
                _ => self.take_status(status),
            }
        }
    }

    /// Returns whether the command has ended, without continuing it.
    pub(super) fn has_ended(&mut self) -> bool {
        if let Ok(Some(status)) = self.status(WaitOptions::NOHANG) {
            self.take_status(status);
        }
        self.end.is_some()
    }

    fn status(&self, options: WaitOptions) -> io::Result<Option<WaitStatus>> {
        Ok(waitpid(rustix::process::Pid::from_raw(self.id.as_raw()), options)?.map(|(_, status)| status))
    }

    fn ask_for_terminal(&mut self) {
        self.wants_terminal = true;
        if File::open(TERMINAL).is_ok_and(|terminal| tcgetpgrp(terminal) != Ok(getpgrp())) {
            note("the command waits for the terminal, and keeps the lock; use `fg`");
        }
    }

    fn take_status(&mut self, status: WaitStatus) {
        self.end = match status.terminating_signal() {
            Some(signal) if signal == Signal::SIGINT as i32 && pass_terminal(self.id, getpgrp()) => Some(End::CtrlC),
            Some(signal) => Some(End::Signal(signal)),
            None => status.exit_status().map(End::Exit),
        };
    }
}

impl Drop for Job {
    /// Kills all that is left, and takes the terminal back.
    fn drop(&mut self) {
        self.signal(Signal::SIGKILL);
        // A command that cannot be killed might never end.
        if self.end.is_none() && kill(self.id, Signal::SIGKILL).is_ok() {
            let _ = self.status(WaitOptions::empty());
        }
        pass_terminal(self.id, getpgrp());
        let _ = self.watchdog.kill().and_then(|()| self.watchdog.wait());
    }
}

/// Returns the processes of a group that Linux's `/proc` shows, and whether each is alive.
#[cfg(target_os = "linux")]
fn members(group: Pid) -> Vec<(Pid, bool)> {
    let Ok(all) = procfs::process::all_processes() else { return Vec::new() };
    all.filter_map(|process| process.ok()?.stat().ok())
        .filter(|stat| stat.pgrp == group.as_raw())
        .map(|stat| (Pid::from_raw(stat.pid), !matches!(stat.state, 'Z' | 'X')))
        .collect()
}

#[cfg(not(target_os = "linux"))]
fn members(_: Pid) -> Vec<(Pid, bool)> {
    Vec::new()
}

/// Moves the terminal from one process group to another, and returns whether the first had it.
fn pass_terminal(from: Pid, to: Pid) -> bool {
    File::open(TERMINAL).is_ok_and(|terminal| tcgetpgrp(&terminal) == Ok(from) && tcsetpgrp(&terminal, to).is_ok())
}

const TERMINAL: &str = "/dev/tty";
const WATCHDOG: &str = r#"trap '' HUP INT TERM; read -r group || exit; read -r end; kill -s KILL -- "-$group""#;
