//! The command line. `harness/src/cli/bench.rs` repeats these options, so that they need no `--`.

use clap::{Parser, value_parser};
use std::path::PathBuf;

/// Run benchmark suites, draw their results, and compare them with a saved run
#[derive(Parser)]
#[command(bin_name = "proofmark bench --")]
#[expect(clippy::struct_excessive_bools, reason = "they are flags")]
pub struct Options {
    /// Suites to run, or the beginnings of their names (default: all)
    #[arg(value_name = "NAME")]
    pub names: Vec<String>,
    /// List the suites
    #[arg(long)]
    pub list: bool,
    /// Compare with this saved run, and exit with 32 on a regression (default: the latest run, without failing)
    #[arg(long, value_name = "FILE")]
    pub baseline: Option<PathBuf>,
    /// Show this saved run instead of measuring
    #[arg(long, value_name = "FILE", conflicts_with_all = ["names", "own"])]
    pub from: Option<PathBuf>,
    /// Directory for the saved run and its page (default: benches/target/runs)
    #[arg(long, value_name = "DIR")]
    pub output: Option<PathBuf>,
    /// Number of runs of each measurement
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=99))]
    runs: Option<u16>,
    /// Length of a run, in suites that run for a fixed time
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    milliseconds: Option<u32>,
    /// Number of participants in two-phase commit
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(2..=12))]
    participants: Option<u16>,
    /// Leave out the small cases of `check` and `lock-table`
    #[arg(long)]
    large: bool,
    /// Draw a chart into this file: rates against threads if their number varies, and otherwise ratios to other tools
    #[arg(long, value_name = "FILE")]
    pub svg: Option<PathBuf>,
    /// Write the results into this file, as Markdown tables
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
    /// Print lines of JSON instead of tables
    #[arg(long, hide = true)]
    pub json: bool,
    /// Do not show cargo's progress
    #[arg(long, hide = true)]
    pub quiet: bool,
    /// Options of one suite's own program; `--help` lists them
    #[arg(last = true, value_name = "OPTION")]
    pub own: Vec<String>,
}

impl Options {
    /// Returns the given options that are meant for suites, each with its value if it has one.
    pub fn shared(&self) -> Vec<(&'static str, Option<String>)> {
        let valued = [
            ("--runs", self.runs.map(|runs| runs.to_string())),
            ("--milliseconds", self.milliseconds.map(|length| length.to_string())),
            ("--participants", self.participants.map(|count| count.to_string())),
        ];
        let given = valued.into_iter().filter(|(_, value)| value.is_some());
        given.chain(self.large.then_some(("--large", None))).collect()
    }

    /// Returns whether `flag` is among the options of the suite's own program.
    pub fn has_own(&self, flag: &str) -> bool {
        self.own.iter().any(|option| option.split('=').next() == Some(flag))
    }
}
