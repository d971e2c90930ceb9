//! `help`, and the output options that each command lists.
//!
//! The output options are global, so that they may come before the command. clap therefore gives them to every command,
//! also to one that refuses them.

use clap::error::ErrorKind;
use clap::{Arg, ArgMatches, Command};

/// Returns the definition of `help`. That of clap would also be passed on to the added commands, which parse their
/// own arguments.
pub(super) fn command() -> Command {
    let words = Arg::new(WORDS).num_args(0..).help("Command, such as `check`");
    Command::new(NAME).about("Print this help, or that of a command").arg(words)
}

/// Returns the help that `help` was asked for, or the mistake. clap returns both as errors.
pub(super) fn requested(parser: &mut Command, matches: &ArgMatches) -> clap::Error {
    let program = parser.get_name().to_owned();
    let words = matches.get_many::<String>(WORDS).into_iter().flatten().map(String::as_str);
    let arguments = [program.as_str()].into_iter().chain(words).chain(["--help"]);
    match parser.try_get_matches_from_mut(arguments) {
        Err(shown) => shown,
        Ok(_) => parser.error(ErrorKind::InvalidSubcommand, "`help` takes only the name of a command"),
    }
}

/// Returns whether a command refuses the output option of this name.
pub(super) fn refuses(command: &str, option: &str) -> bool {
    match command {
        "list" | "replay" | "pin" | "explore" | "bench" | "completions" | "man" => {
            ["report", "junit", "itf", "github"].contains(&option)
        }
        "history" | "faults" | "mutants" => option == "itf",
        _ => false,
    }
}

/// Hides the options that a command refuses. They are still parsed, so that the refusal can say who takes them.
pub(super) fn hide_refused(command: Command) -> Command {
    let name = command.get_name().to_owned();
    command.mut_args(|option| if refuses(&name, option.get_id().as_str()) { option.hide(true) } else { option })
}

/// Gives each command only the global options that it accepts. Completions would also offer hidden ones.
pub(super) fn omit_refused(program: Command) -> Command {
    let program_options = program.get_arguments().filter(|option| option.is_global_set());
    let options: Vec<_> = program_options.map(|option| option.clone().global(false)).collect();
    program.mut_args(|option| option.global(false)).mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        command.args(options.iter().filter(|option| !refuses(&name, option.get_id().as_str())))
    })
}

/// Name of the command.
pub(super) const NAME: &str = "help";

const WORDS: &str = "COMMAND";
