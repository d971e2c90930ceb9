//! Commands that a program adds to those of the harness, and the groups of commands in the help.

use super::args::Cli;
use super::help;
use clap::{Command, CommandFactory};
use std::ffi::OsStr;

/// Commands that a program adds to those of the harness.
#[derive(Clone, Debug, Default)]
pub struct Added {
    commands: Vec<Command>,
    groups: Vec<Group>,
}

/// Commands that the help lists under one heading.
#[derive(Clone, Debug)]
struct Group {
    heading: &'static str,
    names: Vec<String>,
}

impl Added {
    /// Returns commands that the help lists among the other commands.
    pub fn new(commands: Vec<Command>) -> Self {
        Self { commands, groups: Vec::new() }
    }

    /// Adds commands that the help lists under a heading of their own.
    #[must_use]
    pub fn group(mut self, heading: &'static str, commands: Vec<Command>) -> Self {
        self.groups.push(Group::of(heading, &commands));
        self.commands.extend(commands);
        self
    }

    /// Returns whether an argument names one of the commands.
    pub(super) fn contains(&self, argument: impl AsRef<OsStr>) -> bool {
        let mut names = self.commands.iter().flat_map(|command| command.get_all_aliases().chain([command.get_name()]));
        names.any(|name| argument.as_ref() == name)
    }

    /// Returns the definition of the whole command line, for completions and the man page.
    pub(super) fn command_line(&self, program: &str) -> Command {
        self.add_to(help::omit_refused(Cli::command()), program)
    }

    /// Adds the commands to those of the harness, and `help` unless the program has its own.
    fn add_to(&self, own: Command, program: &str) -> Command {
        let mut own = own.name(program.to_owned()).bin_name(program.to_owned());
        // This makes clap pass the global options on now, so that the added commands do not get them.
        own.render_usage();
        let first = own.get_subcommands().count();
        let mut added = self.commands.clone();
        if !self.contains(help::NAME) {
            added.push(help::command());
        }
        let own = own.mut_subcommands(help::hide_refused);
        own.subcommands(added.into_iter().zip(first..).map(|(command, place)| command.display_order(place)))
    }

    /// Returns the command line with its commands in groups.
    ///
    /// clap has only one list of commands. So each group is part of the template of the help, and its commands are
    /// hidden from that list. Completions and the man page would omit them, and use [`Added::command_line`].
    pub(super) fn parser(&self, program: &str) -> Command {
        let mut parser = self.add_to(Cli::command(), program);
        let checking = parser
            .get_subcommands()
            .filter(|command| !self.contains(command.get_name()) && !NOT_CHECKING.contains(&command.get_name()));
        let checking = Group::of("Commands for checking", checking);
        let mut lists = String::new();
        for group in [&checking].into_iter().chain(&self.groups) {
            lists += &group.list(&parser);
            parser = parser.mut_subcommands(|command| if group.has(&command) { command.hide(true) } else { command });
        }
        let template =
            format!("{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{lists}{{all-args}}{{after-help}}");
        parser.subcommand_help_heading("Other commands").help_template(template)
    }
}

impl Group {
    fn of<'a>(heading: &'static str, commands: impl IntoIterator<Item = &'a Command>) -> Self {
        Self { heading, names: commands.into_iter().map(|command| command.get_name().to_owned()).collect() }
    }

    fn has(&self, command: &Command) -> bool {
        self.names.iter().any(|name| name == command.get_name())
    }

    /// Returns the heading and the commands, as clap shows them, and an empty line.
    fn list(&self, parser: &Command) -> String {
        // Their options would only slow down each start of the program.
        let summaries = parser.get_subcommands().filter(|command| self.has(command)).map(|command| {
            Command::new(command.get_name().to_owned()).about(command.get_about().cloned().unwrap_or_default())
        });
        let list = Command::new("").disable_help_flag(true).disable_help_subcommand(true).subcommands(summaries);
        format!("{}\n", list.subcommand_help_heading(self.heading).help_template("{all-args}").render_help().ansi())
    }
}

/// The commands of the harness that the help lists among the other commands.
const NOT_CHECKING: [&str; 4] = ["bench", "completions", "man", help::NAME];
