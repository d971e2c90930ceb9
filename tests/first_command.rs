//! The first command prints what the README shows. It checks the main models and all their links, also under loom.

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
