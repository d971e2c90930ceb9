//! The first command prints what the README shows, and builds nothing expensive that the tests must build again.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

#[test]
fn the_readme_shows_its_output() {
    let output =
        Command::new(env!("CARGO_BIN_EXE_quickstart")).current_dir(env!("CARGO_TARGET_TMPDIR")).output().unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{printed}{}", String::from_utf8_lossy(&output.stderr));

    let readme = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../README.md")).unwrap();
    let (_, shown) = readme.split_once("```text\n").expect("the README shows the output");
    let shown = shown.lines().take_while(|line| *line != "```").filter(|line| *line != "...");
    let mut rest = printed.lines().map(without_duration);
    let mut compared = 0;
    for line in shown.map(without_duration) {
        assert!(rest.any(|printed| printed == line), "this line is missing or out of order: {line}\n\n{printed}");
        compared += 1;
    }
    assert!(compared > 10);
    assert!(printed.lines().count() <= 50, "the output is longer than a screen:\n{printed}");
}

/// A duration is the last part of a line.
fn without_duration(line: &str) -> &str {
    line.rsplit_once(", ").filter(|_| line.ends_with(" s") || line.ends_with(" ms")).map_or(line, |(before, _)| before)
}

/// Cargo compiles a crate again, with all that depends on it, if it has other features.
#[test]
fn its_optimised_crates_have_the_features_that_the_tests_enable() {
    let of_tests = features(&["--workspace", "--edges", "normal,build,dev"]);
    // The command line and its dependencies are not optimised, and compile quickly.
    let ours = features(&["--package", "quickstart", "--edges", "normal,build", "--prune", "proofmark-harness"]);
    assert!(ours.iter().any(|line| name(line) == "proofmark-check"));

    let differing: Vec<_> = ours.difference(&of_tests).collect();
    let wanted: Vec<_> = of_tests.iter().filter(|line| differing.iter().any(|ours| name(ours) == name(line))).collect();
    assert!(differing.is_empty(), "enable the features of {wanted:#?} instead of {differing:#?}");
}

#[test]
fn it_builds_neither_the_store_nor_a_server() {
    let ours = features(&["--package", "quickstart", "--edges", "normal,build"]);
    assert!(ours.iter().any(|line| name(line) == "proofmark-protocols"));
    for unused in ["axum", "cel", "proofmark-impl", "proofmark-ring", "rustls", "timely", "tokio", "utoipa"] {
        assert!(ours.iter().all(|line| name(line) != unused), "the first command builds {unused}");
    }
}

fn name(line: &str) -> &str {
    line.split(' ').next().unwrap_or_default()
}

/// Returns a line with the name, the version and the features of each crate that a selection of packages needs.
fn features(selection: &[&str]) -> BTreeSet<String> {
    let options = ["tree", "--offline", "--prefix", "none", "--format", "{p} {f}"];
    let output = Command::new(env!("CARGO")).args(options).args(selection).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let lines = String::from_utf8(output.stdout).unwrap();
    lines.lines().map(|line| line.trim_end_matches("(*)").trim_end().to_owned()).collect()
}
