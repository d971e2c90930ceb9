//! Runs the proofmark program and reads its JSON result.

use crate::child;
use crate::measurement::{Counts, Measurement, Outcome};
use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The bound without crashes and without liveness properties.
const BOUND: &str = "textbook";

/// The place where the search keeps its states.
#[derive(Clone, Copy)]
pub enum Mode {
    InMemory,
    Spill { memory_bytes: u64 },
    Checkpoint { memory_bytes: u64 },
    TwoProcesses,
}

/// Returns the absolute path of `program`, or of this checkout's release build.
pub fn find(program: Option<&Path>) -> Result<PathBuf> {
    let checkout = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this package is in benches/");
    let path = program.map_or_else(|| checkout.join("target/release/proofmark"), Path::to_owned);
    ensure!(path.is_file(), "no program at {}: run `cargo build --release`, or pass --program", path.display());
    Ok(std::path::absolute(path)?)
}

/// Checks the model in `directory`. Fails if the search is incomplete.
pub fn measure(program: &Path, participants: u32, mode: Mode, directory: &Path) -> Result<Outcome> {
    let mut command = Command::new(program);
    command.args(["check", "two-phase-commit", "--bound", BOUND, "--format", "json", "--quiet"]);
    command.args(["--set", &format!("participants={participants}")]);
    let on_disk = |command: &mut Command, option: &str, memory_bytes: u64| {
        command.args(["--memory", &format!("{memory_bytes}B"), option]).arg(directory.join("states"));
    };
    match mode {
        Mode::InMemory => _ = command.args(["--fingerprint", "64"]),
        Mode::Spill { memory_bytes } => on_disk(&mut command, "--spill", memory_bytes),
        Mode::Checkpoint { memory_bytes } => on_disk(&mut command, "--checkpoint", memory_bytes),
        Mode::TwoProcesses => _ = command.args(["--processes", "2"]),
    }
    let run = child::run(&mut command, directory, None)?;
    let (_, line) = run.lines.last().context("proofmark printed no result")?;
    let report: Report = serde_json::from_str(line).with_context(|| format!("cannot read the result {line}"))?;
    ensure!(report.complete, "the search stopped after {} distinct states", report.counts.distinct);
    let in_memory = Resources { peak_memory_bytes: report.peak_memory_bytes, peak_disk_bytes: 0, network_bytes: 0 };
    let resources = report.resources.unwrap_or(in_memory);
    Ok(Outcome::Finished(Measurement {
        counts: report.counts,
        elapsed: run.elapsed,
        memory_bytes: resources.peak_memory_bytes,
        disk_bytes: resources.peak_disk_bytes,
        network_bytes: resources.network_bytes,
    }))
}

/// The fields that are needed from the output of `check --format json`.
#[derive(Deserialize)]
struct Report {
    #[serde(flatten)]
    counts: Counts,
    complete: bool,
    peak_memory_bytes: u64,
    /// Present if the search uses the disk or several processes.
    resources: Option<Resources>,
}

/// Sums over all processes.
#[derive(Deserialize)]
#[expect(clippy::struct_field_names, reason = "the names are those of the JSON output")]
struct Resources {
    peak_memory_bytes: u64,
    peak_disk_bytes: u64,
    network_bytes: u64,
}
