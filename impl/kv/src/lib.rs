//! The command line of the key-value store and the lock service. `serve` runs nodes, `kv` and `lock` are their clients,
//! and `fence` protects a resource from former holders of a lock.
//!
//! This library is internal to proofmark: do not depend on it directly. Use the program.

mod admin;
mod args;
mod certificates;
mod client;
#[cfg(unix)]
mod fence;
mod files;
mod http;
mod local;
#[cfg(unix)]
mod lock;
mod memory;
mod output;
mod restore;
mod salvage;
mod serve;
#[cfg(unix)]
mod signals;
mod status;
mod txn;

use clap::{CommandFactory, Parser};
use proofmark_impl::drive::{self, Refusal};
use proofmark_impl::kv::{ClientError, ServeError};
use proofmark_impl::wal::{self, CopyEvidence};
use serve::config::Settings;
use std::io::{self, Write};
use std::process::ExitCode;

/// A replicated key-value store and lock service
#[derive(Parser)]
#[command(version)]
enum Cli {
    Serve(Box<serve::Serve>),
    Kv(args::Kv),
    #[cfg(unix)]
    Lock(lock::Lock),
    #[cfg(unix)]
    Fence(fence::Fence),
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
    Denied = 6,
    /// A file, the disk or the system has failed.
    Io = 74,
    /// The codes of `lock` and `fence` keep clear of those that commands usually have.
    NoCluster = 69,
    Taken = 75,
    Lost = 76,
    Stale = 77,
    CannotRun = 126,
    NotFound = 127,
}

type Result<T = ()> = std::result::Result<T, Failure>;

/// Returns the definitions of the commands, for the help of a program that includes them.
pub fn commands() -> Vec<clap::Command> {
    Cli::command().get_subcommands().cloned().collect()
}

/// Runs the command line of this process, whose first argument is one of [`commands`].
pub fn main() -> ExitCode {
    let Failure(exit, message) = match run() {
        Ok(code) => return code,
        Err(failure) => failure,
    };
    match exit {
        Exit::Closed => {}
        Exit::No => note(&message),
        _ => note(&format!("{ERROR_PREFIX}{message}")),
    }
    ExitCode::from(exit as u8)
}

fn run() -> Result<ExitCode> {
    // `fence` and `lock` start further processes of this program.
    #[cfg(unix)]
    fence::watchdog::exec_if_watchdog()?;
    #[cfg(target_os = "linux")]
    if let Some(result) = lock::reaper::run_if_helper() {
        result?;
        return Ok(ExitCode::SUCCESS);
    }

    let cli = parse()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let result = match cli {
        Cli::Serve(serve) => runtime.block_on(serve.run()).map(|()| ExitCode::SUCCESS),
        Cli::Kv(kv) => runtime.block_on(client::run(kv)).map(|()| ExitCode::SUCCESS),
        #[cfg(unix)]
        Cli::Lock(lock) => runtime.block_on(lock.run()),
        #[cfg(unix)]
        Cli::Fence(fence) => runtime.block_on(fence.run()),
    };
    // A name lookup or a read of standard input may still block.
    runtime.shutdown_background();
    result
}

/// Reads the command line, the environment, and for `serve` also the file of settings.
fn parse() -> Result<Cli> {
    let arguments: Vec<_> = std::env::args_os().collect();
    let environment = std::env::vars_os().collect();
    let asks_for_help = arguments.iter().take_while(|word| *word != "--").any(|word| word == "--help" || word == "-h");
    let mut settings = Settings::default();
    match arguments.get(1).and_then(|command| command.to_str()) {
        Some("serve") => settings = Settings::collect(&arguments[1..], &environment)?,
        Some("kv" | "lock") if !asks_for_help => serve::variables::check_client(&environment)?,
        _ => {}
    }
    let mut cli = Cli::parse_from(arguments.into_iter().chain(settings.missing_flags()));
    if let Cli::Serve(serve) = &mut cli {
        serve.given = settings;
    }
    Ok(cli)
}

/// Writes a line to standard error, which may be closed.
fn note(line: &str) {
    let _ = writeln!(io::stderr(), "{line}");
}

