//! The command `ring`: shows who owns which keys, what moves when servers change, and draws the ring.

mod args;
mod diff;
mod draw;
mod input;
mod output;
mod owner;
mod show;
mod svg;

use args::{Cli, Command};
use clap::{CommandFactory, Parser};
use input::Input;
use std::io::{self, Write};
use std::process::ExitCode;

/// The reason why a command failed.
enum Failure {
    /// An argument or an input file is wrong.
    Usage(String),
    /// The output could not be written.
    Io(String),
}

type Result<T> = std::result::Result<T, Failure>;

/// Returns the definitions of the commands, for the help of a program that includes them.
pub fn commands() -> Vec<clap::Command> {
    Cli::command().get_subcommands().cloned().collect()
}

/// Runs the command line of this process, whose first argument is one of [`commands`].
pub fn main() -> ExitCode {
    let Cli::Ring(args) = Cli::parse();
    let (code, message) = match run(&args) {
        Ok(()) => return ExitCode::SUCCESS,
        Err(Failure::Usage(message)) => (2, message),
        Err(Failure::Io(message)) => (74, message),
    };
    output::note("error", &message);
    ExitCode::from(code)
}

fn run(args: &args::Ring) -> Result<()> {
    let mut input = Input::new(args.virtual_nodes, args.pool.clone());
    let report = match &args.command {
        Command::Show { list } => show::run(&mut input, list),
        Command::Owner(owner) => owner::run(&mut input, owner),
        Command::Diff(diff) => diff::run(&mut input, diff),
        Command::Draw(draw) => draw::run(&mut input, draw),
    }?;
    match io::stdout().write_all(output::render(&*report, args.format, &input).as_bytes()) {
        // The reader may stop early, as `head` does.
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failure::Io(format!("cannot write the output: {error}")))
        }
        _ => Ok(()),
    }
}

impl From<crate::Error> for Failure {
    fn from(error: crate::Error) -> Self {
        Self::Usage(error.to_string())
    }
}
