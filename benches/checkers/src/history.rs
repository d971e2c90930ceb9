//! Benchmarks of the checkers of histories. `docs/reference/benchmarks.md` describes the method.

#[cfg(feature = "linearizability")]
mod linearizability;
#[cfg(feature = "history")]
mod register;
#[cfg(feature = "transactions")]
mod transactions;

use anyhow::Result;
use clap::Parser;

/// Measure our checkers and their peers on the same histories, and compare their verdicts
#[derive(Parser)]
enum Suite {
    /// Client histories of a register, compared with todc-utils and Stateright
    #[cfg(feature = "history")]
    History(register::Options),
    /// Recorded histories of objects, compared with porcupine-rs
    #[cfg(feature = "linearizability")]
    Linearizability {
        /// Cases to run, or the beginnings of their names (default: all)
        names: Vec<String>,
    },
    /// Recorded transactions, compared with adya
    #[cfg(feature = "transactions")]
    Transactions {
        /// Numbers of transactions (default: 100,000, and a million for one case)
        sizes: Vec<usize>,
    },
    /// Check the history on standard input, as a child process of `history`
    #[command(hide = true)]
    #[cfg(feature = "history")]
    Judge { checker: register::Checker },
}

/// Runs the suite that the command line names. There is a program for each allocator.
///
/// # Errors
/// If a child process fails, or the checkers disagree.
pub fn run() -> Result<()> {
    match Suite::parse() {
        #[cfg(feature = "history")]
        Suite::History(options) => register::run(&options)?,
        #[cfg(feature = "linearizability")]
        Suite::Linearizability { names } => linearizability::run(&names),
        #[cfg(feature = "transactions")]
        Suite::Transactions { sizes } => transactions::run(&sizes),
        #[cfg(feature = "history")]
        Suite::Judge { checker } => checker.judge_standard_input()?,
    }
    Ok(())
}
