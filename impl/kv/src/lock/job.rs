//! A command in a process group of its own, with the processes that it starts.
//!
//! The command leads the group, so that programs such as `timeout`, which make themselves leaders, stay in it.

use super::group::Group;
#[cfg(target_os = "linux")]
use super::{descendants::Descendants, pipe::Report, reaper::Reaper};
use crate::signals;
use crate::{Result, note};
use nix::sys::signal::{SigSet, Signal, killpg};
use nix::unistd::{Pid, getpgrp, tcgetpgrp, tcsetpgrp};
use proofmark_impl::locks::client::Guard;
use std::ffi::OsString;
use std::fs::File;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::time::Duration;
use tokio::signal::unix;

pub(super) struct Job {
    /// The command, and so its group, once it has started.
    id: Option<Pid>,
    parent: Parent,
    /// Notified when a child of this process stops or ends.
    changes: unix::Signal,
    end: Option<End>,
    /// Signals that have yet to be passed on.
    signals: Vec<i32>,
    wants_terminal: bool,
}

/// The process that starts the command.
enum Parent {
    ThisProcess(Group),
    #[cfg(target_os = "linux")]
    Keeper {
        reaper: Reaper,
        program: OsString,
    },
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
    /// Starts a job. The caller must call [`Self::extend`] after each renewal, and [`Self::kill`] at the end.
    pub(super) fn start(command: &[OsString], environment: &[(&str, OsString)], grace: Duration) -> Result<Self> {
        let changes = signals::child_changes()?;
        let parent = Parent::start(command, environment, grace)?;
        let id = parent.group().map(|group| group.id);
        // With this blocked, a process in the background can write to the terminal and take it back.
        SigSet::from(Signal::SIGTTOU).thread_block().expect("the signal can be blocked");
        Ok(Self { id, parent, changes, end: None, signals: Vec::new(), wants_terminal: false })
    }

    /// Lets the processes run for as long as the lock is known to be held.
    #[cfg_attr(not(target_os = "linux"), expect(unused_variables, reason = "only a keeper has a deadline"))]
    pub(super) fn extend(&self, guard: &Guard) {
        match &self.parent {
            Parent::ThisProcess(_) => {}
            #[cfg(target_os = "linux")]
            Parent::Keeper { reaper, .. } => reaper.extend(guard),
        }
    }

    /// Stops the processes that permit it. A keeper does that by itself, at its deadline.
    pub(super) fn pause(&self) {
        match &self.parent {
            Parent::ThisProcess(_) => self.signal_group(Signal::SIGSTOP),
            #[cfg(target_os = "linux")]
            Parent::Keeper { reaper, .. } => reaper.wake(),
        }
    }

    pub(super) fn resume(&self, guard: &Guard) {
        self.extend(guard);
        if self.parent.group().is_some() {
            self.signal_group(Signal::SIGCONT);
        }
    }

    /// Kills the processes, and waits until all have ended, also those that refuse signals. It is safe to cancel.
    pub(super) async fn kill(&mut self) {
        match &mut self.parent {
            Parent::ThisProcess(group) => group.kill().await,
            #[cfg(target_os = "linux")]
            Parent::Keeper { reaper, .. } => reaper.kill(&mut self.changes).await,
        }
    }

    /// Fails with the cause if a live process does not accept signals from this one.
    pub(super) fn check_permission(&self) -> std::result::Result<(), String> {
        let target = match &self.parent {
            Parent::ThisProcess(group) => group.refuses_signals().then(|| format!("process group {}", group.id)),
            #[cfg(target_os = "linux")]
            Parent::Keeper { reaper, .. } => reaper.find_refusing().map(|id| format!("process {id}")),
        };
        match target {
            Some(target) => {
                Err(format!("no permission to signal {target}; end it as its user, and run `lock` as that user"))
            }
            None => Ok(()),
        }
    }

    /// Has [`Self::wait`] pass on a signal. Like a terminal, it signals only the command's group.
    pub(super) fn pass_on(&mut self, signal: i32) {
        self.signals.push(signal);
    }

    /// Waits until the command ends. Meanwhile, it lends it the terminal on demand, and undoes Ctrl-Z, after which no
    /// shell would continue the command. During a pause, it only waits for a failure. It is safe to cancel.
    pub(super) async fn wait(&mut self, is_paused: bool) -> Result<End> {
        loop {
            if !is_paused && let Some(end) = self.attend()? {
                return Ok(end);
            }
            #[cfg(target_os = "linux")]
            if let Parent::Keeper { reaper, .. } = &mut self.parent {
                reaper.check()?;
            }
            tokio::select! {
                _ = self.changes.recv() => {}
                () = self.parent.reported(), if !is_paused => {}
                () = tokio::time::sleep(Duration::from_millis(100)), if self.wants_terminal => {}
            }
        }
    }

