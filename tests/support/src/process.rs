//! Programs in the background, such as the store's nodes, and waiting for them.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};
use std::{io, iter, thread};

/// A program in the background. Dropping it kills it, and prints the end of its output if the test has failed.
pub struct Process {
    child: Child,
    command_line: String,
    log: PathBuf,
}

impl Process {
    /// Starts a command in a directory, which also receives its output.
    ///
    /// # Panics
    ///
    /// Panics if the command does not start.
    pub fn start(command: &mut Command, directory: &Path) -> Self {
        Self::spawn(command.current_dir(directory), directory).unwrap_or_else(|error| panic!("{command:?}: {error}"))
    }

    /// Starts a command without input. Its standard output and standard error go to one new file in `log_directory`.
    ///
    /// # Errors
    ///
    /// Fails if the file cannot be created or the command does not start.
    pub fn spawn(command: &mut Command, log_directory: &Path) -> io::Result<Self> {
        static STARTED: AtomicU64 = AtomicU64::new(0);
        let log = log_directory.join(format!("{}.out", STARTED.fetch_add(1, Relaxed)));
        let file = File::create(&log)?;
        let child = command.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file).spawn()?;
        let words = iter::once(command.get_program()).chain(command.get_args());
        let command_line = words.map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ");
        Ok(Self { child, command_line, log })
    }

    /// Returns the ID of the process.
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Returns all output so far.
    pub fn output(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.log).unwrap_or_default()).into_owned()
    }

    /// Returns the last lines of the output.
    pub fn tail(&self, lines: usize) -> String {
        let output = self.output();
        output.split_inclusive('\n').skip(output.lines().count().saturating_sub(lines)).collect()
    }

    /// Returns the exit status, if the program has ended.
    ///
    /// # Panics
    ///
    /// Panics if something else has already waited for the process.
    pub fn status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().expect("the process is a child of this one")
    }

    /// Waits until the program ends.
    pub fn wait(&mut self) -> ExitStatus {
        wait_for(&format!("the end of `{}`", self.command_line), || self.status())
    }

    /// Waits until the program ends, and returns its output.
    ///
    /// # Panics
    ///
    /// Panics if the program fails.
    pub fn finish(mut self) -> String {
        assert!(self.wait().success(), "`{}` has failed", self.command_line);
        self.output()
    }

    /// Kills the program, and waits until it has ended.
    pub fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
        if thread::panicking() {
            eprintln!("== {}\n{}", self.command_line, self.tail(30));
        }
    }
}

/// Repeats an attempt until it has a result.
///
/// # Panics
///
/// Panics after [`PATIENCE`], with a message that names `what`.
#[track_caller]
pub fn wait_for<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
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

/// Waits for a condition, like [`wait_for`].
#[track_caller]
pub fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    wait_for(what, || holds().then_some(()));
}

/// Time after which a wait counts as a hang.
pub const PATIENCE: Duration = Duration::from_mins(2);
