//! Commands that a program adds to those of the harness.

use super::args::Cli;
use clap::{Command, CommandFactory};
use std::ffi::OsStr;

/// Returns whether an argument names one of the added commands.
pub(super) fn is_named(added: &[Command], argument: impl AsRef<OsStr>) -> bool {
    let mut names = added.iter().flat_map(|command| command.get_all_aliases().chain([command.get_name()]));
    names.any(|name| argument.as_ref() == name)
}

/// Returns the definition of the whole command line.
pub(super) fn command_line(program: &str, added: &[Command]) -> Command {
    let mut own = Cli::command().name(program.to_owned()).bin_name(program.to_owned());
    // This makes clap pass the global options on now, so that the added commands do not get them.
    own.render_usage();
    let first = own.get_subcommands().count();
    own.subcommands(added.iter().zip(first..).map(|(command, place)| command.clone().display_order(place)))
}
