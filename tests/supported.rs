//! The page of what is supported agrees with the manifests and the programs, and all other crates are marked.

use cargo_metadata::{MetadataCommand, Package, Target};
use std::path::Path;
#[cfg(unix)]
use std::process::Command;

#[test]
fn every_published_library_is_either_supported_or_marked() {
    let mut supported: Vec<_> = table("Crates").iter().flat_map(|row| names(row[0])).collect();
    supported.extend(table("Commands").iter().flat_map(|row| names(row[0])));

    for package in packages() {
        let name = package.name.as_str();
        let is_marked = package.description.as_ref().is_some_and(|description| description.ends_with(MARK));
        if supported.contains(&name) {
            assert!(!is_marked, "{name} is supported, but its description says that it is internal");
        } else if package.publish.is_none() && package.targets.iter().any(Target::is_lib) {
            assert!(is_marked, "add {name} to docs/reference/supported.md, or end its description with: {MARK}");
        }
    }
}

#[test]
fn the_supported_crates_have_their_folders_and_features() {
    let packages = packages();
    for row in table("Crates") {
        let name = row[0].trim_matches('`');
        let package = packages.iter().find(|package| package.name.as_str() == name);
        let package = package.unwrap_or_else(|| panic!("no crate is named {name}"));
        let manifest = root().join(row[1].trim_matches('`')).join("Cargo.toml");
        assert_eq!(package.manifest_path.as_std_path(), manifest.as_path(), "the folder of {name}");

        let defaults = package.features.get("default").cloned().unwrap_or_default();
        for feature in names(row[2]) {
            assert!(package.features.contains_key(feature), "{name} has no feature {feature}");
            let is_bold = row[2].contains(&format!("**`{feature}`**"));
            let is_default = defaults.iter().any(|default| default == feature);
            assert_eq!(is_bold, is_default, "{feature} of {name} must be in bold exactly if it is a default");
        }
    }
}

/// The command `faults` exists only on Unix.
#[cfg(unix)]
#[test]
fn the_supported_commands_exist() {
    for row in table("Commands") {
        for program in names(row[0]) {
            for command in names(row[1]) {
                assert!(has_command(program, command), "{program} has no command {command}");
            }
        }
    }
    assert!(!has_command("proofmark", "nothing"));
    assert!(!has_command("proofmark-kv", "check"));
}

#[cfg(unix)]
fn has_command(program: &str, name: &str) -> bool {
    match program {
        "proofmark" => {
            let output = Command::new(env!("CARGO_BIN_EXE_proofmark")).args(["help", name]).output().unwrap();
            output.status.success()
        }
        // Cargo does not build this program for the tests of the root package.
        "proofmark-kv" => proofmark_kv::commands().iter().any(|command| command.get_name() == name),
        _ => panic!("no program is named {program}"),
    }
}

/// Returns the cells of each row of the table under a heading of the page, without the table's header.
fn table(heading: &str) -> Vec<Vec<&'static str>> {
    let title = format!("## {heading}");
    let section = PAGE.lines().skip_while(|line| *line != title).skip(1).take_while(|line| !line.starts_with("## "));
    let rows = section.filter_map(|line| line.strip_prefix('|')).skip(2);
    let rows: Vec<Vec<_>> = rows.map(|row| row.split('|').map(str::trim).collect()).collect();
    assert!(!rows.is_empty(), "the page has no table under {title}");
    rows
}

/// Returns the words of a cell that are in code font.
fn names(cell: &str) -> Vec<&str> {
    cell.split('`').skip(1).step_by(2).collect()
}

/// Returns the packages of the workspaces that have crates for users.
fn packages() -> Vec<Package> {
    let read = |manifest: &str| MetadataCommand::new().manifest_path(root().join(manifest)).no_deps().exec().unwrap();
    ["Cargo.toml", "recorders/Cargo.toml"].into_iter().flat_map(|manifest| read(manifest).packages).collect()
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

const PAGE: &str = include_str!("../docs/reference/supported.md");

/// The end of the description of a crate that is public only for our other crates.
const MARK: &str = "Internal to proofmark: do not depend on it directly.";
