//! The program behind `proofmark bench`: runs the suites, saves their measurements, writes a page with charts, and
//! compares with a saved run. It depends on no suite, so it builds quickly.

mod compare;
mod groups;
mod launch;
mod options;
mod page;
mod ratios;
mod run;
mod scaling;
mod suites;
mod text;

use anyhow::{Context, Result, ensure};
use clap::Parser;
use compare::Comparison;
use launch::{Failure, Launcher};
use options::Options;
use proofmark_bench_runner::Skipped;
use run::{Line, Recording, Run, Unwritten};
use std::fs;
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use suites::Suite;

fn main() -> ExitCode {
    ExitCode::from(bench(&Options::parse()).unwrap_or_else(|error| {
        eprintln!("error: {error:#}");
        if error.is::<Unwritten>() { FAILED } else { USAGE }
    }))
}

/// Returns the exit code.
fn bench(options: &Options) -> Result<u8> {
    if options.list {
        for Suite { name, about, .. } in suites::SUITES {
            println!("{name:18} {about}");
        }
        return Ok(OK);
    }
    let chosen = suites::choose(options)?;
    // A wrong file must not be noticed only after an hour of measuring.
    let baseline = options.baseline.as_deref().map(Run::read).transpose()?;
    let directory = options.output.clone().unwrap_or_else(|| launch::workspace().join("target").join("runs"));
    fs::create_dir_all(&directory).with_context(|| Unwritten(directory.clone()))?;
    let (run, code) = match &options.from {
        Some(path) => (replay(path, options)?, OK),
        None => measure(&chosen, options, &directory)?,
    };
    if options.has_own("--help") {
        return Ok(code);
    }
    if run.measurements.is_empty() {
        eprintln!("Nothing was measured.");
        return Ok(if code == OK { INCOMPLETE } else { code });
    }
    let baseline = baseline.or_else(|| compare::latest_comparable(&run, &directory));
    let comparison = baseline.as_ref().map(|baseline| Comparison::new(&run, baseline));
    let page = directory.join(run.path.with_extension("html").file_name().unwrap_or_default());
    write(&page, &page::render(&run, comparison.as_ref())?)?;
    eprint!("{}", text::summary(&run, comparison.as_ref()));
    eprintln!("Run:  {}\nPage: {}", run.path.display(), page.display());
    if let Some(path) = &options.markdown {
        write(path, &text::markdown(&run.measurements))?;
    }
    if let Some(path) = &options.svg {
        match scaling::render(&run.measurements).unwrap_or_else(|| ratios::render(&run.measurements)) {
            Ok(image) => write(path, &image)?,
            // An error would hide a failure or a regression.
            Err(error) => eprintln!("warning: {} was not written: {error}", path.display()),
        }
    }
    match comparison {
        Some(comparison) if code == OK && options.baseline.is_some() => {
            ensure!(!comparison.changes.is_empty(), "the baseline has no figure that can be compared with this run");
            Ok(if comparison.regressions().next().is_some() { REGRESSION } else { OK })
        }
        _ => Ok(code),
    }
}

fn write(path: &Path, text: &str) -> Result<()> {
    fs::write(path, text).with_context(|| Unwritten(path.to_owned()))
}

/// Reads a saved run, and prints it like a new one.
fn replay(path: &Path, options: &Options) -> Result<Run> {
    let run = Run::read(path)?;
    if options.json {
        run.measurements.iter().for_each(proofmark_bench_runner::Measurement::print);
    } else {
        print!("{}", text::table(&run.measurements));
    }
    Ok(run)
}

/// Runs the suites in turn. One that fails does not stop the others, but decides the exit code.
fn measure(chosen: &[&Suite], options: &Options, directory: &Path) -> Result<(Run, u8)> {
    // The signal goes to the whole process group, so the suite stops by itself.
    ctrlc::set_handler(|| IS_INTERRUPTED.store(true, Relaxed))?;
    let mut recording = Recording::start(directory);
    let mut code = OK;
    for suite in chosen {
        let first = recording.run.measurements.len();
        eprintln!("== {}: {}", suite.name, suite.about);
        let outcome = Launcher { suite, options }.run(|line| {
            if let (true, Line::Measurement(measurement)) = (options.json, &line) {
                measurement.print();
            }
            recording.add(line)
        });
        if !options.json {
            print!("{}", text::table(&recording.run.measurements[first..]));
        }
        if IS_INTERRUPTED.load(Relaxed) {
            recording.add(Line::Skipped(Skipped::new(suite.name, "the run was interrupted in this suite")))?;
            return Ok((recording.run, INTERRUPTED));
        }
        if let Err(failure @ (Failure::Usage(error) | Failure::Other(error))) = &outcome {
            recording.add(Line::Skipped(Skipped::new(suite.name, &format!("it failed: {error:#}"))))?;
            code = code.max(if matches!(failure, Failure::Usage(_)) { USAGE } else { FAILED });
        }
    }
    Ok((recording.run, code))
}

static IS_INTERRUPTED: AtomicBool = AtomicBool::new(false);

// These are exit codes of `proofmark`, which passes them on.
const OK: u8 = 0;
const USAGE: u8 = 2;
const INCOMPLETE: u8 = 20;
const REGRESSION: u8 = 32;
const FAILED: u8 = 70;
const INTERRUPTED: u8 = 130;
