//! Runs TLC and reads its progress lines.
//!
//! Java keeps its default heap limit, a quarter of the machine's memory. TLC sizes its fingerprint set by that limit,
//! so its peak memory is not the least that it needs.

use crate::child;
use crate::measurement::{Counts, Outcome};
use anyhow::Result;
use std::io::ErrorKind;
use std::path::{self, Path};
use std::process::Command;
use std::time::Duration;
use std::{env, fs};

const SPECIFICATION: &str = include_str!("tlc/TwoPhaseCommit.tla");
const INVARIANTS: &str = "Agreement CommitValidity AbortValidity MessagesMatchDecision";

/// Checks the specification in `directory`, on all cores, without symmetry or checkpoints.
pub fn measure(participants: u32, limit: Duration, directory: &Path) -> Result<Outcome> {
    let Some(jar) = env::var_os("TLA2TOOLS").filter(|jar| Path::new(jar).is_file()) else {
        return Ok(Outcome::Skipped("set TLA2TOOLS to the path of tla2tools.jar"));
    };
    if Command::new("java").arg("-version").output().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
        return Ok(Outcome::Skipped("Java is not installed"));
    }
    fs::write(directory.join("TwoPhaseCommit.tla"), SPECIFICATION)?;
    let configuration = format!("CONSTANT N = {participants}\nINIT Init\nNEXT Next\nINVARIANTS {INVARIANTS}\n");
    fs::write(directory.join("TwoPhaseCommit.cfg"), configuration)?;
    // TLC may send usage statistics, unless this file in the home directory forbids it.
    fs::create_dir(directory.join(".tlaplus"))?;
    fs::write(directory.join(".tlaplus/esc.txt"), "NO_STATISTICS\n")?;

    let mut command = Command::new("java");
    command.args(["user.home", "java.io.tmpdir"].map(|property| format!("-D{property}={}", directory.display())));
    // TLC recommends this collector. Version 1.7 ignores the interval (in seconds) and reports once a minute.
    command.args(["-XX:+UseParallelGC", "-Dtlc2.TLC.progressInterval=1", "-Duser.language=en", "-Duser.country=US"]);
    command.arg("-cp").arg(path::absolute(jar)?);
    command.args(["tlc2.TLC", "-workers", "auto", "-checkpoint", "0", "TwoPhaseCommit"]);
    child::run(&mut command, directory, Some(limit))?.outcome(parse_counts)
}

/// Reads a progress line or the final summary.
fn parse_counts(line: &str) -> Option<Counts> {
    let number_before = |label| line.split_once(label)?.0.rsplit(' ').next()?.replace(',', "").parse().ok();
    Some(Counts { generated: number_before(" states generated")?, distinct: number_before(" distinct states found")? })
}

#[test]
fn progress_lines_and_summaries_are_read() {
    let counts = Some(Counts { generated: 58_146, distinct: 8_832 });
    let progress = "Progress(9) at 2026-01-01 12:00:00: 58,146 states generated (1,000 s/min), \
                    8,832 distinct states found (100 ds/min), 7 states left on queue.";
    assert_eq!(parse_counts(progress), counts);
    assert_eq!(parse_counts("58146 states generated, 8832 distinct states found, 0 states left on queue."), counts);
    assert_eq!(parse_counts("Finished computing initial states: 1 distinct state generated."), None);
}
