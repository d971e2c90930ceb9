//! The command line of the key-value store: `serve` runs nodes, and `kv` is their client.

mod admin;
mod args;
mod client;
mod files;
mod local;
mod output;
mod serve;
mod txn;

use clap::{CommandFactory, Parser};
use proofmark_impl::drive::Refusal;
use proofmark_impl::kv::{ClientError, ServeError};
use std::io::{self, Write};
use std::process::ExitCode;

/// A replicated key-value store
#[derive(Parser)]
#[command(version, disable_help_subcommand = true)]
enum Cli {
    Serve(serve::Serve),
    Kv(args::Kv),
}

/// The exit code of a command that has failed, and its message.
struct Failure(Exit, String);

#[derive(Clone, Copy)]
enum Exit {
    /// The reader of the output has gone, as `head` does.
    Closed = 0,
    /// A key is missing, or a condition is false.
    No = 1,
    Usage = 2,
    Rejected = 3,
    Unavailable = 4,
    Unknown = 5,
    /// A file, the disk or the system has failed.
    Io = 74,
}

type Result<T = ()> = std::result::Result<T, Failure>;

/// Returns the definitions of `serve` and `kv`, for the help of a program that includes them.
pub fn commands() -> Vec<clap::Command> {
    Cli::command().get_subcommands().cloned().collect()
}

/// Runs the command line of this process, whose first argument is one of [`commands`].
pub fn main() -> ExitCode {
    let cli = Cli::parse();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(Failure::from);
    let result = runtime.and_then(|runtime| {
        let result = match cli {
            Cli::Serve(serve) => runtime.block_on(serve.run()),
            Cli::Kv(kv) => runtime.block_on(client::run(kv)),
        };
        // A name lookup or a read of standard input may still block.
        runtime.shutdown_background();
        result
    });
    let Err(Failure(exit, message)) = result else { return ExitCode::SUCCESS };
    match exit {
        Exit::Closed => {}
        Exit::No => note(&message),
        _ => note(&format!("error: {message}")),
    }
    ExitCode::from(exit as u8)
}

/// Writes a line to standard error, which may be closed.
fn note(line: &str) {
    let _ = writeln!(io::stderr(), "{line}");
}

/// Returns this program as the user has called it, for commands to copy.
fn program() -> String {
    quote(&std::env::args_os().next().unwrap_or_default().to_string_lossy())
}

/// Quotes a word for a shell.
fn quote(word: &str) -> String {
    shlex::try_quote(word).unwrap_or_default().into_owned()
}

fn usage(message: impl Into<String>) -> Failure {
    Failure(Exit::Usage, message.into())
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self(if error.kind() == io::ErrorKind::BrokenPipe { Exit::Closed } else { Exit::Io }, error.to_string())
    }
}

impl From<ClientError> for Failure {
    fn from(error: ClientError) -> Self {
        let exit = match error {
            ClientError::Refused(Refusal::Invalid(_)) => Exit::Usage,
            ClientError::Refused(_) | ClientError::Rejected(_) => Exit::Rejected,
            ClientError::Unavailable(_) => Exit::Unavailable,
            _ => Exit::Unknown,
        };
        Self(exit, error.to_string())
    }
}

impl From<ServeError> for Failure {
    fn from(error: ServeError) -> Self {
        Self(if matches!(error, ServeError::Settings(_)) { Exit::Usage } else { Exit::Io }, error.to_string())
    }
}
