//! The command line: [`main`] gives any crate all of it for the models of its registry.

mod added;
mod args;
mod behaviour;
mod bench;
mod cases;
mod check;
mod conform;
mod depth;
mod diagram;
mod drivers;
mod exit;
mod explore;
#[cfg(all(feature = "faults", unix))]
mod faults;
mod gaps;
mod guided;
mod help;
mod history;
pub(crate) mod human;
mod interrupt;
mod large;
mod list;
mod mutants;
mod output;
mod pages;
mod pin;
mod replay;
mod services;
mod session;
mod simulate;
mod size;
pub(crate) mod trace;
#[cfg(unix)]
mod tuning;
mod verify;
mod watch;

pub use added::Added;

use args::{Cli, Command};
use clap::FromArgMatches;
use clap::error::ErrorKind;
use output::{Output, note};
use proofmark_check::panics;
use proofmark_input::excerpt::FileError;
use proofmark_registry::{InputError, Registry};
use session::Session;
use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

/// Reason why a command gave no result.
enum Failure {
    /// A usage error: its cause, its place and a remedy.
    Usage(String),
    /// A mistake of this program or of a model.
    Internal(String),
    /// Another process of the search is gone.
    Lost(String),
}

type CommandResult = Result<u8, Failure>;

/// Runs the command line of this process for the models of `registry`.
pub fn main(registry: Registry) -> ExitCode {
    run_process(registry, &Added::default(), &std::env::args_os().collect::<Vec<_>>())
}

/// Runs one command line instead of that of this process. The first argument is the name of the program.
///
/// The checks of concurrent code start this executable again with arguments, which it must pass to [`main`].
pub fn main_with_arguments(registry: Registry, arguments: &[&str]) -> ExitCode {
    run_process(registry, &Added::default(), &arguments.iter().map(OsString::from).collect::<Vec<_>>())
}

/// Runs the command line like [`main`], with additional commands in the help, the completions and the man page.
///
/// If the first argument names one of `added`, this only calls `run_command`, which parses the arguments itself. The
/// options of the harness do not apply then, and it installs no handlers for signals and panics.
pub fn main_with(
    registry: impl FnOnce() -> Registry,
    added: &Added,
    run_command: impl FnOnce() -> ExitCode,
) -> ExitCode {
    // A helper of `faults` is started for each process of a test, and needs no registry.
    #[cfg(feature = "faults")]
    if let Some(code) = proofmark_faults::run_if_helper() {
        return code;
    }
    if std::env::args_os().nth(1).is_some_and(|first| added.contains(first)) {
        return run_command();
    }
    run_process(registry(), added, &std::env::args_os().collect::<Vec<_>>())
}

fn run_process(registry: Registry, added: &Added, arguments: &[OsString]) -> ExitCode {
    #[cfg(feature = "faults")]
    if let Some(code) = proofmark_faults::run_if_helper() {
        return code;
    }
    interrupt::install();
    panics::install();
    let registry = Arc::new(registry);
    let code = match panics::catch(|| run(&registry, added, arguments)) {
        Ok(code) => code,
        Err(message) => report_failure(&Failure::Internal(message)),
    };
    // The registry outlives every thread that may still look at it.
    drop(registry);
    ExitCode::from(code)
}

