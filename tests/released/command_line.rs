//! Reads commands, options, their values and the exit codes from the help texts.

use super::program::run;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// What scripts use of the command line.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CommandLine {
    pub(crate) exit_codes: BTreeSet<u8>,
    /// The options of each command, by its words (`kv put`), with their values where these are fixed. The options of
    /// the program itself have an empty name.
    pub(crate) commands: BTreeMap<String, BTreeMap<String, BTreeSet<String>>>,
}

impl CommandLine {
    /// Asks a program for the help text of each command.
    pub(crate) fn of(program: &Path, directory: &Path) -> Self {
        let help = |arguments: &[&str]| {
            let (code, text) = run(program, directory, arguments);
            assert_eq!(code, 0, "{arguments:?}: {text}");
            text
        };
        let whole = help(&["--help"]);
        let codes = sections(&whole, "exit codes").filter_map(|line| line.split_whitespace().next()?.parse().ok());
        let mut commands = BTreeMap::new();
        let mut open = vec![(Vec::new(), whole.clone())];
        while let Some((words, text)) = open.pop() {
            // A longer indent continues the line above.
            let names = sections(&text, "commands").filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
            for name in names.filter(|name| !["", "help"].contains(name)) {
                let words = [words.clone(), vec![name.to_owned()]].concat();
                let text = help(&words.iter().map(String::as_str).chain(["--help"]).collect::<Vec<_>>());
                open.push((words, text));
            }
            commands.insert(words.join(" "), options(&text));
        }
        Self { exit_codes: codes.collect(), commands }
    }

    /// Returns what `new` lacks.
    pub(crate) fn lost(&self, new: &Self) -> Vec<String> {
        let mut lost: Vec<_> =
            self.exit_codes.difference(&new.exit_codes).map(|code| format!("exit code {code}")).collect();
        for (command, options) in &self.commands {
            let Some(today) = new.commands.get(command) else {
                lost.push(format!("command {command}"));
                continue;
            };
            for (option, values) in options {
                match today.get(option) {
                    None if was_always_refused(command, option) => {}
                    None => lost.push(format!("{command} {option}")),
                    Some(today) => {
                        lost.extend(values.difference(today).map(|value| format!("{command} {option} {value}")));
                    }
                }
            }
        }
        lost
    }
}

/// Returns whether the releases listed an option in the help of a command, but refused it with exit code 2.
fn was_always_refused(command: &str, option: &str) -> bool {
    match command {
        "list" | "replay" | "pin" | "explore" | "bench" | "completions" | "man" => {
            ["--report", "--junit", "--itf", "--github"].contains(&option)
        }
        "history" | "faults" | "mutants" => option == "--itf",
        _ => false,
    }
}

/// The indented lines below each heading that contains these words, in any letter case.
fn sections<'a>(text: &'a str, words: &str) -> impl Iterator<Item = &'a str> {
    let is_wanted = move |heading: &str| heading.ends_with(':') && heading.to_lowercase().contains(words);
    let wanted = text.split("\n\n").filter(move |section| section.lines().next().is_some_and(is_wanted));
    wanted.flat_map(|section| section.lines().skip(1).take_while(|line| line.starts_with(' ')))
}

/// The options in a help text, each with its possible values.
fn options(help: &str) -> BTreeMap<String, BTreeSet<String>> {
    let mut options: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut names: Vec<&str> = Vec::new();
    let mut is_in_list = false;
    for line in help.lines().map(str::trim) {
        let values: Vec<_> = if let Some(value) = line.strip_prefix("- ") {
            value.split(':').take(1).collect()
        } else if let Some(values) = line.split_once("[possible values: ").map(|it| it.1).or(is_in_list.then_some(line))
        {
            // A long list continues on the next line.
            is_in_list = !values.ends_with(']');
            values.trim_end_matches([']', ',']).split(", ").collect()
        } else if line.starts_with('-') {
            names = line.split([' ', ',']).filter(|word| word.starts_with('-')).collect();
            Vec::new()
        } else {
            continue;
        };
        for name in &names {
            let known = options.entry((*name).to_owned()).or_default();
            known.extend(values.iter().map(|value| (*value).to_owned()));
        }
    }
    options
}
