//! A run and its file: a header, then the lines that the suites printed. The header is optional, so the output of
//! `--format json` is a saved run too.

use crate::launch;
use anyhow::{Context, Result, ensure};
use proofmark_bench_runner::{Json, Measurement, Skipped};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;
use sysinfo::{CpuRefreshKind, MemoryRefreshKind, RefreshKind, System};

#[derive(Default)]
pub struct Run {
    pub path: PathBuf,
    pub header: Option<Header>,
    pub measurements: Vec<Measurement>,
    pub skipped: Vec<Skipped>,
}

/// The circumstances of a run.
#[derive(Clone, Serialize, Deserialize)]
pub struct Header {
    version: u64,
    pub started: String,
    pub commit: String,
    pub machine: Option<String>,
}

#[derive(Serialize)]
#[serde(untagged)]
pub enum Line {
    Header(Header),
    Measurement(Measurement),
    Skipped(Skipped),
}

/// The context of an error in writing this output. Such an error is no mistake in the options.
#[derive(Debug)]
pub struct Unwritten(pub PathBuf);

impl std::fmt::Display for Unwritten {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "cannot write {}", self.0.display())
    }
}

impl Line {
    pub fn parse(text: &str) -> Result<Self> {
        let line: Json = serde_json::from_str(text).context("not JSON")?;
        if let Some(version) = line.get("version") {
            ensure!(*version == VERSION, "the format has version {version}, but this program reads {VERSION}");
            return Ok(Self::Header(serde_json::from_value(line)?));
        }
        if line.get("skipped").is_some() {
            return Ok(Self::Skipped(serde_json::from_value(line)?));
        }
        let mut measurement: Measurement = serde_json::from_value(line)?;
        let Measurement { median, low, high, .. } = measurement;
        ensure!(0.0 <= low && low <= median && median <= high, "expected 0 <= low <= median <= high");
        // Older runs have the note in the subject.
        if let Some(at) = measurement.subject.find(", stopped") {
            measurement.stopped = Some(measurement.subject.split_off(at)[", ".len()..].to_owned());
        }
        Ok(Self::Measurement(measurement))
    }
}

impl Run {
    pub fn read(path: &Path) -> Result<Self> {
        let cannot_read = || format!("cannot read {}", path.display());
        let text =
            proofmark_input::text::decode(&fs::read(path).with_context(cannot_read)?).with_context(cannot_read)?;
        let mut run = Self { path: path.to_owned(), ..Self::default() };
        let lines = (1..).zip(text.lines());
        for (number, line) in lines.filter(|(_, line)| !line.trim().is_empty()) {
            run.add(Line::parse(line).with_context(|| format!("{}, line {number}", path.display()))?);
        }
        ensure!(!run.measurements.is_empty(), "{} has no measurements", path.display());
        Ok(run)
    }

    pub fn machine(&self) -> Option<&str> {
        self.header.as_ref()?.machine.as_deref()
    }

    fn add(&mut self, line: Line) {
        match line {
            Line::Header(header) => self.header = Some(header),
            Line::Measurement(measurement) => self.measurements.push(measurement),
            Line::Skipped(skipped) => self.skipped.push(skipped),
        }
    }
}

/// A run in progress. From its first measurement on, each line is saved at once.
pub struct Recording {
    pub run: Run,
    file: Option<File>,
    unsaved: String,
}

impl Recording {
    /// Starts a run whose file is named by the time, so that names sort by age.
    pub fn start(directory: &Path) -> Self {
        let now = SystemTime::now();
        let name = humantime::format_rfc3339_millis(now).to_string().replace(':', "-");
        let started = humantime::format_rfc3339_seconds(now).to_string();
        let header = Header { version: VERSION, started, commit: commit(), machine: machine() };
        let unsaved = encode(&header);
        let run = Run { path: directory.join(format!("{name}.{EXTENSION}")), header: Some(header), ..Run::default() };
        Self { run, file: None, unsaved }
    }

    pub fn add(&mut self, line: Line) -> Result<()> {
        if let Line::Skipped(Skipped { bench, skipped }) = &line {
            eprintln!("Not measured in {bench}: {skipped}");
        }
        self.unsaved.push_str(&encode(&line));
        self.run.add(line);
        if self.run.measurements.is_empty() {
            return Ok(());
        }
        self.save().with_context(|| Unwritten(self.run.path.clone()))
    }

    fn save(&mut self) -> std::io::Result<()> {
        let file = match &mut self.file {
            Some(file) => file,
            None => self.file.insert(File::create_new(&self.run.path)?),
        };
        file.write_all(std::mem::take(&mut self.unsaved).as_bytes())
    }
}

fn encode(line: &impl Serialize) -> String {
    serde_json::to_string(line).expect("all keys are strings") + "\n"
}

fn commit() -> String {
    let git = Command::new("git").args(["describe", "--always", "--dirty"]).current_dir(launch::workspace()).output();
    let output = git.ok().filter(|output| output.status.success());
    output.map_or_else(|| "unknown".to_owned(), |output| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn machine() -> Option<String> {
    let parts = RefreshKind::nothing().with_cpu(CpuRefreshKind::nothing());
    let system = System::new_with_specifics(parts.with_memory(MemoryRefreshKind::nothing().with_ram())).ok()?;
    let processor = system.cpus().first().map_or("unknown processor", |cpu| cpu.brand().trim());
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let memory = system.total_memory().div_ceil(1 << 30);
    Some(format!("{processor}, {threads} threads, {memory} GiB, {}", std::env::consts::OS))
}

pub const EXTENSION: &str = "jsonl";
const VERSION: u64 = 1;