fn run(registry: &Arc<Registry>, added: &Added, arguments: &[OsString]) -> u8 {
    if cases::is_child(arguments) {
        let ended = registry.validate().map_err(Failure::from).and_then(|()| cases::run_here(registry, arguments));
        return ended.unwrap_or_else(|failure| report_failure(&failure));
    }
    let program = arguments.first().and_then(|path| Path::new(path).file_stem());
    let program = program.map_or_else(|| "proofmark".to_owned(), |name| name.to_string_lossy().into_owned());
    let mut parser = added.parser(&program);
    let parsed = parser.try_get_matches_from_mut(arguments).and_then(|matches| match matches.subcommand_name() {
        Some(name) if added.contains(name) => {
            Err(parser.error(ErrorKind::ArgumentConflict, format!("`{name}` must be the first argument")))
        }
        Some(help::NAME) => {
            let asked = matches.subcommand_matches(help::NAME).expect("this is the name of the command");
            Err(help::requested(&mut parser, asked))
        }
        _ => Cli::from_arg_matches(&matches),
    });
    let cli = match parsed {
        Ok(cli) => cli,
        Err(shown) => return show_clap(&shown),
    };
    output::choose_colors(cli.global.color);
    let typed: Vec<_> = arguments.iter().skip(1).map(|argument| argument.to_string_lossy()).collect();
    let command = format!("{program} {}", typed.join(" ")).trim_end().to_owned();
    let mut session = Session::new(registry, cli.global, &program, command);
    let report = matches!(cli.command, None | Some(Command::Verify(_))).then_some(Path::new(verify::DEFAULT_REPORT));
    let ended = panics::catch(|| execute(&mut session, cli.command, added))
        .unwrap_or_else(|message| Err(Failure::Internal(message)));
    let code = ended.unwrap_or_else(|failure| {
        let code = report_failure(&failure);
        if let Failure::Internal(message) = failure {
            session.broke(&message, report);
        }
        code
    });
    session.ended(code)
}

fn execute(session: &mut Session<'_>, command: Option<Command>, added: &Added) -> CommandResult {
    // `history` uses nothing from the registry, which may even be empty.
    if !matches!(command, Some(Command::History(_))) {
        session.registry.validate()?;
    }
    match command {
        None => verify::run(session, &args::Verify::default()),
        Some(Command::Verify(options)) => verify::run(session, &options),
        Some(Command::List { names, all }) => list::run(session, &names, all),
        Some(Command::Check(options)) => check::run(session, &options),
        Some(Command::Trace(options)) => trace::run(session, &options),
        Some(Command::History(options)) => history::run(session, &options),
        #[cfg(all(feature = "faults", unix))]
        Some(Command::Faults(options)) => faults::run(session, &options),
        Some(Command::Conform(options)) => conform::run(session, &options),
        Some(Command::Mutants { targets, guided: true }) => guided::run(session, &targets),
        Some(Command::Mutants { targets, guided: false }) => mutants::run(session, &targets),
        Some(Command::Replay { counterexample, gaps }) => replay::run(session, &counterexample, &gaps.accepted()),
        Some(Command::Pin { counterexample, corpus }) => pin::run(session, &counterexample, corpus.as_deref()),
        Some(Command::Explore(options)) => explore::run(session, &options),
        Some(Command::Bench(options)) => bench::run(session, &options),
        Some(Command::Completions { shell }) => pages::completions(session, shell, added),
        Some(Command::Man) => pages::man(session, added),
    }
}

/// Help and the version go to standard output, mistakes to standard error.
fn show_clap(shown: &clap::Error) -> u8 {
    if shown.use_stderr() {
        note(shown.render().ansi().to_string().trim_end());
        return exit::USAGE;
    }
    let mut out = Output::new(clap::ColorChoice::Auto);
    out.text(shown.render().ansi());
    if out.failed() { exit::INTERNAL } else { exit::OK }
}

fn report_failure(failure: &Failure) -> u8 {
    use output::BAD;
    match failure {
        Failure::Usage(text) => {
            note(format_args!("{BAD}error{BAD:#}: {text}"));
            exit::USAGE
        }
        Failure::Lost(text) => {
            note(format_args!("{BAD}error{BAD:#}: {}", output::plain_lines(text)));
            exit::INTERNAL
        }
        Failure::Internal(text) => {
            note(format_args!("{BAD}internal error{BAD:#} {}", output::plain_lines(text)));
            note(
                "This is not a verdict. If the position is in your model, fix it there; otherwise please report this \
                 message with the command line and `--version`.",
            );
            exit::INTERNAL
        }
    }
}

/// Calls a user's code. A panic there is an internal error, whose message says what the program was `doing`.
fn guarded<T>(doing: &str, call: impl FnOnce() -> T) -> Result<T, Failure> {
    panics::catch(call).map_err(|panicked| Failure::Internal(format!("while {doing}: {panicked}")))
}

impl From<FileError> for Failure {
    fn from(error: FileError) -> Self {
        Failure::Usage(error.to_string())
    }
}

impl From<InputError> for Failure {
    fn from(error: InputError) -> Self {
        Failure::Usage(error.to_string())
    }
}

#[cfg(test)]
mod tests;