/// Returns this program as the user has called it, for commands to copy.
fn program() -> String {
    quote(&std::env::args_os().next().unwrap_or_default().to_string_lossy())
}

/// Replaces `{program}` in a help text by this program's file name, which clap shows in its own usage lines too.
#[cfg(unix)]
fn with_program_name(help: &str) -> String {
    let path = std::path::PathBuf::from(std::env::args_os().next().unwrap_or_default());
    help.replace("{program}", &path.file_name().unwrap_or_default().to_string_lossy())
}

/// Quotes a word for a shell.
fn quote(word: &str) -> String {
    shlex::try_quote(word).unwrap_or_default().into_owned()
}

/// Returns the failure to start a command, with the exit code of a shell.
#[cfg(unix)]
fn cannot_run(program: &std::ffi::OsStr, error: &io::Error) -> Failure {
    let exit = if error.kind() == io::ErrorKind::NotFound { Exit::NotFound } else { Exit::CannotRun };
    Failure(exit, format!("cannot run {}: {error}", output::escape(program.as_encoded_bytes())))
}

fn usage(message: impl Into<String>) -> Failure {
    Failure(Exit::Usage, message.into())
}

/// The start of the line with which the program fails. A local cluster finds it in the log of a node.
const ERROR_PREFIX: &str = "error: ";

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self(if error.kind() == io::ErrorKind::BrokenPipe { Exit::Closed } else { Exit::Io }, error.to_string())
    }
}

impl From<ClientError> for Failure {
    fn from(error: ClientError) -> Self {
        let exit = match error {
            ClientError::Refused(Refusal::Invalid(_)) | ClientError::TooLarge(_) => Exit::Usage,
            ClientError::Refused(Refusal::Denied(_)) => Exit::Denied,
            ClientError::Refused(_) | ClientError::Rejected(_) | ClientError::Interrupted(_) => Exit::Rejected,
            ClientError::Unavailable(_) => Exit::Unavailable,
            _ => Exit::Unknown,
        };
        Self(exit, error.to_string())
    }
}

impl From<ServeError> for Failure {
    fn from(error: ServeError) -> Self {
        match error {
            ServeError::Settings(problem) => usage(problem),
            ServeError::Storage(drive::Error::NoData { directory }) => usage(format!(
                "{} has no data; check --data-dir and --id, and that the volume is mounted\n  \
                 If this node has never run, prepare its directory once: run the same command with --init.\n  \
                 If it has lost its data, remove the member, and add one with a new ID.",
                directory.display()
            )),
            ServeError::Storage(drive::Error::Copied { directory, evidence: CopyEvidence::OlderContents }) => {
                usage(format!(
                    "{} is outdated: its log lacks data that it had earlier\n  \
                 Remove the member, and add one with a new ID. If no majority is left, use \
                 `kv snapshot save FILE --from DIR`, and restore that file.",
                    directory.display()
                ))
            }
            ServeError::Storage(drive::Error::Copied { directory, evidence }) => usage(format!(
                "{} is a copy ({evidence}), and an old copy can undo acknowledged writes\n  \
                 If the node has moved to another directory, give that as --data-dir.\n  \
                 If the node had stopped before it was copied and has not run elsewhere since, state that once: run \
                 the same command with --copy-is-current.\n  \
                 If it is a backup, remove the member, and add one with a new ID. If no majority is left, use \
                 `kv snapshot save FILE --from DIR`, and restore that file.",
                directory.display()
            )),
            ServeError::Storage(
                drive::Error::Outdated { .. }
                | drive::Error::OtherDirectory { .. }
                | drive::Error::Wal(wal::Error::BehindOriginal { .. } | wal::Error::OriginalReplaced { .. }),
            ) => usage(error.to_string()),
            ServeError::Storage(drive::Error::LacksRoles { .. }) => usage(format!(
                "{error}\n  Give it the --roles of the other nodes, or turn roles off with --roles-insecure."
            )),
            ServeError::Storage(drive::Error::HasData { directory }) => usage(format!(
                "{} already has data; start the node without --init, or use another directory for a new one",
                directory.display()
            )),
            _ => Self(Exit::Io, error.to_string()),
        }
    }
}
