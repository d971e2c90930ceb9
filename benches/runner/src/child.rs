//! Measurements in a process of their own, which has its own allocator and its own peak of memory.

use anyhow::{Context, Result, ensure};
use serde::de::DeserializeOwned;
use std::env;
use std::io::Write;
use std::process::{Command, Stdio};

/// The memory allocator of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Allocator {
    /// The allocator of the `proofmark` program.
    Mimalloc,
    /// The default allocator, which the peers use.
    System,
}

impl Allocator {
    /// Returns the suffix of a subject's name. It is empty for the allocator that the subject's users have.
    pub fn suffix(self, is_ours: bool) -> &'static str {
        match self {
            Self::Mimalloc if !is_ours => ", mimalloc",
            Self::System if is_ours => ", system allocator",
            _ => "",
        }
    }
}

/// Prepares another program of this workspace. The suite's row in the runner must name it as a helper.
///
/// # Errors
/// If that program has not been built.
pub fn helper(name: &str) -> Result<Command> {
    let path = env::current_exe()?.with_file_name(name).with_extension(env::consts::EXE_EXTENSION);
    ensure!(path.exists(), "{} is not built; run the suite with `proofmark bench`", path.display());
    Ok(Command::new(path))
}

/// Runs a program on an input, and parses the last line that it prints as JSON.
///
/// # Errors
/// If the program fails or prints something else.
pub fn run<T: DeserializeOwned>(command: &mut Command, input: &[u8]) -> Result<T> {
    let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    let mut child = child.with_context(|| format!("cannot start {command:?}"))?;
    if let Some(mut stdin) = child.stdin.take() {
        // The program reads all input before it writes. If it ends earlier, its exit status is the better error.
        let _ = stdin.write_all(input);
    }
    let output = child.wait_with_output()?;
    ensure!(output.status.success(), "{command:?} failed: {}", output.status);
    let last_line = output.stdout.trim_ascii_end().rsplit(|&byte| byte == b'\n').next().unwrap_or_default();
    serde_json::from_slice(last_line).with_context(|| format!("{command:?} did not print its result"))
}
