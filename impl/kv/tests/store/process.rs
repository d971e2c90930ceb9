//! The program, as users run it.

use crate::cluster::{address, in_time, ports, wait_for};
use rustix::process::{Pid, Signal, kill_process};
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tempfile::TempDir;
use tokio::process::Command;

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_proofmark-kv");

/// A working directory, with endpoints in the environment.
pub(crate) struct Shell {
    pub(crate) directory: TempDir,
    endpoints: String,
}

/// A command in the background, which is killed when it is dropped. Waiting for it does not block the test's runtime.
pub(crate) struct Process(proofmark_test_support::Process);

impl Shell {
    pub(crate) fn new(endpoints: &[String]) -> Self {
        Self { directory: TempDir::new().unwrap(), endpoints: endpoints.join(",") }
    }

    /// Returns a shell whose endpoint is a free address, and that address.
    pub(crate) fn with_address() -> (Self, String) {
        let at = address();
        (Self::new(std::slice::from_ref(&at)), at)
    }

    /// Returns such a shell, and the command that runs a cluster of one node at its endpoint.
    pub(crate) fn with_node() -> (Self, String) {
        let (shell, at) = Self::with_address();
        (shell, format!("serve --id 1 --peers 1={at} --election-timeout 100ms"))
    }

    /// Returns a shell for a cluster of `serve --cluster`, and the first of its three ports.
    pub(crate) fn with_ports() -> (Self, u16) {
        let port = ports();
        (Self::new(&[format!("127.0.0.1:{port}")]), port)
    }

    pub(crate) fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Starts a command. If that is a node, its directory is prepared first.
    pub(crate) fn start(&self, line: &str) -> Process {
        self.prepare(line);
        self.start_with(Command::new(PROGRAM), line)
    }

    /// Runs the command of a node with `--init`. At a restart, that is refused and changes nothing.
    pub(crate) fn prepare(&self, line: &str) {
        if line.starts_with("serve ") && line.contains("--id ") && !line.contains("--init") {
            let mut command = std::process::Command::new(PROGRAM);
            command.args(shlex::split(line).unwrap()).arg("--init").current_dir(self.directory.path());
            eprint!("{}", String::from_utf8_lossy(&command.output().unwrap().stderr));
        }
    }

    /// Prepares a new member with the first command that `kv member add` has printed, and returns the second one.
    pub(crate) async fn join<'a>(&self, added: &'a str) -> &'a str {
        self.run(suggested(added.lines().nth(1).unwrap()), 0).await;
        suggested(added)
    }

    /// Prepares the program with default actions for all signals. Tests in the background of a shell ignore some.
    pub(crate) fn with_default_signals() -> Command {
        let mut env = Command::new("env");
        env.args(cfg!(target_os = "linux").then_some("--default-signal")).arg(PROGRAM);
        env
    }

    /// Starts a command with a hard limit on its open files.
    pub(crate) fn start_with_files(&self, limit: u32, line: &str) -> Process {
        self.prepare(line);
        self.start_after(&format!("ulimit -n {limit}"), line)
    }

    /// Starts a command in the place of a shell that has run a script.
    pub(crate) fn start_after(&self, script: &str, line: &str) -> Process {
        let mut command = Command::new("sh");
        command.args(["-c", &format!(r#"{script} && exec "$0" "$@""#), PROGRAM]);
        self.start_with(command, line)
    }

    /// Runs a command whose standard output is a closed pipe, and returns its exit code and standard error.
    pub(crate) async fn run_into_closed_pipe(&self, line: &str) -> (Option<i32>, String) {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let mut command = Command::new(PROGRAM);
        command.args(shlex::split(line).unwrap()).env("PROOFMARK_ENDPOINTS", &self.endpoints);
        let child = command.stdout(writer).stderr(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
        let output = child.wait_with_output().await.unwrap();
        (output.status.code(), String::from_utf8(output.stderr).unwrap())
    }

    /// Starts a command that has been prepared, with further arguments. The default lease of `lock` is an hour.
    pub(crate) fn start_with(&self, mut command: Command, line: &str) -> Process {
        let line = with_default(line, &["lock"], "--lease", "1h");
        #[cfg(not(target_os = "linux"))]
        let line = with_default(&line, &["lock"], "--allow-escapes", "");
        command.args(shlex::split(&line).unwrap()).env("PROOFMARK_ENDPOINTS", &self.endpoints);
        Process(proofmark_test_support::Process::start(command.as_std_mut(), self.directory.path()))
    }

    /// Runs a command, and returns whether it has this exit code and has printed this text.
    pub(crate) async fn ends_with(&self, line: &str, code: i32, text: &str) -> bool {
        let mut process = self.start(line);
        process.exit().await == Some(code) && process.output().contains(text)
    }

    /// Runs a command, checks its exit code, and returns its output. A client that is to succeed gets a long timeout.
    pub(crate) async fn run(&self, line: &str, code: i32) -> String {
        let line = if code == 0 { with_default(line, &["kv", "lock"], "--timeout", "40s") } else { line.to_owned() };
        let mut process = self.start_with(Command::new(PROGRAM), &line);
        assert_eq!(process.exit().await, Some(code), "{line}: {}", process.output());
        process.output()
    }

    pub(crate) async fn healthy(&self) {
        wait_for(async || self.start("kv status").exit().await.filter(|code| *code == 0)).await;
    }

    pub(crate) async fn kv(&self, line: &str) -> String {
        self.run(&format!("kv {line}"), 0).await
    }
}

impl Process {
    pub(crate) fn id(&self) -> i32 {
        self.0.id().cast_signed()
    }

    pub(crate) fn output(&self) -> String {
        self.0.output()
    }

    /// Waits for a text in the output, and returns all of that.
    pub(crate) async fn prints(&self, text: &str) -> String {
        wait_for(async || Some(self.output()).filter(|output| output.contains(text))).await
    }

    /// Waits for the end, checks the exit code, and returns the output.
    pub(crate) async fn finish(&mut self, code: i32) -> String {
        assert_eq!(self.exit().await, Some(code), "{}", self.output());
        self.output()
    }

    pub(crate) async fn exit(&mut self) -> Option<i32> {
        self.status().await.code()
    }

    pub(crate) async fn status(&mut self) -> ExitStatus {
        in_time(async {
            loop {
                if let Some(status) = self.0.status() {
                    return status;
                }
                tokio::time::sleep(Duration::from_millis(2)).await;
            }
        })
        .await
    }

    pub(crate) async fn stop(&mut self, signal: Signal) -> Option<i32> {
        send(self.id(), signal);
        self.exit().await
    }
}

/// Adds an option to a line that runs one of these commands, unless the line has it.
fn with_default(line: &str, commands: &[&str], option: &str, value: &str) -> String {
    match line.split_once(' ') {
        Some((command, rest)) if commands.contains(&command) && !rest.contains(option) => {
            format!("{command} {option} {value} {rest}")
        }
        _ => line.to_owned(),
    }
}

pub(crate) async fn kill_all(processes: &mut [Process]) {
    for process in processes {
        process.stop(Signal::KILL).await;
    }
}

pub(crate) fn send(process: i32, signal: Signal) {
    kill_process(Pid::from_raw(process).unwrap(), signal).unwrap();
}

/// Returns the arguments of the last `serve` command that an output suggests.
pub(crate) fn suggested(output: &str) -> &str {
    output[output.rfind("serve --id").unwrap()..].trim_end()
}
