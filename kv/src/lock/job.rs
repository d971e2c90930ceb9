//! A command in a process group of its own, which does not outlive this process.
//!
//! The command leads the group, so that programs such as `timeout`, which make themselves leaders, stay in it.

use crate::{Result, cannot_run, note};
use nix::sys::signal::{SigSet, Signal, killpg};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::{Pid, getpgrp, tcgetpgrp, tcsetpgrp};
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tokio::signal::unix::{self, SignalKind};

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
    Signal(Signal),
    /// Ctrl-C, which has reached only the command, since it had the terminal.
    CtrlC,
}

impl Job {
    pub(super) fn start(command: &[OsString], environment: [(&str, &str); 2]) -> Result<Self> {
        let (changes, mut shell) = (unix::signal(SignalKind::child())?, Command::new("/bin/sh"));
        shell.args(["-c", WATCHDOG]).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let watchdog = shell.process_group(0).spawn().map_err(|error| cannot_run("/bin/sh".as_ref(), &error))?;
        let child = Command::new(&command[0]).args(&command[1..]).envs(environment).process_group(0).spawn();
        let id = Pid::from_raw(child.map_err(|error| cannot_run(&command[0], &error))?.id().cast_signed());
        let job = Self { id, watchdog, changes, end: None, wants_terminal: false };
        job.watchdog.stdin.as_ref().expect("it has a pipe").write_all(format!("{id}\n").as_bytes())?;
        // With this blocked, a process in the background can write to the terminal and take it back.
        SigSet::from(Signal::SIGTTOU).thread_block().map_err(io::Error::from)?;
        Ok(job)
    }

    pub(super) fn signal(&self, signal: Signal) {
        // The group may be empty.
        let _ = killpg(self.id, signal);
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
            match waitpid(self.id, Some(WaitPidFlag::WNOHANG | WaitPidFlag::WUNTRACED))? {
                WaitStatus::Stopped(_, Signal::SIGTSTP) => self.signal(Signal::SIGCONT),
                WaitStatus::Stopped(_, Signal::SIGTTIN | Signal::SIGTTOU) => self.ask_for_terminal(),
                WaitStatus::StillAlive => tokio::select! {
                    _ = self.changes.recv() => {}
                    () = tokio::time::sleep(Duration::from_millis(100)), if self.wants_terminal => {}
                },
                status => self.take_status(status),
            }
        }
    }

    /// Returns whether the command has ended, without continuing it.
    pub(super) fn has_ended(&mut self) -> bool {
        if let Ok(status) = waitpid(self.id, Some(WaitPidFlag::WNOHANG)) {
            self.take_status(status);
        }
        self.end.is_some()
    }

    fn ask_for_terminal(&mut self) {
        self.wants_terminal = true;
        if File::open(TERMINAL).is_ok_and(|terminal| tcgetpgrp(terminal) != Ok(getpgrp())) {
            note("the command waits for the terminal, and keeps the lock; use `fg`");
        }
    }

    fn take_status(&mut self, status: WaitStatus) {
        self.end = match status {
            WaitStatus::Exited(_, code) => Some(End::Exit(code)),
            WaitStatus::Signaled(_, Signal::SIGINT, _) if pass_terminal(self.id, getpgrp()) => Some(End::CtrlC),
            WaitStatus::Signaled(_, signal, _) => Some(End::Signal(signal)),
            _ => None,
        };
    }
}

impl Drop for Job {
    /// Kills all that is left, and takes the terminal back.
    fn drop(&mut self) {
        self.signal(Signal::SIGKILL);
        if self.end.is_none() {
            let _ = waitpid(self.id, None);
        }
        pass_terminal(self.id, getpgrp());
        let _ = self.watchdog.kill().and_then(|()| self.watchdog.wait());
    }
}

/// Moves the terminal from one process group to another, and returns whether the first had it.
fn pass_terminal(from: Pid, to: Pid) -> bool {
    File::open(TERMINAL).is_ok_and(|terminal| tcgetpgrp(&terminal) == Ok(from) && tcsetpgrp(&terminal, to).is_ok())
}

const TERMINAL: &str = "/dev/tty";
const WATCHDOG: &str = r#"trap '' HUP INT TERM; read -r group || exit; read -r end; kill -s KILL -- "-$group""#;
