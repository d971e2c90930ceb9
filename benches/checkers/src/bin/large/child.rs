//! Runs a child process, samples its memory and disk use, and stops it at a limit or on a signal.

use crate::measurement::{Counts, Limit, Measurement, Outcome};
use anyhow::{Context, Result, ensure};
use procfs::process::Process;
use procfs::{Current, Meminfo};
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread;
use std::time::{Duration, Instant};
use walkdir::WalkDir;

/// Time between samples of memory. It is also the resolution of measured times.
const MEMORY_INTERVAL: Duration = Duration::from_millis(20);
/// Time between samples of disk use.
const DISK_INTERVAL: Duration = Duration::from_secs(1);
/// A peer is stopped when less than this share of the machine's memory is available.
const RESERVE_PERCENT: u64 = 10;
/// Number of output lines in an error message.
const ERROR_LINES: usize = 20;

static INTERRUPTED: AtomicBool = AtomicBool::new(false);

/// A child process that has succeeded or was stopped.
#[derive(Default)]
pub struct Run {
    /// Lines of standard output, each with the time of its arrival.
    pub lines: Vec<(Duration, String)>,
    pub elapsed: Duration,
    stopped: Option<Limit>,
    memory_bytes: u64,
    disk_bytes: u64,
}

impl Run {
    /// Returns a peer's outcome from the last line of its output that `parse` accepts.
    pub fn outcome(&self, parse: impl Fn(&str) -> Option<Counts>) -> Result<Outcome> {
        let last = self.lines.iter().rev().find_map(|(arrival, line)| {
            Some(Measurement {
                counts: parse(line)?,
                elapsed: if self.stopped.is_some() { *arrival } else { self.elapsed },
                memory_bytes: self.memory_bytes,
                disk_bytes: self.disk_bytes,
                network_bytes: 0,
            })
        });
        match self.stopped {
            Some(limit) => Ok(Outcome::Stopped(limit, last)),
            None => last.map(Outcome::Finished).context("the output has no numbers of states"),
        }
    }
}

/// Catches SIGINT, SIGTERM and SIGHUP from now on, so that the child is stopped and its files are deleted.
pub fn catch_signals() -> Result<()> {
    ctrlc::set_handler(|| INTERRUPTED.store(true, Relaxed)).context("cannot catch signals")
}

/// Fails if a signal has arrived.
pub fn check_signals() -> Result<()> {
    ensure!(!INTERRUPTED.load(Relaxed), "interrupted");
    Ok(())
}

/// Runs `command` in `directory`, and fails if it does. With `peer_limit`, it is stopped after that time or when the
/// machine runs short of memory.
pub fn run(command: &mut Command, directory: &Path, peer_limit: Option<Duration>) -> Result<Run> {
    let start = Instant::now();
    let spawned = command.current_dir(directory).stdin(Stdio::null()).stdout(Stdio::piped()).spawn();
    let mut child = spawned.with_context(|| format!("cannot start {}", command.get_program().display()))?;
    let output = BufReader::new(child.stdout.take().expect("standard output is piped"));
    let reader = thread::spawn(move || output.lines().map_while(Result::ok).map(|l| (start.elapsed(), l)).collect());

    let run = watch(&mut child, start, directory, peer_limit);
    // This has no effect on a child that has exited.
    child.kill()?;
    let status = child.wait()?;
    let run = run?;
    let lines: Vec<_> = reader.join().expect("the reader does not panic");

    let tail: Vec<_> = lines[lines.len().saturating_sub(ERROR_LINES)..].iter().map(|(_, line)| line.as_str()).collect();
    ensure!(status.success() || run.stopped.is_some(), "`{command:?}` failed ({status})\n{}", tail.join("\n"));
    Ok(Run { lines, ..run })
}

/// Samples the child until it exits or reaches a limit.
fn watch(child: &mut Child, start: Instant, directory: &Path, peer_limit: Option<Duration>) -> Result<Run> {
    let process = Process::new(child.id().try_into()?)?;
    let mut run = Run::default();
    let mut next_disk_sample = DISK_INTERVAL;
    while run.stopped.is_none() && child.try_wait()?.is_none() {
        check_signals()?;
        if let Some(time_limit) = peer_limit {
            // A process that is exiting has no such value.
            let peak_kib = process.status().ok().and_then(|status| status.vmhwm).unwrap_or(0);
            run.memory_bytes = run.memory_bytes.max(peak_kib * 1024);
            if start.elapsed() >= next_disk_sample {
                run.disk_bytes = run.disk_bytes.max(size_of_files(directory));
                next_disk_sample += DISK_INTERVAL;
            }
            if start.elapsed() >= time_limit {
                run.stopped = Some(Limit::Time);
            } else if is_memory_short()? {
                run.stopped = Some(Limit::Memory);
            }
        }
        thread::sleep(MEMORY_INTERVAL);
    }
    Ok(Run { elapsed: start.elapsed(), ..run })
}

fn is_memory_short() -> Result<bool> {
    let memory = Meminfo::current()?;
    Ok(memory.mem_available.unwrap_or(memory.mem_free) * 100 < memory.mem_total * RESERVE_PERCENT)
}

/// Returns the total size of the files under `directory`. Skips those that the child deletes meanwhile.
fn size_of_files(directory: &Path) -> u64 {
    let entries = WalkDir::new(directory).into_iter().filter_map(|entry| entry.ok()?.metadata().ok());
    entries.filter(walkdir::Metadata::is_file).map(|file| file.len()).sum()
}
