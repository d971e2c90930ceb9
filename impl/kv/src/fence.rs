//! `fence`: runs a command unless its sequencer is stale.
//!
//! This process, the command and a watchdog share the open file that has the fence's lock. The fence opens when all of
//! them have closed it, so nothing here may unlock the file.

mod holder;
mod relay;
pub(crate) mod watchdog;

pub(crate) use holder::Holder;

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
    /// File that remembers the greatest sequencer; within `lock`, it is created if the lock is still held
    file: PathBuf,
    /// Sequencer of the holder, which `lock` puts into the environment
    #[arg(long, env = holder::SEQUENCER, value_name = "N")]
    sequencer: Option<u64>,
    /// Create a missing file without asking the cluster, although that admits a former holder if the file was lost
    #[arg(long)]
    create: bool,
    /// Command and its arguments, after `--`
    #[arg(last = true, required = true)]
    command: Vec<OsString>,
}

impl Fence {
    /// Runs the command inside the fence, and ends as the command has.
    pub(crate) async fn run(self) -> Result<ExitCode> {
        // Signals are caught only afterwards, so they end the wait for the fence.
        let _inside = self.enter().await?;
        let status = self.run_command().await?;
        Ok(match status.signal() {
            Some(signal) => die_by(signal),
            None => exit_code(status.code().expect("a process ends by a signal or with a code")),
        })
    }

    async fn enter(&self) -> Result<Inside> {
        let sequencer =
            self.sequencer.ok_or_else(|| usage("no sequencer; run this within `lock`, or give --sequencer"))?;
        let holder = Holder::with_sequencer(sequencer)?;
        let mut fence = fence::Fence::new(&self.file);
        if let Some(holder) = &holder {
            fence = fence.for_lock(&holder.lock, holder.issuer);
        } else if let Some(lock) = holder::lock_of(sequencer) {
            fence = fence.for_lock_name(&lock);
        }

        let inside = match fence.enter(sequencer) {
            Err(FenceError::Missing(_)) => {
                self.check_creation(holder.as_ref()).await?;
                fence.enter_or_create(sequencer)
            }
            result => result,
        };
        let inside = inside.map_err(|error| failure(&error))?;
        // The command and its children inherit this copy.
        fcntl(inside.file(), FcntlArg::F_DUPFD(FIRST_DESCRIPTOR)).map_err(io::Error::from)?;
        Ok(inside)
    }

    /// Fails unless a missing file may be created. It may have been lost after it had admitted a later holder.
    async fn check_creation(&self, holder: Option<&Holder>) -> Result {
        if self.create {
            return Ok(());
        }
        let missing = format!("{} is missing or empty", self.file.display());
        let Some(holder) = holder else {
            return Err(usage(format!("{missing}; check the path, or start a new fence by giving --create once")));
        };
        match holder.is_current().await {
            Ok(true) => Ok(()),
            Ok(false) => {
                let stale = format!("sequencer {} is stale", holder.sequencer);
                Err(Failure(Exit::Stale, format!("{missing}, and {stale}; the command was not run")))
            }
            Err(Failure(_, cause)) => Err(Failure(
                Exit::NoCluster,
                format!(
                    "{missing}, and the lock could not be confirmed: {cause}; check the path, or give --create once"
                ),
            )),
        }
    }

    /// Starts the command, and passes signals on until it ends.
    async fn run_command(&self) -> Result<ExitStatus> {
        let (mut signals, mut changes) = (Signals::catch(passed_on())?, child_changes()?);
        let watchdog = Watchdog::start().map_err(|error| cannot_run("/bin/sh".as_ref(), &error))?;
        let mut command = self.spawn().map_err(|error| cannot_run(&self.command[0], &error))?;
        let id = command.id().cast_signed();
        watchdog.watch(id);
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

fn failure(error: &FenceError) -> Failure {
    match error {
        FenceError::Stale(stale) => Failure(Exit::Stale, format!("{stale}; the command was not run")),
        FenceError::OtherLock { .. } => Failure(Exit::Stale, error.to_string()),
        FenceError::Format(_) | FenceError::OwnerFormat(_) => usage(error.to_string()),
        _ => Failure(Exit::Io, error.to_string()),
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
    2  wrong arguments, or the file is not a fence, or is missing outside `lock`
   69  the file is missing, and the cluster could not confirm the lock
   74  the file could not be read or written
   77  the sequencer is stale, or the fence belongs to another lock or cluster
  126  the command could not be started
  127  the command was not found";
