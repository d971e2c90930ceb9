//! The options that several suites have. A suite flattens those that it uses, and changes defaults with `mut_arg`.

use anyhow::{Context, Result};
use clap::error::ErrorKind;
use clap::{Args, ValueEnum};
use std::num::{NonZeroU32, NonZeroUsize};
use std::path::PathBuf;
use std::time::Duration;
use tempfile::TempDir;

/// The number of runs.
#[derive(Args, Clone, Copy)]
pub struct Runs {
    /// Number of runs of each case
    #[arg(long, value_name = "N", default_value = "3")]
    pub runs: NonZeroUsize,
}

/// The number and the length of runs.
#[derive(Args, Clone, Copy)]
pub struct TimedRuns {
    #[command(flatten)]
    pub runs: Runs,
    /// Length of a run
    #[arg(long, value_name = "N", default_value = "2000")]
    milliseconds: NonZeroU32,
}

/// The chosen parts of a suite.
#[derive(Args)]
pub struct Parts {
    /// Parts to run, or the beginnings of their names (default: all)
    #[arg(value_name = "NAME")]
    names: Vec<String>,
}

/// The place for temporary files.
#[derive(Args)]
pub struct Scratch {
    // The system's temporary directory is no default, because it may be in memory.
    /// Directory on the disk to measure
    #[arg(long, value_name = "DIR", default_value = ".")]
    pub directory: PathBuf,
}

impl Runs {
    /// Returns the number, which is at least 1.
    pub fn get(self) -> usize {
        self.runs.get()
    }

    /// Measures the subjects in turn, so that a change in the machine's load affects them alike. Returns the results of
    /// each subject.
    ///
    /// # Errors
    /// The first error of `measure`.
    pub fn alternate<S, T>(self, subjects: &[S], mut measure: impl FnMut(&S) -> Result<T>) -> Result<Vec<Vec<T>>> {
        let mut results: Vec<_> = subjects.iter().map(|_| Vec::new()).collect();
        for _ in 0..self.get() {
            for (subject, results) in subjects.iter().zip(&mut results) {
                results.push(measure(subject)?);
            }
        }
        Ok(results)
    }

    /// Returns the [`chosen`] contenders of all runs in order. Each run starts with the next one.
    pub fn turns<C: ValueEnum + Copy + PartialEq>(self, only: &[C]) -> Vec<C> {
        let chosen = chosen(only);
        (0..self.get()).flat_map(|run| chosen.iter().cycle().skip(run).take(chosen.len())).copied().collect()
    }
}

impl TimedRuns {
    /// Returns the length of a run.
    pub fn duration(self) -> Duration {
        Duration::from_millis(self.milliseconds.get().into())
    }
}

impl Parts {
    /// Returns the chosen ones of all parts. If there is none, this exits as for any wrong option.
    pub fn choose<'a, T>(&self, all: &'a [T], name: impl Fn(&T) -> String) -> Vec<&'a T> {
        let is_chosen = |name: &str| self.names.is_empty() || self.names.iter().any(|start| name.starts_with(start));
        let chosen: Vec<_> = all.iter().filter(|part| is_chosen(&name(part))).collect();
        if chosen.is_empty() {
            let known: Vec<_> = all.iter().map(name).collect();
            let message = format!("no part is named {}; there are {}\n", self.names.join(", "), known.join(", "));
            clap::Error::raw(ErrorKind::InvalidValue, message).exit();
        }
        chosen
    }
}

impl Scratch {
    /// Creates the directory of one run, with an absolute path. Dropping it deletes its files.
    ///
    /// # Errors
    /// If the directory cannot be created.
    pub fn create(&self) -> Result<TempDir> {
        TempDir::with_prefix_in("proofmark-bench-", &self.directory).context("--directory must be a writable directory")
    }
}

/// Returns the values in `only` in the order of their declaration, or all values if it is empty.
pub fn chosen<V: ValueEnum + Copy + PartialEq>(only: &[V]) -> Vec<V> {
    V::value_variants().iter().copied().filter(|value| only.is_empty() || only.contains(value)).collect()
}

/// Returns the name of a value on the command line and in the output.
pub fn name(value: &impl ValueEnum) -> String {
    value.to_possible_value().map_or_default(|value| value.get_name().to_owned())
}
