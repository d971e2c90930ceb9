//! Runs the command line in a child process, since it installs handlers for the whole process and writes into its
//! working directory. The child is the current test again, which calls [`command`] first.

use proofmark_harness::cli;
use proofmark_harness::registry::Registry;
use std::path::Path;
use std::process::{self, Command, ExitCode};
use std::{env, thread};

/// In a child, returns the version of the program and the command that its parent has asked for.
pub(crate) fn command() -> Option<(String, String)> {
    env::var(VERSION).ok().zip(env::var(COMMAND).ok())
}

/// Runs a command, and ends the process with its exit code.
pub(crate) fn serve(registry: Registry, command: &str) -> ! {
    // This ends the line that libtest may have begun.
    println!();
    let arguments: Vec<_> = ["program"].into_iter().chain(command.split(' ')).collect();
    let code = cli::main_with_arguments(registry, &arguments);
    process::exit((0..=u8::MAX).find(|number| ExitCode::from(*number) == code).unwrap().into())
}

/// Starts a child for a command that must end with this code, and returns both its outputs.
#[track_caller]
pub(crate) fn run(directory: &Path, version: &str, command: &str, code: i32) -> String {
    let output = Command::new(env::current_exe().unwrap())
        .args([thread::current().name().unwrap(), "--exact", "--nocapture"])
        .envs([(VERSION, version), (COMMAND, command), ("GITHUB_STEP_SUMMARY", "summary.md"), ("NO_COLOR", "1")])
        .current_dir(directory)
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(code), "{command}: {text}");
    text
}

const VERSION: &str = "CHILD_VERSION";
const COMMAND: &str = "CHILD_COMMAND";