    /// Returns whether the command has ended by itself, without continuing it.
    pub(super) fn has_ended(&mut self) -> bool {
        while self.end.is_none()
            && let Ok(Some(status)) = self.status()
        {
            self.take_status(status);
        }
        self.end.is_some()
    }

    /// Handles the command's statuses, and gives it its signals and the terminal. Returns its end, if it has ended.
    fn attend(&mut self) -> Result<Option<End>> {
        while self.end.is_none()
            && let Some(status) = self.status()?
        {
            match status.stopped_signal().map(Signal::try_from) {
                Some(Ok(Signal::SIGTSTP)) => self.signal_group(Signal::SIGCONT),
                Some(Ok(Signal::SIGTTIN | Signal::SIGTTOU)) => self.ask_for_terminal(),
                _ => self.take_status(status),
            }
        }
        let (Some(id), None) = (self.id, self.end) else { return Ok(self.end) };

        for signal in std::mem::take(&mut self.signals) {
            signals::send(-id.as_raw(), signal);
            // A command that is stopped would not get it.
            self.signal_group(Signal::SIGCONT);
        }
        if self.wants_terminal && pass_terminal(getpgrp(), id) {
            self.wants_terminal = false;
            self.signal_group(Signal::SIGCONT);
        }
        Ok(None)
    }

    /// Returns the next wait status of the command, if it has stopped or ended.
    fn status(&mut self) -> Result<Option<ExitStatus>> {
        match &mut self.parent {
            Parent::ThisProcess(group) => Ok(group.status()?),
            #[cfg(target_os = "linux")]
            Parent::Keeper { reaper, program } => loop {
                match reaper.report()? {
                    None => return Ok(None),
                    Some(Report::Started(id)) => self.id = Some(Pid::from_raw(id)),
                    Some(Report::Status(status)) => return Ok(Some(ExitStatus::from_raw(status))),
                    Some(Report::Failed(error)) => {
                        return Err(crate::cannot_run(program, &std::io::Error::from_raw_os_error(error)));
                    }
                    Some(Report::Expired) => return Err(super::lost(super::LOST)),
                }
            },
        }
    }

    fn signal_group(&self, signal: Signal) {
        if let Some(id) = self.id {
            // The group may be empty.
            let _ = killpg(id, signal);
        }
    }

    fn ask_for_terminal(&mut self) {
        self.wants_terminal = true;
        if File::open(TERMINAL).is_ok_and(|terminal| tcgetpgrp(terminal) != Ok(getpgrp())) {
            note("the command waits for the terminal, and keeps the lock; use `fg`");
        }
    }

    fn take_status(&mut self, status: ExitStatus) {
        self.end = match status.signal() {
            Some(signal) if signal == Signal::SIGINT as i32 && self.take_terminal_back() => Some(End::CtrlC),
            Some(signal) => Some(End::Signal(signal)),
            None => status.code().map(End::Exit),
        };
    }

    /// Returns whether the command had the terminal.
    fn take_terminal_back(&self) -> bool {
        self.id.is_some_and(|id| pass_terminal(id, getpgrp()))
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        self.take_terminal_back();
    }
}

#[cfg(target_os = "linux")]
impl Parent {
    fn start(command: &[OsString], environment: &[(&str, OsString)], grace: Duration) -> Result<Self> {
        if !Descendants::are_visible() {
            return Group::start(command, environment).map(Self::ThisProcess);
        }
        let reaper = Reaper::start(command, environment, grace);
        let program = command[0].clone();
        Ok(Self::Keeper { reaper: reaper.map_err(|error| crate::cannot_run(&program, &error))?, program })
    }

    fn group(&self) -> Option<&Group> {
        if let Self::ThisProcess(group) = self { Some(group) } else { None }
    }

    async fn reported(&self) {
        match self {
            Self::ThisProcess(_) => std::future::pending().await,
            Self::Keeper { reaper, .. } => reaper.reported().await,
        }
    }
}

#[cfg(not(target_os = "linux"))]
impl Parent {
    fn start(command: &[OsString], environment: &[(&str, OsString)], _grace: Duration) -> Result<Self> {
        Group::start(command, environment).map(Self::ThisProcess)
    }

    #[expect(clippy::unnecessary_wraps, reason = "only Linux has another parent")]
    fn group(&self) -> Option<&Group> {
        let Self::ThisProcess(group) = self;
        Some(group)
    }

    async fn reported(&self) {
        std::future::pending::<()>().await;
    }
}

/// Moves the terminal from one process group to another, and returns whether the first had it.
fn pass_terminal(from: Pid, to: Pid) -> bool {
    File::open(TERMINAL).is_ok_and(|terminal| tcgetpgrp(&terminal) == Ok(from) && tcsetpgrp(&terminal, to).is_ok())
}

const TERMINAL: &str = "/dev/tty";
