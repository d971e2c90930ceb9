//! `fence`: runs a command unless its sequencer is stale.
//!
//! This process, the command and a watchdog share the open file that has the fence's lock. The fence opens when all of
//! them have closed it, so nothing here may unlock the file.

mod relay;
pub(crate) mod watchdog;

use crate::signals::{Signals, child_changes, die_by, exit_code, shell};
use crate::{Exit, Failure, Result, cannot_run, usage};
use nix::errno::Errno;
use nix::fcntl::{FcntlArg, fcntl};
use nix::sys::signal::Signal::{SIGABRT, SIGALRM, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
use proofmark_impl::locks::fence::{self, FenceError, Inside};
use relay::Relay;
use std::ffi::OsString;
use std::io;
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{Child, Command, ExitCode, ExitStatus};
use watchdog::Watchdog;

/// Run a command on a resource, unless a later holder of its lock has been there
///
/// Use it within `lock`, around each command that reads or writes the resource. It admits one command at a time.
/// The next one also waits for processes that the command leaves in the background.
#[derive(clap::Args)]
#[command(after_long_help = crate::with_program_name(HELP))]
pub(crate) struct Fence {
    /// File that remembers the greatest sequencer; it is created if it does not exist
    file: PathBuf,
    /// Sequencer of the holder, which `lock` puts into the environment
    #[arg(long, env = "PROOFMARK_SEQUENCER", value_name = "N")]
    sequencer: Option<u64>,
    /// Command and its arguments, after `--`
    #[arg(last = true, required = true)]
    command: Vec<OsString>,
}

impl Fence {
    /// Runs the command inside the fence, and ends as the command has.
    pub(crate) async fn run(self) -> Result<ExitCode> {
        // Signals are caught only afterwards, so they end the wait for the fence.
        let _inside = self.enter()?;
        let status = self.run_command().await?;
        Ok(match status.signal() {
            Some(signal) => die_by(signal),
            None => exit_code(status.code().expect("a process ends by a signal or with a code")),
        })
    }

    fn enter(&self) -> Result<Inside> {
        let sequencer =
            self.sequencer.ok_or_else(|| usage("no sequencer; run this within `lock`, or give --sequencer"))?;
        let inside = fence::Fence::new(&self.file).enter(sequencer).map_err(|error| match error {
            FenceError::Stale(stale) => Failure(Exit::Stale, format!("{stale}; the command was not run")),
            FenceError::Format(_) => usage(error.to_string()),
            _ => Failure(Exit::Io, error.to_string()),
        })?;
        // The command and its children inherit this copy.
        fcntl(inside.file(), FcntlArg::F_DUPFD(FIRST_DESCRIPTOR)).map_err(io::Error::from)?;
        Ok(inside)
    }

    /// Starts the command, and passes signals on until it ends.
    async fn run_command(&self) -> Result<ExitStatus> {
        let (mut signals, mut changes) = (Signals::catch(passed_on())?, child_changes()?);
        let watchdog = Watchdog::start();
        let mut command = self.spawn().map_err(|error| cannot_run(&self.command[0], &error))?;
        let id = command.id().cast_signed();
        if let Some(watchdog) = &watchdog {
            watchdog.watch(id);
        }
        let mut relay = Relay::new(id);
        loop {
            if let Some(status) = command.try_wait()? {
                return Ok(status);
            }
            tokio::select! {
                _ = changes.recv() => {}
                signal = signals.next() => relay.pass_on(signal),
            }
        }
    }

    fn spawn(&self) -> io::Result<Child> {
        match Command::new(&self.command[0]).args(&self.command[1..]).spawn() {
            // A script without `#!` is for the shell, as with `execvp`.
            Err(error) if error.raw_os_error() == Some(Errno::ENOEXEC as i32) => {
                shell(r#"exec "$0" "$@""#).args(&self.command).spawn()
            }
            result => result,
        }
    }
}

/// Returns the signals that programs send to each other, and that would end this process.
fn passed_on() -> impl Iterator<Item = i32> {
    let named = [SIGHUP, SIGINT, SIGQUIT, SIGABRT, SIGUSR1, SIGUSR2, SIGALRM, SIGTERM].map(|signal| signal as i32);
    #[cfg(target_os = "linux")]
    let real_time = nix::libc::SIGRTMIN()..=nix::libc::SIGRTMAX();
    #[cfg(not(target_os = "linux"))]
    let real_time = [];
    named.into_iter().chain(real_time)
}

/// Shell scripts use the descriptors below this one, as in `exec 9>file`.
const FIRST_DESCRIPTOR: i32 = 10;

const HELP: &str = "\
Example:
  {program} lock report -- {program} fence report.fence -- cp new.txt report.txt

Exit codes, besides those of the command:
    2  wrong arguments, or the file is not a fence
   74  the file could not be read or written
   77  the sequencer is stale
  126  the command could not be started
  127  the command was not found";
