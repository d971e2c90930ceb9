//! A command in a process group of its own, which does not outlive this process.
//!
//! The command leads the group, so that programs such as `timeout`, which make themselves leaders, stay in it.

#[cfg(target_os = "linux")]
use super::keeper::Keeper;
use super::processes::Processes;
use crate::signals::{self, shell};
use crate::{Result, cannot_run, note};
use nix::sys::signal::{SigSet, Signal, kill, killpg};
use nix::unistd::{Pid, getpgrp, tcgetpgrp, tcsetpgrp};
use rustix::process::{WaitOptions, waitpid};
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;
use tokio::signal::unix;

pub(super) struct Job {
    /// The command, and so its group.
    id: Pid,
    parent: Parent,
    /// A shell that kills the group when its input ends, so even if this process and the keeper are killed.
    watchdog: Child,
    /// Notified when the command stops or ends.
    changes: unix::Signal,
    end: Option<End>,
    wants_terminal: bool,
}

/// The process that has started the command.
enum Parent {
    ThisProcess,
    #[cfg(target_os = "linux")]
    Keeper(Keeper),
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
        let (parent, id) = Parent::start(command, environment).map_err(|error| cannot_run(&command[0], &error))?;
        let job = Self { id, parent, watchdog, changes, end: None, wants_terminal: false };
        job.watchdog.stdin.as_ref().expect("it has a pipe").write_all(format!("{id}\n").as_bytes())?;
        // With this blocked, a process in the background can write to the terminal and take it back.
        SigSet::from(Signal::SIGTTOU).thread_block().map_err(io::Error::from)?;
        Ok(job)
    }

    pub(super) fn processes(&self) -> Processes {
        Processes { group: self.id, keeper: self.parent.keeper() }
    }

    /// Passes on a signal that this process has received. Like a terminal, it signals only the command's group.
    pub(super) fn pass_on(&self, signal: i32) {
        signals::send(-self.id.as_raw(), signal);
        // A command that is stopped would not get it.
        self.signal_group(Signal::SIGCONT);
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
                self.signal_group(Signal::SIGCONT);
            }
            let Some(status) = self.status()? else {
                tokio::select! {
                    _ = self.changes.recv() => {}
                    () = tokio::time::sleep(Duration::from_millis(100)), if self.wants_terminal => {}
                }
                continue;
            };
            match status.stopped_signal().map(Signal::try_from) {
                Some(Ok(Signal::SIGTSTP)) => self.signal_group(Signal::SIGCONT),
                Some(Ok(Signal::SIGTTIN | Signal::SIGTTOU)) => self.ask_for_terminal(),
                _ => self.take_status(status),
            }
        }
    }

    /// Returns whether the command has ended, without continuing it.
    pub(super) fn has_ended(&mut self) -> bool {
        while self.end.is_none()
            && let Ok(Some(status)) = self.status()
        {
            self.take_status(status);
        }
        self.end.is_some()
    }

    /// Returns the next wait status of the command, if it has stopped or ended.
    fn status(&mut self) -> io::Result<Option<ExitStatus>> {
        match &mut self.parent {
            Parent::ThisProcess => wait_for_child(self.id, WaitOptions::NOHANG | WaitOptions::UNTRACED),
            #[cfg(target_os = "linux")]
            Parent::Keeper(keeper) => keeper.status(),
        }
    }

    fn signal_group(&self, signal: Signal) {
        // The group may be empty.
        let _ = killpg(self.id, signal);
    }

    fn ask_for_terminal(&mut self) {
        self.wants_terminal = true;
        if File::open(TERMINAL).is_ok_and(|terminal| tcgetpgrp(terminal) != Ok(getpgrp())) {
            note("the command waits for the terminal, and keeps the lock; use `fg`");
        }
    }

    fn take_status(&mut self, status: ExitStatus) {
        self.end = match status.signal() {
            Some(signal) if signal == Signal::SIGINT as i32 && pass_terminal(self.id, getpgrp()) => Some(End::CtrlC),
            Some(signal) => Some(End::Signal(signal)),
            None => status.code().map(End::Exit),
        };
    }
}

impl Drop for Job {
    /// Kills what is left of the group, and takes the terminal back.
    fn drop(&mut self) {
        self.signal_group(Signal::SIGKILL);
        // A command that cannot be killed might never end.
        if self.end.is_none() && self.parent.keeper().is_none() && kill(self.id, Signal::SIGKILL).is_ok() {
            let _ = wait_for_child(self.id, WaitOptions::empty());
        }
        pass_terminal(self.id, getpgrp());
        let _ = self.watchdog.kill().and_then(|()| self.watchdog.wait());
    }
}

impl Parent {
    /// Starts a command in a process group of its own, and returns its parent and its ID.
    fn start(command: &[OsString], environment: [(&str, &str); 2]) -> io::Result<(Self, Pid)> {
        #[cfg(target_os = "linux")]
        if Keeper::is_available() {
            return Keeper::start(command, environment).map(|(keeper, id)| (Self::Keeper(keeper), id));
        }
        let child = Command::new(&command[0]).args(&command[1..]).envs(environment).process_group(0).spawn()?;
        Ok((Self::ThisProcess, Pid::from_raw(child.id().cast_signed())))
    }

    fn keeper(&self) -> Option<Pid> {
        match self {
            Self::ThisProcess => None,
            #[cfg(target_os = "linux")]
            Self::Keeper(keeper) => Some(keeper.id()),
        }
    }
}

fn wait_for_child(id: Pid, options: WaitOptions) -> io::Result<Option<ExitStatus>> {
    let status = waitpid(rustix::process::Pid::from_raw(id.as_raw()), options)?;
    Ok(status.map(|(_, status)| ExitStatus::from_raw(status.as_raw())))
}

/// Moves the terminal from one process group to another, and returns whether the first had it.
fn pass_terminal(from: Pid, to: Pid) -> bool {
    File::open(TERMINAL).is_ok_and(|terminal| tcgetpgrp(&terminal) == Ok(from) && tcsetpgrp(&terminal, to).is_ok())
}

const TERMINAL: &str = "/dev/tty";
const WATCHDOG: &str = r#"trap '' HUP INT TERM; read -r group || exit; read -r end; kill -s KILL -- "-$group""#;
