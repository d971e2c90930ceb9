//! Programs, their ports, and waiting for them.

use proofmark_test_support::{report_missing, reserve_ports};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};
use std::{env, thread};

/// A program in the background. Dropping it kills it, and prints the end of its output if the test has failed.
pub(crate) struct Process {
    child: Child,
    name: String,
    log: PathBuf,
}

impl Process {
    /// Starts a command in a directory, which also receives its output.
    pub(crate) fn start(command: &mut Command, directory: &Path) -> Self {
        let log = directory.join(format!("{}.out", fastrand::u64(..)));
        let file = File::create(&log).unwrap();
        command.current_dir(directory).stdin(Stdio::null()).stdout(file.try_clone().unwrap()).stderr(file);
        let words = std::iter::once(command.get_program()).chain(command.get_args());
        let name = words.map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ");
        Self { child: command.spawn().unwrap(), name, log }
    }

    pub(crate) fn output(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.log).unwrap_or_default()).into_owned()
    }

    pub(crate) fn wait(&mut self) -> ExitStatus {
        wait_for(&format!("the end of `{}`", self.name), || self.child.try_wait().unwrap())
    }

    /// Requires that the program succeeds, and returns its output.
    pub(crate) fn finish(mut self) -> String {
        assert!(self.wait().success(), "`{}` has failed", self.name);
        self.output()
    }

    pub(crate) fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
        if thread::panicking() {
            let output = self.output();
            let lines: Vec<_> = output.lines().collect();
            eprintln!("== {}\n{}", self.name, lines[lines.len().saturating_sub(30)..].join("\n"));
        }
    }
}

/// Prepares a program without the user's settings, such as a proxy or the directory of another cluster.
pub(crate) fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    command.env_clear().env("PATH", env::var_os("PATH").unwrap());
    command
}

/// Returns whether a command succeeds. If not, it reports that the program is missing, and fails in CI.
pub(crate) fn is_installed(name: &str, check: &[&str]) -> bool {
    let works = command(check[0]).args(&check[1..]).output().is_ok_and(|output| output.status.success());
    if !works {
        report_missing(name);
    }
    works
}

/// Returns a free port.
pub(crate) fn port() -> u16 {
    reserve_ports(1)
}

#[track_caller]
pub(crate) fn wait_for<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(found) = attempt() {
            return found;
        }
        assert!(start.elapsed() < PATIENCE, "waited in vain for {what}");
        // A long wait must not take the processor from what it waits for.
        thread::sleep((start.elapsed() / 4).clamp(Duration::from_millis(2), Duration::from_secs(1)));
    }
}

#[track_caller]
pub(crate) fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    wait_for(what, || holds().then_some(()));
}

pub(crate) const PATIENCE: Duration = Duration::from_mins(2);
