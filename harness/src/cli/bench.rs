//! `bench`: starts the benchmark runner of a checkout, `benches/runner`, and passes on its output.

use super::session::Session;
use super::{CommandResult, Failure, exit, interrupt};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

pub(super) fn run(session: &mut Session<'_>, names: &[String]) -> CommandResult {
    session.refuse_outputs("bench")?;
    let manifest = manifest()?;
    let mut child = start(session, &manifest, names)?;
    listen(session, &mut child);
    let ended = child.wait().map_err(|cause| Failure::Internal(format!("the benchmarks were lost: {cause}")))?;
    if interrupt::requested() {
        return Ok(exit::INTERRUPTED);
    }
    match ended.code().and_then(|code| u8::try_from(code).ok()) {
        // The runner has explained these: a wrong argument, nothing measured, and a regression.
        Some(code @ (exit::OK | exit::USAGE | exit::INCOMPLETE | exit::OTHER_COUNTS)) => Ok(code),
        _ => Err(Failure::Internal(format!("the benchmarks failed ({ended}); see their messages above"))),
    }
}

/// The manifest of the benchmarks, from the current directory upwards.
fn manifest() -> Result<PathBuf, Failure> {
    let here = std::env::current_dir().map_err(|cause| Failure::Usage(format!("no current directory: {cause}")))?;
    let found =
        here.ancestors().map(|directory| directory.join("benches").join("Cargo.toml")).find(|path| path.is_file());
    found.ok_or_else(|| {
        Failure::Usage(format!(
            "`bench` runs the benchmarks of a checkout, and {} is in none: there is no benches/Cargo.toml there or above",
            here.display()
        ))
    })
}

fn start(session: &Session<'_>, manifest: &Path, names: &[String]) -> Result<Child, Failure> {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = Command::new(cargo);
    command.args(["run", "-p", "proofmark-bench-runner", "--manifest-path"]).arg(manifest);
    let quiet = session.global.quiet.then_some("--quiet");
    command.args(quiet).arg("--").args(quiet).args(session.json().then_some("--json")).args(names);
    // A group of their own, so that they can be stopped with all that they have started.
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()
        .map_err(|cause| Failure::Usage(format!("`bench` needs cargo, and it does not start: {cause}")))
}

/// Prints the benchmarks' output until they end. Ctrl-C ends them.
fn listen(session: &mut Session<'_>, child: &mut Child) {
    let (send, lines) = mpsc::channel();
    if let Some(stdout) = child.stdout.take() {
        std::thread::spawn(move || {
            let lines = BufReader::new(stdout).lines().map_while(Result::ok);
            lines.map(|line| send.send(line)).take_while(Result::is_ok).for_each(drop);
        });
    } else {
        drop(send);
    }
    loop {
        // Again each time, for a process may have started too late for the last signal.
        if interrupt::requested() {
            stop(child);
        }
        match lines.recv_timeout(ATTENTION) {
            Ok(line) => session.out.line(line),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
    }
}

/// Ends the benchmarks and the processes that they have started. That they have ended already is no failure. The signal
/// is SIGTERM, since processes in the background of a shell ignore SIGINT.
#[cfg(unix)]
fn stop(child: &mut Child) {
    use rustix::process::{Pid, Signal, kill_process_group};
    let _ = kill_process_group(Pid::from_child(child), Signal::TERM);
}

/// Ends the benchmarks; the console has already signalled their child processes.
#[cfg(not(unix))]
fn stop(child: &mut Child) {
    let _ = child.kill();
}

/// Maximum time until Ctrl-C is noticed.
const ATTENTION: Duration = Duration::from_millis(50);
