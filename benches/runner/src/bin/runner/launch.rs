//! Builds and runs one suite.

use crate::options::Options;
use crate::run::Line;
use crate::suites::{Need, Suite};
use anyhow::{Context, Result, anyhow, ensure};
use proofmark_bench_runner::{Json, Skipped};
use std::env;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

/// The reason why a suite did not finish.
pub enum Failure {
    /// The suite has refused its arguments.
    Usage(anyhow::Error),
    Other(anyhow::Error),
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        Self::Other(error)
    }
}

pub struct Launcher<'a> {
    pub suite: &'a Suite,
    pub options: &'a Options,
}

impl Launcher<'_> {
    /// Runs the suite, and passes on each of its lines as it arrives. Nothing is built if the suite must be skipped.
    pub fn run(&self, mut receive: impl FnMut(Line) -> Result<()>) -> Result<(), Failure> {
        let wants_help = self.options.has_own("--help");
        let missing: Vec<_> = self.suite.needs.iter().filter_map(|need| self.missing(need)).collect();
        if !missing.is_empty() && !wants_help {
            return Ok(receive(Line::Skipped(Skipped::new(self.suite.name, &missing.join("; "))))?);
        }
        if !self.suite.helpers.is_empty() && !wants_help {
            let mut arguments = self.suite.build_arguments();
            arguments.extend(self.suite.helpers.iter().flat_map(|helper| ["--bin", helper]));
            self.build(workspace(), &arguments.join(" "))?;
        }
        let mut command = self.command();
        if let Some((package, flag)) = self.suite.builds.filter(|(_, flag)| !wants_help && !self.options.has_own(flag))
        {
            let checkout = workspace().parent().expect("the workspace is in a checkout");
            command.arg(flag).arg(self.build(checkout, &format!("--release -p {package} --bin {package}"))?);
        }
        let mut child = command.stdout(Stdio::piped()).spawn().context("cannot start cargo")?;
        let mut received = Ok(());
        // All output is read even after an error, so that the suite ends normally and cleans up.
        for bytes in BufReader::new(child.stdout.take().expect("it is piped")).split(b'\n').map_while(Result::ok) {
            let text = String::from_utf8_lossy(&bytes);
            if text.starts_with('{') {
                let line = Line::parse(&text).with_context(|| format!("it printed {text}"));
                received = received.and(line.and_then(&mut receive));
            } else {
                eprintln!("{text}");
            }
        }
        let status = child.wait().context("cannot wait for cargo")?;
        match status.code() {
            Some(0) => Ok(received?),
            Some(2) => Err(Failure::Usage(anyhow!("{status}"))),
            _ => Err(Failure::Other(anyhow!("{status}"))),
        }
    }

    /// Returns the reason to skip the suite, if a need is not met.
    fn missing(&self, need: &Need) -> Option<String> {
        match *need {
            Need::Linux => (!cfg!(target_os = "linux")).then(|| "it needs Linux".to_owned()),
            Need::Unix => (!cfg!(unix)).then(|| "it needs Unix".to_owned()),
            // The suite itself checks a program that the user has named, and those that `--only` leaves.
            Need::Program { flag, .. } if self.options.has_own(flag) || self.options.has_own("--only") => None,
            Need::Program { name, package, .. } => {
                let error = Command::new(name).arg("--version").output().err()?;
                Some(format!("cannot run {name}: {error}; on Debian, install {package}"))
            }
        }
    }

    fn command(&self) -> Command {
        let Self { suite, options } = *self;
        let mut command = self.cargo("run", workspace());
        command.args(suite.build_arguments()).args(["--bin", suite.program, "--"]).args(suite.subcommand);
        if suite.has_parts {
            command.args(suite.selection(&options.names));
        }
        for (flag, value) in options.shared().into_iter().filter(|(flag, _)| suite.takes.contains(flag)) {
            command.arg(flag).args(value);
        }
        command.args(&options.own);
        command
    }

    /// Runs `cargo build` in a workspace, and returns the path of the last program that it names.
    fn build(&self, workspace: &Path, arguments: &str) -> Result<String> {
        let mut cargo = self.cargo("build", workspace);
        cargo.args(arguments.split(' ')).arg("--message-format=json-render-diagnostics");
        let output = cargo.stderr(Stdio::inherit()).output().context("cannot start cargo")?;
        ensure!(output.status.success(), "`cargo build {arguments}` failed");
        let messages = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Json>().map_while(Result::ok);
        let program = messages.filter_map(|message| message["executable"].as_str().map(str::to_owned)).last();
        program.with_context(|| format!("`cargo build {arguments}` did not name a program"))
    }

    fn cargo(&self, verb: &str, workspace: &Path) -> Command {
        let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        cargo.arg(verb).arg("--manifest-path").arg(workspace.join("Cargo.toml"));
        cargo.args(self.options.quiet.then_some("--quiet")).stdin(Stdio::null());
        cargo
    }
}

/// Returns the directory `benches`.
pub fn workspace() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("this package is in benches/")
}
