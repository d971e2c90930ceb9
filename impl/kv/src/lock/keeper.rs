//! On Linux, a second process of this program is the parent of the command: the *keeper*.
//!
//! The keeper is a subreaper (`PR_SET_CHILD_SUBREAPER`), so orphans of the command become its children, and its
//! descendants are exactly the processes that the command has started. `lock` cannot play that part itself. It may have
//! inherited unrelated children through `exec`, and the orphans must still be found after it is killed.
//!
//! The keeper writes integers to a pipe: the command's ID or a negated error number, and then each wait status of the
//! command. After each status it sends `SIGCHLD`, so `lock` waits for it as for a child of its own.

use super::processes::Processes;
use crate::signals::{Signals, THIS_PROGRAM, child_changes};
use nix::errno::Errno;
use nix::fcntl::{FcntlArg, FdFlag, OFlag, fcntl};
use nix::sys::prctl;
use nix::sys::signal::Signal::{SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM};
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, close, getpid, getppid};
use rustix::process::{WaitId, WaitIdOptions, WaitOptions, wait, waitid};
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, PipeReader, Read, Write};
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Child, Command, ExitStatus};

/// A running keeper, as `lock` sees it. Dropping it kills only the keeper.
pub(super) struct Keeper {
    process: Child,
    reports: PipeReader,
}

/// The command line of a keeper.
pub(crate) struct Arguments {
    lock: Pid,
    /// The inherited end of the pipe.
    reports: RawFd,
    command: Vec<OsString>,
}

impl Keeper {
    /// Returns whether a keeper can run, which needs `/proc`.
    pub(super) fn is_available() -> bool {
        Path::new(THIS_PROGRAM).exists()
    }

    /// Starts a command in a process group of its own, and returns its keeper and its ID.
    pub(super) fn start(command: &[OsString], environment: [(&str, &str); 2]) -> io::Result<(Self, Pid)> {
        let (reports, writer) = io::pipe()?;
        fcntl(&writer, FcntlArg::F_SETFD(FdFlag::empty()))?;
        let mut program = Command::new(THIS_PROGRAM);
        // With its own name and group, it survives a `SIGKILL` for the name or the group of `lock`.
        program.arg0(NAME).process_group(0);
        program.args(["lock", FLAG, &getpid().to_string(), &writer.as_raw_fd().to_string()]).args(command);
        let mut keeper = Self { process: program.envs(environment).spawn()?, reports };
        drop(writer);

        let id = keeper.read()?;
        if id < 0 {
            return Err(io::Error::from_raw_os_error(-id));
        }
        fcntl(&keeper.reports, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
        Ok((keeper, Pid::from_raw(id)))
    }

    pub(super) fn id(&self) -> Pid {
        Pid::from_raw(self.process.id().cast_signed())
    }

    /// Returns the next wait status of the command, if there is one. Fails if the keeper has been killed.
    pub(super) fn status(&mut self) -> io::Result<Option<ExitStatus>> {
        match self.read() {
            Ok(status) => Ok(Some(ExitStatus::from_raw(status))),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn read(&mut self) -> io::Result<i32> {
        let mut bytes = [0; 4];
        match self.reports.read_exact(&mut bytes) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                Err(io::Error::other(format!("the command cannot go on, since its parent `{NAME}` has ended")))
            }
            result => result.map(|()| i32::from_ne_bytes(bytes)),
        }
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

impl Arguments {
    /// Returns the arguments of this process, if it is a keeper.
    pub(crate) fn of_this_process() -> Option<Self> {
        let arguments: Vec<_> = std::env::args_os().collect();
        let [name, _, flag, lock, reports, command @ ..] = &arguments[..] else { return None };
        if name != NAME || flag != FLAG || command.is_empty() {
            return None;
        }
        let number = |text: &OsString| text.to_str()?.parse().ok();
        Some(Self { lock: Pid::from_raw(number(lock)?), reports: number(reports)?, command: command.to_vec() })
    }

    /// Runs the keeper. Normally `lock` kills it, after the command's processes. If `lock` dies first, it kills those.
    pub(crate) async fn run(self) -> io::Result<()> {
        // Without unsafe code, a descriptor becomes a file only by opening it again.
        let mut reports = File::options().write(true).open(format!("/proc/self/fd/{}", self.reports))?;
        close(self.reports)?;
        let mut changes = child_changes()?;
        let mut signals = Signals::catch([SIGINT, SIGTERM, SIGQUIT, SIGHUP].map(|signal| signal as i32))?;
        prctl::set_name(c"lock-keeper")?;
        prctl::set_child_subreaper(true)?;
        prctl::set_pdeathsig(SIGCHLD)?;
        if getppid() != self.lock {
            return Ok(());
        }

        let id = match Command::new(&self.command[0]).args(&self.command[1..]).process_group(0).spawn() {
            Ok(child) => Pid::from_raw(child.id().cast_signed()),
            Err(error) => return report(&mut reports, -error.raw_os_error().unwrap_or(Errno::EINVAL as i32)),
        };
        // A report fails only if `lock` is dead, which the loop notices.
        let _ = report(&mut reports, id.as_raw());
        let mut has_ended = false;
        while getppid() == self.lock {
            while !has_ended && let Some(status) = next_status(id) {
                has_ended = status.stopped_signal().is_none();
                let _ = report(&mut reports, status.into_raw());
                self.signal_lock(SIGCHLD);
            }
            tokio::select! {
                _ = changes.recv() => {}
                // A command that signals its parent means `lock`.
                signal = signals.next() => self.signal_lock(Signal::try_from(signal).unwrap_or(SIGTERM)),
            }
        }
        Processes { group: id, keeper: Some(getpid()) }.kill().await;
        Ok(())
    }

    fn signal_lock(&self, signal: Signal) {
        if getppid() == self.lock {
            let _ = kill(self.lock, signal);
        }
    }
}

/// Reaps the orphans that have ended, and returns the command's next status, if there is one.
///
/// A command that has ended is left as a zombie, so that its group's ID is not reused while `lock` is paused.
fn next_status(command: Pid) -> Option<ExitStatus> {
    let command = rustix::process::Pid::from_raw(command.as_raw())?;
    loop {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        if let Ok(Some(end)) = waitid(WaitId::Pid(command), options) {
            // A wait status has the signal in its first byte, and the exit code in its second.
            return end.terminating_signal().or(end.exit_status().map(|code| code << 8)).map(ExitStatus::from_raw);
        }
        let (child, status) = wait(WaitOptions::NOHANG | WaitOptions::UNTRACED).ok()??;
        if child == command {
            return Some(ExitStatus::from_raw(status.as_raw()));
        }
    }
}

fn report(reports: &mut File, number: i32) -> io::Result<()> {
    reports.write_all(&number.to_ne_bytes())
}

const NAME: &str = "lock-keeper";
const FLAG: &str = "--keeper";
