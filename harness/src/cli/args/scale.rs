//! The options of `check` for state spaces that are too large for the memory.

use super::duration;
use clap::{ArgGroup, Args, value_parser};
use proofmark_check::large::MOST_PROCESSES;
use std::path::PathBuf;
use std::time::Duration;

/// Options for a disk and for several processes.
#[derive(Debug, Args)]
#[command(next_help_heading = "Large state spaces", group = ArgGroup::new("checkpoints").multiple(true))]
pub(crate) struct Scale {
    /// Spill states to temporary files in this directory when --memory is reached
    #[arg(long, value_name = "DIR")]
    pub(crate) spill: Option<PathBuf>,
    /// Write checkpoints into this directory, and spill there
    #[arg(long, value_name = "DIR", group = "checkpoints")]
    pub(crate) checkpoint: Option<PathBuf>,
    /// Continue from the checkpoint in this directory; with --checkpoint, start anew if there is none
    #[arg(long, value_name = "DIR", group = "checkpoints")]
    pub(crate) resume: Option<PathBuf>,
    /// Time between checkpoints (default: 5s)
    #[arg(long, value_name = "DUR", value_parser = duration, requires = "checkpoints")]
    pub(crate) checkpoint_every: Option<Duration>,
    /// Number of processes on this machine; --memory and --threads apply to each
    #[arg(long, value_name = "N", value_parser = value_parser!(u8).range(1..=MOST_PROCESSES as i64))]
    pub(crate) processes: Option<u8>,
    /// File with the HOST:PORT of each process; run the same command on each host
    #[arg(long, value_name = "FILE", requires = "rank", conflicts_with = "processes")]
    pub(crate) hosts: Option<PathBuf>,
    /// Index of this process in --hosts, from 0; process 0 prints the result
    #[arg(long, value_name = "N", requires = "hosts")]
    pub(crate) rank: Option<usize>,
    /// File with a secret of at least 16 characters, which every process of --hosts must have
    #[arg(long, value_name = "FILE", requires = "hosts")]
    pub(crate) secret_file: Option<PathBuf>,
    /// Listen beyond loopback without a secret, so that anyone who can connect can change the result
    #[arg(long, requires = "hosts", conflicts_with = "secret_file")]
    pub(crate) insecure: bool,
}

/// Options for random walks.
#[derive(Debug, Args)]
#[command(next_help_heading = "Random simulation")]
pub(crate) struct Simulation {
    /// Run random walks of up to --max-depth states (default: 200) instead of a search
    #[arg(long, conflicts_with_all = [
        "engine", "symmetry", "fingerprint", "memory", "max_states", "spill", "checkpoint", "resume", "processes",
        "hosts",
    ])]
    pub(crate) simulate: bool,
    /// Number of walks (default: 10000, or as many as --timeout allows)
    #[arg(long, value_name = "N", requires = "simulate")]
    #[arg(value_parser = value_parser!(u64).range(1..))]
    pub(crate) walks: Option<u64>,
    /// Seed of the walks (default: 0)
    #[arg(long, value_name = "S", requires = "simulate")]
    pub(crate) seed: Option<u64>,
}

impl Scale {
    /// Returns the first given option that needs the search for large state spaces. `--spill` is the last.
    pub(crate) fn option(&self) -> Option<&'static str> {
        let given = [
            ("--resume", self.resume.is_some()),
            ("--checkpoint", self.checkpoint.is_some()),
            ("--hosts", self.hosts.is_some()),
            ("--processes", self.local_processes() > 1),
            ("--spill", self.spill.is_some()),
        ];
        given.into_iter().find_map(|(option, is_given)| is_given.then_some(option))
    }

    /// Returns the number of processes that share this machine.
    pub(crate) fn local_processes(&self) -> usize {
        self.processes.map_or(1, usize::from)
    }
}
