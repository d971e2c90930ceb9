//! The descriptions of the commands and of the explorer's routes. `SNAPSHOTS=overwrite` rewrites them, so that a review
//! shows each change of what scripts and clients use.

use serde_json::json;
use snapbox::{assert_data_eq, file};
use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

#[test]
fn the_commands_are_as_described() {
    let whole = help(&[]);
    let codes = sections(&whole, "exit codes").filter_map(|line| line.split_whitespace().next()?.parse().ok());
    let codes: BTreeSet<u8> = codes.collect();

    // The options of each command, by its words. Those of the program itself have an empty name.
    let mut commands = BTreeMap::new();
    let mut open = vec![Vec::new()];
    while let Some(words) = open.pop() {
        let text = help(&words);
        // A longer indent continues the line above.
        let names = sections(&text, "commands").filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
        for name in names.filter(|name| !["", "help"].contains(name)) {
            open.push([words.clone(), vec![name.to_owned()]].concat());
        }
        commands.insert(words.join(" "), options(&text));
    }

    let description = json!({ "commands": commands, "exit_codes": codes });
    assert_data_eq!(format!("{description:#}\n"), file!["interface/commands.json": Text].raw());
}

#[test]
fn the_routes_are_as_described() {
    let document: serde_json::Value = proofmark_harness::explore::server::document().parse().unwrap();
    assert_data_eq!(format!("{document:#}\n"), file!["interface/routes.json": Text].raw());
}

fn help(words: &[String]) -> String {
    let output = Command::new(env!("CARGO_BIN_EXE_proofmark")).args(words).arg("--help").output().unwrap();
    assert!(output.status.success(), "{words:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Returns the indented lines below each heading that contains these words, in any letter case.
fn sections<'a>(text: &'a str, words: &str) -> impl Iterator<Item = &'a str> {
    let is_wanted = move |heading: &str| heading.ends_with(':') && heading.to_lowercase().contains(words);
    let wanted = text.split("\n\n").filter(move |section| section.lines().next().is_some_and(is_wanted));
    wanted.flat_map(|section| section.lines().skip(1).take_while(|line| line.starts_with(' ')))
}

/// Returns the options in a help text, each with its possible values.
fn options(help: &str) -> BTreeMap<String, BTreeSet<String>> {
    let mut options: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut names: Vec<&str> = Vec::new();
    let mut is_in_list = false;
    for line in help.lines() {
        // A description has a longer indent than an option, and may start with the name of another one.
        let is_description = line.starts_with("       ");
        let line = line.trim();
        let values: Vec<_> = if let Some(value) = line.strip_prefix("- ") {
            value.split(':').take(1).collect()
        } else if let Some(values) = line.split_once("[possible values: ").map(|it| it.1).or(is_in_list.then_some(line))
        {
            // A long list continues on the next line.
            is_in_list = !values.ends_with(']');
            values.trim_end_matches([']', ',']).split(", ").collect()
        } else if line.starts_with('-') && !is_description {
            let usage = line.split("  ").next().unwrap_or_default();
            names = usage.split([' ', ',']).filter(|word| word.starts_with('-')).collect();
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
