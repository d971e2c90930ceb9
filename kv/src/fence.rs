//! `fence`: runs a command unless its sequencer is stale.

use crate::{Exit, Failure, Result, cannot_run, usage};
use nix::fcntl::{FcntlArg, FdFlag, fcntl};
use proofmark_impl::locks::fence::{self, FenceError, Inside};
use std::ffi::OsString;
use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

/// Run a command on a resource, unless a later holder of its lock has been there
///
/// Use it within `lock`, around each command that reads or writes the resource. It admits one command at a time.
#[derive(clap::Args)]
#[command(after_long_help = HELP)]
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
    /// Replaces this process with the command, or returns why not.
    pub(crate) fn run(self) -> Failure {
        match self.enter() {
            Ok(_inside) => {
                cannot_run(&self.command[0], &Command::new(&self.command[0]).args(&self.command[1..]).exec())
            }
            Err(failure) => failure,
        }
    }

    fn enter(&self) -> Result<Inside> {
        let sequencer =
            self.sequencer.ok_or_else(|| usage("no sequencer; run this within `lock`, or give --sequencer"))?;
        let inside = fence::Fence::new(&self.file).enter(sequencer).map_err(|error| match error {
            FenceError::Stale(stale) => Failure(Exit::Stale, format!("{stale}; the command was not run")),
            FenceError::Format(_) => usage(error.to_string()),
            _ => Failure(Exit::Io, error.to_string()),
        })?;
        // The command inherits the locked file, so the fence stays closed for as long as any of its processes lives.
        fcntl(inside.file(), FcntlArg::F_SETFD(FdFlag::empty())).map_err(io::Error::from)?;
        Ok(inside)
    }
}

const HELP: &str = "\
Example:
  proofmark lock report -- proofmark fence report.fence -- cp new.txt report.txt

Exit codes, besides those of the command:
    2  wrong arguments, or the file is not a fence
   74  the file could not be read or written
   77  the sequencer is stale
  126  the command could not be started
  127  the command was not found";
